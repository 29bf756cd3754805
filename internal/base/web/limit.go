package web

import (
	"cmp"
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/netip"
	"runtime/debug"
	"slices"
	"sync"
)

// memoryLimit returns the bytes that the unauthenticated requests of a listener may hold. Where memory allows, every connection can
// have TLS and a long token at the same time. A process has up to four listeners.
func memoryLimit(maxConns int) int64 {
	const perConn, least = 128 << 10, 2 << 20
	// A negative argument makes SetMemoryLimit return the limit without changing it.
	return max(least, min(int64(maxConns)*perConn, debug.SetMemoryLimit(-1)/8))
}

// limitedListener limits the number of connections, and the memory that they hold before they are authenticated. At either limit, it
// closes an old connection, so idle or slow clients cannot lock out others. See KeepConn.
type limitedListener struct {
	net.Listener
	maxConns int
	maxBytes int64
	tls      *tls.Config // nil for plain HTTP
	log      *slog.Logger

	mu    sync.Mutex
	conns []*limitedConn // least recently used first
	bytes int64          // the sum of their charges
}

// Accept accepts the next connection, and closes others if that exceeds a limit.
func (l *limitedListener) Accept() (net.Conn, error) {
	socket, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}

	conn := &limitedConn{Conn: socket, listener: l}
	conn.closed, conn.cancel = context.WithCancel(context.Background())
	if tcp, ok := socket.RemoteAddr().(*net.TCPAddr); ok {
		conn.from = tcp.AddrPort().Addr().Unmap()
		if conn.from.Is6() {
			conn.from = netip.PrefixFrom(conn.from, 64).Masked().Addr() // one host can control a whole /64
		}
	}

	var victim *limitedConn
	l.mu.Lock()
	if len(l.conns) >= l.maxConns {
		victim = l.connVictimLocked()
	}
	l.conns = append(l.conns, conn)
	l.mu.Unlock()
	if victim != nil {
		victim.Close() // outside the lock, because Close takes it
	}

	if l.tls != nil {
		conn.update(func() { conn.overhead = tlsConnCost })
		return &tlsConn{Conn: tls.Server(handshakeConn{conn}, l.tls), limited: conn}, nil
	}
	conn.update(func() { conn.overhead = plainConnCost })
	return plainConn{conn}, nil
}

// connVictimLocked chooses the connection to close at the limit on their number. Connections protected by KeepConn are considered
// only if they make up more than three quarters of the total.
func (l *limitedListener) connVictimLocked() *limitedConn {
	candidates := slices.DeleteFunc(slices.Clone(l.conns), func(c *limitedConn) bool { return c.kept })
	mostAreKept := 4*len(candidates) < len(l.conns)
	if mostAreKept {
		candidates = l.conns
	}
	return firstOfLargestAddress(candidates, func(*limitedConn) int64 { return 1 })
}

// evictForMemoryLocked removes connections until the rest are within the memory limit. The caller must close them.
func (l *limitedListener) evictForMemoryLocked() (victims []*limitedConn) {
	for l.bytes > l.maxBytes {
		candidates := slices.DeleteFunc(slices.Clone(l.conns), func(c *limitedConn) bool { return c.charge() == 0 })
		victim := firstOfLargestAddress(candidates, (*limitedConn).charge)
		l.removeLocked(victim)
		victims = append(victims, victim)
	}
	return victims
}

// firstOfLargestAddress returns the first connection from the address whose connections have the largest total size.
func firstOfLargestAddress(conns []*limitedConn, size func(*limitedConn) int64) *limitedConn {
	total := map[netip.Addr]int64{}
	for _, c := range conns {
		total[c.from] += size(c)
	}
	// Of equal elements, MaxFunc returns the first.
	return slices.MaxFunc(conns, func(a, b *limitedConn) int { return cmp.Compare(total[a.from], total[b.from]) })
}

// removeLocked stops counting a connection and ends its requests, but leaves its socket open. A second call has no effect.
func (l *limitedListener) removeLocked(c *limitedConn) {
	l.bytes -= c.charge()
	c.removed = true
	l.conns = slices.DeleteFunc(l.conns, func(other *limitedConn) bool { return other == c })
	c.cancel()
}

// connKey is the context key of a request's *limitedConn.
type connKey struct{}

// withConn makes a connection available to KeepConn, and ends its requests when it is closed. Package http does not notice that while
// a body is unread, so a waiting handler would keep its memory.
func withConn(ctx context.Context, c *limitedConn) context.Context {
	ctx, cancel := context.WithCancel(context.WithValue(ctx, connKey{}, c))
	context.AfterFunc(c.closed, cancel)
	return ctx
}

// KeepConn protects a request's connection from eviction, where possible, until done is called. The connection and the request no
// longer count as unauthenticated. Call it only after the request has been fully received and authorized.
func KeepConn(ctx context.Context) (done func()) {
	c, ok := ctx.Value(connKey{}).(*limitedConn)
	if !ok {
		return func() {}
	}
	c.setKept(true)
	return func() { c.setKept(false) }
}
