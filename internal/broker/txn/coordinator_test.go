package txn

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// TestCommitAndAbort runs a complete transaction with and without KIP-890 epoch bumps.
func TestCommitAndAbort(t *testing.T) {
	for _, bumps := range []bool{false, true} {
		t.Run(fmt.Sprint("bumps=", bumps), func(t *testing.T) {
			withEnv(t, func(w *testEnv) {
				p := w.init("x")
				for _, commit := range []bool{true, false, true} {
					w.wantCode("add", w.add("x", p, tp("a", 1), tp("b", 0)), wire.None)
					w.wantCode("add again", w.add("x", p, tp("a", 1)), wire.None)
					next, code := w.c.End(1, "x", p, commit, bumps)
					w.wantCode("end", code, wire.None)
					version, epoch := 0, p.Epoch
					if bumps {
						version, epoch = 2, p.Epoch+1
					}
					w.want("next producer", next, Producer{p.ID, epoch})
					w.want("markers", w.taken(), []string{
						fmt.Sprintf("a-1@2 %v %d/%d", commit, epoch, version), fmt.Sprintf("b-0@1 %v %d/%d", commit, epoch, version),
					})
					again, code := w.c.End(1, "x", p, commit, bumps) // the response was lost
					w.wantCode("end again", code, wire.None)
					w.want("the same response", again, next)
					w.want("markers of a repetition", w.taken(), []string{})
					p = next
				}
				w.want("state", w.state("x"), fmt.Sprintf("CompleteCommit %d/%d", p.ID, p.Epoch))
			})
		})
	}
}

// The last caller of InitProducerId becomes the producer. The previous producer is fenced and its open transaction is
// aborted.
func TestInitProducerIDFencesPreviousProducer(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		old := w.init("x")
		w.wantCode("add", w.add("x", old, tp("a", 0)), wire.None)
		now := w.init("x")
		w.want("the new producer", now, Producer{old.ID, old.Epoch + 2})
		w.want("markers", w.taken(), []string{"a-0@1 false 1/2"})
		w.wantCode("add by the old one", w.add("x", old, tp("a", 0)), wire.ProducerFenced)
		for _, bumps := range []bool{false, true} {
			_, code := w.c.End(1, "x", old, true, bumps)
			w.wantCode("commit by the old one", code, wire.ProducerFenced)
		}
		_, code := w.c.InitProducerID(1, "x", 60_000, old)
		w.wantCode("init by the old one", code, wire.ProducerFenced)
		w.wantCode("another id", w.add("x", Producer{7, 0}, tp("a", 0)), wire.InvalidProducerIdMapping)
		w.wantCode("unknown", w.add("y", now, tp("a", 0)), wire.InvalidProducerIdMapping)
	})
}

// A fenced producer can neither abort the transaction of its successor nor get a new epoch.
func TestZombieDoesNotAbort(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		zombie := w.init("x")
		now := w.init("x")
		w.wantCode("add", w.add("x", now, tp("a", 0)), wire.None)
		_, code := w.c.InitProducerID(1, "x", 60_000, zombie)
		w.wantCode("init by the zombie", code, wire.ProducerFenced)
		w.want("state", w.state("x"), fmt.Sprintf("Ongoing %d/%d", now.ID, now.Epoch))
	})
}

// If its successor does not bump the epoch, a fenced producer's EndTxn has the epoch of a retry. Kafka reports success.
func TestZombieDoesNotGetTheOutcomeOfItsSuccessor(t *testing.T) {
	for _, commit := range []bool{false, true} {
		withEnv(t, func(w *testEnv) {
			zombie := w.init("x")
			now := w.init("x")
			w.want("the successor", now, Producer{zombie.ID, zombie.Epoch + 1})
			w.wantCode("add", w.add("x", now, tp("a", 0)), wire.None)
			_, code := w.c.End(1, "x", now, commit, false)
			w.wantCode("end by the successor", code, wire.None)
			_, code = w.c.End(1, "x", zombie, commit, true)
			w.wantCode("end by the zombie", code, wire.ProducerFenced)
		})
	}
}

