package share

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// produceAt appends a batch with one record for each timestamp, given relative to the current time.
func (w *leaderEnv) produceAt(offsets ...time.Duration) {
	b := batch.NewBuilder(batch.NoProducer())
	for _, d := range offsets {
		b.Append(time.Now().Add(d).UnixMilli(), nil, []byte("v"))
	}
	w.appendBatch(b.Build(nil))
}

// waiter returns a member whose fetches wait for weeks.
func (w *leaderEnv) waiter(id string) *consumer {
	c := w.consumer(id)
	c.wait = math.MaxInt32 * time.Millisecond
	return c
}

// receives checks what a fetch returns, and that it takes between least and most.
func (c *consumer) receives(want string, least, most time.Duration, results ...ackRange) {
	c.w.t.Helper()
	begin := time.Now()
	c.w.expect(c.poll(results...), want)
	if took := time.Since(begin); took < least || took > most {
		c.w.t.Errorf("receiving %q took %v, want %v to %v", want, took, least, most)
	}
}

// tries is a fetch that waits only for the share partition to load.
func (c *consumer) tries(results ...ackRange) string {
	defer func(wait time.Duration) { c.wait = wait }(c.wait)
	c.wait = time.Millisecond
	return c.poll(results...)
}

func (w *leaderEnv) expectStatus(want string) {
	w.t.Helper()
	synctest.Wait()
	s, err := w.l.Status(testTopic, adminapi.Queue{Group: "g", Start: w.states.start})
	w.expect(fmt.Sprintf("ready %d, in flight %d, retrying %d, delayed %d, archived %d, estimated %t, %v",
		s.Ready, s.InFlight, s.Retrying, s.Delayed, *s.DeadLettered+*s.Dropped, s.Estimated, err), want+", <nil>")
}

func (w *leaderEnv) expectProblems(retention time.Duration, want ...health.Name) {
	w.t.Helper()
	var got []health.Name
	for _, p := range w.l.Problems(func(string) int64 { return retention.Milliseconds() }) {
		got = append(got, p.Name)
	}
	if !slices.Equal(got, want) {
		w.t.Errorf("got problems %v, want %v", got, want)
	}
}

const (
	day     = 24 * time.Hour
	forever = -time.Second // as a retention time
)

func TestBackoffGrowsToItsMaximumAndSparesTheLastAttempt(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.BackoffMs, w.c.MaxBackoffMs, w.c.DeadLetters = 1000, 3000, true
		w.produce(1)
		a := w.waiter("a")
		a.receives("0-0:1 ", 0, 0)
		for i, wait := range []time.Duration{time.Second, 2 * time.Second, 3 * time.Second, 3 * time.Second} {
			a.receives(fmt.Sprintf("0-0:%d ", i+2), wait*4/5, wait, ackRange{0, 0, release})
		}
		w.expect(a.ack(ackRange{0, 0, release}), "")
		w.expectStatus("ready 0, in flight 0, retrying 0, delayed 0, archived 1, estimated false")
		if w.dead.count() != 1 {
			t.Error("the dead letter was not written at once")
		}
	})
}

func TestJitterSpreadsWaits(t *testing.T) {
	seen := map[int64]bool{}
	for seed := range int64(100) {
		seen[jitter(1000, seed)/50] = true
	}
	for step, want := range map[int64]bool{15: false, 16: true, 17: true, 18: true, 19: true, 21: false} {
		if seen[step] != want {
			t.Errorf("a wait of %d to %d ms occurred: %t, want %t", step*50, step*50+49, seen[step], want)
		}
	}
}

