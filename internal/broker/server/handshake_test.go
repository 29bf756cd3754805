package server

import (
	"crypto/tls"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// gatedHandshakes is a TLS listener whose handshakes compute until the gate is opened.
type gatedHandshakes struct {
	*Server
	address        string
	slots          int
	begun          atomic.Int32
	release        func()
	clockAdvanceMs atomic.Int64
}

func startGatedHandshakes(t *testing.T) *gatedHandshakes {
	g, gate := new(gatedHandshakes), make(chan struct{})
	g.release = sync.OnceFunc(func() { close(gate) })
	now := func() time.Time { return time.Now().Add(time.Duration(g.clockAdvanceMs.Load()) * time.Millisecond) }
	g.Server, _ = startTLS(t, Config{Now: now}, newTestHandler())
	t.Cleanup(g.release)
	g.address, g.slots = g.listeners[0].Addr().String(), cap(g.security["TLS"].handshakes.opening)
	g.security["TLS"].TLS().GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		g.begun.Add(1)
		<-gate
		return nil, nil
	}
	return g
}

// connect starts handshakes, and waits until each of them is computing or queued.
func (g *gatedHandshakes) connect(t *testing.T, n int) (sockets []net.Conn, results chan error) {
	want, results := int(g.begun.Load())+g.queued()+n, make(chan error, n)
	for range n {
		c := dialTCP(t, g.address)
		sockets = append(sockets, c)
		go func() { results <- tls.Client(c, &tls.Config{InsecureSkipVerify: true}).Handshake() }()
	}
	waittest.Until(t, "the handshakes have started", func() bool { return int(g.begun.Load())+g.queued() == want })
	return sockets, results
}

func (g *gatedHandshakes) queued() (n int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for c := range g.open {
		if c.awaitingSlot.Load() {
			n++
		}
	}
	return n
}

func TestHandshakesAreQueuedAndAllComplete(t *testing.T) {
	const clients = 20
	g := startGatedHandshakes(t)
	g.connect(t, g.slots)
	_, results := g.connect(t, clients)
	if begun := int(g.begun.Load()); begun != g.slots {
		t.Errorf("%d handshakes are computing, want %d", begun, g.slots)
	}
	g.clockAdvanceMs.Store(time.Minute.Milliseconds())
	g.mu.Lock()
	for c := range g.open {
		if reason := c.overdue(g.now().UnixMilli(), &g.cfg); c.awaitingSlot.Load() && reason != "" {
			t.Errorf("a queued connection is closed: %s", reason)
		}
	}
	g.mu.Unlock()
	g.release()
	for range clients {
		if err := <-results; err != nil {
			t.Error(err)
		}
	}
}

func TestSlowClientsHoldNoHandshakeSlot(t *testing.T) {
	s, dial := startTLS(t, Config{FirstRequestTimeout: time.Hour}, newTestHandler())
	for range 2 * cap(s.security["TLS"].handshakes.opening) {
		mustWrite(t, dialTCP(t, s.listeners[0].Addr().String()), []byte("\x16\x03\x01\x00\xff\x01"))
	}
	c := dial()
	mustWrite(t, c, frame(keyEcho, 1))
	readResponse(t, c)
}

func TestAbandonedHandshakesAreSkipped(t *testing.T) {
	g := startGatedHandshakes(t)
	g.connect(t, g.slots)
	abandoned, _ := g.connect(t, 10)
	for _, c := range abandoned {
		c.Close()
	}
	g.release()
	waittest.Until(t, "the abandoned connections are closed", func() bool { return g.ConnectionCount() == g.slots })
	if begun := int(g.begun.Load()); begun != g.slots {
		t.Errorf("%d handshakes were computed, want %d", begun, g.slots)
	}
}

// The records have one byte each, and announce a ClientHello that they never complete.
func TestEndlessHandshakeIsClosed(t *testing.T) {
	s, _ := startTLS(t, Config{FirstRequestTimeout: time.Hour}, newTestHandler())
	var records []byte
	for _, b := range append([]byte{1, 0, 0xff, 0xff}, make([]byte, 60_000)...) {
		records = append(records, 22, 3, 1, 0, 1, b)
	}
	c := dialTCP(t, s.listeners[0].Addr().String())
	_, _ = c.Write(records) // the server may close the connection first
	mustBeClosed(t, c)
}
