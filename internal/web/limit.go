package web

import (
	"context"
	"crypto/tls"
	"net"
	"net/netip"
	"slices"
	"sync"
)

// limitedListener limits the number of connections.
type limitedListener struct {
	net.Listener
	limit int

	mu    sync.Mutex
	conns []*limitedConn // least recently used first
}

// limitConns limits l to n connections. At the limit, a new connection evicts an old one, so idle or slow clients
// cannot lock out others. See KeepConn.
func limitConns(l net.Listener, n int) net.Listener {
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

type connKey struct{}

// withConn makes a connection available to KeepConn.
func withConn(ctx context.Context, nc net.Conn) context.Context {
	if secured, ok := nc.(*tls.Conn); ok {
		nc = secured.NetConn()
	}
	return context.WithValue(ctx, connKey{}, nc)
}

// KeepConn protects a request's connection from eviction at the connection limit, where possible, until done is called. Call it
// only after the request has been fully received and authorized.
func KeepConn(ctx context.Context) (done func()) {
	c, ok := ctx.Value(connKey{}).(*limitedConn)
	if !ok {
		return func() {}
	}
	c.setKept(true)
	return func() { c.setKept(false) }
}
