package share

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/wire"
)

var jobPartition = adminapi.JobPartition{Group: "g"}

// jobs describes the incomplete offsets.
func (w *leaderEnv) jobs(notable bool) string {
	w.t.Helper()
	page, err := w.l.Jobs(testTopic, adminapi.JobQuery{JobPartition: jobPartition, Notable: notable}, nil)
	if err != nil {
		return err.Error()
	}
	var all []string
	for _, s := range page.Spans {
		text := fmt.Sprintf("%d-%d %s:%d+%d %s %s", s.First, s.Last, s.State, s.Attempts, s.Behind, s.Failure, s.Member)
		all = append(all, strings.Join(strings.Fields(text), " "))
	}
	return strings.Join(all, ", ")
}

func (w *leaderEnv) selectForSkip(offsets ...int64) error {
	_, err := w.l.SkipJobs(testTopic, adminapi.JobChange{JobPartition: jobPartition, Offsets: offsets, Skip: "s"}, nil)
	return err
}

func (w *leaderEnv) continueSkip() (adminapi.JobProgress, error) {
	defer synctest.Wait()
	return w.l.ContinueSkip(testTopic, adminapi.JobChange{JobPartition: jobPartition, Skip: "s"})
}

func (w *leaderEnv) finishSkip() (progress adminapi.JobProgress) {
	w.t.Helper()
	for !progress.Done {
		var err error
		if progress, err = w.continueSkip(); err != nil {
			w.t.Fatal(err)
		}
	}
	return progress
}

func (w *leaderEnv) skip(offsets ...int64) adminapi.JobProgress {
	w.t.Helper()
	if err := w.selectForSkip(offsets...); err != nil {
		w.t.Fatal(err)
	}
	return w.finishSkip()
}

// withStuckKey starts with offset 0 waiting after a failure, 1 running, 2 complete, and 3 to 5 blocked.
func withStuckKey(t *testing.T, f func(w *leaderEnv, a *consumer)) {
	t.Helper()
	withRetries(t, func(w *leaderEnv) {
		w.c.BackoffMs, w.c.MaxBackoffMs, w.c.LockMs = 3_600_000, 3_600_000, 3_600_000
		w.produceKeys("abcaba")
		a := w.consumer("a")
		w.expect(a.tries(), "0-2:1 ")
		a.verdict.reason = "status 500"
		w.expect(a.tries(releases(0), accepts(2)), "")
		a.verdict = verdict{}
		f(w, a)
	})
}

func TestJobsAreListedWithAndWithoutMembers(t *testing.T) {
	withStuckKey(t, func(w *leaderEnv, _ *consumer) {
		const blocked = ", 3-5 blocked:0+0"
		w.expect(w.jobs(true), "0-0 retrying:1+2 status 500, 1-1 running:1+1 a")
		w.expect(w.jobs(false), w.jobs(true)+blocked)

		w.restart()
		w.expect(w.jobs(false), "0-0 ready:1+2 unknown, 1-1 ready:0+1"+blocked)
		time.Sleep(2 * visitMs * time.Millisecond)
		if n := w.l.Counts().Partitions; n != 0 {
			t.Errorf("%d partitions are still open", n)
		}
	})
}

func TestBlockedSpansEndOneRunBeyondAPage(t *testing.T) {
	t.Parallel()
	var offsets []int64
	for run := range int64(2 * maxJobSpans) {
		offsets = append(offsets, 3*run, 3*run+1)
	}

	spans := blockedSpans(offsets)
	if len(spans) != maxJobSpans+1 {
		t.Fatalf("got %d spans, want %d", len(spans), maxJobSpans+1)
	}
	want := adminapi.JobSpan{First: 3 * maxJobSpans, Last: 3*maxJobSpans + 1, State: adminapi.DeliveryBlocked}
	if last := spans[maxJobSpans]; last != want {
		t.Errorf("the last span is %+v, want %+v", last, want)
	}
}

func TestListingDoesNotChooseAPosition(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.produceKeys("a")
		w.expect(w.jobs(false), errNoPosition.Error())
		w.expect(fmt.Sprint(w.states.writeCount()), "0")
	})
}

