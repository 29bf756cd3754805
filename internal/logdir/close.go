package logdir

import (
	"errors"
	"sync"

	"github.com/brolga-io/brolga/internal/sched"
)

// Close stops the background work and closes all logs. If clean is set, it first syncs all logs, and finally writes a
// clean shutdown file to each online directory.
func (d *Dirs) Close(clean bool) error {
	return d.CloseUntil(func() bool { return !clean })
}

// CloseUntil is like Close, for callers with a deadline: once late returns true, no further logs are synced. late must
// be safe for concurrent use. A directory with an unsynced log gets no clean shutdown file and is recovered on the next
// start.
func (d *Dirs) CloseUntil(late func() bool) error {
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
		if err := d.closeDir(dd, func() bool { return dd.offline() || late() }); err != nil {
			errs = append(errs, err)
		}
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

func (d *Dirs) closeDir(dd *dataDir, late func() bool) error {
	partitions := d.inDir(dd)
	clean := !late()
	if clean {
		if err := d.checkpoint(dd); err != nil {
			d.fail(dd, err)
			clean = false
		}
	}
	unsynced, err := d.closeLogs(partitions, func() bool { return !clean || late() })
	if err != nil || !clean {
		return err
	}
	if unsynced == 0 {
		dd.journal.listed.Store(false)
	}
	if err := d.writeRecoveryPoints(dd); err != nil {
		return err
	}
	if unsynced > 0 {
		d.cfg.Logger.Warn("Shutdown timed out before all logs were synced; the remaining logs will be recovered on the next start",
			"dir", dd.path, "partitions", unsynced)
		return nil
	}
	if j := dd.journal.Swap(nil); j != nil {
		if err := j.Remove(); err != nil {
			return err
		}
	}
	if d.hasPending(dd) {
		return nil
	}
	d.mu.RLock()
	epoch := d.brokerEpoch
	d.mu.RUnlock()
	return writeCleanShutdown(d.fs, dd.path, epoch)
}

// closeLogs closes logs concurrently, so that the file system can batch their metadata commits. It returns the number
// of logs that were not synced.
func (d *Dirs) closeLogs(partitions []*partition, late func() bool) (unsynced int, err error) {
	work := make(chan *partition)
	var wg sync.WaitGroup
	var mu sync.Mutex
	var errs []error
	threads := max(syncAllThreads, d.cfg.RecoveryThreads)
	if d.cfg.Stepped {
		threads = 1
	}
	for range threads {
		wg.Go(func() {
			for p := range work {
				clean, unloaded := !late(), !p.log.Loaded()
				err := p.log.Close(clean)
				mu.Lock()
				if err != nil {
					errs = append(errs, err)
				}
				if !clean && !unloaded {
					unsynced++
				}
				mu.Unlock()
			}
		})
	}
	for _, p := range partitions {
		if p.log != nil {
			work <- p
		}
	}
	close(work)
	wg.Wait()
	return unsynced, errors.Join(errs...)
}
