package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// joinReplacing handles a static member (KIP-345) that rejoins without its member ID, typically after a restart. It
// replaces the old member.
func (g *classicGroup) joinReplacing(t *shard.Operation, j *joinRequest, old *member) {
	next := g.newMember(memberID(*j.GroupInstanceId, g.m.newUUID()))
	next.instanceID, next.clientID, next.clientHost = old.instanceID, old.clientID, old.clientHost
	next.sessionTimeoutMs, next.rebalanceTimeoutMs = j.SessionTimeoutMs, j.RebalanceTimeoutMs
	next.assignment = old.assignment
	if !g.canStore(old, j) {
		j.reject(t, j.MemberId, wire.InvalidRequest)
		return
	}
	next.protocols = ownProtocols(j.Protocols)

	if g.state == stable && g.sameProtocolWith(old, next) {
		g.replaceInLog(t, j, old, next)
		return
	}

	g.replaceMember(t, old, next)
	g.awaitJoin(t, next, j.reply)
	next.touch()
	switch g.state {
	case preparingRebalance:
		g.completeJoinIfAll(t)
	default:
		// Either the selected protocol changes, or the leader is currently assigning partitions to the old member ID.
		g.prepareRebalance(t, "static member "+next.id+" replaces "+old.id+": "+j.reason())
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
func (g *classicGroup) replaceMember(t *shard.Operation, old, next *member) {
	g.respondToJoin(t, old, joinError(old.id, wire.FencedInstanceId))
	g.respondToSync(t, old, syncError(wire.FencedInstanceId))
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
func (g *classicGroup) replaceInLog(t *shard.Operation, j *joinRequest, old, next *member) {
	v := g.record()
	for i, mem := range g.members.list {
		if mem == old {
			v.Members[i] = g.memberRecord(next)
		}
	}
	if g.leader == old {
		v.Leader = &next.id
	}

	record := groupMetadataRecord(g.id, v)
	if !g.m.batchFits(recordBytes(record)) {
		j.reject(t, j.MemberId, wire.InvalidRequest)
		return
	}

	t.Append(record)
	t.Waiting = j.reply
	generation := g.generation

	t.Then(func(err error) {
		switch {
		case err != nil: // the operation has failed the request through Waiting
		case g.m.groups[g.id] == g && g.state == stable && g.generation == generation && g.members.static[*next.instanceID] == old:
			g.replaceMember(t, old, next)
			next.touch()
			j.reply.Value = g.replacementResponse(j, old, next)
			t.Respond(j.reply)
		case !j.reply.Completed():
			// The group has changed in the meantime, so retry the join.
			g.m.Submit(j.reply, func(t *shard.Operation) { g.m.join(t, j) })
		}
	})
}

// replacementResponse returns the response for a static member that rejoined without a rebalance. From version 9, a leader is told
// to skip the assignment (KIP-814). An older leader is given its old member ID as the leader ID, so that it does not
// compute an assignment.
func (g *classicGroup) replacementResponse(j *joinRequest, old, next *member) *wire.JoinGroupResponse {
	resp := g.joinResponse(next)
	if g.leader == next {
		if j.version >= 9 {
			resp.SkipAssignment, resp.Members = true, g.memberList()
		} else {
			resp.Leader = old.id
		}
	}
	return resp
}
