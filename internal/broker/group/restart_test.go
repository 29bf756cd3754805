package group

import (
	"errors"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/broker/shard/shardtest"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The members, generation and assignments survive a restart, and the members' sessions are reset.
func TestGroupSurvivesARestart(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		clients := w.stableGroup("g", 3)
		w.advance(9 * time.Second)
		w.restart()
		w.advance(9 * time.Second)
		for _, c := range clients {
			wantCode(t, "heartbeat", c.heartbeat(), wire.None)
			if resp := c.sync(nil).result(); string(resp.Assignment) != c.id {
				t.Errorf("%s has assignment %q", c.id, resp.Assignment)
			}
			wantCode(t, "commit", c.commit("t", 0, 5), wire.None)
		}
		d := w.c.DescribeGroups(6, &wire.DescribeGroupsRequest{Groups: []string{"g"}}).Groups[0]
		if d.GroupState != "Stable" {
			w.t.Fatalf("the group is %s, want Stable", d.GroupState)
		}
		expectEqual(t, "client host", d.Members[2].ClientHost, "/127.0.0.1")
		expectEqual(t, "assignment", string(d.Members[2].MemberAssignment), "c2")
		// The group leader is unchanged.
		j := clients[0].join()
		j.waiting()
		clients[1].join()
		clients[2].join()
		if resp := clients[0].applyJoinResponse(j.result()); resp.Leader != clients[0].memberID || len(resp.Members) != 3 {
			t.Errorf("joined as %+v", resp)
		}
	})
}

func TestLoadedMembersExpireWithoutHeartbeats(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		w.stableGroup("g", 2)
		w.restart()
		w.advance(time.Minute)
		if got := w.state("g"); got != "Empty" {
			t.Fatalf("state %s", got)
		}
	})
}

func TestGroupThatIsTooLargeAfterARestartRebalances(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		clients := w.stableGroup("g", 3)
		w.opts.Config.MaxSize = 2
		w.restart()
		var results []wire.ErrorCode
		var joins []*call[*wire.JoinGroupResponse]
		for _, c := range clients {
			wantCode(t, "heartbeat", c.heartbeat(), wire.RebalanceInProgress)
			joins = append(joins, c.join())
		}
		for _, j := range joins {
			results = append(results, j.result().ErrorCode)
		}
		wantCode(t, "first join", results[0], wire.None)
		wantCode(t, "second join", results[1], wire.None)
		wantCode(t, "third join", results[2], wire.GroupMaxSizeReached)
	})
}

func TestRequestsWhileCoordinatorLoads(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		c := w.stableGroup("g", 1)[0]
		w.commit("h", "t", 0, 1).code()
		w.resign()
		gate := make(chan struct{})
		w.log.HookReads(func(offset int64) error {
			if offset == 0 {
				<-gate
			}
			return nil
		})
		w.elect()
		wantCode(t, "heartbeat", c.heartbeat(), wire.None)
		c.generation++
		wantCode(t, "any heartbeat", c.heartbeat(), wire.None)
		c.generation--
		loading := wire.CoordinatorLoadInProgress
		wantCode(t, "join", c.join().result().ErrorCode, loading)
		wantCode(t, "sync", c.sync(nil).result().ErrorCode, loading)
		wantCode(t, "leave", c.leave(), loading)
		wantCode(t, "commit", c.commit("t", 0, 1), loading)
		wantCode(t, "fetch", w.fetchGroup(9, wire.OffsetFetchRequestGroup{GroupId: "g"}).ErrorCode, loading)
		wantCode(t, "list", w.c.ListGroups(&wire.ListGroupsRequest{}).ErrorCode, loading)
		wantCode(t, "describe", w.c.DescribeGroups(6, &wire.DescribeGroupsRequest{Groups: []string{"g"}}).Groups[0].ErrorCode, loading)
		wantCode(t, "delete", w.c.DeleteGroups(&wire.DeleteGroupsRequest{GroupsNames: []string{"g"}}).Results[0].ErrorCode, loading)
		wantCode(t, "delete offsets", w.c.OffsetDelete(&wire.OffsetDeleteRequest{GroupId: "g"}).ErrorCode, loading)
		close(gate)
		w.advance(0)
		if got := w.committed("h", "t", 0); got != 1 {
			t.Fatalf("offset %d", got)
		}
		wantCode(t, "heartbeat", c.heartbeat(), wire.None)
	})
}

