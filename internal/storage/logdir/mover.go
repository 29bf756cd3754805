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

		for move := d.futures.claim(); move != nil; move = d.futures.claim() {
			if err := d.move(move); err != nil {
				if sched.Closed(d.stop) {
					return // the move restarts after the next start
				}
				d.moveFailed(move, err)
			}
			d.futures.release(move)
		}
	}
}

// move copies a log and switches to the copy. It goes on copying as long as too much has been appended in the meantime.
func (d *Dirs) move(move *future) error {
	for {
		if err := move.copy.Copy(); err != nil {
			return err
		}
		if err := d.takeOver(move); !errors.Is(err, commitlog.ErrBehind) {
			return err
		}
	}
}

// moveFailed aborts a move after an error. If the source directory has failed, the copy is kept until the next start.
func (d *Dirs) moveFailed(move *future, err error) {
	if sched.Closed(move.cancel) {
		return // the cancellation has removed the move already
	}

	d.cfg.Logger.Error("Failed to move partition to another data directory", "topic", move.tp.Topic,
		"partition", move.tp.Partition, "to", move.dir.path, "err", err)
	switch {
	case errors.Is(err, commitlog.ErrTarget):
		d.futures.forget(move)
		d.fail(move.dir, err)
	case errors.Is(err, commitlog.ErrStorage): // the source has failed
		d.futures.forget(move)
		if log, getErr := d.Get(move.tp); getErr == nil {
			d.Report(log, err)
		}
	default:
		release := d.lockPartition(move.tp)
		if d.futures.of(move.tp) == move {
			d.cancelMove(move)
		}
		release()
	}
}

// takeOver makes the copy the partition's log. After a crash, openAll finds one of these states:
//
//	no marker, or the copy has its old name   the move restarts
//	the partition is in both directories      the marked one is kept
//	the partition is only in the target       the move is complete
func (d *Dirs) takeOver(move *future) error {
	defer d.lockPartition(move.tp)()
	d.mu.RLock()
	part := d.partitions[move.tp]
	d.mu.RUnlock()
	if part == nil || d.futures.of(move.tp) != move {
		return errMoveEnded
	}

	// Drop any checkpoint entries of an earlier partition with the same name.
	if err := d.writeRecoveryPoints(move.dir); err != nil {
		return errors.Join(commitlog.ErrTarget, err)
	}

	// A marker left by an earlier move would make both directories look like the target after a crash.
	oldPath := part.log.Dir()
	if err := d.removeMoveMarker(oldPath); err != nil {
		return errors.Join(commitlog.ErrStorage, err)
	}

	newPath := filepath.Join(move.dir.path, move.tp.String())
	if err := d.truncateJournal(newPath, 0); err != nil {
		return errors.Join(commitlog.ErrTarget, err)
	}

	err := move.copy.TakeOver(newPath, func() (taken bool, err error) {
		if err := vfs.WriteFileAtomic(d.fs, filepath.Join(move.copy.Dir(), movedName), nil); err != nil {
			return false, err
		}
		if err := d.fs.Rename(move.copy.Dir(), newPath); err != nil {
			return false, err
		}
		return true, d.fs.SyncDir(move.dir.path)
	})
	if part.log.Dir() != newPath {
		return err // the copy was not renamed, so the log is still in the source
	}

	// The log now uses the target, even if err is set. switchDirectory handles that error, so it is not returned.
	d.switchDirectory(move, part, err)
	if err == nil {
		d.finishMove(move, part, oldPath, newPath)
	}
	return nil
}

// switchDirectory publishes the partition in its new directory. If err is set, that directory is taken offline.
func (d *Dirs) switchDirectory(move *future, part *partition, err error) {
	moved := &partition{tp: part.tp, dir: move.dir, log: part.log, savedRecoveryPoint: commitlog.Unknown, cleaned: part.cleanedTo()}
	d.mu.Lock()
	moved.topicID, moved.idKnown = part.topicID, part.idKnown
	moved.watermark = part.watermark
	d.setLocked(part.tp, moved)
	d.mu.Unlock()

	part.dir.addCount(-1)
	move.dir.addCount(+1)
	d.futures.forget(move)
	if err != nil {
		d.fail(move.dir, err)
	}
}

// finishMove writes the partition's checkpoint entries in the new directory and then deletes the old copy.
func (d *Dirs) finishMove(move *future, part *partition, oldPath, newPath string) {
	for _, write := range []func(*dataDir) error{d.writeRecoveryPoints, d.checkpointOffsets, d.writeCleanerCheckpoint} {
		if err := write(move.dir); err != nil {
			d.fail(move.dir, err)
			return
		}
	}

	name := retiredName(move.tp, d.cfg.NewID(), deleteSuffix)
	err := d.fs.Rename(oldPath, filepath.Join(part.dir.path, name))
	if err == nil {
		err = d.fs.SyncDir(part.dir.path)
	}
	if err == nil {
		err = d.truncateJournal(oldPath, 0)
	}
	if err == nil {
		part.dir.removeLater(name, d.now()+part.log.Config().FileDeleteDelayMs)
		err = d.writeRecoveryPoints(part.dir)
	}
	if err == nil {
		err = d.writeCleanerCheckpoint(part.dir)
	}
	// The marker stays if the source has failed, because the old copy may still be there.
	if err != nil {
		d.fail(part.dir, err)
	} else if err := d.removeMoveMarker(newPath); err != nil {
		d.fail(move.dir, err)
	}

	d.cfg.Logger.Info("Moved partition to another data directory", "topic", move.tp.Topic,
		"partition", move.tp.Partition, "from", part.dir.path, "to", move.dir.path)

	d.futures.mu.Lock()
	onMoved := d.futures.onMoved
	d.futures.mu.Unlock()
	if onMoved != nil {
		onMoved(move.tp)
	}
}

// removeMoveMarker durably removes the marker file of an earlier move.
func (d *Dirs) removeMoveMarker(logDir string) error {
	err := d.fs.Remove(filepath.Join(logDir, movedName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return d.fs.SyncDir(logDir)
}
