//go:build !linux

package vfs

import (
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
)

type vecScratch struct{}

// Datasync falls back to a full sync on systems without fdatasync.
func (o *osFile) Datasync() error { return o.f.Sync() }

type flock struct{ f *os.File }

func (l flock) Close() error { return l.f.Close() }

func lockFile(path string) (io.Closer, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		file.Close()
		if err == syscall.EWOULDBLOCK {
			return nil, fmt.Errorf("%s: %w", path, ErrLocked)
		}
		return nil, &os.PathError{Op: "flock", Path: path, Err: err}
	}
	return flock{file}, nil
}

func fallocate(*os.File, int64) error { return errors.ErrUnsupported }

// FileIdentity returns "", because it is implemented only on Linux.
func FileIdentity(os.FileInfo) string { return "" }

// BypassCache does nothing on this system.
func BypassCache(File) {}

// StartWriteback does nothing on this system.
func StartWriteback(File) {}

func useHugePages([]byte) {}
