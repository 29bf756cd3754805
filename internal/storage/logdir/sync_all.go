package logdir

import (
	"errors"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

const (
	// syncAllThreads is the number of logs per directory that are synced concurrently, so that the file system can batch their metadata
	// commits.
	syncAllThreads = 8
	// recoverySyncThreads is that number during a start, when no acknowledgement competes for the disk.
	recoverySyncThreads = 64
	// filesPerSync is an upper bound on the file descriptors that the sync of one log holds.
	filesPerSync = 8
)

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

	// One sync covers the entries of all logs. It comes first, so that no checkpoint lists a log that a power failure could lose.
	if err := d.fs.SyncDir(dir.path); err != nil {
		return err
	}

	threads := min(max(d.cfg.MaxOpenFiles/filesPerSync, syncAllThreads), recoverySyncThreads)
	err := d.withProgress("Syncing recovered logs", dir, len(tails), threads, func(i int) error { return tails[i].SyncRecovered() })
	if err != nil {
		return err
	}
	return d.writeRecoveryPoints(dir)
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
