package group

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// checkInvariants fails the test if the soft state is inconsistent. It runs on the loop, and does nothing if the shard
// is not the leader.
func (w *testEnv) checkInvariants() {
	w.t.Helper()
	found := make(chan string, 1)
	p := w.partition()
	p.Shard.Submit(func(int64) shard.Result {
		found <- inconsistency(p.Machine)
		return shard.Result{}
	}, func(error) { found <- "" })
	if text := <-found; text != "" {
		w.t.Fatalf("%s", text)
	}
}

// inconsistency describes an inconsistency, or returns "".
func inconsistency(m *machine) string {
	pending := 0
	for id, g := range m.groups {
		pending += len(g.pendingJoins)
		if text := g.inconsistency(); text != "" {
			return fmt.Sprintf("group %q, %s: %s", id, g.state, text)
		}
		recorded := m.state.group(id)
		if m.Uncommitted() == 0 && g.state == empty && len(g.pendingJoins) == 0 &&
			(recorded == nil || recorded.meta == nil || len(recorded.meta.Members) == 0) {
			return fmt.Sprintf("idle group %q was kept", id)
		}
	}
	if pending != m.pendingJoins || m.Uncommitted() < 0 {
		return fmt.Sprintf("%d pending joins, counted %d; %d uncommitted", pending, m.pendingJoins, m.Uncommitted())
	}
	offsets := 0
	for id, gs := range m.state.groups {
		if gs.exists && gs.meta != nil && len(gs.meta.Members) > 0 && m.groups[id] == nil {
			return fmt.Sprintf("group %q has members and no soft state", id)
		}
		for _, partitions := range gs.offsets {
			offsets += len(partitions)
		}
	}
	if offsets != m.state.offsets {
		return fmt.Sprintf("%d offsets, counted %d", offsets, m.state.offsets)
	}
	return ""
}

func (g *classicGroup) inconsistency() string {
	joining, unsynced, static := 0, 0, 0
	fresh := memberSet{}
	for _, mem := range g.members.list {
		fresh.add(mem)
		switch {
		case g.members.byID[mem.id] != mem:
			return "member " + mem.id + " is not filed"
		case mem.sync != nil && g.state != completingRebalance:
			return "member " + mem.id + " waits for a sync"
		case mem.join != nil && g.state != preparingRebalance:
			return "member " + mem.id + " waits for a join"
		}
		if mem.join != nil {
			joining++
		}
		if mem.awaitingSync {
			unsynced++
		}
		if mem.instanceID != nil {
			static++
		}
	}
	r := &g.members
	switch {
	case len(r.byID) != r.len() || len(r.static) != static || fresh.bytes != r.bytes || fresh.least != r.least ||
		fmt.Sprint(fresh.counts) != fmt.Sprint(r.counts):
		return fmt.Sprintf("roster %+v, want %+v", r, fresh)
	case joining != g.awaitingJoin || unsynced != g.awaitingSync:
		return fmt.Sprintf("%d join and %d are unsynced, counted %d and %d", joining, unsynced, g.awaitingJoin, g.awaitingSync)
	case (g.leader != nil) != (r.len() > 0) || (g.leader != nil && !slices.Contains(r.list, g.leader)):
		return fmt.Sprintf("leader %v of %d members", g.leader, r.len())
	case g.state == empty && r.len() > 0:
		return fmt.Sprintf("%d members", r.len())
	}
	return ""
}

// actor is a client that behaves correctly most of the time.
type actor struct {
	*client
	joinCall *call[*wire.JoinGroupResponse]
	syncCall *call[*wire.SyncGroupResponse]
	inSync   bool   // the actor has its assignment and only sends heartbeats
	syncedAs string // the actor's member ID when it sent syncCall
	leader   bool
	peers    map[string]string // assignments to send as the leader; each member is assigned its own name
}

// name returns the name that the leader assigns to the member.
func name(instanceID *string, memberID string) string {
	if instanceID != nil {
		return *instanceID
	}
	return memberID
}

// move is one step of a randomized test: a client, an action and the action's parameter.
type move struct{ client, action, detail int }

