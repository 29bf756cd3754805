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
func (g *classicGroup) addPending(op *shard.Operation, req *joinRequest, id string) {
	switch {
	case len(g.pendingJoins) >= maxPendingJoins:
		req.reject(op, "", wire.GroupMaxSizeReached)
		return
	case g.m.pendingJoins >= maxPendingJoinsTotal && !g.m.HasLedger(): // a ledger limits each user instead
		req.reject(op, "", wire.CoordinatorNotAvailable)
		return
	}

	g.m.keep(g)
	if g.pendingJoins == nil {
		g.pendingJoins = map[string]struct{}{}
	}
	g.pendingJoins[id] = struct{}{}
	g.m.pendingJoins++

	g.m.Shard.Schedule(pendingKey{g, id}, int64(req.SessionTimeoutMs), g.m.Decision(nil, func(op *shard.Operation) {
		g.pendingExpired(op, id)
	}))
	req.reject(op, id, wire.MemberIdRequired)
}

// pendingExpired drops a member ID that was never used.
func (g *classicGroup) pendingExpired(op *shard.Operation, id string) {
	if g.removePending(id) {
		g.m.log.Info("Removed pending member that never joined", "group", g.id, "member", id)
		g.completeJoinIfAll(op)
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
