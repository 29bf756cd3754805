package inprocess

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"
)

// link is one direction between two hosts.
type link struct{ from, to string }

// Network connects hosts by name. As with TCP, an open connection never loses data: data sent over a blocked link
// arrives when the link is restored.
type Network struct {
	mu        sync.Mutex
	rng       *rand.Rand
	changed   chan struct{} // closed and replaced when a link changes
	cut       map[link]bool
	paused    map[string]bool
	delay     map[link]time.Duration
	base      time.Duration
	listeners map[string]*listener
	conns     map[*conn]struct{}
	down      map[string]bool // hosts without power, which do not respond at all
	nextPort  uint16
	// noControllers has the hosts whose connections to and from controller listeners are blocked.
	noControllers map[string]bool

	// held is the number of reads and dials that were delayed by a fault.
	held int
}

// NewNetwork returns a network with the given latency.
func NewNetwork(rng *rand.Rand, base time.Duration) *Network {
	return &Network{
		rng: rng, base: base, changed: make(chan struct{}), cut: map[link]bool{}, paused: map[string]bool{},
		delay: map[link]time.Duration{}, listeners: map[string]*listener{}, conns: map[*conn]struct{}{},
		down: map[string]bool{}, nextPort: 20_000, noControllers: map[string]bool{},
	}
}

// notifyLocked wakes all goroutines that are waiting for a state change.
func (n *Network) notifyLocked() {
	close(n.changed)
	n.changed = make(chan struct{})
}

// Cut blocks the traffic from one host to another. The other direction still works.
func (n *Network) Cut(from, to string) { n.set(func() { n.cut[link{from, to}] = true }) }

// Split blocks both directions between the hosts of a and those of b.
func (n *Network) Split(a, b []string) {
	for _, x := range a {
		for _, y := range b {
			n.Cut(x, y)
			n.Cut(y, x)
		}
	}
}

// CutControllers blocks a host's connections to and from controller listeners. Replication and clients are unaffected.
func (n *Network) CutControllers(host string) { n.set(func() { n.noControllers[host] = true }) }

// controllerCutLocked reports whether CutControllers blocks a connection over a link to the given port.
func (n *Network) controllerCutLocked(l link, port int) bool {
	return port == controllerPort && (n.noControllers[l.from] || n.noControllers[l.to])
}

const controllerPort = 9093

// Delay adds latency to the traffic from one host to another.
func (n *Network) Delay(from, to string, d time.Duration) {
	n.set(func() { n.delay[link{from, to}] = d })
}

// Pause blocks all traffic to and from a host. Its ports still accept connections, as the
// kernel does for a stopped process.
func (n *Network) Pause(host string) { n.set(func() { n.paused[host] = true }) }

// Resume ends Pause.
func (n *Network) Resume(host string) { n.set(func() { delete(n.paused, host) }) }

// Heal ends every Cut, CutControllers, Delay and Pause.
func (n *Network) Heal() {
	n.set(func() {
		clear(n.cut)
		clear(n.noControllers)
		clear(n.delay)
		clear(n.paused)
	})
}

func (n *Network) set(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
	n.notifyLocked()
}

// Held returns the number of reads and dials that faults have delayed so far.
func (n *Network) Held() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.held
}

// blockedLocked reports whether a link is blocked.
func (n *Network) blockedLocked(l link) bool {
	return n.cut[l] || n.paused[l.from] || n.paused[l.to] || n.down[l.from] || n.down[l.to]
}

// Kill closes a host's ports and resets its connections, as the kernel does for a dead
// process.
func (n *Network) Kill(host string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.endLocked(host, syscall.ECONNRESET)
}

// PowerOff makes a host disappear without closing its connections. It does not respond until PowerOn.
func (n *Network) PowerOff(host string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.down[host] = true
	n.endLocked(host, syscall.ECONNRESET) // the machine sends the reset when it is back up
}

