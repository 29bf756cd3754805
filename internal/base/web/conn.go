package web

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/netip"
	"runtime"
	"slices"
	"time"
)

// Estimates of the memory of a connection, in bytes. Package http limits only the size of a header, which takes twenty times as much
// memory if it consists of tiny fields.
const (
	plainConnCost = 20 << 10
	tlsConnCost   = 64 << 10
	// byteCost covers a buffer that grows, and a copy of it.
	byteCost = 3
	// fieldCost is the parsed form of a header field, a declared trailer, a query parameter or a cookie, which is the largest.
	fieldCost = 200
	// readAheadBytes is the size of the read buffer in package http.
	readAheadBytes = 4 << 10
)

// headerCost estimates the memory that a part of a header takes once it is parsed.
func headerCost(part []byte) int64 {
	var fields int
	for _, separator := range []byte("\n,;&") {
		fields += bytes.Count(part, []byte{separator})
	}
	return int64(len(part)*byteCost + fields*fieldCost)
}

// withoutBody cuts a part of a header at its end, if it has one. An empty line at the very start may precede the request instead.
func withoutBody(part []byte) []byte {
	if end := bytes.Index(part, []byte("\r\n\r\n")); end > 0 {
		return part[:end]
	}
	return part
}

// limitedConn is a TCP connection of a limitedListener.
type limitedConn struct {
	net.Conn
	listener *limitedListener
	from     netip.Addr // the client's IPv4 address, or the /64 prefix of its IPv6 address
	// handshaken is written before the first request, and read only by Read.
	handshaken bool
	// closed ends when the connection is closed.
	closed context.Context
	cancel context.CancelFunc

	// The other fields are guarded by listener.mu.
	kept      bool  // protected by KeepConn
	removed   bool  // no longer counted by the listener
	inBody    bool  // the header of the current request is complete
	overhead  int64 // the cost of the connection itself, until a request on it has been authenticated
	header    int64 // the cost of the current header
	readAhead int64 // the most that the start of a pipelined request can cost, which is read along with the current one
}

// charge returns what the connection counts against the memory limit.
func (c *limitedConn) charge() int64 {
	if c.removed {
		return 0
	}
	return c.overhead + c.header
}

// update changes the state of the connection, and then enforces the memory limit.
func (c *limitedConn) update(change func()) {
	c.listener.mu.Lock()
	before := c.charge()
	change()
	c.listener.bytes += c.charge() - before
	victims := c.listener.evictForMemoryLocked()
	c.listener.mu.Unlock()

	// The victims have been removed from the listener, so only their sockets remain to be closed.
	for _, victim := range victims {
		c.listener.log.Info("Closed HTTP connection: unauthenticated requests have exhausted their memory",
			"address", c.listener.Addr(), "from", victim.from)
		victim.Conn.Close()
	}
}

// received accounts for bytes of HTTP. Bodies are left to the handlers, which know the user.
func (c *limitedConn) received(part []byte) {
	c.update(func() {
		if c.kept {
			return
		}

		if !c.inBody {
			c.header += headerCost(withoutBody(part))
		}
		// Package http buffers what it reads, so this part may also contain the start of the next request.
		c.readAhead = max(c.readAhead, headerCost(part[:min(len(part), readAheadBytes)]))
	})
}

// endHeader is called before a request is handled. Its header stays in memory until awaitHeader.
func (c *limitedConn) endHeader() { c.update(func() { c.inBody = true }) }

// awaitHeader is called when a response is complete.
func (c *limitedConn) awaitHeader() { c.update(func() { c.inBody, c.header = false, c.readAhead }) }

// setKept starts or ends the protection by KeepConn. Either way, it clears the charge and makes c the most recently used connection.
func (c *limitedConn) setKept(kept bool) {
	c.update(func() {
		c.kept = kept
		c.overhead, c.header, c.readAhead = 0, 0, 0
		if i := slices.Index(c.listener.conns, c); i >= 0 { // it may have been removed
			c.listener.conns = append(slices.Delete(c.listener.conns, i, i+1), c)
		}
	})
}

// Close closes the connection.
func (c *limitedConn) Close() error {
	c.listener.mu.Lock()
	c.listener.removeLocked(c)
	c.listener.mu.Unlock()
	return c.Conn.Close()
}

// CloseWrite ends a connection whose request was not read completely, after a pause in which the client can read the response. Package
// http would sleep after this call instead, and so keep the request in memory even if the connection were evicted.
func (c *limitedConn) CloseWrite() error {
	select {
	case <-c.closed.Done():
	case <-time.After(500 * time.Millisecond):
	}
	runtime.Goexit() // package http closes the connection in a deferred call
	return nil
}

// limitedConnOf returns the state of a connection that a limitedListener has accepted.
func limitedConnOf(nc net.Conn) *limitedConn {
	if secured, ok := nc.(*tlsConn); ok {
		return secured.limited
	}
	return nc.(plainConn).limitedConn
}

// plainConn is a connection without TLS.
type plainConn struct{ *limitedConn }

// Read implements io.Reader.
func (c plainConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.received(p[:n])
	return n, err
}

// handshakeConn is the connection below TLS. It accounts for the handshake, in which one message can have 256 KiB.
type handshakeConn struct{ *limitedConn }

// Read implements io.Reader.
func (c handshakeConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if !c.handshaken {
		c.update(func() { c.overhead += int64(n) * byteCost })
	}
	return n, err
}

// tlsConn is a connection with TLS. It wraps tls.Conn to see the headers, so package http leaves the handshake to it.
type tlsConn struct {
	*tls.Conn
	limited *limitedConn
}

// HandshakeContext leaves the handshake to ConnectionState. Since Go 1.27, package http would otherwise call the method of tls.Conn,
// and report a failure in its own way.
func (*tlsConn) HandshakeContext(context.Context) error { return nil }

// ConnectionState performs the handshake. Package http calls it once, before it reads the first request.
func (c *tlsConn) ConnectionState() tls.ConnectionState {
	_ = c.SetDeadline(time.Now().Add(headerTimeout)) // fails only if the connection is closed
	if err := c.Handshake(); err != nil {
		// Package tls sets Conn if what the client sent first does not look like TLS.
		if plain, ok := errors.AsType[tls.RecordHeaderError](err); ok && plain.Conn != nil {
			_, _ = io.WriteString(plain.Conn, "HTTP/1.0 400 Bad Request\r\n\r\nThis port requires TLS. Use an https:// URL.\n")
		}

		// This method cannot return the error. Package http gets one when it reads the request.
		c.limited.listener.log.Debug("Failed TLS handshake", "from", c.RemoteAddr(), "err", err)
		c.limited.Close()
	}

	_ = c.SetDeadline(time.Time{})
	c.limited.handshaken = true
	return c.Conn.ConnectionState()
}

// CloseWrite ends the TLS session, and then the connection.
func (c *tlsConn) CloseWrite() error {
	_ = c.Conn.CloseWrite() // fails only if the client is gone
	return c.limited.CloseWrite()
}

// Read implements io.Reader.
func (c *tlsConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.limited.received(p[:n])
	return n, err
}
