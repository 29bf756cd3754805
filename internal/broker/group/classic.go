package group

import (
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// classicState is the state of a classic group. There is no Dead state; a dead group is simply removed.
type classicState int8

const (
	// empty means that the group has no members, but may have committed offsets.
	empty classicState = iota
	// preparingRebalance means that the group is waiting for its members to join.
	preparingRebalance
	// completingRebalance means that all members have joined and are waiting for the leader's assignment.
	completingRebalance
	// stable means that the assignment is available to every member.
	stable
)

// deadState is the state that is reported for a group that does not exist.
const deadState = "Dead"

// String returns Kafka's name for the state.
func (s classicState) String() string {
	return [...]string{"Empty", "PreparingRebalance", "CompletingRebalance", "Stable"}[s]
}

// consumerProtocolType is the protocol type of consumers; their metadata is a
// ConsumerProtocolSubscription.
const consumerProtocolType = "consumer"

// classicGroup is a classic group with its soft state.
type classicGroup struct {
	m  *machine
	id string

	state, previous classicState
	stateMs         int64 // wall clock of the last change of state, -1 if unknown
	generation      int32
	protocolType    *string // nil for a group that only commits offsets
	protocol        *string // nil while empty
	leader          *member

	members memberSet
	// pendingJoins holds the member IDs that were returned with MEMBER_ID_REQUIRED and have not joined yet.
	pendingJoins map[string]struct{}
	// awaitingJoin counts the members with a pending JoinGroup request. awaitingSync counts the members that have
	// joined the generation but not sent a SyncGroup.
	awaitingJoin, awaitingSync int
	// assigning is set while the leader's assignment is being written.
	assigning bool
	// newMemberAdded makes the initial rebalance wait for more members.
	newMemberAdded bool
	// upgrading is set while the group is being converted to the consumer protocol.
	upgrading bool
	topics    subscribedTopics
}

// newGroup returns a new, empty classic group.
func newGroup(m *machine, id string, nowMs int64) *classicGroup {
	return &classicGroup{m: m, id: id, stateMs: nowMs}
}

// emptyGroup returns a group without members from its record. meta is nil for a group that
// only commits offsets.
func emptyGroup(m *machine, id string, meta *wire.GroupMetadataValue) *classicGroup {
	g := &classicGroup{m: m, id: id, stateMs: -1}
	if meta != nil {
		g.stateMs = meta.CurrentStateTimestamp
		g.generation = meta.Generation
		g.protocol = meta.Protocol
		if meta.ProtocolType != "" {
			g.protocolType = &meta.ProtocolType
		}
	}
	return g
}

// restoreGroup restores a group and its members from the log.
func (m *machine) restoreGroup(id string, meta *wire.GroupMetadataValue) {
	group := emptyGroup(m, id, meta)
	// The record has the members' assignments, so the group resumes as stable.
	group.state = stable

	for i := range meta.Members {
		stored := &meta.Members[i]
		mem := group.newMember(stored.MemberId)
		mem.instanceID = stored.GroupInstanceId
		mem.clientID, mem.clientHost = stored.ClientId, stored.ClientHost
		mem.sessionTimeoutMs, mem.rebalanceTimeoutMs = stored.SessionTimeout, stored.RebalanceTimeout
		mem.assignment = stored.Assignment
		if mem.rebalanceTimeoutMs < 0 { // version 0 of the record
			mem.rebalanceTimeoutMs = mem.sessionTimeoutMs
		}
		// The record has only the metadata of the selected protocol.
		if meta.Protocol != nil {
			mem.protocols = []protocol{{name: *meta.Protocol, metadata: stored.Subscription}}
		}

		group.members.add(mem)
		if meta.Leader != nil && *meta.Leader == mem.id {
			group.leader = mem
		}
	}

	if group.leader == nil && group.members.len() > 0 {
		group.leader = group.members.list[0]
	}

	m.keep(group)
	for _, mem := range group.members.list {
		mem.touch()
	}

	// The limit may have been lowered. The rebalance rejects the members that rejoin last; see hasCapacityFor.
	if group.members.len() > m.config.MaxSize {
		m.Submit(nil, func(op *shard.Operation) { group.prepareRebalance(op, "group exceeds group.max.size after loading") })
	}
}

// setState changes the state and records the previous state and the time of the change.
func (g *classicGroup) setState(op *shard.Operation, s classicState) {
	g.previous, g.state = g.state, s
	g.stateMs = op.NowMs
}

// usesConsumerProtocol reports whether the members' metadata are subscriptions.
func (g *classicGroup) usesConsumerProtocol() bool {
	return g.protocolType != nil && *g.protocolType == consumerProtocolType
}

// rebalanceTimeoutMs returns the longest rebalance timeout of all members.
func (g *classicGroup) rebalanceTimeoutMs() int64 {
	var longest int32
	for _, mem := range g.members.list {
		longest = max(longest, mem.rebalanceTimeoutMs)
	}
	return int64(longest)
}

// allJoined reports whether all members have joined and no member IDs are pending.
func (g *classicGroup) allJoined() bool {
	return g.members.len() == g.awaitingJoin && len(g.pendingJoins) == 0
}

// checkMember returns the member if it exists and, if static, has not been replaced.
func (g *classicGroup) checkMember(memberID string, instanceID *string) (*member, wire.ErrorCode) {
	if instanceID != nil {
		switch mem := g.members.static[*instanceID]; {
		case mem == nil:
			return nil, wire.UnknownMemberId
		case mem.id != memberID:
			return nil, wire.FencedInstanceId
		}
	}
	if mem := g.members.byID[memberID]; mem != nil {
		return mem, wire.None
	}
	return nil, wire.UnknownMemberId
}

// removeMember removes a member and cancels its timer. Its pending requests fail with UNKNOWN_MEMBER_ID.
func (g *classicGroup) removeMember(op *shard.Operation, mem *member) {
	g.respondToJoin(op, mem, joinError("", wire.UnknownMemberId))
	g.respondToSync(op, mem, syncError(wire.UnknownMemberId))
	g.setAwaitingSync(mem, false)

	// This must follow respondToSync, which restarts the session timer.
	g.m.Shard.Cancel(mem)
	g.members.remove(mem)
	g.topics.changed()

	if g.leader == mem {
		g.leader = nil
		if g.members.len() > 0 {
			g.leader = g.members.list[0]
		}
	}
}

// setAwaitingSync sets whether the group waits for the member's SyncGroup. It cancels the sync timeout when no member is left to
// wait for.
func (g *classicGroup) setAwaitingSync(mem *member, unsynced bool) {
	if mem.awaitingSync == unsynced {
		return
	}

	mem.awaitingSync = unsynced
	if unsynced {
		g.awaitingSync++
		return
	}
	g.awaitingSync--
	if g.awaitingSync == 0 {
		g.m.Shard.Cancel(syncKey{g})
	}
}

// Timer keys of a group. The key of a member's session timer is the member.
type (
	joinKey    struct{ g *classicGroup }
	syncKey    struct{ g *classicGroup }
	pendingKey struct {
		g  *classicGroup
		id string
	}
)

// cancelTimers cancels all timers of the group.
func (g *classicGroup) cancelTimers() {
	g.m.Shard.Cancel(joinKey{g})
	g.m.Shard.Cancel(syncKey{g})
	for _, mem := range g.members.list {
		g.m.Shard.Cancel(mem)
	}
	for id := range g.pendingJoins {
		g.m.Shard.Cancel(pendingKey{g, id})
	}
}

// abandon fails all pending requests because the group is being removed or unloaded.
func (g *classicGroup) abandon(code wire.ErrorCode) {
	for _, mem := range slices.Clone(g.members.list) {
		if mem.join != nil {
			mem.join.Fail(code)
		}
		if mem.sync != nil {
			mem.sync.Fail(code)
		}
	}
}
