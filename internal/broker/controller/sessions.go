package controller

import (
	"math"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// Configs of the broker sessions.
const (
	sessionTimeoutKey    = "broker.session.timeout.ms"
	heartbeatIntervalKey = "broker.heartbeat.interval.ms"
)

const (
	// newControllerSessionMs is the initial session timeout after a controller failover, unless a timeout is
	// configured.
	newControllerSessionMs = 2000
	// sessionTickMs is how often sessions are checked.
	sessionTickMs = 100
	// stallMs is how late a check may run before it counts as a stall of this process.
	stallMs = 250
)

// session is the heartbeat state of one broker incarnation.
type session struct {
	epoch int64
	// local is set for the broker in this process, whose session never expires.
	local bool
	// deadlineMs is when the session expires, in session time; 0 is expired.
	deadlineMs int64
	// fencing is set while the records that fence the broker are being written.
	fencing bool
	// metadataOffset is the last offset that the broker reported, -1 if none.
	metadataOffset int64
	// shutdownOffset is the offset of the last record that moved a leadership off the broker, or -1 until all have been
	// moved.
	shutdownOffset int64
	// shutdownRequestedMs is the session time of the broker's first shutdown request.
	shutdownRequestedMs int64
	// leavingUntilMs is the monotonic time until which the broker counts as leaving; see changeLeavingBroker.
	leavingUntilMs int64
	loss           connectionLoss
}

// sessionClock counts only the time during which this process could receive heartbeats. While the process is stalled,
// heartbeats wait in sockets and queues, so that time must not count against the brokers.
type sessionClock struct {
	// seenMs is the monotonic time of the last advance, and nowMs the session time.
	seenMs, nowMs int64
}

// advance moves session time forward to the given monotonic time. After a stall, it advances by only one tick, and returns the time
// that it has left out.
func (c *sessionClock) advance(monotonicMs int64) (stalledMs int64) {
	passed := monotonicMs - c.seenMs
	c.seenMs = monotonicMs
	if passed > sessionTickMs+stallMs {
		stalledMs = passed - sessionTickMs
		passed = sessionTickMs
	}
	c.nowMs += passed
	return stalledMs
}

// sessionNow returns the current session time.
func (m *machine) sessionNow() int64 {
	m.clock.advance(m.Runtime.MonotonicMs())
	return m.clock.nowMs
}

// sessionTimeoutMs returns the session timeout. If only the heartbeat interval is configured, the timeout covers at
// least three intervals.
func (m *machine) sessionTimeoutMs() int64 {
	timeout := m.Static.Applied(sessionTimeoutKey)
	if m.Static.IsSet(sessionTimeoutKey) {
		return timeout
	}
	return max(timeout, 3*m.Static.Applied(heartbeatIntervalKey))
}

// newControllerTimeoutMs returns the initial session timeout after a controller failover.
func (m *machine) newControllerTimeoutMs() int64 {
	timeout := m.sessionTimeoutMs()
	if m.Static.IsSet(sessionTimeoutKey) || timeout > config.OwnDefaultLong(sessionTimeoutKey) {
		return timeout
	}
	return newControllerSessionMs
}

// beginSessions starts a session for each unfenced broker when this controller has just become
// active.
func (m *machine) beginSessions() {
	m.clock = sessionClock{seenMs: m.Runtime.MonotonicMs(), nowMs: 1} // 0 means expired
	for b := range m.image().Brokers() {
		s := m.session(b)
		if !b.Fenced {
			s.deadlineMs = m.sessionNow() + m.newControllerTimeoutMs()
		}
		if b.InControlledShutdown {
			s.shutdownOffset = m.end - 1
		}
	}
	m.watchSessions()
}

// session returns the session of the broker's current process. If there is none, it creates one that has expired.
func (m *machine) session(b *metadata.Broker) *session {
	s := m.sessions[b.ID]
	if s == nil || s.epoch != b.Epoch {
		s = &session{epoch: b.Epoch, metadataOffset: -1, shutdownOffset: -1}
		m.sessions[b.ID] = s
	}
	return s
}

// renewSession renews the session of a broker.
func (m *machine) renewSession(broker int32, s *session) {
	s.deadlineMs = m.sessionNow() + m.sessionTimeoutMs()
	m.forgetLoss(broker, s)
	m.watchSessions()
}

// sessionAlive reports whether the broker's current incarnation has an unexpired session.
func (m *machine) sessionAlive(b *metadata.Broker) bool {
	s := m.sessions[b.ID]
	return s != nil && s.epoch == b.Epoch && s.alive(m.sessionNow())
}

// alive reports whether the session is unexpired at session time nowMs.
func (s *session) alive(nowMs int64) bool { return s.local || s.deadlineMs > nowMs }

// sessionTimer is the key of the session timer.
type sessionTimer struct{}

// watchSessions starts the session timer if any session can expire.
func (m *machine) watchSessions() {
	if m.watching || !m.sessionsCanExpire() {
		return
	}

	m.watching = true
	m.clock.advance(m.Runtime.MonotonicMs())
	m.shard.Schedule(sessionTimer{}, sessionTickMs, m.checkSessions)
}

func (m *machine) sessionsCanExpire() bool {
	for _, s := range m.sessions {
		if !s.local && s.deadlineMs > 0 {
			return true
		}
	}
	return false
}

// checkSessions fences brokers whose sessions have expired. Requests that are already queued on the shard are handled
// first, because they may include heartbeats.
func (m *machine) checkSessions(int64) shard.Result {
	m.watching = false
	if stalled := m.clock.advance(m.Runtime.MonotonicMs()); stalled > 0 {
		m.Log.Warn("Controller was stalled; extending all broker sessions by the duration of the stall", "stalledMs", stalled)
	}

	var ended []int32
	for id, s := range m.sessions {
		if !s.local && s.deadlineMs > 0 && !s.alive(m.clock.nowMs) {
			ended = append(ended, id)
		}
	}
	slices.Sort(ended) // the order of the map must not determine that of the records
	for _, id := range ended {
		m.fenceExpired(id, m.sessions[id])
	}

	m.watchSessions()
	return shard.Result{}
}

// lowestActiveOffset returns the metadata offset that all active brokers have reached.
func (d *decision) lowestActiveOffset() int64 {
	lowest := int64(math.MaxInt64)
	for b := range d.image.Brokers() {
		if b.Active() {
			lowest = min(lowest, d.session(b).metadataOffset)
		}
	}
	return lowest
}
