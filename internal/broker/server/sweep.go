package server

import (
	"sync/atomic"
	"time"
)

// phase is the state of a connection's goroutine. It is packed into one int64 with its start time, so that the sweep
// can read both atomically.
type phase int64

const (
	phaseFirst  phase = iota // waiting for the first complete request
	phaseBusy                // processing a request; no time limit
	phaseParked              // waiting for the next request
	phaseBits   = 2
)

// loadPhase returns the connection's phase and the Unix time in ms at which it began.
func (c *Conn) loadPhase() (current phase, sinceMs int64) {
	packed := c.phase.Load()
	return phase(packed & (1<<phaseBits - 1)), packed >> phaseBits
}

// enterPhase records the connection's new phase. A connection stays in phaseFirst until its first complete request.
func (c *Conn) enterPhase(next phase) {
	old, _ := c.loadPhase()
	if next == phaseParked && old == phaseFirst {
		return
	}
	if next == phaseParked && c.session.openUntilMs == 0 {
		c.phase.Store(c.acceptedMs<<phaseBits | int64(phaseFirst)) // authentication must complete within FirstRequestTimeout
		return
	}

	// Consecutive requests leave the phase as it is, including its start time.
	if next == old && next == phaseBusy {
		return
	}
	if next == phaseBusy {
		c.used.Store(true)
	}
	c.phase.Store(c.nowMs<<phaseBits | int64(next))
}

// reservedGraceMs is how long a reserved connection may take to authenticate and send its first request.
const reservedGraceMs = 3000

// overdue returns the reason to close the connection now, or "".
func (c *Conn) overdue(nowMs int64, cfg *Config) string {
	current, sinceMs := c.loadPhase()
	ageMs := nowMs - sinceMs
	switch current {
	case phaseFirst:
		ageMs = c.clientTimeMs(ageMs)
		// A reserved or unadmitted connection is open only in case it is another node's, so it gets less time to show that.
		onlyForNodes := c.reserved || c.unadmitted.Load()
		if ageMs > cfg.FirstRequestTimeout.Milliseconds() || (onlyForNodes && ageMs > reservedGraceMs) {
			return "timed out waiting for the first request"
		}
	case phaseParked:
		if ageMs > cfg.MaxIdle.Milliseconds() && !c.hasQueuedResponses() { // a client that awaits a response is not idle
			return "idle"
		}
	case phaseBusy:
	}

	if since := c.writingSince.Load(); since != 0 && nowMs-since > cfg.WriteTimeout.Milliseconds() {
		return "write timed out: the client is not reading"
	}
	return ""
}

// stalled reports whether the connection holds memory without making progress, and must be closed for the sake of waiting requests.
// Users who hold less than every waiting user are spared. The caller must hold Server.mu.
func (c *Conn) stalled(nowMs int64, cfg *Config, leastWaiting int64) bool {
	late := func(since *atomic.Int64) bool {
		ms := since.Load()
		return ms != 0 && nowMs-ms > cfg.WriteTimeout.Milliseconds()/stallDivisor
	}

	meter := c.Memory()
	// Closing a connection that holds little would not help, and unauthenticated ones are charged to Server.loginMemory instead.
	if meter.Held() <= smallBytes || c.unauthElem != nil || meter.Account().Requests() < leastWaiting {
		return false
	}
	return late(&c.partialSince) || late(&c.writingSince)
}

// stallDivisor determines how long a peer may stall while other connections are waiting for memory: the write timeout
// divided by stallDivisor.
const stallDivisor = 10

// hasQueuedResponses reports whether some responses have not been sent yet.
func (c *Conn) hasQueuedResponses() bool {
	q := c.queue.Load()
	if q == nil {
		return false
	}
	return !q.idle()
}

// idleAfterMs is how long a connection must be unused before its response queue is shrunk.
const idleAfterMs = 5_000

// becameIdle reports whether the connection is idle and has not been marked as such.
func (c *Conn) becameIdle(nowMs int64) bool {
	current, sinceMs := c.loadPhase()
	return current == phaseParked && nowMs-sinceMs > idleAfterMs && c.used.Load()
}

// markIdle shrinks the response queue, and keeps becameIdle from reporting the connection again until its next request.
func (c *Conn) markIdle() {
	c.used.Store(false)
	if q := c.queue.Load(); q != nil {
		q.shrinkIfIdle()
	}
}

// sweepInterval returns a tenth of the shortest timeout, within fixed bounds, so that timeouts are enforced with about
// 10% accuracy.
func (cfg *Config) sweepInterval() time.Duration {
	shortest := min(cfg.MaxIdle, cfg.FirstRequestTimeout, cfg.WriteTimeout)
	return min(max(shortest/10, 10*time.Millisecond), 5*time.Second)
}

// runSweep aborts idle and stalled connections. A single goroutine checks all connections, so that they need no timers.
func (s *Server) runSweep() {
	defer s.loops.Done()
	tick := time.NewTicker(s.cfg.sweepInterval())
	defer tick.Stop()
	var due, idle []*Conn
	for {
		select {
		case <-s.stopping:
			return
		case <-tick.C:
		}

		nowMs := s.now().UnixMilli()
		s.cfg.Accounts.Tidy()
		leastWaiting, contended := s.cfg.Accounts.Contention()

		due, idle = due[:0], idle[:0]
		var stalled []*Conn
		s.mu.Lock()
		for c := range s.open {
			switch {
			case c.overdue(nowMs, &s.cfg) != "":
				due = append(due, c)
			case contended && c.stalled(nowMs, &s.cfg, leastWaiting):
				stalled = append(stalled, c)
			case c.becameIdle(nowMs):
				idle = append(idle, c)
			}
		}
		s.mu.Unlock()

		for _, c := range due {
			s.log.Debug("Closing connection", "remote", c.remote, "reason", c.overdue(nowMs, &s.cfg))
			c.abort()
		}
		for _, c := range stalled {
			s.logOverMemory(c, "an incomplete request or an unread response is holding memory that other requests need")
			c.Memory().Account().CountRejection()
			c.abort()
		}
		for _, c := range idle {
			c.markIdle()
		}

		clear(due) // the slices are reused, and must not keep closed connections alive
		clear(idle)
	}
}
