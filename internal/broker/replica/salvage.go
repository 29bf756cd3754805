package replica

import (
	"errors"
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// salvage opens the intact prefix of a log that failed to open with the error cause, so that the rest can be replicated
// again. The removed data is preserved until then. If this is the only copy, it is not modified.
func (s *Set) salvage(p *Partition, dir logdir.DirAssignment, settings *topicConfig, cause error) (*commitlog.Log, error) {
	s.opts.ReplicaMetrics.Corruptions.Inc()
	hasOtherCopy := s.hasOtherEligibleLeader(p)
	if !hasOtherCopy && !p.mayRestartEmpty(&settings.log, cause) {
		p.unopenable = true
		return nil, cause
	}

	_, lost, err := s.opts.Logs.Salvage(p.id())
	if err != nil {
		return nil, err
	}
	s.log.Error("Replica log is corrupt; continuing with its intact prefix", "topic", p.topic.Name,
		"partition", p.number, "lostFrom", lost.LostFrom, "lostTo", lost.LostTo)
	s.opts.ReplicaMetrics.SalvagedLogs.Inc()

	log, err := s.opts.Logs.Create(p.id(), p.topic.ID, dir, &settings.log) // verifies the topic ID
	if err != nil {
		return log, err
	}
	lostEverything := lost.LostTo > lost.LostFrom && log.LocalStartOffset() == log.EndOffset()
	if !lostEverything {
		return log, nil
	}

	switch {
	case hasOtherCopy:
		// No records are left, so the log must not claim to have reached its old end offset.
		err = log.TruncateFullyAndStartAt(lost.LostFrom)
	case log.EndOffset() < lost.LostTo:
		err = log.TruncateFullyAndStartAt(lost.LostTo) // offsets must never be reused
	}
	return log, err
}

// mayRestartEmpty reports whether the only copy failed to open because it has no segments, and can do without them.
func (p *Partition) mayRestartEmpty(cfg *commitlog.Config, cause error) bool {
	return errors.Is(cause, commitlog.ErrNoSegments) && (p.toleratesDeletion(cfg) || p.wasUploaded(cause))
}

// acceptLossAdvice says how to repair a log that has no intact replica.
const acceptLossAdvice = "stop the broker, and either restore the file or run `brolga log accept-loss PARTITION-DIRECTORY`, " +
	"which shows the lost offsets first; given the data directory, it repairs all partitions"

// toleratesDeletion reports whether deleting the oldest segment files by hand amounts to early retention. That is not so if
// other replicas would delete their copies too, or if the oldest records of a compacted or internal topic are still current.
// Nor may a mirror topic pass for a complete copy without them.
func (p *Partition) toleratesDeletion(cfg *commitlog.Config) bool {
	if p.topic.set.image.Load().MirrorState(p.topic.Name).Attached() {
		return false
	}
	meta := p.topic.set.metadataOf(p)
	return meta != nil && len(meta.Replicas) == 1 && !cfg.Compact && !cfg.Remote && !p.topic.Internal
}

// skipDeletedSegments advances the log start offset past the oldest segments if an operator has deleted them to free space,
// and reports whether it did.
func (p *Partition) skipDeletedSegments() bool {
	if p.log.Tiered() || !p.toleratesDeletion(p.log.Config()) {
		return false
	}

	from, to := p.log.MissingPrefix()
	if from == to || p.log.AdvanceStartOffset(to) != nil {
		return false
	}

	p.topic.set.log.Warn("The oldest segment files of the only replica are missing; continuing without their records. "+
		"To free space, lower the retention or use kafka-delete-records instead of deleting files",
		"topic", p.topic.Name, "partition", p.number, "lostFrom", from, "logStartOffset", to)
	return true
}

// wasUploaded reports whether the object store has all the records that a CorruptError describes.
func (p *Partition) wasUploaded(cause error) bool {
	damage, _ := errors.AsType[*commitlog.CorruptError](cause)
	remote, ok := p.topic.set.image.Load().RemoteLog(p.topic.ID, p.number)
	return ok && damage.End <= remote.EndOffset
}

// evictDamaged evicts a damaged file of the only replica if it has been uploaded, and reports whether it did.
func (p *Partition) evictDamaged(cause error) bool {
	damage, _ := errors.AsType[*commitlog.CorruptError](cause)
	remote, meta := p.remote.Load(), p.topic.set.metadataOf(p)
	onlyReplica := meta != nil && len(meta.Replicas) <= 1
	if remote == nil || remote.restored || !onlyReplica {
		return false
	}
	wholeFile := damage.End != 0
	if !wholeFile || damage.End > remote.EndOffset {
		return false
	}

	if _, err := p.log.Evict(damage.End); err != nil || p.log.LocalStartOffset() < damage.End {
		return false
	}
	p.topic.set.log.Warn("A local segment is damaged; its records are served from the object store",
		"topic", p.topic.Name, "partition", p.number, "err", cause)
	return true
}

// logUnopenable logs that the only copy of a partition cannot be opened because it is corrupt.
func (s *Set) logUnopenable(p *Partition, err error) {
	s.log.Error("Failed to open a corrupt log, and no other replica is in sync; requests will fail with CORRUPT_MESSAGE. To repair it, "+
		acceptLossAdvice, "topic", p.topic.Name, "partition", p.number, "err", err)
}

// hasOtherEligibleLeader reports whether another broker is eligible for leadership, in which case the damaged local log is not
// the only copy.
func (s *Set) hasOtherEligibleLeader(p *Partition) bool {
	meta := s.metadataOf(p)
	if meta == nil {
		return false
	}
	eligible := slices.Concat(meta.ISR, meta.ELR, meta.LastKnownELR)
	return slices.ContainsFunc(eligible, func(id int32) bool { return id != s.opts.BrokerID })
}

// metadataOf returns the partition's metadata from the latest image, or nil.
func (s *Set) metadataOf(p *Partition) *metadata.Partition {
	topic := s.image.Load().TopicByID(p.topic.ID)
	if topic == nil {
		return nil
	}
	return topic.Partition(p.number)
}

// releaseSalvaged releases the data that recovery or salvage removed from the log, once the replica is in sync. Reaching the
// leader's high watermark is not enough, because that of a new leader can be outdated.
func (p *Partition) releaseSalvaged(meta *metadata.Partition) {
	if meta.Leader == metadata.NoLeader || !slices.Contains(meta.ISR, p.topic.set.opts.BrokerID) {
		return
	}
	// If this is the only replica in the ISR and the ELR, no other is known to have the committed records.
	lost, err := p.log.ReleaseSalvaged(len(meta.ISR)+len(meta.ELR) == 1)
	if p.report(err) == nil && len(lost) > 0 {
		p.topic.set.log.Error("Some records removed from a damaged log could not be recovered from any replica; "+
			"the removed data is preserved in the listed files",
			"topic", p.topic.Name, "partition", p.number, "files", lost)
	}
}