// A client that missed the response to its InitProducerId gets the same producer again, also from another coordinator
// (KAFKA-20357), until a new instance fences it.
func TestInitProducerIDRetry(t *testing.T) {
	for _, tc := range []struct {
		epoch int16
		open  bool
		want  Producer
	}{
		{3, false, Producer{7, 4}},
		{3, true, Producer{7, 4}},
		{maxProducerEpoch, false, Producer{2000, 0}},
		{maxProducerEpoch, true, Producer{2000, 0}},
	} {
		withEnv(t, func(w *testEnv) {
			p := Producer{7, tc.epoch}
			w.put("x", &transaction{producer: p, previousID: noProducerID, nextID: noProducerID, timeoutMs: 60_000, startMs: -1})
			if tc.open {
				w.wantCode("add", w.add("x", p, tp("a", 0)), wire.None)
			}
			for range 2 {
				for range 2 {
					got, code := w.c.InitProducerID(1, "x", 60_000, p)
					w.wantCode(fmt.Sprint("init ", tc), code, wire.None)
					w.want("producer", got, tc.want)
				}
				w.failOver()
			}
			_, code := w.c.End(1, "x", p, false, true)
			w.wantCode("abort in the previous epoch", code, wire.ProducerFenced)
			w.init("x")
			w.failOver()
			for _, zombie := range []Producer{p, tc.want} {
				_, code = w.c.InitProducerID(1, "x", 60_000, zombie)
				w.wantCode("init by a zombie", code, wire.ProducerFenced)
			}
		})
	}
}

// As in Kafka, initialization clears the start time, and the abort of an empty transaction sets it.
func TestStartTimeOfTransactions(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		startMs := func() int64 {
			d, _ := w.c.Describe("x")
			return d.StartMs
		}
		for _, resumes := range []bool{false, true} {
			p := w.init("x")
			w.advance(time.Second)
			_, code := w.c.End(1, "x", p, false, true)
			w.wantCode("abort", code, wire.None)
			w.want("after the abort", startMs(), time.Now().UnixMilli())
			if !resumes {
				p = noProducer
			}
			_, code = w.c.InitProducerID(1, "x", 60_000, p)
			w.wantCode("init", code, wire.None)
			w.want("after the initialization", startMs(), -1)
		}
	})
}

func TestFilterKnowsAllStatesOfKafka(t *testing.T) {
	f := Filter{States: []string{"Ongoing", "PrepareEpochFence", "Dead", "Open"}}
	if got := f.UnknownStates(); len(got) != 1 || got[0] != "Open" {
		t.Errorf("unknown states: %v, want only Open", got)
	}
}

func TestTimeout(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		p := w.init("x")
		w.wantCode("add", w.add("x", p, tp("a", 2)), wire.None)
		w.advance(59 * time.Second)
		w.want("early", w.state("x"), fmt.Sprintf("Ongoing %d/0", p.ID))
		w.failOver() // the timeout restarts, because the producer may have been unable to reach a coordinator
		w.advance(59 * time.Second)
		w.want("after a failover", w.state("x"), fmt.Sprintf("Ongoing %d/0", p.ID))
		w.advance(2 * time.Second)
		w.want("late", w.state("x"), fmt.Sprintf("CompleteAbort %d/1", p.ID))
		w.want("markers", w.taken(), []string{"a-2@3 false 1/2"})
		_, code := w.c.End(1, "x", p, true, true)
		w.wantCode("commit of an aborted transaction", code, wire.ProducerFenced)
		next, code := w.c.End(1, "x", p, false, true)
		w.wantCode("abort of an aborted transaction", code, wire.None)
		w.want("next producer", next, Producer{p.ID, 1})
		w.wantCode("the next transaction", w.add("x", next, tp("a", 2)), wire.None)
	})
}

