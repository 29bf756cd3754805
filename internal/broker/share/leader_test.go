package share

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestMembersAcquireDisjointRecords(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		for range 3 {
			w.produce(10)
		}
		a, b := w.consumer("a"), w.consumer("b")
		a.wait, b.wait = time.Second, time.Second
		a.max, b.max = 15, 5
		w.expect(a.poll(), "0-19:1 ") // whole batches
		w.expect(b.poll(), "20-29:1 ")
		w.expect(a.poll(ackRange{0, 19, accept}), "") // returns after the one-second wait
		w.expect(b.poll(ackRange{20, 24, accept}, ackRange{25, 29, release}), "25-29:2 ")
		if all := w.l.RecordCounts(); len(all) != 1 || all[0].Acquired != 5 {
			t.Errorf("members hold %+v", all)
		}
		w.expect(a.poll(ackRange{25, 25, accept}), "rejected "+errNotOwner.Error())
		if w.states.start != 25 {
			t.Errorf("persisted start offset is %d", w.states.start)
		}
	})
}

// A waiting fetch is woken by new records, released records, lock expiry and the end of a session. The test clock does
// not advance for the first two, which proves that there is no polling.
func TestWaitingFetchIsWoken(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		a, b := w.consumer("a"), w.consumer("b")
		a.wait, b.wait = time.Hour, time.Hour
		got := make(chan string, 1)
		poll := func() { go func() { got <- b.poll() }(); synctest.Wait() }
		expect := func(after time.Duration, want string) {
			t.Helper()
			begin := time.Now()
			w.expect(<-got, want)
			if took := time.Since(begin); took != after {
				t.Errorf("woken after %v, not %v", took, after)
			}
		}
		poll()
		w.produce(5)
		expect(0, "0-4:1 ")
		w.expect(b.ack(ackRange{0, 4, accept}), "")
		w.produce(5)
		w.expect(a.poll(), "5-9:1 ")
		poll()
		w.expect(a.ack(ackRange{6, 6, release}), "")
		expect(0, "6-6:2 ")
		poll()
		expect(30*time.Second, "5-5:2 6-6:3 7-9:2 ") // all locks have expired
		go func() { got <- a.poll() }()
		synctest.Wait()
		w.l.Disconnected(b)
		expect(0, "5-5:3 6-6:4 ") // the fourth delivery of offset 6 is throttled to half of the original five records
	})
}

func TestNextLeaderResumes(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.produce(10)
		a := w.consumer("a")
		a.wait = time.Second // allow time to load the state
		w.expect(a.poll(), "0-9:1 ")
		w.expect(a.poll(ackRange{0, 1, accept}, ackRange{4, 5, release}, ackRange{6, 6, reject}), "4-5:2 ")
		w.restart()
		w.expect(a.poll(), wire.ShareSessionNotFound.Error())
		b := w.consumer("b")
		b.wait = time.Second
		w.expect(b.poll(), "2-3:1 4-5:2 7-9:1 ")
	})
}

// Writes from a leader that was replaced without noticing are fenced.
func TestReplacedLeader(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.produce(10)
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "0-9:1 ")
		w.states.leaderEpoch = 4
		w.expect(a.poll(ackRange{0, 9, accept}), "error "+wire.NotLeaderOrFollower.Error()+"rejected "+wire.NotLeaderOrFollower.Error())
	})
}

// A broker that cannot reach a controller delivers no records, because it may have been replaced. If it is still the
// leader afterwards, its members keep their locks.
func TestLeaderWithoutAController(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.produce(10)
		a, b := w.consumer("a"), w.consumer("b")
		a.wait, b.wait = time.Second, time.Second
		w.expect(a.poll(), "0-9:1 ")
		alone := func(is bool) {
			w.source.mu.Lock()
			w.source.alone = is
			w.source.mu.Unlock()
		}
		alone(true)
		w.expect(a.poll(), "error "+wire.NotLeaderOrFollower.Error())
		alone(false)
		w.expect(b.poll(), "")
		w.expect(a.poll(ackRange{0, 9, accept}), "")
		w.expect(b.poll(), "")
	})
}

