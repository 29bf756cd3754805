package vfs

import (
	"errors"
	"syscall"

	"golang.org/x/sys/unix"
)

// Usage describes the volume that contains a directory.
type Usage struct {
	// Volume identifies the volume. It is the same for all directories on it.
	Volume uint64
	// Total is the size in bytes, and Usable the bytes that an unprivileged user can still write.
	Total, Usable int64
	// NoInodes is set if the volume limits the number of files, and has reached that limit.
	NoInodes bool
}

// Space returns the usage of the volume that contains a directory of the real file system.
func Space(dir string) (Usage, error) {
	var volume unix.Statfs_t
	var stat unix.Stat_t
	if err := errors.Join(unix.Statfs(dir, &volume), unix.Stat(dir, &stat)); err != nil {
		return Usage{}, err
	}

	blockSize := blockBytes(&volume)
	return Usage{
		Volume:   uint64(stat.Dev),
		Total:    int64(volume.Blocks) * blockSize,
		Usable:   int64(volume.Bavail) * blockSize,
		NoInodes: volume.Files > 0 && volume.Ffree == 0,
	}, nil
}

// IsNoSpace reports whether err indicates a full volume or an exceeded quota. An fsync that fails with such an error
// must still not be retried.
func IsNoSpace(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// Allocate makes f at least size bytes long and allocates disk space for it. Where fallocate is not available, it
// appends zeros.
func Allocate(f File, size int64) error {
	if err := fallocate(f.OSFile(), size); !IsUnsupported(err) {
		return err
	}

	at, err := f.Size()
	if err != nil {
		return err
	}

	zeros := make([]byte, min(size, 256<<10))
	for ; at < size; at += int64(len(zeros)) {
		n := min(int64(len(zeros)), size-at)
		if _, err := f.WriteAt(zeros[:n], at); err != nil {
			return err
		}
	}
	return nil
}
