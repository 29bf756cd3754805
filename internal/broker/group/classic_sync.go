package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// syncRequest is a SyncGroup in progress.
type syncRequest struct {
	*wire.SyncGroupRequest
	reply *shard.Reply[*wire.SyncGroupResponse]
}

// reject responds with an error.
func (s *syncRequest) reject(op *shard.Operation, code wire.ErrorCode) {
	s.reply.Value = syncError(code)
	op.Respond(s.reply)
}

// syncError returns a response with only an error code.
func syncError(code wire.ErrorCode) *wire.SyncGroupResponse {
	return &wire.SyncGroupResponse{ErrorCode: code}
}

// sync handles a SyncGroup request.
func (m *machine) sync(op *shard.Operation, req *syncRequest) {
	if group := m.consumerGroup(req.GroupId); group != nil {
		group.syncClassic(op, req)
		return
	}

	group := m.groups[req.GroupId]
	if group == nil || group.state == empty {
		req.reject(op, wire.UnknownMemberId)
		return
	}

	mem, code := group.checkMember(req.MemberId, req.GroupInstanceId)
	switch {
	case code != wire.None:
		req.reject(op, code)
	case req.GenerationId != group.generation:
		req.reject(op, wire.IllegalGeneration)
	case conflicts(req.ProtocolType, group.protocolType), conflicts(req.ProtocolName, group.protocol): // KIP-559
		req.reject(op, wire.InconsistentGroupProtocol)
	case group.state == preparingRebalance:
		req.reject(op, wire.RebalanceInProgress)
	case group.state == stable:
		// The leader's assignment was committed before this request arrived.
		group.setAwaitingSync(mem, false)
		req.reply.Value = group.syncResponse(mem)
		op.Respond(req.reply)
	case mem == group.leader:
		group.syncLeader(op, mem, req)
	default:
		group.awaitSync(op, mem, req.reply)
	}
}

// conflicts reports whether both values are set and are not equal.
func conflicts(requested, actual *string) bool {
	return requested != nil && actual != nil && *requested != *actual
}

// awaitSync parks the request until the assignment exists.
func (g *classicGroup) awaitSync(op *shard.Operation, mem *member, reply *shard.Reply[*wire.SyncGroupResponse]) {
	// An earlier request of this member came from an abandoned connection.
	g.respondToSync(op, mem, syncError(wire.RebalanceInProgress))
	mem.sync = reply
	g.setAwaitingSync(mem, false)
}

// respondToSync completes the member's pending SyncGroup request, if there is one. It also restarts the session,
// because the member sent no heartbeats while it was waiting.
func (g *classicGroup) respondToSync(op *shard.Operation, mem *member, resp *wire.SyncGroupResponse) {
	if mem.sync == nil {
		return
	}
	mem.sync.Value = resp
	op.Respond(mem.sync)
	mem.sync = nil
	mem.touch()
}

// syncResponse returns the response for a member of a stable group.
func (g *classicGroup) syncResponse(mem *member) *wire.SyncGroupResponse {
	return &wire.SyncGroupResponse{ProtocolType: g.protocolType, ProtocolName: g.protocol, Assignment: mem.assignment}
}

// syncLeader writes the leader's assignment to the log. It is sent to the members once the record is committed.
func (g *classicGroup) syncLeader(op *shard.Operation, leader *member, req *syncRequest) {
	// The request is parked and not queued as a response, so a failed append or a commit timeout needs this to reach it.
	op.Waiting = req.reply
	if g.assigning {
		// The leader retried its SyncGroup after a timeout. Only one assignment is written per generation, and it
		// completes this request too.
		g.awaitSync(op, leader, req.reply)
		return
	}

	assigned := make(map[string][]byte, len(req.Assignments))
	for i := range req.Assignments {
		assigned[req.Assignments[i].MemberId] = req.Assignments[i].Assignment
	}
	value := g.record()
	// A member that the leader has omitted gets an empty assignment, and assignments for unknown members are ignored.
	for i := range value.Members {
		value.Members[i].Assignment = assigned[value.Members[i].MemberId]
	}
	record := groupMetadataRecord(g.id, value)
	if !g.m.batchFits(recordBytes(record)) {
		// Nothing is stored. The leader may retry with a smaller assignment; otherwise it is removed at the sync
		// timeout.
		req.reject(op, wire.InvalidRequest)
		return
	}

	g.awaitSync(op, leader, req.reply)
	op.Append(record)
	g.assigning = true
	generation := g.generation

	op.Then(func(err error) {
		if g.m.groups[g.id] != g || g.state != completingRebalance || g.generation != generation {
			return // the group has changed, and all pending requests were completed
		}

		g.assigning = false
		if err != nil {
			g.syncFailed(op, err)
			return
		}
		g.becomeStable(op)
	})
}

// becomeStable sends the committed assignment to the members.
func (g *classicGroup) becomeStable(op *shard.Operation) {
	// The assignments are taken from the replayed record, because those of the request belong to the connection's buffer.
	meta := g.m.state.group(g.id).meta
	assigned := make(map[string][]byte, len(meta.Members))
	for i := range meta.Members {
		assigned[meta.Members[i].MemberId] = meta.Members[i].Assignment
	}

	// Use the record's timestamp, so that it is the same after a restart.
	g.previous, g.state = g.state, stable
	g.stateMs = meta.CurrentStateTimestamp
	for _, mem := range g.members.list {
		mem.assignment = assigned[mem.id]
		g.respondToSync(op, mem, g.syncResponse(mem))
	}

	g.m.metrics.Rebalances.Inc()
	g.m.log.Info("Stabilized group", "group", g.id, "generation", g.generation, "members", g.members.len())
}

// syncFailed fails all pending SyncGroup requests. The generation is unchanged: the members rediscover the coordinator,
// which may have moved, and sync again.
func (g *classicGroup) syncFailed(op *shard.Operation, err error) {
	code := shard.CodeOf(err)
	// The commit may have failed because the partition was unloaded. Timers must not be set then, and a new operation does not run.
	g.m.Submit(nil, func(now *shard.Operation) {
		if g.state != completingRebalance {
			return
		}
		for _, mem := range g.members.list {
			if mem.sync != nil {
				mem.sync.Fail(code)
				mem.sync = nil
				mem.touch()
				g.setAwaitingSync(mem, true)
			}
		}

		g.scheduleSync()
	})
}

// scheduleSync removes the members that have not synced within the longest rebalance timeout.
func (g *classicGroup) scheduleSync() {
	generation := g.generation
	g.m.Shard.Schedule(syncKey{g}, g.rebalanceTimeoutMs(), g.m.Decision(nil, func(op *shard.Operation) {
		if g.generation == generation && g.awaitingSync > 0 {
			g.removeUnsynced(op)
		}
	}))
}

// removeUnsynced removes the members that have not sent a SyncGroup, and starts a rebalance.
func (g *classicGroup) removeUnsynced(op *shard.Operation) {
	var late []*member
	for _, mem := range g.members.list {
		if mem.awaitingSync {
			late = append(late, mem)
		}
	}

	for _, mem := range late {
		g.removeMember(op, mem)
	}
	g.prepareRebalance(op, "members did not sync in time")
}
