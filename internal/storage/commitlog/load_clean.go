package commitlog

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// loadCleanLocked loads a log that was closed cleanly. It checks only the tail: the batches after the last index entry
// must reach both the recovery point and the end of the file, and the last batch must be intact. A log that ends
// elsewhere was modified after it was closed, and is recovered as if after a crash.
func (l *Log) loadCleanLocked() error {
	list := l.segmentList()
	if len(list) == 0 {
		return l.loadEmptyLocked()
	}

	last := list[len(list)-1]
	index, end, err := l.loadIndexes(last, last.size.Load())
	point := l.flushedLocked()
	lacksFlushed := err == nil && point > end
	// Recovery reports where flushed data is missing or damaged, or salvages the log.
	if lacksFlushed || (errors.Is(err, ErrCorrupt) && point != Unknown) {
		return l.recoverLocked()
	}
	if err != nil {
		return err
	}

	// A clean close checkpoints the log end offset as the recovery point, so a longer log has been changed since.
	pointIsLogEnd := l.env.VerifyFiles && !l.opts.adopt && l.opts.recoveryPoint != Unknown
	if pointIsLogEnd && end > l.opts.recoveryPoint {
		return l.recoverLocked()
	}
	if err := l.checkLastBatch(last, index); err != nil {
		return err
	}

	last.index.Store(index)
	if start := l.savedStartLocked(); start > end {
		return l.resetLocked(start) // all records are below the log start offset
	}
	l.publishLoadedLocked(end, end)
	return nil
}

// checkLastBatch checks the CRC of a segment's last batch.
func (l *Log) checkLastBatch(seg *segment, index *indexes) error {
	handle, err := l.openLog(seg)
	if err != nil {
		return l.storageErr("open segment in", err)
	}
	defer handle.release()

	size := seg.size.Load()
	at, base := int64(-1), seg.base // the position and offset of the last batch
	_, err = l.eachHeader(seg, handle.file, int64(index.offsets.last.pos), size, func(header *batch.Header, pos int64) {
		at, base = pos, header.BaseOffset
	})
	if err != nil || at < 0 {
		return err
	}

	raw := make([]byte, size-at)
	if err := vfs.ReadFull(handle.file, raw, at); err != nil {
		return l.storageErr("read segment in", err)
	}
	if !batch.CheckCRC(raw) {
		return l.corruptErr(seg, at, base, "CRC mismatch in the last batch of a cleanly closed log")
	}
	return nil
}

// publishLoadedLocked sets the log's offsets after loading and makes its contents visible to readers.
func (l *Log) publishLoadedLocked(end, recoveryPoint int64) {
	l.publishLoadedFromLocked(l.savedStartLocked(), end, recoveryPoint)
}

// publishLoadedFromLocked is like publishLoadedLocked, with an explicit start offset. The offset is a parameter because
// l.opts must not change until the log is loaded: Checkpoints reads it without a lock.
func (l *Log) publishLoadedFromLocked(start, end, recoveryPoint int64) {
	list := l.segmentList()
	var tail *segment
	var size int64
	if len(list) > 0 {
		if l.tier == nil {
			start = max(start, list[0].base)
		}
		tail = list[len(list)-1]
		size = tail.size.Load()
	}

	l.start.Store(start)
	l.epochs.truncateStart(start)
	if l.env.VerifyFiles {
		l.epochs.unchecked = end
	}

	l.next = end
	l.recoveryPoint.Store(min(recoveryPoint, end))
	l.publish(end, tail, size)
}

// loadEmptyLocked loads a directory without segments. The log either never had any or has lost them all.
func (l *Log) loadEmptyLocked() error {
	start := l.savedStartLocked()
	if point := l.flushedLocked(); point > start {
		if !l.opts.salvage {
			missing := &CorruptError{File: l.Dir(), Offset: start, End: point, Reason: "no segment files found"}
			return fmt.Errorf("%w: %w", missing, ErrNoSegments)
		}
		l.recovery.LostFrom, l.recovery.LostTo = start, point
		if err := l.keepMissingLocked(start, point); err != nil {
			return err
		}
		// An untiered log restarts at its old start offset. As a leader, it would make its followers adopt a higher one.
		if l.tier != nil {
			start = point // offsets must never be reused
		}
	}

	return l.resetLocked(start)
}

// resetLocked resets the log to an empty log at offset start. If start is 0, creating the segment is deferred to
// the first append.
func (l *Log) resetLocked(start int64) error {
	if err := l.dropSegmentsLocked(0); err != nil {
		return err
	}
	if err := l.dropSnapshotsLocked(func(int64) bool { return true }); err != nil {
		return err
	}

	// A checkpoint file may exist, so the next Sync must overwrite it even if there are no epochs.
	l.epochs = epochCache{loaded: true, dirty: true, onDisk: true}
	l.producers = newProducers(l.env.maxProducers())
	l.updateTxnStateLocked()
	if l.loaded.Load() {
		l.opts.logStart = start
	}

	logStart := start
	if l.tier != nil {
		logStart = min(start, l.savedStartLocked()) // the loss of local segments does not delete remote records
	}
	l.publishLoadedFromLocked(logStart, start, start)

	if start == 0 {
		return nil
	}
	_, err := l.createSegmentLocked(start)
	return err
}
