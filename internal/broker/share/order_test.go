package share

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// withOrder runs a parallel test with a group that keeps each key in order.
func withOrder(t *testing.T, f func(w *leaderEnv)) {
	t.Helper()
	t.Parallel()
	withLeader(t, func(w *leaderEnv) {
		w.c.Ordered = true
		f(w)
	})
}

// keyed returns a batch with a record for each character of keys. A hyphen is a null key, an underscore an empty one, and a space an
// offset that compaction has removed.
func keyed(o batch.BuilderOptions, keys string) []byte {
	b := batch.NewBuilder(o)
	for i, c := range keys {
		key, special := map[rune][]byte{'-': nil, '_': {}}[c]
		if !special {
			key = []byte{byte(c)}
		}
		if c != ' ' {
			b.AppendAt(int64(i), 1000+int64(i), key, fmt.Appendf(nil, "value %d", i))
		}
	}
	return b.Build(nil)
}

func (w *leaderEnv) produceKeys(keys string) { w.appendBatch(keyed(batch.NoProducer(), keys)) }

func (w *leaderEnv) deleteBefore(offset int64) {
	w.t.Helper()
	if err := w.source.log.AdvanceStartOffset(offset); err != nil {
		w.t.Fatal(err)
	}
}

func (w *leaderEnv) setOrdered(ordered bool) {
	synctest.Wait()
	w.configure(func(c *GroupConfig) { c.Ordered = ordered })
	w.l.Reconfigure("g")
}

func accepts(offset int64) ackRange  { return ackRange{offset, offset, accept} }
func releases(offset int64) ackRange { return ackRange{offset, offset, release} }

func TestOnlyTheFirstRecordOfEachKeyIsDelivered(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.produceKeys("aab--__")
		w.produceKeys("ba")
		a := w.consumer("a")
		w.expect(a.tries(), "0-0:1 2-5:1 ")
		w.expect(a.tries(), "")
		w.expect(a.tries(accepts(2), accepts(5)), "6-7:1 ")
		w.expect(a.tries(releases(0)), "0-0:2 ")
		w.expect(a.tries(ackRange{0, 0, reject}), "1-1:1 ")
		w.expect(a.tries(accepts(1)), "8-8:1 ")
	})
}

func TestSuccessorWaitsUntilTheCompletionIsStored(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.produceKeys("aa")
		a, b := w.consumer("a"), w.waiter("b")
		w.expect(a.tries(), "0-0:1 ")
		b.tries()

		w.states.slow(time.Second)
		go a.ack(accepts(0))
		b.receives("1-1:1 ", time.Second, 2*time.Second)
	})
}

func TestSuccessorIsWithheldIfTheCompletionIsNotStored(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.produceKeys("aa")
		a := w.consumer("a")
		w.expect(a.tries(), "0-0:1 ")
		w.states.slow(time.Minute)
		w.expect(a.tries(accepts(0)), "rejected "+wire.RequestTimedOut.Error())

		w.states.slow(0)
		w.restart()
		w.expect(w.consumer("b").tries(), "0-0:1 ")
	})
}

func TestNextLeaderReadsTheKeysAgain(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.produceKeys("abbab")
		a := w.consumer("a")
		w.expect(a.tries(), "0-1:1 ")
		w.expect(a.ack(accepts(1)), "")
		w.restart()
		w.expect(w.consumer("b").tries(), "0-0:1 2-2:1 ")
	})
}

func TestFailedRecordComesAgainAfterItsBackoff(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.c.BackoffMs, w.c.MaxBackoffMs = 10_000, 10_000
		w.produceKeys("aa")
		a, b := w.waiter("a"), w.waiter("b")
		w.expect(a.poll(), "0-0:1 ")
		a.receives("0-0:2 ", 8*time.Second, 10*time.Second, releases(0))
		b.receives("0-0:3 ", 38*time.Second, 40*time.Second) // the lock expires after 30 seconds
	})
}

