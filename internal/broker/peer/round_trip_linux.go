package peer

import (
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// roundTripTime returns the round-trip time that the operating system has measured, 0 if unknown.
func roundTripTime(nc net.Conn) time.Duration {
	sc, ok := socketOf(nc).(syscall.Conn)
	if !ok {
		return 0
	}
	raw, err := sc.SyscallConn()
	if err != nil {
		return 0
	}

	var micros uint32
	_ = raw.Control(func(fd uintptr) { // fails only if the connection is closed
		if info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
			micros = info.Rtt
		}
	})
	return time.Duration(micros) * time.Microsecond
}