func TestNotTheCoordinator(t *testing.T) {
	withEnv(t, func(o *Options) { o.Partitions = func() int32 { return 2 } }, func(w *testEnv) {
		var elsewhere string
		for _, id := range []string{"a", "b", "c"} {
			if w.c.PartitionFor(id) == 1 {
				elsewhere = id
			}
		}
		c := w.newClient(elsewhere, "c")
		c.memberID = "x"
		not := wire.NotCoordinator
		wantCode(t, "heartbeat", c.heartbeat(), not)
		wantCode(t, "join", c.join().result().ErrorCode, not)
		wantCode(t, "sync", c.sync(nil).result().ErrorCode, not)
		wantCode(t, "leave", c.leave(), not)
		wantCode(t, "commit", c.commit("t", 0, 1), not)
		wantCode(t, "fetch", w.fetchGroup(9, wire.OffsetFetchRequestGroup{GroupId: elsewhere}).ErrorCode, not)
		wantCode(t, "describe", w.c.DescribeGroups(6, &wire.DescribeGroupsRequest{Groups: []string{elsewhere}}).Groups[0].ErrorCode, not)
		wantCode(t, "list", w.c.ListGroups(&wire.ListGroupsRequest{}).ErrorCode, wire.None)
	})
}

func TestClosedCoordinator(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		c := w.stableGroup("g", 2)[0]
		join := c.join()
		join.waiting()
		w.c.Close()
		wantCode(t, "join", join.result().ErrorCode, wire.NotCoordinator)
		wantCode(t, "heartbeat", c.heartbeat(), wire.CoordinatorNotAvailable)
		// Older consumers do not expect this error code for OffsetFetch.
		wantCode(t, "fetch", w.fetchGroup(7+2, wire.OffsetFetchRequestGroup{GroupId: "g"}).ErrorCode, wire.NotCoordinator)
		w.c = New(w.opts)
		w.elect()
	})
}

func TestUnreadableLog(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		w.commit("g", "t", 0, 1).code()
		w.resign()
		w.log.HookReads(func(int64) error { return errors.New("a bad disk") })
		w.elect()
		wantCode(t, "commit", w.commit("g", "t", 0, 2).code(), wire.NotCoordinator)
		w.log.HookReads(nil)
		w.elect()
		if got := w.committed("g", "t", 0); got != 1 {
			t.Fatalf("offset %d", got)
		}
	})
}

// A partition has a new log object after its replica was moved away and back.
func TestElectedWithAnotherLog(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		w.commit("g", "t", 0, 1).code()
		w.resign()
		old := w.log
		other := newTestEnv(t, nil)
		defer other.close()
		w.log = other.log
		w.elect()
		if got := w.committed("g", "t", 0); got != -1 {
			t.Fatalf("offset %d from the old log", got)
		}
		w.resign()
		w.log = old
		w.elect()
		if got := w.committed("g", "t", 0); got != 1 {
			t.Fatalf("offset %d", got)
		}
	})
}

// Every partition change is reported as an election, possibly with a new wrapper for the same log. A repeated election
// in the same epoch has no effect.
func TestElectedAgainInTheSameEpoch(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		clients := w.stableGroup("g", 2)
		join := clients[0].join()
		join.waiting()
		w.c.Elected(0, w.epoch, struct{ *shardtest.Log }{w.log})
		w.c.Elected(0, w.epoch-1, struct{ *shardtest.Log }{w.log})
		join.waiting()
		clients[1].applyJoinResponse(clients[1].join().result())
		clients[0].applyJoinResponse(join.result())
	})
}

// After a resignation the coordinator may lead in the same epoch again.
func TestElectedAgainAfterAResignation(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		w.commit("g", "t", 0, 1).code()
		w.c.Resigned(0)
		wantCode(t, "commit", w.commit("g", "t", 0, 2).code(), wire.NotCoordinator)
		w.c.Elected(0, w.epoch, w.log)
		w.advance(0)
		if got := w.committed("g", "t", 0); got != 1 {
			t.Fatalf("offset %d", got)
		}
	})
}
