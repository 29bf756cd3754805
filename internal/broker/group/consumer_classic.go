package group

import (
	"cmp"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// This file supports classic-protocol members in a consumer group. There is no group leader. JoinGroup reports the
// member's owned partitions and returns immediately, SyncGroup returns its current assignment, and Heartbeat triggers a
// rejoin when partitions must be revoked or can be assigned.

// joinClassic handles a JoinGroup request from a classic member.
func (g *consumerGroup) joinClassic(op *shard.Operation, req *joinRequest) {
	migrationDisabled := !g.m.config.ConsumerUpgrade && !g.m.config.ConsumerDowngrade // KAFKA-20640
	if migrationDisabled || req.ProtocolType != consumerProtocolType || !g.supports(req) {
		req.reject(op, "", wire.InconsistentGroupProtocol)
		return
	}

	// The new ID is not recorded as pending. Unlike a classic group, a consumer group accepts any member ID from a dynamic member.
	id := strings.Clone(req.MemberId)
	if id == "" {
		id = memberID(req.client.ID, g.m.newUUID())
		if req.GroupInstanceId != nil {
			id = memberID(*req.GroupInstanceId, g.m.newUUID())
		} else if req.version >= 4 { // KIP-394
			req.reject(op, id, wire.MemberIdRequired)
			return
		}
	}

	// supports has ensured that there is a protocol. The first one is the member's preference.
	subscription, err := wire.DecodeSubscription(req.Protocols[0].Metadata)
	if err != nil {
		req.reject(op, "", wire.InconsistentGroupProtocol)
		return
	}

	change := g.groupChange(op)
	before, isNew, code := change.classicMemberOf(req, id)
	if code != wire.None {
		req.reject(op, "", code)
		return
	}

	mem := *before
	// The conversion cannot fail, because the subscription has been decoded above.
	meta, _ := classicMeta(&member{
		id: id, instanceID: req.GroupInstanceId, clientID: req.client.ID, clientHost: javaHost(req.client.Host),
		sessionTimeoutMs: req.SessionTimeoutMs, rebalanceTimeoutMs: req.RebalanceTimeoutMs, protocols: copyProtocols(req.Protocols),
	})
	meta.InstanceId = cmp.Or(meta.InstanceId, before.meta.InstanceId)
	meta.RackId = cmp.Or(meta.RackId, before.meta.RackId)
	mem.meta = meta
	change.members[mem.id] = &mem
	op.Append(memberRecord(change.id, mem.id, meta))

	if isNew || !sameSubscription(before.meta, meta) {
		change.dropRegexes()
		change.newEpoch()
	}

	// The subscription lists the partitions that the member still owns, so a JoinGroup takes the place of a heartbeat's report.
	targetEpoch := change.refreshTarget(&mem)
	previous := mem.current
	mem.current = reconcile(previous, targetEpoch, mem.target, ownedBy(&subscription, change.topics), true, func(p topicPartition) bool {
		return change.free(p, mem.id)
	})
	if !mem.current.same(&previous) {
		op.Append(currentRecord(change.id, mem.id, &mem.current))
	}

	session := g.touch(&mem)
	session.endRejoin()
	session.awaitRevocation(&mem, !mem.current.revoking.same(previous.revoking))

	// The member epoch serves as the generation. No leader is named, so the member does not compute an assignment.
	protocolType, name := consumerProtocolType, strings.Clone(req.Protocols[0].Name)
	req.reply.Value = &wire.JoinGroupResponse{GenerationId: mem.current.epoch, ProtocolType: &protocolType, ProtocolName: &name, MemberId: id}
	op.Respond(req.reply)

	// A static member may just have replaced the last member that uses the consumer protocol.
	op.Then(func(err error) {
		if err == nil {
			g.m.downgradeLater(g.id)
		}
	})
}

// supports reports whether the member supports a protocol that all classic members support, which a downgrade to a classic group
// requires.
func (g *consumerGroup) supports(req *joinRequest) bool {
	counts := map[string]int{}
	for _, mem := range g.members {
		if mem.usesClassic() {
			for _, p := range mem.meta.ClassicMemberMetadata.SupportedProtocols {
				counts[p.Name]++
			}
		}
	}
	return slices.ContainsFunc(req.Protocols, func(p wire.JoinGroupRequestProtocol) bool { return counts[p.Name] == g.classic })
}

// classicMemberOf returns the joining member. A static member replaces its predecessor, regardless of the predecessor's
// protocol.
func (c *groupChange) classicMemberOf(req *joinRequest, id string) (mem *consumerMember, isNew bool, code wire.ErrorCode) {
	if req.GroupInstanceId != nil {
		old, known := c.static[*req.GroupInstanceId]
		switch {
		case !known && req.MemberId != "":
			return nil, false, wire.UnknownMemberId
		case known && req.MemberId != "" && old != id:
			return nil, false, wire.FencedInstanceId
		case known && old != id:
			// A restarted static member has a new member ID.
			return c.replace(c.consumerGroup.members[old], id), false, wire.None
		}
	}

	if mem = c.consumerGroup.members[id]; mem != nil {
		return mem, false, wire.None
	}

	if c.count() >= c.m.config.ConsumerMaxSize || !c.fits(id) {
		return nil, false, wire.GroupMaxSizeReached
	}
	return &consumerMember{id: id, meta: new(wire.ConsumerGroupMemberMetadataValue)}, true, wire.None
}

// ownedBy returns the owned partitions listed in a subscription.
func ownedBy(s *wire.ConsumerProtocolSubscription, topics Topics) assignment {
	var owned []assignedPartition
	for _, t := range s.OwnedPartitions {
		if topic, ok := topics.TopicByName(t.Topic); ok {
			for _, p := range t.Partitions {
				owned = append(owned, assignedPartition{topicPartition{topic.ID, p}, 0})
			}
		}
	}
	return newAssignment(owned)
}

// findClassic looks up and validates the member of a classic-protocol request.
func (g *consumerGroup) findClassic(memberID string, instanceID *string, generation int32) (*consumerMember, wire.ErrorCode) {
	mem, code := g.find(memberID, instanceID)
	switch {
	case code != wire.None:
		return nil, code
	case !mem.usesClassic():
		return nil, wire.UnknownMemberId
	case generation != mem.current.epoch:
		return nil, wire.IllegalGeneration
	}
	return mem, wire.None
}

// syncClassic handles a SyncGroup request from a classic member.
func (g *consumerGroup) syncClassic(op *shard.Operation, req *syncRequest) {
	mem, code := g.findClassic(req.MemberId, req.GroupInstanceId, req.GenerationId)
	if code != wire.None {
		req.reject(op, code)
		return
	}

	protocolType, name := consumerProtocolType, mem.meta.ClassicMemberMetadata.SupportedProtocols[0].Name
	if conflicts(req.ProtocolType, &protocolType) || conflicts(req.ProtocolName, &name) {
		req.reject(op, wire.InconsistentGroupProtocol)
		return
	}

	// An older epoch means that the assignment is already outdated. The exception is a member that must revoke partitions: it stays in
	// its epoch until it has done so, and learns which ones from this response.
	if mem.current.epoch < g.targetEpoch && mem.current.state != unrevoked {
		req.reject(op, wire.RebalanceInProgress)
		return
	}

	g.touch(mem)
	req.reply.Value = &wire.SyncGroupResponse{ProtocolType: &protocolType, ProtocolName: &name, Assignment: assignmentBytes(mem, g.m.topics())}
	op.Respond(req.reply)
}

// heartbeatClassic handles a Heartbeat request from a classic member.
func (g *consumerGroup) heartbeatClassic(req *wire.HeartbeatRequest) wire.ErrorCode {
	mem, code := g.findClassic(req.MemberId, req.GroupInstanceId, req.GenerationId)
	if code != wire.None {
		return code
	}

	session := g.touch(mem)
	if !g.needsRejoin(mem) {
		return wire.None
	}
	session.awaitRejoin(mem)
	return wire.RebalanceInProgress
}

// needsRejoin reports whether the member must rejoin to revoke or receive partitions.
func (g *consumerGroup) needsRejoin(mem *consumerMember) bool {
	switch {
	case mem.current.epoch < g.targetEpoch, mem.current.state == unrevoked:
		return true
	case mem.current.state == memberStable:
		return false
	}

	// The member is waiting for other members' partitions. Rejoining helps only once one of them is free.
	change := g.groupChange(nil)
	return slices.ContainsFunc(mem.target, func(p assignedPartition) bool {
		return !mem.current.partitions.has(p.topicPartition) && change.free(p.topicPartition, mem.id)
	})
}

// leaveClassic handles a LeaveGroup. An administrator may use it to remove members of either protocol (KAFKA-18188),
// and may identify a static member by its instance ID alone.
func (g *consumerGroup) leaveClassic(op *shard.Operation, leaving []wire.LeaveGroupRequestMemberIdentity) *wire.LeaveGroupResponse {
	resp := &wire.LeaveGroupResponse{Members: make([]wire.LeaveGroupResponseMemberResponse, len(leaving))}
	var gone []*consumerMember
	for i := range leaving {
		identity := &leaving[i]
		id := identity.MemberId
		if id == "" && identity.GroupInstanceId != nil {
			id = g.static[*identity.GroupInstanceId]
		}
		mem, code := g.find(id, identity.GroupInstanceId)
		switch {
		case code != wire.None:
		case slices.Contains(gone, mem):
			code = wire.UnknownMemberId // listed twice
		default:
			gone = append(gone, mem)
		}
		resp.Members[i] = wire.LeaveGroupResponseMemberResponse{
			MemberId: identity.MemberId, GroupInstanceId: identity.GroupInstanceId, ErrorCode: code,
		}
	}

	if len(gone) > 0 {
		g.groupChange(op).leave(gone...)
	}
	return resp
}

// downgradeLater schedules a downgrade to a classic group if only classic members remain.
func (m *machine) downgradeLater(id string) {
	if g := m.consumerGroup(id); g != nil && g.classic > 0 && g.classic == len(g.members) {
		m.Submit(nil, func(op *shard.Operation) {
			// The group may have changed by now. downgrade checks its members again.
			if g := m.consumerGroup(id); g != nil {
				g.downgrade(op)
			}
		})
	}
}
