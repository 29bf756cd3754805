package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// heartbeat handles a Heartbeat request.
func (m *machine) heartbeat(req *wire.HeartbeatRequest) wire.ErrorCode {
	if group := m.consumerGroup(req.GroupId); group != nil {
		return group.heartbeatClassic(req)
	}

	group := m.groups[req.GroupId]
	if group == nil || group.state == empty {
		return wire.UnknownMemberId
	}

	mem, code := group.checkMember(req.MemberId, req.GroupInstanceId)
	switch {
	case code != wire.None:
		return code
	case req.GenerationId != group.generation:
		return wire.IllegalGeneration
	}

	mem.touch()
	if group.state == preparingRebalance {
		return wire.RebalanceInProgress
	}
	return wire.None
}

// expired removes a member whose session has expired. A member with a pending JoinGroup or SyncGroup counts as alive,
// unless it is new and therefore cannot send heartbeats yet.
func (m *member) expired(op *shard.Operation) {
	group := m.group
	if group.members.byID[m.id] != m {
		return // it has already been removed or replaced
	}
	if !m.isNew && (m.join != nil || m.sync != nil) {
		return
	}

	group.m.log.Info("Removing member because its session expired", "group", group.id, "member", m.id)
	if group.m.onExpiry != nil && !m.isNew {
		group.m.onExpiry(Expiry{Group: group.id, ClientID: m.clientID, Host: m.clientHost, TimeoutMs: int64(m.sessionTimeoutMs)})
	}

	group.removeMember(op, m)
	group.afterRemoval(op, "session of member "+m.id+" expired")
	// afterRemoval does not end an initial rebalance, but an expired session does if all remaining members have joined.
	if group.state == preparingRebalance && group.allJoined() {
		group.completeJoin(op)
	}
}

// afterRemoval continues the group's rebalance without a removed member, or starts one.
func (g *classicGroup) afterRemoval(op *shard.Operation, reason string) {
	switch g.state {
	case stable, completingRebalance:
		g.prepareRebalance(op, reason)
	case preparingRebalance:
		g.completeJoinIfAll(op)
	}
}

// leave handles a LeaveGroup request. All listed members are removed in a single operation.
func (m *machine) leave(op *shard.Operation, groupID string, leaving []wire.LeaveGroupRequestMemberIdentity) *wire.LeaveGroupResponse {
	if group := m.consumerGroup(groupID); group != nil {
		return group.leaveClassic(op, leaving)
	}

	group := m.group(groupID)
	resp := &wire.LeaveGroupResponse{Members: make([]wire.LeaveGroupResponseMemberResponse, len(leaving))}
	removed := 0
	for i := range leaving {
		code := wire.UnknownMemberId
		if group != nil {
			code = group.leaveOne(op, &leaving[i])
		}
		if code == wire.None {
			removed++
		}
		resp.Members[i] = wire.LeaveGroupResponseMemberResponse{
			MemberId: leaving[i].MemberId, GroupInstanceId: leaving[i].GroupInstanceId, ErrorCode: code,
		}
	}

	if removed > 0 {
		group.afterRemoval(op, "members left")
		m.forgetIfIdle(group)
	}
	return resp
}

// leaveOne removes one member. An administrator may name a static member by its instance ID
// alone.
func (g *classicGroup) leaveOne(op *shard.Operation, identity *wire.LeaveGroupRequestMemberIdentity) wire.ErrorCode {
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
	g.removeMember(op, mem)
	return wire.None
}
