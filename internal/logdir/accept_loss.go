package logdir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/vfs"
)

// AcceptLoss determines which records of the partition directory at path cannot be read, and gives them up if confirm returns
// true. It fails if a broker is using the data directory. now returns the Unix time in ms.
func AcceptLoss(fsys vfs.FS, path string, now func() int64, confirm func(*commitlog.LossPlan) bool) (err error) {
	dir, name := filepath.Split(filepath.Clean(path))
	tp, kind := parseDirName(name)
	switch {
	case name == metadataLogName:
		return fmt.Errorf("%s is the metadata log; follow the message that the node prints when it starts", path)
	case kind != liveDir || !exists(fsys, dir, metaName) || !exists(fsys, dir, name):
		return fmt.Errorf("%s is not a partition directory; specify one in log.dirs, such as /var/lib/brolga/orders-0", path)
	}
	lock, err := fsys.Lock(filepath.Join(dir, lockName))
	if err != nil {
		return fmt.Errorf("failed to lock %s; stop the broker first, and run this command as the same user: %w", dir, err)
	}
	defer func() { err = errors.Join(err, lock.Close()) }()

	points, _, err := readCheckpoint(fsys, dir, recoveryPointName)
	if err != nil && !errors.Is(err, errBadCheckpoint) {
		return err
	}
	starts, foreign, err := readCheckpoint(fsys, dir, logStartName)
	if err != nil && !errors.Is(err, errBadCheckpoint) {
		return err
	}
	plan, err := commitlog.PlanLoss(path, commitlog.Options{
		Env:           &commitlog.Env{FS: fsys, Now: now, FDs: commitlog.NewFDCache(0)},
		RecoveryPoint: lookup(points, tp), LogStartOffset: lookup(starts, tp), Adopt: foreign,
	})
	if err != nil || !confirm(plan) || plan.Empty() {
		return err
	}
	// The broker must not claim to have all its records, so that the controller prefers any replica that does.
	for _, name := range []string{incarnationName, cleanShutdownName} {
		if err := fsys.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := fsys.SyncDir(filepath.Clean(dir)); err != nil {
		return err
	}
	return plan.Apply()
}
