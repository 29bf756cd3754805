package server

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"syscall"
)

// Attach returns an in-process connection to a listener that the server treats as one from the
// address from, for ACLs, connection limits and logs. The listener's TLS and SASL apply as usual.
// It fails if the listener is not being served or has reached max.connections.
func (s *Server) Attach(listener string, from netip.Addr) (net.Conn, error) {
	s.mu.Lock()
	security, room := s.security[listener], s.roomLocked(listener)
	s.mu.Unlock()
	if security == nil || !room {
		return nil, fmt.Errorf("listener %s accepts no connections now", listener)
	}
	client, own, err := socketPair()
	if err != nil {
		return nil, err
	}
	s.start(attachedConn{own, net.TCPAddrFromAddrPort(netip.AddrPortFrom(from, 0))}, listener, security)
	return client, nil
}

// attachedConn is the server's end of a connection from Attach.
type attachedConn struct {
	*net.UnixConn
	remote net.Addr
}

// RemoteAddr returns the address that was passed to Attach.
func (c attachedConn) RemoteAddr() net.Addr { return c.remote }

// socketPair returns two connected sockets. Unlike net.Pipe they are buffered, which TLS and
// pipelined requests rely on.
func socketPair() (a, b *net.UnixConn, err error) {
	syscall.ForkLock.RLock()
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err == nil {
		syscall.CloseOnExec(fds[0])
		syscall.CloseOnExec(fds[1])
	}
	syscall.ForkLock.RUnlock()
	if err != nil {
		return nil, nil, os.NewSyscallError("socketpair", err)
	}
	var conns []*net.UnixConn
	for _, fd := range fds {
		f := os.NewFile(uintptr(fd), "socketpair")
		nc, failed := net.FileConn(f)
		if c, ok := nc.(*net.UnixConn); ok {
			conns = append(conns, c)
		}
		err = errors.Join(err, failed, f.Close())
	}
	if err != nil {
		for _, c := range conns {
			c.Close()
		}
		return nil, nil, err
	}
	return conns[0], conns[1], nil
}
