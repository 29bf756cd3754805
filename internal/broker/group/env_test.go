package group

import (
	"encoding/binary"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/shard/shardtest"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Snapshot returns the state, for shardtest to compare with the log.
func (m *machine) Snapshot() any {
	groups := map[string]groupSnapshot{}
	for id, gs := range m.state.groups {
		s := groupSnapshot{Exists: gs.exists, Offsets: map[string]map[int32]committedOffset{}}
		if gs.meta != nil {
			s.Meta = string(gs.meta.Append(nil, groupMetadataVersion))
		}
		for topic, partitions := range gs.offsets {
			s.Offsets[topic] = map[int32]committedOffset{}
			for partition, c := range partitions {
				s.Offsets[topic][partition] = *c
			}
		}
		s.Pending = fmt.Sprint(gs.pending)
		if gs.consumer != nil {
			s.Consumer = consumerSnapshot(gs.consumer)
		}
		groups[id] = s
	}
	return groups
}

type groupSnapshot struct {
	Exists   bool
	Meta     string
	Pending  string
	Consumer []string
	Offsets  map[string]map[int32]committedOffset
}

// defaultConfig returns Kafka's defaults.
func defaultConfig() Config {
	return Config{
		InitialRebalanceDelayMs:         3_000,
		MinSessionTimeoutMs:             6_000,
		MaxSessionTimeoutMs:             1_800_000,
		MaxSize:                         1<<31 - 1,
		OffsetMetadataMaxBytes:          4_096,
		OffsetsRetentionMs:              10_080 * 60_000,
		OffsetsRetentionCheckIntervalMs: 600_000,
		OffsetCommitTimeoutMs:           5_000,
		ConsumerMaxSize:                 1<<31 - 1,
		ConsumerAssignors:               []string{"uniform", "range"},
		ConsumerRegexRefreshMs:          600_000,
		ConsumerUpgrade:                 true,
		ConsumerDowngrade:               true,
		ShareMaxSize:                    200,
		ShareInitializeRetryMs:          30_000,
	}
}

// testEnv is a coordinator in a synctest bubble, with one partition and an in-memory log.
type testEnv struct {
	t      testing.TB
	opts   Options
	c      *Coordinator
	log    *shardtest.Log
	topics *fakeTopics
	shares *fakeShares
	counts *metrics.Group
	epoch  int32
	// streams holds the settings of all streams groups.
	streams atomic.Pointer[StreamsGroupConfig]
	// joinTime is how long runUntilIdle waits for the members to join.
	joinTime time.Duration
}

// withEnv runs fn in a synctest bubble and then checks that the current state equals the replayed log. change can
// modify the options.
func withEnv(t *testing.T, change func(o *Options), fn func(w *testEnv)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newTestEnv(t, change)
		defer w.close()
		w.elect()
		fn(w)
		w.checkReplay()
	})
}

func newTestEnv(t testing.TB, change func(o *Options)) *testEnv {
	w := &testEnv{
		t: t, log: shardtest.NewLog(), topics: newFakeTopics(), shares: newFakeShares(), counts: new(metrics.Group), joinTime: time.Millisecond,
	}
	w.streams.Store(defaultStreamsConfig())
	var serial uint64
	var mu sync.Mutex
	w.opts = Options{
		Runtime: shard.NewRuntime(nil),
		Config:  defaultConfig(),
		Topics:  func() Topics { return w.topics },
		ConsumerGroup: func(string) ConsumerGroupConfig {
			return ConsumerGroupConfig{SessionTimeoutMs: 45_000, HeartbeatIntervalMs: 5_000, AssignmentIntervalMs: 1_000}
		},
		ShareGroup: func(string) ConsumerGroupConfig {
			return ConsumerGroupConfig{SessionTimeoutMs: 45_000, HeartbeatIntervalMs: 5_000, AssignmentIntervalMs: 1_000}
		},
		StreamsGroup:    func(string) *StreamsGroupConfig { return w.streams.Load() },
		ShareStates:     w.shares,
		ListOffsets:     hundredRecords,
		Partitions:      func() int32 { return 1 },
		MaxMessageBytes: func() int { return 1_048_588 },
		NewUUID: func() (u wire.UUID) {
			mu.Lock()
			defer mu.Unlock()
			serial++
			binary.BigEndian.PutUint64(u[8:], serial)
			return u
		},
		Metrics: w.counts,
		Log:     slog.New(slog.DiscardHandler),
	}
	w.opts.Config.InitialRebalanceDelayMs = 0
	if change != nil {
		change(&w.opts)
	}
	w.c = New(w.opts)
	return w
}

