package commitlog

import (
	"errors"
	"io"
	"io/fs"
	"math"
	"slices"
)

// noTruncation means that nothing was truncated since the last compaction.
const noTruncation = math.MaxInt64

// recordTruncation records a truncation to offset, so that readers, syncs and compactions can detect it. The caller must
// hold mu.
func (l *Log) recordTruncation(offset int64) {
	l.truncations.Add(1)
	l.truncatePinsLocked(offset)
	l.truncatedTo.Store(min(l.truncatedTo.Load(), offset))
}

// TruncateTo removes every batch that contains or follows offset. The log then ends after the last remaining batch.
// That can be below offset if offset is inside a batch or a compaction gap, because an end offset that is not backed by
// a batch would not survive a restart. (Kafka's UnifiedLog.truncateTo keeps such an end offset until the restart.) If
// offset is at or above the log end offset, TruncateTo removes only an epoch that starts at the log end. A tiered log
// that is truncated below its local start offset restarts at its log start offset.
func (l *Log) TruncateTo(offset int64) error {
	l.layoutMu.Lock()
	defer l.layoutMu.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()

	if err := l.checkWritableLocked(); err != nil {
		return err
	}
	return l.truncateToLocked(offset)
}

// truncateToLocked implements TruncateTo. The caller also holds layoutMu.
func (l *Log) truncateToLocked(offset int64) error {
	if err := l.commitLocked(); err != nil {
		return err
	}

	if offset < l.next && offset <= l.start.Load() {
		return l.truncateFullyLocked(offset)
	}
	if offset < l.localStart() {
		return l.truncateFullyLocked(l.start.Load()) // the producer state at offset was evicted
	}

	if err := l.loadEpochsLocked(); err != nil {
		return err
	}
	if offset >= l.next {
		// The newest epoch may start at the log end offset and contain no batches.
		l.epochs.truncateEnd(l.next)
		return nil
	}

	list := l.segmentList()
	i := segmentFor(list, offset)
	seg := list[i]
	pos, end, err := l.truncationPoint(seg, offset)
	if err != nil {
		return err
	}

	if start := l.start.Load(); end <= start {
		return l.truncateFullyLocked(start) // the first batch started below the log start offset
	}
	return l.truncateAtLocked(list, i, pos, end)
}

// truncationPoint returns the position of the first batch in seg that contains or follows offset, and the log end offset
// after truncating there.
func (l *Log) truncationPoint(seg *segment, offset int64) (pos, end int64, err error) {
	handle, err := l.openLog(seg)
	if err != nil {
		return 0, 0, l.storageErr("open segment in", err)
	}
	defer handle.release()

	found, err := l.search(seg, handle.file, offset, seg.size.Load())
	if err != nil {
		return 0, 0, err
	}
	pos = found.pos

	// The new end offset is that of the preceding batch, which can be followed by a gap.
	from, err := l.indexedPosition(seg, offset-1)
	if err != nil {
		return 0, 0, err
	}
	end, err = endBefore(seg, handle.file, from, pos)
	if errors.Is(err, errBadHeader) || from >= pos {
		end, err = endBefore(seg, handle.file, 0, pos) // the index is invalid
	}

	if errors.Is(err, errBadHeader) {
		return 0, 0, l.corruptErr(seg, pos, end, "invalid batch header")
	}
	return pos, end, l.storageErr("read segment in", err)
}

// endBefore returns the end offset of the batches of seg between the batch boundaries from and pos.
func endBefore(seg *segment, r io.ReaderAt, from, pos int64) (int64, error) {
	scanner := newHeaderScanner(r, from, pos)
	defer scanner.free()
	end := seg.base
	for {
		header, err := scanner.next()
		if errors.Is(err, io.EOF) {
			return end, nil
		}
		if err != nil {
			return end, err
		}
		end = header.NextOffset()
	}
}

// truncateAtLocked truncates segment i at position pos and removes all later segments. end is the resulting log end
// offset.
func (l *Log) truncateAtLocked(list []*segment, i int, pos, end int64) error {
	if err := l.lowerRecoveryPointLocked(end); err != nil {
		return err
	}

	old := list[i]
	seg := old.successor(pos)
	keep := make([]*segment, 0, i+1)
	keep = append(keep, list[:i]...)
	keep = append(keep, seg)

	// Readers do not hold mu, so the truncation is announced before any file changes. A reader that then sees missing or
	// overwritten bytes also sees old.truncation or the new count, and does not report corruption.
	old.truncation.Store(&segmentTruncation{pos: pos, next: seg})
	l.recordTruncation(end)
	l.segments.Store(&keep)
	l.next = end
	l.publish(end, seg, pos)
	l.readHints.clear()
	l.closeSegment(old)

	if err := l.saveManifestLocked(); err != nil {
		return err
	}
	if err := l.removeSegments(list[i+1:]); err != nil {
		return l.failLocked("remove segment in", err)
	}
	if err := l.truncateFile(seg, pos); err != nil {
		return l.failLocked("truncate", err)
	}

	// A reader may be loading the indexes of seg, which is already published.
	l.indexMu.Lock()
	err := l.keepIndexes(seg, pos)
	l.indexMu.Unlock()
	if err != nil {
		return l.failLocked("truncate indexes in", err)
	}
	return l.afterTruncateLocked(seg, end)
}