// Altered offsets take effect with the next session.
func TestAlteredOffsets(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.produce(10)
		w.produce(10)
		a, b := w.consumer("a"), w.consumer("b")
		a.wait, b.wait = time.Second, time.Second
		a.max = 10
		w.expect(a.poll(), "0-9:1 ")
		w.states.mu.Lock()
		w.states.stateEpoch, w.states.start, w.states.records = 2, 5, nil
		w.states.mu.Unlock()
		w.expect(b.poll(), "5-19:1 ") // takes effect even though a's connection is still open
	})
}

func TestSessions(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.produce(10)
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "0-9:1 ")
		a.epoch = 7
		w.expect(a.poll(), wire.InvalidShareSessionEpoch.Error())
		a.epoch = 0
		w.expect(a.poll(), "0-9:2 ") // a new session of the same member
		if err := a.close(); err != nil {
			t.Error(err)
		}
		if err := a.close(); !errors.Is(err, wire.ShareSessionNotFound) {
			t.Errorf("closed twice: %v", err)
		}
		for _, id := range []string{"b", "c", "d"} {
			w.consumer(id).poll()
		}
		begin, late := time.Now(), w.consumer("e")
		late.wait = time.Second
		w.expect(late.poll(), wire.ShareSessionLimitReached.Error())
		if time.Since(begin) != time.Second {
			t.Error("the client is not made to wait")
		}
	})
}

// A reconnecting member does not wait for the pending fetch on its old connection.
func TestMemberReconnects(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.produce(10)
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "0-9:1 ")
		a.wait = time.Hour
		waits := make(chan string, 1)
		go func() { waits <- a.poll() }()
		synctest.Wait()
		begin, again := time.Now(), w.consumer("a")
		again.wait = time.Second
		w.expect(again.poll(), "0-9:2 ")
		w.expect(<-waits, "")
		if took := time.Since(begin); took != 0 {
			t.Errorf("it took %v", took)
		}
	})
}

// A session ends when its connection closes, even while a fetch is waiting.
func TestDisconnectDuringFetch(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.produce(10)
		a, b := w.consumer("a"), w.consumer("b")
		a.wait, b.wait = time.Hour, time.Second
		w.expect(a.poll(), "0-9:1 ")
		gone := make(chan string, 1)
		go func() {
			gone <- a.poll()
			w.l.Disconnected(a)
		}()
		synctest.Wait()
		begin := time.Now()
		a.disconnect()
		w.expect(<-gone, "")
		w.expect(b.poll(), "0-9:2 ")
		if took := time.Since(begin); took != 0 {
			t.Errorf("it took %v", took)
		}
	})
}

func TestCommittedRecordsOnly(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.CommittedOnly = true
		o := batch.NoProducer()
		o.ProducerID, o.ProducerEpoch, o.Transactional = 7, 0, true
		for seq, commit := range []bool{false, true} {
			o.BaseSequence = int32(seq * 10)
			w.append(o, 10)
			w.appendBatch(batch.BuildMarker(7, 0, batch.EndTxnMarker{Commit: commit}, 1000))
		}
		o.BaseSequence = 20
		w.append(o, 10) // an open transaction
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "10-21:1 ") // including the surrounding markers, as in Kafka
		w.expect(a.poll(ackRange{10, 10, gap}, ackRange{11, 20, accept}, ackRange{21, 21, gap}), "")
		w.appendBatch(batch.BuildMarker(7, 0, batch.EndTxnMarker{Commit: true}, 1000))
		w.expect(a.poll(), "22-32:1 ")
	})
}

// A marker is delivered only once, even if no member acknowledges it as a gap.
func TestMarkerIsDeliveredOnce(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.appendBatch(batch.BuildMarker(7, 0, batch.EndTxnMarker{}, 1000))
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "0-0:1 ")
		if err := a.close(); err != nil {
			t.Fatal(err)
		}
		w.produce(2)
		b := w.consumer("b")
		b.wait = time.Second
		w.expect(b.poll(), "1-2:1 ")
	})
}

