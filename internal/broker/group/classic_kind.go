package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// classicType is the group type that ListGroups reports for classic groups.
const classicType = "classic"

// status implements kind.
func (g *classicGroup) status() groupStatus {
	s := groupStatus{groupType: classicType, state: g.state.String(), empty: g.state == empty}
	if g.protocolType != nil {
		s.protocolType = *g.protocolType
	}
	s.opaque = !s.empty && !g.usesConsumerProtocol()
	return s
}

// idle implements kind.
func (g *classicGroup) idle() bool { return g.state == empty && len(g.pendingJoins) == 0 }

// checkCommit implements kind.
func (g *classicGroup) checkCommit(r *commitRequest) wire.ErrorCode {
	inTxn := r.txn.Kind == shard.InTransaction
	switch {
	case r.generation < 0 && g.state == empty:
		return wire.None
	case r.generation < 0 && r.memberID == "" && r.instanceID == nil:
		return wire.UnknownMemberId
	}
	mem, code := g.checkMember(r.memberID, r.instanceID)
	switch {
	case code != wire.None:
		return code
	case r.generation != g.generation:
		return wire.IllegalGeneration
	case g.state == completingRebalance && !inTxn:
		return wire.RebalanceInProgress
	}
	mem.touch()
	return wire.None
}

// retainedSince implements kind. Retention starts when the group became empty. It starts at the commit instead if the
// group never had members, or if it is active but not subscribed to the topic.
func (g *classicGroup) retainedSince(c *committedOffset) (sinceMs int64, counts bool) {
	switch {
	case g.protocolType == nil:
	case g.state == empty:
		// Records before version 2 lack the time at which the group became empty (KAFKA-8069).
		if g.stateMs >= 0 {
			return g.stateMs, true
		}
	case g.state == stable && g.subscriptionsKnown():
	default:
		return 0, false
	}
	return c.commitMs, true
}

// tombstones implements kind.
func (g *classicGroup) tombstones(b *tombstones) bool { return b.add(groupTombstone(g.id)) }
