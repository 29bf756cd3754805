package share

import (
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
)

func TestDeletedRecordsCountAsDropped(t *testing.T) {
	t.Parallel()
	// The group completes offsets 1 and 2 of ten. The log then loses the first eight.
	reasons := map[string]struct {
		deletedTo int64
		want      outcomes
	}{
		"retention": {0, outcomes{dropped: 6, expired: 6, reason: health.Expired}},
		"request":   {8, outcomes{dropped: 6, deleted: 6}},
		"both":      {5, outcomes{dropped: 6, deleted: 3, expired: 3, reason: health.Expired}},
	}
	situations := map[string]func(w *leaderEnv, c *consumer, remove func()){
		"a member fetches": func(w *leaderEnv, c *consumer, remove func()) {
			remove()
			w.expect(c.tries(), "8-9:1 ")
		},
		"a member is idle": func(_ *leaderEnv, _ *consumer, remove func()) { remove() },
		"no member is left": func(w *leaderEnv, _ *consumer, remove func()) {
			w.restart()
			remove()
		},
		"a member returns": func(w *leaderEnv, _ *consumer, remove func()) {
			w.restart()
			remove()
			w.waiter("b").receives("8-9:1 ", 0, 0)
		},
	}
	for reason, c := range reasons {
		for situation, run := range situations {
			for _, ordered := range []bool{false, true} {
				t.Run(fmt.Sprint(reason, ", ", situation, ", ordered=", ordered), func(t *testing.T) {
					withLeader(t, func(w *leaderEnv) {
						w.c.Ordered, w.c.BackoffMs, w.c.MaxBackoffMs = ordered, 3600_000, 3600_000
						w.produceKeys("abc")
						a := w.consumer("a")
						w.expect(a.tries(), "0-2:1 ")
						w.expect(a.ack(ackRange{0, 0, release}), "")
						w.expect(a.ack(ackRange{1, 2, accept}), "")
						w.produceKeys("defgh")
						w.produceKeys("ij")

						run(w, a, func() {
							w.source.deletedTo.Store(c.deletedTo)
							w.deleteBefore(8)
						})
						w.expectOutcomes(c.want)
						w.expectOutcomes(c.want) // they are counted once
						if w.states.start != 8 {
							t.Errorf("the stored start offset is %d, want 8", w.states.start)
						}
					})
				})
			}
		}
	}
}

func TestIdlePositionInAStandbyDropsNothing(t *testing.T) {
	t.Parallel()
	withLeader(t, func(w *leaderEnv) {
		w.produceKeys("abc")
		a := w.consumer("a")
		w.expect(a.tries(), "0-2:1 ")
		w.expect(a.ack(ackRange{0, 2, accept}), "")
		w.produceKeys("defgh")
		w.produceKeys("ij")
		w.restart()

		w.source.copied.Store(true)
		w.deleteBefore(8)
		s, err := w.l.Status(testTopic, adminapi.Queue{Group: "g", Start: w.states.start})
		if err != nil || s.Expired != 0 || s.Dropping {
			t.Errorf("the status is %+v with the error %v, want no dropped records", s, err)
		}
	})
}

func TestRecordsThatWereDeletedBeforeThePositionDoNotCount(t *testing.T) {
	t.Parallel()
	withLeader(t, func(w *leaderEnv) {
		w.produce(5)
		w.produce(5)
		w.deleteBefore(5)

		// The client claims a position that the group does not have.
		if _, err := w.l.Status(testTopic, adminapi.Queue{Group: "g"}); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if w.states.start != noOffset {
			t.Errorf("the status has given the group the start offset %d", w.states.start)
		}

		w.waiter("a").receives("5-9:1 ", 0, 0)
		w.expectOutcomes(outcomes{})
	})
}
