package commitlog

import (
	"slices"
)

// swapIn replaces the source segments with the compacted segment. After a crash, finishSwaps rolls the steps back or
// forward:
//
//	.cleaned files written and synced      rolled back
//	log file renamed to .swap, synced      rolled forward from here on
//	sources removed, synced
//	log file renamed to .log, synced
//	transaction index renamed
//
// Appends continue during the swap. Readers that have a source open finish reading it. Other readers access the new
// segment through an open descriptor, so the renames do not affect them.
func (l *Log) swapIn(group []source, out *cleanedSegment) error {
	l.layoutMu.Lock()
	defer l.layoutMu.Unlock()

	// The sources were read without a lock. This is the last chance to give up, because recovery completes any .swap file.
	if err := l.checkGroupPresent(group); err != nil {
		return err
	}

	// The sources leave the manifest before their files change, so that a crash does not look like damage.
	l.mu.Lock()
	for _, src := range group {
		src.compacting = true
	}
	l.recordPurgedLocked(out.pass.purgedTo) // durable before the swap, which a crash may complete
	l.mu.Unlock()
	if err := l.saveManifest(true); err != nil {
		return err
	}

	base := group[0].base
	if err := l.renameToSwap(out); err != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.failLocked("compact", err)
	}

	seg := newSegment(base, out.size)
	seg.index.Store(out.index)
	seg.hasEmptyBatch.Store(out.hasEmptyBatch)
	seg.txnSum.Store(txnChecksum(0, encodeTxnIndex(out.aborted)))
	handle := l.env.FDs.add(out.file) // this reference keeps the file open until it has its final name
	out.file = nil                    // the cache owns the file now, so discard must not close it
	seg.log.p.Store(handle)
	defer handle.release()

	// The sources are retired before the new file takes the name of the first. A reader could otherwise reopen that name and
	// apply the old segment's positions to the new file.
	if err := l.replaceGroup(group, seg, out.pass.purgedTo); err != nil {
		return err
	}

	err := l.completeSwap(group, out)
	if err == nil {
		err = l.writeSealed(seg)
	}
	if err == nil {
		err = l.saveManifest(true)
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		return l.failLocked("compact", err)
	}
	return l.pruneSnapshotsLocked()
}

// checkGroupPresent returns an error unless the group's segments are still part of the log. They cannot be removed while
// layoutMu is held.
func (l *Log) checkGroupPresent(group []source) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return ErrClosed
	}
	if l.failed != nil {
		return l.failed
	}

	list := l.segmentList()
	at := slices.Index(list, group[0].segment)
	// The group must be followed by another segment. A truncation can have made a source the active one.
	if at < 0 || at+len(group) >= len(list) {
		return ErrSegmentsChanged
	}
	if l.blockedByPinLocked() {
		return errPinned
	}
	for i, src := range group {
		if list[at+i] != src.segment {
			return ErrSegmentsChanged
		}
	}
	return nil
}

// renameToSwap renames the output files to .swap. The log file is renamed last, because until then recovery treats all of
// them as incomplete.
func (l *Log) renameToSwap(out *cleanedSegment) error {
	base := out.group[0].base
	if out.hasTxnIndex {
		if err := l.env.FS.Rename(out.path(txnSuffix), l.path(base, txnSuffix+swapSuffix)); err != nil {
			return err
		}
	}
	if err := l.env.FS.Rename(out.path(logSuffix), l.path(base, logSuffix+swapSuffix)); err != nil {
		return err
	}
	return l.syncDir()
}

// replaceGroup replaces the group with seg in the segment list and retires the old segments, so that they cannot reopen their
// files. purged is the value of compactionPass.purgedTo.
func (l *Log) replaceGroup(group []source, seg *segment, purged int64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failed != nil {
		return l.failed
	}

	// The indexes of the source segments must no longer be loaded or written.
	l.indexMu.Lock()
	defer l.indexMu.Unlock()

	old := l.segmentList()
	at := slices.Index(old, group[0].segment)
	list := slices.Concat(old[:at], []*segment{seg}, old[at+len(group):])
	if purged > 0 {
		// The version is odd until the list has been replaced, so that ReadForReplica never returns the compacted batches with
		// the purge state from before the compaction.
		l.purgeVersion.Add(1)
		defer l.purgeVersion.Add(1)
	}
	l.segments.Store(&list)
	for _, src := range group {
		l.retireSegment(src.segment)
	}
	return nil
}

// completeSwap removes the source files and gives the .swap files their final names, as completeSwaps does after a
// crash.
func (l *Log) completeSwap(group []source, out *cleanedSegment) error {
	base := group[0].base
	for _, src := range group {
		for _, suffix := range segmentSuffixes {
			if err := l.removeIfExists(l.path(src.base, suffix)); err != nil {
				return err
			}
		}
	}

	// Only the .swap name tells recovery to remove the sources, so their removal must be durable before that name disappears.
	if err := l.syncDir(); err != nil {
		return err
	}
	if err := l.env.FS.Rename(l.path(base, logSuffix+swapSuffix), l.path(base, logSuffix)); err != nil {
		return err
	}

	// While the log file is still a .swap, recovery would remove a transaction index under its final name as that of a source.
	if err := l.syncDir(); err != nil || !out.hasTxnIndex {
		return err
	}

	if err := l.env.FS.Rename(l.path(base, txnSuffix+swapSuffix), l.path(base, txnSuffix)); err != nil {
		return err
	}
	return l.syncDir()
}

// writeSealed writes the indexes of a new sealed segment. They are not synced, because missing entries are rebuilt from
// the batches.
func (l *Log) writeSealed(seg *segment) error {
	l.indexMu.Lock()
	defer l.indexMu.Unlock()
	index := seg.index.Load()
	if err := l.writeIndexes(seg, index, true); err != nil {
		return err
	}
	index.trim()
	return nil
}
