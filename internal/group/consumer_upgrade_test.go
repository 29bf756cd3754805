package group

import (
	"slices"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/wire"
)

// partitionsOfT encodes a classic assignment of partitions of topic "t".
func partitionsOfT(userData []byte, partitions ...int32) string {
	a := wire.ConsumerProtocolAssignment{
		AssignedPartitions: []wire.ConsumerProtocolAssignmentTopicPartition{{Topic: "t", Partitions: partitions}}, UserData: userData,
	}
	return string(wire.AppendAssignment(nil, &a, 1))
}

// joinedAndSynced joins and syncs a classic member, and returns its assigned partitions of topic "t".
func (c *client) joinedAndSynced(assign string) []int32 {
	c.w.t.Helper()
	joining := c.enter()
	c.w.advance(c.w.joinTime)
	joined := c.applyJoinResponse(joining.result())
	assignments := map[string]string{}
	if joined.Leader == joined.MemberId {
		assignments[c.memberID] = assign
	}
	resp := c.sync(assignments).result()
	wantCode(c.w.t, "sync", resp.ErrorCode, wire.None)
	a, err := wire.DecodeAssignment(resp.Assignment)
	if err != nil {
		c.w.t.Fatal(err)
	}
	if len(a.AssignedPartitions) == 0 {
		return nil
	}
	return a.AssignedPartitions[0].Partitions
}

func (w *testEnv) groupType(id string) string {
	for _, g := range w.c.ListGroups(&wire.ListGroupsRequest{}).Groups {
		if g.GroupId == id {
			return g.GroupType
		}
	}
	return "none"
}

// A classic group is upgraded when its first consumer-protocol member joins, and downgraded when the last one leaves.
// The classic member keeps working throughout, and the offsets are preserved.
func TestUpgradeAndDowngrade(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		older := w.newClient("g", "older")
		older.joinedAndSynced(partitionsOfT(nil, 0, 1, 2, 3))
		wantCode(t, "commit", older.commit("t", 0, 7), wire.None)

		newer := w.newConsumer("g", "newer", "t")
		wantCode(t, "first heartbeat", newer.heartbeat(), wire.None)
		if got := newer.has(); got != "nothing" || w.groupType("g") != "consumer" {
			t.Fatalf("the new member has %s in a %s group", got, w.groupType("g"))
		}
		if got := w.committed("g", "t", 0); got != 7 {
			t.Fatalf("the offset of the older member became %d", got)
		}
		wantCode(t, "commit in the same generation", older.commit("t", 0, 8), wire.None)
		w.advance(2 * time.Second)
		wantCode(t, "heartbeat of the older member", older.heartbeat(), wire.RebalanceInProgress)
		if got := older.joinedAndSynced(""); !slices.Equal(got, []int32{0, 1}) {
			t.Fatalf("the older member has %v", got)
		}
		wantCode(t, "heartbeat", newer.heartbeat(), wire.None)
		if got := newer.has(); got != "t:2,3" {
			t.Fatalf("the new member has %s", got)
		}
		w.resign()
		w.restart()
		wantCode(t, "heartbeat at the next coordinator", older.heartbeat(), wire.None)

		wantCode(t, "leave", newer.leave(leaveEpoch), wire.None)
		w.advance(time.Millisecond)
		if got := w.groupType("g"); got != "classic" {
			t.Fatalf("without its newer member the group is %s", got)
		}
		wantCode(t, "heartbeat in the classic group", older.heartbeat(), wire.RebalanceInProgress)
		if got := older.joinedAndSynced(partitionsOfT(nil, 0, 1, 2, 3)); len(got) != 4 {
			t.Fatalf("alone the older member has %v", got)
		}
		if got := w.committed("g", "t", 0); got != 8 {
			t.Errorf("the committed offset is %d", got)
		}
	})
}