func TestRecordBlocksItsKeyUntilItIsDeadLettered(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.c.DeadLetters = true
		w.dead.failWith(wire.LeaderNotAvailable)
		w.produceKeys("aa")
		a := w.waiter("a")
		w.expect(a.poll(), "0-0:1 ")
		time.AfterFunc(time.Minute, func() { w.dead.failWith(nil) })
		a.receives("1-1:1 ", time.Minute, 2*time.Minute, ackRange{0, 0, reject})
	})
}

func TestDeletedRecordBlocksItsKeyWhileItIsHeld(t *testing.T) {
	for name, end := range map[string]func(*consumer){
		"accepted": func(c *consumer) { c.w.expect(c.ack(accepts(0)), "") },
		"released": func(c *consumer) { c.w.expect(c.ack(releases(0)), "") },
		"expired":  func(*consumer) { time.Sleep(31 * time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			withOrder(t, func(w *leaderEnv) {
				w.produceKeys("aa")
				a, b := w.consumer("a"), w.consumer("b")
				w.expect(a.tries(), "0-0:1 ")
				w.produceKeys("bb")
				w.produceKeys("ab")
				w.deleteBefore(4)
				w.expect(b.tries(), "5-5:1 ")
				w.expect(b.tries(accepts(5)), "")
				end(a)
				w.expect(b.tries(), "4-4:1 ")
			})
		})
	}
}

func TestDeletionDuringAReadKeepsTheLocks(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.produceKeys("a")
		a, b := w.consumer("a"), w.consumer("b")
		w.expect(a.tries(), "0-0:1 ")
		w.produceKeys("b")
		w.produceKeys("ac")
		w.source.beforeRead = func() { w.deleteBefore(2) }
		w.expect(b.tries(), "3-3:1 ")
	})
}

func TestDeletionIsStoredBeforeTheSuccessorIsDelivered(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.c.BackoffMs = 3_600_000
		w.produceKeys("xab")
		w.produceKeys("a")
		a := w.consumer("a")
		w.expect(a.tries(), "0-2:1 ") // offset 0 stays held, so the deletion does not move the start offset
		w.expect(a.ack(releases(1)), "")

		// The write of this acknowledgement has begun by the time that the fetch learns of the deletion, so it cannot confirm the fetch.
		w.produceKeys("c")
		w.source.beforeRead = func() {
			synctest.Wait()
			w.deleteBefore(3)
		}
		w.expect(a.tries(accepts(2)), "3-4:1 ")
		if stored := state(w.states.records[1].DeliveryState); !stored.terminal() {
			t.Errorf("the deleted record is stored in state %d", stored)
		}
	})
}

func TestGapsBlockNothing(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.c.Locks = 3
		w.produceKeys("a" + strings.Repeat(" ", 1000) + "b a")
		a := w.consumer("a")
		w.expect(a.tries(), "0-0:1 1001-1001:1 ")
		w.expect(a.tries(accepts(0), accepts(1001)), "1003-1003:1 ")
		w.expect(a.ack(accepts(1003)), "")
		if w.states.start != 1004 {
			t.Errorf("the stored start offset is %d, want 1004", w.states.start)
		}
	})
}

func (w *leaderEnv) produceTransaction(sequence int32, keys string, commit bool) {
	o := batch.NoProducer()
	o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = 7, 0, sequence, true
	w.appendBatch(keyed(o, keys))
	w.appendBatch(batch.BuildMarker(7, 0, batch.EndTxnMarker{Commit: commit}, 1000))
}

func TestMarkersAndAbortedRecordsBlockNothing(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.c.CommittedOnly = true
		w.produceTransaction(0, "ab", false)
		w.produceTransaction(2, "a", true)
		w.produceTransaction(3, "b", true)
		w.expect(w.consumer("a").tries(), "2-6:1 ")
	})
}

