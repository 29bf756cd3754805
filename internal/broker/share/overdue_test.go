package share

import (
	"fmt"
	"math"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// withRetries runs a test with an ordered group that has two attempts, and then retries a key every ten seconds for an hour. Its topic
// deletes nothing.
func withRetries(t *testing.T, f func(w *leaderEnv)) {
	t.Helper()
	withOrder(t, func(w *leaderEnv) {
		w.c.Deliveries, w.c.RetryMs, w.c.DeadLetters = 2, time.Hour.Milliseconds(), true
		w.c.BackoffMs, w.c.MaxBackoffMs = 1000, 10_000
		w.retain(-1, -1)
		f(w)
	})
}

func (w *leaderEnv) retain(ms, bytes int64) {
	config := commitlog.DefaultConfig()
	config.RetentionMs, config.RetentionBytes, config.SegmentMs = ms, bytes, math.MaxInt64
	w.source.log.SetConfig(&config)
}

// failUntilDead releases a record that the member holds whenever it is delivered. It returns how long that went on, the number of
// further deliveries, and what the member received instead.
func (c *consumer) failUntilDead(offset int64) (took time.Duration, deliveries int, next string) {
	began := time.Now()
	c.wait = time.Minute
	for ; ; deliveries++ {
		failed := time.Since(began)
		var first int64
		next = c.poll(releases(offset))
		if _, err := fmt.Sscanf(next, "%d-", &first); err != nil || first != offset {
			return failed, deliveries, next
		}
	}
}

func TestFailingKeyIsRetriedForItsDuration(t *testing.T) {
	withRetries(t, func(w *leaderEnv) {
		w.produceKeys("aaaa")
		a := w.waiter("a")
		w.expect(a.poll(), "0-0:1 ")
		took, deliveries, next := a.failUntilDead(0)
		if took < time.Hour || took > time.Hour+time.Second {
			t.Errorf("the record was retried for %v, want an hour", took)
		}
		if deliveries < 360 || deliveries > 455 {
			t.Errorf("it was delivered %d more times, want once in 8 to 10 seconds", deliveries)
		}
		w.expect(next, "1-1:1 ")

		// The dead letter does not renew the key's time, but a success does.
		if _, deliveries, _ = a.failUntilDead(1); deliveries != 1 {
			t.Errorf("its successor was delivered %d more times, want 1", deliveries)
		}
		w.expect(a.poll(accepts(2)), "3-3:1 ")
		if took, _, _ = a.failUntilDead(3); took < time.Hour {
			t.Errorf("after a success, a record was retried for %v, want an hour", took)
		}
	})
}

func TestOnlyOrderedRecordsWithAKeyAreRetriedBeyondTheirAttempts(t *testing.T) {
	for name, c := range map[string]struct {
		keys   string
		change func(*GroupConfig)
	}{
		"no key":      {"-", func(*GroupConfig) {}},
		"no order":    {"a", func(c *GroupConfig) { c.Ordered = false }},
		"no duration": {"a", func(c *GroupConfig) { c.RetryMs = 0 }},
	} {
		t.Run(name, func(t *testing.T) {
			withRetries(t, func(w *leaderEnv) {
				c.change(&w.c)
				w.produceKeys(c.keys)
				a := w.waiter("a")
				w.expect(a.poll(), "0-0:1 ")
				if _, deliveries, _ := a.failUntilDead(0); deliveries != 1 || w.dead.count() != 1 {
					t.Errorf("got %d more deliveries and %d letters, want one of each", deliveries, w.dead.count())
				}
			})
		})
	}
}

func TestNeighborsOnTheirLastAttemptFollowTheirOwnKeys(t *testing.T) {
	withRetries(t, func(w *leaderEnv) {
		w.c.BackoffMs = 0
		w.produceKeys("-a-")
		a := w.waiter("a")
		w.expect(a.poll(), "0-2:1 ")
		w.expect(a.poll(ackRange{0, 2, release}), "0-2:2 ")
		a.receives("1-1:3 ", time.Second, time.Second, ackRange{0, 2, release})
		w.expect(fmt.Sprint(w.dead.count()), "2")
	})
}

func TestOverdueRecordIsReportedAndCanBeRejected(t *testing.T) {
	withRetries(t, func(w *leaderEnv) {
		w.produceKeys("aa")
		a := w.waiter("a")
		w.expect(a.poll(), "0-0:1 ")
		deadline := wallMs() + time.Hour.Milliseconds()
		w.expect(a.poll(releases(0)), "0-0:2 ")
		w.expectFindings("")

		w.expect(a.poll(releases(0)), "0-0:3 ")
		w.expectFindings(string(health.QueueAttemptsUsed) + " at offset 0 of partition 0")
		if until := w.l.Problems(func(string) int64 { return -1 })[0].UntilMs; until != deadline {
			t.Errorf("the retries end at %d, want %d", until, deadline)
		}

		a.receives("1-1:1 ", 0, 0, ackRange{0, 0, reject})
		w.expectFindings("")
	})
}

func TestOverdueRecordWaitsAfterADisconnectAndIsDeliveredOnceMoreByKafka(t *testing.T) {
	withRetries(t, func(w *leaderEnv) {
		w.c.BackoffMs = 0
		w.produceKeys("a")
		for count := 1; count < 6; count++ {
			a := w.waiter("a")
			wait := time.Duration(min(max(count-2, 0), 1)) * time.Second
			a.receives(delivery(0, count), wait, wait)
			if err := a.close(); err != nil {
				t.Fatal(err)
			}
			w.l.Reconfigure("g")
			synctest.Wait()
		}
		if stored := w.states.records[0]; state(stored.DeliveryState) != available || stored.DeliveryCount != 1 {
			t.Errorf("the record is stored as %+v, want available after one delivery", stored)
		}
	})
}

// abandonOverdue leaves the record at offset 0 overdue for a minute, in a group without members.
func (w *leaderEnv) abandonOverdue() {
	w.produceKeys("a")
	a := w.waiter("a")
	w.expect(a.poll(), "0-0:1 ")
	w.expect(a.poll(releases(0)), "0-0:2 ")
	w.expect(a.ack(releases(0)), "")
	if err := a.close(); err != nil {
		w.t.Fatal(err)
	}
	time.Sleep(time.Minute)
	synctest.Wait()
	w.expect(fmt.Sprint(w.dead.count()), "0")
}

func TestRetentionEndsTheRetriesWithoutAnotherDelivery(t *testing.T) {
	for name, threaten := range map[string]func(w *leaderEnv){
		"retention.ms": func(w *leaderEnv) { w.retain(time.Minute.Milliseconds(), -1) },
		"retention.bytes": func(w *leaderEnv) {
			config := commitlog.DefaultConfig()
			config.SegmentBytes, config.RetentionBytes = 1000, 4000
			w.source.log.SetConfig(&config)
			for range 3 {
				b := batch.NewBuilder(batch.NoProducer())
				b.Append(wallMs(), []byte("a"), make([]byte, 900))
				w.appendBatch(b.Build(nil))
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			withRetries(t, func(w *leaderEnv) {
				w.abandonOverdue()
				threaten(w)
				time.Sleep(2 * overdueCheckMs * time.Millisecond)
				w.expect(fmt.Sprint(w.dead.count()), "1")
			})
		})
	}
}

func TestRecordWhoseTimeIsUpGetsALastAttempt(t *testing.T) {
	withRetries(t, func(w *leaderEnv) {
		w.abandonOverdue()
		time.Sleep(2 * time.Hour)
		a := w.waiter("a")
		w.expect(a.poll(), "0-0:3 ")
		if _, deliveries, _ := a.failUntilDead(0); deliveries != 0 || w.dead.count() != 1 {
			t.Errorf("got %d more deliveries and %d letters, want only a letter", deliveries, w.dead.count())
		}
	})
}

func TestRecordThatWasAcquiredWithoutOrderIsNotMistakenForAnOldOne(t *testing.T) {
	withRetries(t, func(w *leaderEnv) {
		w.retain(time.Hour.Milliseconds(), -1)
		time.Sleep(2 * time.Hour)
		w.c.Ordered, w.c.Deliveries = false, 1
		w.produceKeys("aa")
		a := w.waiter("a")
		a.max, a.mode = 1, 1
		w.expect(a.poll(), "0-0:1 ")
		w.setOrdered(true)
		w.expect(w.consumer("b").tries(), "") // reads the keys
		w.expect(a.ack(releases(0)), "")
		time.Sleep(time.Minute)
		w.expect(fmt.Sprint(w.dead.count()), "0")
	})
}

func TestLoweringTheDurationShortensTheWait(t *testing.T) {
	withRetries(t, func(w *leaderEnv) {
		w.c.BackoffMs, w.c.MaxBackoffMs, w.c.Deliveries = 600_000, 600_000, 1
		w.produceKeys("a")
		a := w.waiter("a")
		w.expect(a.poll(), "0-0:1 ")
		w.expect(a.ack(releases(0)), "")
		w.configure(func(c *GroupConfig) { c.RetryMs = 0 })
		w.l.Reconfigure("g")
		a.receives("0-0:2 ", time.Second, time.Second)
	})
}

func TestRetriesEndBeforeRetentionCanDeleteTheRecord(t *testing.T) {
	for name, c := range map[string]struct {
		age  time.Duration
		want time.Duration
	}{
		"new":    {0, 20 * time.Minute},
		"old":    {15 * time.Minute, 5 * time.Minute},
		"future": {-24 * time.Hour, 20 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			withRetries(t, func(w *leaderEnv) {
				w.retain((40 * time.Minute).Milliseconds(), -1)
				b := batch.NewBuilder(batch.NoProducer())
				b.Append(wallMs()-c.age.Milliseconds(), []byte("a"), nil)
				w.appendBatch(b.Build(nil))

				a := w.waiter("a")
				w.expect(a.poll(), "0-0:1 ")
				// The last failure precedes the letter by up to one backoff.
				if took, _, _ := a.failUntilDead(0); took < c.want-10*time.Second || took > c.want+2*time.Second || w.dead.count() != 1 {
					t.Errorf("the record was retried for %v, want %v", took, c.want)
				}
			})
		})
	}
}

