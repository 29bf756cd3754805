package membership

import (
	"bytes"
	"fmt"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/peer"
	"github.com/brolga-io/brolga/internal/wire"
)

const (
	// maxForwarding limits the concurrently forwarded requests.
	maxForwarding = 32
	// maxForwardIdle is how long an unused connection is kept.
	maxForwardIdle = time.Minute
)

// Forwarder sends clients' requests to the active controller (KIP-590). Each request uses one
// of a few connections exclusively.
type Forwarder struct {
	connect func() *peer.Conn
	turns   chan struct{} // one token per running request
	stop    chan struct{}

	mu     sync.Mutex
	closed bool
	idle   []idleConn
	busy   map[*peer.Conn]struct{}
}

type idleConn struct {
	conn  *peer.Conn
	since time.Time
}

// NewForwarder returns a Forwarder that calls connect whenever it needs another connection.
func NewForwarder(connect func() *peer.Conn) *Forwarder {
	return &Forwarder{
		connect: connect, turns: make(chan struct{}, maxForwarding), stop: make(chan struct{}),
		busy: make(map[*peer.Conn]struct{}),
	}
}

// Forward is api.Options.Forward. It returns NotController only if the request was certainly
// not sent.
func (f *Forwarder) Forward(req *wire.EnvelopeRequest) (*wire.EnvelopeResponse, error) {
	select {
	case f.turns <- struct{}{}:
	case <-f.stop:
		return nil, fmt.Errorf("%w: %w", wire.NotController, peer.ErrClosed)
	}
	defer func() { <-f.turns }()
	conn, err := f.acquire()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", wire.NotController, err)
	}
	resp := new(wire.EnvelopeResponse)
	err = conn.RoundTrip(req, NewestVersion(req), resp)
	switch {
	case err == nil:
		resp.ResponseData = bytes.Clone(resp.ResponseData) // the next request reuses the connection's buffer
		f.put(conn)
		return resp, nil
	case peer.NotSent(err):
		err = fmt.Errorf("%w: %w", wire.NotController, err)
	}
	f.drop(conn)
	return nil, err
}

func (f *Forwarder) acquire() (*peer.Conn, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return nil, peer.ErrClosed
	}
	var conn *peer.Conn
	for n := len(f.idle); n > 0 && conn == nil; n = len(f.idle) {
		last := f.idle[n-1]
		f.idle = f.idle[:n-1]
		if time.Since(last.since) < maxForwardIdle {
			conn = last.conn
		} else {
			_ = last.conn.Close() // nothing is under way on it
		}
	}
	if conn == nil {
		conn = f.connect()
	}
	f.busy[conn] = struct{}{}
	return conn, nil
}

func (f *Forwarder) put(conn *peer.Conn) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.busy, conn)
	if !f.closed {
		f.idle = append(f.idle, idleConn{conn, time.Now()})
	}
}

func (f *Forwarder) drop(conn *peer.Conn) {
	_ = conn.Close() // it failed already
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.busy, conn)
}

// Close interrupts running requests; their outcome is unknown.
func (f *Forwarder) Close() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return
	}
	f.closed = true
	close(f.stop)
	for _, i := range f.idle {
		_ = i.conn.Close() // nothing is under way on it
	}
	for conn := range f.busy {
		_ = conn.Close() // whoever waits is told
	}
}
