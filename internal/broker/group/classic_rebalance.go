package group

import (
	"math"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// rebalance starts a rebalance. If a join phase is already in progress, it completes it provided that all members have
// joined.
func (g *classicGroup) rebalance(op *shard.Operation, reason string) {
	if g.state == preparingRebalance {
		g.completeJoinIfAll(op)
		return
	}
	g.prepareRebalance(op, reason)
}

// prepareRebalance starts a join phase.
func (g *classicGroup) prepareRebalance(op *shard.Operation, reason string) {
	// The generation is abandoned before it has an assignment. Members that are waiting for one must rejoin.
	if g.state == completingRebalance {
		for _, mem := range g.members.list {
			mem.assignment = nil
			g.respondToSync(op, mem, syncError(wire.RebalanceInProgress))
		}
	}

	for _, mem := range g.members.list {
		g.setAwaitingSync(mem, false)
	}
	g.assigning = false
	g.m.Shard.Cancel(syncKey{g})

	// A redrive uses its group as a lock, so no other member can join it.
	isLock := g.protocolType != nil && *g.protocolType == adminapi.RedriveProtocolType
	initial := g.state == empty && !isLock
	g.setState(op, preparingRebalance)
	g.m.log.Info("Preparing to rebalance group", "group", g.id, "generation", g.generation, "reason", reason)

	switch {
	case initial:
		// The group is new: give more members time to join.
		delayMs := g.m.config.InitialRebalanceDelayMs
		g.newMemberAdded = false
		g.waitForMore(delayMs, max(g.rebalanceTimeoutMs()-delayMs, 0))
	case g.allJoined():
		g.completeJoin(op)
	default:
		g.scheduleJoin()
	}
}

// waitForMore extends the initial rebalance in steps of delayMs while members keep joining, up to a total of
// remainingMs.
func (g *classicGroup) waitForMore(delayMs, remainingMs int64) {
	g.m.Shard.Schedule(joinKey{g}, delayMs, g.m.Decision(nil, func(op *shard.Operation) {
		if !g.newMemberAdded || remainingMs == 0 {
			g.completeJoin(op)
			return
		}

		g.newMemberAdded = false
		g.waitForMore(min(g.m.config.InitialRebalanceDelayMs, remainingMs), max(remainingMs-delayMs, 0))
	}))
}

// scheduleJoin ends the join phase after the longest rebalance timeout.
func (g *classicGroup) scheduleJoin() {
	g.m.Shard.Schedule(joinKey{g}, g.rebalanceTimeoutMs(), g.m.Decision(nil, g.completeJoin))
}

// completeJoinIfAll ends the join phase if all members have joined. The initial rebalance always waits for its full
// delay.
func (g *classicGroup) completeJoinIfAll(op *shard.Operation) {
	if g.state == preparingRebalance && g.previous != empty && g.allJoined() {
		g.completeJoin(op)
	}
}

// completeJoin ends the join phase. Dynamic members that have not joined are removed, and the
// others form the next generation.
func (g *classicGroup) completeJoin(op *shard.Operation) {
	g.m.Shard.Cancel(joinKey{g})

	var late []*member
	for _, mem := range g.members.list {
		if mem.join == nil && mem.instanceID == nil {
			late = append(late, mem)
		}
	}
	for _, mem := range late {
		g.removeMember(op, mem)
	}
	if len(late) > 0 {
		g.m.log.Info("Removed members that did not rejoin within the rebalance timeout", "group", g.id, "removed", len(late))
	}

	switch {
	case g.members.len() == 0:
		g.becomeEmpty(op)
	case !g.electLeader():
		// Only static members are left and none of them has joined: wait until one does or all
		// sessions have expired.
		g.scheduleJoin()
	default:
		g.nextGeneration(op)
	}
}

// electLeader keeps the current leader if it has rejoined, and otherwise elects the first member that has joined. It reports false
// if none has.
func (g *classicGroup) electLeader() bool {
	if g.leader != nil && g.leader.join != nil {
		return true
	}
	for _, mem := range g.members.list {
		if mem.join != nil {
			g.leader = mem
			return true
		}
	}
	return false
}

// bumpGeneration increments the generation, wrapping around after math.MaxInt32.
func (g *classicGroup) bumpGeneration() {
	if g.generation == math.MaxInt32 {
		g.generation = 0
	}
	g.generation++
}

// becomeEmpty records that the group has no members.
func (g *classicGroup) becomeEmpty(op *shard.Operation) {
	g.bumpGeneration()
	g.protocol = nil
	g.topics.changed()
	g.setState(op, empty)
	g.m.log.Info("Group is now empty", "group", g.id, "generation", g.generation)

	op.Append(groupMetadataRecord(g.id, g.record()))
	op.Then(func(err error) {
		if err != nil {
			// The log still lists the members of the last generation. If it is reloaded, they are restored and their
			// sessions expire.
			g.m.log.Warn("Failed to write metadata for empty group", "group", g.id, "err", err)
		}
		g.m.forgetIfIdle(g)
	})
}

// nextGeneration responds to the members that have joined and waits for their SyncGroup requests.
func (g *classicGroup) nextGeneration(op *shard.Operation) {
	g.bumpGeneration()
	g.protocol = g.members.vote()
	g.topics.changed()
	g.setState(op, completingRebalance)
	g.m.log.Info("All members have joined the group", "group", g.id, "generation", g.generation, "members", g.members.len())

	// Static members that have not rejoined stay in the generation. They have no request to respond to, and are removed if they do
	// not sync in time.
	for _, mem := range g.members.list {
		g.respondToJoin(op, mem, g.joinResponse(mem))
		mem.isNew = false
		mem.touch()
		g.setAwaitingSync(mem, true)
	}
	g.scheduleSync()
}

// record returns the group's record with the members' assignments.
func (g *classicGroup) record() *wire.GroupMetadataValue {
	value := &wire.GroupMetadataValue{
		Generation:            g.generation,
		Protocol:              g.protocol,
		CurrentStateTimestamp: g.stateMs,
		Members:               make([]wire.GroupMetadataValueMemberMetadata, g.members.len()),
	}

	if g.protocolType != nil {
		value.ProtocolType = *g.protocolType
	}
	if g.leader != nil {
		value.Leader = &g.leader.id
	}
	for i, mem := range g.members.list {
		value.Members[i] = g.memberRecord(mem)
	}
	return value
}

func (g *classicGroup) memberRecord(mem *member) wire.GroupMetadataValueMemberMetadata {
	return wire.GroupMetadataValueMemberMetadata{
		MemberId:         mem.id,
		GroupInstanceId:  mem.instanceID,
		ClientId:         mem.clientID,
		ClientHost:       mem.clientHost,
		RebalanceTimeout: mem.rebalanceTimeoutMs,
		SessionTimeout:   mem.sessionTimeoutMs,
		Subscription:     mem.metadataOf(g.protocol),
		Assignment:       mem.assignment,
	}
}
