package group

import (
	"slices"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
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

// Classic members cannot join a consumer group if migration is disabled (KAFKA-20640), unless the group is empty.
func TestClassicJoinFollowsMigrationPolicy(t *testing.T) {
	for policy, want := range map[string]wire.ErrorCode{
		"disabled": wire.InconsistentGroupProtocol, "upgrade": wire.None, "downgrade": wire.None,
	} {
		configure := func(o *Options) {
			o.Config.ConsumerUpgrade = policy == "upgrade"
			o.Config.ConsumerDowngrade = policy == "downgrade"
		}
		withEnv(t, configure, func(w *testEnv) {
			newer := w.newConsumer("g", "newer", "t")
			wantCode(t, "join", newer.heartbeat(), wire.None)
			dynamic := w.newClient("g", "dynamic")
			dynamic.version = 3
			for _, c := range []*client{dynamic, w.newClient("g", "static").static("i")} {
				wantCode(t, policy+": join of "+c.id, c.join().result().ErrorCode, want)
			}
			if want != wire.None {
				wantCode(t, "leave", newer.leave(leaveEpoch), wire.None)
				dynamic.joinedAndSynced(partitionsOfT(nil, 0))
			}
		})
	}
}

func TestRejectedClassicJoinOfOtherGroupTypeReturnsNoMemberID(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		wantCode(t, "join", w.newShareMember("share", "a", "t").heartbeat(), wire.None)
		wantCode(t, "join", w.newConsumer("g", "a", "t").heartbeat(), wire.None)
		for name, change := range map[string]func(c *client){
			"share group":          func(c *client) { c.group = "share" },
			"protocol type":        func(c *client) { c.kind = "connect" },
			"invalid subscription": func(c *client) { c.protocols[0].Metadata = []byte{0} },
			"unknown instance":     func(c *client) { c.static("i") },
		} {
			c := w.newClient("g", "older")
			c.memberID = "m"
			change(c)
			if resp := c.join().result(); resp.ErrorCode == wire.None || resp.MemberId != "" {
				t.Errorf("%s: %+v", name, resp)
			}
		}
	})
}

// mixedGroup returns a classic member of the consumer group "g", whose other member uses the consumer protocol.
func (w *testEnv) mixedGroup() *client {
	wantCode(w.t, "join", w.newConsumer("g", "newer", "u").heartbeat(), wire.None)
	w.advance(2 * time.Second)
	older := w.newClient("g", "older").static("i")
	s := wire.ConsumerProtocolSubscription{Topics: []string{"t"}, GenerationId: -1, RackId: new("r")}
	older.protocols[0].Metadata = s.Append(wire.AppendInt16(nil, 3), 3)
	older.joinedAndSynced("")
	return older
}

func TestClassicMemberRejoinsConsumerGroup(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		older := w.mixedGroup()
		older.instanceID = nil
		older.protocols = []wire.JoinGroupRequestProtocol{{Name: "sticky", Metadata: subscription("t")}}
		wantCode(t, "rejoin with another protocol", older.join().result().ErrorCode, wire.InconsistentGroupProtocol)
		older.protocols[0].Name = "range"
		older.joinedAndSynced("")
		if meta := w.machine().modernGroup("g").members[older.memberID].meta; meta.InstanceId == nil || meta.RackId == nil {
			t.Errorf("the member lost its instance ID or rack: %+v", meta)
		}
	})
}

func TestClassicMemberOfConsumerGroupInAnEarlierEpoch(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		older := w.mixedGroup()
		wantCode(t, "join", w.newConsumer("g", "third", "u").heartbeat(), wire.None)
		w.advance(2 * time.Second)
		wantCode(t, "sync of an outdated assignment", older.sync(nil).result().ErrorCode, wire.RebalanceInProgress)
		earlier := older.generation
		older.protocols[0].Metadata = subscription("t")
		if older.joinedAndSynced(""); older.generation == earlier {
			t.Fatal("the generation is unchanged")
		}
		older.generation = earlier
		wantCode(t, "commit for its own partition", older.commit("t", 0, 1), wire.None)
		wantCode(t, "commit for another partition", older.commit("u", 0, 1), wire.IllegalGeneration)
	})
}

func TestRejectedJoinDoesNotChangeGroupType(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		newer := w.newConsumer("g", "newer", "t")
		wantCode(t, "join", newer.heartbeat(), wire.None)
		wantCode(t, "leave", newer.leave(leaveEpoch), wire.None)
		older := w.newClient("g", "older")
		older.memberID = "m"
		wantCode(t, "join of an unknown member", older.join().result().ErrorCode, wire.UnknownMemberId)
		if got := w.groupType("g"); got != "consumer" {
			t.Errorf("the group's type is %s", got)
		}
	})
}

func TestGroupWithOnlyPendingMembersChangesItsType(t *testing.T) {
	for kind, join := range map[string]func(w *testEnv) wire.ErrorCode{
		"consumer": func(w *testEnv) wire.ErrorCode { return w.newConsumer("g", "a", "t").heartbeat() },
		"streams":  func(w *testEnv) wire.ErrorCode { return w.newStreamsMember("a").heartbeat() },
	} {
		withEnv(t, nil, func(w *testEnv) {
			wantCode(t, "classic join", w.newClient("g", "older").join().result().ErrorCode, wire.MemberIdRequired)
			wantCode(t, "join", join(w), wire.None)
			if got := w.state("g"); got != "Dead" || w.groupType("g") != kind {
				t.Errorf("DescribeGroups reports a %s group as a classic one in state %s", kind, got)
			}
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
