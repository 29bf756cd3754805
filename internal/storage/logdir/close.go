package logdir

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// Close stops the background work and closes all logs. If clean is set, it first syncs all logs, and finally writes a
// clean shutdown file to each online directory. That has no time limit; see Config.OnProgress. A directory with an unsynced log gets no
// such file, and is recovered on the next start.
func (d *Dirs) Close(clean bool) error {
	d.mu.Lock()
	if d.closed {
		d.mu.Unlock()
		return nil
	}
	d.closed = true
	d.mu.Unlock()

	close(d.stop)
	d.wg.Wait()
	for _, dir := range d.dirs {
		dir.commits.mu.Lock()
		dir.commits.stopped = true // prevents new commit goroutines
		dir.commits.mu.Unlock()
	}
	d.commitWg.Wait()

	d.cleanerMu.Lock()
	d.stopCleanersLocked()
	d.cleanerMu.Unlock()

	var errs []error
	for _, dir := range d.dirs {
		if err := d.closeDir(dir, clean && !dir.offline()); err != nil {
			errs = append(errs, err)
		}
		// A journal that closeDir has not removed stays on disk, to be replayed at the next start.
		if j := dir.journal.Load(); j != nil {
			j.Close()
		}
		if err := dir.unlock(); err != nil {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// stopping reports whether Close is waiting for the background work to end.
func (d *Dirs) stopping() bool { return sched.Closed(d.stop) }

// closeDir closes the logs of dir. If clean is set, it also syncs them, writes the checkpoints, removes the journal and, as the last
// step, writes the clean shutdown file.
func (d *Dirs) closeDir(dir *dataDir, clean bool) error {
	if clean {
		if err := d.checkpointOffsets(dir); err != nil {
			d.fail(dir, err)
		}
	}
	if err := d.closeLogs(dir, clean); err != nil || !clean {
		return err
	}

	// closeLogs does not sync the logs once the directory has failed, so its success is not enough.
	if cause := dir.failure.Load(); cause != nil {
		return fmt.Errorf("failed to sync the logs in %s: %w", dir.path, *cause)
	}

	// The journal's row is dropped before its files. After a crash, a row without files would mean that the journal was lost.
	dir.journal.listed.Store(false)
	if err := d.writeRecoveryPoints(dir); err != nil {
		return err
	}
	if j := dir.journal.Swap(nil); j != nil {
		if err := j.Remove(); err != nil {
			return err
		}
	}

	if d.hasPending(dir) {
		return nil // without a clean shutdown file, the next start looks for the deferred replay
	}

	d.mu.RLock()
	epoch := d.brokerEpoch
	d.mu.RUnlock()
	return writeCleanShutdown(d.fs, dir.path, epoch)
}

// closeLogs closes the logs of dir concurrently, so that the file system can batch their metadata commits.
func (d *Dirs) closeLogs(dir *dataDir, clean bool) error {
	partitions := d.partitionsIn(dir)
	errs := make([]error, len(partitions)) // a failure must not keep the other logs open
	_ = d.withProgress("Syncing and closing logs", dir, len(partitions), max(syncAllThreads, d.cfg.RecoveryThreads), func(i int) error {
		if log := partitions[i].log; log != nil {
			errs[i] = log.Close(clean && !dir.offline())
		}
		return nil
	})
	return errors.Join(errs...)
}
