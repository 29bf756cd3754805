package server

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/netip"

	"github.com/brolga-io/brolga/internal/model/auth"
)

// Security holds a listener's encryption and authentication settings. The zero value accepts plaintext connections as
// auth.Anonymous.
type Security struct {
	// TLS returns the TLS config for the next connection, so that a certificate can be rotated without reopening the
	// listener. It is nil for a listener without TLS.
	TLS func() *tls.Config
	// CertificatePrincipal returns the principal for the client's certificate. It is not called with RequiresSASL. If it
	// is nil, the client stays anonymous. An error closes the connection.
	CertificatePrincipal func(tls.ConnectionState) (auth.Principal, error)
	// CertificateChecked, if set, is told of each client that has authenticated with a certificate or failed to. subject is
	// the name in its certificate, if known, and the principal is empty after a failure.
	CertificateChecked func(from netip.Addr, p auth.Principal, subject string)
	// RequiresSASL requires clients to authenticate with SASL. Until they do, all requests go to Handler.Serve, which calls
	// Conn.LoggedIn on success.
	RequiresSASL bool
	// MaxLoginBytes limits the size of requests before authentication (sasl.server.max.receive.size); 0 means 512 KiB.
	MaxLoginBytes int

	preset     *auth.Principal // see AttachAs
	handshakes *handshakeSlots
}

// Credential names a SCRAM user in the metadata, or a delegation token and its owner.
type Credential struct {
	User    string
	TokenID string // "" for a password
}

// session is the principal of a connection and the time until which it is valid.
type session struct {
	principal auth.Principal
	// openUntilMs is the Unix time in ms until which requests are accepted, or 0 before authentication. A single
	// comparison therefore determines whether a request may be staged.
	openUntilMs int64
}

// forever is the expiry time of a session that never expires.
const forever = math.MaxInt64

// Principal returns the connection's principal.
func (c *Conn) Principal() auth.Principal { return c.session.principal }

// HasValidSession reports whether the client is authenticated, or need not be, and its session has not expired.
func (c *Conn) HasValidSession() bool { return c.nowMs < c.session.openUntilMs }

// SessionEndMs returns the Unix time in milliseconds at which the session expires.
func (c *Conn) SessionEndMs() int64 { return c.session.openUntilMs }

// Encrypted reports whether the connection uses TLS.
func (c *Conn) Encrypted() bool { return c.secured != nil }

// LoggedIn sets the authenticated principal. The session expires at the Unix time untilMs, or never if that is 0. Only
// the handler may call it, from Serve.
func (c *Conn) LoggedIn(p auth.Principal, untilMs int64) {
	if untilMs == 0 {
		untilMs = forever
	}
	c.session = session{principal: p, openUntilMs: untilMs}
	c.in.maxBytes = c.srv.cfg.MaxRequestBytes

	if c.authenticating { // false when the client reauthenticates
		c.openAccount()
		c.srv.markAuthenticated(c)
	}
}

// AcceptRawTokens sets whether frames shorter than a request header are accepted. This is needed after SaslHandshake version
// 0, which is followed by raw SASL tokens.
func (c *Conn) AcceptRawTokens(accept bool) {
	c.in.minBytes = minFrameBytes
	if accept {
		c.in.minBytes = 0
	}
}

// defaultLoginBytes is the default of Security.MaxLoginBytes.
const defaultLoginBytes = 512 << 10

// handshakeError indicates a failed TLS handshake, or a certificate that maps to no principal.
type handshakeError struct{ err error }

func (e handshakeError) Error() string { return fmt.Sprintf("SSL handshake failed: %v", e.err) }

func (e handshakeError) Unwrap() error { return e.err }

// runSecured performs the TLS handshake and then serves requests. A handshake that takes too
// long is ended by the sweep, like a connection that sends no request.
func (c *Conn) runSecured() {
	err := c.handshake()
	c.reportCertificate(err)
	if err != nil {
		c.end(handshakeError{err})
		return
	}
	c.runRequests()
}

// reportCertificate passes the result of the handshake to Security.CertificateChecked.
func (c *Conn) reportCertificate(err error) {
	if c.security.CertificateChecked == nil {
		return
	}

	chain := c.secured.ConnectionState().PeerCertificates
	if untrusted, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		chain = untrusted.UnverifiedCertificates // a chain that was rejected is not in the connection state
	}
	var subject string
	if len(chain) > 0 {
		subject = chain[0].Subject.String()
	}

	switch from := c.RemoteAddr().Addr().Unmap(); {
	case errors.Is(err, io.EOF): // a port check
	case err != nil:
		c.security.CertificateChecked(from, auth.Principal{}, subject)
	case len(chain) > 0 && !c.security.RequiresSASL: // with SASL, the certificate does not authenticate the client
		c.security.CertificateChecked(from, c.session.principal, subject)
	}
}

// handshake performs the TLS handshake. On a listener without SASL, that completes the authentication.
func (c *Conn) handshake() error {
	err := c.secured.Handshake()
	c.endHandshake()
	if err != nil {
		return err
	}

	if c.security.RequiresSASL {
		return nil // LoggedIn sets the principal and opens the account
	}

	if c.security.CertificatePrincipal != nil {
		principal, err := c.security.CertificatePrincipal(c.secured.ConnectionState())
		if err != nil {
			return err
		}
		c.session.principal = principal
	}

	c.openAccount()
	c.srv.markAuthenticated(c)
	return nil
}

// readSecured reads from a TLS connection. While it is idle, it waits for the first bytes of a
// request without a large buffer.
func (c *Conn) readSecured() (int, error) {
	if c.in.buf != nil {
		return c.nc.Read(c.in.free())
	}
	n, err := c.nc.Read(c.firstBytes[:])
	if n == 0 || err != nil {
		return 0, err
	}
	return copy(c.in.free(), c.firstBytes[:n]), nil
}

// closeSocket closes the connection. If aborted is set, it skips the TLS close_notify alert, because sending that could
// block until the client reads.
func (c *Conn) closeSocket(aborted bool) error {
	// A reset makes a new client try another broker, whereas franz-go takes an orderly close for wrong security settings. On an
	// established connection, it could discard responses that matter.
	if tcp, ok := c.socket.(*net.TCPConn); ok && c.srv.draining.Load() && !c.established {
		_ = tcp.SetLinger(0) // fails only if the connection has already ended
		aborted = true
	}

	if aborted || c.secured == nil {
		return c.socket.Close()
	}
	err := c.nc.Close()
	if errors.Is(err, net.ErrClosed) {
		return err
	}
	return nil // the client may have disconnected already
}
