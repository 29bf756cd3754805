package replica

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Rebuilder replaces the log of a replica with a new copy. See *logdir.Dirs, which implements it, for the method
// documentation.
type Rebuilder interface {
	BeginRebuild(tp commitlog.TopicPartition) (*commitlog.Log, error)
	FinishRebuild(tp commitlog.TopicPartition, replacement *commitlog.Log) error
	CancelRebuild(replacement *commitlog.Log)
}

// rebuild is a plan to fetch a replacement log from scratch. The old log remains the replica, for elections and restarts, until the
// replacement has caught up. A rebuild is limited to one leader epoch.
type rebuild struct {
	log    *commitlog.Log // nil until the rebuild starts
	reason string
	// target is the offset that the replacement must reach, in addition to the high watermark. A new leader's high
	// watermark can be below committed records in the old log.
	target int64
	// matched is set if the leader has confirmed that the old log is a prefix of its own.
	matched bool
	// bytes is the expected size of the replacement as of the monotonicMs measuredMs, or 0 until the leader has reported it.
	bytes      int64
	measuredMs int64
}

// remeasureMs returns how long a rebuild waits for disk space before it asks again how much it needs, because the leader's log may
// have shrunk. Asking takes the replica out of the ISR for a moment, so one that may be in it asks rarely.
func remeasureMs(state followerState) int64 {
	if state == stateAwaitingRepair {
		return 10 * 60 * 1000
	}
	return 15 * 1000
}

// planRebuild applies an event that calls for a rebuild, and reports whether that has started at once.
func (f *fetcher) planRebuild(followed *followedPartition, event followerEvent, plan rebuild) (started bool) {
	if !f.fire(followed, event) {
		return false
	}
	followed.rebuild = new(plan)
	return f.startRebuild(followed)
}

// startRebuild starts an awaited rebuild if it has its turn and enough disk space, and reports whether it did.
func (f *fetcher) startRebuild(followed *followedPartition) (started bool) {
	p, plan := followed.p, followed.rebuild
	if f.set.monotonicMs()-plan.measuredMs > remeasureMs(followed.state) {
		plan.bytes = 0
	}

	// While the size is unknown, the rebuild claims one byte, so that it does not start on a full disk.
	err := f.set.rebuilds.claim(p, rebuildSpace{needed: max(plan.bytes, 1)})
	if err == nil {
		plan.log, err = f.set.opts.Rebuilder.BeginRebuild(p.id())
	}
	if err != nil {
		f.set.rebuilds.release(p)
		p.reportRebuildBlocked(err)
		return false
	}

	// A rebuild that has been measured has started before, and was logged then.
	if plan.measuredMs == 0 {
		f.set.log.Warn("Rebuilding replica from the leader; the old log is kept until the new one has caught up",
			"topic", p.topic.Name, "partition", p.number, "broker", f.key.leader, "reason", plan.reason)
	}

	if plan.matched {
		plan.target = max(plan.target, p.log.EndOffset())
	}
	followed.copiedSince = nil
	f.fire(followed, eventRebuildStarted)
	f.restart(followed)
	return true
}

// discardReplacement deletes the replacement log, unless it has been passed to finishRebuild, and lets another rebuild start.
func (f *fetcher) discardReplacement(followed *followedPartition) {
	if r := followed.rebuild; r.log != nil {
		f.set.opts.Rebuilder.CancelRebuild(r.log)
		r.log = nil
	}
	followed.copiedSince, followed.download = nil, nil
	f.set.rebuilds.release(followed.p)
}

// deferRebuild discards the replacement and makes the rebuild wait again. A replacement that does not fit would otherwise keep the
// disk full, and block the writes of all other partitions.
func (f *fetcher) deferRebuild(followed *followedPartition, cause error) {
	f.fire(followed, eventRebuildDeferred)
	followed.p.reportRebuildBlocked(cause)
	if followed.state == stateAwaitingRepair {
		f.restart(followed)
	}
}

