package logdir

import (
	"errors"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// syncAllThreads is the number of logs per directory that SyncAll syncs concurrently, so that the file system can batch
// their metadata commits.
const syncAllThreads = 8

// SyncAll syncs the recovered data above the recovery points, including its directory entries, and then checkpoints the
// recovery points. A directory that fails goes offline, and its error is returned.
func (d *Dirs) SyncAll() error {
	var errs []error
	for _, dir := range d.dirs {
		if dir.offline() {
			continue
		}
		if err := d.syncRecovered(dir); err != nil {
			d.fail(dir, err)
			errs = append(errs, err)
			continue
		}
		dir.allSynced = true
	}
	return errors.Join(errs...)
}

// SyncLoaded syncs all records that the logs have at the time of the call. Unlike SyncAll, it may run while they are in use. A directory
// that fails goes offline.
func (d *Dirs) SyncLoaded() {
	for _, dir := range d.dirs {
		all := d.partitionsIn(dir)
		err := d.withProgress("Syncing logs", dir, len(all), syncAllThreads, func(i int) error {
			if l := all[i].log; l != nil && l.Loaded() {
				if err := l.Sync(); !isClosed(err) { // a closed log has been deleted, or replaced by a synced one
					return err
				}
			}
			return nil
		})
		if err != nil {
			d.fail(dir, err)
		}
	}
}

// syncRecovered is SyncAll for one directory.
func (d *Dirs) syncRecovered(dir *dataDir) error {
	var tails []*commitlog.Log
	for _, p := range d.partitionsIn(dir) {
		if p.log != nil && p.log.Loaded() && p.log.RecoveryPoint() < p.log.EndOffset() {
			tails = append(tails, p.log)
		}
	}
	if len(tails) == 0 {
		return nil
	}

	if err := d.fs.SyncDir(dir.path); err != nil {
		return err
	}
	if err := d.syncLogs(dir, tails); err != nil {
		return err
	}
	return d.writeRecoveryPoints(dir)
}

// syncLogs syncs logs and their directories concurrently.
func (d *Dirs) syncLogs(dir *dataDir, logs []*commitlog.Log) error {
	return d.withProgress("Syncing recovered logs", dir, len(logs), syncAllThreads, func(i int) error {
		if err := d.fs.SyncDir(logs[i].Dir()); err != nil {
			return err
		}
		return logs[i].Sync()
	})
}

// syncConcurrently calls sync for 0 to n-1 on syncAllThreads goroutines, or in order if the directories are stepped.
func (d *Dirs) syncConcurrently(n int, sync func(i int) error) error {
	return sched.Scheduler{}.Parallel(n, d.syncThreads(), sync)
}

// syncThreads returns the number of goroutines for syncs that do not depend on each other.
func (d *Dirs) syncThreads() int {
	if d.cfg.Stepped {
		return 1
	}
	return syncAllThreads
}
