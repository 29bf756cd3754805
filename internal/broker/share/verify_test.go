package share

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/health"
)

// A coordinator forgets the epoch of a deleted state after a while, so a new group may have the same epoch as the old one.
func TestRecreatedGroupDoesNotInheritState(t *testing.T) {
	for name, c := range map[string]struct {
		delayMs, backoffMs int64
		results            []ackRange
		connected          bool // the old member's session stays open
		start              int64
		want               string
	}{
		"delay":                 {delayMs: 1000, results: []ackRange{{0, 9, accept}}, start: noOffset, want: "0-9:1 "},
		"backoff":               {backoffMs: 3600_000, results: []ackRange{{0, 4, accept}, {5, 9, release}}, start: noOffset, want: "0-9:1 "},
		"old session":           {connected: true, results: []ackRange{{0, 9, accept}}, start: noOffset, want: "0-9:1 "},
		"earlier offset is set": {delayMs: 1000, results: []ackRange{{0, 9, accept}}, start: 3, want: "3-9:1 "},
		"later offset is set":   {delayMs: 1000, results: []ackRange{{0, 1, accept}}, start: 7, want: "7-9:1 "},
		"same offset is set":    {backoffMs: 3600_000, results: []ackRange{{0, 0, release}, {1, 9, accept}}, start: 0, want: "0-9:1 "},
	} {
		for _, stateEpoch := range []int32{1, 2} {
			t.Run(fmt.Sprint(name, ", epoch ", stateEpoch), func(t *testing.T) {
				withLeader(t, func(w *leaderEnv) {
					w.c.DelayMs, w.c.BackoffMs = c.delayMs, c.backoffMs
					w.produce(10)
					old := w.waiter("old")
					w.expect(old.poll(), "0-9:1 ")
					for _, r := range c.results {
						w.expect(old.ack(r), "")
					}
					if !c.connected {
						_ = old.close()
					}
					synctest.Wait()
					w.states.create(stateEpoch, c.start)
					w.waiter("new").receives(c.want, 0, 0)
				})
			})
		}
	}
}

func TestNewMemberWaitsUntilTheStateIsVerified(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.DelayMs = 1000
		w.produce(10)
		old := w.waiter("old")
		old.poll()
		old.ack(ackRange{0, 9, accept})
		_ = old.close()
		w.states.create(1, noOffset)
		w.states.cut(true)
		time.AfterFunc(time.Second, func() { w.states.cut(false) })
		w.waiter("new").receives("0-9:1 ", time.Second, 2*time.Second)
	})
}

func TestLeaderForgetsADeletedGroup(t *testing.T) {
	for name, delayMs := range map[string]int64{"open partition": 1000, "closed partition": 0} {
		t.Run(name, func(t *testing.T) {
			withLeader(t, func(w *leaderEnv) {
				w.c.DelayMs, w.c.Deliveries = delayMs, 1
				w.produce(20)
				a := w.waiter("a")
				a.poll()
				a.ack(ackRange{0, 19, release})
				_ = a.close()
				for _, broken := range []bool{false, true} { // neither a group that exists nor an outage is a reason to forget
					w.states.cut(broken)
					time.Sleep(verifyInterval + time.Second)
					w.expectProblems(forever, health.QueueRecordsDropped)
					if got, want := w.l.Counts().Partitions, min(int(delayMs), 1); got != want {
						t.Errorf("%d partitions are open, want %d", got, want)
					}
				}
				w.states.cut(false)
				w.states.delete()
				time.Sleep(verifyInterval)
				w.expectProblems(forever)
				if n := w.l.Counts().Partitions; n != 0 {
					t.Errorf("%d partitions of a deleted group are open", n)
				}
			})
		})
	}
}

func TestRecreatedGroupHasNoArchivedRecords(t *testing.T) {
	for name, c := range map[string]struct{ delayMs, start int64 }{"open partition": {1000, 0}, "closed partition": {0, noOffset}} {
		t.Run(name, func(t *testing.T) {
			withLeader(t, func(w *leaderEnv) {
				w.c.DelayMs = c.delayMs
				w.produce(10)
				old := w.waiter("old")
				old.poll()
				old.ack(ackRange{0, 9, reject})
				_ = old.close()
				synctest.Wait()
				w.states.create(1, c.start)
				w.waiter("new").receives("0-9:1 ", 0, 0)
				w.expectStatus("ready 0, in flight 10, retrying 0, delayed 0, archived 0, estimated false")
			})
		})
	}
}
