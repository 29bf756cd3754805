package logdir

import "github.com/brolga-io/brolga/internal/storage/commitlog"

// Checkpoint entries outlive their partition until the file is rewritten. A partition that is recreated with the same
// name must not inherit them: after a crash, the old recovery point would make the new log look corrupt.

// markStale records that the checkpoint files may contain entries for a deleted partition.
func (dd *dataDir) markStale(tp commitlog.TopicPartition) {
	dd.mu.Lock()
	defer dd.mu.Unlock()
	if dd.stale == nil {
		dd.stale = map[commitlog.TopicPartition]struct{}{}
	}
	dd.stale[tp] = struct{}{}
}

// markUnknownStale marks the checkpoint entries read at startup as stale if their partition does not exist.
func (dd *dataDir) markUnknownStale(known func(commitlog.TopicPartition) bool) {
	for _, rows := range []offsets{dd.recoveryPoints, dd.startOffsets, dd.watermarks} {
		for tp := range rows {
			if !known(tp) {
				dd.markStale(tp)
			}
		}
	}
}

// rewriteStale rewrites the checkpoint files if they may contain entries for an earlier partition named tp. This
// removes all stale entries, so when many partitions are recreated, only the first causes a write.
func (d *Dirs) rewriteStale(dir *dataDir, tp commitlog.TopicPartition) error {
	dir.mu.Lock()
	_, isStale := dir.stale[tp]
	if !isStale {
		dir.mu.Unlock()
		return nil
	}
	dropped := dir.stale
	dir.stale = nil
	dir.mu.Unlock()

	err := d.writeRecoveryPoints(dir)
	if err == nil {
		err = d.checkpointOffsets(dir)
	}
	if err != nil {
		// The files may still have the entries.
		for old := range dropped {
			dir.markStale(old)
		}
	}
	return err
}
