package group

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// staticPair returns two static members of a stable group; a is the leader.
func (w *testEnv) staticPair() (a, b *client) {
	w.t.Helper()
	a, b = w.newClient("g", "a").static("ia"), w.newClient("g", "b").static("ib")
	w.runUntilIdle(a, b)
	return a, b
}

// restarted returns the same static member after a restart of its process.
func (c *client) restarted() *client {
	next := c.w.newClient(c.group, c.id)
	next.instanceID, next.version = c.instanceID, c.version
	return next
}

func TestStaticMemberRejoinsWithoutRebalance(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a, b := w.staticPair()
		next := b.restarted()
		resp := next.applyJoinResponse(next.join().result())
		if resp.GenerationId != b.generation {
			t.Fatalf("the generation is %d, want %d", resp.GenerationId, b.generation)
		}
		if resp.MemberId == b.memberID {
			t.Fatalf("the member kept the ID %q, want a new one", resp.MemberId)
		}
		if resp.Leader != a.memberID {
			t.Fatalf("the leader is %q, want %q", resp.Leader, a.memberID)
		}
		if resp.SkipAssignment {
			t.Fatal("the follower was told to skip the assignment")
		}
		if len(resp.Members) != 0 {
			t.Fatalf("the follower sees %d members, want 0", len(resp.Members))
		}
		if got := next.sync(nil).result(); string(got.Assignment) != "b" {
			t.Fatalf("synced as %+v", got)
		}
		wantCode(t, "heartbeat of the other", a.heartbeat(), wire.None)
		t.Run("the old one is fenced everywhere", func(t *testing.T) {
			wantCode(t, "heartbeat", b.heartbeat(), wire.FencedInstanceId)
			wantCode(t, "join", b.join().result().ErrorCode, wire.FencedInstanceId)
			wantCode(t, "sync", b.sync(nil).result().ErrorCode, wire.FencedInstanceId)
			wantCode(t, "commit", b.commit("t", 0, 1), wire.FencedInstanceId)
			wantCode(t, "leave", b.leave(), wire.FencedInstanceId)
		})
		t.Run("and after a restart of the coordinator", func(t *testing.T) {
			w.restart()
			wantCode(t, "heartbeat of the old one", b.heartbeat(), wire.FencedInstanceId)
			wantCode(t, "heartbeat of the new one", next.heartbeat(), wire.None)
		})
	})
}

// KIP-814: a restarted static leader is identified as the leader, but must skip the assignment.
func TestStaticLeaderRejoins(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a, _ := w.staticPair()
		next := a.restarted()
		resp := next.applyJoinResponse(next.join().result())
		if !resp.SkipAssignment {
			t.Fatal("the leader was not told to skip the assignment")
		}
		if resp.Leader != resp.MemberId {
			t.Fatalf("the leader is %q, want %q", resp.Leader, resp.MemberId)
		}
		if len(resp.Members) != 2 {
			t.Fatalf("the leader sees %d members, want 2", len(resp.Members))
		}
	})
}

// Before JoinGroup version 9, a restarted static leader must not be identified as the leader, because it would compute
// an assignment.
func TestStaticLeaderRejoinsWithOldVersion(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a, _ := w.staticPair()
		next := a.restarted()
		next.version = 8
		resp := next.applyJoinResponse(next.join().result())
		if resp.SkipAssignment {
			t.Fatal("the member was told to skip the assignment")
		}
		if resp.Leader != a.memberID {
			t.Fatalf("the leader is %q, want %q", resp.Leader, a.memberID)
		}
		if len(resp.Members) != 0 {
			t.Fatalf("the member sees %d members, want 0", len(resp.Members))
		}
	})
}

func TestStaticMemberOutlivesItsProcess(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a, b := w.staticPair()
		w.advance(9 * time.Second)
		a.heartbeat()
		next := b.restarted()
		next.applyJoinResponse(next.join().result())
		w.advance(9 * time.Second)
		wantCode(t, "heartbeat", next.heartbeat(), wire.None)
		wantCode(t, "heartbeat of the other", a.heartbeat(), wire.None)
	})
}

func TestStaticMemberWithOtherProtocolsStartsARebalance(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		both := []wire.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription("t")}, {Name: "sticky", Metadata: subscription("t")}}
		a, b := w.newClient("g", "a").static("ia"), w.newClient("g", "b").static("ib")
		a.protocols, b.protocols = both, both
		w.runUntilIdle(a, b)
		next := b.restarted()
		next.protocols = both[1:]
		join := next.join()
		join.waiting()
		wantCode(t, "heartbeat", a.heartbeat(), wire.RebalanceInProgress)
		ja := a.join()
		if resp := a.applyJoinResponse(ja.result()); *resp.ProtocolName != "sticky" {
			t.Fatalf("protocol %q", *resp.ProtocolName)
		}
		next.applyJoinResponse(join.result())
	})
}

func TestStaticMemberReplacedWhileItJoins(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a, b := w.staticPair()
		b.protocols = []wire.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription("u")}}
		first := b.join()
		first.waiting()
		next := b.restarted()
		second := next.join()
		wantCode(t, "join of the old one", first.result().ErrorCode, wire.FencedInstanceId)
		second.waiting()
		a.applyJoinResponse(a.join().result())
		next.applyJoinResponse(second.result())
	})
}

