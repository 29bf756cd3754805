package commitlog

// rollLocked commits the staged batches to the active segment and then starts a new one at base.
func (l *Log) rollLocked(base int64) error {
	// The staged batches are already indexed at positions in the old segment, and the snapshot below includes them.
	if err := l.commitLocked(); err != nil {
		return err
	}

	if len(l.segmentList()) > 0 {
		old, err := l.activeLocked()
		if err != nil {
			return err
		}
		if old.base == base && old.size.Load() == 0 {
			return nil // the active segment is already the one that is wanted
		}
		if err := l.sealLocked(old); err != nil {
			return err
		}
	}

	// A snapshot at each segment boundary lets a truncation or an eviction find the producer state there.
	if err := l.loadProducersLocked(); err != nil {
		return err
	}
	if err := l.writeSnapshotLocked(); err != nil {
		return err
	}

	if err := l.syncDirEntriesLocked(); err != nil {
		return err
	}
	if _, err := l.createSegmentLocked(base); err != nil {
		return err
	}

	l.markManifestOutdatedLocked()
	if l.env.Rolled != nil && (l.Config().Compact || l.Config().Remote) {
		l.env.Rolled(l)
	}
	return nil
}

// syncDirEntriesLocked syncs the directory entries of the existing segments before a new one is created. If a power failure
// lost the first segment, it would look as if retention had deleted it, and as leader this broker would make its
// followers delete their copies.
func (l *Log) syncDirEntriesLocked() error {
	if len(l.segmentList()) == 0 || l.flush.segmentsDurable == l.flush.segmentsCreated {
		return nil
	}
	if err := l.syncDir(); err != nil {
		return l.failLocked("sync", err)
	}
	return nil
}

// sealLocked completes the index files of a segment that will receive no more batches.
func (l *Log) sealLocked(seg *segment) error {
	index := seg.index.Load()
	if err := l.writeIndexes(seg, index, true); err != nil {
		return l.failLocked("write index in", err)
	}
	index.trim()
	return nil
}

// trim releases memory that only an active segment needs.
func (ix *indexes) trim() {
	ix.mu.Lock()
	defer ix.mu.Unlock()
	if len(ix.offsets.pending) == 0 {
		ix.offsets.pending = nil
	}
	if len(ix.times.pending) == 0 {
		ix.times.pending = nil
	}
}