// A fetch with fetch.max.bytes=0 returns no records.
func TestFetchBytes(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.produce(2)
		a := w.consumer("a")
		a.wait, a.noBytes = time.Second, true
		w.expect(a.poll(), "")
		a.noBytes = false
		w.expect(a.poll(), "0-1:1 ")
	})
}

// A fetch that has waited uses the settings in effect when it acquires records.
func TestSettingsChangeWhileAFetchWaits(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		a, b := w.consumer("a"), w.consumer("b")
		a.wait, b.wait = time.Second, time.Second
		got := make(chan *Fetch)
		go func() {
			f, err := a.fetch()
			if err != nil {
				t.Error(err)
			}
			got <- f
		}()
		synctest.Wait()
		w.c.LockMs = 5000
		w.produce(1)
		f := <-got
		defer f.Release()
		if f.LockMs != 5000 {
			t.Errorf("lock duration is %d ms", f.LockMs)
		}
		time.Sleep(5 * time.Second)
		synctest.Wait()
		w.expect(b.poll(), "0-0:2 ")
	})
}

// The first fetch after a topic deletion fails immediately. Later fetches return the error only after their wait time.
func TestMemberOfADeletedTopic(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		a := w.consumer("a")
		a.wait = time.Second
		w.produce(1)
		w.expect(a.poll(), "0-0:1 ")
		w.deleted = true
		for i, want := range []time.Duration{0, a.wait, a.wait} {
			begin := time.Now()
			w.expect(a.poll(), "error "+wire.UnknownTopicId.Error())
			if got := time.Since(begin); got != want {
				t.Errorf("response %d took %v, want %v", i, got, want)
			}
		}
		w.deleted = false
		w.produce(1)
		w.expect(a.poll(), "1-1:1 ")
	})
}

func TestDeadLetters(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.DeadLetters, w.dead.topic.Copy = true, true
		w.produce(4)
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "0-3:1 ")
		w.dead.err = wire.NotLeaderOrFollower
		w.expect(a.poll(ackRange{1, 1, reject}), "")
		if n := w.dead.count(); n != 0 {
			t.Fatalf("%d letters", n)
		}
		w.restart() // the next leader resumes sending
		w.dead.err = nil
		b := w.consumer("b")
		b.wait = time.Second
		w.expect(b.poll(), "0-0:1 2-3:1 ")
		synctest.Wait()
		want := "dlq: k=value 1 topic=t partition=0 offset=1 group=g delivery.count=1 message=Offset rejected by client."
		if len(w.dead.letters) != 1 || w.dead.letters[0] != want {
			t.Errorf("got  %q\nwant %q", w.dead.letters, want)
		}
		w.expect(b.poll(ackRange{0, 0, accept}), "")
		if w.states.start != 2 {
			t.Errorf("the start is %d", w.states.start)
		}
	})
}

// A dead-letter record states whether the original was rejected by a member, even on its last delivery, or reached the
// delivery limit.
func TestDeadLetterReasons(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.DeadLetters, w.c.Deliveries = true, 1
		w.produce(2)
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "0-1:1 ")
		w.expect(a.poll(ackRange{0, 0, reject}, ackRange{1, 1, release}), "")
		synctest.Wait()
		want := []string{
			"dlq: = topic=t partition=0 offset=0 group=g delivery.count=1 message=" + byMember,
			"dlq: = topic=t partition=0 offset=1 group=g delivery.count=1 message=" + byLimit + " last.attempt=released",
		}
		if !slices.Equal(w.dead.letters, want) {
			t.Errorf("got  %q\nwant %q", w.dead.letters, want)
		}
	})
}

// Dead letters are still sent after the last member has left, even if the writes are slow.
func TestDeadLettersOfLastMember(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.DeadLetters = true
		w.produce(2)
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "0-1:1 ")
		w.dead.failWith(wire.NotLeaderOrFollower)
		w.expect(a.ack(ackRange{0, 1, reject}), "")
		if err := a.close(); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Minute)
		w.dead.failWith(nil)
		time.Sleep(time.Minute)
		synctest.Wait()
		if n := w.dead.count(); n != 2 {
			t.Errorf("%d letters, want 2", n)
		}
		if n := w.l.Counts().Partitions; n != 0 {
			t.Errorf("%d unused partitions are still open", n)
		}
	})
}

