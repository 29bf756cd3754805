package server

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"syscall"

	"github.com/brolga-io/brolga/internal/model/auth"
)

// Attach returns an in-process connection to a listener. The server treats it as coming from the address from, for
// ACLs, connection limits and logging. The listener's TLS and SASL settings apply as usual. Attach fails if the
// listener is not being served or has reached max.connections.
func (s *Server) Attach(listener string, from netip.Addr) (net.Conn, error) {
	return s.attach(listener, from, nil)
}

// AttachAs is like Attach, for use by the node itself: the connection has no TLS and is already authenticated as principal.
// The broker authorizes and logs its requests as that principal, so a caller that acts on behalf of a user, as the console
// does for saved searches, must authorize and log the user itself.
func (s *Server) AttachAs(listener string, principal auth.Principal) (net.Conn, error) {
	return s.attach(listener, netip.AddrFrom4([4]byte{127, 0, 0, 1}), &Security{preset: &principal})
}

// attach implements Attach and AttachAs. override, if not nil, replaces the listener's security settings.
func (s *Server) attach(listener string, from netip.Addr, override *Security) (net.Conn, error) {
	s.mu.Lock()
	security, hasSlot := s.security[listener], s.hasSlotLocked(listener)
	s.mu.Unlock()
	if security == nil || !hasSlot {
		return nil, fmt.Errorf("listener %s is not accepting connections", listener)
	}

	client, own, err := socketPair()
	if err != nil {
		return nil, err
	}

	remote := net.TCPAddrFromAddrPort(netip.AddrPortFrom(from, 0))
	s.start(attachedConn{UnixConn: own, remote: remote}, listener, cmp.Or(override, security))
	return client, nil
}

// Attached reports whether the connection was created by Attach.
func (c *Conn) Attached() bool {
	_, ok := c.socket.(attachedConn)
	return ok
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
	// ForkLock keeps a child process from inheriting the descriptors before they are marked as close-on-exec.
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

	// net.FileConn duplicates the descriptor, so the file is closed even if it succeeds.
	var conns []*net.UnixConn
	for _, fd := range fds {
		f := os.NewFile(uintptr(fd), "socketpair")
		nc, connErr := net.FileConn(f)
		if c, ok := nc.(*net.UnixConn); ok {
			conns = append(conns, c)
		}
		err = errors.Join(err, connErr, f.Close())
	}
	if err != nil {
		for _, c := range conns {
			c.Close()
		}
		return nil, nil, err
	}
	return conns[0], conns[1], nil
}
