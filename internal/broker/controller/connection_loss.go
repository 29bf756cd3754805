package controller

import (
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

const (
	// lostSessionMs is the remaining session timeout after a broker's heartbeat connection breaks. Like newControllerSessionMs, it can end
	// before the broker's lease; see replica/DESIGN.md.
	lostSessionMs = 1000
	// If more than half of the brokers disconnect within manyLossesMs, the controller assumes that its own network has
	// failed.
	manyLossesMs = 1000
	// A session is shortened at most maxShortenings times within shorteningMs. More frequent disconnects indicate an
	// unreliable network rather than a dead broker.
	maxShortenings = 2
	shorteningMs   = 60_000
)

// connectionLoss records a broken connection to a broker that has not sent a heartbeat since. All times are in session
// time.
type connectionLoss struct {
	lost bool
	atMs int64
	// fullDeadlineMs is when the session would have expired without the loss.
	fullDeadlineMs int64
	// shortenedMs are the times of the last shortenings.
	shortenedMs []int64
}

// BrokerConnectionLost reports that a broker's heartbeat connection was closed or reset by the peer. The broker's
// session is shortened, and Options.Probe checks whether the process is dead. It does not block.
func (c *Controller) BrokerConnectionLost(brokerID int32, brokerEpoch int64) {
	c.runOnLoop(func(m *machine) { m.connectionLost(brokerID, brokerEpoch) })
}

// BrokerProcessDead reports that, after a lost connection, two dials at least 100 ms apart were refused. This shows
// that the process has exited, because a hung process would still accept connections. The broker is fenced immediately
// unless it has sent a heartbeat since.
func (c *Controller) BrokerProcessDead(brokerID int32, brokerEpoch int64) {
	c.runOnLoop(func(m *machine) { m.processDead(brokerID, brokerEpoch) })
}

// runOnLoop runs fn on the loop if this node is the active controller.
func (c *Controller) runOnLoop(fn func(m *machine)) {
	if c.shard == nil {
		return
	}
	c.shard.Submit(func(int64) shard.Result {
		fn(c.machine)
		return shard.Result{}
	}, nil)
}

// remoteSession returns a broker and its session, or nil if the broker is fenced, has a different epoch or runs in this
// process.
func (m *machine) remoteSession(id int32, epoch int64) (*metadata.Broker, *session) {
	b, s := m.image().Broker(id), m.sessions[id]
	if b == nil || b.Fenced || b.Epoch != epoch {
		return nil, nil
	}
	if s == nil || s.epoch != epoch || s.local {
		return nil, nil
	}
	return b, s
}

// connectionLost implements BrokerConnectionLost on the loop.
func (m *machine) connectionLost(id int32, epoch int64) {
	broker, sess := m.remoteSession(id, epoch)
	if broker == nil {
		return
	}

	now := m.sessionNow()
	// After a second loss without a heartbeat in between, the deadline may already be a shortened one.
	if !sess.loss.lost {
		sess.loss.lost, sess.loss.fullDeadlineMs = true, sess.deadlineMs
	}
	sess.loss.atMs = now

	switch {
	case m.lostMostBrokers(now):
		m.Log.Warn("Lost connections to most brokers at the same time; not shortening their sessions", "broker", id)
		m.restoreSessions(now)
	case sess.loss.mayShorten(now):
		sess.deadlineMs = min(sess.deadlineMs, now+lostSessionMs)
		sess.loss.shortenedMs = append(sess.loss.shortenedMs, now)
	}

	if m.Probe != nil {
		m.Probe(id, epoch, broker.Endpoints)
	}
}

// mayShorten reports whether the session may be shortened, which is not the case after frequent disconnects. It also drops the
// shortenings that no longer count.
func (l *connectionLoss) mayShorten(nowMs int64) bool {
	l.shortenedMs = slices.DeleteFunc(l.shortenedMs, func(at int64) bool { return at <= nowMs-shorteningMs })
	return len(l.shortenedMs) < maxShortenings
}

// lostMostBrokers reports whether the connections to more than half of the unfenced brokers broke within the last
// manyLossesMs.
func (m *machine) lostMostBrokers(nowMs int64) bool {
	unfenced, lost := 0, 0
	for b := range m.image().Brokers() {
		if b.Fenced {
			continue
		}
		unfenced++
		if s := m.sessions[b.ID]; s != nil && s.loss.recent(nowMs) {
			lost++
		}
	}
	return 2*lost > unfenced
}

func (l *connectionLoss) recent(nowMs int64) bool { return l.lost && l.atMs > nowMs-manyLossesMs }

// restoreSessions restores the deadlines of recently shortened sessions.
func (m *machine) restoreSessions(nowMs int64) {
	for _, s := range m.sessions {
		if s.loss.recent(nowMs) {
			s.deadlineMs = s.loss.fullDeadlineMs
		}
	}
}

// forgetLoss clears a connection loss after a heartbeat from the broker.
func (m *machine) forgetLoss(broker int32, s *session) {
	if s.loss.lost {
		s.loss.lost = false
		m.Log.Debug("Broker reconnected after a lost connection", "broker", broker, "epoch", s.epoch)
	}
}

// processDead implements BrokerProcessDead on the loop.
func (m *machine) processDead(id int32, epoch int64) {
	b, s := m.remoteSession(id, epoch)
	if b == nil || !s.loss.lost {
		return // there is no session to end, or a heartbeat since the loss shows that the broker is alive
	}

	m.Log.Warn("Broker process is down: its connection was closed and new connections are refused", "broker", id, "epoch", epoch)
	s.deadlineMs = min(s.deadlineMs, m.sessionNow())
	m.fenceExpired(id, s)
}
