package vfs

import (
	"errors"
	"os"
	"sync"
	"syscall"
	"time"
)

// osFile is a File over a real descriptor.
type osFile struct {
	f *os.File

	mu  sync.Mutex // guards vec
	vec vecScratch // reused by WriteAtv, so that an append allocates nothing
}

func (o *osFile) Close() error              { return o.f.Close() }
func (o *osFile) Sync() error               { return o.f.Sync() }
func (o *osFile) Truncate(size int64) error { return o.f.Truncate(size) }
func (o *osFile) Name() string              { return o.f.Name() }
func (o *osFile) OSFile() *os.File          { return o.f }

func (o *osFile) ReadAt(p []byte, off int64) (int, error) { return retryMemory(o.f.ReadAt, p, off) }

func (o *osFile) WriteAt(p []byte, off int64) (int, error) {
	n, err := retryMemory(o.f.WriteAt, p, off)
	if IsUnsupported(err) && restoreCache(o.f) {
		return retryMemory(o.f.WriteAt, p, off)
	}
	return n, err
}

// retryMemory reads or writes all of p, retrying on ENOMEM, which is transient and not a disk failure.
func retryMemory(do func([]byte, int64) (int, error), p []byte, off int64) (int, error) {
	n, err := do(p, off)
	for errors.Is(err, syscall.ENOMEM) {
		time.Sleep(maxRetryPause)
		var more int
		more, err = do(p[n:], off+int64(n))
		n += more
	}
	return n, err
}

// IsUnsupported reports whether err, from a system call with valid arguments, means that the kernel or the file system lacks that call.
// The caller can then use a portable one. That does not apply to a sync, whose failure is always final.
func IsUnsupported(err error) bool {
	return errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EINVAL)
}

func (o *osFile) Size() (int64, error) {
	fi, err := o.f.Stat()
	if err != nil {
		return 0, err
	}
	return fi.Size(), nil
}