func (w *testEnv) close() {
	w.c.Close()
	w.opts.Runtime.Close()
}

// elect makes the coordinator the leader of the partition in the next epoch.
func (w *testEnv) elect() {
	w.epoch++
	w.log.Elect(w.epoch)
	w.c.Elected(0, w.epoch, w.log)
	synctest.Wait()
}

// resign ends the coordinator's leadership of the partition.
func (w *testEnv) resign() {
	w.log.Depose()
	w.c.Resigned(0)
	synctest.Wait()
}

// restart creates a new coordinator, which loads the log.
func (w *testEnv) restart() {
	w.c.Close()
	w.c = New(w.opts)
	w.elect()
}

// advance advances the clock and runs everything that is due.
func (w *testEnv) advance(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func (w *testEnv) machine() *machine { return w.partition().Machine }

func (w *testEnv) partition() *shard.Partition[*machine] { return w.c.partitions.All()[0] }

func (w *testEnv) checkReplay() {
	w.t.Helper()
	p := w.partition()
	shardtest.CheckReplay(w.t, p.Shard, w.log, p.Machine, newMachine(0, &w.c.opts))
}

// call is a request in progress.
type call[T any] struct {
	w    *testEnv
	name string
	ch   chan T
}

// begin sends a request from its own goroutine.
func begin[T any](w *testEnv, name string, fn func() T) *call[T] {
	c := &call[T]{w, name, make(chan T, 1)}
	go func() { c.ch <- fn() }()
	synctest.Wait()
	return c
}

// responded reports whether the response has arrived.
func (c *call[T]) responded() bool {
	synctest.Wait()
	return len(c.ch) > 0
}

// result returns the response, which must have arrived.
func (c *call[T]) result() T {
	c.w.t.Helper()
	if !c.responded() {
		c.w.t.Fatalf("%s is still waiting", c.name)
	}
	return <-c.ch
}

// waiting fails the test if the request has already completed.
func (c *call[T]) waiting() {
	c.w.t.Helper()
	if c.responded() {
		c.w.t.Fatalf("%s got a response: %+v", c.name, <-c.ch)
	}
}

// client is a member of a group.
type client struct {
	w          *testEnv
	group      string
	id         string
	memberID   string
	instanceID *string
	generation int32
	version    int16
	kind       string
	protocols  []wire.JoinGroupRequestProtocol
	sessionMs  int32
	rebalance  int32
	reason     *string
	joining    *call[*wire.JoinGroupResponse] // pending JoinGroup request, tracked by runUntilIdle
}

// newClient returns a consumer that subscribes to the topic "t".
func (w *testEnv) newClient(group, id string) *client {
	return &client{
		w: w, group: group, id: id, version: 9, kind: consumerProtocolType, sessionMs: 10_000, rebalance: 60_000, generation: -1,
		protocols: []wire.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription("t")}},
	}
}

func (c *client) static(instanceID string) *client { c.instanceID = &instanceID; return c }

func subscription(topics ...string) []byte {
	s := wire.ConsumerProtocolSubscription{Topics: topics, GenerationId: -1}
	return s.Append(wire.AppendInt16(nil, 1), 1)
}

func (c *client) joinRequest() *wire.JoinGroupRequest {
	return &wire.JoinGroupRequest{
		GroupId: c.group, MemberId: c.memberID, GroupInstanceId: c.instanceID, ProtocolType: c.kind,
		Protocols: slices.Clone(c.protocols), SessionTimeoutMs: c.sessionMs, RebalanceTimeoutMs: c.rebalance, Reason: c.reason,
	}
}

// join sends one JoinGroup request.
func (c *client) join() *call[*wire.JoinGroupResponse] {
	req := c.joinRequest()
	return begin(c.w, "join of "+c.id, func() *wire.JoinGroupResponse {
		return c.w.c.JoinGroup(Client{ID: c.id, Host: "127.0.0.1"}, c.version, req)
	})
}

// enter performs the two-step join of a real client, which first obtains a member ID.
func (c *client) enter() *call[*wire.JoinGroupResponse] {
	c.w.t.Helper()
	if c.memberID == "" && c.version >= 4 && c.instanceID == nil {
		first := c.join().result()
		wantCode(c.w.t, "first join", first.ErrorCode, wire.MemberIdRequired)
		c.memberID = first.MemberId
	}
	return c.join()
}

