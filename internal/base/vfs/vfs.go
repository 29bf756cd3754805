package vfs

import (
	"io"
	"io/fs"
	"os"
)

// FS is the set of file system operations that the storage packages use. Operating system errors are returned
// unchanged, so errors.Is works with fs.ErrNotExist and fs.ErrExist.
type FS interface {
	// Open opens name with the given os.O_* flags. perm applies to files created by O_CREATE.
	Open(name string, flag int, perm fs.FileMode) (File, error)
	// MkdirAll creates path and its missing parents.
	MkdirAll(path string, perm fs.FileMode) error
	// Rename renames oldName, replacing newName if it exists. It is durable only after SyncDir on the parent directory.
	Rename(oldName, newName string) error
	// Remove deletes one file or one empty directory.
	Remove(name string) error
	// RemoveAll deletes a directory tree. A missing path is not an error.
	RemoveAll(path string) error
	// ReadDir lists dir sorted by name.
	ReadDir(dir string) ([]fs.DirEntry, error)
	// Stat describes name.
	Stat(name string) (fs.FileInfo, error)
	// SyncDir makes the entries of dir (creations, renames, removals) durable.
	SyncDir(dir string) error
	// Lock takes an exclusive lock on path, creating the file if necessary. It fails immediately if the lock is already
	// held. Closing the result releases the lock.
	Lock(path string) (io.Closer, error)
}

// File is one open file.
type File interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
	// Sync makes content and metadata durable (fsync).
	Sync() error
	// Datasync makes content and length durable (fdatasync).
	Datasync() error
	// Truncate sets the length in bytes.
	Truncate(size int64) error
	// Size returns the current length in bytes.
	Size() (int64, error)
	// Name returns the name that was passed to Open.
	Name() string
	// OSFile returns the underlying *os.File, which sendfile requires, or nil if there is none.
	OSFile() *os.File
}

// VectorWriter is implemented by files that can write several buffers with
// one system call.
type VectorWriter interface {
	// WriteAtv writes bufs contiguously, starting at offset off. A short write always returns an error.
	WriteAtv(bufs [][]byte, off int64) (int, error)
}

// WriteAtv writes bufs contiguously, starting at offset off, with a single system call if f supports it.
func WriteAtv(f File, bufs [][]byte, off int64) (int, error) {
	if len(bufs) == 1 {
		return f.WriteAt(bufs[0], off)
	}
	if v, ok := f.(VectorWriter); ok {
		return v.WriteAtv(bufs, off)
	}

	total := 0
	for _, b := range bufs {
		n, err := f.WriteAt(b, off+int64(total))
		total += n
		if err != nil {
			return total, err
		}
	}
	return total, nil
}
