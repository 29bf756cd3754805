package peer

import (
	"crypto/tls"
	"fmt"
	"net"
	"time"

	"github.com/brolga-io/brolga/internal/model/clientsecurity"
)

// Security holds the TLS and SASL settings of outgoing connections.
type Security struct {
	// TLS returns the settings for a connection to a host. It is nil without TLS, as Login is without SASL.
	TLS      func(host string) *tls.Config
	Login    *clientsecurity.Login
	ClientID string
}

// Wrap adds the TLS handshake and SASL authentication to plain, which opens a TCP connection.
func (s Security) Wrap(plain Dial) Dial {
	if s.TLS == nil && s.Login == nil {
		return plain
	}

	return func(address string, timeout time.Duration) (net.Conn, error) {
		nc, err := plain(address, timeout)
		if err != nil {
			return nil, err
		}

		// The timeout starts again for the handshakes, and must not apply to later requests.
		var secured net.Conn
		if err = nc.SetDeadline(time.Now().Add(timeout)); err == nil {
			secured, err = s.authenticate(address, nc)
		}
		if err == nil {
			err = nc.SetDeadline(time.Time{})
		}
		if err != nil {
			nc.Close()
			return nil, err
		}
		return secured, nil
	}
}

// authenticate performs the TLS handshake and the SASL login, as far as they are configured, and returns the connection to use.
func (s Security) authenticate(address string, nc net.Conn) (net.Conn, error) {
	if s.TLS != nil {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		secured := tls.Client(nc, s.TLS(host))
		if err := secured.Handshake(); err != nil {
			return nil, fmt.Errorf("SSL handshake with %s failed: %w", address, err)
		}
		nc = secured
	}

	if s.Login == nil {
		return nc, nil
	}
	lifetime, err := LogIn(nc, address, s.ClientID, s.Login)
	return Limited(nc, lifetime), err
}
