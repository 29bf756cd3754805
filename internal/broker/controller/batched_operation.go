package controller

import (
	"errors"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// workRetryMs is the delay before retrying a batch that the log rejected as overloaded.
const workRetryMs = 100

// batchedOperation is an operation that may be too large for one batch. Each call adds the records of the next batch and returns
// true if more remain. The state must be valid after each batch, because other decisions run in between and another
// controller may take over.
type batchedOperation func(d *decision) (more bool)

// begin runs the work batch by batch, each one after the previous one is committed.
func (m *machine) begin(op batchedOperation) {
	m.shard.Submit(func(int64) shard.Result { return m.workStep(op) }, nil)
}

// workStep is the decision that produces the next batch of an operation. The operation is dropped if the cluster has not been
// bootstrapped yet.
func (m *machine) workStep(op batchedOperation) shard.Result {
	d, err := m.decision()
	if err != nil {
		return shard.Result{}
	}

	more := op(d)
	d.logUncleanElections()
	return shard.Result{
		Records: d.encode(d.image.Feature(metadata.MetadataVersion)),
		Done:    func(err error) { m.workDone(op, more, err) },
	}
}

// workDone schedules the next batch. If leadership was lost, it stops, and the next controller resumes from the
// committed state.
func (m *machine) workDone(op batchedOperation, more bool, err error) {
	switch {
	case errors.Is(err, shard.ErrOverloaded):
		m.shard.Schedule(new(workTimer), workRetryMs, func(int64) shard.Result { return m.workStep(op) })
	case err == nil && more:
		m.begin(op)
	}
}

// workTimer is a timer key. It has a non-zero size, so that distinct values have distinct pointers.
type workTimer struct{ _ byte }

// full reports whether the batch has reached its limit.
func (d *decision) full() bool { return len(d.records) >= d.batchLimit }