func TestWorkloadCountsOnlyWhatCouldStart(t *testing.T) {
	withStuckKey(t, func(w *leaderEnv, _ *consumer) {
		w.produceKeys("aabddde") // no fetch reads these
		w.l.ReadKeys("g", testTopic, 0, nil, 0)
		status, err := w.l.Status(testTopic, adminapi.Queue{Group: "g"})
		if err != nil {
			t.Fatal(err)
		}
		w.expect(fmt.Sprint(*status.Workload), fmt.Sprint(health.Workload{Startable: 2, Busy: 1, Failing: 1, Accepted: 1}))
		w.expect(fmt.Sprint(status.Oldest), fmt.Sprint(health.OldestJob{Failure: "status 500", Behind: 4}))
	})
}

func TestRetryEndsOnlyWaits(t *testing.T) {
	withStuckKey(t, func(w *leaderEnv, a *consumer) {
		progress, err := w.l.RetryJobs(testTopic, adminapi.JobChange{JobPartition: jobPartition, Offsets: []int64{0, 1, 2, 3, 99}})
		w.expect(fmt.Sprint(progress, err), fmt.Sprint(adminapi.JobProgress{Selected: 5, Changed: 1, Running: 1, Done: true}, nil))
		w.expect(a.tries(), "0-0:2 ")
	})
}

func TestSkipLeavesRunningAndCompleteJobsAlone(t *testing.T) {
	withStuckKey(t, func(w *leaderEnv, a *consumer) {
		w.expect(fmt.Sprint(w.skip(0, 1, 2, 4)), fmt.Sprint(adminapi.JobProgress{Selected: 4, Changed: 2, Running: 1, Done: true}))
		w.expect(strings.Join(w.dead.letters, "\n"),
			"dlq: = topic=t partition=0 offset=0 group=g delivery.count=1 message="+byOperator+" last.failure=status 500\n"+
				"dlq: = topic=t partition=0 offset=4 group=g delivery.count=0 message="+byOperator)
		w.expect(w.jobs(true), "1-1 running:1+0 a, 3-3 ready:0+1")
		w.expect(a.tries(accepts(1)), "3-3:1 ")

		w.restart()
		b := w.consumer("b")
		w.expect(b.tries(), "3-3:1 ")
		w.expect(b.tries(accepts(3)), "5-5:1 ")
	})
}

func TestInterruptedSkipLeavesOrdinaryJobs(t *testing.T) {
	withPostponing(t, func(t *testing.T, w *leaderEnv, _ *consumer) {
		w.states.create(1, 0)
		w.produceKeys("abc")
		if err := w.selectForSkip(0, 2); err != nil {
			t.Fatal(err)
		}
		a := w.consumer("a")
		w.expect(a.tries(), "1-1:1 ")
		_, err := w.l.SkipJobs(testTopic, adminapi.JobChange{JobPartition: jobPartition, Offsets: []int64{1}, Skip: "other"}, nil)
		w.expect(fmt.Sprint(err), errOtherSkip.Error())

		time.Sleep(visitMs*time.Millisecond + time.Second)
		_, err = w.continueSkip()
		w.expect(fmt.Sprint(err, w.dead.count()), fmt.Sprint(errSkipEnded, 0))
		w.expect(a.tries(), "0-0:1 2-2:1 ")
	})
}

func TestSkipNeverDropsAJob(t *testing.T) {
	withStuckKey(t, func(w *leaderEnv, _ *consumer) {
		w.expect(fmt.Sprint(w.selectForSkip(3, 3), w.selectForSkip(6)), fmt.Sprint(errSelection, errSelection))
		w.configure(func(c *GroupConfig) { c.DeadLetters = false })
		if err := w.selectForSkip(0); !strings.Contains(fmt.Sprint(err), "drops its failed jobs") {
			t.Errorf("got %v", err)
		}

		w.configure(func(c *GroupConfig) { c.DeadLetters = true })
		w.dead.change(func(topic *DeadLetterTopic) { topic.Drop = true })
		w.dead.failWith(Refusal("No."))
		w.expect(fmt.Sprint(w.selectForSkip(0)), "<nil>")
		for range 2 {
			progress, _ := w.continueSkip()
			w.expect(fmt.Sprint(progress), fmt.Sprint(adminapi.JobProgress{Selected: 1, Pending: 1}))
		}
		w.dead.failWith(nil)
		time.Sleep(maxDeadLetterBackoff)
		w.expect(fmt.Sprint(w.finishSkip().Changed, w.dead.count()), "1 1")
	})
}