func TestAbortedRecordsStopBlockingWhenTheIsolationLevelChanges(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.produceKeys("a")
		w.produceTransaction(0, "aa", false)
		w.produceKeys("a")
		a := w.consumer("a")
		w.expect(a.tries(), "0-0:1 3-3:1 ")
		synctest.Wait()
		w.c.CommittedOnly = true
		w.expect(a.tries(accepts(0)), "4-4:1 ")
	})
}

func TestMembersShareTheKeys(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		members := []*consumer{w.waiter("a"), w.waiter("b"), w.waiter("c")}
		got := make(chan string, len(members))
		for _, m := range members {
			go func() { got <- m.poll() }()
			synctest.Wait()
		}
		w.produceKeys("abcdefabcdef")
		w.expect(fmt.Sprint(slices.Sorted(slices.Values([]string{<-got, <-got, <-got}))), "[0-1:1  2-3:1  4-5:1 ]")
	})
}

func TestPoisonRecordIsIsolatedInAnOrderedGroup(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.produceKeys("aabb")
		a := w.consumer("a")
		w.expect(a.tries(), "0-0:1 2-2:1 ")
		w.expect(a.tries(releases(0), releases(2)), "0-0:2 2-2:2 ")
		w.expect(a.tries(releases(0), releases(2)), "0-0:3 2-2:3 ")
		w.expect(a.tries(releases(0), releases(2)), "0-0:4 ")
	})
}

func TestMemberThatHoldsRecordsWaitsBriefly(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.produceKeys("a")
		a := w.consumer("a")
		a.wait = 10 * time.Second
		w.expect(a.poll(), "0-0:1 ")
		a.receives("", 5*time.Millisecond, 5*time.Millisecond)
		time.Sleep(3995 * time.Millisecond)
		a.receives("", time.Second, time.Second)
		a.receives("", a.wait, a.wait, accepts(0))
	})
}

func TestBlockedRecordsCauseNoReads(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.produceKeys("aaa")
		w.expect(w.consumer("a").tries(), "0-0:1 ")
		w.source.beforeRead = func() { t.Error("the log was read") }
		w.expect(w.consumer("b").tries(), "")
	})
}

func TestKeysAreReadUntilTheWindowIsCovered(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.produceKeys("a")
		w.expect(w.consumer("a").tries(), "0-0:1 ")
		for range 5 {
			b := batch.NewBuilder(batch.NoProducer())
			b.Append(1000, []byte("a"), make([]byte, keyReadBytes*2/3))
			w.appendBatch(b.Build(nil))
		}
		w.produceKeys("b")
		w.waiter("b").receives("6-6:1 ", 0, 0)
	})
}

func TestKeysInTieredStorage(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.produceKeys("a")
		w.expect(w.consumer("a").tries(), "0-0:1 ")
		w.produceKeys("ab")
		b := w.waiter("b")
		w.source.failReads(errRemoteStorage)
		w.expect(b.tries(), "error "+errRemoteStorage.Error())
		w.source.failReads(errDownloading)
		time.AfterFunc(time.Second, func() { w.source.failReads(nil) })
		b.receives("2-2:1 ", time.Second, time.Second)
	})
}

func TestOrderCanBeChangedWhileRecordsAreInFlight(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.c.Ordered = false
		w.produceKeys("aa")
		a := w.consumer("a")
		w.expect(a.tries(), "0-1:1 ")
		w.setOrdered(true)
		w.produceKeys("aaa")
		w.expect(a.tries(accepts(1)), "")
		w.expect(a.tries(accepts(0)), "2-2:1 ")
		w.setOrdered(false)
		w.expect(a.tries(), "3-4:1 ")
	})
}

func TestHeldRecordWithAnUnknownKeyBlocksAll(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.produceKeys("a")
		a := w.consumer("a")
		w.expect(a.tries(), "0-0:1 ")
		w.produceKeys("a")
		w.deleteBefore(1)
		w.setOrdered(false)
		w.setOrdered(true)
		w.expect(a.tries(), "")
		w.expect(a.tries(accepts(0)), "1-1:1 ")
	})
}

