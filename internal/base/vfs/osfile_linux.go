package vfs

import (
	"errors"
	"fmt"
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

	// These errors count as a short write of no bytes, so that finishShort starts over with WriteAt, which retries after the first two.
	if errno == unix.EINTR || errno == unix.ENOMEM || (errno != 0 && IsUnsupported(errno)) {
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

// lockRecords takes the kind of lock that Java's FileChannel uses, on all of f. It belongs to the open file rather than to the process.
func lockRecords(f *os.File) error {
	return unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_WRLCK})
}

// blockBytes returns the unit of a volume's block counts. Bsize is only the preferred size of a transfer, which is 256 times as
// large in Docker Desktop's shared folders.
func blockBytes(volume *unix.Statfs_t) int64 { return volume.Frsize }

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

// restoreCache undoes BypassCache for a file whose direct write was rejected. It reports whether there was anything to undo.
func restoreCache(f *os.File) bool {
	flags, err := unix.FcntlInt(f.Fd(), unix.F_GETFL, 0)
	if err != nil || flags&unix.O_DIRECT == 0 {
		return false
	}
	_, err = unix.FcntlInt(f.Fd(), unix.F_SETFL, flags&^unix.O_DIRECT)
	return err == nil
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
