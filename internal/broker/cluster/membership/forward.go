package membership

import (
	"bytes"
	"fmt"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// maxForwarding limits the number of concurrently forwarded requests.
	maxForwarding = 32
	// maxForwardIdle is how long an unused connection is kept.
	maxForwardIdle = time.Minute
)

// Forwarder forwards client requests to the active controller (KIP-590). Each request has exclusive use of a connection
// from a small pool.
type Forwarder struct {
	connect func() *peer.Conn
	slots   chan struct{} // semaphore with one token per request in progress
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
		connect: connect, slots: make(chan struct{}, maxForwarding), stop: make(chan struct{}),
		busy: make(map[*peer.Conn]struct{}),
	}
}

// Forward implements api.Options.Forward. It returns NotController only if the request was definitely not sent.
func (f *Forwarder) Forward(req *wire.EnvelopeRequest) (*wire.EnvelopeResponse, error) {
	select {
	case f.slots <- struct{}{}:
	case <-f.stop:
		return nil, fmt.Errorf("%w: %w", wire.NotController, peer.ErrClosed)
	}
	defer func() { <-f.slots }()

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

// acquire returns the most recently used idle connection, or a new one. It closes the expired connections that it comes across.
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
			_ = last.conn.Close() // the connection is idle
		}
	}

	if conn == nil {
		conn = f.connect()
	}

	f.busy[conn] = struct{}{}
	return conn, nil
}

// put returns a healthy connection to the pool. If the Forwarder is closed, Close has already closed the connection.
func (f *Forwarder) put(conn *peer.Conn) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.busy, conn)
	if !f.closed {
		f.idle = append(f.idle, idleConn{conn, time.Now()})
	}
}

// drop closes a connection whose request has failed.
func (f *Forwarder) drop(conn *peer.Conn) {
	_ = conn.Close() // the connection has already failed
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
	for _, idle := range f.idle {
		_ = idle.conn.Close() // the connection is idle
	}
	for conn := range f.busy {
		_ = conn.Close() // the pending request fails
	}
}
