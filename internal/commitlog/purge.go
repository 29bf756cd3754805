package commitlog

import (
	"errors"
	"math"
	"runtime"
)

// Compaction purges tombstones and transaction markers after delete.retention.ms. A replica that has the deleted record
// or the transaction's records, but has not yet fetched the tombstone or marker, can then no longer resume replication
// safely, because it would retain those records forever.

// ErrGap indicates a gap in the fetched batches in a range where the leader may have purged a tombstone or marker.
var ErrGap = errors.New("fetched batches may be missing a purged tombstone or transaction marker")

// PurgeState describes the offsets that compaction may have purged from a log.
type PurgeState struct {
	// End is an exclusive upper bound on the purged offsets. It is 0 if nothing has ever been purged. The manifest
	// stores it before a purge changes any segment.
	End int64
	// Version is a non-negative counter that changes with every purge since the process started. If two reads return
	// the same version, no purge happened between them.
	Version int32
}

// ReadForReplica is like Read, but also returns the purge state at the time of the read. It serves follower fetches.
func (l *Log) ReadForReplica(offset int64, maxBytes int, maxOffset int64, minOneBatch bool) (Slice, PurgeState, error) {
	for {
		// This is a sequence lock with replaceGroup as the writer: the same even version before and after means that no purge
		// overlapped the read.
		version := l.purgeVersion.Load()
		s, err := l.Read(offset, maxBytes, maxOffset, minOneBatch)
		end := min(l.purgedTo.Load(), l.end.Load())
		if err != nil || version%2 == 0 && version == l.purgeVersion.Load() {
			return s, PurgeState{End: end, Version: int32(version / 2)}, err
		}
		s.Release()
		runtime.Gosched()
	}
}

// purgesUnknown is the value of Log.purgedTo while a log without a stored history is being loaded.
const purgesUnknown = math.MaxInt64

// estimatePurgesLocked sets PurgeState.End for a log without a stored history, in which any offset may have been purged. The
// exception is a new log that crashed before its first Flush. Recovery has just read all of that, so looking for gaps is cheap.
func (l *Log) estimatePurgesLocked() {
	if l.purgedTo.Load() != purgesUnknown {
		return
	}
	l.purgedTo.Store(l.next)
	list := l.segmentList()
	if l.opts.clean || l.opts.recoveryPoint > 0 || len(list) != 1 {
		return
	}
	if f, err := l.openLog(list[0]); err == nil {
		defer f.release()
		if !looksCompacted(list[0], f.f) {
			l.purgedTo.Store(0)
		}
	}
}

// recordPurgedLocked raises PurgeState.End.
func (l *Log) recordPurgedLocked(end int64) { l.purgedTo.Store(max(l.purgedTo.Load(), end)) }
