package logdir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/brolga-io/brolga/internal/vfs"
)

// refusal is the error for a directory that belongs to somebody else, or has no identity yet:
// the process must not start. All other errors only take the directory offline.
type refusal struct{ error }

func (r refusal) Unwrap() error { return r.error }

func isRefusal(err error) bool {
	var r refusal
	return errors.As(err, &r)
}

// openDataDir locks a directory and checks its identity. After an error the directory is
// offline from the start; after a refusal it must not be used at all.
func openDataDir(fsys vfs.FS, path string, cfg *Config) (*dataDir, error) {
	dd := &dataDir{path: path}
	unsynced, err := vfs.MakeDir(fsys, path)
	if err != nil {
		return dd, err
	}
	lock, err := fsys.Lock(filepath.Join(path, lockName))
	if errors.Is(err, vfs.ErrLocked) {
		return dd, refusal{fmt.Errorf("the data directory %s is used by another process: %w", path, err)}
	}
	if err != nil {
		return dd, err
	}
	dd.lock = lock
	return dd, dd.identify(fsys, cfg, unsynced)
}

// unlock releases the directory's lock.
func (dd *dataDir) unlock() error {
	if dd.lock == nil {
		return nil
	}
	return dd.lock.Close()
}

// identify reads meta.properties, or writes it into a new directory. It adds what files of
// older versions lack. unsynced are new directories above this one.
func (dd *dataDir) identify(fsys vfs.FS, cfg *Config, unsynced []string) error {
	if err := CheckNotKafka(fsys, []string{dd.path}); err != nil {
		return refusal{err}
	}
	m, err := ReadMetaProperties(fsys, dd.path)
	isNew := errors.Is(err, ErrNotFormatted)
	switch {
	case isNew:
		if err := dd.mayFormat(fsys, cfg, err); err != nil {
			return err
		}
		m = MetaProperties{NodeID: cfg.NodeID, ClusterID: cfg.ClusterID}
	case err != nil:
		return err
	}
	if err := m.check(dd.path, cfg); err != nil {
		return refusal{err}
	}
	if isNew {
		m.Version, m.DirectoryID = 1, NewDirectoryID(cfg.NewID)
		dd.id, dd.replaced = m.DirectoryID, true
		return dd.format(fsys, m, unsynced)
	}
	if m.DirectoryID == (UUID{}) {
		m.DirectoryID = NewDirectoryID(cfg.NewID)
		if err := WriteMetaProperties(fsys, dd.path, m); err != nil {
			return err
		}
	}
	dd.id = m.DirectoryID
	return nil
}

// format writes the identity of a new directory.
func (dd *dataDir) format(fsys vfs.FS, m MetaProperties, unsynced []string) error {
	// From now on a missing file means that it was lost, not that nothing was ever flushed. The
	// identity's sync of the directory is this one's too.
	if err := vfs.ReplaceFile(fsys, filepath.Join(dd.path, recoveryPointName), new(checkpoint).bytes()); err != nil {
		return err
	}
	if unsynced == nil {
		unsynced = []string{filepath.Dir(dd.path)} // a process may have died before it synced that
	}
	for _, dir := range unsynced {
		if err := fsys.SyncDir(dir); err != nil {
			return err
		}
	}
	return WriteMetaProperties(fsys, dd.path, m)
}

// mayFormat reports whether a directory without an identity may get one. If it contains logs,
// the identity was lost, and nobody knows whose logs they are. An empty one may be the mount
// point of a disk that is not mounted: unless the whole node is new, only a person may format
// it.
func (dd *dataDir) mayFormat(fsys vfs.FS, cfg *Config, notFormatted error) error {
	holds, err := HoldsLogs(fsys, dd.path)
	switch {
	case err != nil:
		return err
	case holds:
		return fmt.Errorf("%s holds logs, but its meta.properties is missing", dd.path)
	case !cfg.Format:
		return refusal{notFormatted}
	}
	return nil
}

// HoldsLogs reports whether a directory contains logs, of partitions or of the metadata. A
// missing directory contains none.
func HoldsLogs(fsys vfs.FS, dir string) (bool, error) {
	entries, err := fsys.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	for _, e := range entries {
		if _, kind := parseDirName(e.Name()); e.IsDir() && (kind != otherDir || strings.HasPrefix(e.Name(), clusterMetadataPrefix)) {
			return true, nil
		}
	}
	return false, nil
}