// PowerOn ends PowerOff.
func (n *Network) PowerOn(host string) { n.set(func() { delete(n.down, host) }) }

func (n *Network) endLocked(host string, err error) {
	for address, l := range n.listeners {
		if l.host == host {
			l.endLocked()
			delete(n.listeners, address)
		}
	}
	for c := range n.conns {
		if c.local == host {
			c.out.endLocked(err)
			c.in.endLocked(net.ErrClosed)
			delete(n.conns, c)
		}
	}
	n.notifyLocked()
}

// Listen implements node.Options.Listen for a host.
func (n *Network) Listen(host, address string) (net.Listener, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.listeners[address] != nil {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Err: syscall.EADDRINUSE}
	}
	addr, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, fmt.Errorf("listen on %s: %w", address, err)
	}
	l := &listener{n: n, host: host, address: address, addr: net.TCPAddrFromAddrPort(addr),
		backlog: make(chan *conn, 1024), closed: make(chan struct{})}
	n.listeners[address] = l
	return l, nil
}

// Dial implements node.Options.Dial for a host. It takes one round trip, or until the timeout
// if a link is blocked.
func (n *Network) Dial(host, address string, timeout time.Duration) (net.Conn, error) {
	late := time.NewTimer(timeout)
	defer late.Stop()
	begin := time.Now()
	for counted := false; ; {
		n.mu.Lock()
		c, wait, err := n.dialLocked(host, address, time.Since(begin))
		if wait < 0 && !counted {
			n.held, counted = n.held+1, true
		}
		changed := n.changed
		n.mu.Unlock()
		if c != nil || err != nil {
			if err != nil {
				err = &net.OpError{Op: "dial", Net: "tcp", Err: err}
				return nil, err
			}
			return c, nil
		}
		if !pauseUntil(changed, wait, late.C) {
			return nil, &net.OpError{Op: "dial", Net: "tcp", Err: os.ErrDeadlineExceeded}
		}
	}
}

// pauseUntil waits for a state change or, if it is not negative, the given duration. It returns false after the
// deadline.
func pauseUntil(changed <-chan struct{}, wait time.Duration, late <-chan time.Time) bool {
	var due <-chan time.Time
	if wait >= 0 {
		t := time.NewTimer(wait)
		defer t.Stop()
		due = t.C
	}
	select {
	case <-changed:
	case <-due:
	case <-late:
		return false
	}
	return true
}

// dialLocked connects. If it cannot yet, it returns how long to wait, or a negative duration to wait until the next
// state change.
func (n *Network) dialLocked(host, address string, waited time.Duration) (*conn, time.Duration, error) {
	to := hostOf(address)
	l := n.listeners[address]
	there, back := link{host, to}, link{to, host}
	if n.cut[there] || n.cut[back] || n.down[to] || n.down[host] || n.paused[host] || (l != nil && n.controllerCutLocked(there, l.addr.Port)) {
		return nil, -1, nil
	}
	if latency := 2*n.base + n.delay[there] + n.delay[back]; waited < latency {
		return nil, latency - waited, nil
	}
	if l == nil {
		return nil, 0, syscall.ECONNREFUSED
	}
	n.nextPort++
	local := &net.TCPAddr{IP: net.ParseIP(host), Port: int(n.nextPort)}
	near, far := n.pairLocked(link{host, to}, local, l.addr)
	select {
	case l.backlog <- far:
		return near, 0, nil
	default:
		return nil, 0, syscall.ECONNREFUSED
	}
}

// hostOf returns the host in an address. Hosts are named by their IP addresses.
func hostOf(address string) string {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return address
	}
	return host
}

// dialer returns the dial function for a client on a host.
func (n *Network) dialer(host string) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, _, address string) (net.Conn, error) {
		timeout := 3 * time.Second
		if end, ok := ctx.Deadline(); ok {
			timeout = min(timeout, time.Until(end))
		}
		return n.Dial(host, address, timeout)
	}
}