func TestStuckKeyDoesNotStopOthersOrGrowTheState(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.c.Locks = 3
		w.produceKeys("a" + strings.Repeat("b", 50))
		a := w.consumer("a")
		w.expect(a.tries(), "0-1:1 ")
		for offset := int64(1); offset < 50; offset++ {
			ack := ackRange{offset, offset, []ackType{accept, reject}[offset%2]}
			w.expect(a.tries(ack), fmt.Sprintf("%d-%[1]d:1 ", offset+1))
		}
		synctest.Wait()
		if ranges := w.l.openPartitions()[0].records.ranges; len(ranges) != 3 {
			t.Errorf("got the ranges %+v, want 3", ranges)
		}
	})
}

func (w *leaderEnv) expectFindings(want string) {
	w.t.Helper()
	synctest.Wait()
	got := ""
	for _, p := range w.l.Problems(func(string) int64 { return -1 }) {
		got += string(p.Name) + " at " + p.At.String()
	}
	w.expect(got, want)
}

func TestBlockedRecordsAreCountedAndHeadsCanFillTheWindow(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.c.Locks, w.c.BackoffMs = 3, 3_600_000
		w.produceKeys("ababb")
		a := w.consumer("a")
		w.expect(a.tries(), "0-1:1 ")
		w.expect(a.tries(releases(0), releases(1)), "")
		w.produceKeys("bc")
		w.expect(a.tries(), "6-6:1 ")
		w.expect(a.tries(releases(6)), "")
		w.expectFindings("")

		w.produceKeys("d")
		w.expect(a.tries(), "")
		w.expectFindings(string(health.QueueWindowFull) + " at offset 1 of partition 0")
		s, _ := w.l.Status(testTopic, adminapi.Queue{Group: "g"})
		w.expect(fmt.Sprintf("ready %d, retrying %d, blocked %d by %d, full %t", s.Ready, s.Retrying, s.Blocked, *s.BlockingOffset, s.WindowFull),
			"ready 1, retrying 3, blocked 4 by 1, full true")
		w.expect(fmt.Sprint(w.l.RecordCounts()[0].Blocked), "4")
	})
}

func TestBacklogOfABusyGroupIsNoFinding(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.c.Locks, w.c.maxBlocked = 20, 100
		w.produceKeys(strings.Repeat("abcdefghij", 50))
		w.expect(w.consumer("a").tries(), "0-9:1 ")
		w.expectFindings("")
	})
}

func TestGroupStopsAtABatchWhoseKeysCannotBeRead(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.produceKeys("a")
		header, _ := batch.ParseHeader(keyed(batch.NoProducer(), "bb"))
		w.appendBatch(batch.AppendBatch(nil, header, []byte("no records"), batch.DefaultLevel))
		w.produceKeys("b")
		a := w.consumer("a")
		w.expect(a.tries(), "0-0:1 ")

		w.source.beforeRead = func() { t.Error("the batch was read again at once") }
		w.expect(a.tries(accepts(0)), "")
		w.expectFindings(string(health.QueueKeysUnreadable) + " at offset 2 of partition 0")

		w.source.beforeRead = nil
		w.source.deletedTo.Store(3)
		w.deleteBefore(3)
		w.expect(a.tries(), "3-3:1 ")
		w.expectFindings("")
	})
}

func TestHugeCompressedKeysAreComparedInTheHeavyQueue(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		var queues []bool
		w.l.opts.WithDecoder = func(_ memory.Owner, ordinary bool, work func()) {
			queues = append(queues, ordinary)
			work()
		}
		o := batch.NoProducer()
		o.Codec, o.Level = batch.LZ4, batch.DefaultLevel
		b := batch.NewBuilder(o)
		for _, last := range "aab" {
			b.Append(1000, append(bytes.Repeat([]byte{'k'}, 2<<20), byte(last)), nil)
		}
		w.appendBatch(b.Build(nil))

		w.expect(w.consumer("a").tries(), "0-0:1 2-2:1 ")
		w.expect(fmt.Sprint(queues), "[true false]")
	})
}

