package logdir

import (
	"errors"
	"io/fs"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// movedName is a marker file that identifies a partition directory as the target of a move. If the partition exists in
// two directories, the marked one is valid, because nothing is written to the source after the marker is created.
const movedName = "moved"

var errMoveEnded = errors.New("partition move was canceled")

// runMover moves partitions, one at a time.
func (d *Dirs) runMover() {
	for {
		select {
		case <-d.stop:
			return
		case <-d.futures.wake:
		}

		for f := d.futures.claim(); f != nil; f = d.futures.claim() {
			if err := d.move(f); err != nil {
				if sched.Closed(d.stop) {
					return // the move restarts after the next start
				}
				d.moveFailed(f, err)
			}
			d.futures.release(f)
		}
	}
}

// move copies a log and switches to the copy. It goes on copying as long as too much has been appended in the meantime.
func (d *Dirs) move(f *future) error {
	for {
		if err := f.copy.Copy(); err != nil {
			return err
		}
		if err := d.takeOver(f); !errors.Is(err, commitlog.ErrBehind) {
			return err
		}
	}
}

// moveFailed aborts a move after an error. If the source directory has failed, the copy is kept until the next start.
func (d *Dirs) moveFailed(f *future, err error) {
	if sched.Closed(f.cancel) {
		return // the cancellation has removed the move already
	}

	d.cfg.Logger.Error("Failed to move partition to another data directory", "topic", f.tp.Topic,
		"partition", f.tp.Partition, "to", f.dir.path, "err", err)
	switch {
	case errors.Is(err, commitlog.ErrTarget):
		d.futures.forget(f)
		d.fail(f.dir, err)
	case errors.Is(err, commitlog.ErrStorage): // the source has failed
		d.futures.forget(f)
		if log, gerr := d.Get(f.tp); gerr == nil {
			d.Report(log, err)
		}
	default:
		release := d.lockPartition(f.tp)
		if d.futures.of(f.tp) == f {
			d.cancelMove(f)
		}
		release()
	}
}

// takeOver makes the copy the partition's log. After a crash, openAll finds one of these states:
//
//	no marker, or the copy has its old name   the move restarts
//	the partition is in both directories      the marked one is kept
//	the partition is only in the target       the move is complete
func (d *Dirs) takeOver(f *future) error {
	defer d.lockPartition(f.tp)()
	d.mu.RLock()
	p := d.partitions[f.tp]
	d.mu.RUnlock()
	if p == nil || d.futures.of(f.tp) != f {
		return errMoveEnded
	}

	// Drop any checkpoint entries of an earlier partition with the same name.
	if err := d.writeRecoveryPoints(f.dir); err != nil {
		return errors.Join(commitlog.ErrTarget, err)
	}

	// A marker left by an earlier move would make both directories look like the target after a crash.
	old := p.log.Dir()
	if err := d.unmark(old); err != nil {
		return errors.Join(commitlog.ErrStorage, err)
	}

	live := filepath.Join(f.dir.path, f.tp.String())
	if err := d.truncateJournal(live, 0); err != nil {
		return errors.Join(commitlog.ErrTarget, err)
	}

	err := f.copy.TakeOver(live, func() (taken bool, err error) {
		if err := vfs.WriteFileAtomic(d.fs, filepath.Join(f.copy.Dir(), movedName), nil); err != nil {
			return false, err
		}
		if err := d.fs.Rename(f.copy.Dir(), live); err != nil {
			return false, err
		}
		return true, d.fs.SyncDir(f.dir.path)
	})
	if p.log.Dir() != live {
		return err // the copy was not renamed, so the log is still in the source
	}

	// The log now uses the target, even if err is set. switchDirectory handles that error, so it is not returned.
	d.switchDirectory(f, p, err)
	if err == nil {
		d.finishMove(f, p, old, live)
	}
	return nil
}

// switchDirectory publishes the partition in its new directory. If err is set, that directory is taken offline.
func (d *Dirs) switchDirectory(f *future, p *partition, err error) {
	moved := &partition{tp: p.tp, dir: f.dir, log: p.log, written: commitlog.Unknown, cleaned: p.cleanedTo()}
	d.mu.Lock()
	moved.topicID, moved.idKnown, moved.watermark = p.topicID, p.idKnown, p.watermark
	d.setLocked(p.tp, moved)
	d.mu.Unlock()

	p.dir.addCount(-1)
	f.dir.addCount(+1)
	d.futures.forget(f)
	if err != nil {
		d.fail(f.dir, err)
	}
}

// finishMove writes the partition's checkpoint entries in the new directory and then deletes the old copy.
func (d *Dirs) finishMove(f *future, p *partition, old, live string) {
	for _, write := range []func(*dataDir) error{
		func(dd *dataDir) error { return d.writeRecoveryPoints(dd) }, d.checkpoint, d.writeCleanerCheckpoint,
	} {
		if err := write(f.dir); err != nil {
			d.fail(f.dir, err)
			return
		}
	}

	name := retiredName(f.tp, d.cfg.NewID(), deleteSuffix)
	err := d.fs.Rename(old, filepath.Join(p.dir.path, name))
	if err == nil {
		err = d.fs.SyncDir(p.dir.path)
	}
	if err == nil {
		err = d.truncateJournal(old, 0)
	}
	if err == nil {
		p.dir.removeLater(name, d.now()+p.log.Config().FileDeleteDelayMs)
		err = d.writeRecoveryPoints(p.dir)
	}
	if err == nil {
		err = d.writeCleanerCheckpoint(p.dir)
	}
	// The marker stays if the source has failed, because the old copy may still be there.
	if err != nil {
		d.fail(p.dir, err)
	} else if err := d.unmark(live); err != nil {
		d.fail(f.dir, err)
	}

	d.cfg.Logger.Info("Moved partition to another data directory", "topic", f.tp.Topic,
		"partition", f.tp.Partition, "from", p.dir.path, "to", f.dir.path)

	d.futures.mu.Lock()
	onMoved := d.futures.onMoved
	d.futures.mu.Unlock()
	if onMoved != nil {
		onMoved(f.tp)
	}
}

// unmark durably removes the marker file of an earlier move.
func (d *Dirs) unmark(dir string) error {
	err := d.fs.Remove(filepath.Join(dir, movedName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return d.fs.SyncDir(dir)
}
