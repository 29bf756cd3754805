package server

import (
	"errors"
	"os"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// sendfileStepBytes limits one sendfile call, so that a slow peer does not keep the thread in
// the kernel for long.
const sendfileStepBytes = 256 << 10

var errSliceChanged = errors.New("the file changed while it was being sent")

// sendfile writes head followed by slice, which is at position pos in fd, without copying the file data through user space.
// It returns how much of the slice it has sent. If the file system does not support sendfile, the caller must copy the rest.
func (c *Conn) sendfile(head []byte, slice FileSlice, fd uintptr, pos int64) (sent int, err error) {
	headSent, left := 0, slice.Len()
	var opErr error

	c.markWriteStart()
	defer c.writingSince.Store(0)

	// When the socket is full, the callback returns false and is called again later. It then resumes from the progress in the variables
	// above. It returns true when it has finished or failed.
	pollErr := c.raw.Write(func(sock uintptr) bool {
		for headSent < len(head) {
			// MSG_MORE sends the head in the same TCP segment as the first file bytes.
			n, err := unix.SendmsgN(int(sock), head[headSent:], nil, nil, unix.MSG_MORE|unix.MSG_NOSIGNAL)
			if again, stop := classifyErrno(err, &opErr); again {
				continue
			} else if stop {
				return opErr != nil // false after EAGAIN
			}
			headSent += n
		}

		for left > 0 {
			// With a slow peer, the file may be truncated and overwritten during the transfer.
			if _, _, ok := slice.Region(); !ok {
				opErr = errSliceChanged
				return true
			}

			n, err := syscall.Sendfile(int(sock), int(fd), &pos, min(left, sendfileStepBytes))
			if vfs.IsUnsupported(err) {
				return true
			}
			if again, stop := classifyErrno(err, &opErr); again {
				continue
			} else if stop {
				return opErr != nil // false after EAGAIN
			}
			if n == 0 { // the file is shorter than the slice
				opErr = os.NewSyscallError("sendfile", syscall.ENODATA)
				return true
			}
			left -= n
			c.markWriteStart()
		}
		return true
	})

	if errors.Is(opErr, syscall.EIO) || errors.Is(opErr, syscall.ENODATA) {
		// Only a read through the slice tells its owner that the file is damaged.
		_, _ = slice.ReadAt(make([]byte, min(left, sendfileStepBytes)), int64(slice.Len()-left))
	}

	if opErr == nil {
		opErr = pollErr
	}
	return slice.Len() - left, opErr
}

// classifyErrno interprets the error of a system call: again for EINTR, and stop for any other error. It stores the error in
// fatal unless it is EAGAIN.
func classifyErrno(err error, fatal *error) (again, stop bool) {
	switch err {
	case nil:
		return false, false
	case syscall.EINTR:
		return true, false
	case syscall.EAGAIN:
		return false, true
	}
	*fatal = os.NewSyscallError("sendfile", err)
	return false, true
}
