package server

import (
	"net"
	"testing"

	"golang.org/x/sys/unix"
)

// TestAcceptedConnectionsInheritKeepAlive verifies that accepted connections have the same keep-alive settings as with
// package net.
func TestAcceptedConnectionsInheritKeepAlive(t *testing.T) {
	options := func(l net.Listener) (values [5]int) {
		defer l.Close()
		client := must(net.Dial("tcp", l.Addr().String()))(t)
		defer client.Close()
		server := must(l.Accept())(t)
		defer server.Close()
		raw := must(server.(*net.TCPConn).SyscallConn())(t)
		err := raw.Control(func(fd uintptr) {
			for i, o := range [...][2]int{
				{unix.SOL_SOCKET, unix.SO_KEEPALIVE}, {unix.IPPROTO_TCP, unix.TCP_KEEPIDLE}, {unix.IPPROTO_TCP, unix.TCP_KEEPINTVL},
				{unix.IPPROTO_TCP, unix.TCP_KEEPCNT}, {unix.IPPROTO_TCP, unix.TCP_NODELAY},
			} {
				values[i] = must(unix.GetsockoptInt(int(fd), o[0], o[1]))(t)
			}
		})
		if err != nil {
			t.Fatal(err)
		}
		return values
	}
	want := options(must(net.Listen("tcp", "127.0.0.1:0"))(t))
	if got := options(must(Listen("127.0.0.1:0"))(t)); got != want {
		t.Errorf("keep-alive, idle, interval, probes and no delay are %v, with package net %v", got, want)
	}
}

// must returns a function that fails the test if there is an error.
func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}