func TestRetriesEndAtHalfOfTheRetentionBytes(t *testing.T) {
	withRetries(t, func(w *leaderEnv) {
		w.retain(-1, 2000)
		w.produceKeys("a")
		a := w.waiter("a")
		w.expect(a.poll(), "0-0:1 ")
		w.expect(a.poll(releases(0)), "0-0:2 ")
		w.expect(a.poll(releases(0)), "0-0:3 ")

		b := batch.NewBuilder(batch.NoProducer())
		b.Append(wallMs(), []byte("a"), make([]byte, 1000))
		w.appendBatch(b.Build(nil))
		if _, deliveries, next := a.failUntilDead(0); deliveries != 1 || next != "1-1:1 " {
			t.Errorf("got %d more deliveries and then %q, want one and then the successor", deliveries, next)
		}
	})
}

// overdueRecords returns the state of n keys whose only records have just used their attempts.
func overdueRecords(n int64, rules policy) *records {
	r := newRecords(0, nil)
	r.setOrdered(true, new(atomic.Int64))
	var found []keyEntry
	for offset := range n {
		found = append(found, keyEntry{offset: offset, key: uint64(offset), hasKey: true})
	}
	r.addKeys(found, n)
	for offset := range n {
		r.retry(&offsetRange{first: offset, last: offset, count: rules.deliveries}, 0, rules, released)
	}
	return r
}