func TestRecordsOfADepartingMemberSkipTheBackoff(t *testing.T) {
	for name, depart := range map[string]func(*consumer){
		"close":      func(c *consumer) { _ = c.close() },
		"disconnect": func(c *consumer) { c.w.l.Disconnected(c) },
		"expiry":     func(*consumer) { time.Sleep(30 * time.Second) },
		"release in the last fetch": func(c *consumer) {
			c.epoch = finalEpoch
			c.poll(ackRange{0, 1, release})
		},
		"release in the last acknowledgement": func(c *consumer) {
			c.epoch = finalEpoch
			c.ack(ackRange{0, 1, release})
		},
	} {
		t.Run(name, func(t *testing.T) {
			withLeader(t, func(w *leaderEnv) {
				w.c.BackoffMs = 3_600_000
				w.produce(2)
				a := w.waiter("a")
				a.receives("0-1:1 ", 0, 0)
				depart(a)
				w.waiter("b").receives("0-1:2 ", 0, departureWaitMs*time.Millisecond)
			})
		})
	}
}

// The connections of a process that has crashed close one after the other, and its idle members have fetches waiting.
func TestCrashOfSeveralMembersUsesOneAttempt(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.BackoffMs = 1000
		w.produce(1)
		busy, idle := w.waiter("busy"), w.consumer("idle")
		busy.receives("0-0:1 ", 0, 0)

		w.l.Disconnected(busy)
		idle.wait = 50 * time.Millisecond
		w.expect(idle.poll(), "")
		w.l.Disconnected(idle)

		w.waiter("survivor").receives("0-0:2 ", 0, departureWaitMs*time.Millisecond)
	})
}

func TestBackoffOutlastsTheMembersButNotTheLeader(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.BackoffMs = 10_000
		w.produce(1)
		a, b := w.waiter("a"), w.waiter("b")
		a.poll()
		a.ack(ackRange{0, 0, release})
		_ = a.close()
		b.receives("0-0:2 ", 8*time.Second, 10*time.Second)
		b.ack(ackRange{0, 0, release})
		if got := w.states.records[0]; got.DeliveryState != int8(available) || got.DeliveryCount != 2 {
			t.Errorf("a waiting record was persisted as %+v", got)
		}
		w.restart()
		c := w.waiter("c")
		c.receives("0-0:3 ", 0, 0)
		c.ack(ackRange{0, 0, release})
		_ = c.close()
		time.Sleep(11 * time.Second)
		if n := w.l.Counts().Partitions; n != 0 {
			t.Errorf("%d partitions are open without members or waits", n)
		}
	})
}

func TestOnlyWaitingRecordsUseUpTheWindow(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.BackoffMs, w.c.Locks = 60_000, 100
		w.produce(1)
		a := w.waiter("a")
		a.poll()
		a.ack(ackRange{0, 0, release})
		for first := int64(1); first < 500; first += 50 {
			w.produce(50)
			a.receives(fmt.Sprintf("%d-%d:1 ", first, first+49), 0, 0)
			w.expectProblems(forever)
			a.ack(ackRange{first, first + 49, accept})
		}
		w.produce(200)
		a.receives("501-599:1 ", 0, 0)
		w.expectProblems(forever)
		w.expect(a.tries(ackRange{501, 599, release}), "")
		w.expectProblems(forever, health.QueueWindowFull)
		w.expectStatus("ready 101, in flight 0, retrying 100, delayed 0, archived 0, estimated false")
	})
}

// The records behind a waiting one alternate between outcomes far more often than the window has places.
func TestMixedOutcomesDoNotUseUpTheWindow(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.BackoffMs, w.c.Locks = 3_600_000, 10
		w.produce(1)
		a := w.waiter("a")
		a.poll()
		a.ack(ackRange{0, 0, release})
		const end = 101
		for first := int64(1); first < end; first += 2 {
			w.produce(2)
			a.receives(fmt.Sprintf("%d-%d:1 ", first, first+1), 0, 0)
			a.ack(ackRange{first, first, accept})
			a.ack(ackRange{first + 1, first + 1, reject})
		}
		w.expectProblems(forever)
		w.expectStatus("ready 0, in flight 0, retrying 1, delayed 0, archived 50, estimated false")
		var stored stateBatches
		for offset, b := range w.states.records {
			stored = stored.merge(stateBatch{offset, offset, b.DeliveryState, b.DeliveryCount})
		}
		if len(stored) != 2 || !stored[1].outranks(&stateBatch{state: int8(archived), count: w.c.Deliveries}) {
			t.Errorf("the coordinator stores %v", stored)
		}
		w.restart()
		w.waiter("b").receives("0-0:2 ", 0, 0)
	})
}

