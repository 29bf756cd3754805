package server

import (
	"cmp"
	"slices"
	"time"
)

// When the process has no file descriptor left for a new connection, idle connections are evicted: first those that
// have never sent a complete request, then those that have been idle longest. Their clients reconnect on demand, as
// they do after connections.max.idle.ms.

const (
	// firstRequestGraceMs is how long a new connection may take to send its first request before it can be evicted. idleMs is the
	// corresponding limit between requests.
	firstRequestGraceMs = 1000
	idleMs              = 10_000

	// closingSlack is the number of evicted connections that may still be closing while new ones are accepted.
	closingSlack = 16

	// evictRetryDelay is the delay after a search that found nothing to evict. evictLogInterval is the minimum interval
	// between log messages.
	evictRetryDelay  = 100 * time.Millisecond
	evictLogInterval = time.Minute
)

// evictionState is the state of evictIdleLocked. Guarded by Server.mu.
type evictionState struct {
	retryAfter time.Time
	logAfter   time.Time
}

// idleConn is a candidate for eviction.
type idleConn struct {
	conn  *Conn
	phase phase
	since int64 // Unix time in ms
}

// evictIdleLocked evicts idle connections, except on the spared listener. It evicts several at a time, so that not every
// new connection causes a search. It returns false if it finds none, and then does not search again for evictRetryDelay.
func (s *Server) evictIdleLocked(spared string) bool {
	now := s.now()
	if now.Before(s.evictionState.retryAfter) {
		return false
	}

	var idle []idleConn
	for c := range s.open {
		if c.listener == spared || c.reserved { // a client must not take the place of a reserved connection
			continue
		}
		if candidate, ok := c.evictable(now.UnixMilli()); ok {
			idle = append(idle, candidate)
		}
	}

	if now.After(s.evictionState.logAfter) {
		s.evictionState.logAfter = now.Add(evictLogInterval)
		s.log.Warn("Too many connections; closing idle connections to accept new ones", "open", len(s.open), "idle", len(idle),
			"max.connections", s.limits.MaxConnections, "descriptorLimit", s.cfg.MaxOpen)
	}

	if len(idle) == 0 {
		s.evictionState.retryAfter = now.Add(evictRetryDelay)
		return false
	}

	// phaseFirst sorts before phaseParked, so connections that are still waiting for their first request or login go first.
	slices.SortFunc(idle, func(a, b idleConn) int {
		return cmp.Or(cmp.Compare(a.phase, b.phase), cmp.Compare(a.since, b.since))
	})
	batchSize := 1 + len(s.open)/64
	for _, candidate := range idle[:min(len(idle), batchSize)] {
		candidate.conn.abort()
	}
	return true
}

// evictable reports whether a connection has been idle for long enough to be evicted, and since when.
func (c *Conn) evictable(nowMs int64) (idleConn, bool) {
	candidate := idleConn{conn: c}
	candidate.phase, candidate.since = c.loadPhase()
	graceMs := int64(idleMs)
	if candidate.phase == phaseFirst {
		graceMs = firstRequestGraceMs
		candidate.since = nowMs - c.clientTimeMs(nowMs-candidate.since)
	}

	idleLongEnough := candidate.phase != phaseBusy && nowMs-candidate.since >= graceMs
	return candidate, idleLongEnough && !c.closing.Load() && !c.hasQueuedResponses()
}
