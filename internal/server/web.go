package server

import (
	"context"
	"crypto/tls"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// Listener helpers for the HTTP servers of the console and the metrics endpoint.

// limitedListener limits the number of connections.
type limitedListener struct {
	net.Listener
	limit int

	mu    sync.Mutex
	conns []*limitedConn // least recently used first
}

// LimitConns limits l to n connections. At the limit, a new connection evicts an old one, so idle or slow clients
// cannot lock out others. See WebConnContext and KeepConn.
func LimitConns(l net.Listener, n int) net.Listener {
	return &limitedListener{Listener: l, limit: max(n, 1)}
}

// Accept accepts the next connection, and closes another one if that exceeds the limit.
func (l *limitedListener) Accept() (net.Conn, error) {
	nc, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := &limitedConn{Conn: nc, l: l}
	if tcp, ok := nc.RemoteAddr().(*net.TCPAddr); ok {
		if c.from = tcp.AddrPort().Addr().Unmap(); c.from.Is6() {
			c.from = netip.PrefixFrom(c.from, 64).Masked().Addr() // one host can control a whole /64
		}
	}
	var victim *limitedConn
	l.mu.Lock()
	if len(l.conns) >= l.limit {
		victim = l.victimLocked()
	}
	l.conns = append(l.conns, c)
	l.mu.Unlock()
	if victim != nil {
		victim.Close()
	}
	return c, nil
}

// victimLocked chooses the least recently used connection from the address with the most connections. Connections
// protected by KeepConn are considered only if they make up more than three quarters of the total.
func (l *limitedListener) victimLocked() *limitedConn {
	candidates := slices.DeleteFunc(slices.Clone(l.conns), func(c *limitedConn) bool { return c.kept })
	if 4*len(candidates) < len(l.conns) {
		candidates = l.conns
	}
	count := map[netip.Addr]int{}
	for _, c := range candidates {
		count[c.from]++
	}
	return slices.MaxFunc(candidates, func(a, b *limitedConn) int { return count[a.from] - count[b.from] })
}

// limitedConn is a connection of a limitedListener.
type limitedConn struct {
	net.Conn
	l    *limitedListener
	from netip.Addr
	kept bool // guarded by l.mu
}

// Close closes the connection.
func (c *limitedConn) Close() error {
	c.l.mu.Lock()
	c.l.conns = slices.DeleteFunc(c.l.conns, func(other *limitedConn) bool { return other == c })
	c.l.mu.Unlock()
	return c.Conn.Close()
}

func (c *limitedConn) setKept(kept bool) {
	c.l.mu.Lock()
	defer c.l.mu.Unlock()
	c.kept = kept
	if i := slices.Index(c.l.conns, c); i >= 0 {
		c.l.conns = append(slices.Delete(c.l.conns, i, i+1), c)
	}
}

type webConnKey struct{}

// WebConnContext is the ConnContext of an http.Server whose handlers call KeepConn.
func WebConnContext(ctx context.Context, nc net.Conn) context.Context {
	if secured, ok := nc.(*tls.Conn); ok {
		nc = secured.NetConn()
	}
	return context.WithValue(ctx, webConnKey{}, nc)
}

// KeepConn protects a request's connection from eviction by LimitConns, where possible, until done is called. Call it
// only after the request has been fully received and authorized.
func KeepConn(ctx context.Context) (done func()) {
	c, ok := ctx.Value(webConnKey{}).(*limitedConn)
	if !ok {
		return func() {}
	}
	c.setKept(true)
	return func() { c.setKept(false) }
}

// URL returns a listener's URL for display to users. configured is the address that it was opened with. If it listens
// on all interfaces, the host is localhost.
func URL(configured string, a net.Addr, path string) string {
	address := a.String()
	if tcp, ok := a.(*net.TCPAddr); ok && tcp.IP.IsUnspecified() {
		address = net.JoinHostPort("localhost", strconv.Itoa(tcp.Port))
	}
	scheme, _, _ := strings.Cut(configured, ":")
	return scheme + "://" + address + path
}

// Secure adds TLS to a listener. It calls current to get the TLS config for each new connection.
func Secure(l net.Listener, current func() *tls.Config) net.Listener {
	return tls.NewListener(l, &tls.Config{
		MinVersion:         tls.VersionTLS12,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return current(), nil },
	})
}

// IsAllowedHost reports whether the Host header of a request is acceptable. The check prevents DNS rebinding, in which
// another site points its own name at this server's address. IP addresses, localhost and unqualified names are safe,
// because they cannot be registered publicly; any other name must be in allowed.
func IsAllowedHost(hostPort string, allowed []string) bool {
	host, _, err := net.SplitHostPort(hostPort)
	if err != nil {
		host = strings.Trim(hostPort, "[]")
	}
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	switch {
	case host == "":
		return false
	case net.ParseIP(host) != nil || host == "localhost" || strings.HasSuffix(host, ".localhost"):
		return true
	case !strings.Contains(host, ".") && !strings.Contains(host, ":"):
		return true
	}
	return slices.ContainsFunc(allowed, func(h string) bool { return strings.EqualFold(h, host) })
}