func TestKeysAreChargedToTheUser(t *testing.T) {
	const keys = 10*keyEntryBytes + 8*blockedBytes
	for name, test := range map[string]struct {
		memory      int64
		sent        int
		least, most int64
	}{
		"keys and copies": {memory: 64 << 20, sent: 2, least: keys + 1, most: 2 * keys},
		"only keys":       {memory: 4 << 20, sent: 10, least: keys, most: keys},
		"a few keys":      {memory: 100 << 10, sent: 10, most: keys},
	} {
		t.Run(name, func(t *testing.T) {
			withOrder(t, func(w *leaderEnv) {
				accounts := memory.New(memory.Limits{Total: func() int64 { return test.memory }})
				a := w.consumer("a")
				a.meter = accounts.Open(memory.Owner{}, nil)
				a.tries()
				session := accounts.Used()

				w.produceKeys("ababababab")
				if sent := a.sent(); len(sent) != test.sent {
					t.Errorf("%d records were sent, want %d", len(sent), test.sent)
				}
				if used := accounts.Used() - session; used < test.least || used > test.most {
					t.Errorf("%d bytes are charged, want %d to %d", used, test.least, test.most)
				}
				for offset := int64(0); offset < 6; offset += 2 {
					w.expect(a.tries(ackRange{offset, offset + 1, accept}), fmt.Sprintf("%d-%d:1 ", offset+2, offset+3))
				}

				if err := a.close(); err != nil {
					t.Fatal(err)
				}
				synctest.Wait()
				if used := accounts.Used(); used != 0 {
					t.Errorf("%d bytes are still charged", used)
				}
			})
		})
	}
}

func TestRecordsAfterAHeldGapAreNotSkipped(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.c.Ordered = false
		w.produceTransaction(0, "a", false)
		a := w.consumer("a")
		w.expect(a.tries(), "0-1:1 ")
		w.produceKeys("abc")

		// The record is aborted, so the group no longer reads its key.
		synctest.Wait()
		w.c.CommittedOnly = true
		w.setOrdered(true)
		w.expect(a.tries(accepts(1)), "")
		w.expect(a.tries(accepts(0)), "2-4:1 ")
	})
}

func TestRecordsThatCompactionRemovesFromABatchAreNotAcquired(t *testing.T) {
	var r records
	r.setOrdered(true, new(atomic.Int64))
	var found []keyEntry
	for offset := range int64(3) {
		found = append(found, keyEntry{offset: offset, key: 1, hasKey: true, batchCount: 3})
	}
	r.addKeys(found, 3)
	acquire := func() []Acquired {
		r.updateKeys()
		r.keys.roundEnd = r.keys.lastTurn
		a := r.acquire(&member{}, r.start, acquireLimits{records: 10, locks: 10, lastHead: 2}, policy{deliveries: 5})
		a.batch(batchSpan{first: 0, last: 2, count: 1}) // only offset 2 is left
		return a.done()
	}

	if got := acquire(); len(got) > 0 {
		t.Fatalf("%v was acquired from outdated keys", got)
	}
	if offset, stale := r.keys.nextStale(10, 0); !stale || offset != 0 {
		t.Fatalf("offset %d is read again: %v; want offset 0", offset, stale)
	}
	r.refreshKeys([]keyEntry{{offset: 2, key: 1, hasKey: true, batchCount: 1}}, 0, 3)
	if got, want := acquire(), []Acquired{{First: 2, Last: 2, Count: 1}}; !slices.Equal(got, want) {
		t.Errorf("%v was acquired, want %v", got, want)
	}
}

