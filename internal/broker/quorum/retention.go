package quorum

import (
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// Retention limits how long the previous snapshot, and the log between it and the latest snapshot, are retained as a
// fallback in case the latest snapshot is corrupt. The limits are checked whenever a snapshot is written.
type Retention struct {
	// Bytes is the maximum total size of the snapshots and the log (metadata.max.retention.bytes). Ms is the maximum
	// age of the previous snapshot (metadata.max.retention.ms). A negative value means no limit.
	Bytes, Ms int64
}

// snapshotsToRetainLocked returns the number of snapshots to retain after a new one was written.
func (q *Quorum) snapshotsToRetainLocked() int {
	limits, n := q.opts.Retention, len(q.snapshots)
	if limits == nil || n < keptSnapshots {
		return keptSnapshots
	}

	older, newest := &q.snapshots[n-2], &q.snapshots[n-1]
	if limits.Ms >= 0 && sched.WallMs(q.opts.Clock)-older.LastTimestampMs > limits.Ms {
		return 1
	}

	if limits.Bytes >= 0 {
		fileBytes := q.snapshotBytes(older) + q.snapshotBytes(newest)
		logBytes := q.table.bytes(max(older.Index+1, q.table.firstIndex()), q.table.lastIndex())
		if fileBytes+logBytes > limits.Bytes {
			return 1
		}
	}
	return keptSnapshots
}

// snapshotBytes returns the size of a snapshot file.
func (q *Quorum) snapshotBytes(h *snapshotHeader) int64 {
	info, err := q.opts.FS.Stat(filepath.Join(q.opts.Dir, h.ID.String()))
	if err != nil {
		return 0 // the error is reported when the snapshot is read
	}
	return info.Size()
}
