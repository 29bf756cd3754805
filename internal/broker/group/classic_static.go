package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// joinReplacing handles a static member (KIP-345) that rejoins without its member ID, typically after a restart. It
// replaces the old member.
func (g *classicGroup) joinReplacing(op *shard.Operation, req *joinRequest, old *member) {
	next := g.newMember(memberID(*req.GroupInstanceId, g.m.newUUID()))
	next.instanceID = old.instanceID
	next.clientID, next.clientHost = old.clientID, old.clientHost
	next.sessionTimeoutMs, next.rebalanceTimeoutMs = req.SessionTimeoutMs, req.RebalanceTimeoutMs
	next.assignment = old.assignment
	if !g.canStore(old, req) {
		req.reject(op, req.MemberId, wire.InvalidRequest)
		return
	}
	next.protocols = copyProtocols(req.Protocols)

	if g.state == stable && g.sameProtocolWith(old, next) {
		g.replaceInLog(op, req, old, next)
		return
	}

	g.replaceMember(op, old, next)
	g.awaitJoin(op, next, req.reply)
	next.touch()
	switch g.state {
	case preparingRebalance:
		g.completeJoinIfAll(op)
	default:
		// Either the selected protocol changes, or the leader is currently assigning partitions to the old member ID.
		g.prepareRebalance(op, "static member "+next.id+" replaces "+old.id+": "+req.reason())
	}
}

// sameProtocolWith reports whether the group would choose the same protocol with next instead
// of old.
func (g *classicGroup) sameProtocolWith(old, next *member) bool {
	// The members are swapped only for the vote.
	g.members.replace(old, next)
	chosen := g.members.vote()
	g.members.replace(next, old)
	return chosen != nil && g.protocol != nil && *chosen == *g.protocol
}

// replaceMember replaces old with next and fails old's pending requests with FENCED_INSTANCE_ID.
func (g *classicGroup) replaceMember(op *shard.Operation, old, next *member) {
	g.respondToJoin(op, old, joinError(old.id, wire.FencedInstanceId))
	g.respondToSync(op, old, syncError(wire.FencedInstanceId))
	g.setAwaitingSync(old, false)
	g.m.Shard.Cancel(old)
	g.members.replace(old, next)
	g.topics.changed()
	if g.leader == old {
		g.leader = next
	}
}

// replaceInLog replaces a member of a stable group without a rebalance (KIP-345): its
// assignment moves to the new member ID. The old member stays until the record is committed.
func (g *classicGroup) replaceInLog(op *shard.Operation, req *joinRequest, old, next *member) {
	value := g.record()
	for i, mem := range g.members.list {
		if mem == old {
			value.Members[i] = g.memberRecord(next)
		}
	}
	if g.leader == old {
		value.Leader = &next.id
	}

	record := groupMetadataRecord(g.id, value)
	if !g.m.batchFits(recordBytes(record)) {
		req.reject(op, req.MemberId, wire.InvalidRequest)
		return
	}

	op.Append(record)
	op.Waiting = req.reply
	generation := g.generation

	op.Then(func(err error) {
		if err != nil {
			return // the operation has failed the request through Waiting
		}

		// The group may have been removed or have rebalanced, or another process may have taken the instance ID.
		sameGeneration := g.m.groups[g.id] == g && g.state == stable && g.generation == generation
		switch {
		case sameGeneration && g.members.static[*next.instanceID] == old:
			g.replaceMember(op, old, next)
			next.touch()
			req.reply.Value = g.replacementResponse(req, old, next)
			op.Respond(req.reply)
		case !req.reply.Completed():
			// The group has changed in the meantime, so retry the join.
			g.m.Submit(req.reply, func(op *shard.Operation) { g.m.join(op, req) })
		}
	})
}

// replacementResponse returns the response for a static member that rejoined without a rebalance. From version 9, a leader is told
// to skip the assignment (KIP-814). An older leader is given its old member ID as the leader ID, so that it does not
// compute an assignment.
func (g *classicGroup) replacementResponse(req *joinRequest, old, next *member) *wire.JoinGroupResponse {
	resp := g.joinResponse(next)
	if g.leader == next {
		if req.version >= 9 {
			resp.SkipAssignment, resp.Members = true, g.memberList()
		} else {
			resp.Leader = old.id
		}
	}
	return resp
}
