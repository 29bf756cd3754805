package group

import (
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// shareHeartbeat makes the members send heartbeats at their requested intervals for duration d.
func (w *testEnv) shareHeartbeat(d time.Duration, members ...*shareMember) {
	w.t.Helper()
	next := make([]int64, len(members))
	for end := nowMs() + d.Milliseconds(); nowMs() < end; w.advance(100 * time.Millisecond) {
		for i, s := range members {
			if nowMs() >= next[i] {
				s.heartbeat()
				next[i] = nowMs() + int64(s.intervalMs)
			}
		}
	}
}

func (w *testEnv) expectShares(want string, s *shareMember) {
	w.t.Helper()
	if got := s.has(); got != want {
		w.t.Errorf("%s has %s, want %s", s.id, got, want)
	}
}

func TestShareGroupGetsPartitions(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a, b := w.newShareMember("g", "a", "t"), w.newShareMember("g", "b", "t")
		w.shareHeartbeat(time.Second, a)
		w.expectShares("t:0,1,2,3", a)
		if got := w.shares.starts("g"); got != "1:0@-1 1:1@-1 1:2@-1 1:3@-1" {
			t.Errorf("start offsets are %s", got)
		}
		w.shareHeartbeat(7*time.Second, a, b)
		w.expectShares("t:0,1", a)
		w.expectShares("t:2,3", b)

		w.topics.put("t", 1, 6)
		w.c.topicsChanged(w.topics.Version(), []string{"t"})
		w.shareHeartbeat(12*time.Second, a, b)
		w.expectShares("t:0,1,4", a)
		w.expectShares("t:2,3,5", b)
		if got := w.shares.starts("g"); got != "1:0@-1 1:1@-1 1:2@-1 1:3@-1 1:4@0 1:5@0" {
			t.Errorf("start offsets of new partitions are %s", got)
		}
		if code := a.leave(); code != wire.None {
			t.Errorf("leaving: %v", code)
		}
		w.shareHeartbeat(12*time.Second, b)
		w.expectShares("t:0,1,2,3,4,5", b)
	})
}

// A recreated group gets its partitions immediately, regardless of the epoch that the deleted group had reached.
func TestRecreatedShareGroupIsInitialized(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		for life := range 4 {
			a := w.newShareMember("g", fmt.Sprint("a", life), "t")
			if life == 2 {
				a.topics = []string{"t", "u"} // one of the topics has no earlier state
			}
			before := w.shares.initCalls
			w.shareHeartbeat(6*time.Second, a)
			if w.expectShares(map[bool]string{false: "t:0,1,2,3", true: "t:0,1,2,3 u:0,1,2,3"}[life == 2], a); w.shares.initCalls-before > 2 {
				t.Errorf("incarnation %d: %d Initialize requests", life, w.shares.initCalls-before)
			}
			if code := a.leave(); code != wire.None {
				t.Fatal(code)
			}
			if code := w.deleteGroup("g"); code != wire.None {
				t.Fatal(code)
			}
		}
	})
}

// If the share coordinators reject every epoch, initialization is retried at most twice per second.
func TestShareInitializationBacksOff(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		topic, _ := w.topics.TopicByName("t")
		for p := range topic.Partitions {
			w.shares.ended[shareKey("g", topic.ID, p)] = math.MaxInt32
		}
		w.shareHeartbeat(time.Minute, w.newShareMember("g", "a", "t"))
		if n := w.shares.initCalls; n < 2 || n > 2*60 {
			t.Errorf("%d Initialize requests in a minute", n)
		}
		if code := w.alterShare("h", "t", 1, 7); code != wire.None {
			t.Errorf("altering an offset: %v", code)
		}
		w.shares.ended[shareKey("h", topic.ID, 2)] = math.MaxInt32
		if code := w.alterShare("h", "t", 2, 7); code != wire.FencedStateEpoch {
			t.Errorf("altering an offset when initialization fails: %v", code)
		}
	})
}

// Clients keep their member ID, so a member can rejoin while its removal is still being committed.
func TestMemberThatRejoinsDuringItsRemovalExpires(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a, b := w.newShareMember("g", "a", "t"), w.newShareMember("g", "b", "t")
		w.shareHeartbeat(7*time.Second, a, b)
		w.log.Hold()
		left := a.send(&wire.ShareGroupHeartbeatRequest{GroupId: "g", MemberId: "a", MemberEpoch: leaveEpoch})
		left.waiting()
		a.epoch = joinEpoch
		joined := a.send(a.request())
		joined.waiting()
		w.log.Release()
		wantCode(t, "leave", left.result().ErrorCode, wire.None)
		wantCode(t, "rejoin", joined.result().ErrorCode, wire.None)
		w.shareHeartbeat(time.Minute, b)
		w.expectShares("t:0,1,2,3", b)
	})
}
