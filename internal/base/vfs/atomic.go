package vfs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// TempSuffix is the suffix of files that WriteFileAtomic has not renamed yet. Such files may remain after a crash and
// are safe to delete at startup.
const TempSuffix = ".tmp"

// WriteFileAtomic replaces the contents of path with data, so that a crash leaves either the old or the new contents.
// It writes and syncs a temporary file, renames it over path, and syncs the directory.
func WriteFileAtomic(fsys FS, path string, data []byte) error {
	if err := ReplaceFile(fsys, path, data); err != nil {
		return err
	}
	if err := fsys.SyncDir(filepath.Dir(path)); err != nil {
		return fmt.Errorf("failed to sync the directory of %s: %w", path, err)
	}
	return nil
}

// ReplaceFile is like WriteFileAtomic, but leaves syncing the directory to the caller. Until then, a crash may restore
// the old file.
func ReplaceFile(fsys FS, path string, data []byte) error {
	tmp := path + TempSuffix
	if err := writeSynced(fsys, tmp, data); err != nil {
		return err
	}
	if err := fsys.Rename(tmp, path); err != nil {
		return fmt.Errorf("failed to rename %s: %w", tmp, err)
	}
	return nil
}

// writeSynced is like WriteFile, but also syncs the file. It does not sync the directory.
func writeSynced(fsys FS, name string, data []byte) error {
	file, err := fsys.Open(name, os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o644)
	if err != nil {
		return fmt.Errorf("failed to create %s: %w", name, err)
	}

	if _, err = file.WriteAt(data, 0); err == nil {
		err = file.Sync()
	}
	if cerr := file.Close(); err == nil {
		err = cerr
	}
	if err != nil {
		return fmt.Errorf("failed to write %s: %w", name, err)
	}
	return nil
}

// ReadFile returns the whole content of name, or ErrTooLarge if the file is longer than
// maxBytes.
func ReadFile(fsys FS, name string, maxBytes int64) ([]byte, error) {
	file, err := fsys.Open(name, os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	size, err := file.Size()
	if err != nil {
		return nil, err
	}
	if size > maxBytes {
		return nil, fmt.Errorf("%s: %d bytes: %w", name, size, ErrTooLarge)
	}

	b := make([]byte, size)
	if err := ReadFull(file, b, 0); err != nil {
		return nil, fmt.Errorf("failed to read %s: %w", name, err)
	}
	return b, nil
}

// WriteFile replaces the content of path without syncing it.
func WriteFile(fsys FS, path string, data []byte) error {
	file, err := fsys.Open(path, os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o644)
	if err != nil {
		return fmt.Errorf("failed to create %s: %w", path, err)
	}

	_, err = file.WriteAt(data, 0)
	if cerr := file.Close(); err == nil {
		err = cerr
	}
	if err != nil {
		return fmt.Errorf("failed to write %s: %w", path, err)
	}
	return nil
}

// MakeDir creates a directory and any missing parents. It returns the directories that must be synced for the new one
// to survive a crash. The caller can defer those syncs, which are nearly free after another sync on the same file
// system.
func MakeDir(fsys FS, dir string) (unsynced []string, err error) {
	if _, err := fsys.Stat(dir); err == nil || !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	parent := filepath.Dir(dir)
	if parent != dir {
		if unsynced, err = MakeDir(fsys, parent); err != nil {
			return nil, err
		}
	}
	return append(unsynced, parent), fsys.MkdirAll(dir, 0o750)
}