// moves generates a random sequence of moves.
func moves(t *rapid.T) []move {
	draw := rapid.Custom(func(t *rapid.T) move {
		return move{rapid.IntRange(0, 9).Draw(t, "who"), rapid.IntRange(0, 19).Draw(t, "what"), rapid.IntRange(0, 99).Draw(t, "detail")}
	})
	return rapid.SliceOfN(draw, 60, 400).Draw(t, "moves")
}

// step performs one action and processes the responses that have arrived.
func (a *actor) step(w *testEnv, mv move) {
	a.collect()
	switch mv.action {
	case 0: // the process restarts
		a.memberID, a.generation, a.leader, a.inSync = "", -1, false, false
	case 1:
		begin(w, "leave", func() *wire.LeaveGroupResponse {
			return w.c.LeaveGroup(5, &wire.LeaveGroupRequest{
				GroupId: a.group, Members: []wire.LeaveGroupRequestMemberIdentity{{MemberId: a.memberID, GroupInstanceId: a.instanceID}},
			})
		})
	case 2: // the subscription changes
		a.protocols = []wire.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription([]string{"t", "u"}[mv.detail%2])}}
		a.inSync, a.generation = false, -1
	case 3, 4:
		req := commitOf(a.group, []string{"t", "u", "x"}[mv.detail%3], 0, int64(max(a.generation, 0)))
		req.MemberId, req.GroupInstanceId, req.GenerationIdOrMemberEpoch = a.memberID, a.instanceID, a.generation
		begin(w, "commit", func() *wire.OffsetCommitResponse { return w.c.OffsetCommit(9, req) })
	default:
		a.progress(w)
	}
}

// progress sends the next request of a client.
func (a *actor) progress(w *testEnv) {
	switch {
	case a.joinCall != nil || a.syncCall != nil:
	case a.memberID == "" || a.generation < 0:
		a.joinCall = a.join()
	case !a.inSync:
		a.syncedAs = name(a.instanceID, a.memberID)
		if a.leader {
			a.syncCall = a.sync(a.peers)
		} else {
			a.syncCall = a.sync(nil)
		}
	default:
		hb := begin(w, "heartbeat", func() *wire.HeartbeatResponse {
			return w.c.Heartbeat(&wire.HeartbeatRequest{
				GroupId: a.group, MemberId: a.memberID, GroupInstanceId: a.instanceID, GenerationId: a.generation,
			})
		})
		if hb.responded() {
			a.react(hb.result().ErrorCode)
		}
	}
}

// react handles an error like a real client.
func (a *actor) react(code wire.ErrorCode) {
	switch code {
	case wire.RebalanceInProgress, wire.IllegalGeneration:
		a.generation, a.inSync = -1, false
	case wire.UnknownMemberId, wire.FencedInstanceId, wire.GroupMaxSizeReached:
		a.memberID, a.generation, a.inSync = "", -1, false
	}
}

// collect processes the responses that have arrived.
func (a *actor) collect() {
	if a.joinCall != nil && a.joinCall.responded() {
		a.joined(a.joinCall.result())
		a.joinCall = nil
	}
	if a.syncCall != nil && a.syncCall.responded() {
		resp := a.syncCall.result()
		if resp.ErrorCode == wire.None {
			if got := string(resp.Assignment); got != "" && got != a.syncedAs {
				a.w.t.Fatalf("%s got the assignment of %s", a.syncedAs, got)
			}
			a.inSync = true
		}
		a.react(resp.ErrorCode)
		a.syncCall = nil
	}
}

func (a *actor) joined(resp *wire.JoinGroupResponse) {
	switch resp.ErrorCode {
	case wire.None:
		a.memberID, a.generation = resp.MemberId, resp.GenerationId
		a.leader, a.inSync = resp.Leader == resp.MemberId && !resp.SkipAssignment, false
		a.peers = map[string]string{}
		for _, m := range resp.Members {
			a.peers[m.MemberId] = name(m.GroupInstanceId, m.MemberId)
		}
	case wire.MemberIdRequired:
		a.memberID = resp.MemberId
	default:
		a.react(resp.ErrorCode)
	}
}

