package vfs

import (
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
)

// lockFile takes a record lock, which excludes Apache Kafka as well as brolga. The kernel releases it when the process dies.
//
// It uses flock only where there are no record locks, and never both, because they conflict with each other on SMB.
func lockFile(path string) (io.Closer, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}

	// Any other error is final, because flock would not notice another process's record lock.
	if err = lockRecords(file); IsUnsupported(err) || errors.Is(err, syscall.ENOLCK) {
		err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	}
	if err == nil {
		return file, nil
	}

	file.Close()
	if err == syscall.EAGAIN || err == syscall.EACCES {
		return nil, fmt.Errorf("%s: %w", path, ErrLocked)
	}
	return nil, &os.PathError{Op: "lock", Path: path, Err: err}
}