// applyJoinResponse stores the result of a successful join.
func (c *client) applyJoinResponse(resp *wire.JoinGroupResponse) *wire.JoinGroupResponse {
	c.w.t.Helper()
	wantCode(c.w.t, "join of "+c.id, resp.ErrorCode, wire.None)
	c.memberID, c.generation = resp.MemberId, resp.GenerationId
	return resp
}

// sync sends a SyncGroup request. The leader sends the assignments in assign.
func (c *client) sync(assign map[string]string) *call[*wire.SyncGroupResponse] {
	req := &wire.SyncGroupRequest{
		GroupId: c.group, MemberId: c.memberID, GroupInstanceId: c.instanceID, GenerationId: c.generation,
		ProtocolType: &c.kind, ProtocolName: &c.protocols[0].Name,
	}
	for _, id := range slices.Sorted(maps.Keys(assign)) {
		req.Assignments = append(req.Assignments, wire.SyncGroupRequestAssignment{MemberId: id, Assignment: []byte(assign[id])})
	}
	return begin(c.w, "sync of "+c.id, func() *wire.SyncGroupResponse { return c.w.c.SyncGroup(5, req) })
}

func (c *client) heartbeat() wire.ErrorCode {
	c.w.t.Helper()
	req := &wire.HeartbeatRequest{
		GroupId: c.group, MemberId: c.memberID, GroupInstanceId: c.instanceID, GenerationId: c.generation,
	}
	return begin(c.w, "heartbeat of "+c.id, func() *wire.HeartbeatResponse { return c.w.c.Heartbeat(req) }).result().ErrorCode
}

func (c *client) leave() wire.ErrorCode {
	c.w.t.Helper()
	req := &wire.LeaveGroupRequest{
		GroupId: c.group, Members: []wire.LeaveGroupRequestMemberIdentity{{MemberId: c.memberID, GroupInstanceId: c.instanceID}},
	}
	resp := begin(c.w, "leave of "+c.id, func() *wire.LeaveGroupResponse { return c.w.c.LeaveGroup(5, req) }).result()
	if resp.ErrorCode != wire.None {
		return resp.ErrorCode
	}
	return resp.Members[0].ErrorCode
}

// stableGroup returns a stable group with n dynamic members. The first one is the leader. Each
// member's assignment is its client ID.
func (w *testEnv) stableGroup(group string, n int) []*client {
	w.t.Helper()
	clients := make([]*client, n)
	for i := range clients {
		clients[i] = w.newClient(group, fmt.Sprintf("c%d", i))
	}
	w.runUntilIdle(clients...)
	return clients
}

// runUntilIdle makes all clients join and sync, regardless of the group's current state.
func (w *testEnv) runUntilIdle(clients ...*client) {
	w.t.Helper()
	for round := 0; round < 5; round++ {
		if w.tryRound(clients) {
			return
		}
	}
	w.t.Fatal("the group does not become stable")
}

func (w *testEnv) tryRound(clients []*client) bool {
	w.t.Helper()
	for _, c := range clients {
		if c.joining == nil {
			c.joining = c.enter()
		}
	}
	w.advance(w.joinTime)
	var leader *client
	assign := map[string]string{}
	for _, c := range clients {
		if !c.joining.responded() {
			continue
		}
		resp := c.joining.result()
		c.joining = nil
		if resp.ErrorCode == wire.RebalanceInProgress || c.applyJoinResponse(resp).GenerationId < clients[0].generation {
			return false
		}
		assign[c.memberID] = c.id
		if resp.Leader == resp.MemberId {
			leader = c
		}
	}
	if leader == nil || len(assign) < len(clients) {
		return false
	}
	syncs := []*call[*wire.SyncGroupResponse]{}
	for _, c := range clients {
		if c != leader {
			syncs = append(syncs, c.sync(nil))
		}
	}
	syncs = append(syncs, leader.sync(assign))
	for _, s := range syncs {
		if s.result().ErrorCode != wire.None {
			return false
		}
	}
	return true
}

func wantCode(t testing.TB, what string, got, want wire.ErrorCode) {
	t.Helper()
	if got != want {
		t.Fatalf("%s: %s, want %s", what, got.Name(), want.Name())
	}
}

// expectEqual reports a value that differs from the wanted one, and lets the test continue.
func expectEqual[T comparable](t testing.TB, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %#v, want %#v", what, got, want)
	}
}

func newTestLog() *shardtest.Log { return shardtest.NewLog() }