// stallRebuild reports a rebuild, if there is one, whose fetches keep failing. It keeps what it has copied, but no longer holds up
// the others.
func (f *fetcher) stallRebuild(followed *followedPartition, cause error) {
	if !followed.state.hasReplacement() {
		return
	}
	f.set.rebuilds.release(followed.p)
	followed.p.reportRebuildBlocked(fmt.Errorf("failed to fetch offset %d from broker %d: %w", followed.offset, f.key.leader, cause))
}

// reportRebuildBlocked records why a rebuild cannot proceed, for Problems. Waiting for its turn is not a problem.
func (p *Partition) reportRebuildBlocked(cause error) {
	if cause == nil || errors.Is(cause, errNotItsTurn) || errors.Is(cause, errRoleChanged) {
		p.rebuildBlocked.Store(nil)
	} else if p.rebuildBlocked.Swap(new(cause)) == nil {
		p.topic.set.log.Warn("Replica rebuild cannot proceed; it continues once the cause is removed",
			"topic", p.topic.Name, "partition", p.number, "err", cause)
	}
}

// rebuildUnusable plans a rebuild for a log that is too corrupt to be appended to or compared with the leader's, and reports whether
// it did. It waits until the replica has left the ISR, so that the replacement's offsets cannot be counted as replicated.
func (f *fetcher) rebuildUnusable(followed *followedPartition) (planned bool) {
	meta := f.set.metadataOf(followed.p)
	if meta == nil || meta.LeaderEpoch != followed.role.epoch || slices.Contains(meta.ISR, f.set.opts.BrokerID) {
		return false
	}

	end, err := f.leaderEnd(followed)
	if err != nil {
		return false
	}
	f.planRebuild(followed, eventLogUnusable, rebuild{target: end, reason: "the log is corrupt"})
	return true
}

// gapsAllowedFrom returns the lowest offset at which the batches of a response may have a gap. A gap below it may be a
// purged tombstone or marker for records in this log.
func (fp *followedPartition) gapsAllowedFrom(data *wire.FetchResponsePartitionData) int64 {
	// A log without records cannot have missed a purge, so the copy counts as beginning here.
	if fp.log().LocalStartOffset() == fp.offset {
		fp.copiedSince = new(data.PurgeVersion)
	}
	switch {
	case fp.copiedSince != nil && *fp.copiedSince == data.PurgeVersion:
		return 0 // the whole log was fetched from this leader after its last purge
	case data.PurgedEndOffset < 0:
		return math.MaxInt64 // the leader does not report its purges
	}
	return data.PurgedEndOffset
}

// handleGap handles a response with a gap that may hide a purged tombstone or marker.
func (f *fetcher) handleGap(followed *followedPartition, data *wire.FetchResponsePartitionData) {
	if followed.state.hasReplacement() {
		// The replacement may itself have missed the purge, so it starts over.
		f.restartLog(followed, commitlog.LogStart{Epoch: batch.NoLeaderEpoch})
		return
	}
	// The rebuild must pass all such gaps. If the high watermark is stalled below one, it would otherwise end there and start again.
	f.planRebuild(followed, eventLogUnusable, rebuild{target: max(followed.offset+1, data.PurgedEndOffset), matched: true,
		reason: "compaction may have removed tombstones or transaction markers that this replica has not fetched"})
}

// oldLogCopyBytes is the number of bytes copied from the old log before the fetch from the leader is retried.
const oldLogCopyBytes = 64 << 10

// handleCorruptLeader handles a leader that cannot read a batch needed for a rebuild and cannot transfer leadership to
// an intact replica.
func (f *fetcher) handleCorruptLeader(followed *followedPartition) {
	if followed.rebuild.matched && f.copyFromOldLog(followed) {
		return
	}

	if !f.fire(followed, eventLeaderCorrupt) {
		f.backOff(followed, wire.CorruptMessage) // the old log cannot be resumed either, so the rebuild keeps trying
		return
	}

	followed.p.rebuildBlocked.Store(new(fmt.Errorf("offset %d is corrupt on the leader, broker %d, too", followed.offset, f.key.leader)))
	f.set.log.Error("Cannot rebuild corrupt replica because the leader's log is also corrupt; "+
		"keeping the existing log and continuing to replicate",
		"topic", followed.p.topic.Name, "partition", followed.p.number, "broker", f.key.leader, "offset", followed.offset)
	f.restart(followed)
}

