package server

import (
	"bytes"
	"net/netip"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Limits holds the connection limits, where zero means unlimited. They can be changed at run time with SetLimits.
type Limits struct {
	MaxConnections      int                // max.connections; at the limit, accepting pauses
	MaxConnectionsPerIP int                // max.connections.per.ip; excess connections are closed immediately
	PerIP               map[netip.Addr]int // max.connections.per.ip.overrides
	MaxCreationRate     int                // max.connection.creation.rate, per second; above it, accepting pauses

	// PerListener holds the listener-specific max.connections and max.connection.creation.rate, keyed by the name
	// passed to Serve.
	PerListener map[string]ListenerLimits
	// Protected names the listener that may accept connections beyond MaxConnections, by closing the longest idle
	// connections on other listeners. Set it to the inter-broker listener if clients use a different one.
	Protected string
}

// ListenerLimits holds the limits of a listener.
type ListenerLimits struct {
	MaxConnections  int
	MaxCreationRate int
}

// SetLimits replaces the limits. Open connections stay open.
func (s *Server) SetLimits(l Limits) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.limits = l
	s.slotFreed.Broadcast()
}

// waitForSlot blocks while max.connections is reached. It returns false if the server stops.
func (s *Server) waitForSlot(listener string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	// hasUnauthSlotLocked may abort a connection to make room, but its slot is free only once it has closed.
	for !s.stopped() && !(s.hasSlotLocked(listener) && s.hasUnauthSlotLocked(listener)) {
		s.slotFreed.Wait()
	}
	return !s.stopped()
}

// hasSlotLocked reports whether a listener may accept one more connection.
func (s *Server) hasSlotLocked(listener string) bool {
	if limit := s.limits.PerListener[listener].MaxConnections; limit > 0 && s.perListener[listener] >= limit {
		return false
	}
	if limit := s.cfg.MaxOpen; limit > 0 && len(s.open)-s.reserved >= limit+closingSlack {
		return false // evicted connections are still closing
	}
	return s.limits.MaxConnections <= 0 || len(s.open) < s.limits.MaxConnections || listener == s.limits.Protected
}

// newCreationLimiter returns a limiter of new connections, with bursts of up to one second.
func (s *Server) newCreationLimiter() *ratelimit.Limiter {
	return ratelimit.New(s.now, ratelimit.Unlimited, time.Second)
}

// countCreation counts a connection and returns how long to pause. A rate of 0 means no limit.
func countCreation(limiter *ratelimit.Limiter, perSecond int) time.Duration {
	if perSecond > 0 {
		limiter.SetRate(float64(perSecond))
	} else {
		limiter.SetRate(ratelimit.Unlimited)
	}
	return limiter.Take(1)
}

// waitForRate pauses while connections exceed max.connection.creation.rate. It returns false
// if the server stops. limiter is the listener's own. That of the whole server applies too, except on the protected listener.
func (s *Server) waitForRate(listener string, limiter *ratelimit.Limiter) bool {
	s.mu.Lock()
	pause := countCreation(limiter, s.limits.PerListener[listener].MaxCreationRate)
	if listener != s.limits.Protected {
		pause = max(pause, countCreation(s.creations, s.limits.MaxCreationRate))
	}
	s.mu.Unlock()
	return pause <= 0 || sched.SleepUnless(s.stopping, pause)
}

// admit registers a connection, or returns the reason for rejecting it.
func (s *Server) admit(c *Conn) string {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.stopped() {
		return reasonStopping
	}

	// An override of 0 rejects every connection from its address, whereas a MaxConnectionsPerIP of 0 means no limit.
	limit, override := s.limits.PerIP[c.ip]
	if !override {
		limit = s.limits.MaxConnectionsPerIP
	}
	limited := c.ip.IsValid() && (override || limit > 0)
	if limited && s.perIP[c.ip] >= limit {
		return "max.connections.per.ip"
	}

	// At the descriptor limit, idle connections make room. If there are none, the connection may take a reserved place, and dispatch
	// closes it unless its requests have a node's client ID.
	atDescriptorLimit := s.cfg.MaxOpen > 0 && len(s.open)-s.reserved >= s.cfg.MaxOpen
	if atDescriptorLimit && !s.evictIdleLocked("") {
		if s.reserved >= s.cfg.Reserved || !slices.Contains(s.cfg.ReservedListeners, c.listener) {
			return reasonNoDescriptors
		}
		c.reserved = true
		s.reserved++
	}

	if maxConns := s.limits.MaxConnections; maxConns > 0 && len(s.open) >= maxConns {
		// The protected listener accepts beyond the limit. So can another one, if its slot was taken while it waited in Accept.
		s.evictIdleLocked(c.listener)
	}

	s.open[c] = struct{}{}
	s.perIP[c.ip]++
	s.perListener[c.listener]++
	s.trackUnauthLocked(c)
	s.conns.Add(1)
	return ""
}

// Reasons for rejecting a connection, besides the names of settings.
const (
	reasonNoDescriptors = "file descriptor limit reached"
	reasonStopping      = "stopping"
)

// logRejected counts, logs and reports a rejected connection.
func (s *Server) logRejected(listener string, from netip.Addr, reason string) {
	s.cfg.Metrics.ConnectionsRejected.Inc()
	s.log.Info("Rejected connection", "listener", listener, "from", from, "reason", reason)
	if s.cfg.Refused != nil && reason != reasonStopping {
		s.cfg.Refused(listener, from, reason)
	}
}

// sentByNode reports whether the client ID of a request is that of a node.
func sentByNode(frame []byte) bool {
	const clientIDAt = 10 // after the API key, the version, the correlation ID and the length of the client ID
	return len(frame) > clientIDAt && bytes.HasPrefix(frame[clientIDAt:], []byte(wire.NodeClientPrefix))
}

// WaitingResponses returns the total number of queued responses, which are either delayed or behind a delayed one.
func (s *Server) WaitingResponses() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := 0
	for c := range s.open {
		if q := c.queue.Load(); q != nil {
			waiting, _ := q.waiting()
			n += waiting
		}
	}
	return n
}

// ConnectionsByListener returns the number of open connections of each listener.
func (s *Server) ConnectionsByListener() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	counts := make(map[string]int)
	for c := range s.open {
		counts[c.listener]++
	}
	return counts
}