// afterTruncateLocked updates all derived state after a truncation to offset end.
func (l *Log) afterTruncateLocked(seg *segment, end int64) error {
	l.epochs.truncateEnd(end)
	if err := l.dropSnapshotsLocked(func(off int64) bool { return off > end }); err != nil {
		return l.failLocked("remove snapshot in", err)
	}

	l.producers, l.unreplicatedTxns = nil, nil // loaded again on demand, from the remaining snapshots and batches
	l.updateTxnStateLocked()
	if err := l.truncateTxnIndex(seg, end); err != nil {
		return l.failLocked("truncate transaction index in", err)
	}

	// The removals must be durable before mu is released and the offsets are reused. Recovery would trust a snapshot of the
	// old records if it reappeared.
	if err := l.syncDir(); err != nil {
		return l.failLocked("sync", err)
	}
	l.allowCopies(true)
	return nil
}

// removeSegments removes the files of truncated segments, newest first, so that a crash leaves no gap. The caller holds mu.
func (l *Log) removeSegments(list []*segment) error {
	for _, seg := range slices.Backward(list) {
		l.closeSegment(seg)
		// Unlinking a file takes time in proportion to its size, so a log that is in use leaves that to RemoveDeleted.
		if l.loaded.Load() {
			if err := l.renameIfExists(l.path(seg.base, logSuffix), l.path(seg.base, logSuffix+deletedSuffix)); err != nil {
				return err
			}
			l.scheduleRemovalLocked(seg, l.env.Now())
		}
		for _, suffix := range segmentSuffixes {
			if err := l.removeIfExists(l.path(seg.base, suffix)); err != nil {
				return err
			}
		}
		l.flush.dirDirty = true
	}
	return nil
}

// TruncateFullyAndStartAt removes all batches and starts the log again at offset. A tiered log restarts at its log start
// offset if that is lower, so that no remote records are deleted.
func (l *Log) TruncateFullyAndStartAt(offset int64) error {
	l.layoutMu.Lock()
	defer l.layoutMu.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()

	if err := l.checkWritableLocked(); err != nil {
		return err
	}
	if l.tier != nil {
		offset = min(offset, l.start.Load())
	}
	return l.restartLocked(LogStart{Offset: offset, Epoch: -1})
}

// restartLocked is like truncateFullyLocked, for a log whose deleted records may be from another history too.
func (l *Log) restartLocked(start LogStart) error {
	l.knownStart = start
	return l.truncateFullyLocked(start.Offset)
}

// truncateFullyLocked empties the log and restarts it at offset. It creates and syncs the new segment before removing
// the old ones, because a directory without segments does not record the log start offset.
func (l *Log) truncateFullyLocked(offset int64) error {
	if err := l.commitLocked(); err != nil {
		return err
	}

	list := slices.Concat(l.reclaimExpiredLocked(), l.segmentList())
	from := offset
	if len(list) > 0 {
		from = min(from, list[0].base) // segments that survive a crash are verified again
	}

	if err := l.lowerRecoveryPointLocked(from); err != nil {
		return err
	}
	if err := l.lowerTieredMarkerLocked(offset); err != nil {
		return err
	}
	if err := l.removeIfExists(l.join(evictedBatchesName)); err != nil {
		return l.failLocked("remove the evicted batches in", err)
	}

	// Until the new segment exists, a lower start offset would look like the loss of the oldest segments.
	oldStart := l.start.Load()
	interim := &manifest{start: max(oldStart, offset), tail: max(l.activeBase(), offset)}
	interim.history = &history{purgedTo: l.purgedTo.Load(), startEpoch: -1}
	if err := l.writeManifestLocked(interim); err != nil {
		return err
	}

	none := []*segment{}
	l.recordTruncation(offset)
	l.truncatePinsLocked(-1) // the records below offset disappear too
	l.segments.Store(&none)
	l.next = offset
	l.start.Store(offset)
	l.publish(offset, nil, 0)
	l.readHints.clear()

	seg, err := l.replaceSegmentsLocked(list, offset)
	if err != nil {
		return err
	}

	// A checkpoint file may exist, so the next Sync must overwrite it even if there are no epochs.
	l.epochs = epochCache{loaded: true, dirty: true, onDisk: true}
	if err := l.dropSnapshotsLocked(func(int64) bool { return true }); err != nil {
		return l.failLocked("remove snapshot in", err)
	}
	if err := l.afterTruncateLocked(seg, offset); err != nil {
		return err
	}
	l.producers = newProducers(l.env.maxProducers())
	l.updateTxnStateLocked()

	// The owner may checkpoint this value at any moment, so it is raised only after the new segment is durable.
	l.recoveryPoint.Store(offset)
	if offset < oldStart {
		return l.saveLowerStartLocked()
	}
	return l.saveManifestLocked()
}

// replaceSegmentsLocked replaces all segments by an empty one that begins at offset.
func (l *Log) replaceSegmentsLocked(list []*segment, offset int64) (*segment, error) {
	others := make([]*segment, 0, len(list))
	for _, seg := range list {
		if seg.base != offset {
			others = append(others, seg)
			continue
		}

		// The new segment reuses this file, so slices of it must notice that it was emptied.
		seg.truncation.Store(&segmentTruncation{})
		if err := l.truncateFile(seg, 0); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, l.failLocked("truncate", err)
		}
		l.closeSegment(seg)
	}

	seg, err := l.createSegmentLocked(offset)
	if err != nil {
		return nil, err
	}
	if err := l.syncDir(); err != nil {
		return nil, l.failLocked("sync", err)
	}
	if err := l.removeSegments(others); err != nil {
		return nil, l.failLocked("remove segment in", err)
	}
	return seg, nil
}
