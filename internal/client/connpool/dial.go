package connpool

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
)

// DialFunc has the signature of net.Dialer.DialContext.
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// dialTimeout limits both the TCP connect and the TLS handshake.
const dialTimeout = 3 * time.Second

// dialer wraps a dial function with TLS if secure is set. A nil dial function means the default dialer.
func dialer(dial DialFunc, secure *auth.TLS) DialFunc {
	if secure == nil {
		return dial
	}
	if dial == nil {
		dial = (&net.Dialer{Timeout: dialTimeout}).DialContext
	}

	return func(ctx context.Context, network, address string) (net.Conn, error) {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}

		handshakeCtx, cancel := context.WithTimeout(ctx, dialTimeout)
		defer cancel()
		tlsConn := tls.Client(conn, secure.Client(host))
		if err := tlsConn.HandshakeContext(handshakeCtx); err != nil {
			conn.Close()
			return nil, err
		}
		return tlsConn, nil
	}
}

// TLSDialer wraps a dial function, which may be nil, with TLS as configured by Java client properties. These can name
// files, so only the operator may choose their keys.
func TLSDialer(dial DialFunc, props map[string]string) (DialFunc, error) {
	secure, err := clientsecurity.OperatorHost().LoadTLS(props)
	if err != nil {
		return nil, err
	}
	return dialer(dial, secure), nil
}

// DialFrom connects to a broker on behalf of a user at the address from. If both addresses are loopback addresses, the
// connection originates from the user's address; otherwise it originates from this machine's.
func DialFrom(ctx context.Context, from netip.Addr, network, address string) (net.Conn, error) {
	d := net.Dialer{Timeout: dialTimeout}
	conn, err := d.DialContext(ctx, network, address)
	if err != nil || !from.IsLoopback() {
		return conn, err
	}

	// The first connection shows which addresses are in use. If it must come from another address, a second one replaces it.
	local, ok := conn.LocalAddr().(*net.TCPAddr)
	if !ok || !local.IP.IsLoopback() {
		return conn, nil
	}
	sameFamily := (local.IP.To4() != nil) == from.Is4()
	if !sameFamily || local.IP.Equal(from.AsSlice()) {
		return conn, nil
	}

	defer conn.Close()
	d.LocalAddr = &net.TCPAddr{IP: from.AsSlice()}
	return d.DialContext(ctx, network, conn.RemoteAddr().String())
}

// errLinkLocal is returned for link-local addresses, which include the instance metadata service of cloud providers.
var errLinkLocal = errors.New("link-local addresses (169.254.0.0/16 and fe80::/10) are not allowed")

// DialAdded connects to a broker of a user-added cluster. It rejects link-local addresses and those for which forbidden
// returns true. forbidden may be nil.
func DialAdded(ctx context.Context, network, address string, forbidden func(context.Context, netip.AddrPort) bool) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	portNumber, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return nil, err
	}
	ips, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return nil, err
	}

	d := net.Dialer{Timeout: dialTimeout}
	var lastErr error = &net.DNSError{Err: "no address", Name: host}
	for _, ip := range ips {
		if linkLocal(ip) {
			lastErr = fmt.Errorf("%s: %w", ip, errLinkLocal)
			continue
		}
		if forbidden != nil && forbidden(ctx, netip.AddrPortFrom(ip.Unmap().WithZone(""), uint16(portNumber))) {
			return nil, failure.Forbidden("This address belongs to the console's own cluster, which cannot be added again.")
		}

		// Dial the address that was checked. The name could resolve to another one the next time.
		conn, err := d.DialContext(ctx, network, net.JoinHostPort(ip.String(), port))
		if err == nil {
			return conn, nil
		}
		lastErr = err
	}
	return nil, lastErr
}

func linkLocal(ip netip.Addr) bool {
	return ip.Unmap().IsLinkLocalUnicast()
}