func TestSkipFarAheadDoesNotWidenTheWindow(t *testing.T) {
	withRetries(t, func(w *leaderEnv) {
		w.c.Ordered, w.c.Locks = false, 3
		w.states.create(1, 0)
		w.produce(100)
		w.skip(90)
		a := w.consumer("a")
		w.expect(a.tries(), "0-3:1 ") // the skipped record counts as complete
		w.expect(a.tries(), "")
	})
}

// Whatever is skipped, and whenever, each job is either delivered once and in order, or has one letter.
func TestSkipsAmongDeliveriesLoseAndRepeatNothing(t *testing.T) {
	for seed := range uint64(30) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { withRetries(t, func(w *leaderEnv) { skipAmongDeliveries(w, seed) }) })
	}
}

func skipAmongDeliveries(w *leaderEnv, seed uint64) {
	random := rand.New(rand.NewPCG(seed, 0))
	w.c.Ordered, w.c.Locks, w.c.maxBlocked = seed%3 > 0, 4, 10
	w.states.create(1, 0)
	keys := make([]byte, 60)
	for i := range keys {
		keys[i] = "aaabcde-"[random.IntN(8)]
	}
	for chunk := range slices.Chunk(keys, 7) {
		w.produceKeys(string(chunk))
	}

	a, done, latest := w.consumer("a"), map[int64]bool{}, map[byte]int64{}
	a.max, a.mode = 1, recordLimit
	deliver := func(forbidden []int64) {
		var offset int64
		if _, err := fmt.Sscanf(a.tries(), "%d-", &offset); err != nil {
			return
		}
		overtaken := w.c.Ordered && keys[offset] != '-' && offset < latest[keys[offset]]
		if done[offset] || overtaken || slices.Contains(forbidden, offset) {
			w.t.Fatalf("offset %d was delivered", offset)
		}
		done[offset], latest[keys[offset]] = true, offset
		w.expect(a.ack(accepts(offset)), "")
	}

	for round := 0; len(done) < len(keys); round++ {
		if round > len(keys) {
			w.t.Fatalf("stuck with %s", w.jobs(false))
		}
		var selected []int64
		for offset := range int64(len(keys)) {
			if random.IntN(25) == 0 {
				selected = append(selected, offset)
			}
		}
		w.expect(fmt.Sprint(w.selectForSkip(selected...)), "<nil>")
		deliver(selected)
		letters := w.dead.count()
		for _, offset := range selected {
			if !done[offset] {
				letters++
			}
			done[offset] = true
		}
		w.finishSkip()
		w.expect(fmt.Sprint(w.dead.count()), fmt.Sprint(letters))

		if random.IntN(5) == 0 {
			w.restart()
			a.epoch = 0
		}
		deliver(nil)
	}
	w.expect(w.jobs(false), "")
}

func TestReasonIsShortAndPrintable(t *testing.T) {
	for _, reason := range []string{strings.Repeat("é", 500), strings.Repeat("\x1b\n", 500), "a" + strings.Repeat("é", 500)} {
		got := verdictOf(&wire.ShareFetchRequest{FailureReason: reason}).reason
		if len(got) > maxReasonBytes+len("…") || strings.ContainsAny(got, "\x1b\n\uFFFD") {
			t.Errorf("got %q", got)
		}
	}
}

func TestStatusSaysWhenOnlyFailuresFollowEachOther(t *testing.T) {
	withPostponing(t, func(t *testing.T, w *leaderEnv, a *consumer) {
		onlyFails := func() bool {
			status, err := w.l.Status(testTopic, adminapi.Queue{Group: "g"})
			return err == nil && status.OnlyFails
		}
		w.produceKeys("a")
		a.poll()
		for i := range failureStreak {
			if onlyFails() {
				t.Errorf("it is set after %d failures", i)
			}
			a.postpone(0, wire.PostponedFreely, 0)
		}
		w.expect(fmt.Sprint(onlyFails(), a.ack(accepts(0)), onlyFails()), "truefalse")
	})
}
