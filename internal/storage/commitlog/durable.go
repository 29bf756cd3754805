package commitlog

import (
	"github.com/brolga-io/brolga/internal/model/batch"
)

// DurableEnd returns the offset below which all records survive a power failure, because they have been synced either in the
// log or in its owner's journal. It is at least RecoveryPoint.
func (l *Log) DurableEnd() int64 {
	if l.Load() != nil {
		return Unknown
	}
	return max(l.recoveryPoint.Load(), l.journaled.Load())
}

// Tail identifies the batches of a log from offset From, its durable end, to the exclusive offset End.
type Tail struct {
	From, End   int64
	truncations int // flushState.truncations when the batches were copied
}

// CopyTail reads the batches above DurableEnd into buf and passes them to add, which copies them to a journal. add is called with
// the log locked, which orders it with Env.Truncating, and not at all if there are no such batches. Once the copy is durable, the
// caller passes the result to MarkJournaled.
//
// If ok is false, the caller must use Sync instead. That is the case if the batches do not fit in buf, span segments, follow a gap
// or cannot be read, if the log's directory and topic ID are not durable yet, or if add returns false.
func (l *Log) CopyTail(buf []byte, add func(tail Tail, batches []byte) bool) (tail Tail, ok bool) {
	l.mu.Lock()
	ok = l.loaded.Load() && l.failed == nil && !l.flush.parentDirty && !l.flush.parentSyncing
	if ok {
		tail = Tail{From: l.DurableEnd(), End: l.end.Load(), truncations: l.flush.truncations}
	}
	l.mu.Unlock()
	if !ok || tail.From == tail.End {
		return tail, ok
	}

	// Read may acquire mu to repair an index.
	slice, err := l.Read(tail.From, maxSegmentBytes, tail.End, true)
	defer slice.Release()
	if err != nil || slice.NextOffset != tail.End || slice.Len() > len(buf) {
		return tail, false
	}
	if slice.CopyTo(buf) != nil {
		return tail, false
	}

	batches := buf[:slice.Len()]
	if header, err := batch.ParseHeader(batches); err != nil || header.BaseOffset != tail.From {
		return tail, false
	}

	// mu was not held during the read. After a truncation, the copy would bring back removed batches.
	l.mu.Lock()
	defer l.mu.Unlock()
	return tail, !l.closed && l.flush.truncations == tail.truncations && add(tail, batches)
}

// MarkJournaled advances DurableEnd to the end of a tail. It returns false, and does nothing, if the log has been truncated since
// CopyTail.
func (l *Log) MarkJournaled(t Tail) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.loadedState == nil || l.flush.truncations != t.truncations {
		return false
	}
	l.journaled.Store(max(l.journaled.Load(), t.End))
	return true
}

// isJournaled reports, during recovery, whether the journal has the batch at offset.
func (l *Log) isJournaled(offset int64) bool {
	return l.opts.journaled != nil && l.opts.journaled(offset)
}

// syncSegmentsLocked syncs the batches above the recovery point of a log that uses a journal. It is called before old records are
// deleted: recovery precedes the journal's replay, and would discard the producer state of those records if the log ended below its
// start offset or its last snapshot.
func (l *Log) syncSegmentsLocked() error {
	if !l.mustSyncSegments() {
		return nil
	}

	// A job takes only a few segments; see maxSyncFiles.
	for point := l.recoveryPoint.Load(); ; {
		job := &syncJob{l: l}
		if err := l.collectDirtyLocked(job, point); err != nil {
			job.release()
			return l.failLocked("sync", err)
		}

		job.syncDir = !job.partial && l.flush.segmentsDurable != l.flush.segmentsCreated
		if err := job.run(); err != nil {
			return l.failLocked("sync", err)
		}
		if !job.partial {
			return nil
		}
		point = job.end
	}
}

// mustSyncSegments reports whether syncSegmentsLocked has anything to do.
func (l *Log) mustSyncSegments() bool {
	// journaled is 0 unless the log has used a journal.
	return l.journaled.Load() != 0 && l.end.Load() != l.recoveryPoint.Load()
}
