package server

import (
	"context"
	"errors"
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// TCP keep-alive settings for accepted connections, matching the defaults of package net.
const (
	keepAliveSeconds = 15
	keepAliveProbes  = 9
)

// Listen opens a TCP listener whose connections inherit its keep-alive settings. Package net would make four system
// calls per connection to set them. Listen also disables Multipath TCP, which Kafka does not use and which slows down
// accepting.
func Listen(address string) (net.Listener, error) {
	lc := net.ListenConfig{KeepAlive: -1, Control: func(_, _ string, socket syscall.RawConn) error {
		var optionErr error
		err := socket.Control(func(fd uintptr) {
			optionErr = errors.Join(
				unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1),
				unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, keepAliveSeconds),
				unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_KEEPINTVL, keepAliveSeconds),
				unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_KEEPCNT, keepAliveProbes))
		})
		return errors.Join(err, optionErr)
	}}
	lc.SetMultipathTCP(false)
	return lc.Listen(context.Background(), "tcp", address)
}