func TestChangedConfigsApplyToWaitingRecords(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		change := func(f func()) {
			time.AfterFunc(time.Second, func() {
				f()
				w.l.Reconfigure("g")
			})
		}
		configs := make(chan GroupConfig, 1)
		set := func(backoffMs, delayMs int64) {
			c := <-configs
			c.BackoffMs, c.DelayMs = backoffMs, delayMs
			configs <- c
		}
		configs <- w.c
		w.l.opts.Group = func(string) GroupConfig {
			c := <-configs
			configs <- c
			return c
		}
		a := w.waiter("a")
		set(60_000, 60_000)
		w.produceAt(0)
		change(func() { set(60_000, 5000) })
		a.receives("0-0:1 ", 5*time.Second, 5*time.Second)
		change(func() { set(2000, 5000) })
		a.receives("0-0:2 ", 3*time.Second, 3*time.Second, ackRange{0, 0, release})
		change(func() { set(0, 5000) })
		a.receives("0-0:3 ", time.Second, time.Second, ackRange{0, 0, release})
		w.produceAt(0)
		change(func() { set(0, 9000) })
		a.receives("1-1:1 ", 9*time.Second, 9*time.Second, ackRange{0, 0, accept})
		w.produceAt(0)
		change(func() { set(0, 0) })
		a.receives("2-2:1 ", time.Second, time.Second)
	})
}

func TestRecordsBecomeDueInOffsetOrder(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.DelayMs, w.c.LockMs = time.Minute.Milliseconds(), time.Hour.Milliseconds()
		w.produceAt(-time.Hour)
		w.produceAt(-time.Hour, -50*time.Second, -time.Hour) // a batch waits for its newest record
		w.produceAt(-time.Hour)
		w.produceAt(-20 * time.Second)
		w.produceAt(100 * day)
		b := batch.NewBuilder(batch.NoProducer())
		b.Append(batch.NoTimestamp, nil, nil)
		w.appendBatch(b.Build(nil))
		w.produceAt(-time.Hour)
		a := w.waiter("a")
		a.receives("0-0:1 ", 0, 0)
		w.expectStatus("ready 0, in flight 1, retrying 0, delayed 8, archived 0, estimated false")
		a.receives("1-4:1 ", 10*time.Second, 10*time.Second)
		a.receives("0-0:2 ", 0, 0, ackRange{0, 0, release})
		a.receives("5-5:1 ", 30*time.Second, 30*time.Second)
		a.receives("6-8:1 ", 20*time.Second, 20*time.Second)
	})
}

func TestFutureTimestampsDoNotMultiplyTheDelay(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		const records, interval, delay = 2000, 100 * time.Millisecond, time.Minute
		w.c.DelayMs = delay.Milliseconds()
		a := w.waiter("a")
		a.mode, a.max = recordLimit, 1
		a.tries()
		begin := time.Now()
		go func() {
			for range records {
				w.produceAt(100 * day)
				time.Sleep(interval)
			}
		}()
		for i := range int64(records) {
			w.expect(a.poll(), fmt.Sprintf("%d-%[1]d:1 ", i))
			if waited := time.Since(begin) - time.Duration(i)*interval; waited < delay || waited > delay+delay/marksPerDelay {
				t.Fatalf("record %d waited for %v", i, waited)
			}
			a.ack(ackRange{i, i, accept})
		}
		if n := len(w.l.openPartitions()[0].delay.marks); n > marksPerDelay+2 {
			t.Errorf("the leader keeps %d marks", n)
		}
	})
}