func TestStaticMemberReplacedWhileItSyncs(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a, b := w.staticPair()
		ja := a.join()
		b.applyJoinResponse(b.join().result())
		a.applyJoinResponse(ja.result())
		sync := b.sync(nil)
		sync.waiting()
		next := b.restarted()
		join := next.join()
		wantCode(t, "sync of the old one", sync.result().ErrorCode, wire.FencedInstanceId)
		join.waiting() // the leader must use the new ID in its assignment
		a.applyJoinResponse(a.join().result())
		next.applyJoinResponse(join.result())
	})
}

// The old member remains valid until the record with its replacement is committed.
func TestStaticReplacementWaitsForTheCommit(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		_, b := w.staticPair()
		next := b.restarted()
		w.log.Hold()
		join := next.join()
		join.waiting()
		hb := begin(w, "heartbeat", func() *wire.HeartbeatResponse {
			return w.c.Heartbeat(&wire.HeartbeatRequest{
				GroupId: "g", MemberId: b.memberID, GroupInstanceId: b.instanceID, GenerationId: b.generation,
			})
		})
		w.log.Release()
		next.applyJoinResponse(join.result())
		wantCode(t, "heartbeat of the old one before the commit", hb.result().ErrorCode, wire.None)
		wantCode(t, "heartbeat of the old one after it", b.heartbeat(), wire.FencedInstanceId)
	})
}

func TestStaticReplacementAppendFails(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		_, b := w.staticPair()
		w.log.FailAppends(shard.ErrStorage)
		wantCode(t, "join", b.restarted().join().result().ErrorCode, wire.NotCoordinator)
		w.log.FailAppends(nil)
		wantCode(t, "heartbeat of the old one", b.heartbeat(), wire.None)
		next := b.restarted()
		next.applyJoinResponse(next.join().result())
	})
}

// If two processes use the same instance ID, the later one fences the earlier one.
func TestTwoStaticReplacementsAtOnce(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		_, b := w.staticPair()
		one, two := b.restarted(), b.restarted()
		w.log.Hold()
		j1, j2 := one.join(), two.join()
		w.log.Release()
		one.applyJoinResponse(j1.result())
		two.applyJoinResponse(j2.result())
		wantCode(t, "heartbeat of the first", one.heartbeat(), wire.FencedInstanceId)
		wantCode(t, "heartbeat of the second", two.heartbeat(), wire.None)
	})
}

// The group rebalances while a replacement is being written to the log.
func TestStaticReplacementOvertakenByARebalance(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a, b := w.staticPair()
		next := b.restarted()
		w.log.Hold()
		join := next.join()
		ja := a.join() // the leader triggers a rebalance
		w.log.Release()
		if next.applyJoinResponse(join.result()).GenerationId != b.generation+1 {
			t.Fatal("not in the generation that the rebalance made")
		}
		a.applyJoinResponse(ja.result())
		wantCode(t, "heartbeat of the old one", b.heartbeat(), wire.FencedInstanceId)
	})
}

func TestStaticReplacementCommitTimeout(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		_, b := w.staticPair()
		lost := b.restarted()
		w.log.Hold()
		join := lost.join()
		w.advance(5 * time.Second)
		wantCode(t, "join", join.result().ErrorCode, wire.CoordinatorNotAvailable)
		w.log.Release()
		next := b.restarted()
		next.applyJoinResponse(next.join().result())
		wantCode(t, "heartbeat", next.heartbeat(), wire.None)
	})
}

func TestStaticMembersThatDoNotRejoinStayUntilTheirSessionEnds(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a, b := w.staticPair()
		a.rebalance, b.rebalance = 6_000, 6_000
		w.runUntilIdle(a, b)
		b.sessionMs = 60_000
		w.runUntilIdle(a, b)
		ja := a.join()
		w.advance(6 * time.Second)
		if resp := a.applyJoinResponse(ja.result()); len(resp.Members) != 2 {
			t.Fatalf("%d members, want the static member to remain", len(resp.Members))
		}
	})
}

// Static members remain in the group even if none of them rejoins, but a new generation requires at least one joined
// member.
func TestNoGenerationWithoutJoinedMembers(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a, b := w.newClient("g", "a").static("ia"), w.newClient("g", "b").static("ib")
		third := w.newClient("g", "third")
		for _, c := range []*client{a, b, third} {
			c.sessionMs, c.rebalance = 60_000, 6_000
		}
		w.runUntilIdle(a, b, third)
		wantCode(t, "leave", third.leave(), wire.None)
		w.advance(20 * time.Second)
		wantCode(t, "heartbeat", a.heartbeat(), wire.RebalanceInProgress)
		join := a.join()
		w.advance(6 * time.Second)
		if resp := a.applyJoinResponse(join.result()); resp.Leader != a.memberID || len(resp.Members) != 2 {
			t.Fatalf("joined as %+v", resp)
		}
	})
}
