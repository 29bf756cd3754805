package commitlog

import (
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/model/cleanup"
)

// deletedSegment is a deleted segment. Its files have the suffix .deleted and are removed at atMs.
type deletedSegment struct {
	base int64
	atMs int64
}

// EnforceRetention deletes the oldest segments according to retention.ms, retention.bytes and
// the log start offset, but none that reaches beyond highWatermark. Their files stay under a
// .deleted name until RemoveDeleted removes them after file.delete.delay.ms. In a tiered log, only
// the log start offset applies. Appends and reads wait only for a fixed number of file operations.
func (l *Log) EnforceRetention(nowMs, highWatermark int64) (result RetentionResult, err error) {
	l.retentionMu.Lock()
	defer l.retentionMu.Unlock()

	if err := l.prepareRetention(nowMs, highWatermark); err != nil {
		return result, err
	}
	if result, err = l.expire(nowMs, highWatermark); err != nil {
		return result, err
	}

	for more := true; more && err == nil; {
		more, err = l.renameExpired(nowMs)
	}
	return result, err
}

// prepareRetention loads the indexes that retention.ms needs, and syncs the segments that can be deleted. It does that before expire
// takes layoutMu and mu, so that appends do not wait for it.
func (l *Log) prepareRetention(nowMs, highWatermark int64) error {
	if err := l.Load(); err != nil {
		return err
	}

	list := l.segments.Load()
	old, end, err := l.deletableSegments(nowMs, highWatermark, new(RetentionResult))
	if err != nil && list == l.segments.Load() { // otherwise a segment may have been replaced while it was read
		return l.mapClosedError(err)
	}

	if len(old) == 0 {
		return nil
	}
	if synced := end <= l.recoveryPoint.Load() && !l.mustSyncSegments(); synced {
		return nil
	}
	return l.Sync()
}

// expire takes the segments that can be deleted out of the log, and leaves their files to renameExpired.
func (l *Log) expire(nowMs, highWatermark int64) (result RetentionResult, err error) {
	l.layoutMu.Lock()
	defer l.layoutMu.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()

	if err := l.checkWritableLocked(); err != nil {
		return result, err
	}
	if err := l.commitLocked(); err != nil {
		return result, err
	}

	old, end, err := l.deletableSegments(nowMs, highWatermark, &result)
	if point := l.recoveryPoint.Load(); err == nil && end > point {
		// Sync skips expired segments. If a power failure left an unsynced one below the recovery point, it would look corrupt.
		old, _, err = l.deletableSegments(nowMs, point, &result)
	}
	if err != nil || len(old) == 0 || l.blockedByPinLocked() {
		return result, err
	}

	if err := l.expireOldestLocked(len(old)); err != nil {
		return result, err
	}
	result.Deleted = old
	return result, nil
}

// deletableSegments returns the oldest segments that can be deleted, and the offset after them. If a future timestamp blocks further
// deletion, it sets result.Future. The result is reliable only while layoutMu and mu are held.
func (l *Log) deletableSegments(nowMs, highWatermark int64, result *RetentionResult) (old []OldSegment, end int64, err error) {
	cfg := l.Config()
	list := l.segmentList()
	var total int64
	for _, seg := range list {
		total += seg.size.Load()
	}

	for i, seg := range list {
		next := l.end.Load()
		if i+1 < len(list) {
			next = list[i+1].base
		}
		emptyActive := seg.size.Load() == 0 && i == len(list)-1
		if next > highWatermark || emptyActive {
			return old, end, nil
		}

		total -= seg.size.Load()
		candidate := OldSegment{BaseOffset: seg.base, Size: seg.size.Load(), Left: total}
		if err := l.checkRetention(&candidate, seg, cfg, next, nowMs); err != nil {
			return old, end, err
		}
		if candidate.Breach == NoBreach {
			// nowMs was read when the check started, and records may have been appended since.
			if candidate.LargestTimestamp > max(nowMs, l.env.Now())+cleanup.ClockSkewMs {
				result.Future = &candidate
			}
			return old, end, nil
		}

		old = append(old, candidate)
		end = next
	}
	return old, end, nil
}

