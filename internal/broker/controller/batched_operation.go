package controller

import (
	"errors"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// batchRetryMs is the delay before retrying a batch that the log rejected as overloaded.
const batchRetryMs = 100

// batchedOperation is an operation that may be too large for one batch. Each call adds the records of the next batch and returns
// true if more remain. The state must be valid after each batch, because other decisions run in between and another
// controller may take over.
type batchedOperation func(d *decision) (more bool)

// runBatched runs the operation batch by batch, each one after the previous one is committed.
func (m *machine) runBatched(op batchedOperation) {
	m.shard.Submit(func(int64) shard.Result { return m.nextBatch(op) }, nil)
}

// nextBatch is the decision that produces the next batch of an operation. The operation is dropped if the cluster has not been
// bootstrapped yet.
func (m *machine) nextBatch(op batchedOperation) shard.Result {
	d, err := m.decision()
	if err != nil {
		return shard.Result{}
	}

	more := op(d)
	d.logUncleanElections()
	return shard.Result{
		Records: d.encode(d.image.Feature(metadata.MetadataVersion)),
		Done:    func(err error) { m.batchDone(op, more, err) },
	}
}

// batchDone schedules the next batch, or a retry if the log was overloaded. Any other error ends the operation. If leadership was
// lost, the next controller resumes from the committed state.
func (m *machine) batchDone(op batchedOperation, more bool, err error) {
	switch {
	case errors.Is(err, shard.ErrOverloaded):
		m.shard.Schedule(new(batchRetryTimer), batchRetryMs, func(int64) shard.Result { return m.nextBatch(op) })
	case err == nil && more:
		m.runBatched(op)
	}
}

// batchRetryTimer is a timer key. It has a non-zero size, so that distinct values have distinct pointers.
type batchRetryTimer struct{ _ byte }

// batchFull reports whether the batch has reached its limit.
func (d *decision) batchFull() bool { return len(d.records) >= d.batchLimit }
