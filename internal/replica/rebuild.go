package replica

import (
	"errors"
	"math"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

// Rebuilder replaces the log of a replica with a new copy. See *logdir.Dirs, which implements it, for the method
// documentation.
type Rebuilder interface {
	BeginRebuild(tp commitlog.TopicPartition) (*commitlog.Log, error)
	FinishRebuild(tp commitlog.TopicPartition, replacement *commitlog.Log) error
	CancelRebuild(replacement *commitlog.Log)
}

// rebuild is a replacement log that a follower fetches from scratch. The old log remains the replica, for elections and
// restarts, until the replacement has caught up. A rebuild is limited to one leader epoch.
type rebuild struct {
	log *commitlog.Log
	// target is the offset that the replacement must reach, in addition to the high watermark. A new leader's high
	// watermark can be below committed records in the old log.
	target int64
	// matched is set if the leader has confirmed that the old log is a prefix of its own.
	matched bool
	// optional is set if the old log can keep following this leader if the rebuild fails.
	optional bool
}

// Followers report their condition in the ReplicaDirectoryId field of a fetch request, which is otherwise used only by
// the metadata quorum.
var (
	reportCorrupt    = metadata.LostDir       // the log is complete, but has a corrupt batch
	reportRebuilding = metadata.UnassignedDir // the fetch offset is that of a replacement log
	reportFull       = wire.UUID{15: 3}       // the disk is full; since metadata.HandoverLevel
)

// log returns the log that fetched batches are appended to.
func (fp *followedPartition) log() *commitlog.Log {
	if fp.rebuild != nil {
		return fp.rebuild.log
	}
	return fp.p.log
}

// condition returns the ReplicaDirectoryId of the next fetch.
func (fp *followedPartition) condition() wire.UUID {
	switch {
	case fp.rebuild != nil:
		return reportRebuilding
	case fp.p.needsRebuild():
		return reportCorrupt
	case fp.full:
		return reportFull
	}
	return wire.UUID{}
}

// startRebuild starts replicating the partition from scratch into a replacement log.
func (f *fetcher) startRebuild(fp *followedPartition, r rebuild, reason string) {
	var err error
	if r.log, err = f.s.o.Rebuilder.BeginRebuild(fp.p.id()); err != nil {
		f.backOff(fp, err)
		return
	}
	f.s.log.Warn("Rebuilding replica from the leader; the old log is kept until the new one has caught up",
		"topic", fp.p.topic.Name, "partition", fp.p.number, "broker", f.key.leader, "reason", reason)
	fp.rebuild = &r
	f.restart(fp)
}

// restart re-adds the partition to the session, so that the leader includes it in a response even if nothing has
// changed.
func (f *fetcher) restart(fp *followedPartition) {
	f.drop(fp)
	f.begin(fp)
}

// cancelRebuild discards the replacement log, if there is one.
func (f *fetcher) cancelRebuild(fp *followedPartition) {
	if fp.rebuild != nil {
		f.s.o.Rebuilder.CancelRebuild(fp.rebuild.log)
		fp.rebuild, fp.copiedSince = nil, nil
	}
}

// noSpaceRetry is the delay before retrying a rebuild that ran out of disk space.
const noSpaceRetry = 10 * time.Minute

// postponeRebuild discards a replacement that does not fit on the disk. It would otherwise keep the disk
// full, and block the writes of all other partitions.
func (f *fetcher) postponeRebuild(fp *followedPartition) {
	f.s.log.Error("Replica rebuild postponed: not enough disk space for a second copy. Free up space or reassign the "+
		"partition", "topic", fp.p.topic.Name, "partition", fp.p.number, "oldLogBytes", fp.p.log.Size())
	optional := fp.rebuild.optional
	f.cancelRebuild(fp)
	if optional {
		fp.repairAfterMs = f.s.monotonicMs() + noSpaceRetry.Milliseconds()
		f.restart(fp)
		return
	}
	fp.backoff.pause(noSpaceRetry)
	f.pause(fp)
}

// rebuildUnusable starts a rebuild for a log that is too corrupt to be appended to or compared with the
// leader's. It waits until the replica has left the ISR, so that the replacement's offsets cannot be
// counted as replicated.
func (f *fetcher) rebuildUnusable(fp *followedPartition) (started bool) {
	mp := f.s.metadataOf(fp.p)
	if mp == nil || mp.LeaderEpoch != fp.role.epoch || slices.Contains(mp.ISR, f.s.o.BrokerID) {
		return false
	}
	end, err := f.leaderEnd(fp)
	if err != nil {
		return false
	}
	f.startRebuild(fp, rebuild{target: end}, "the log is corrupt")
	return true
}

// gapsAllowedFrom returns the lowest offset at which the batches of a response may have a gap. A gap below it may be a
// purged tombstone or marker for records in this log.
func (fp *followedPartition) gapsAllowedFrom(d *wire.FetchResponsePartitionData) int64 {
	leader := commitlog.PurgeState{End: d.SnapshotId.EndOffset, Version: d.SnapshotId.Epoch}
	if fp.log().LocalStartOffset() == fp.offset {
		fp.copiedSince = new(leader.Version)
	}
	switch {
	case fp.copiedSince != nil && *fp.copiedSince == leader.Version:
		return 0 // the whole log was fetched from this leader after its last purge
	case leader.End < 0:
		return math.MaxInt64 // the leader does not report its purges
	}
	return leader.End
}

// handleGap handles a response with a gap that may hide a purged tombstone or marker.
func (f *fetcher) handleGap(fp *followedPartition) {
	if fp.rebuild != nil {
		f.truncateTo(fp, 0, fp.rebuild.log.RestartForLeader)
		return
	}
	// The rebuild must pass the gap. If the high watermark is stalled there, it would otherwise end at the gap and start again.
	f.startRebuild(fp, rebuild{target: fp.offset + 1, matched: true},
		"compaction may have removed tombstones or transaction markers that this replica has not fetched")
}

// oldLogCopyBytes is the number of bytes copied from the old log before the fetch from the leader is retried.
const oldLogCopyBytes = 64 << 10

// handleCorruptLeader handles a leader that cannot read a batch needed for a rebuild and cannot transfer leadership to
// an intact replica.
func (f *fetcher) handleCorruptLeader(fp *followedPartition) {
	r := fp.rebuild
	if r.matched && f.copyFromOldLog(fp) {
		return
	}
	if !r.optional {
		f.backOff(fp, wire.CorruptMessage)
		return
	}
	f.s.log.Error("Cannot rebuild corrupt replica because the leader's log is also corrupt; keeping the existing log and continuing to "+
		"replicate",
		"topic", fp.p.topic.Name, "partition", fp.p.number, "broker", f.key.leader, "offset", fp.offset)
	f.cancelRebuild(fp)
	fp.repairAfterMs = math.MaxInt64
	f.restart(fp)
}

// copyFromOldLog copies the next batches from the old log into the replacement, to get past a batch that is corrupt on
// the leader. It does not apply to compacted logs, because one may contain a record whose tombstone the other has
// purged.
func (f *fetcher) copyFromOldLog(fp *followedPartition) bool {
	old := fp.p.log
	if old.Config().Compact {
		return false
	}
	s, err := old.Read(fp.offset, oldLogCopyBytes, min(fp.rebuild.target, old.EndOffset()), true)
	if err != nil {
		return false
	}
	b, err := s.Bytes()
	s.Release()
	if err != nil {
		return false
	}
	end, epoch, err := fp.rebuild.log.Replicate(fp.role.epoch, b, math.MaxInt64) // checks the CRCs
	if err != nil || end == fp.offset {
		return false
	}
	fp.offset, fp.lastEpoch = end, epoch
	f.restart(fp)
	return true
}

// continueRebuild handles a successful response during a rebuild. Once the replacement has caught up, the logs are
// swapped, before the next fetch can report an offset that the old log does not contain.
func (f *fetcher) continueRebuild(fp *followedPartition, d *wire.FetchResponsePartitionData) {
	r := fp.rebuild
	err := r.log.AdvanceStartOffset(min(d.LogStartOffset, fp.offset))
	if err == nil && (fp.offset < d.HighWatermark || fp.offset < r.target) {
		return
	}
	if err == nil && fp.p.watermark.Load() > fp.offset {
		err = fp.p.log.SaveTail(fp.offset, true, fp.p.admit) // the leader has lost these records
	}
	if err == nil {
		err = r.log.Sync() // sync before finishRebuild blocks metadata updates
	}
	if err != nil {
		f.backOff(fp, fp.p.report(err))
		return
	}
	fp.rebuild, fp.copiedSince = nil, nil
	if err := f.s.finishRebuild(fp.p, fp.role, r.log, d.HighWatermark); err != nil {
		f.backOff(fp, err)
		return
	}
	f.drop(fp) // the new Partition is added by its own command
}

// errRoleChanged aborts a rebuild after a metadata update has changed the replica's role.
var errRoleChanged = errors.New("the replica's role has changed")

// finishRebuild replaces p by a new Partition with the replacement log, unless its role has changed.
func (s *Set) finishRebuild(p *Partition, role *followerState, replacement *commitlog.Log, watermark int64) error {
	// applyMu keeps the replica from being elected, and its download from being confirmed, between these checks and the swap.
	s.applyMu.Lock()
	defer s.applyMu.Unlock()
	if s.closed || p.follow.Load() != role {
		s.o.Rebuilder.CancelRebuild(replacement)
		return errRoleChanged
	}
	if !p.mayReplaceWith(replacement) {
		s.o.Rebuilder.CancelRebuild(replacement)
		return errPartialRebuild
	}
	end := replacement.EndOffset()
	if err := s.o.Rebuilder.FinishRebuild(p.id(), replacement); err != nil {
		return err
	}
	// Marking p first makes update open a new Partition, without deleting the files.
	p.removed.Store(true)
	img := s.image.Load()
	s.update(img, img.TopicByID(p.topic.ID), []int32{p.number})
	if next := p.topic.Partition(p.number); next.log != nil {
		next.rebuilt.Store(p.rebuilt.Load() || p.unreplayable.Load())
		next.confirmed.Store(p.confirmed.Load())
		next.followWatermark(next.follow.Load(), watermark, end)
	}
	s.o.ReplicaMetrics.Rebuilds.Inc()
	s.log.Info("Replica rebuild completed", "topic", p.topic.Name, "partition", p.number, "endOffset", end)
	return nil
}

// catchUpStallMs is the maximum time for which a stalled follower can delay purges.
const catchUpStallMs = 10 * 60 * 1000

// CatchingUp reports whether this broker leads the partition and a live follower is still fetching below offset. If so,
// compaction must not purge tombstones or markers, or the follower would have to start over. Fenced and stalled
// followers are ignored.
func (s *Set) CatchingUp(tp commitlog.TopicPartition, offset int64) bool {
	p := s.partitionOf(tp)
	if p == nil {
		return false
	}
	nowMs := s.monotonicMs()
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range p.remotes {
		r := &p.remotes[i]
		if r.endOffset != unknownOffset && r.endOffset < offset && nowMs-r.movedMs < catchUpStallMs && s.eligible(r) {
			return true
		}
	}
	return false
}
