package commitlog

import (
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// DurableEnd returns the offset below which all records survive a power failure, because they have been synced either in the
// log or in its owner's journal. It is at least RecoveryPoint.
func (l *Log) DurableEnd() int64 {
	if l.Load() != nil {
		return Unknown
	}
	return l.durableEnd()
}

func (l *Log) durableEnd() int64 { return max(l.recoveryPoint.Load(), l.journaled.Load()) }

// Tail identifies the batches of a log from offset From, its durable end, to the exclusive offset End.
type Tail struct {
	From, End int64
	// Unwritten is the number of bytes that the log has committed since the last Sync or StartWriteback.
	Unwritten int64

	truncations int32 // Log.truncations when the batches were copied
	batches     Slice // valid only during CopyTail
}

// Len returns the size of the batches in bytes.
func (t *Tail) Len() int { return t.batches.Len() }

// CopyTo fills dst with the batches. It returns false if they cannot be read, or if they follow a gap, which a replay would take for
// lost records.
func (t *Tail) CopyTo(dst []byte) bool {
	if t.batches.CopyTo(dst) != nil {
		return false
	}
	header, err := batch.ParseHeader(dst)
	return err == nil && header.BaseOffset == t.From
}

// CopyTail passes the batches above DurableEnd to add, which copies them to a journal. add is ordered with Env.Truncating, and is not
// called if there are no such batches. Once the copy is durable, the caller passes the result to MarkJournaled. Neither call waits for
// another operation of the log.
//
// If ok is false, the caller must use Sync instead. That is the case if the batches span segments, if the log IsNew or is being
// truncated, or if add returns false.
func (l *Log) CopyTail(add func(Tail) bool) (tail Tail, ok bool) {
	l.journalMu.Lock()
	ok = l.loaded.Load() && !l.noCopies && !l.IsNew()
	tail = Tail{From: l.durableEnd(), End: l.end.Load(), Unwritten: l.unwritten.Load(), truncations: l.truncations.Load()}
	l.journalMu.Unlock()
	if !ok || tail.From == tail.End {
		return tail, ok
	}

	// Read may acquire mu to repair an index.
	slice, err := l.Read(tail.From, maxSegmentBytes, tail.End, true)
	defer slice.Release()
	if err != nil || slice.NextOffset != tail.End {
		return tail, false
	}
	tail.batches = slice

	l.journalMu.Lock()
	defer l.journalMu.Unlock()
	return tail, l.hasTail(tail) && add(tail)
}

// hasTail reports whether the log is still in use, and no truncation has begun since CopyTail found t. The caller holds journalMu.
func (l *Log) hasTail(t Tail) bool { return !l.noCopies && l.truncations.Load() == t.truncations }

// allowCopies sets whether CopyTail and MarkJournaled succeed. It waits for a running call of either.
func (l *Log) allowCopies(allowed bool) {
	l.journalMu.Lock()
	defer l.journalMu.Unlock()
	l.noCopies = !allowed
}

// IsNew reports whether a power failure could lose the log's directory or its topic ID. A journal cannot restore those.
func (l *Log) IsNew() bool { return l.isNew.Load() }

// SyncIdentity makes the directory and the topic ID of the log durable, but no records. Its three syncs do not depend on each
// other, and run on the given number of goroutines. An error fails the log.
func (l *Log) SyncIdentity(threads int) error {
	if err := l.Load(); err != nil {
		return err
	}
	l.acquireSync() // a move to another data directory waits for it
	defer l.releaseSync()

	syncs := []func() error{
		l.syncPartitionMetadata,
		l.syncDir,
		func() error { return l.env.FS.SyncDir(filepath.Dir(l.Dir())) },
	}
	err := sched.Scheduler{}.Parallel(len(syncs), threads, func(i int) error { return syncs[i]() })

	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.closed:
		return ErrClosed // the partition may have been deleted, which renames its directory
	case err != nil:
		return l.failLocked("sync", err)
	}
	l.isNew.Store(false)
	return l.failed
}

// MarkJournaled advances DurableEnd to the end of a tail. It returns false, and does nothing, if the log has been truncated, has failed or
// was closed since CopyTail.
func (l *Log) MarkJournaled(t Tail) bool {
	l.journalMu.Lock()
	defer l.journalMu.Unlock()
	if !l.hasTail(t) {
		return false
	}
	l.journaled.Store(max(l.journaled.Load(), t.End))
	return true
}

// StartWriteback starts writing the active segment to the disk, so that the next Sync has little left to do.
func (l *Log) StartWriteback() {
	_, active, _ := l.tail()
	if active == nil {
		return
	}

	l.unwritten.Store(0)
	if handle, err := l.openLog(active); err == nil { // otherwise Sync reports it
		vfs.StartWriteback(handle.file)
		handle.release()
	}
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
