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
func (j *joinRequest) reject(t *shard.Operation, memberID string, code wire.ErrorCode) {
	j.reply.Value = joinError(memberID, code)
	t.Respond(j.reply)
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
func (m *machine) join(t *shard.Operation, j *joinRequest) {
	if m.shareGroup(j.GroupId) != nil {
		j.reject(t, "", wire.InconsistentGroupProtocol)
		return
	}

	// An empty streams or consumer group becomes a classic group. It keeps its offsets.
	if g := m.streamsGroup(j.GroupId); g != nil {
		if len(g.members) > 0 {
			j.reject(t, "", wire.InconsistentGroupProtocol)
			return
		}
		for _, r := range streamsGroupTombstones(g.consumerState) {
			t.Append(r)
		}
	}
	if g := m.consumerGroup(j.GroupId); g != nil {
		if len(g.members) > 0 {
			g.joinClassic(t, j)
			return
		}
		for _, r := range consumerGroupTombstones(g.id, g.consumerState) {
			t.Append(r)
		}
	}

	// The tombstones have not been replayed yet, so a group that is changing its type is not found here, and is created like a new
	// one.
	g := m.group(j.GroupId)
	if g == nil {
		if j.MemberId != "" {
			t.Records = nil // discard the tombstones, so that the group keeps its type
			j.reject(t, j.MemberId, wire.UnknownMemberId)
			return
		}
		g = newGroup(m, strings.Clone(j.GroupId), t.NowMs)
	}

	switch {
	case !g.hasCapacityFor(j):
		g.rejectFull(t, j)
	case !g.supports(j):
		j.reject(t, j.MemberId, wire.InconsistentGroupProtocol)
	case j.MemberId == "":
		g.joinNew(t, j)
	default:
		g.joinKnown(t, j)
	}
}

// hasCapacityFor reports whether group.max.size admits the member. During a join phase only members that have already
// rejoined count, because the others may never return.
func (g *classicGroup) hasCapacityFor(j *joinRequest) bool {
	mem := g.members.byID[j.MemberId]
	if mem == nil && j.GroupInstanceId != nil {
		mem = g.members.static[*j.GroupInstanceId] // the joining member replaces this one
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
func (g *classicGroup) rejectFull(t *shard.Operation, j *joinRequest) {
	g.removePending(j.MemberId)
	if mem := g.members.byID[j.MemberId]; mem != nil {
		g.removeMember(t, mem)
	}
	j.reject(t, "", wire.GroupMaxSizeReached)
	g.completeJoinIfAll(t)
}

// supports reports whether the member supports a protocol that all others support.
func (g *classicGroup) supports(j *joinRequest) bool {
	if g.state == empty {
		return j.ProtocolType != "" && len(j.Protocols) > 0
	}
	if g.protocolType == nil || *g.protocolType != j.ProtocolType {
		return false
	}

	for i := range j.Protocols {
		if g.members.common(j.Protocols[i].Name) {
			return true
		}
	}
	return false
}

// joinNew handles a member without a member ID.
func (g *classicGroup) joinNew(t *shard.Operation, j *joinRequest) {
	if j.GroupInstanceId != nil {
		if old := g.members.static[*j.GroupInstanceId]; old != nil {
			g.joinReplacing(t, j, old)
			return
		}
		g.addMember(t, j, memberID(*j.GroupInstanceId, g.m.newUUID()))
		return
	}

	// From version 4, a dynamic member must first confirm its ID (KIP-394). Otherwise each retry of a client that has timed out would
	// add another member.
	id := memberID(j.client.ID, g.m.newUUID())
	if j.version >= 4 {
		g.addPending(t, j, id)
		return
	}
	g.addMember(t, j, id)
}

// joinKnown handles a member with a member ID.
func (g *classicGroup) joinKnown(t *shard.Operation, j *joinRequest) {
	if _, pending := g.pendingJoins[j.MemberId]; pending && j.GroupInstanceId == nil {
		g.addMember(t, j, strings.Clone(j.MemberId))
		return
	}

	mem, code := g.checkMember(j.MemberId, j.GroupInstanceId)
	if code != wire.None {
		j.reject(t, j.MemberId, code)
		return
	}

	unchanged := mem.matches(j.Protocols)
	switch {
	case g.state == completingRebalance && unchanged, g.state == stable && unchanged && g.leader != mem:
		// The member may have missed its last JoinGroup response, so resend it. The leader of a stable group is
		// excluded, because it may need a rebalance for reasons that are not visible in its metadata.
		j.reply.Value = g.joinResponse(mem)
		t.Respond(j.reply)
	case !g.canStore(mem, j):
		j.reject(t, j.MemberId, wire.InvalidRequest)
	default:
		g.updateMember(mem, j)
		g.awaitJoin(t, mem, j.reply)
		g.rebalance(t, "member "+mem.id+" rejoined during "+g.state.String()+": "+j.reason())
	}
}

// addMember adds a new member.
func (g *classicGroup) addMember(t *shard.Operation, j *joinRequest, id string) {
	mem := g.newMember(id)
	mem.instanceID = cloneOf(j.GroupInstanceId)
	mem.clientID, mem.clientHost = strings.Clone(j.client.ID), javaHost(j.client.Host)
	if !g.canStore(mem, j) {
		j.reject(t, j.MemberId, wire.InvalidRequest)
		return
	}

	g.m.keep(g)
	mem.isNew = true
	if g.state == preparingRebalance && g.previous == empty {
		g.newMemberAdded = true // extends the initial rebalance delay
	}
	// The first member determines the protocol type. supports has checked that the others match it.
	if g.members.len() == 0 {
		protocolType := strings.Clone(j.ProtocolType)
		g.protocolType = &protocolType
	}

	mem.protocols = ownProtocols(j.Protocols)
	mem.sessionTimeoutMs, mem.rebalanceTimeoutMs = j.SessionTimeoutMs, j.RebalanceTimeoutMs
	g.removePending(id)
	g.members.add(mem)
	if g.leader == nil {
		g.leader = mem
	}

	g.awaitJoin(t, mem, j.reply)
	mem.touchFor(newMemberJoinTimeoutMs)
	g.m.log.Debug("Member joining group", "group", g.id, "member", id, "state", g.state, "reason", j.reason())
	g.rebalance(t, "new member "+id+": "+j.reason())
}

// updateMember copies the request's settings to the member.
func (g *classicGroup) updateMember(mem *member, j *joinRequest) {
	mem.sessionTimeoutMs, mem.rebalanceTimeoutMs = j.SessionTimeoutMs, j.RebalanceTimeoutMs
	if !mem.matches(j.Protocols) {
		g.members.setProtocols(mem, ownProtocols(j.Protocols))
	}
}

// awaitJoin parks the request until the join phase ends.
func (g *classicGroup) awaitJoin(t *shard.Operation, mem *member, r *shard.Reply[*wire.JoinGroupResponse]) {
	// An earlier request of this member came from an abandoned connection.
	g.respondToJoin(t, mem, joinError(mem.id, wire.RebalanceInProgress))
	mem.join = r
	g.awaitingJoin++
}

// respondToJoin completes the member's pending JoinGroup request, if there is one.
func (g *classicGroup) respondToJoin(t *shard.Operation, mem *member, resp *wire.JoinGroupResponse) {
	if mem.join == nil {
		return
	}
	mem.join.Value = resp
	t.Respond(mem.join)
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
