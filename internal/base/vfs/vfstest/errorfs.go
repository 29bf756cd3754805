package vfstest

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// Op is a kind of file system operation, for ErrorFS.
type Op uint8

// The operations ErrorFS can fail.
const (
	OpOpen Op = iota
	OpRead
	OpWrite
	OpSync // Sync and Datasync
	OpTruncate
	OpSize
	OpMkdir
	OpRename
	OpRemove // Remove and RemoveAll
	OpReadDir
	OpStat
	OpSyncDir
	OpLock
	OpClose
)

// Changes reports whether the operation can change what is on disk.
func (o Op) Changes() bool {
	switch o {
	case OpOpen, OpWrite, OpSync, OpTruncate, OpMkdir, OpRename, OpRemove, OpSyncDir:
		return true
	}
	return false
}

// ErrTorn can be returned by an Injector for OpWrite. The write then fails after writing half of its bytes.
var ErrTorn = errors.New("torn write")

// ErrWriteback can be returned by an Injector for OpSync on a Mem. As on Linux, the file's unsynced writes then stay readable, but no
// later sync makes them durable.
var ErrWriteback = errors.New("writeback failed")

// Injector is called before each operation; if it returns an error, the operation fails with
// it. It must be safe for concurrent use.
type Injector func(op Op, name string) error

// ErrorFS passes operations to another FS unless its Injector returns an error.
type ErrorFS struct {
	base   vfs.FS
	inject Injector
}

// NewErrorFS wraps base.
func NewErrorFS(base vfs.FS, inject Injector) *ErrorFS { return &ErrorFS{base: base, inject: inject} }

// FailNth returns an Injector that fails only the nth operation (counting from 1) of kind op whose name satisfies
// match. A nil match accepts every name.
func FailNth(op Op, nth int64, match func(name string) bool, err error) Injector {
	var seen atomic.Int64
	return func(got Op, name string) error {
		if got == op && (match == nil || match(name)) && seen.Add(1) == nth {
			return err
		}
		return nil
	}
}

// check calls the Injector, and wraps its error as the operating system's would be.
func (e *ErrorFS) check(op Op, name string) error {
	if err := e.inject(op, name); err != nil {
		return &fs.PathError{Op: "injected", Path: name, Err: err}
	}
	return nil
}

// Open implements FS.
func (e *ErrorFS) Open(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if err := e.check(OpOpen, name); err != nil {
		return nil, err
	}
	f, err := e.base.Open(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return &errorFile{File: f, fs: e}, nil
}

// MkdirAll implements FS.
func (e *ErrorFS) MkdirAll(name string, perm fs.FileMode) error {
	if err := e.check(OpMkdir, name); err != nil {
		return err
	}
	return e.base.MkdirAll(name, perm)
}

// Rename implements FS.
func (e *ErrorFS) Rename(oldName, newName string) error {
	if err := e.check(OpRename, oldName); err != nil {
		return err
	}
	return e.base.Rename(oldName, newName)
}

// Remove implements FS.
func (e *ErrorFS) Remove(name string) error {
	if err := e.check(OpRemove, name); err != nil {
		return err
	}
	return e.base.Remove(name)
}

// RemoveAll implements FS.
func (e *ErrorFS) RemoveAll(name string) error {
	if err := e.check(OpRemove, name); err != nil {
		return err
	}
	return e.base.RemoveAll(name)
}

// ReadDir implements FS.
func (e *ErrorFS) ReadDir(name string) ([]fs.DirEntry, error) {
	if err := e.check(OpReadDir, name); err != nil {
		return nil, err
	}
	return e.base.ReadDir(name)
}

// Stat implements FS.
func (e *ErrorFS) Stat(name string) (fs.FileInfo, error) {
	if err := e.check(OpStat, name); err != nil {
		return nil, err
	}
	return e.base.Stat(name)
}

// SyncDir implements FS.
func (e *ErrorFS) SyncDir(name string) error {
	if err := e.check(OpSyncDir, name); err != nil {
		return err
	}
	return e.base.SyncDir(name)
}

// Lock implements FS.
func (e *ErrorFS) Lock(name string) (io.Closer, error) {
	if err := e.check(OpLock, name); err != nil {
		return nil, err
	}
	return e.base.Lock(name)
}

// errorFile is a file opened through an ErrorFS. It does not implement VectorWriter, so each buffer of a vectored write
// is a separate operation.
type errorFile struct {
	vfs.File
	fs *ErrorFS
}

func (f *errorFile) OSFile() *os.File { return f.File.OSFile() }

func (f *errorFile) ReadAt(p []byte, off int64) (int, error) {
	if err := f.fs.check(OpRead, f.Name()); err != nil {
		return 0, err
	}
	return f.File.ReadAt(p, off)
}

func (f *errorFile) WriteAt(p []byte, off int64) (int, error) {
	err := f.fs.check(OpWrite, f.Name())
	if errors.Is(err, ErrTorn) {
		n, werr := f.File.WriteAt(p[:len(p)/2], off)
		return n, errors.Join(err, werr)
	}
	if err != nil {
		return 0, err
	}
	return f.File.WriteAt(p, off)
}

func (f *errorFile) Sync() error     { return f.sync(f.File.Sync) }
func (f *errorFile) Datasync() error { return f.sync(f.File.Datasync) }

func (f *errorFile) sync(sync func() error) error {
	err := f.fs.check(OpSync, f.Name())
	if err == nil {
		return sync()
	}
	if errors.Is(err, ErrWriteback) {
		f.File.(*memFile).abandonWrites()
	}
	return err
}

func (f *errorFile) Truncate(size int64) error {
	if err := f.fs.check(OpTruncate, f.Name()); err != nil {
		return err
	}
	return f.File.Truncate(size)
}

func (f *errorFile) Size() (int64, error) {
	if err := f.fs.check(OpSize, f.Name()); err != nil {
		return 0, err
	}
	return f.File.Size()
}

// Close always closes the underlying file; the injector can only replace its result.
func (f *errorFile) Close() error {
	err := f.fs.check(OpClose, f.Name())
	if cerr := f.File.Close(); err == nil {
		err = cerr
	}
	return err
}
