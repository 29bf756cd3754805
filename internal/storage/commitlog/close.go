package commitlog

import (
	"errors"
	"io/fs"
	"math"
)

// Close closes the log; later reads and appends fail. If clean is set, the log is synced first, so that the next
// Open needs no recovery. The index files are also completed, because Kafka runs recovery on a segment that lacks them.
func (l *Log) Close(clean bool) error {
	// Compaction and Prepend check Closed under layoutMu before they create or rename a file, so they cannot touch a directory
	// whose name is reused after Close.
	l.layoutMu.Lock()
	defer l.layoutMu.Unlock()

	var err error
	if clean && l.loaded.Load() {
		_ = l.restoreActive() // commitLocked returns the error
		l.mu.Lock()
		err = l.commitLocked()
		if err == nil && !l.closed {
			err = l.writeSnapshotLocked()
		}
		// Sync acquires syncing, which precedes mu in the lock order.
		l.mu.Unlock()

		if err == nil {
			err = l.Sync()
		}
		if err == nil {
			err = l.saveManifest(true)
		}
		if errors.Is(err, ErrClosed) {
			err = nil
		}
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	if l.loadedState != nil {
		// A running Flush writes by path, and the directory name may be reused after Close.
		l.manifest.writeMu.Lock()
		defer l.manifest.writeMu.Unlock()
	}

	if l.loaded.Load() {
		// Save the values that Checkpoints returns after the log is closed.
		l.opts.recoveryPoint, l.opts.logStart = l.Checkpoints()
		if clean && err == nil && !l.closed {
			err = l.completeIndexesLocked()
		}
		if clean && err == nil && !l.closed {
			// Remove deleted segments now: the next start does not load this log, so it would not find them.
			if err = l.removeDeletedFiles(l.takeDueLocked(math.MaxInt64)); err != nil {
				err = l.failLocked("remove segment in", err)
			}
		}
	}

	l.closed = true
	l.allowCopies(false)
	l.chargeProducersLocked() // releases the log's part of the budget, now that it is closed
	l.loaded.Store(false)
	if l.loadedState != nil {
		l.staged = staged{}
	}

	// Another log may reuse the directory name, so in-flight readers must not open any more files.
	l.indexMu.Lock()
	defer l.indexMu.Unlock()
	for _, seg := range l.segmentList() {
		l.retireSegment(seg)
	}
	l.readHints.clear()
	return err
}

// mapClosedError converts the error of a read that raced with Close to ErrClosed. The files may have been renamed since,
// which is not a disk failure.
func (l *Log) mapClosedError(err error) error {
	if errors.Is(err, fs.ErrNotExist) && l.Closed() {
		return ErrClosed
	}
	return err
}

// Quiesce releases the memory and file descriptors that only an active log needs. The owner calls it on idle logs; the
// next use costs a few extra reads.
func (l *Log) Quiesce() error {
	if !l.loaded.Load() {
		return nil
	}
	// Closing the descriptor of a deleted active segment would lose its records.
	if err := l.restoreActive(); err != nil {
		return err
	}

	l.layoutMu.Lock()
	defer l.layoutMu.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.closed || l.failed != nil {
		return l.failed // nil if the log is only closed
	}
	if err := l.commitLocked(); err != nil {
		return err
	}

	l.staged = staged{}
	l.readHints.clear()
	if err := l.completeIndexesLocked(); err != nil {
		return err
	}
	for _, seg := range l.segmentList() {
		l.closeSegment(seg)
	}
	return nil
}

// completeIndexesLocked writes the index entries of every segment. Like Kafka's LogSegment.close, it includes the final
// time index entry of the active segment, even though more batches may follow.
func (l *Log) completeIndexesLocked() error {
	for _, seg := range l.segmentList() {
		index := seg.index.Load()
		if index == nil || seg.damage.Load() != nil {
			continue
		}
		if err := l.writeIndexes(seg, index, true); err != nil {
			return l.failLocked("write index in", err)
		}
		index.trim()
	}
	return nil
}