// injectFault injects a coordinator fault.
func (w *testEnv) injectFault(mv move) {
	switch mv.action % 10 {
	case 0:
		w.log.Hold()
	case 1, 2:
		w.log.Release()
	case 3:
		w.log.FailAppends(shard.ErrStorage)
	case 4, 5:
		w.log.FailAppends(nil)
	case 6:
		w.log.Hold()
		committed := w.log.Committed(w.epoch)
		w.resign()
		w.log.TruncateTo(committed)
		w.log.Release()
		w.elect()
	case 7:
		begin(w, "delete", func() *wire.DeleteGroupsResponse {
			return w.c.DeleteGroups(&wire.DeleteGroupsRequest{GroupsNames: []string{"g", "h"}})
		})
	default:
		w.advance(time.Duration(mv.detail*mv.detail) * 2 * time.Millisecond)
	}
}

// stopped is the panic value with which bubbleTB aborts a failed test.
type stopped struct{}

// bubbleTB records a failure inside a synctest bubble for rapid, which runs outside.
type bubbleTB struct {
	testing.TB
	failure string
}

func (b *bubbleTB) Helper() {}

func (b *bubbleTB) Errorf(format string, args ...any) {
	b.failure += fmt.Sprintf(format, args...) + "\n"
}

func (b *bubbleTB) Fatalf(format string, args ...any) { b.Errorf(format, args...); panic(stopped{}) }

func (b *bubbleTB) Fatal(args ...any) { b.Fatalf("%s", fmt.Sprint(args...)) }

// run holds the parameters of one randomized test case.
type run struct {
	delayMs int64
	maxSize int
	old     bool  // dynamic members use version 3
	limitMs int32 // the members' rebalance timeout
	moves   []move
}

// execute executes the test case in the current synctest bubble.
func (r *run) execute(tb *bubbleTB) {
	w := newTestEnv(tb, func(o *Options) {
		o.Config.InitialRebalanceDelayMs, o.Config.MaxSize = r.delayMs, r.maxSize
		o.Config.OffsetsRetentionMs, o.Config.OffsetsRetentionCheckIntervalMs = 20_000, 5_000
	})
	defer w.close()
	defer func() {
		if p := recover(); p != nil && p != (stopped{}) {
			panic(p)
		}
		w.log.Release()
	}()
	w.elect()
	actors := make([]*actor, 6)
	for i := range actors {
		actors[i] = &actor{client: w.newClient("gh"[i/4:i/4+1], fmt.Sprint("c", i))}
		actors[i].rebalance = r.limitMs
		if i%2 == 1 {
			actors[i].static(fmt.Sprint("i", i%4))
		} else if r.old {
			actors[i].version = 3
		}
	}
	for _, mv := range r.moves {
		switch {
		case mv.client < len(actors):
			actors[mv.client].step(w, mv)
		case mv.client == len(actors):
			w.injectFault(mv)
		default: // common case: advance the clock by one second and step every client
			w.advance(time.Second)
			for _, a := range actors {
				a.step(w, move{action: 19})
			}
		}
		synctest.Wait()
		w.checkInvariants()
	}
	w.finish(actors)
}

// finish stops injecting faults and lets all sessions expire. Every request must then have a response.
func (w *testEnv) finish(actors []*actor) {
	w.log.FailAppends(nil)
	w.log.Release()
	for range 10 {
		w.advance(time.Minute)
		for _, a := range actors {
			a.collect()
		}
	}
	for _, a := range actors {
		if a.joinCall != nil || a.syncCall != nil {
			w.t.Fatalf("%s of %s still waits", a.id, a.group)
		}
	}
	w.checkInvariants()
	if n := len(w.machine().groups); n > 0 {
		w.t.Fatalf("%d groups have members after all sessions have expired", n)
	}
	w.checkReplay()
}

// Under random client, disk and leader failures, the soft state stays consistent, the replicated state equals the
// replayed log, no member gets another member's assignment, and every request eventually gets a response.
func TestRandomRuns(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := run{
			delayMs: rapid.SampledFrom([]int64{0, 3_000}).Draw(rt, "delay"), maxSize: rapid.IntRange(2, 5).Draw(rt, "max size"),
			old: rapid.Bool().Draw(rt, "old"), limitMs: rapid.SampledFrom([]int32{4_000, 60_000}).Draw(rt, "limit"), moves: moves(rt),
		}
		tb := &bubbleTB{}
		synctest.Test(t, func(t *testing.T) {
			tb.TB = t
			r.execute(tb)
		})
		if tb.failure != "" {
			rt.Fatal(tb.failure)
		}
	})
}
