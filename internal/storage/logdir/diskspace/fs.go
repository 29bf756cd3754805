package diskspace

import (
	"io"
	"io/fs"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// FS wraps Options.FS so that operations in the guarded directories use the ballast, or wait, when they run out of
// space. Syncs are passed through unchanged.
func (g *Guard) FS() vfs.FS { return guardedFS{g.o.FS, g} }

type guardedFS struct {
	vfs.FS
	g *Guard
}

// do runs an operation on the file name, and passes it to Guard.retry if it fails for lack of space.
func (s guardedFS) do(name string, op func() error) error {
	err := op()
	if err != nil && vfs.IsNoSpace(err) {
		return s.g.retry(name, 0, err, op)
	}
	return err
}

func (s guardedFS) Open(name string, flag int, perm fs.FileMode) (f vfs.File, err error) {
	err = s.do(name, func() error {
		f, err = s.FS.Open(name, flag, perm)
		return err
	})
	if err != nil {
		return nil, err
	}
	return &guardedFile{f, s.g}, nil
}

func (s guardedFS) MkdirAll(path string, perm fs.FileMode) error {
	return s.do(path, func() error { return s.FS.MkdirAll(path, perm) })
}

func (s guardedFS) Rename(oldName, newName string) error {
	return s.do(newName, func() error { return s.FS.Rename(oldName, newName) })
}

// Remove is guarded because it needs free space on copy-on-write file systems.
func (s guardedFS) Remove(name string) error {
	return s.do(name, func() error { return s.FS.Remove(name) })
}

func (s guardedFS) RemoveAll(path string) error {
	return s.do(path, func() error { return s.FS.RemoveAll(path) })
}

func (s guardedFS) Lock(path string) (lock io.Closer, err error) {
	err = s.do(path, func() error {
		lock, err = s.FS.Lock(path)
		return err
	})
	return lock, err
}

type guardedFile struct {
	vfs.File
	g *Guard
}

func (f *guardedFile) WriteAt(p []byte, off int64) (int, error) {
	n, err := f.File.WriteAt(p, off)
	if err != nil {
		return f.retryWrite([][]byte{p}, off, n, err)
	}
	return n, nil
}

// WriteAtv implements vfs.VectorWriter.
func (f *guardedFile) WriteAtv(bufs [][]byte, off int64) (int, error) {
	n, err := vfs.WriteAtv(f.File, bufs, off)
	if err != nil {
		return f.retryWrite(bufs, off, n, err)
	}
	return n, nil
}

// retryWrite retries a whole write that failed after n bytes, if it failed for lack of space.
func (f *guardedFile) retryWrite(bufs [][]byte, off int64, n int, err error) (int, error) {
	if !vfs.IsNoSpace(err) || f.g.o.Optional(f.Name()) {
		return n, err
	}

	missing := -n
	for _, b := range bufs {
		missing += len(b)
	}
	err = f.g.retry(f.Name(), missing, err, func() error {
		n, err = vfs.WriteAtv(f.File, bufs, off)
		return err
	})
	return n, err
}

func (f *guardedFile) Truncate(size int64) error {
	return guardedFS{g: f.g}.do(f.Name(), func() error { return f.File.Truncate(size) })
}
