package commitlog

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// directory gives access to the files of a log, and describes their errors. It knows nothing of the log's state, and needs no lock.
type directory struct {
	dir atomic.Pointer[string] // changes when the log moves to another data directory
	env *Env
}

// Dir returns the directory of the log.
func (d *directory) Dir() string { return *d.dir.Load() }

func (d *directory) join(name string) string { return filepath.Join(d.Dir(), name) }

func (d *directory) path(offset int64, suffix string) string {
	return filepath.Join(d.Dir(), offsetName(offset, suffix))
}

// readDir lists the directory of the log.
func (d *directory) readDir() ([]fs.DirEntry, error) {
	entries, err := d.env.FS.ReadDir(d.Dir())
	return entries, d.storageErr("list", err)
}

func (d *directory) removeIfExists(path string) error {
	err := d.env.FS.Remove(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func (d *directory) renameIfExists(from, to string) error {
	err := d.env.FS.Rename(from, to)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// withFile opens a file for use, and does nothing if it does not exist.
func (d *directory) withFile(name string, use func(vfs.File) error) error {
	f, err := d.env.FS.Open(name, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(use(f), f.Close())
}

// syncFile syncs a file that this process has written, if it exists.
func (d *directory) syncFile(name string) error { return d.withFile(name, vfs.File.Datasync) }

// resyncFile is like syncFile, for a file that an earlier process may have failed to sync; see vfs.Rewrite.
func (d *directory) resyncFile(name string) error {
	return d.withFile(name, func(f vfs.File) error {
		size, err := f.Size()
		if err != nil {
			return err
		}

		buf := make([]byte, min(size, scanChunk))
		for pos := int64(0); pos < size; pos += scanChunk {
			b := buf[:min(scanChunk, size-pos)]
			if err := vfs.ReadFull(f, b, pos); err != nil {
				return err
			}
			if err := vfs.Rewrite(f, b, pos); err != nil {
				return err
			}
		}
		return f.Datasync()
	})
}

func (d *directory) syncDir() error { return d.env.FS.SyncDir(d.Dir()) }

// storageErr wraps the error of a file operation, so that it matches ErrStorage. It returns nil, ErrStorage and ErrCorrupt
// unchanged. op completes the message "failed to <op> <directory>".
func (d *directory) storageErr(op string, err error) error {
	if err == nil || errors.Is(err, ErrStorage) || errors.Is(err, ErrCorrupt) {
		return err
	}
	return &storageError{dir: d.Dir(), op: op, err: err}
}

// corruptErr returns a CorruptError for the batch at position pos of seg. It does not mark the segment; see MarkCorrupt.
func (d *directory) corruptErr(seg *segment, pos, offset int64, reason string) error {
	return &CorruptError{File: d.path(seg.base, logSuffix), Position: pos, Offset: offset, Reason: reason, seg: seg}
}
