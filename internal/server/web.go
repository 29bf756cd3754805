package server

import (
	"crypto/tls"
	"net"
	"strconv"
	"strings"
	"sync"
)

// Listener helpers for the HTTP servers of a process: the console and the metrics.

// limitedListener limits the number of connections.
type limitedListener struct {
	net.Listener
	slots chan struct{}
}

// LimitConns limits l to n connections.
func LimitConns(l net.Listener, n int) net.Listener {
	return &limitedListener{l, make(chan struct{}, n)}
}

// Accept accepts the next connection. Connections above the limit are closed immediately.
func (l *limitedListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		select {
		case l.slots <- struct{}{}:
			return &limitedConn{Conn: conn, slots: l.slots}, nil
		default:
			conn.Close()
		}
	}
}

// limitedConn frees its place once.
type limitedConn struct {
	net.Conn
	slots chan struct{}
	once  sync.Once
}

// Close closes the connection.
func (c *limitedConn) Close() error {
	c.once.Do(func() { <-c.slots })
	return c.Conn.Close()
}

// URL returns the address of a listener for users. configured is what it was opened with. If it
// listens on all interfaces, the host is localhost.
func URL(configured string, a net.Addr, path string) string {
	address := a.String()
	if tcp, ok := a.(*net.TCPAddr); ok && tcp.IP.IsUnspecified() {
		address = net.JoinHostPort("localhost", strconv.Itoa(tcp.Port))
	}
	scheme, _, _ := strings.Cut(configured, ":")
	return scheme + "://" + address + path
}

// Secure adds TLS to a listener. New connections use the settings that current returns.
func Secure(l net.Listener, current func() *tls.Config) net.Listener {
	return tls.NewListener(l, &tls.Config{
		MinVersion:         tls.VersionTLS12,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return current(), nil },
	})
}
