package commitlog

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/batch"
	"github.com/brolga-io/brolga/internal/vfs"
)

// loadCleanLocked loads a log that was closed cleanly. It checks only the end: the batches
// after the last index entry must lead to the recovery point and to the end of the file, and
// the last one must be intact. A log that ends elsewhere was changed since, and is recovered
// as after a crash.
func (l *Log) loadCleanLocked() error {
	list := l.segmentList()
	if len(list) == 0 {
		return l.loadEmptyLocked()
	}
	last := list[len(list)-1]
	ix, end, err := l.loadIndexes(last, last.size.Load())
	if point := l.opts.recoveryPoint; errors.Is(err, ErrCorrupt) && point != Unknown || err == nil && point > end {
		return l.recoverLocked()
	}
	if err != nil {
		return err
	}
	if err := l.checkLastBatch(last, ix); err != nil {
		return err
	}
	last.ix.Store(ix)
	if start := l.opts.logStart; start > end {
		return l.startOverLocked(start)
	}
	l.publishLoadedLocked(end, end)
	return nil
}

// checkLastBatch checks the CRC of a segment's last batch.
func (l *Log) checkLastBatch(s *segment, ix *indexes) error {
	h, err := l.openLog(s)
	if err != nil {
		return l.storage("open segment in", err)
	}
	defer h.release()
	size, at, base := s.size.Load(), int64(-1), s.base
	_, err = l.eachHeader(s, h.f, int64(ix.offsets.last.pos), size, func(b *batch.Header, pos int64) { at, base = pos, b.BaseOffset })
	if err != nil || at < 0 {
		return err
	}
	raw := make([]byte, size-at)
	if err := vfs.ReadFull(h.f, raw, at); err != nil {
		return l.storage("read segment in", err)
	}
	if !batch.CheckCRC(raw) {
		return l.corrupt(s, at, base, "CRC mismatch in the last batch of a log that was closed orderly")
	}
	return nil
}

// publishLoadedLocked publishes the result of loading.
func (l *Log) publishLoadedLocked(end, recoveryPoint int64) {
	l.publishLoadedFromLocked(max(l.opts.logStart, 0), end, recoveryPoint)
}

// publishLoadedFromLocked does the same for a log that begins at start. Until a log is loaded, its
// options must not change: Checkpoints reads them.
func (l *Log) publishLoadedFromLocked(start, end, recoveryPoint int64) {
	list := l.segmentList()
	var tail *segment
	var size int64
	if len(list) > 0 {
		start = max(start, list[0].base)
		tail = list[len(list)-1]
		size = tail.size.Load()
	}
	l.start.Store(start)
	l.epochs.truncateStart(start)
	l.next = end
	l.notePurgedLocked(end)
	l.recoveryPoint.Store(min(recoveryPoint, end))
	l.publish(end, tail, size)
}

// loadEmptyLocked handles a directory without segments: the log never had any, or has lost all
// of them.
func (l *Log) loadEmptyLocked() error {
	start := max(l.opts.logStart, 0)
	if point := l.opts.recoveryPoint; point > start {
		if !l.opts.salvage {
			return fmt.Errorf("%w: %w", &CorruptError{File: l.Dir(), Offset: start, Reason: "no segment"}, ErrNoSegments)
		}
		l.damage.LostFrom, l.damage.LostTo = start, point
		start = point // offsets must never be reused
	}
	return l.startOverLocked(start)
}

// startOverLocked makes the log empty at offset start. The segment with that name is created
// by the first append, unless offsets before it were used.
func (l *Log) startOverLocked(start int64) error {
	if err := l.dropSegmentsLocked(0); err != nil {
		return err
	}
	if err := l.dropSnapshotsLocked(func(int64) bool { return true }); err != nil {
		return err
	}
	l.epochs = epochCache{loaded: true, dirty: true, onDisk: true}
	l.producers = newProducers(l.env.maxProducers())
	l.noteTxnStateLocked()
	if l.loaded.Load() {
		l.opts.logStart = start
	}
	l.publishLoadedFromLocked(start, start, start)
	if start == 0 {
		return nil
	}
	_, err := l.createSegmentLocked(start)
	return err
}