// copyFromOldLog copies the next batches from the old log into the replacement, to get past a batch that is corrupt on
// the leader. It does not apply to compacted logs, because one may contain a record whose tombstone the other has
// purged.
func (f *fetcher) copyFromOldLog(followed *followedPartition) bool {
	old := followed.p.log
	if old.Config().Compact {
		return false
	}

	records, err := old.Read(followed.offset, oldLogCopyBytes, min(followed.rebuild.target, old.EndOffset()), true)
	if err != nil {
		return false
	}
	b, err := records.Bytes()
	records.Release()
	if err != nil {
		return false
	}

	end, epoch, err := followed.rebuild.log.Replicate(followed.role.epoch, b, math.MaxInt64) // checks the CRCs
	if err != nil || end == followed.offset {
		return false
	}

	followed.offset, followed.lastEpoch = end, epoch
	f.restart(followed)
	return true
}

// continueRebuild handles a successful response during a rebuild. Once the replacement has caught up, the logs are
// swapped, before the next fetch can report an offset that the old log does not contain.
func (f *fetcher) continueRebuild(followed *followedPartition, data *wire.FetchResponsePartitionData) {
	p, plan := followed.p, followed.rebuild
	space := rebuildSpace{written: plan.log.Size(), needed: data.LogBytes}
	plan.bytes = space.written + space.needed
	plan.measuredMs = f.set.monotonicMs()
	err := f.set.rebuilds.claim(p, space)
	if err == nil && !p.admitReplacement(len(data.Records)) {
		err = ErrDiskFull
	}
	if err != nil {
		f.deferRebuild(followed, err)
		return
	}

	if !f.appendFetched(followed, data) {
		return
	}
	p.reportRebuildBlocked(nil)
	if err := plan.log.AdvanceStartOffset(min(data.LogStartOffset, followed.offset)); err != nil {
		f.backOff(followed, p.report(err))
		return
	}
	if followed.offset < data.HighWatermark || followed.offset < plan.target {
		return
	}

	if p.watermark.Load() > followed.offset {
		err = p.log.SaveTail(followed.offset, p.admit) // the leader has lost these records
	}
	if err == nil {
		err = plan.log.Sync() // sync before finishRebuild blocks metadata updates
	}
	if err != nil {
		f.backOff(followed, p.report(err))
		return
	}

	replacement := plan.log
	plan.log = nil // finishRebuild takes it over, so discardReplacement must not cancel it
	if err := f.set.finishRebuild(p, followed.role, replacement, data.HighWatermark); err != nil {
		f.deferRebuild(followed, err)
		return
	}
	f.remove(followed)   // the new Partition is added by its own command
	f.checkWaitingMs = 0 // the next rebuild can start
}

// errRoleChanged aborts a rebuild after a metadata update has changed the replica's role.
var errRoleChanged = errors.New("the replica's role has changed")

// finishRebuild replaces p by a new Partition with the replacement log, unless its role has changed.
func (s *Set) finishRebuild(p *Partition, role *followerRole, replacement *commitlog.Log, watermark int64) error {
	// applyMu keeps the replica from being elected, and its download from being confirmed, between these checks and the swap.
	s.applyMu.Lock()
	defer s.applyMu.Unlock()
	if s.closed || p.follow.Load() != role {
		s.opts.Rebuilder.CancelRebuild(replacement)
		return errRoleChanged
	}
	if !p.mayReplaceWith(replacement) {
		s.opts.Rebuilder.CancelRebuild(replacement)
		return errPartialRebuild
	}

	end := replacement.EndOffset()
	if err := s.opts.Rebuilder.FinishRebuild(p.id(), replacement); err != nil {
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

	s.opts.ReplicaMetrics.Rebuilds.Inc()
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
		follower := &p.remotes[i]
		behind := follower.endOffset != unknownOffset && follower.endOffset < offset
		moving := nowMs-follower.movedMs < catchUpStallMs
		if behind && moving && s.eligible(follower) {
			return true
		}
	}
	return false
}