func TestKeysLeaveRoomForSessionsAndAShortWindowIsReported(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		const total = 600 << 10
		accounts := memory.New(memory.Limits{Total: func() int64 { return total }})
		a := w.consumer("a")
		a.meter = accounts.Open(memory.Owner{}, nil)
		w.produceKeys(strings.Repeat("a", 19_000))
		w.expect(a.tries(), "0-0:1 ")
		for range 20 {
			a.tries() // each fetch tries to read more keys
		}

		if used := accounts.Used(); used < total/8 || used > total/3 {
			t.Errorf("%d bytes are charged, want about a sixth of %d", used, total)
		}
		if !a.meter.Account().Retain(total / 8) {
			t.Error("there is no memory for another session")
		}
		if n := accounts.Usage().Rejections; n != 0 {
			t.Errorf("%d rejections were counted, although every fetch succeeded", n)
		}
		w.expectFindings(string(health.QueueWindowFull) + " at offset 0 of partition 0")
	})
}

func TestHeldRecordKeepsItsKeyWhenCompactionRemovesIt(t *testing.T) {
	var r records
	r.setOrdered(true, new(atomic.Int64))
	entry := func(offset int64, key uint64, batchCount int32) keyEntry {
		return keyEntry{offset: offset, key: key, hasKey: true, batchCount: batchCount}
	}
	acquire := func(count int32) []Acquired {
		r.updateKeys()
		r.keys.roundEnd = r.keys.lastTurn
		a := r.acquire(&member{}, r.start, acquireLimits{records: 10, locks: 10, lastHead: 3}, policy{deliveries: 5})
		a.batch(batchSpan{first: 0, last: 3, count: count})
		return a.done()
	}

	// Offset 1 is held, and then removed from its batch. Offset 2 has the same key.
	r.addKeys([]keyEntry{entry(0, 1, 4), entry(1, 2, 4), entry(2, 2, 4), entry(3, 3, 4)}, 4)
	r.extend(4)
	holder := r.acquire(&member{}, 0, acquireLimits{}, policy{})
	holder.take(1, 1, false)
	acquire(3)

	r.updateKeys()
	r.refreshKeys([]keyEntry{entry(0, 1, 3), entry(2, 2, 3), entry(3, 3, 3)}, 0, 4)
	if got, want := acquire(3), []Acquired{{First: 0, Last: 0, Count: 1}, {First: 3, Last: 3, Count: 1}}; !slices.Equal(got, want) {
		t.Errorf("%v was acquired, want %v", got, want)
	}
}

func TestCopiesTakeOnlyAShareOfWhatTheNodeHasLeft(t *testing.T) {
	for name, test := range map[string]struct {
		free int64
		sent int
	}{
		"plenty":               {free: maxNodeCopiedBytes, sent: 2},
		"enough for the heads": {free: 40 * copyShare, sent: 2},
		"little":               {free: copyShare, sent: 10},
		"nothing":              {free: 0, sent: 10},
	} {
		t.Run(name, func(t *testing.T) {
			withOrder(t, func(w *leaderEnv) {
				others := maxNodeCopiedBytes - test.free
				w.l.copiedBytes.Store(others)
				w.produceKeys("ababababab")
				a := w.consumer("a")
				if sent := a.sent(); len(sent) != test.sent {
					t.Errorf("%d records were sent, want %d", len(sent), test.sent)
				}
				copied := int64(w.l.openPartitions()[0].records.keys.copied)
				if copied > test.free/copyShare {
					t.Errorf("the partition has copied %d of %d free bytes", copied, test.free)
				}
				if got := w.l.copiedBytes.Load() - others; got != copied {
					t.Errorf("the node counts %d bytes, want %d", got, copied)
				}

				w.expect(a.tries(ackRange{0, 1, accept}), "2-3:1 ")
				if err := a.close(); err != nil {
					t.Fatal(err)
				}
				synctest.Wait()
				if got := w.l.copiedBytes.Load() - others; got != 0 {
					t.Errorf("the node still counts %d bytes", got)
				}
			})
		})
	}
}
