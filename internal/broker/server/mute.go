package server

import (
	"net"
	"net/netip"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// mute is a pending pause in the processing of a connection's requests.
type mute struct {
	duration time.Duration
	lifted   <-chan struct{}
}

// Mute throttles the connection (KIP-219): once the response to the current request has been sent or queued, no further
// request is read or processed until d has passed or lifted is closed. Only the handler may call it, from Serve or Stage.
func (c *Conn) Mute(d time.Duration, lifted <-chan struct{}) {
	c.muted = &mute{duration: d, lifted: lifted}
}

// waitOutMute waits out the pending mute, holding only the memory that already received requests need.
func (c *Conn) waitOutMute() error {
	m := c.muted
	c.muted = nil
	c.in.park()
	c.Memory().EndOverdraft()

	if !c.pause(m.duration, m.lifted) {
		return net.ErrClosed
	}
	return nil
}

// Delay blocks until d has passed or lifted is closed. Only the handler may call it, from Prepare or Serve. If the connection is
// closed or the server stops in the meantime, the request is neither staged nor answered.
func (c *Conn) Delay(d time.Duration, lifted <-chan struct{}) {
	if !c.pause(d, lifted) {
		c.abort()
	}
}

// pause blocks until d has passed or lifted is closed. It returns false if the connection must be closed. The connection counts as idle
// meanwhile, so a long throttle time cannot tie up a file descriptor that other clients need.
func (c *Conn) pause(d time.Duration, lifted <-chan struct{}) bool {
	// closing is checked after the channel is published, so that a concurrent abort is noticed in one way or the other.
	aborted := make(chan struct{})
	c.paused.Store(&aborted)
	defer c.paused.Store(nil)
	if c.closing.Load() {
		return false
	}

	c.nowMs = c.srv.now().UnixMilli()
	c.enterPhase(phaseParked)

	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-lifted:
	case <-aborted:
		return false
	case <-c.srv.stopping:
		return false
	}

	c.nowMs = c.srv.now().UnixMilli()
	c.enterPhase(phaseBusy)
	return true
}

// maxDelayedCloses limits the sockets that are kept open only to slow their clients down. The limit is lower if descriptors are scarce.
const maxDelayedCloses = 128

// rejectOverQuota reports whether a new connection exceeds the quota of its address. As in Kafka, it is then closed after a
// delay, so that the client does not retry immediately (KIP-612).
func (s *Server) rejectOverQuota(nc net.Conn, listener string) bool {
	if s.cfg.AdmitConnection == nil {
		return false
	}

	var from netip.Addr
	if tcp, ok := nc.RemoteAddr().(*net.TCPAddr); ok {
		from = tcp.AddrPort().Addr().Unmap()
	}
	s.mu.Lock()
	protected := listener == s.limits.Protected
	s.mu.Unlock()
	delay := s.cfg.AdmitConnection(from, protected)
	if delay <= 0 {
		return false
	}

	s.logRejected(listener, from, "connection_creation_rate")

	// Each delayed close keeps a descriptor, so together they get only a small share of MaxOpen.
	if n := int(s.delayedCloses.Add(1)); n > maxDelayedCloses || (s.cfg.MaxOpen > 0 && n > s.cfg.MaxOpen/32) {
		delay = 0
	}
	s.conns.Go(func() {
		sched.SleepUnless(s.stopping, delay)
		_ = nc.Close() // nothing was written, so the error is irrelevant
		s.delayedCloses.Add(-1)
	})
	return true
}