// checkRetention determines whether and why seg can be deleted. next is the offset after seg.
func (l *Log) checkRetention(candidate *OldSegment, seg *segment, cfg *Config, next, nowMs int64) (err error) {
	switch {
	case next <= l.start.Load():
		candidate.Breach, candidate.Limit = StartOffsetBreach, l.start.Load()
	case !cfg.Delete, l.keepsSegments(cfg): // only the log start offset applies
	case cfg.RetentionBytes >= 0 && candidate.Left >= cfg.RetentionBytes:
		candidate.Breach, candidate.Limit = SizeBreach, cfg.RetentionBytes
	case cfg.RetentionMs < 0: // no time limit
	default:
		candidate.LargestTimestamp, candidate.ByFileTime, err = l.largestTimestamp(seg)
		if err == nil && nowMs-candidate.LargestTimestamp > cfg.RetentionMs {
			candidate.Breach, candidate.Limit = TimeBreach, cfg.RetentionMs
		}
	}
	return err
}

// largestTimestamp returns the largest timestamp in seg or, if its records have none, the
// modification time of its file. A damaged segment counts as being as old as the next intact one.
func (l *Log) largestTimestamp(seg *segment) (timestampMs int64, ofFile bool, err error) {
	index, err := l.indexesOf(seg)
	// Damage explains the error of indexesOf, so that is checked afterwards.
	if seg.damage.Load() != nil {
		list := l.segmentList()
		if i := segmentFor(list, seg.base) + 1; i < len(list) {
			return l.largestTimestamp(list[i])
		}
	}
	if err != nil {
		return 0, false, err
	}

	index.mu.Lock()
	timestampMs = index.max.timestamp
	index.mu.Unlock()
	if timestampMs >= 0 {
		return timestampMs, false, nil
	}

	info, err := l.env.FS.Stat(l.path(seg.base, logSuffix))
	if err != nil {
		return 0, true, l.storageErr("stat segment in", err)
	}
	return info.ModTime().UnixMilli(), true, nil
}

// expireOldestLocked removes the first count segments from the log. If that is all of them, it first rolls an empty segment
// to preserve the log end offset.
func (l *Log) expireOldestLocked(count int) error {
	if err := l.persistProducersLocked(count); err != nil {
		return err
	}

	list := l.segmentList()
	if count == len(list) {
		if err := l.rollLocked(l.next); err != nil {
			return err
		}
		list = l.segmentList()
	}

	if l.flush.dirDirty {
		// The new segment and snapshot must be durable before anything is deleted.
		if err := l.syncDir(); err != nil {
			return l.failLocked("sync", err)
		}
	}

	rest := append([]*segment(nil), list[count:]...)
	// The start offset advances first, then the list changes, and then the files are renamed. A read that misses a file
	// therefore sees a new list, is retried, and reports an offset out of range instead of a disk failure.
	if start := rest[0].base; start > l.start.Load() {
		if err := l.moveStartLocked(start); err != nil {
			return err
		}
	}
	l.segments.Store(&rest)
	if err := l.saveManifestLocked(); err != nil {
		return err
	}

	l.expired = append(l.expired, list[:count]...)
	// Their snapshots are renamed with them. The next roll would otherwise remove them all under mu.
	l.snapshots = slices.DeleteFunc(l.snapshots, l.isExpiredLocked)
	return nil
}

// isExpiredLocked reports whether an expired segment starts at offset.
func (l *Log) isExpiredLocked(offset int64) bool {
	i := segmentFor(l.expired, offset)
	return i >= 0 && l.expired[i].base == offset
}