// If the end of a transaction could not be recorded, the transaction still times out, even if
// its producer never retries.
func TestTimeoutAfterFailedEnd(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		p := w.init("x")
		w.wantCode("add", w.add("x", p, tp("a", 2)), wire.None)
		w.advance(30 * time.Second)
		w.log.FailAppends(wire.NotEnoughReplicas)
		if _, code := w.c.End(1, "x", p, true, true); code == wire.None {
			t.Error("markers were sent before the outcome was committed")
		}
		w.log.FailAppends(nil)
		w.advance(29 * time.Second)
		w.want("early", w.state("x"), fmt.Sprintf("Ongoing %d/0", p.ID))
		w.advance(2 * time.Second)
		w.want("late", w.state("x"), fmt.Sprintf("CompleteAbort %d/1", p.ID))
	})
}

// Markers are retried until every partition has one, even across a coordinator failover. The next transaction waits for
// them.
func TestMarkersAreRetried(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		p := w.init("x")
		w.wantCode("add", w.add("x", p, tp("a", 0), tp("a", 1)), wire.None)
		w.respond = func(p commitlog.TopicPartition) wire.ErrorCode {
			if p.Partition == 1 {
				return wire.NotLeaderOrFollower
			}
			return wire.None
		}
		p, code := w.c.End(1, "x", p, true, true)
		w.wantCode("end", code, wire.None)
		w.want("markers", w.taken(), []string{"a-0@1 true 1/2"})
		begun := time.Now()
		w.wantCode("add meanwhile", w.add("x", p, tp("b", 0)), wire.ConcurrentTransactions)
		w.want("waited", time.Since(begun), time.Second)
		w.mu.Lock()
		w.lost = true
		w.mu.Unlock()
		w.advance(time.Minute)
		w.failOver()
		w.want("state", w.state("x"), fmt.Sprintf("PrepareCommit %d/1", p.ID))
		w.mu.Lock()
		w.lost, w.respond = false, nil
		w.mu.Unlock()
		w.wantCode("add", w.add("x", p, tp("b", 0)), wire.None)
		w.want("markers", w.taken(), []string{"a-0@1 true 1/2", "a-1@2 true 1/2"})
	})
}

// A deleted partition does not delay the end of a transaction.
func TestDeletedTopic(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		p := w.init("x")
		w.wantCode("add", w.add("x", p, tp("b", 0), tp("a", 0)), wire.None)
		w.setTopics("a")
		_, code := w.c.End(1, "x", p, true, false)
		w.wantCode("end", code, wire.None)
		w.want("markers", w.taken(), []string{"a-0@1 true 0/0"})
		w.want("state", w.state("x"), fmt.Sprintf("CompleteCommit %d/0", p.ID))
	})
}

// Every operation that bumps the epoch switches to a new producer ID once the epoch is exhausted.
func TestEpochExhaustion(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		renewed := func(what string, got Producer, old int64) {
			t.Helper()
			if got.ID == old || got.Epoch != 0 {
				t.Errorf("%s: %v after id %d", what, got, old)
			}
		}
		at := func(p Producer) Producer {
			w.put("x", &transaction{
				producer: Producer{p.ID, maxProducerEpoch}, previousID: -1, nextID: -1, timeoutMs: 60_000, status: empty, startMs: -1,
			})
			return Producer{p.ID, maxProducerEpoch}
		}
		p := at(w.init("x"))
		next := w.init("x")
		renewed("init", next, p.ID)

		p = at(next)
		w.wantCode("add", w.add("x", p, tp("a", 0)), wire.None)
		next, code := w.c.End(1, "x", p, true, true)
		w.wantCode("end", code, wire.None)
		renewed("end", next, p.ID)
		w.want("marker", w.taken(), []string{"a-0@1 true 32767/2"})
		again, code := w.c.End(1, "x", p, true, true)
		w.wantCode("end again", code, wire.None)
		w.want("the same response", again, next)
		w.wantCode("add", w.add("x", next, tp("a", 0)), wire.None)

		p = at(next)
		w.wantCode("add", w.add("x", p, tp("a", 0)), wire.None)
		w.advance(61 * time.Second)
		next, code = w.c.End(1, "x", p, false, true)
		w.wantCode("abort after the timeout", code, wire.None)
		renewed("time-out", next, p.ID)

		p = at(next)
		w.wantCode("add", w.add("x", p, tp("a", 0)), wire.None)
		if got := w.init("x"); got.ID == p.ID || got.Epoch != 1 { // the abort used epoch 0 of the new producer ID
			t.Errorf("init that aborts: %v after id %d", got, p.ID)
		}
	})
}

