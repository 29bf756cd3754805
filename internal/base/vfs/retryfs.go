package vfs

import (
	"errors"
	"io"
	"io/fs"
	"syscall"
	"time"
)

// RetryFS wraps an FS and retries operations while file descriptors (EMFILE, ENFILE) or memory (ENOMEM) are exhausted.
// Such an operation had no effect and the disk is healthy, but the storage packages treat every error as a disk
// failure.
//
// Only operations on paths are retried. A failed fsync is never retried, regardless of the error, because the data may
// be lost.
type RetryFS struct {
	FS
	// Waiting is called once for each operation that has to wait.
	Waiting func(name string, err error)
	// Sleep defaults to time.Sleep.
	Sleep func(time.Duration)
}

// Bounds of the exponential backoff between attempts.
const (
	minRetryPause = time.Millisecond
	maxRetryPause = 250 * time.Millisecond
)

// exhausted reports whether an operation failed because of resource exhaustion rather than a disk error. For SyncDir,
// that applies only to opening the directory, not to the sync.
func exhausted(err error) bool {
	var path *fs.PathError
	if errors.As(err, &path) && path.Op == "sync" {
		return false
	}
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) || errors.Is(err, syscall.ENOMEM)
}

// try repeats op until the resource is available.
func (r *RetryFS) try(name string, op func() error) error {
	err := op()
	if err == nil || !exhausted(err) {
		return err
	}

	if r.Waiting != nil {
		r.Waiting(name, err)
	}

	sleep := r.Sleep
	if sleep == nil {
		sleep = time.Sleep
	}
	for pause := minRetryPause; exhausted(err); pause = min(2*pause, maxRetryPause) {
		sleep(pause)
		err = op()
	}
	return err
}

// Open implements FS.
func (r *RetryFS) Open(name string, flag int, perm fs.FileMode) (f File, err error) {
	err = r.try(name, func() error {
		f, err = r.FS.Open(name, flag, perm)
		return err
	})
	return f, err
}

// MkdirAll implements FS.
func (r *RetryFS) MkdirAll(path string, perm fs.FileMode) error {
	return r.try(path, func() error { return r.FS.MkdirAll(path, perm) })
}

// Rename implements FS.
func (r *RetryFS) Rename(oldName, newName string) error {
	return r.try(oldName, func() error { return r.FS.Rename(oldName, newName) })
}

// Remove implements FS.
func (r *RetryFS) Remove(name string) error {
	return r.try(name, func() error { return r.FS.Remove(name) })
}

// RemoveAll implements FS.
func (r *RetryFS) RemoveAll(path string) error {
	return r.try(path, func() error { return r.FS.RemoveAll(path) })
}

// ReadDir implements FS.
func (r *RetryFS) ReadDir(dir string) (entries []fs.DirEntry, err error) {
	err = r.try(dir, func() error {
		entries, err = r.FS.ReadDir(dir)
		return err
	})
	return entries, err
}

// Stat implements FS.
func (r *RetryFS) Stat(name string) (info fs.FileInfo, err error) {
	err = r.try(name, func() error {
		info, err = r.FS.Stat(name)
		return err
	})
	return info, err
}

// SyncDir implements FS.
func (r *RetryFS) SyncDir(dir string) error {
	return r.try(dir, func() error { return r.FS.SyncDir(dir) })
}

// Lock implements FS.
func (r *RetryFS) Lock(path string) (lock io.Closer, err error) {
	err = r.try(path, func() error {
		lock, err = r.FS.Lock(path)
		return err
	})
	return lock, err
}
