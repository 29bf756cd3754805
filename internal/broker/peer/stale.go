package peer

import (
	"net"
	"syscall"
)

// socketOf returns the socket underneath any TLS or session wrapper.
func socketOf(nc net.Conn) net.Conn {
	if secured, ok := nc.(interface{ NetConn() net.Conn }); ok {
		return secured.NetConn()
	}
	return nc
}

// stale reports whether the peer has closed an idle connection. Checking first avoids sending a request whose outcome
// would be unknown. Connections without a descriptor are assumed to be open.
func stale(nc net.Conn) bool {
	sc, ok := socketOf(nc).(syscall.Conn)
	if !ok {
		return false
	}
	raw, err := sc.SyscallConn()
	if err != nil {
		return true
	}

	closed := false
	err = raw.Control(func(fd uintptr) { // Read would fail after the last request's deadline
		var b [1]byte
		n, _, err := syscall.Recvfrom(int(fd), b[:], syscall.MSG_PEEK|syscall.MSG_DONTWAIT)
		// Readable data also makes the connection unusable, because no request is outstanding.
		readable := n >= 0 && err == nil
		closed = readable || (err != syscall.EAGAIN && err != syscall.EINTR)
	})
	return closed || err != nil
}
