package logdir

import (
	"errors"
	"sync"

	"github.com/brolga-io/brolga/internal/commitlog"
)

// syncAllThreads is the number of logs per directory that SyncAll syncs concurrently, so that the file system can batch
// their metadata commits.
const syncAllThreads = 8

// SyncAll syncs the recovered data above the recovery points, including its directory entries, and then checkpoints the
// recovery points. A directory that fails goes offline, and its error is returned.
func (d *Dirs) SyncAll() error {
	var errs []error
	for _, dd := range d.dirs {
		if dd.offline() {
			continue
		}
		if err := d.syncDir(dd); err != nil {
			d.fail(dd, err)
			errs = append(errs, err)
			continue
		}
		dd.allSynced = true
	}
	return errors.Join(errs...)
}

func (d *Dirs) syncDir(dd *dataDir) error {
	var tails []*commitlog.Log
	for _, p := range d.inDir(dd) {
		if p.log != nil && p.log.Loaded() && p.log.RecoveryPoint() < p.log.EndOffset() {
			tails = append(tails, p.log)
		}
	}
	if len(tails) == 0 {
		return nil
	}
	if err := d.fs.SyncDir(dd.path); err != nil {
		return err
	}
	if err := d.syncLogs(tails); err != nil {
		return err
	}
	return d.writeRecoveryPoints(dd)
}

// syncLogs syncs logs and their directories concurrently.
func (d *Dirs) syncLogs(logs []*commitlog.Log) error {
	work := make(chan *commitlog.Log, len(logs))
	for _, l := range logs {
		work <- l
	}
	close(work)
	errs := make(chan error, len(logs))
	var running sync.WaitGroup
	threads := min(syncAllThreads, len(logs))
	if d.cfg.Stepped {
		threads = min(1, len(logs))
	}
	for range threads {
		running.Go(func() {
			for l := range work {
				err := d.fs.SyncDir(l.Dir())
				if err == nil {
					err = l.Sync()
				}
				if err != nil {
					errs <- err
				}
			}
		})
	}
	running.Wait()
	close(errs)
	return <-errs // nil if there were no errors
}
