package server

import (
	"net/netip"
	"time"

	"github.com/brolga-io/brolga/internal/ratelimit"
)

// Limits limits the number of connections; zero means no limit. It can be changed while the
// server runs.
type Limits struct {
	MaxConnections      int                // max.connections: accepting waits
	MaxConnectionsPerIP int                // max.connections.per.ip: closed at once
	PerIP               map[netip.Addr]int // max.connections.per.ip.overrides
	MaxCreationRate     int                // max.connection.creation.rate, per second: accepting waits

	// PerListener holds the limits of single listeners (listener.name.….max.connections and
	// listener.name.….max.connection.creation.rate), by the name passed to Serve.
	PerListener map[string]ListenerLimits
	// Protected is the listener that accepts connections beyond MaxConnections; each then closes
	// the longest idle one of another listener. Use the listener between brokers, if clients have
	// their own.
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
	s.room.Broadcast()
}

// waitForRoom blocks while max.connections is reached. It returns false if the server stops.
func (s *Server) waitForRoom(listener string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for !s.stopped() && !(s.roomLocked(listener) && s.entranceOpenLocked(listener)) {
		s.room.Wait()
	}
	return !s.stopped()
}

// roomLocked reports whether a listener may accept one more connection.
func (s *Server) roomLocked(listener string) bool {
	if most := s.limits.PerListener[listener].MaxConnections; most > 0 && s.perListener[listener] >= most {
		return false
	}
	if most := s.cfg.MaxOpen; most > 0 && len(s.open) >= most+closingSlack {
		return false // makeRoomLocked has closed some, and they are about to end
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
// if the server stops.
func (s *Server) waitForRate(listener string, own *ratelimit.Limiter) bool {
	s.mu.Lock()
	pause := countCreation(own, s.limits.PerListener[listener].MaxCreationRate)
	if listener != s.limits.Protected {
		pause = max(pause, countCreation(s.creations, s.limits.MaxCreationRate))
	}
	s.mu.Unlock()
	return pause <= 0 || s.sleep(pause)
}

// admit counts a connection, or returns why it is refused.
func (s *Server) admit(c *Conn) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopped() {
		return "stopping"
	}
	limit, override := s.limits.PerIP[c.ip]
	if !override {
		limit = s.limits.MaxConnectionsPerIP
	}
	if c.ip.IsValid() && (override || limit > 0) && s.perIP[c.ip] >= limit {
		return "max.connections.per.ip"
	}
	if s.cfg.MaxOpen > 0 && len(s.open) >= s.cfg.MaxOpen && !s.makeRoomLocked("") {
		return "the process has no descriptor to spare"
	}
	if most := s.limits.MaxConnections; most > 0 && len(s.open) >= most {
		s.makeRoomLocked(c.listener) // it is protected
	}
	s.open[c] = struct{}{}
	s.perIP[c.ip]++
	s.perListener[c.listener]++
	s.enterLocked(c)
	s.conns.Add(1)
	return ""
}

// WaitingResponses returns the number of responses of all connections that wait for something,
// or for an earlier response.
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
