package share

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/health"
)

// delivery is the result of tries for the given delivery of one record.
func delivery(offset int64, count int) string { return fmt.Sprintf("%d-%[1]d:%d ", offset, count) }

func (w *leaderEnv) ranges() []offsetRange {
	synctest.Wait()
	return w.l.openPartitions()[0].records.ranges
}

func TestOtherKeysPassABacklogThatExceedsTheWindow(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.c.Locks, w.c.BackoffMs = 3, 3_600_000
		w.produceKeys(strings.Repeat("ab", 50))
		a := w.consumer("a")
		w.expect(a.tries(), "0-1:1 ")
		w.expect(a.ack(releases(0)), "")
		for offset := int64(1); offset < 99; offset += 2 {
			w.expect(a.tries(accepts(offset)), delivery(offset+2, 1))
		}
		w.expect(a.ack(accepts(99)), "")
		if ranges := w.ranges(); len(ranges) != 2 {
			t.Errorf("got the ranges %+v, want 2", ranges)
		}
		if w.states.complete != 50 {
			t.Errorf("%d records are stored as complete, want 50", w.states.complete)
		}

		w.restart()
		b := w.consumer("b")
		w.expect(b.tries(), "0-0:2 ")
		for offset := int64(0); offset < 90; offset += 2 {
			w.expect(b.tries(accepts(offset)), delivery(offset+2, 1))
		}
		w.setOrdered(false)
		w.expect(b.tries(accepts(90)), "92-92:1 94-94:1 96-96:1 98-98:1 ")
	})
}

func TestLongBacklogIsReadAgainInOrder(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		const records = 3 * maxAheadBytes / keyEntryBytes
		w.produceKeys(strings.Repeat("a", records))
		a := w.consumer("a")
		w.expect(a.tries(), "0-0:1 ")
		for offset := range int64(records - 1) {
			w.expect(a.tries(accepts(offset)), delivery(offset+1, 1))
		}
	})
}

func TestBacklogIsReportedBeforeItStopsThePartition(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.c.Locks, w.c.maxBlocked = 3, 100
		w.produceKeys("b" + strings.Repeat("a", 20))
		a := w.consumer("a")
		w.expect(a.tries(), "0-1:1 ")
		w.expectFindings("")

		w.produceKeys(strings.Repeat("a", 81) + "c")
		w.expect(a.tries(accepts(0)), "102-102:1 ")
		w.expectFindings(string(health.QueueKeyBacklog) + " at offset 1 of partition 0")

		w.produceKeys(strings.Repeat("a", 10) + "d")
		w.expect(a.tries(accepts(102)), "")
		w.expectFindings(string(health.QueueWindowFull) + " at offset 1 of partition 0" +
			string(health.QueueKeyBacklog) + " at offset 1 of partition 0")
	})
}

func TestDeletedBacklogCountsAsDroppedAndFreesItsKey(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.c.BackoffMs = 3_600_000
		w.produceKeys("abaaa")
		w.produceKeys("aa")
		a := w.consumer("a")
		w.expect(a.tries(), "0-1:1 ")
		w.expect(a.tries(releases(0), accepts(1)), "")

		w.deleteBefore(5)
		w.expect(a.tries(), "5-5:1 ")
		s, _ := w.l.Status(testTopic, adminapi.Queue{Group: "g", Start: 5})
		w.expect(fmt.Sprintf("dropped %d, blocked %d, ready %d", *s.Dropped, s.Blocked, s.Ready), "dropped 4, blocked 1, ready 0")
	})
}

func TestCompactedBacklogIsStoredAsComplete(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.produceKeys("xabababa")
		a := w.consumer("a")
		w.expect(a.tries(), "0-2:1 ")

		// Compaction leaves only the last record of each key.
		p := w.l.openPartitions()[0]
		p.mu.Lock()
		p.records.dropMissing([]keyEntry{{offset: 0}, {offset: 6}, {offset: 7}}, 0, 8)
		p.records.compact()
		p.mu.Unlock()

		w.expect(a.tries(), "")
		w.expect(a.tries(accepts(1), accepts(2)), "6-7:1 ")
		for offset := int64(1); offset < 6; offset++ {
			if stored := state(w.states.records[offset].DeliveryState); !stored.terminal() {
				t.Errorf("offset %d is stored in state %d", offset, stored)
			}
		}
	})
}

func TestStuckRecordInTheObjectStoreDoesNotStopOthers(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.produceKeys("a")
		a := w.consumer("a")
		w.expect(a.tries(), "0-0:1 ")
		w.source.remoteTo.Store(1)
		w.expect(a.tries(releases(0)), "error "+errRemoteStorage.Error())

		w.produceKeys("b")
		w.expect(a.tries(), "1-1:1 ")
		w.source.remoteTo.Store(0)
		w.expect(a.tries(), "0-0:2 ")
	})
}

func TestBusyKeyDoesNotKeepOthersFromASingleWorker(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.c.Locks = 10
		w.produceKeys("abc" + strings.Repeat("a", 100) + strings.Repeat("b", 100))
		a := w.consumer("a")
		a.max = 1
		w.expect(a.tries(), "0-0:1 ")
		w.produceKeys("d-")

		last := int64(0)
		for _, next := range []int64{1, 2, 3, 203, 103, 204, 4, 104, 5, 105} {
			w.expect(a.tries(accepts(last)), delivery(next, 1))
			last = next
		}
	})
}

func TestNewKeysDoNotStarveAnOldOne(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.produceKeys("aaa")
		a := w.consumer("a")
		a.max = 1
		w.expect(a.tries(), "0-0:1 ")

		last := int64(0)
		for _, next := range []int64{1, 3, 2, 4} {
			w.produceKeys("-")
			w.expect(a.tries(accepts(last)), delivery(next, 1))
			last = next
		}
	})
}

func TestRecordThatIsNotDueKeepsNoOtherFromItsTurn(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.c.DelayMs = time.Hour.Milliseconds()
		w.produceKeys("aaa")
		fresh := batch.NewBuilder(batch.NoProducer())
		fresh.Append(wallMs(), []byte("b"), nil)
		fresh.Append(wallMs(), []byte("a"), nil)
		w.appendBatch(fresh.Build(nil))

		a := w.waiter("a")
		a.max = 1
		a.receives("0-0:1 ", 0, 0)
		a.receives("1-1:1 ", 0, 0, accepts(0))
		s, _ := w.l.Status(testTopic, adminapi.Queue{Group: "g"})
		w.expect(fmt.Sprintf("ready %d, blocked %d, delayed %d", s.Ready, s.Blocked, s.Delayed), "ready 0, blocked 1, delayed 2")
		a.receives("2-2:1 ", 0, 0, accepts(1))
		a.receives("3-3:1 ", time.Hour, time.Hour, accepts(2))
	})
}

func TestRecordsThatWereDeliveredBeforeTheOrderCountAsBlocked(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.c.Ordered, w.c.BackoffMs = false, 0
		w.produceKeys("aaaa")
		a := w.consumer("a")
		w.expect(a.tries(), "0-3:1 ")
		w.expect(a.ack(ackRange{0, 3, release}), "")

		w.c.Ordered = true
		w.expect(a.tries(), "0-0:2 ")
		s, err := w.l.Status(testTopic, adminapi.Queue{Group: "g"})
		if err != nil || s.Ready != 0 || s.Blocked != 3 {
			t.Errorf("the status is %+v with the error %v, want 3 blocked records and no ready one", s, err)
		}
	})
}
