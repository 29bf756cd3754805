package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// maxPendingJoins limits the pending member IDs of one group, and maxPendingJoinsTotal those of all groups in a
	// partition. Without a limit, clients that never rejoin could exhaust memory.
	maxPendingJoins      = 10_000
	maxPendingJoinsTotal = 20_000
)

// addPending responds with MEMBER_ID_REQUIRED and a new member ID, with which the client must join again.
func (g *classicGroup) addPending(t *shard.Operation, j *joinRequest, id string) {
	switch {
	case len(g.pendingJoins) >= maxPendingJoins:
		j.reject(t, "", wire.GroupMaxSizeReached)
		return
	case g.m.pendingJoins >= maxPendingJoinsTotal && !g.m.HasLedger(): // a ledger limits each user instead
		j.reject(t, "", wire.CoordinatorNotAvailable)
		return
	}

	g.m.keep(g)
	if g.pendingJoins == nil {
		g.pendingJoins = map[string]struct{}{}
	}
	g.pendingJoins[id] = struct{}{}
	g.m.pendingJoins++

	g.m.Shard.Schedule(pendingKey{g, id}, int64(j.SessionTimeoutMs), g.m.Decision(nil, func(t *shard.Operation) {
		g.pendingExpired(t, id)
	}))
	j.reject(t, id, wire.MemberIdRequired)
}

// pendingExpired drops a member ID that was never used.
func (g *classicGroup) pendingExpired(t *shard.Operation, id string) {
	if g.removePending(id) {
		g.m.log.Info("Removed pending member that never joined", "group", g.id, "member", id)
		g.completeJoinIfAll(t)
		g.m.forgetIfIdle(g)
	}
}

// removePending removes a pending member ID and reports whether it existed.
func (g *classicGroup) removePending(memberID string) bool {
	if _, ok := g.pendingJoins[memberID]; !ok {
		return false
	}
	delete(g.pendingJoins, memberID)
	g.m.pendingJoins--
	g.m.Shard.Cancel(pendingKey{g, memberID})
	return true
}
