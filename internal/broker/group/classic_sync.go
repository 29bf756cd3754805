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
func (s *syncRequest) reject(t *shard.Operation, code wire.ErrorCode) {
	s.reply.Value = syncError(code)
	t.Respond(s.reply)
}

// syncError returns a response with only an error code.
func syncError(code wire.ErrorCode) *wire.SyncGroupResponse {
	return &wire.SyncGroupResponse{ErrorCode: code}
}

// sync handles a SyncGroup request.
func (m *machine) sync(t *shard.Operation, s *syncRequest) {
	if g := m.consumerGroup(s.GroupId); g != nil {
		g.syncClassic(t, s)
		return
	}

	g := m.groups[s.GroupId]
	if g == nil || g.state == empty {
		s.reject(t, wire.UnknownMemberId)
		return
	}

	mem, code := g.checkMember(s.MemberId, s.GroupInstanceId)
	switch {
	case code != wire.None:
		s.reject(t, code)
	case s.GenerationId != g.generation:
		s.reject(t, wire.IllegalGeneration)
	case conflicts(s.ProtocolType, g.protocolType), conflicts(s.ProtocolName, g.protocol): // KIP-559
		s.reject(t, wire.InconsistentGroupProtocol)
	case g.state == preparingRebalance:
		s.reject(t, wire.RebalanceInProgress)
	case g.state == stable:
		// The leader's assignment was committed before this request arrived.
		g.setAwaitingSync(mem, false)
		s.reply.Value = g.syncResponse(mem)
		t.Respond(s.reply)
	case mem == g.leader:
		g.syncLeader(t, mem, s)
	default:
		g.awaitSync(t, mem, s.reply)
	}
}

// conflicts reports whether both values are set and are not equal.
func conflicts(requested, actual *string) bool {
	return requested != nil && actual != nil && *requested != *actual
}

// awaitSync parks the request until the assignment exists.
func (g *classicGroup) awaitSync(t *shard.Operation, mem *member, r *shard.Reply[*wire.SyncGroupResponse]) {
	// An earlier request of this member came from an abandoned connection.
	g.respondToSync(t, mem, syncError(wire.RebalanceInProgress))
	mem.sync = r
	g.setAwaitingSync(mem, false)
}

// respondToSync completes the member's pending SyncGroup request, if there is one. It also restarts the session,
// because the member sent no heartbeats while it was waiting.
func (g *classicGroup) respondToSync(t *shard.Operation, mem *member, resp *wire.SyncGroupResponse) {
	if mem.sync == nil {
		return
	}
	mem.sync.Value = resp
	t.Respond(mem.sync)
	mem.sync = nil
	mem.touch()
}

// syncResponse returns the response for a member of a stable group.
func (g *classicGroup) syncResponse(mem *member) *wire.SyncGroupResponse {
	return &wire.SyncGroupResponse{ProtocolType: g.protocolType, ProtocolName: g.protocol, Assignment: mem.assignment}
}

// syncLeader writes the leader's assignment to the log. It is sent to the members once the record is committed.
func (g *classicGroup) syncLeader(t *shard.Operation, leader *member, s *syncRequest) {
	// The request is parked and not queued as a response, so a failed append or a commit timeout needs this to reach it.
	t.Waiting = s.reply
	if g.assigning {
		// The leader retried its SyncGroup after a timeout. Only one assignment is written per generation, and it
		// completes this request too.
		g.awaitSync(t, leader, s.reply)
		return
	}

	assigned := make(map[string][]byte, len(s.Assignments))
	for i := range s.Assignments {
		assigned[s.Assignments[i].MemberId] = s.Assignments[i].Assignment
	}
	v := g.record()
	// A member that the leader has omitted gets an empty assignment, and assignments for unknown members are ignored.
	for i := range v.Members {
		v.Members[i].Assignment = assigned[v.Members[i].MemberId]
	}
	record := groupMetadataRecord(g.id, v)
	if !g.m.batchFits(recordBytes(record)) {
		// Nothing is stored. The leader may retry with a smaller assignment; otherwise it is removed at the sync
		// timeout.
		s.reject(t, wire.InvalidRequest)
		return
	}

	g.awaitSync(t, leader, s.reply)
	t.Append(record)
	g.assigning = true
	generation := g.generation

	t.Then(func(err error) {
		if g.m.groups[g.id] != g || g.state != completingRebalance || g.generation != generation {
			return // the group has changed, and all pending requests were completed
		}

		g.assigning = false
		if err != nil {
			g.syncFailed(t, err)
			return
		}
		g.becomeStable(t)
	})
}

// becomeStable sends the committed assignment to the members.
func (g *classicGroup) becomeStable(t *shard.Operation) {
	// The assignments are taken from the replayed record, because those of the request belong to the connection's buffer.
	meta := g.m.state.group(g.id).meta
	assigned := make(map[string][]byte, len(meta.Members))
	for i := range meta.Members {
		assigned[meta.Members[i].MemberId] = meta.Members[i].Assignment
	}

	// Use the record's timestamp, so that it is the same after a restart.
	g.previous, g.state, g.stateMs = g.state, stable, meta.CurrentStateTimestamp
	for _, mem := range g.members.list {
		mem.assignment = assigned[mem.id]
		g.respondToSync(t, mem, g.syncResponse(mem))
	}

	g.m.metrics.Rebalances.Inc()
	g.m.log.Info("Stabilized group", "group", g.id, "generation", g.generation, "members", g.members.len())
}

// syncFailed fails all pending SyncGroup requests. The generation is unchanged: the members rediscover the coordinator,
// which may have moved, and sync again.
func (g *classicGroup) syncFailed(t *shard.Operation, err error) {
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
	g.m.Shard.Schedule(syncKey{g}, g.rebalanceTimeoutMs(), g.m.Decision(nil, func(t *shard.Operation) {
		if g.generation == generation && g.awaitingSync > 0 {
			g.removeUnsynced(t)
		}
	}))
}

// removeUnsynced removes the members that have not sent a SyncGroup, and starts a rebalance.
func (g *classicGroup) removeUnsynced(t *shard.Operation) {
	var late []*member
	for _, mem := range g.members.list {
		if mem.awaitingSync {
			late = append(late, mem)
		}
	}

	for _, mem := range late {
		g.removeMember(t, mem)
	}
	g.prepareRebalance(t, "members did not sync in time")
}
