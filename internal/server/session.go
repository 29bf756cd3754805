package server

import (
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"net"

	"github.com/brolga-io/brolga/internal/auth"
)

// Security is what a listener requires from clients. The zero value accepts plaintext
// connections as auth.Anonymous.
type Security struct {
	// TLS returns the settings for the next connection, so that a new certificate does not require
	// a new listener. It is nil for a listener without TLS.
	TLS func() *tls.Config
	// Certified returns the principal for the client's certificate. If it is nil, certificates are
	// ignored. An error closes the connection.
	Certified func(tls.ConnectionState) (auth.Principal, error)
	// Login requires clients to log in first. Until then all requests go to Handler.Serve, which
	// calls Conn.LoggedIn.
	Login bool
	// MaxLoginBytes limits the size of requests before the login (sasl.server.max.receive.size). 0
	// means 512 KiB.
	MaxLoginBytes int

	preset *auth.Principal // see AttachAs
}

// session is the principal of a connection and the time until which it is valid.
type session struct {
	principal auth.Principal
	// openUntilMs is the wall-clock time until which requests are accepted, or 0 before a login.
	// So a single comparison decides whether a request may be staged.
	openUntilMs int64
}

// forever is the end of a session without a time limit.
const forever = math.MaxInt64

// Principal returns the connection's principal.
func (c *Conn) Principal() auth.Principal { return c.session.principal }

// Open reports whether the client is logged in, or does not have to be, and its session has
// not expired.
func (c *Conn) Open() bool { return c.nowMs < c.session.openUntilMs }

// SessionEndMs returns the wall-clock time until which the session is valid.
func (c *Conn) SessionEndMs() int64 { return c.session.openUntilMs }

// Encrypted reports whether the connection uses TLS.
func (c *Conn) Encrypted() bool { return c.secured != nil }

// LoggedIn sets the principal, which is valid until the wall clock reaches untilMs, or without
// a time limit if that is 0. Only the handler may call it, in Serve.
func (c *Conn) LoggedIn(p auth.Principal, untilMs int64) {
	if untilMs == 0 {
		untilMs = forever
	}
	c.session = session{principal: p, openUntilMs: untilMs}
	c.in.maxBytes = c.srv.cfg.MaxRequestBytes
	if c.in.mem == &c.srv.loginMemory {
		c.in.countIn(&c.srv.memory)
		c.srv.entered(c)
	}
}

// TakeTokens with true accepts frames that are shorter than a request, because tokens without a
// header follow the first version of SaslHandshake. TakeTokens(false) ends that.
func (c *Conn) TakeTokens(bare bool) {
	c.in.leastBytes = minFrameBytes
	if bare {
		c.in.leastBytes = 0
	}
}

const defaultLoginBytes = 512 << 10

// handshakeError is a failed TLS handshake, or a certificate without a principal.
type handshakeError struct{ err error }

func (e handshakeError) Error() string { return fmt.Sprintf("SSL handshake failed: %v", e.err) }

func (e handshakeError) Unwrap() error { return e.err }

// runSecured performs the TLS handshake and then serves requests. A handshake that takes too
// long is ended by the sweep, like a connection that sends no request.
func (c *Conn) runSecured() {
	if err := c.handshake(); err != nil {
		c.end(handshakeError{err})
		return
	}
	c.runRequests()
}

func (c *Conn) handshake() error {
	err := c.secured.Handshake()
	c.handshakeOver()
	if err != nil {
		return err
	}
	if c.security.Login {
		return nil
	}
	if c.security.Certified != nil {
		p, err := c.security.Certified(c.secured.ConnectionState())
		if err != nil {
			return err
		}
		c.session.principal = p
	}
	c.srv.entered(c)
	return nil
}

// readSecured reads from a TLS connection. While it is idle, it waits for the first bytes of a
// request without a large buffer.
func (c *Conn) readSecured() (int, error) {
	if c.in.buf != nil {
		return c.nc.Read(c.in.free())
	}
	n, err := c.nc.Read(c.opening[:])
	if n == 0 || err != nil {
		return 0, err
	}
	return copy(c.in.free(), c.opening[:n]), nil
}

// closeSocket closes the connection. With givenUp it skips TLS's closing message, because
// sending that could block until the client reads.
func (c *Conn) closeSocket(givenUp bool) error {
	if givenUp || c.secured == nil {
		return c.socket.Close()
	}
	err := c.nc.Close()
	if errors.Is(err, net.ErrClosed) {
		return err
	}
	return nil // the client may already be gone
}