func TestOverdueRecordsDoNotCountTowardTheWindow(t *testing.T) {
	t.Parallel()
	config := GroupConfig{Locks: 100, Deliveries: 5, RetryMs: 1000}
	if r := overdueRecords(maxOverdue+99, config.policy()); r.keys.room(&config) == 0 {
		t.Error("the window is full")
	}
	if r := overdueRecords(maxOverdue+100, config.policy()); r.keys.room(&config) != 0 {
		t.Error("the window has no limit")
	}
}

func TestManyOverdueRecordsAreRetriedOnlyDuringAnOutage(t *testing.T) {
	t.Parallel()
	rules := policy{deliveries: 5, retryMs: 1000}
	r := overdueRecords(manyOverdue+2, rules)
	fail := func(offset int64) state {
		s := offsetRange{first: offset, last: offset, count: math.MaxInt16 - 1}
		r.retry(&s, 0, rules, released)
		if s.state == waiting && s.count > maxOverdueCount {
			t.Errorf("the delivery count %d will overflow", s.count)
		}
		if s.state == archived {
			r.skip(offset, offset)
			r.updateKeys()
		}
		return s.state
	}

	if fail(0) != waiting {
		t.Error("a record was given up although no key succeeds")
	}
	r.keys.noteSuccess(&offsetRange{first: 1 << 20, last: 1 << 20})
	if fail(0) != archived || fail(1) != archived {
		t.Error("a record is still retried although another key has succeeded")
	}
	if fail(2) != waiting {
		t.Errorf("a record was given up although only %d are overdue", manyOverdue)
	}
}
