package replica

import (
	"errors"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Marker describes a transaction marker, which commits or aborts a producer's transaction.
type Marker struct {
	ProducerID       int64
	ProducerEpoch    int16
	Commit           bool
	CoordinatorEpoch int32
	// Bumped is set if the marker's epoch is higher than that of the records it ends.
	Bumped bool
}

// AppendMarker appends a transaction marker. The transaction is complete once all offsets below required are committed;
// use Await to wait for that. A duplicate marker is not appended again, but is awaited like the original. If the ISR is
// smaller than min.insync.replicas, nothing can be committed, so AppendMarker appends the marker and returns
// ErrNotEnoughReplicasAfterAppend, which makes the coordinator retry instead of waiting.
func (p *Partition) AppendMarker(marker Marker, nowMs int64) (required int64, epoch int32, err error) {
	leader, err := p.leaderFor(anyLeaderEpoch)
	if err != nil {
		return 0, 0, err
	}
	if !p.serves(leader) {
		return 0, 0, ErrNotLeader
	}

	if skip, err := p.skipsMarker(leader, marker.ProducerID); skip || err != nil {
		return p.skippedMarkerEnd(leader), leader.epoch, err
	}

	outcome := batch.EndTxnMarker{Commit: marker.Commit, CoordinatorEpoch: marker.CoordinatorEpoch}
	b := batch.BuildMarker(marker.ProducerID, marker.ProducerEpoch, outcome, nowMs)
	info, err := p.log.Append(leader.epoch, b, commitlog.AppendCheck{Origin: commitlog.Coordinator, Bumped: marker.Bumped})
	switch {
	case errors.Is(err, commitlog.ErrRepeatedMarker):
		// A concurrent request may have staged the original without writing it yet.
		if err := p.Commit(); err != nil {
			return 0, 0, err
		}
		required = p.log.EndOffset()
	case err != nil:
		return 0, 0, p.report(err)
	default:
		required = info.LastOffset + 1
		p.advance()
	}

	if len(leader.isr) < leader.minISR {
		return 0, 0, ErrNotEnoughReplicasAfterAppend
	}
	return required, leader.epoch, nil
}