// Groups with a custom protocol or assignor data are not upgraded.
func TestGroupsThatCannotMigrate(t *testing.T) {
	for name, change := range map[string]func(o *Options, c *client) string{
		"not allowed":            func(o *Options, _ *client) string { o.Config.ConsumerUpgrade = false; return partitionsOfT(nil, 0) },
		"an assignor's own data": func(*Options, *client) string { return partitionsOfT([]byte{1}, 0) },
		"Connect":                func(_ *Options, c *client) string { c.kind = "connect"; return partitionsOfT(nil, 0) },
	} {
		t.Run(name, func(t *testing.T) {
			withEnv(t, func(o *Options) { change(o, &client{}) }, func(w *testEnv) {
				older := w.newClient("g", "older")
				older.joinedAndSynced(change(&w.opts, older))
				wantCode(t, "join with the consumer protocol", w.newConsumer("g", "newer", "t").heartbeat(), wire.GroupIdNotFound)
				wantCode(t, "heartbeat", older.heartbeat(), wire.None)
			})
		})
	}
}

// A client with a different protocol type is rejected before it gets a member ID.
func TestConnectWorkerJoiningConsumerGroup(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		wantCode(t, "join", w.newConsumer("g", "a", "t").heartbeat(), wire.None)
		worker := w.newClient("g", "worker")
		worker.kind = "connect"
		wantCode(t, "join of a worker", worker.join().result().ErrorCode, wire.InconsistentGroupProtocol)
	})
}

// An empty group changes its type transparently and keeps its offsets.
func TestEmptyGroupChangesItsType(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		newer := w.newConsumer("g", "newer", "t")
		wantCode(t, "join", newer.heartbeat(), wire.None)
		req := commitOf("g", "t", 1, 5)
		req.MemberId, req.GenerationIdOrMemberEpoch = newer.id, newer.epoch
		wantCode(t, "commit", w.commitRequest(9, req).code(), wire.None)
		wantCode(t, "leave", newer.leave(leaveEpoch), wire.None)
		older := w.newClient("g", "older")
		older.joinedAndSynced(partitionsOfT(nil, 1))
		if kind, offset := w.groupType("g"), w.committed("g", "t", 1); kind != "classic" || offset != 5 {
			t.Fatalf("a %s group with offset %d", kind, offset)
		}
		wantCode(t, "leave", older.leave(), wire.None)
		wantCode(t, "join", w.newConsumer("g", "again", "t").heartbeat(), wire.None)
		if kind, offset := w.groupType("g"), w.committed("g", "t", 1); kind != "consumer" || offset != 5 {
			t.Fatalf("a %s group with offset %d", kind, offset)
		}
	})
}

// FuzzConsumerGroupHeartbeat checks that no request crashes the coordinator and that all stored records can be
// replayed.
func FuzzConsumerGroupHeartbeat(f *testing.F) {
	topics := []wire.ConsumerGroupHeartbeatRequestTopicPartitions{}
	regex := "t.*"
	for _, req := range []wire.ConsumerGroupHeartbeatRequest{
		{GroupId: "g", MemberId: "a", RebalanceTimeoutMs: 1000, SubscribedTopicNames: []string{"t"}, TopicPartitions: topics},
		{GroupId: "g", MemberId: "b", RebalanceTimeoutMs: 1000, SubscribedTopicRegex: &regex, TopicPartitions: topics},
		{GroupId: "g", MemberId: "a", MemberEpoch: 2, RebalanceTimeoutMs: -1},
		{GroupId: "g", MemberId: "a", MemberEpoch: -1, RebalanceTimeoutMs: -1},
	} {
		f.Add(req.Append(nil, 1))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		var req wire.ConsumerGroupHeartbeatRequest
		r := wire.NewReader(b)
		if req.Decode(r, 1); r.Err() != nil {
			return
		}
		withEnv(t, nil, func(w *testEnv) {
			wantCode(t, "join", w.newConsumer("g", "a", "t").heartbeat(), wire.None)
			for range 2 {
				w.newConsumer("g", "a", "t").send(&req)
			}
		})
	})
}
