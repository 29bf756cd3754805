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
	for _, dd := range d.dirs {
		dd.commits.mu.Lock()
		dd.commits.stopped = true // prevents new commit goroutines
		dd.commits.mu.Unlock()
	}
	d.commitWg.Wait()

	d.cleanerMu.Lock()
	d.stopCleanersLocked()
	d.cleanerMu.Unlock()

	var errs []error
	for _, dd := range d.dirs {
		if err := d.closeDir(dd, clean && !dd.offline()); err != nil {
			errs = append(errs, err)
		}
		// A journal that closeDir has not removed stays on disk, to be replayed at the next start.
		if j := dd.journal.Load(); j != nil {
			j.Close()
		}
		if err := dd.unlock(); err != nil {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// stopping reports whether Close is waiting for the background work to end.
func (d *Dirs) stopping() bool { return sched.Closed(d.stop) }

// closeDir closes the logs of dd. If clean is set, it also syncs them, writes the checkpoints, removes the journal and, as the last
// step, writes the clean shutdown file.
func (d *Dirs) closeDir(dd *dataDir, clean bool) error {
	if clean {
		if err := d.checkpoint(dd); err != nil {
			d.fail(dd, err)
		}
	}
	if err := d.closeLogs(dd, clean); err != nil || !clean {
		return err
	}

	// closeLogs does not sync the logs once the directory has failed, so its success is not enough.
	if cause := dd.failure.Load(); cause != nil {
		return fmt.Errorf("failed to sync the logs in %s: %w", dd.path, *cause)
	}

	// The journal's row is dropped before its files. After a crash, a row without files would mean that the journal was lost.
	dd.journal.listed.Store(false)
	if err := d.writeRecoveryPoints(dd); err != nil {
		return err
	}
	if j := dd.journal.Swap(nil); j != nil {
		if err := j.Remove(); err != nil {
			return err
		}
	}

	if d.hasPending(dd) {
		return nil // without a clean shutdown file, the next start looks for the deferred replay
	}

	d.mu.RLock()
	epoch := d.brokerEpoch
	d.mu.RUnlock()
	return writeCleanShutdown(d.fs, dd.path, epoch)
}

// closeLogs closes the logs of dd concurrently, so that the file system can batch their metadata commits.
func (d *Dirs) closeLogs(dd *dataDir, clean bool) error {
	partitions := d.inDir(dd)
	errs := make([]error, len(partitions)) // a failure must not keep the other logs open
	_ = d.withProgress("Syncing and closing logs", dd, len(partitions), max(syncAllThreads, d.cfg.RecoveryThreads), func(i int) error {
		if log := partitions[i].log; log != nil {
			errs[i] = log.Close(clean && !dd.offline())
		}
		return nil
	})
	return errors.Join(errs...)
}
