package group

import (
	"strings"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// joinRequest is a JoinGroup in progress. Its bytes belong to the connection and are valid until the reply is sent.
type joinRequest struct {
	*wire.JoinGroupRequest
	client  Client
	version int16
	reply   *shard.Reply[*wire.JoinGroupResponse]
}

// reject responds with an error.
func (j *joinRequest) reject(op *shard.Operation, memberID string, code wire.ErrorCode) {
	j.reply.Value = joinError(memberID, code)
	op.Respond(j.reply)
}

// reason returns the reason that the client gave, for logging.
func (j *joinRequest) reason() string {
	if j.Reason == nil || *j.Reason == "" {
		return "not provided"
	}
	return *j.Reason
}

// joinError returns a response with only an error code.
func joinError(memberID string, code wire.ErrorCode) *wire.JoinGroupResponse {
	return &wire.JoinGroupResponse{ErrorCode: code, GenerationId: -1, MemberId: memberID}
}

// join handles a JoinGroup request.
func (m *machine) join(op *shard.Operation, req *joinRequest) {
	if m.shareGroup(req.GroupId) != nil {
		req.reject(op, "", wire.InconsistentGroupProtocol)
		return
	}

	// An empty streams or consumer group becomes a classic group. It keeps its offsets.
	if group := m.streamsGroup(req.GroupId); group != nil {
		if len(group.members) > 0 {
			req.reject(op, "", wire.InconsistentGroupProtocol)
			return
		}
		for _, r := range streamsGroupTombstones(group.consumerState) {
			op.Append(r)
		}
	}
	if group := m.consumerGroup(req.GroupId); group != nil {
		if len(group.members) > 0 {
			group.joinClassic(op, req)
			return
		}
		for _, r := range consumerGroupTombstones(group.id, group.consumerState) {
			op.Append(r)
		}
	}

	// The tombstones have not been replayed yet, so a group that is changing its type is not found here, and is created like a new
	// one.
	group := m.group(req.GroupId)
	if group == nil {
		if req.MemberId != "" {
			op.Records = nil // discard the tombstones, so that the group keeps its type
			req.reject(op, req.MemberId, wire.UnknownMemberId)
			return
		}
		group = newGroup(m, strings.Clone(req.GroupId), op.NowMs)
	}

	switch {
	case !group.hasCapacityFor(req):
		group.rejectFull(op, req)
	case !group.supports(req):
		req.reject(op, req.MemberId, wire.InconsistentGroupProtocol)
	case req.MemberId == "":
		group.joinNew(op, req)
	default:
		group.joinKnown(op, req)
	}
}

// hasCapacityFor reports whether group.max.size admits the member. During a join phase only members that have already
// rejoined count, because the others may never return.
func (g *classicGroup) hasCapacityFor(req *joinRequest) bool {
	mem := g.members.byID[req.MemberId]
	if mem == nil && req.GroupInstanceId != nil {
		mem = g.members.static[*req.GroupInstanceId] // the joining member replaces this one
	}

	switch g.state {
	case empty:
		return true
	case preparingRebalance:
		return (mem != nil && mem.join != nil) || g.awaitingJoin < g.m.config.MaxSize
	}
	return mem != nil || g.members.len() < g.m.config.MaxSize
}

// rejectFull rejects a member because the group is full. An existing member is removed, so that the others do not wait
// for it.
func (g *classicGroup) rejectFull(op *shard.Operation, req *joinRequest) {
	g.removePending(req.MemberId)
	if mem := g.members.byID[req.MemberId]; mem != nil {
		g.removeMember(op, mem)
	}
	req.reject(op, "", wire.GroupMaxSizeReached)
	g.completeJoinIfAll(op)
}

// supports reports whether the member supports a protocol that all others support.
func (g *classicGroup) supports(req *joinRequest) bool {
	if g.state == empty {
		return req.ProtocolType != "" && len(req.Protocols) > 0
	}
	if g.protocolType == nil || *g.protocolType != req.ProtocolType {
		return false
	}

	for i := range req.Protocols {
		if g.members.common(req.Protocols[i].Name) {
			return true
		}
	}
	return false
}

// joinNew handles a member without a member ID.
func (g *classicGroup) joinNew(op *shard.Operation, req *joinRequest) {
	if req.GroupInstanceId != nil {
		if old := g.members.static[*req.GroupInstanceId]; old != nil {
			g.joinReplacing(op, req, old)
			return
		}
		g.addMember(op, req, memberID(*req.GroupInstanceId, g.m.newUUID()))
		return
	}

	// From version 4, a dynamic member must first confirm its ID (KIP-394). Otherwise each retry of a client that has timed out would
	// add another member.
	id := memberID(req.client.ID, g.m.newUUID())
	if req.version >= 4 {
		g.addPending(op, req, id)
		return
	}
	g.addMember(op, req, id)
}

// joinKnown handles a member with a member ID.
func (g *classicGroup) joinKnown(op *shard.Operation, req *joinRequest) {
	if _, pending := g.pendingJoins[req.MemberId]; pending && req.GroupInstanceId == nil {
		g.addMember(op, req, strings.Clone(req.MemberId))
		return
	}

	mem, code := g.checkMember(req.MemberId, req.GroupInstanceId)
	if code != wire.None {
		req.reject(op, req.MemberId, code)
		return
	}

	unchanged := mem.matches(req.Protocols)
	switch {
	case unchanged && g.state == completingRebalance, unchanged && g.state == stable && g.leader != mem:
		// The member may have missed its last JoinGroup response, so resend it. The leader of a stable group is
		// excluded, because it may need a rebalance for reasons that are not visible in its metadata.
		req.reply.Value = g.joinResponse(mem)
		op.Respond(req.reply)
	case !g.canStore(mem, req):
		req.reject(op, req.MemberId, wire.InvalidRequest)
	default:
		g.updateMember(mem, req)
		g.awaitJoin(op, mem, req.reply)
		g.rebalance(op, "member "+mem.id+" rejoined during "+g.state.String()+": "+req.reason())
	}
}

// addMember adds a new member.
func (g *classicGroup) addMember(op *shard.Operation, req *joinRequest, id string) {
	mem := g.newMember(id)
	mem.instanceID = cloneOf(req.GroupInstanceId)
	mem.clientID, mem.clientHost = strings.Clone(req.client.ID), javaHost(req.client.Host)
	if !g.canStore(mem, req) {
		req.reject(op, req.MemberId, wire.InvalidRequest)
		return
	}

	g.m.keep(g)
	mem.isNew = true
	if g.state == preparingRebalance && g.previous == empty {
		g.newMemberAdded = true // extends the initial rebalance delay
	}
	// The first member determines the protocol type. supports has checked that the others match it.
	if g.members.len() == 0 {
		protocolType := strings.Clone(req.ProtocolType)
		g.protocolType = &protocolType
	}

	mem.protocols = copyProtocols(req.Protocols)
	mem.sessionTimeoutMs, mem.rebalanceTimeoutMs = req.SessionTimeoutMs, req.RebalanceTimeoutMs
	g.removePending(id)
	g.members.add(mem)
	if g.leader == nil {
		g.leader = mem
	}

	g.awaitJoin(op, mem, req.reply)
	mem.touchFor(newMemberJoinTimeoutMs)
	g.m.log.Debug("Member joining group", "group", g.id, "member", id, "state", g.state, "reason", req.reason())
	g.rebalance(op, "new member "+id+": "+req.reason())
}

// updateMember copies the request's settings to the member.
func (g *classicGroup) updateMember(mem *member, req *joinRequest) {
	mem.sessionTimeoutMs, mem.rebalanceTimeoutMs = req.SessionTimeoutMs, req.RebalanceTimeoutMs
	if !mem.matches(req.Protocols) {
		g.members.setProtocols(mem, copyProtocols(req.Protocols))
	}
}

// awaitJoin parks the request until the join phase ends.
func (g *classicGroup) awaitJoin(op *shard.Operation, mem *member, reply *shard.Reply[*wire.JoinGroupResponse]) {
	// An earlier request of this member came from an abandoned connection.
	g.respondToJoin(op, mem, joinError(mem.id, wire.RebalanceInProgress))
	mem.join = reply
	g.awaitingJoin++
}

// respondToJoin completes the member's pending JoinGroup request, if there is one.
func (g *classicGroup) respondToJoin(op *shard.Operation, mem *member, resp *wire.JoinGroupResponse) {
	if mem.join == nil {
		return
	}
	mem.join.Value = resp
	op.Respond(mem.join)
	mem.join = nil
	g.awaitingJoin--
}

// joinResponse returns the response for a member of the current generation. Only the leader gets the
// member list, and only until the assignment exists.
func (g *classicGroup) joinResponse(mem *member) *wire.JoinGroupResponse {
	resp := &wire.JoinGroupResponse{
		GenerationId: g.generation, ProtocolType: g.protocolType, ProtocolName: g.protocol, MemberId: mem.id,
	}
	if g.leader != nil {
		resp.Leader = g.leader.id
	}
	if mem == g.leader && g.state == completingRebalance {
		resp.Members = g.memberList()
	}
	return resp
}

// memberList returns the members with their metadata, for the leader.
func (g *classicGroup) memberList() []wire.JoinGroupResponseMember {
	list := make([]wire.JoinGroupResponseMember, g.members.len())
	for i, mem := range g.members.list {
		list[i] = wire.JoinGroupResponseMember{
			MemberId: mem.id, GroupInstanceId: mem.instanceID, Metadata: mem.metadataOf(g.protocol),
		}
	}
	return list
}

// cloneOf copies a request's string, so that it can outlive the connection's buffer.
func cloneOf(s *string) *string {
	if s == nil {
		return nil
	}
	c := strings.Clone(*s)
	return &c
}