// Markers are sent only after the outcome is committed, so a new coordinator always knows the outcome that brokers have
// seen.
func TestEndIsCommittedBeforeItsMarkers(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		p := w.init("x")
		w.wantCode("add", w.add("x", p, tp("a", 0)), wire.None)
		w.log.Hold()
		done := make(chan wire.ErrorCode, 1)
		go func() {
			_, code := w.c.End(1, "x", p, true, true)
			done <- code
		}()
		w.advance(time.Second)
		w.want("markers before the commit", w.taken(), []string{})
		select {
		case code := <-done:
			t.Errorf("responded with %s before the commit", code.Name())
		default:
		}
		w.log.Release()
		w.wantCode("end", <-done, wire.None)
		w.want("markers", w.taken(), []string{"a-0@1 true 1/2"})
	})
}

// Before KIP-890, consecutive transactions of a producer have the same epoch. A delayed request on a connection that
// the producer has abandoned must not end the next transaction.
func TestLateRequestOfAnOldConnection(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		p := w.init("x")
		add := Addition{TransactionalID: "x", Producer: p, Partitions: []commitlog.TopicPartition{tp("a", 0)}}
		w.wantCode("add", w.c.AddPartitions(5, add), wire.None)
		_, code := w.c.End(4, "x", p, false, false)
		w.want("a late end", code, Stale)
		w.want("state", w.state("x"), fmt.Sprintf("Ongoing %d/0", p.ID))
	})
}

func TestVerification(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		p := w.init("x")
		verify := func(partitions ...commitlog.TopicPartition) []wire.ErrorCode {
			return w.c.AddForLeaders([]Addition{{TransactionalID: "x", Producer: p, Partitions: partitions, VerifyOnly: true}})[0]
		}
		w.want("nothing is open", verify(tp("a", 0)), []wire.ErrorCode{wire.TransactionAbortable})
		w.wantCode("add", w.add("x", p, tp("a", 0)), wire.None)
		w.want("one is in it", verify(tp("a", 0), tp("a", 1)), []wire.ErrorCode{wire.None, wire.TransactionAbortable})
		w.mu.Lock()
		w.lost = true
		w.mu.Unlock()
		_, code := w.c.End(1, "x", p, true, false)
		w.wantCode("end", code, wire.None)
		w.want("it is ending", verify(tp("a", 0)), []wire.ErrorCode{wire.ConcurrentTransactions})
	})
}

func TestExpiredIDs(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		w.init("old")
		w.advance(6 * 24 * time.Hour)
		w.init("young")
		p := w.init("open")
		w.advance(25 * time.Hour)
		w.want("old", w.state("old"), wire.TransactionalIdNotFound.Name())
		w.want("young", w.state("young")[:5], "Empty")
		w.want("open", w.state("open"), fmt.Sprintf("Empty %d/0", p.ID))
		all, code := w.c.List(Filter{MinDurationMs: -1})
		w.wantCode("list", code, wire.None)
		w.want("listed", len(all), 2)
	})
}

func TestInvalidTransactionalIDsAndTimeoutsAreRejected(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		for _, ms := range []int32{0, -1, 900_001} {
			_, code := w.c.InitProducerID(1, "x", ms, noProducer)
			w.wantCode(fmt.Sprint(ms), code, wire.InvalidTransactionTimeout)
		}
	})
}

// EndTxn without an open transaction is rejected.
func TestEndTxnWithoutTransactionIsRejected(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		p := w.init("x")
		for _, commit := range []bool{true, false} {
			_, code := w.c.End(1, "x", p, commit, false)
			w.wantCode("old protocol", code, wire.InvalidTxnState)
		}
		_, code := w.c.End(1, "x", p, true, true)
		w.wantCode("commit", code, wire.InvalidTxnState)
		next, code := w.c.End(1, "x", p, false, true)
		w.wantCode("abort, which clients send to be sure", code, wire.None)
		w.want("next producer", next, Producer{p.ID, 1})
		w.want("markers", w.taken(), []string{})
		_, code = w.c.End(1, "unknown", p, true, true)
		w.wantCode("unknown id", code, wire.InvalidProducerIdMapping)
	})
}

