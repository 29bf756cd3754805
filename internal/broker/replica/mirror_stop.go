package replica

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// mirrorStop is where a copy ends in one log: at offset, followed by abort markers and a reset marker. See DESIGN.md.
type mirrorStop struct {
	offset, resetOffset int64
	resetEpoch          int32
}

// recordedStop returns the stop that the metadata has.
func recordedStop(m *metadata.MirrorPartition) mirrorStop {
	return mirrorStop{offset: m.StopOffset, resetOffset: m.ResetOffset, resetEpoch: m.ResetEpoch}
}

// mustReport reports whether the controller has yet to record this leader's stop. m may be nil.
func (m *mirrorRole) mustReport() bool {
	return m != nil && m.stop != nil && *m.stop != recordedStop(&m.MirrorPartition)
}

// closedAfter reports whether an unloaded log had passed an offset when it was closed.
func (p *Partition) closedAfter(offset int64) bool {
	end, _ := p.log.Checkpoints()
	return end > offset
}

// endCopy makes sure that the source's transactions have ended in the log of a new leader, and returns its stop.
func (p *Partition) endCopy(epoch int32, state *metadata.MirrorPartition) (*mirrorStop, error) {
	stop, err := p.findOrAppendStop(epoch, state)
	if err != nil {
		return nil, err
	}
	// The leader that wrote the markers may not have known a transaction that began below the log start offset.
	return stop, p.abortOpenTransactions(epoch, stop.offset)
}

// findOrAppendStop appends the markers if they are missing, which an unclean election can cause at any time after the stop.
func (p *Partition) findOrAppendStop(epoch int32, state *metadata.MirrorPartition) (*mirrorStop, error) {
	// hasRecordedStop examines the epoch history, so it precedes BeginLeading, which adds the new epoch to that.
	recorded := p.hasRecordedStop(state)
	end, err := p.log.BeginLeading(epoch)
	if err != nil {
		return nil, err
	}
	if recorded {
		return new(recordedStop(state)), nil
	}

	// The copy ends with the last epoch before the stopping epoch.
	_, offset := p.log.EndOffsetForEpoch(state.StoppingEpoch - 1)
	if offset == unknownOffset {
		return nil, cmp.Or(p.log.CheckEpochs(), ErrStorage)
	}

	// An earlier leader may have appended a reset marker that the metadata does not have.
	for at := max(offset, p.log.LocalStartOffset()); at < end; {
		header, err := p.headerAt(at, end)
		switch {
		case err != nil:
			return nil, err
		case header.ProducerID == commitlog.ResetProducerID:
			return &mirrorStop{offset: offset, resetOffset: header.BaseOffset, resetEpoch: header.PartitionLeaderEpoch}, nil
		case !header.IsControl() && header.Count > 0 && state.Writable:
			return new(recordedStop(state)), nil // a local client wrote this batch, so the log starts after its reset marker
		}
		at = header.NextOffset()
	}

	resetOffset, err := p.log.AppendReset(epoch)
	if err != nil {
		return nil, err
	}
	p.topic.set.log.Info("Stopped mirroring", "topic", p.topic.Name, "partition", p.number, "stopOffset", offset,
		"abortedTransactions", resetOffset-end)
	return &mirrorStop{offset: offset, resetOffset: resetOffset, resetEpoch: epoch}, nil
}

// hasRecordedStop reports whether the log contains, or starts after, the reset marker in the metadata. An offset and a leader epoch
// identify a batch, so the marker need not be local.
func (p *Partition) hasRecordedStop(state *metadata.MirrorPartition) bool {
	if state.ResetOffset < 0 || state.ResetOffset >= p.log.EndOffset() {
		return false
	}

	start := p.log.StartOffset()
	if start <= state.ResetOffset {
		return p.log.EpochAt(state.ResetOffset) == state.ResetEpoch
	}

	// The epoch of an empty log may come from a checkpoint that predates the marker. A cleanly elected replica has passed it anyway.
	if meta := p.topic.set.metadataOf(p); start == p.log.EndOffset() && meta != nil && meta.LeaderRecoveryState != metadata.Recovering {
		return true
	}

	epoch := p.log.EpochAt(start)
	return epoch < 0 || epoch >= state.StoppingEpoch
}

// headerAt returns the header of the first local batch with offsets between offset and end.
func (p *Partition) headerAt(offset, end int64) (batch.Header, error) {
	records, err := p.log.Read(offset, 0, end, true)
	if err != nil {
		return batch.Header{}, err
	}
	defer records.Release()
	batches := records.Batches()
	defer batches.Close()
	h, _, err := batches.Next()
	return h, err
}

// mirrorStops holds the partitions that may have a stop to report.
type mirrorStops struct {
	mu         sync.Mutex
	partitions map[*Partition]struct{}
}

// trackMirrorStop is called after a change of the role. It also tracks a leader that is waiting for its remote log, because that wait
// ends without a new image.
func (p *Partition) trackMirrorStop() {
	if !p.mayHaveStop() {
		return
	}

	stops := &p.topic.set.stops
	stops.mu.Lock()
	defer stops.mu.Unlock()
	if stops.partitions == nil {
		stops.partitions = map[*Partition]struct{}{}
	}
	stops.partitions[p] = struct{}{}
}

// mayHaveStop reports whether this leader has a stop to report, or the replica has no role yet and may find one when it leads.
func (p *Partition) mayHaveStop() bool {
	if leader := p.lead.Load(); leader != nil {
		return leader.mirror.mustReport()
	}
	m, ok := p.mirrored()
	stopping := ok && m.StoppingEpoch >= 0
	return stopping && p.log != nil && !p.Gone() && p.follow.Load() == nil
}

// MirrorStops returns the stops that the controller must record, for the partitions that this broker leads. Call it after every Apply,
// and again after a short delay for as long as pending is set.
func (s *Set) MirrorStops() (ready []metadata.MirrorStopReport, pending bool) {
	s.stops.mu.Lock()
	maps.DeleteFunc(s.stops.partitions, func(p *Partition, _ struct{}) bool { return !p.mayHaveStop() })
	stopping := slices.SortedFunc(maps.Keys(s.stops.partitions), comparePartitions)
	s.stops.mu.Unlock()

	for _, p := range stopping {
		// If the role changes after this, the controller ignores the report because of its epoch.
		leader := p.lead.Load()
		// A stop is reported only once its reset marker is committed.
		if leader == nil || !leader.mirror.mustReport() || p.HighWatermark() <= leader.mirror.stop.resetOffset {
			continue
		}
		stop := leader.mirror.stop
		ready = append(ready, metadata.MirrorStopReport{
			TopicID:     p.topic.ID,
			Partition:   p.number,
			LeaderEpoch: leader.epoch,
			StopOffset:  stop.offset,
			ResetOffset: stop.resetOffset,
			ResetEpoch:  stop.resetEpoch,
		})
	}
	return ready, len(stopping) > 0
}
