package server

import (
	"errors"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// sendfileStepBytes limits one sendfile call, so that a slow peer does not keep the thread in
// the kernel for long.
const sendfileStepBytes = 256 << 10

var errSliceChanged = errors.New("the file changed while it was being sent")

// sendfile writes head and s, which is in fd at pos, without copying the file through this
// process. done is false if nothing was written because the kernel does not support it for
// this pair of descriptors.
func (c *Conn) sendfile(head []byte, s FileSlice, fd uintptr, pos int64) (done bool, err error) {
	sent, left := 0, s.Len()
	var opErr error
	c.writeStarts()
	defer c.writingSince.Store(0)
	werr := c.raw.Write(func(sock uintptr) bool {
		for sent < len(head) {
			// MSG_MORE: the head is sent in one segment with the first file bytes.
			m, err := unix.SendmsgN(int(sock), head[sent:], nil, nil, unix.MSG_MORE|unix.MSG_NOSIGNAL)
			if again, stop := retry(err, &opErr); again {
				continue
			} else if stop {
				return opErr != nil
			}
			sent += m
		}
		for left > 0 {
			// A slow peer can take long enough for the file to be truncated and written again.
			if _, _, ok := s.Region(); !ok {
				opErr = errSliceChanged
				return true
			}
			m, err := syscall.Sendfile(int(sock), int(fd), &pos, min(left, sendfileStepBytes))
			if again, stop := retry(err, &opErr); again {
				continue
			} else if stop {
				return opErr != nil
			}
			if m == 0 {
				opErr = os.NewSyscallError("sendfile", syscall.ENODATA)
				return true
			}
			left -= m
			c.writeStarts()
		}
		return true
	})
	if opErr == nil {
		opErr = werr
	}
	return true, opErr
}

// retry decides how to continue after a step: again for EINTR, stop for other errors. fatal
// gets the error unless the socket buffer is just full.
func retry(err error, fatal *error) (again, stop bool) {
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
