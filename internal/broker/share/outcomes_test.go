package share

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// expectOutcomes checks that the status, the metrics and the problems all report want.
func (w *leaderEnv) expectOutcomes(want outcomes) {
	w.t.Helper()
	synctest.Wait()
	s, err := w.l.Status(testTopic, adminapi.Queue{Group: "g", Start: w.states.start})
	if err != nil {
		w.t.Fatal(err)
	}
	if *s.DeadLettered != want.deadLettered {
		w.t.Errorf("the status has %d dead-lettered records, want %d", *s.DeadLettered, want.deadLettered)
	}
	if *s.Dropped != want.dropped {
		w.t.Errorf("the status has %d dropped records, want %d", *s.Dropped, want.dropped)
	}
	if s.Expired != want.expired {
		w.t.Errorf("the status has %d expired offsets, want %d", s.Expired, want.expired)
	}
	if s.Deleted != want.deleted {
		w.t.Errorf("the status has %d deleted offsets, want %d", s.Deleted, want.deleted)
	}
	if dropping := want.reason != ""; s.Dropping != dropping {
		w.t.Errorf("dropping is %t in the status, want %t", s.Dropping, dropping)
	}
	hasCounts := func(c metrics.ShareRecords) bool {
		return c.DeadLettered == want.deadLettered && c.Dropped == want.dropped
	}
	if all := w.l.RecordCounts(); len(all) != 1 || !slices.ContainsFunc(all, hasCounts) {
		w.t.Errorf("the metrics have %+v, want %+v", all, want)
	}
	var reason health.DropReason
	for _, p := range w.l.Problems(func(string) int64 { return -1 }) {
		reason += p.Reason
	}
	if reason != want.reason {
		w.t.Errorf("the problems have the reason %q, want %q", reason, want.reason)
	}
}

func TestDroppedAndDeadLetteredRecords(t *testing.T) {
	releases := func(c *consumer) { c.ack(ackRange{0, 2, release}) }
	rejects := func(c *consumer) { c.ack(ackRange{0, 2, reject}) }
	exhausted := outcomes{dropped: 3, reason: health.AttemptsExhausted}
	unwritten := outcomes{dropped: 3, reason: health.DeadLetterFailed}
	for name, c := range map[string]struct {
		topic string
		err   error
		fail  func(*consumer)
		want  outcomes
	}{
		"last release":                   {"", nil, releases, exhausted},
		"last lock expires":              {"", nil, func(*consumer) { time.Sleep(31 * time.Second) }, exhausted},
		"member leaves":                  {"", nil, func(c *consumer) { c.w.l.Disconnected(c) }, exhausted},
		"rejected":                       {"", nil, rejects, outcomes{dropped: 3}},
		"last release, working topic":    {"dlq", nil, releases, outcomes{deadLettered: 3}},
		"rejected, working topic":        {"dlq", nil, rejects, outcomes{deadLettered: 3}},
		"last release, unusable topic":   {"dlq", Refusal("No such topic."), releases, unwritten},
		"rejected, unusable topic":       {"dlq", Refusal("No such topic."), rejects, unwritten},
		"rejected, topic without leader": {"dlq", wire.LeaderNotAvailable, rejects, outcomes{}},
	} {
		t.Run(name, func(t *testing.T) {
			withLeader(t, func(w *leaderEnv) {
				w.c.Deliveries, w.c.DeadLetters, w.dead.topic.Drop = 1, c.topic != "", true
				w.dead.failWith(c.err)
				w.produce(3)
				a := w.waiter("a")
				a.receives("0-2:1 ", 0, 0)
				c.fail(a)
				w.expectOutcomes(c.want)
				_ = a.close()
				w.expectOutcomes(c.want)
				time.Sleep(dropReportTime)
				w.expectOutcomes(outcomes{deadLettered: c.want.deadLettered, dropped: c.want.dropped})
			})
		})
	}
}

func TestRejectionNeitherEndsNorProlongsTheFinding(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.Deliveries, w.c.LockMs = 1, time.Hour.Milliseconds()
		w.produce(2)
		a := w.waiter("a")
		a.poll()
		a.ack(ackRange{0, 0, release})
		time.Sleep(dropReportTime - time.Second)
		w.expect(a.ack(ackRange{1, 1, reject}), "")
		w.expectOutcomes(outcomes{dropped: 2, reason: health.AttemptsExhausted})
		time.Sleep(time.Second)
		w.expectOutcomes(outcomes{dropped: 2})
	})
}

func TestRetentionDropsPendingDeadLetters(t *testing.T) {
	r := newRecords(0, []offsetRange{{first: 0, last: 4, state: archiving}, {first: 5, last: 9, state: available}})
	if passed := r.startAt(7); passed != 2 {
		t.Errorf("passed %d other offsets, want 2", passed)
	}
	if want := (outcomes{dropped: 5, reason: health.DeadLetterFailed}); r.outcomes != want {
		t.Errorf("got %+v, want %+v", r.outcomes, want)
	}
}
