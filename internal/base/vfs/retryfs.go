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
func (p *RetryFS) try(name string, op func() error) error {
	err := op()
	if err == nil || !exhausted(err) {
		return err
	}

	if p.Waiting != nil {
		p.Waiting(name, err)
	}

	sleep := p.Sleep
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
func (p *RetryFS) Open(name string, flag int, perm fs.FileMode) (f File, err error) {
	err = p.try(name, func() error { f, err = p.FS.Open(name, flag, perm); return err })
	return f, err
}

// MkdirAll implements FS.
func (p *RetryFS) MkdirAll(path string, perm fs.FileMode) error {
	return p.try(path, func() error { return p.FS.MkdirAll(path, perm) })
}

// Rename implements FS.
func (p *RetryFS) Rename(oldName, newName string) error {
	return p.try(oldName, func() error { return p.FS.Rename(oldName, newName) })
}

// Remove implements FS.
func (p *RetryFS) Remove(name string) error {
	return p.try(name, func() error { return p.FS.Remove(name) })
}

// RemoveAll implements FS.
func (p *RetryFS) RemoveAll(path string) error {
	return p.try(path, func() error { return p.FS.RemoveAll(path) })
}

// ReadDir implements FS.
func (p *RetryFS) ReadDir(dir string) (entries []fs.DirEntry, err error) {
	err = p.try(dir, func() error { entries, err = p.FS.ReadDir(dir); return err })
	return entries, err
}

// Stat implements FS.
func (p *RetryFS) Stat(name string) (info fs.FileInfo, err error) {
	err = p.try(name, func() error { info, err = p.FS.Stat(name); return err })
	return info, err
}

// SyncDir implements FS.
func (p *RetryFS) SyncDir(dir string) error {
	return p.try(dir, func() error { return p.FS.SyncDir(dir) })
}

// Lock implements FS.
func (p *RetryFS) Lock(path string) (lock io.Closer, err error) {
	err = p.try(path, func() error { lock, err = p.FS.Lock(path); return err })
	return lock, err
}
