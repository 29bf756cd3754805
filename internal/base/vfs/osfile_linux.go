package vfs

import (
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// maxIOVec is the kernel's limit of buffers per pwritev (IOV_MAX).
const maxIOVec = 1024

// vecScratch is the argument of pwritev. It is empty on other systems.
type vecScratch []unix.Iovec

// Datasync calls fdatasync and retries only on EINTR. After any other error the state of the dirty pages is unknown, so
// the caller must treat the failure as permanent.
func (o *osFile) Datasync() error {
	for {
		err := unix.Fdatasync(int(o.f.Fd()))
		if err == unix.EINTR {
			continue
		}
		runtime.KeepAlive(o.f)
		if err != nil {
			return &os.PathError{Op: "fdatasync", Path: o.f.Name(), Err: err}
		}
		return nil
	}
}

// WriteAtv implements VectorWriter. unix.Pwritev would allocate for each call with more than
// eight buffers.
func (o *osFile) WriteAtv(bufs [][]byte, off int64) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()

	total := 0
	for len(bufs) > 0 {
		count := min(len(bufs), maxIOVec)
		written, err := o.pwritev(bufs[:count], off+int64(total))
		total += written
		if err != nil {
			return total, err
		}
		bufs = bufs[count:]
	}
	return total, nil
}

// pwritev writes at most maxIOVec buffers and finishes short writes.
func (o *osFile) pwritev(bufs [][]byte, off int64) (int, error) {
	o.vec = o.vec[:0]
	want := 0
	for _, b := range bufs {
		if len(b) > 0 {
			o.vec = append(o.vec, unix.Iovec{Base: unsafe.SliceData(b), Len: uint64(len(b))})
			want += len(b)
		}
	}
	if want == 0 {
		return 0, nil
	}

	// The kernel takes the offset in two words. On a 64-bit system, the first one holds all of it.
	written, _, errno := unix.Syscall6(unix.SYS_PWRITEV, o.f.Fd(), uintptr(unsafe.Pointer(&o.vec[0])),
		uintptr(len(o.vec)), uintptr(off), 0, 0)
	runtime.KeepAlive(bufs)
	clear(o.vec) // the scratch space must not keep the caller's buffers alive

	// These two errors count as a short write of no bytes, so that finishShort starts over with WriteAt, which retries after both.
	if errno == unix.EINTR || errno == unix.ENOMEM {
		errno, written = 0, 0
	}
	if errno != 0 {
		return 0, &os.PathError{Op: "pwritev", Path: o.f.Name(), Err: errno}
	}

	if int(written) == want {
		return want, nil
	}
	return o.finishShort(bufs, int(written), off)
}

// finishShort completes a short pwritev buffer by buffer, which surfaces the underlying error, such as a full disk.
func (o *osFile) finishShort(bufs [][]byte, done int, off int64) (int, error) {
	skip := done
	for _, b := range bufs {
		if skip >= len(b) {
			skip -= len(b)
			continue
		}
		n, err := o.WriteAt(b[skip:], off+int64(done))
		done += n
		if err != nil {
			return done, err
		}
		skip = 0
	}
	return done, nil
}

// flock is the file that holds the locks of lockFile. Closing it releases them.
type flock struct{ f *os.File }

func (l flock) Close() error { return l.f.Close() }

// lockFile takes two locks, which the kernel releases when the process dies: flock, and the record lock that Java's
// FileChannel uses. On Linux they are independent, so flock alone would not exclude Apache Kafka.
func lockFile(path string) (io.Closer, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}

	if err := unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		file.Close()
		if err == unix.EWOULDBLOCK {
			return nil, fmt.Errorf("%s: %w", path, ErrLocked)
		}
		return nil, &os.PathError{Op: "flock", Path: path, Err: err}
	}

	// Any other error means that the file system has no record locks, in which case Kafka cannot hold one either.
	err = unix.FcntlFlock(file.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_WRLCK})
	if err == unix.EAGAIN || err == unix.EACCES {
		file.Close()
		return nil, fmt.Errorf("%s: %w", path, ErrLocked)
	}
	return flock{file}, nil
}

// fallocate allocates the first size bytes of f, which may be nil.
func fallocate(f *os.File, size int64) error {
	if f == nil {
		return errors.ErrUnsupported
	}
	for {
		if err := unix.Fallocate(int(f.Fd()), 0, 0, size); err != unix.EINTR {
			runtime.KeepAlive(f)
			return os.NewSyscallError("fallocate", err)
		}
	}
}

// BypassCache makes the writes to f go directly to the disk, if its file system supports that. They must consist of whole blocks of
// 4 KiB from an AlignedBuffer, and still need a sync.
func BypassCache(f File) {
	file := f.OSFile()
	if file == nil {
		return
	}

	// Accepting O_DIRECT proves nothing, because tmpfs does so too. The alignments are 0 if there is no support.
	var stat unix.Statx_t
	err := unix.Statx(int(file.Fd()), "", unix.AT_EMPTY_PATH, unix.STATX_DIOALIGN, &stat)
	if err == nil && stat.Dio_offset_align > 0 && max(stat.Dio_offset_align, stat.Dio_mem_align) <= directAlignment {
		_, _ = unix.FcntlInt(file.Fd(), unix.F_SETFL, unix.O_DIRECT) // otherwise the page cache is used
	}
}

// useHugePages asks the kernel to move b to huge pages.
func useHugePages(b []byte) {
	clear(b)                                // the kernel skips memory that has never been touched
	_ = unix.Madvise(b, unix.MADV_COLLAPSE) // small pages are only slower
}

// StartWriteback has the kernel begin to write the modified pages of f to the disk. It makes nothing durable, and leaves any error to
// the next sync.
func StartWriteback(f File) {
	if file := f.OSFile(); file != nil {
		_ = unix.SyncFileRange(int(file.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WRITE)
	}
}

// FileIdentity returns a string, built from the inode number and change time, that distinguishes a file from any copy
// of it, even one written in its place. It also changes with the file's owner or mode. It is "" if unknown.
func FileIdentity(info os.FileInfo) string {
	if s, ok := info.Sys().(*syscall.Stat_t); ok {
		return fmt.Sprintf("%d %d.%09d", s.Ino, s.Ctim.Sec, s.Ctim.Nsec)
	}
	return ""
}
