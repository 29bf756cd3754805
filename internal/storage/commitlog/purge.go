package commitlog

import (
	"errors"
	"math"
	"runtime"
	"slices"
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
		slice, err := l.Read(offset, maxBytes, maxOffset, minOneBatch)
		end := min(l.purgedTo.Load(), l.end.Load())
		noOverlap := version%2 == 0 && version == l.purgeVersion.Load()
		if err != nil || noOverlap {
			return slice, PurgeState{End: end, Version: int32(version / 2)}, err
		}

		slice.Release()
		runtime.Gosched()
	}
}

// purgesUnknown is the value of Log.purgedTo while a log without a stored history is being loaded.
const purgesUnknown = math.MaxInt64

// estimatePurgesLocked raises PurgeState.End to the log end offset unless the saved manifest, which may be nil, and the segments together
// rule out any later purge.
func (l *Log) estimatePurgesLocked(saved *manifest) {
	list := l.segmentList()
	switch {
	case l.purgedTo.Load() != purgesUnknown:
		// Compaction lists a segment before it changes it. Gaps in an unlisted one can mean that the manifest is an old copy.
		sealed := list[:max(len(list)-1, 0)]
		if slices.ContainsFunc(sealed, func(seg *segment) bool { return seg.base >= saved.tail && l.mayHaveGaps(seg) }) {
			l.recordPurgedLocked(l.next)
		}
	case !l.opts.clean && l.opts.recoveryPoint <= 0 && !slices.ContainsFunc(list, l.mayHaveGaps):
		l.purgedTo.Store(0) // a new log that crashed before its first Flush; recovery has just read all of it
	default:
		l.purgedTo.Store(l.next)
	}
}

// mayHaveGaps reports whether seg has offset gaps or cannot be opened.
func (l *Log) mayHaveGaps(seg *segment) bool {
	handle, err := l.openLog(seg)
	if err != nil {
		return true
	}
	defer handle.release()
	return looksCompacted(seg, handle.file)
}

// recordPurgedLocked raises PurgeState.End.
func (l *Log) recordPurgedLocked(end int64) { l.purgedTo.Store(max(l.purgedTo.Load(), end)) }
