package txn

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// delayMarkers makes the brokers reject markers, or accept them again.
func (w *testEnv) delayMarkers(delayed bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.lost = delayed
}

// commitWithoutMarkers commits a transaction of "x" whose marker is written only by the first retry.
func (w *testEnv) commitWithoutMarkers() Producer {
	p := w.init("x")
	w.wantCode("add", w.add("x", p, tp("a", 0)), wire.None)
	w.delayMarkers(true)
	p, code := w.c.End(1, "x", p, true, true)
	w.wantCode("end", code, wire.None)
	synctest.Wait()
	w.delayMarkers(false)
	return p
}

func (w *testEnv) addForLeader(p Producer) wire.ErrorCode {
	return w.c.AddForLeaders([]Addition{{TransactionalID: "x", Producer: p, Partitions: []commitlog.TopicPartition{tp("b", 0)}}})[0][0]
}

// lastBatch returns the states in the log's last batch.
func (w *testEnv) lastBatch() (states []status) {
	batches := w.log.Batches()
	for _, record := range batches[len(batches)-1] {
		_, tx, err := readRecord(record)
		if err != nil {
			w.t.Fatal(err)
		}
		states = append(states, tx.status)
	}
	return states
}

func TestCompletionSharesTheBatchOfAWaitingAddition(t *testing.T) {
	t.Parallel()
	withEnv(t, func(w *testEnv) {
		p := w.commitWithoutMarkers()
		begun := time.Now()
		w.wantCode("add", w.add("x", p, tp("b", 0)), wire.None)

		w.want("waited only for the marker", time.Since(begun) <= minMarkerBackoff, true)
		w.want("markers", w.taken(), []string{"a-0@1 true 1/2"})
		w.want("last batch", w.lastBatch(), []status{completeCommit, ongoing})
	})
}

func TestCompletionSharesTheBatchOfALeadersRetry(t *testing.T) {
	t.Parallel()
	withEnv(t, func(w *testEnv) {
		p := w.commitWithoutMarkers()
		w.wantCode("add before the marker", w.addForLeader(p), wire.ConcurrentTransactions)
		w.advance(minMarkerBackoff)
		w.want("markers", w.taken(), []string{"a-0@1 true 1/2"})

		w.wantCode("retry", w.addForLeader(p), wire.None)
		w.want("last batch", w.lastBatch(), []status{completeCommit, ongoing})
	})
}

func TestCompletionDoesNotDependOnALeadersRetry(t *testing.T) {
	t.Parallel()
	withEnv(t, func(w *testEnv) {
		p := w.commitWithoutMarkers()
		w.wantCode("add before the marker", w.addForLeader(p), wire.ConcurrentTransactions)
		w.advance(minMarkerBackoff + holdMs*time.Millisecond)
		w.want("state", w.state("x"), fmt.Sprintf("CompleteCommit %d/1", p.ID))
	})
}

func TestHeldCompletionCannotCompleteTheNextTransaction(t *testing.T) {
	t.Parallel()
	withEnv(t, func(w *testEnv) {
		p := w.commitWithoutMarkers()
		w.wantCode("add before the marker", w.addForLeader(p), wire.ConcurrentTransactions)
		w.advance(minMarkerBackoff)

		// The next transaction begins and ends, and a third one tries to begin, before the completion is committed.
		w.log.Hold()
		go w.addForLeader(p)
		synctest.Wait()
		go w.c.End(1, "x", p, true, true)
		synctest.Wait()
		go w.addForLeader(Producer{ID: p.ID, Epoch: p.Epoch + 1})
		w.advance(2 * holdMs * time.Millisecond)

		w.want("last batch", w.lastBatch(), []status{prepareCommit})
		w.log.Release()
		w.want("markers", w.taken(), []string{"a-0@1 true 1/2", "b-0@1 true 2/2"})
	})
}

func TestHeldCompletionIsRetriedIfItsAppendFails(t *testing.T) {
	t.Parallel()
	withEnv(t, func(w *testEnv) {
		p := w.commitWithoutMarkers()
		w.wantCode("add before the marker", w.addForLeader(p), wire.ConcurrentTransactions)
		w.advance(minMarkerBackoff)

		w.log.FailAppends(shard.ErrOverloaded)
		w.wantCode("retry", w.addForLeader(p), wire.CoordinatorNotAvailable)
		w.log.FailAppends(nil)
		w.advance(maxMarkerBackoff)
		w.want("state", w.state("x"), fmt.Sprintf("CompleteCommit %d/1", p.ID))
	})
}
