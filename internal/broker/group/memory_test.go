package group

import (
	"fmt"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestSharePartitionsMustFitIntoMemory(t *testing.T) {
	withEnv(t, func(o *Options) { o.Stored = fair.NewStateBudget(100 << 10) }, func(w *testEnv) {
		a := w.newShareMember("g", "a", "t", "large")
		w.shareHeartbeat(2*time.Second, a)
		w.topics.put("large", 3, 1000)
		w.c.topicsChanged(w.topics.Version(), []string{"large"})
		w.shareHeartbeat(7*time.Second, a)
		w.expectShares("t:0,1,2,3", a)
		req := &wire.ShareGroupHeartbeatRequest{GroupId: "h", MemberId: "b", SubscribedTopicNames: []string{"large"}}
		wantCode(t, "join", w.c.ShareGroupHeartbeat(Client{}, req).ErrorCode, wire.CoordinatorNotAvailable)
	})
}

func TestAssignmentsOfLaterTopicsMustFitIntoMemory(t *testing.T) {
	withEnv(t, func(o *Options) { o.Stored = fair.NewStateBudget(50 << 10) }, func(w *testEnv) {
		wantCode(t, "join", w.newConsumer("g", "a", "large").heartbeat(), wire.None)
		w.topics.put("large", 3, 9000)
		w.c.topicsChanged(w.topics.Version(), []string{"large"})
		w.advance(5 * time.Second)
		wantCode(t, "another group", w.newConsumer("h", "b", "t").heartbeat(), wire.None)
	})
}

func TestHeartbeatOfSmallGroupDoesNotNeedMemoryForTheTarget(t *testing.T) {
	withEnv(t, func(o *Options) { o.Stored = fair.NewStateBudget(10 << 10) }, func(w *testEnv) {
		w.topics.put("large", 3, 990)
		a := w.newConsumer("g", "a", "t")
		wantCode(t, "join", a.heartbeat(), wire.None)
		wantCode(t, "join", w.newConsumer("g", "b", "t").heartbeat(), wire.None)
		w.advance(3 * time.Second)
		req := a.request()
		req.SubscribedTopicNames = []string{"large"}
		wantCode(t, "new subscription", a.send(req).ErrorCode, wire.None)
		if g := w.machine().modernGroup("g"); g.targetEpoch == g.epoch {
			t.Error("the target assignment was stored")
		}
	})
}

func TestAssignmentWaitsForAFreeSlot(t *testing.T) {
	withEnv(t, func(o *Options) { o.Stored = fair.NewStateBudget(1 << 20) }, func(w *testEnv) {
		w.newConsumer("g", "a", "t").heartbeat()
		for _, busy := range []int{maxAssigning, 0} {
			shard.Execute(w.c.partitions, "g", func(m *machine, _ *shard.Operation) bool {
				clear(m.assigning)
				for i := range busy {
					m.assigning[fmt.Sprint(i)] = true
				}
				return true
			})
			if busy > 0 {
				w.newConsumer("g", "b", "t").heartbeat()
			}
			w.advance(3 * time.Second)
			if g := w.machine().modernGroup("g"); (g.targetEpoch < g.epoch) != (busy > 0) {
				t.Errorf("with %d slots in use, the target has epoch %d of %d", busy, g.targetEpoch, g.epoch)
			}
		}
	})
}

func TestPendingMembersDoNotBlockOtherGroups(t *testing.T) {
	withEnv(t, func(o *Options) { o.Stored = fair.NewStateBudget(100 << 20) }, func(w *testEnv) {
		for i := range maxPendingJoinsTotal {
			w.c.JoinGroup(Client{ID: "c"}, 9, w.newClient(fmt.Sprint(i%2), "c").joinRequest())
		}
		wantCode(t, "join", w.newClient("new", "c").join().result().ErrorCode, wire.MemberIdRequired)
	})
}

func TestMirroredOffsetsAreNeverRejected(t *testing.T) {
	budget := fair.NewStateBudget(100)
	withEnv(t, func(o *Options) { o.Stored = budget }, func(w *testEnv) {
		w.mirror(metadata.Mirroring, metadata.Mirror{Version: 1})
		if r := w.storeMirrored("g", 1, 1, 10, false); r.err != nil {
			w.t.Fatalf("storing the offset: %v", r.err)
		}
		expectEqual(t, "committed offset", w.committed("g", "t", 0), 10)
		if used := budget.Used(); used < 100 {
			t.Errorf("%d bytes are in use, want at least 100", used)
		}
	})
}