// Batches are split to fit the dead-letter topic's size limit, and no records are lost because of clock skew.
func TestDeadLetterBatchesRespectSizeLimit(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.DeadLetters = true
		w.dead.topic.MaxBytes, w.dead.undated = 1000, true
		w.produce(10)
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "0-9:1 ")
		w.expect(a.ack(ackRange{0, 9, reject}), "")
		time.Sleep(time.Second)
		if n := w.dead.count(); n != 10 {
			t.Errorf("%d letters, want 10", n)
		}
	})
}

// A record is dead-lettered only after its archiving state is persisted. Otherwise it could be redelivered after a
// crash.
func TestDeadLetterAfterItsResult(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.DeadLetters = true
		w.produce(2)
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "0-1:1 ")
		w.dead.failWith(wire.NotLeaderOrFollower)
		w.expect(a.ack(ackRange{0, 0, reject}), "")
		w.states.slow(time.Second)
		outcome := make(chan string, 1)
		go func() { outcome <- a.ack(ackRange{1, 1, reject}) }()
		synctest.Wait()
		w.dead.failWith(nil)
		time.Sleep(500 * time.Millisecond)
		if n := w.dead.count(); n != 1 {
			t.Errorf("%d dead letters, but only 1 is persisted", n)
		}
		w.expect(<-outcome, "")
		time.Sleep(5 * time.Second)
		if n := w.dead.count(); n != 2 {
			t.Errorf("%d letters, want 2", n)
		}
	})
}

// A gap in the offsets must not block delivery, even if it is larger than the in-flight window.
func TestLongGap(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.CommittedOnly, w.c.Locks = true, 10
		o := batch.NoProducer()
		o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = 7, 0, 0, true
		w.append(o, 200)
		w.appendBatch(batch.BuildMarker(7, 0, batch.EndTxnMarker{}, 1000))
		w.produce(5)
		a := w.consumer("a")
		a.wait = time.Second
		begin := time.Now()
		w.expect(a.poll(), "200-205:1 ")
		if took := time.Since(begin); took != 0 {
			t.Errorf("it took %v", took)
		}
	})
}

func TestEmptyBatchesAreNeitherAcquiredNorSent(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.produce(1)
		for range 2 {
			w.appendBatch(batch.AppendEmpty(nil, batch.Header{ProducerID: batch.NoProducerID}))
		}
		w.produce(1)
		a := w.consumer("a")
		a.wait = time.Second
		got, err := a.fetch()
		if err != nil {
			t.Fatal(err)
		}
		defer got.Release()
		b, err := got.Parts[0].Records.Bytes()
		var sent []int64
		err = errors.Join(err, batch.ForEach(b, func(h batch.Header, _ []byte) error {
			sent = append(sent, h.BaseOffset)
			return nil
		}))
		w.expect(fmt.Sprint(got.Parts[0].Acquired, sent, err), "[{0 0 1} {3 3 1}] [0 3] <nil>")
	})
}

// The lag of a partition is known as soon as its start offset is set.
func TestLagFromTheBeginning(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "")
		if w.states.start != 0 || w.states.complete != 0 {
			t.Errorf("start %d, %d completed records after it", w.states.start, w.states.complete)
		}
	})
}

// Locks can be renewed by requests that fetch no records.
func TestRenew(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.produce(2)
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "0-1:1 ")
		time.Sleep(20 * time.Second)
		w.expect(a.poll(ackRange{0, 0, renew}), "")
		time.Sleep(20 * time.Second)
		w.expect(a.poll(ackRange{0, 0, accept}), "1-1:2 ")
	})
}

func TestFetchIsLimitedByTheBrokersMaxBytes(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.l.opts.MaxBytes = 1 // the first batch is always returned
		w.produce(2)
		w.produce(2)
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "0-1:1 ")
	})
}
