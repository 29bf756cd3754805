package logdir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// fatalError is a fatal startup error for a directory that belongs to another node or process, or is not formatted. Any
// other error only takes the directory offline.
type fatalError struct{ error }

func (r fatalError) Unwrap() error { return r.error }

func isFatal(err error) bool {
	var r fatalError
	return errors.As(err, &r)
}

// openDataDir locks a directory and validates its identity. An ordinary error means that the directory starts offline;
// a fatalError means that the node must not start. The directory is returned even with an error, and may hold the lock.
func openDataDir(fsys vfs.FS, path string, cfg *Config) (*dataDir, error) {
	dir := &dataDir{path: path, flusher: newFlusher()}
	dir.prefix, _ = filepath.Split(filepath.Join(path, "log"))
	unsynced, err := vfs.MakeDir(fsys, path)
	if err != nil {
		return dir, err
	}

	lock, err := fsys.Lock(filepath.Join(path, lockName))
	if errors.Is(err, vfs.ErrLocked) {
		return dir, fatalError{fmt.Errorf("the data directory %s is used by another process: %w", path, err)}
	}
	if err != nil {
		return dir, err
	}
	dir.lock = lock
	return dir, dir.identify(fsys, cfg, unsynced)
}

// unlock releases the directory's lock.
func (dd *dataDir) unlock() error {
	if dd.lock == nil {
		return nil
	}
	return dd.lock.Close()
}

// identify reads meta.properties, or writes it if the directory is new. It adds a directory ID to files from older
// versions. unsynced lists the parent directories that still need a sync.
func (dd *dataDir) identify(fsys vfs.FS, cfg *Config, unsynced []string) error {
	if err := CheckNotKafka(fsys, []string{dd.path}); err != nil {
		return fatalError{err}
	}

	meta, err := ReadMetaProperties(fsys, dd.path)
	isNew := errors.Is(err, ErrNotFormatted)
	switch {
	case isNew:
		if err := dd.mayFormat(fsys, cfg, err); err != nil {
			return err
		}
		meta = MetaProperties{NodeID: cfg.NodeID, ClusterID: cfg.ClusterID}
	case err != nil:
		return err
	}
	if err := meta.check(dd.path, cfg); err != nil {
		return fatalError{err}
	}

	if isNew {
		meta.Version, meta.DirectoryID = 1, NewDirectoryID(cfg.NewID)
		dd.id, dd.replaced = meta.DirectoryID, true // a new directory has none of an earlier process's records
		return dd.format(fsys, meta, unsynced)
	}

	if meta.DirectoryID == (UUID{}) {
		meta.DirectoryID = NewDirectoryID(cfg.NewID)
		if err := WriteMetaProperties(fsys, dd.path, meta); err != nil {
			return err
		}
	}
	dd.id = meta.DirectoryID
	return nil
}

// format writes the identity of a new directory.
func (dd *dataDir) format(fsys vfs.FS, meta MetaProperties, unsynced []string) error {
	// Write an empty checkpoint, so that from now on a missing file means that it was lost, not that nothing was ever
	// flushed. WriteMetaProperties syncs the directory for both files.
	if err := vfs.ReplaceFile(fsys, filepath.Join(dd.path, recoveryPointName), new(checkpoint).bytes()); err != nil {
		return err
	}

	if unsynced == nil {
		unsynced = []string{filepath.Dir(dd.path)} // an earlier process may have crashed before syncing the parent
	}
	for _, dir := range unsynced {
		if err := fsys.SyncDir(dir); err != nil {
			return err
		}
	}

	return WriteMetaProperties(fsys, dd.path, meta)
}

// mayFormat returns an error unless a directory without meta.properties may be formatted. If it contains logs, the file
// was lost and their owner is unknown. An empty directory may be the mount point of an unmounted disk, so only an
// operator may format it, unless the whole node is new.
func (dd *dataDir) mayFormat(fsys vfs.FS, cfg *Config, notFormatted error) error {
	holds, err := HoldsLogs(fsys, dd.path)
	switch {
	case err != nil:
		return err
	case holds:
		return fmt.Errorf("%s contains logs, but its meta.properties is missing. Restore the file or, %s, %s", dd.path, ifOwnLogs, formatAgain)
	case !cfg.Format:
		return fatalError{notFormatted}
	}
	return nil
}

// HoldsLogs reports whether a directory contains partition logs or a metadata log. A missing directory contains none.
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
