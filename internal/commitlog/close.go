package commitlog

import (
	"errors"
	"io/fs"
	"math"
)

// Close closes the log; every later call returns ErrClosed. With clean, everything is synced
// first, so that the next Open finds the end of the log without reading batches. The index
// files are completed too, because a Kafka that opens the directory takes a segment without
// them for a crashed one.
func (l *Log) Close(clean bool) error {
	l.layoutMu.Lock()
	defer l.layoutMu.Unlock()
	var err error
	if clean && l.loaded.Load() {
		l.mu.Lock()
		err = l.commitLocked()
		if err == nil && !l.closed {
			err = l.writeSnapshotLocked()
		}
		l.mu.Unlock()
		if err == nil {
			err = l.Sync()
		}
		if errors.Is(err, ErrClosed) {
			err = nil
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.loaded.Load() {
		// What Checkpoints returns from now on.
		l.opts.recoveryPoint, l.opts.logStart, _ = l.Checkpoints()
		if clean && err == nil && !l.closed {
			err = l.completeIndexesLocked()
		}
		if clean && err == nil && !l.closed {
			// The next start does not load this log and would not find them.
			err = l.removeDeletedLocked(math.MaxInt64)
		}
	}
	l.closed = true
	l.loaded.Store(false)
	if l.inUse != nil {
		l.staged = staged{}
	}
	// Another log may take the directory's name, so running readers must not open files any more.
	l.indexMu.Lock()
	defer l.indexMu.Unlock()
	for _, s := range l.segmentList() {
		l.retireSegment(s)
	}
	l.seen.clear()
	return err
}

// unlessClosed returns ErrClosed instead of an error of a reader that Close has overtaken. The files may
// have been renamed since, which is no failure of the disk.
func (l *Log) unlessClosed(err error) error {
	if errors.Is(err, fs.ErrNotExist) && l.Closed() {
		return ErrClosed
	}
	return err
}

// Quiesce releases the memory and descriptors that only a busy log needs. The owner calls it
// for idle logs; the next use costs a few more reads.
func (l *Log) Quiesce() error {
	if !l.loaded.Load() {
		return nil
	}
	l.layoutMu.Lock()
	defer l.layoutMu.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed || l.failed != nil {
		return l.failed
	}
	if err := l.commitLocked(); err != nil {
		return err
	}
	l.staged = staged{}
	l.seen.clear()
	if err := l.completeIndexesLocked(); err != nil {
		return err
	}
	for _, s := range l.segmentList() {
		l.closeSegment(s)
	}
	return nil
}

// completeIndexesLocked writes the index entries of every segment, including the last time
// entry of the active one, which more batches may follow (as Kafka's LogSegment.close does).
func (l *Log) completeIndexesLocked() error {
	for _, s := range l.segmentList() {
		ix := s.ix.Load()
		if ix == nil {
			continue
		}
		if err := l.writeIndexes(s, ix, true); err != nil {
			return l.failLocked("write index in", err)
		}
		ix.trim()
	}
	return nil
}
