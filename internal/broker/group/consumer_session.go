package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
)

// sessionKey identifies a member of a consumer, share or streams group.
type sessionKey struct{ group, member string }

// consumerSession is the soft state of a consumer, share or streams member. It is also the key of the session timer.
type consumerSession struct {
	sessionKey
	m *machine
	// revoking is set while the revocation timer is running.
	revoking bool
	// rejoining is set while the rejoin timer of a classic member is running.
	rejoining bool
	// unacked is set until the member reports the last assignment that was sent to it.
	unacked bool
	// expire is called when the session timer fires.
	expire shard.Decide
	// dueMs is when the member's next heartbeat is expected, 0 if that is not known.
	dueMs int64
	// tasks is set once a streams group member has reported task offsets.
	tasks *taskOffsets
}

// revocationKey is the timer key for a member that must revoke partitions, and rejoinKey for a classic member that must
// rejoin.
type (
	revocationKey struct{ s *consumerSession }
	rejoinKey     struct{ s *consumerSession }
)

// touch starts or renews a member's session.
func (g *consumerGroup) touch(mem *consumerMember) *consumerSession {
	m := g.m
	s := m.sessions[sessionKey{g.id, mem.id}]
	if s == nil {
		s = &consumerSession{sessionKey: sessionKey{g.id, mem.id}, m: m}
		s.expire = m.Decision(nil, s.expired)
		m.sessions[s.sessionKey] = s
	}
	m.Shard.Schedule(s, g.sessionTimeoutMs(mem), s.expire)
	return s
}

func (g *consumerGroup) sessionTimeoutMs(mem *consumerMember) int64 {
	if mem.usesClassic() {
		return int64(mem.meta.ClassicMemberMetadata.SessionTimeoutMs)
	}
	return int64(g.settings().SessionTimeoutMs)
}

// expired removes a member whose session has expired. It reports the expiry, except for a static member that had announced its
// absence.
func (s *consumerSession) expired(op *shard.Operation) {
	if g := s.m.modernGroup(s.group); g != nil && g.members[s.member] != nil && s.m.onExpiry != nil {
		if mem := g.members[s.member]; mem.current.epoch != staticLeaveEpoch {
			s.m.onExpiry(Expiry{Group: g.id, ClientID: mem.meta.ClientId, Host: mem.meta.ClientHost, TimeoutMs: g.sessionTimeoutMs(mem)})
		}
	}
	s.fence(op, "session expired")
}

// awaitRevocation removes the member unless it revokes its partitions within its rebalance timeout. again restarts the
// timer, because the set of partitions to revoke has changed.
func (s *consumerSession) awaitRevocation(mem *consumerMember, again bool) {
	if mem.current.state != unrevoked {
		if s.revoking {
			s.revoking = false
			s.m.Shard.Cancel(revocationKey{s})
		}
		return
	}
	if s.revoking && !again {
		return
	}

	s.revoking = true
	s.m.Shard.Schedule(revocationKey{s}, int64(mem.meta.RebalanceTimeoutMs), s.m.Decision(nil, func(op *shard.Operation) {
		s.revoking = false
		if g := s.m.modernGroup(s.group); g != nil && g.members[s.member] != nil && g.members[s.member].current.state == unrevoked {
			s.fence(op, "did not revoke its partitions within the rebalance timeout")
		}
	}))
}

// awaitRejoin removes a classic member unless it rejoins within its rebalance timeout.
func (s *consumerSession) awaitRejoin(mem *consumerMember) {
	if s.rejoining {
		return
	}
	s.rejoining = true
	s.m.Shard.Schedule(rejoinKey{s}, int64(mem.meta.RebalanceTimeoutMs), s.m.Decision(nil, func(op *shard.Operation) {
		s.rejoining = false
		s.fence(op, "did not rejoin within the rebalance timeout")
	}))
}

// endRejoin cancels the rejoin timer.
func (s *consumerSession) endRejoin() {
	if s.rejoining {
		s.rejoining = false
		s.m.Shard.Cancel(rejoinKey{s})
	}
}

// fence removes the member from its group.
func (s *consumerSession) fence(op *shard.Operation, reason string) {
	g := s.m.modernGroup(s.group)
	if g == nil || g.members[s.member] == nil {
		s.m.endSession(s.group, s.member)
		return
	}
	s.m.log.Info("Removing member from the group", "group", s.group, "member", s.member, "reason", reason)
	g.groupChange(op).leave(g.members[s.member])
}

// endSession drops the soft state and timers of a removed member. A member that has rejoined while its removal was being
// committed keeps them, or it would never expire.
func (m *machine) endSession(group, member string) {
	if g := m.modernGroup(group); g != nil && g.members[member] != nil {
		return
	}

	if s := m.sessions[sessionKey{group, member}]; s != nil {
		m.Shard.Cancel(s)
		m.Shard.Cancel(revocationKey{s})
		m.Shard.Cancel(rejoinKey{s})
		delete(m.sessions, s.sessionKey)
	}
	m.forgetStreamsSession(group)
}

// restoreConsumerGroup builds the soft state of a loaded group and restarts all timeouts.
func (m *machine) restoreConsumerGroup(id string, c *consumerState) {
	c.findOwners()
	g := consumerGroup{m, c}
	for _, mem := range g.sortedMembers() {
		g.touch(mem).awaitRevocation(mem, false)
	}

	// Catch up on what the previous coordinator has left unfinished, and on topics that changed while there was none.
	m.Submit(nil, func(op *shard.Operation) {
		if g := m.shareGroup(id); g != nil {
			g.resumeDeletion(op)
		}
		if g := m.modernGroup(id); g != nil {
			g.topicsChanged(op)
			m.downgradeLater(id)
		}
	})
}

// topicsChanged bumps the group epoch if any subscribed topic has changed. It also starts any share partition initialization or
// target assignment that is due, and retries if its append fails.
func (g *consumerGroup) topicsChanged(op *shard.Operation) {
	change := g.groupChange(op)
	if len(g.members) > 0 && change.hash() != g.topicsHash {
		change.newEpoch()
	}
	change.initialize(false)
	change.scheduleTarget()

	m, id := g.m, g.id
	op.Then(func(err error) {
		if err == nil {
			return
		}
		// Timers are set in a new operation, which does not run if the partition has been unloaded.
		m.Submit(nil, func(*shard.Operation) {
			m.Shard.Schedule(topicsKey(id), retryMs, m.Decision(nil, func(op *shard.Operation) {
				if g := m.modernGroup(id); g != nil {
					g.topicsChanged(op)
				}
			}))
		})
	})
}

// topicsKey is the timer key for retrying topicsChanged.
type topicsKey string