// renameExpired renames the files of the oldest expired segment, and reports whether it did.
func (l *Log) renameExpired(nowMs int64) (renamed bool, err error) {
	// The lock keeps the directory from being closed or moved, and a truncation from reusing the names.
	l.layoutMu.RLock()
	defer l.layoutMu.RUnlock()

	l.mu.Lock()
	err = l.checkWritableLocked()
	expired := l.expired
	l.mu.Unlock()
	if err != nil || len(expired) == 0 {
		return false, err
	}
	if l.env.Stopping != nil && l.env.Stopping() {
		return false, nil
	}

	seg := expired[0]
	if err := l.renameDeleted(seg); err != nil {
		return false, l.fail("delete segment in", err)
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	expired[0] = nil // lets the segment be collected
	l.expired = expired[1:]
	l.scheduleRemovalLocked(seg, nowMs)
	return true, nil
}

// reclaimExpiredLocked returns the expired segments, whose files and snapshots the caller must remove.
func (l *Log) reclaimExpiredLocked() []*segment {
	expired := l.expired
	l.expired = nil
	for _, seg := range expired {
		l.snapshots = append(l.snapshots, seg.base)
	}
	slices.Sort(l.snapshots)
	return expired
}

// persistProducersLocked ensures that a durable snapshot covers the producers whose last batches are in the first count
// segments.
func (l *Log) persistProducersLocked(count int) error {
	if err := l.loadProducersLocked(); err != nil {
		return err
	}

	list := l.segmentList()
	if count == len(list) || l.lastSnapshot() < list[count].base {
		if err := l.writeSnapshotLocked(); err != nil {
			return err
		}
	}

	if err := l.syncSnapshotLocked(l.lastSnapshot()); err != nil {
		return l.failLocked("sync snapshot in", err)
	}
	return l.syncSegmentsLocked()
}

// renameDeleted renames the files of a segment that is no longer in the list, and the snapshot at its start. Readers that have them
// open are unaffected. The caller holds layoutMu.
func (l *Log) renameDeleted(seg *segment) error {
	l.closeSegment(seg)
	for i, suffix := range segmentSuffixes {
		if err := l.renameIfExists(l.path(seg.base, suffix), l.path(seg.base, suffix+deletedSuffix)); err != nil {
			return err
		}
		if i > 0 {
			continue
		}
		// Sync the rename of the log file separately, because a power failure may lose any subset of unsynced renames.
		// A missing later segment would look like a lost tail, and a segment without its transaction index would appear
		// to have no aborted transactions.
		if err := l.syncDir(); err != nil {
			return err
		}
	}

	return l.renameIfExists(l.path(seg.base, snapshotSuffix), l.path(seg.base, snapshotSuffix+deletedSuffix))
}

// scheduleRemovalLocked schedules the removal of the renamed files of seg.
func (l *Log) scheduleRemovalLocked(seg *segment, nowMs int64) {
	l.flush.dirDirty = true
	l.deletedSegments = append(l.deletedSegments, deletedSegment{base: seg.base, atMs: nowMs + l.Config().FileDeleteDelayMs})
	// If others are waiting, the owner already knows the time of the first.
	if len(l.deletedSegments) == 1 {
		l.reportDeleteDueLocked()
	}
}

// RemoveDeleted removes the files of deleted segments whose file.delete.delay.ms has elapsed. Appends continue while it
// waits for the disk.
func (l *Log) RemoveDeleted(nowMs int64) error {
	l.mu.Lock()
	due := l.takeDueLocked(nowMs)
	l.mu.Unlock()
	return l.fail("remove segment in", l.removeDeletedFiles(due))
}

// takeDueLocked returns and forgets the deleted segments whose delay has elapsed.
func (l *Log) takeDueLocked(nowMs int64) (due []deletedSegment) {
	if l.loadedState == nil {
		return nil
	}

	for len(l.deletedSegments) > 0 && l.deletedSegments[0].atMs <= nowMs {
		due = append(due, l.deletedSegments[0])
		l.deletedSegments = l.deletedSegments[1:]
	}

	if len(l.deletedSegments) == 0 {
		l.deletedSegments = nil // frees the array
	}
	l.reportDeleteDueLocked()
	return due
}

// removeDeletedFiles needs no lock: nothing reads these files, and if the directory has moved, they are removed with it.
func (l *Log) removeDeletedFiles(due []deletedSegment) error {
	for _, s := range due {
		for _, suffix := range [...]string{logSuffix, indexSuffix, timeSuffix, txnSuffix, snapshotSuffix} {
			if err := l.removeIfExists(l.path(s.base, suffix+deletedSuffix)); err != nil {
				return err
			}
		}
	}
	return nil
}

// AdvanceStartOffset raises the log start offset, as DeleteRecords requires. It never lowers it. The next
// EnforceRetention deletes the segments below the new start offset.
func (l *Log) AdvanceStartOffset(offset int64) error {
	if offset > max(l.start.Load(), l.recoveryPoint.Load()) && l.mustSyncSegments() {
		if err := l.Sync(); err != nil { // otherwise moveStartLocked syncs, and appends wait
			return err
		}
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.checkWritableLocked(); err != nil {
		return err
	}
	if err := l.commitLocked(); err != nil {
		return err
	}

	if offset > l.next {
		return fmt.Errorf("start offset %d is above the log end offset %d: %w", offset, l.next, ErrOffsetOutOfRange)
	}
	if offset <= l.start.Load() {
		return nil
	}
	return l.moveStartLocked(offset)
}

// moveStartLocked raises the log start offset, and drops the leader epochs below it.
func (l *Log) moveStartLocked(offset int64) error {
	if err := l.loadEpochsLocked(); err != nil {
		return err
	}
	if offset > l.recoveryPoint.Load() {
		if err := l.syncSegmentsLocked(); err != nil {
			return err
		}
	}

	l.start.Store(offset)
	l.truncateEpochsLocked(offset)
	l.markManifestOutdatedLocked()
	return nil
}