// A coordinator that has been replaced without noticing does not know the open transaction, and cannot commit records.
func TestDeposedCoordinatorDoesNotRejectCommit(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		p := w.init("x")
		w.log.Hold()
		_, code := w.c.End(1, "x", p, true, true)
		w.wantCode("commit", code, wire.CoordinatorNotAvailable)
		w.log.Release()
		w.want("state", w.state("x"), fmt.Sprintf("Empty %d/0", p.ID))
	})
}

// A client that keeps creating new transactional IDs cannot exhaust the broker's memory.
func TestTransactionalIDsAreLimited(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		for first := 0; first < maxIDs; first += 1000 {
			shard.Execute(w.c.partitions, "", func(_ *machine, t *shard.Operation) bool {
				for i := range 1000 {
					tx := &transaction{producer: Producer{1, 0}, previousID: -1, nextID: -1, timeoutMs: 1, startMs: -1}
					t.Append(tx.record(fmt.Sprint("id-", first+i)))
				}
				return true
			})
		}
		for range 3 {
			_, code := w.c.InitProducerID(1, "one more", 60_000, noProducer)
			w.wantCode("one too many", code, wire.CoordinatorNotAvailable)
		}
		w.want("warnings", strings.Count(w.logged.String(), "transactional ID limit"), 1)
		_, code := w.c.InitProducerID(1, "id-7", 60_000, noProducer)
		w.wantCode("a known one", code, wire.None)
	})
}

// With a longer interval between the checks for timed-out transactions, a transaction is
// aborted at the next check.
func TestTimeoutAtNextCheck(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		w.o.Config.AbortCheckMs = 10_000
		w.failOver()
		p, code := w.c.InitProducerID(1, "x", 12_000, noProducer)
		w.wantCode("init", code, wire.None)
		w.wantCode("add", w.add("x", p, tp("a", 0)), wire.None)
		w.advance(19 * time.Second)
		w.want("markers before the check", w.taken(), []string{})
		w.advance(time.Second)
		w.want("markers", w.taken(), []string{"a-0@1 false 1/2"})
	})
}

func TestProducerReinitializesAfterItsTransactionTimedOut(t *testing.T) {
	for _, epoch := range []int16{0, maxProducerEpoch} {
		withEnv(t, func(w *testEnv) {
			p := Producer{7, epoch}
			w.put("x", &transaction{producer: p, previousID: noProducerID, nextID: noProducerID, timeoutMs: 60_000, startMs: -1})
			w.wantCode("add", w.add("x", p, tp("a", 0)), wire.None)
			w.advance(61 * time.Second)
			w.failOver()
			next, code := w.c.InitProducerID(1, "x", 60_000, p)
			w.wantCode("init", code, wire.None)
			w.want("state", w.state("x"), fmt.Sprintf("Empty %d/%d", next.ID, next.Epoch))
			w.failOver()
			again, code := w.c.InitProducerID(1, "x", 60_000, p)
			w.wantCode("retried init", code, wire.None)
			w.want("producer", again, next)
			w.wantCode("add with the old epoch", w.add("x", p, tp("a", 0)),
				map[int16]wire.ErrorCode{0: wire.ProducerFenced, maxProducerEpoch: wire.InvalidProducerIdMapping}[epoch])
			w.wantCode("add", w.add("x", next, tp("a", 0)), wire.None)
		})
	}
}

func TestTimedOutProducerIsFencedByItsSuccessor(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		p := w.init("x")
		w.wantCode("add", w.add("x", p, tp("a", 0)), wire.None)
		w.advance(61 * time.Second)
		w.init("x")
		for _, zombie := range []Producer{p, {p.ID, p.Epoch + 1}} {
			_, code := w.c.InitProducerID(1, "x", 60_000, zombie)
			w.wantCode("init", code, wire.ProducerFenced)
		}
	})
}
