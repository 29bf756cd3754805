package quorum

import (
	"path/filepath"

	"github.com/brolga-io/brolga/internal/shard"
)

// Retention bounds what is kept beside the newest snapshot and the log behind it: the
// snapshot before, which is there in case the newest one is damaged, and the log between
// them. It is looked at with each new snapshot.
type Retention struct {
	// Bytes is what snapshots and log may take together (metadata.max.retention.bytes), Ms
	// how old the older snapshot may be (metadata.max.retention.ms); below 0: anything.
	Bytes, Ms int64
}

// keptLocked is how many snapshots stay now that there is a new one.
func (q *Quorum) keptLocked() int {
	r, n := q.opts.Retention, len(q.snapshots)
	if r == nil || n < keptSnapshots {
		return keptSnapshots
	}
	older, newest := &q.snapshots[n-2], &q.snapshots[n-1]
	if r.Ms >= 0 && shard.WallMs(q.opts.Clock)-older.LastTimestampMs > r.Ms {
		return 1
	}
	if r.Bytes >= 0 &&
		q.snapshotBytes(older)+q.snapshotBytes(newest)+q.table.bytes(max(older.Index+1, q.table.firstIndex()), q.table.lastIndex()) > r.Bytes {
		return 1
	}
	return keptSnapshots
}

// snapshotBytes is the size of a snapshot's file.
func (q *Quorum) snapshotBytes(h *snapshotHeader) int64 {
	info, err := q.opts.FS.Stat(filepath.Join(q.opts.Dir, h.ID.String()))
	if err != nil {
		return 0 // whoever reads it tells
	}
	return info.Size()
}
