package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// heartbeat handles a Heartbeat request.
func (m *machine) heartbeat(req *wire.HeartbeatRequest) wire.ErrorCode {
	if g := m.consumerGroup(req.GroupId); g != nil {
		return g.heartbeatClassic(req)
	}

	g := m.groups[req.GroupId]
	if g == nil || g.state == empty {
		return wire.UnknownMemberId
	}

	mem, code := g.checkMember(req.MemberId, req.GroupInstanceId)
	switch {
	case code != wire.None:
		return code
	case req.GenerationId != g.generation:
		return wire.IllegalGeneration
	}

	mem.touch()
	if g.state == preparingRebalance {
		return wire.RebalanceInProgress
	}
	return wire.None
}

// expired removes a member whose session has expired. A member with a pending JoinGroup or SyncGroup counts as alive,
// unless it is new and therefore cannot send heartbeats yet.
func (m *member) expired(t *shard.Operation) {
	g := m.group
	if g.members.byID[m.id] != m || (!m.isNew && (m.join != nil || m.sync != nil)) {
		return
	}

	g.m.log.Info("Removing member because its session expired", "group", g.id, "member", m.id)
	if g.m.onExpiry != nil && !m.isNew {
		g.m.onExpiry(Expiry{g.id, m.clientID, m.clientHost, int64(m.sessionTimeoutMs)})
	}

	g.removeMember(t, m)
	g.afterRemoval(t, "session of member "+m.id+" expired")
	// afterRemoval does not end an initial rebalance, but an expired session does.
	if g.state == preparingRebalance && g.allJoined() {
		g.completeJoin(t)
	}
}

// afterRemoval continues the group's rebalance without a removed member, or starts one.
func (g *classicGroup) afterRemoval(t *shard.Operation, reason string) {
	switch g.state {
	case stable, completingRebalance:
		g.prepareRebalance(t, reason)
	case preparingRebalance:
		g.completeJoinIfAll(t)
	}
}

// leave handles a LeaveGroup request. All listed members are removed in a single operation.
func (m *machine) leave(t *shard.Operation, groupID string, leaving []wire.LeaveGroupRequestMemberIdentity) *wire.LeaveGroupResponse {
	if g := m.consumerGroup(groupID); g != nil {
		return g.leaveClassic(t, leaving)
	}

	g := m.group(groupID)
	resp := &wire.LeaveGroupResponse{Members: make([]wire.LeaveGroupResponseMemberResponse, len(leaving))}
	removed := 0
	for i := range leaving {
		code := wire.UnknownMemberId
		if g != nil {
			code = g.leaveOne(t, &leaving[i])
		}
		if code == wire.None {
			removed++
		}
		resp.Members[i] = wire.LeaveGroupResponseMemberResponse{
			MemberId: leaving[i].MemberId, GroupInstanceId: leaving[i].GroupInstanceId, ErrorCode: code,
		}
	}

	if removed > 0 {
		g.afterRemoval(t, "members left")
		m.forgetIfIdle(g)
	}
	return resp
}

// leaveOne removes one member. An administrator may name a static member by its instance ID
// alone.
func (g *classicGroup) leaveOne(t *shard.Operation, identity *wire.LeaveGroupRequestMemberIdentity) wire.ErrorCode {
	var mem *member
	switch {
	case identity.MemberId == "" && identity.GroupInstanceId != nil:
		if mem = g.members.static[*identity.GroupInstanceId]; mem == nil {
			return wire.UnknownMemberId
		}
	case g.removePending(identity.MemberId): // the ID had been given out, but not used to join
		return wire.None
	default:
		var code wire.ErrorCode
		if mem, code = g.checkMember(identity.MemberId, identity.GroupInstanceId); code != wire.None {
			return code
		}
	}

	reason := "not provided"
	if identity.Reason != nil {
		reason = *identity.Reason
	}
	g.m.log.Info("Member left the group", "group", g.id, "member", mem.id, "reason", reason)
	g.removeMember(t, mem)
	return wire.None
}
