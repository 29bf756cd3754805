package logdir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir/journal"
)

// AcceptLoss determines which records of the partition directory at path cannot be read, and gives them up if confirm returns
// true. confirm is called even if the plan is empty. AcceptLoss fails if a broker is using the data directory. now returns the
// Unix time in ms.
func AcceptLoss(fsys vfs.FS, path string, now func() int64, confirm func(*commitlog.LossPlan) bool) error {
	dir, name := filepath.Split(filepath.Clean(path))
	tp, kind := parseDirName(name)
	switch {
	case name == metadataLogName:
		return fmt.Errorf("%s is the metadata log; follow the message that the node prints when it starts", path)
	case kind != liveDir || !exists(fsys, dir, metaName) || !exists(fsys, dir, name):
		return fmt.Errorf("%s is not a partition directory; specify one in log.dirs, such as /var/lib/brolga/orders-0", path)
	}

	return whileStopped(fsys, dir, func(points, starts offsets, foreign bool) error {
		if journal.Exists(fsys, dir) {
			return fmt.Errorf("%s has a journal that has not been replayed; specify that directory instead of the partition", dir)
		}

		plan, err := planLoss(fsys, path, now, commitlog.Options{
			RecoveryPoint: lookup(points, tp), LogStartOffset: lookup(starts, tp), Adopt: foreign,
		})
		if err != nil || !confirm(plan) || plan.Empty() {
			return err
		}

		// This comes first, so that an interruption cannot leave a shortened log in a directory that claims to be complete.
		if err := markIncomplete(fsys, dir); err != nil {
			return err
		}
		return plan.Apply()
	})
}

func planLoss(fsys vfs.FS, path string, now func() int64, opts commitlog.Options) (*commitlog.LossPlan, error) {
	opts.Env = &commitlog.Env{FS: fsys, Now: now, FDs: commitlog.NewFDCache(0)}
	return commitlog.PlanLoss(path, opts)
}

// IsDataDir reports whether path is a formatted data directory.
func IsDataDir(fsys vfs.FS, path string) bool { return exists(fsys, path, metaName) }

// AcceptJournalLoss gives up the damaged journal of the data directory dir if confirm, which receives the damage, returns true.
// It does nothing if the journal is not damaged, and fails if a broker is using the directory.
func AcceptJournalLoss(fsys vfs.FS, dir string, confirm func(damage error) bool) error {
	return whileStopped(fsys, dir, func(points, _ offsets, foreign bool) error {
		if !hasJournal(fsys, dir, points, exists(fsys, dir, cleanShutdownName)) {
			return nil
		}

		contents, damage := readJournal(fsys, dir, points, foreign)
		switch {
		case damage == nil:
			contents.Close()
			return nil
		case errors.Is(damage, fs.ErrPermission):
			return damage // unlike other read errors, this says nothing about the journal
		case !confirm(damage):
			return nil
		}

		if err := markIncomplete(fsys, dir); err != nil {
			return err
		}
		return journal.Abandon(fsys, dir)
	})
}

// whileStopped locks a data directory and calls f with its recovery points and log start offsets, which are nil if their
// checkpoint is missing or malformed. foreign has the meaning of dataDir.foreign.
func whileStopped(fsys vfs.FS, dir string, f func(points, starts offsets, foreign bool) error) (err error) {
	lock, err := fsys.Lock(filepath.Join(dir, lockName))
	if err != nil {
		return fmt.Errorf("failed to lock %s; stop the broker first, and run this command as the same user: %w", dir, err)
	}
	defer func() { err = errors.Join(err, lock.Close()) }()

	points, foreignPoints, err := readCheckpoint(fsys, dir, recoveryPointName)
	if err != nil && !errors.Is(err, errBadCheckpoint) {
		return err
	}
	starts, foreign, err := readCheckpoint(fsys, dir, logStartName)
	if err != nil && !errors.Is(err, errBadCheckpoint) {
		return err
	}

	return f(points, starts, foreign || (starts == nil && foreignPoints))
}

// markIncomplete keeps a stopped broker from claiming to have all its records, so that the controller prefers any replica that does.
func markIncomplete(fsys vfs.FS, dir string) error {
	for _, name := range []string{incarnationName, cleanShutdownName} {
		if err := fsys.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return fsys.SyncDir(filepath.Clean(dir))
}