func TestDelaySurvivesRestartsAndAbsentMembers(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.DelayMs = (7 * day).Milliseconds()
		w.produceAt(0)
		w.produceAt(100 * day)
		w.expect(w.waiter("a").tries(), "")
		time.Sleep(3 * day)
		w.restart()
		w.expectStatus("ready 0, in flight 0, retrying 0, delayed 2, archived 0, estimated true")
		b := w.waiter("b")
		b.receives("0-0:1 ", 4*day-time.Millisecond, 4*day)
		b.ack(ackRange{0, 0, accept})
		_ = b.close()
		time.Sleep(5 * day)
		c := w.waiter("c")
		c.receives("1-1:1 ", 0, 0)
		_ = c.close()
		synctest.Wait()
		w.source.lead(w.source.epoch + 1)
		if n := w.l.Counts().Partitions; n != 0 {
			t.Errorf("%d partitions of an earlier epoch are open", n)
		}
	})
}

func TestDeletedRecordsDoNotBlockADelayQueue(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.DelayMs, w.c.BackoffMs = 60_000, 60_000
		w.produceAt(-time.Hour)
		w.produceAt(0)
		w.produceAt(-time.Hour)
		a := w.waiter("a")
		a.receives("0-0:1 ", 0, 0)
		a.ack(ackRange{0, 0, release})
		if err := w.source.log.AdvanceStartOffset(2); err != nil {
			t.Fatal(err)
		}
		w.expectStatus("ready 1, in flight 0, retrying 0, delayed 0, archived 2, estimated true")
		a.receives("2-2:1 ", 0, 0)
	})
}

func TestAbortedRecordsDoNotBlockADelayQueue(t *testing.T) {
	d := delay{ms: 1000}
	for _, b := range []batchSpan{{marker: true}, {skipped: true}} {
		if ms := d.remaining(&b, 0, 0); ms > 0 {
			t.Errorf("%+v is due in %d ms", b, ms)
		}
	}
}

func TestFetchesDoNotReadRecordsThatAreNotDue(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.DelayMs = 60_000
		w.produceAt(0)
		a := w.waiter("a")
		a.tries()
		w.source.readErr = errRemoteStorage
		w.produceAt(0)
		w.expect(a.tries(), "")
		w.expectStatus("ready 0, in flight 0, retrying 0, delayed 2, archived 0, estimated false")
	})
}

func TestStatusEstimatesDueRecordsWithoutFetches(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.DelayMs = 60_000
		a := w.waiter("a")
		a.tries()
		for range 100 {
			w.produceAt(0, 0)
			time.Sleep(time.Second)
		}
		w.expectStatus("ready 82, in flight 0, retrying 0, delayed 118, archived 0, estimated true")
		w.expectProblems(forever)
		w.expectProblems(time.Hour)
		w.expectProblems(time.Minute, health.QueueRetentionShort)
	})
}

// Clients ignore the records of a partition that has an error, so each such response would use up a delivery attempt.
func TestRecordsReplaceAnErrorFromEarlierInTheWait(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		c := w.consumer("a")
		c.wait = time.Second
		w.expect(c.poll(), "")
		w.deleted = true
		w.expect(c.poll(), "error "+wire.UnknownTopicId.Error())

		got := make(chan string)
		go func() { got <- c.poll() }() // the repeated error does not end the wait
		synctest.Wait()
		w.deleted = false
		w.produce(1)
		w.expect(<-got, "0-0:1 ")
	})
}

func TestRenewalWithAShorterLockExpiresOnTime(t *testing.T) {
	t.Parallel()
	withLeader(t, func(w *leaderEnv) {
		w.produce(1)
		a := w.waiter("a")
		a.receives("0-0:1 ", 0, 0)
		w.configure(func(c *GroupConfig) { c.LockMs = 10_000 })
		w.expect(a.poll(ackRange{0, 0, renew}), "")
		w.waiter("b").receives("0-0:2 ", 10*time.Second, 10*time.Second)
	})
}
