package commitlog

import (
	"errors"
	"runtime"
)

// Compaction purges a tombstone or a transaction marker after delete.retention.ms. A copy of the log
// that has the deleted record or the transaction's records, but not yet the tombstone or marker, can
// then no longer be continued: it would keep those records forever.

// ErrGap means that offsets are missing from fetched batches where the leader may have purged a
// tombstone or marker.
var ErrGap = errors.New("the fetched batches may lack a purged tombstone or transaction marker")

// Purges describes what compaction may have purged from a log.
type Purges struct {
	// End is an exclusive upper bound of the purged offsets. It is not stored: after a restart it is the
	// end of the log.
	End int64
	// Version changes with every purge of this process, and is not negative. Two reads with the same
	// version have no purge between them.
	Version int32
}

// ReadForReplica is Read for a follower. It also returns the purges at the time of the read.
func (l *Log) ReadForReplica(offset int64, maxBytes int, maxOffset int64, minOneBatch bool) (Slice, Purges, error) {
	for {
		version := l.purgeVersion.Load()
		s, err := l.Read(offset, maxBytes, maxOffset, minOneBatch)
		end := l.purgedTo.Load()
		if err != nil || version%2 == 0 && version == l.purgeVersion.Load() {
			return s, Purges{End: end, Version: int32(version / 2)}, err
		}
		s.Release()
		runtime.Gosched()
	}
}

// notePurgedLocked raises Purges.End.
func (l *Log) notePurgedLocked(end int64) { l.purgedTo.Store(max(l.purgedTo.Load(), end)) }
