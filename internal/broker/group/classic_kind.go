package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// classicType is the group type that ListGroups reports for classic groups.
const classicType = "classic"

// status implements groupKind.
func (g *classicGroup) status() groupStatus {
	s := groupStatus{groupType: classicType, state: g.state.String(), empty: g.state == empty}
	if g.protocolType != nil {
		s.protocolType = *g.protocolType
	}
	s.opaque = !s.empty && !g.usesConsumerProtocol()
	return s
}

// idle implements groupKind.
func (g *classicGroup) idle() bool { return g.state == empty && len(g.pendingJoins) == 0 }

// checkCommit implements groupKind. An accepted commit of a member renews its session.
func (g *classicGroup) checkCommit(req *commitRequest) wire.ErrorCode {
	// An admin client, or a consumer that assigns its own partitions, sends no generation. It may commit only while the group is
	// empty, or in a transaction, which machine.checkCommit has accepted already.
	inTxn := req.txn.Kind == shard.InTransaction
	switch {
	case req.generation < 0 && g.state == empty:
		return wire.None
	case req.generation < 0 && req.memberID == "" && req.instanceID == nil:
		return wire.UnknownMemberId
	}

	mem, code := g.checkMember(req.memberID, req.instanceID)
	switch {
	case code != wire.None:
		return code
	case req.generation != g.generation:
		return wire.IllegalGeneration
	case g.state == completingRebalance && !inTxn:
		// The member has the new generation, but not its assignment yet. As in Kafka, transactional commits are exempt.
		return wire.RebalanceInProgress
	}

	mem.touch()
	return wire.None
}

// retainedSince implements groupKind. Retention starts when the group became empty. It starts at the commit instead if the group
// never had members, or if it is stable and known not to subscribe to the topic. In other cases, an active group's offsets are kept.
func (g *classicGroup) retainedSince(offset *committedOffset) (sinceMs int64, counts bool) {
	switch {
	case g.protocolType == nil: // the group only commits offsets
	case g.state == empty:
		// Records before version 2 lack the time at which the group became empty (KAFKA-8069).
		if g.stateMs >= 0 {
			return g.stateMs, true
		}
	case g.state == stable && g.subscriptionsKnown(): // the caller has skipped the subscribed topics
	default:
		return 0, false
	}
	return offset.commitMs, true
}

// tombstones implements groupKind.
func (g *classicGroup) tombstones(b *tombstones) bool { return b.add(groupTombstone(g.id)) }
