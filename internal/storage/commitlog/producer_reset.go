package commitlog

import (
	"maps"
	"math"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// ResetProducerID is reserved for the marker that resets the producer state of a restored topic. Producers that wrote to the
// original topic may still be running, and their sequence numbers in the new one are unrelated to those in the restored records.
//
// To clients, the marker aborts an empty transaction. Stage rejects the ID, so a marker can enter a log only through
// replication, AppendReset or a remote log. Compaction retains it, because a replay of the log must always reach the same state.
const ResetProducerID int64 = 0x7fff_6272_6f6c_6761

// ResetMarker returns the batch after which a log has no state for any producer, except those with an open transaction.
func ResetMarker(timestampMs int64) []byte {
	return batch.BuildMarker(ResetProducerID, 0, batch.EndTxnMarker{}, timestampMs)
}

// reset applies a ResetMarker. Forgetting an open transaction would expose its records as committed.
func (ps *producers) reset() {
	maps.DeleteFunc(ps.byID, func(_ int64, p *producer) bool { return p.txnFirstOffset == Unknown })
}

// DetachedReplay is like Log.ResumeReplay for a remote log that has no local log. Its producers never expire.
func DetachedReplay(snapshot []byte) (*ProducerReplay, error) {
	ps, err := decodeProducers(snapshot, math.MaxInt)
	if err != nil {
		return nil, err
	}
	return &ProducerReplay{state: ps}, nil
}

// Open returns the producers that have an open transaction, oldest transaction first.
func (r *ProducerReplay) Open() []ProducerState {
	open := make([]ProducerState, len(r.state.open))
	for i, t := range r.state.open {
		open[i] = r.state.byID[t.producerID].state()
	}
	return open
}
