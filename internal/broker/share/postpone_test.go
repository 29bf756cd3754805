package share

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// withPostponing runs a test with and without key order. The member takes one record at a time.
func withPostponing(t *testing.T, f func(t *testing.T, w *leaderEnv, a *consumer)) {
	t.Helper()
	for _, ordered := range []bool{false, true} {
		t.Run(fmt.Sprint("ordered=", ordered), func(t *testing.T) {
			withRetries(t, func(w *leaderEnv) {
				w.c.Ordered, w.c.RetryMs, w.c.BackoffMs = ordered, 0, 0
				a := w.waiter("a")
				a.max, a.mode, a.wait = 1, recordLimit, 2*time.Hour
				f(w.t, w, a)
			})
		})
	}
}

// postpone postpones a record, and returns the next delivery and how long that took.
func (c *consumer) postpone(offset int64, kind wire.Postponement, wait time.Duration) (string, time.Duration) {
	c.verdict = verdict{kind, wait.Milliseconds(), "status 503", c.verdict.sinceSuccessMs}
	defer func() { c.verdict = verdict{} }()
	began := time.Now()
	return c.poll(releases(offset)), time.Since(began)
}

func TestPostponingUsesNoAttemptAndDoublesItsWait(t *testing.T) {
	withPostponing(t, func(t *testing.T, w *leaderEnv, a *consumer) {
		w.produceKeys("a")
		w.expect(a.poll(), "0-0:1 ")
		for _, want := range []time.Duration{1, 2, 4, 8, 16, 32, 60, 60} {
			next, took := a.postpone(0, wire.PostponedFreely, 0)
			w.expect(fmt.Sprint(next, took), fmt.Sprint("0-0:1 ", want*time.Second))
		}

		// A named wait is limited to an hour, and a change of the configs does not shorten it.
		time.AfterFunc(time.Minute, func() { w.l.Reconfigure("g") })
		for range 30 {
			next, took := a.postpone(0, wire.PostponedFreely, 90*time.Minute)
			w.expect(fmt.Sprint(next, took), "0-0:1 1h0m0s")
		}

		w.restart()
		w.expect(w.waiter("b").poll(), "0-0:1 ")
	})
}

func TestIsolatedFailuresUseAttemptsAfterAnHourButKeepTheirWait(t *testing.T) {
	withPostponing(t, func(t *testing.T, w *leaderEnv, a *consumer) {
		w.produceKeys("a")
		a.poll()
		for _, step := range []struct {
			kind wire.Postponement
			want string
		}{
			{wire.PostponedFreely, "0-0:1 "}, {wire.PostponedFreely, "0-0:1 "}, // the hour has not begun
			{wire.PostponedIsolated, "0-0:1 "}, {wire.PostponedIsolated, "0-0:1 "},
			{wire.PostponedFreely, "0-0:1 "}, {wire.PostponedIsolated, "0-0:2 "}, {wire.PostponedFreely, "0-0:2 "},
		} {
			next, took := a.postpone(0, step.kind, 40*time.Minute)
			w.expect(fmt.Sprint(next, took), step.want+"40m0s")
		}

		if next, _ := a.postpone(0, wire.PostponedIsolated, 0); next != "" || w.dead.count() != 1 {
			t.Errorf("after the last attempt, got %q and %d letters", next, w.dead.count())
		}
	})
}

func TestDoubtfulPostponementIsAReleaseAfterAnHour(t *testing.T) {
	withPostponing(t, func(_ *testing.T, w *leaderEnv, a *consumer) {
		w.produceKeys("a")
		a.poll()
		for _, want := range []string{"0-0:1 40m0s", "0-0:1 40m0s", "0-0:2 0s"} {
			w.expect(fmt.Sprint(a.postpone(0, wire.PostponedDoubtfully, 40*time.Minute)), want)
		}
	})
}

func TestPostponedRecordDoesNotStopItsPartition(t *testing.T) {
	withPostponing(t, func(t *testing.T, w *leaderEnv, a *consumer) {
		w.c.Locks = 3
		w.produceKeys("a" + strings.Repeat("b", 20))
		a.poll()
		next, _ := a.postpone(0, wire.PostponedFreely, time.Hour)
		for offset := int64(1); offset < 20; offset++ {
			w.expect(next, fmt.Sprintf("%d-%[1]d:1 ", offset))
			next = a.poll(accepts(offset))
		}
	})
}

func TestPostponedRecordsTakeTurnsWithEachOtherAndWithUntriedOnes(t *testing.T) {
	withPostponing(t, func(t *testing.T, w *leaderEnv, a *consumer) {
		const postponed, all = 4, 12
		w.produceKeys("abcdefghijkl")
		deliveries, next := map[int64]int{}, a.poll()
		for range 40 {
			var offset int64
			if _, err := fmt.Sscanf(next, "%d-", &offset); err != nil {
				t.Fatalf("got %q", next)
			}
			deliveries[offset]++
			time.Sleep(2 * time.Second) // meanwhile, the waits of the others end
			if offset < postponed {
				next, _ = a.postpone(offset, wire.PostponedFreely, time.Second)
			} else {
				next = a.poll(accepts(offset))
			}
		}

		for offset := range int64(all) {
			if n := deliveries[offset]; n == 0 || (offset < postponed && n < 5) {
				t.Errorf("offset %d had %d deliveries", offset, n)
			}
		}
	})
}

func TestPostponingBlocksTheKeyButDoesNotStartItsRetryDuration(t *testing.T) {
	withRetries(t, func(w *leaderEnv) {
		w.produceKeys("aa")
		a := w.waiter("a")
		a.poll()
		a.wait = 2 * time.Hour
		for range 2 {
			w.expect(fmt.Sprint(a.postpone(0, wire.PostponedFreely, time.Hour)), "0-0:1 1h0m0s")
		}
		if took, _, _ := a.failUntilDead(0); took < time.Hour {
			t.Errorf("the record was retried for %v, want an hour", took)
		}
	})
}

// On a quiet queue, each process's first failure of an outage follows a success.
func TestSuccessBeforeThePreviousFailureDoesNotBlameARecord(t *testing.T) {
	withPostponing(t, func(_ *testing.T, w *leaderEnv, a *consumer) {
		w.c.Deliveries = 5
		w.produceKeys("a")
		a.poll()
		for _, step := range []struct {
			sinceSuccessMs int64
			want           string
		}{{60_000, "0-0:2 "}, {60_000, "0-0:2 "}, {60_000, "0-0:2 "}, {500, "0-0:3 "}} {
			a.verdict.sinceSuccessMs = step.sinceSuccessMs
			next, _ := a.postpone(0, wire.ReleasedIsolated, 0)
			w.expect(next, step.want)
		}
	})
}
