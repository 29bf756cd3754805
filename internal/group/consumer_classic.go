package group

import (
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// Members that speak the classic protocol in a group with the consumer protocol. Nobody leads:
// JoinGroup is answered at once and says what the member owns, SyncGroup tells what it has now, and
// Heartbeat has it join again when there is something to give up or to take.

// joinClassic handles a JoinGroup.
func (g *consumerGroup) joinClassic(t *shard.Turn, j *joinRequest) {
	if j.ProtocolType != consumerProtocolType || !g.supports(j) {
		j.refuse(t, j.MemberId, wire.InconsistentGroupProtocol)
		return
	}
	id := strings.Clone(j.MemberId)
	if id == "" {
		id = memberID(j.client.ID, g.m.newUUID())
		if j.GroupInstanceId != nil {
			id = memberID(*j.GroupInstanceId, g.m.newUUID())
		} else if j.version >= 4 { // KIP-394
			j.refuse(t, id, wire.MemberIdRequired)
			return
		}
	}
	subscription, err := wire.DecodeSubscription(j.Protocols[0].Metadata)
	if err != nil {
		j.refuse(t, j.MemberId, wire.InconsistentGroupProtocol)
		return
	}
	c := g.change(t)
	before, isNew, code := c.classicMemberOf(j, id)
	if code != wire.None {
		j.refuse(t, j.MemberId, code)
		return
	}
	mem := *before
	meta, _ := classicMeta(&member{
		id: id, instanceID: j.GroupInstanceId, clientID: j.client.ID, clientHost: javaHost(j.client.Host),
		sessionTimeoutMs: j.SessionTimeoutMs, rebalanceTimeoutMs: j.RebalanceTimeoutMs, protocols: ownProtocols(j.Protocols),
	})
	mem.meta = meta
	c.members[mem.id] = &mem
	t.Append(memberRecord(c.id, mem.id, meta))
	if isNew || !sameSubscription(before.meta, meta) {
		c.dropRegexes()
		c.newEpoch()
	}
	targetEpoch := c.target(&mem)
	had := mem.current
	mem.current = reconcile(had, targetEpoch, mem.target, ownedBy(&subscription, c.topics), true, func(p topicPartition) bool {
		return c.free(p, mem.id)
	})
	if !mem.current.same(&had) {
		t.Append(currentRecord(c.id, mem.id, &mem.current))
	}
	s := g.touch(&mem)
	s.endRejoin()
	s.awaitRevocation(&mem, !mem.current.revoking.same(had.revoking))
	kind, name := consumerProtocolType, strings.Clone(j.Protocols[0].Name)
	j.reply.Value = &wire.JoinGroupResponse{GenerationId: mem.current.epoch, ProtocolType: &kind, ProtocolName: &name, MemberId: id}
	t.Answer(j.reply)
	t.Then(func(err error) {
		if err == nil {
			g.m.downgradeLater(g.id)
		}
	})
}

// supports reports whether the member supports a protocol that all others with the classic protocol
// support, so that the group can be a classic one again.
func (g *consumerGroup) supports(j *joinRequest) bool {
	counts := map[string]int{}
	others := 0
	for _, mem := range g.members {
		if mem.speaksClassic() && mem.id != j.MemberId {
			others++
			for _, p := range mem.meta.ClassicMemberMetadata.SupportedProtocols {
				counts[p.Name]++
			}
		}
	}
	return slices.ContainsFunc(j.Protocols, func(p wire.JoinGroupRequestProtocol) bool { return counts[p.Name] == others })
}

// classicMemberOf returns the member that joins. A static one takes the place of its predecessor,
// whatever protocol that speaks.
func (c *change) classicMemberOf(j *joinRequest, id string) (mem *consumerMember, isNew bool, code wire.ErrorCode) {
	if j.GroupInstanceId != nil {
		old, known := c.static[*j.GroupInstanceId]
		switch {
		case !known && j.MemberId != "":
			return nil, false, wire.UnknownMemberId
		case known && j.MemberId != "" && old != id:
			return nil, false, wire.FencedInstanceId
		case known && old != id:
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

// ownedBy returns the partitions that a subscription says the member owns.
func ownedBy(s *wire.ConsumerProtocolSubscription, topics Topics) assignment {
	var owned []assigned
	for _, t := range s.OwnedPartitions {
		if topic, ok := topics.TopicByName(t.Topic); ok {
			for _, p := range t.Partitions {
				owned = append(owned, assigned{topicPartition{topic.ID, p}, 0})
			}
		}
	}
	return newAssignment(owned)
}

// findClassic returns the member that a request of the classic protocol names.
func (g *consumerGroup) findClassic(memberID string, instanceID *string, generation int32) (*consumerMember, wire.ErrorCode) {
	mem, code := g.find(memberID, instanceID)
	switch {
	case code != wire.None:
		return nil, code
	case !mem.speaksClassic():
		return nil, wire.UnknownMemberId
	case generation != mem.current.epoch:
		return nil, wire.IllegalGeneration
	}
	return mem, wire.None
}

// syncClassic handles a SyncGroup.
func (g *consumerGroup) syncClassic(t *shard.Turn, s *syncRequest) {
	mem, code := g.findClassic(s.MemberId, s.GroupInstanceId, s.GenerationId)
	if code != wire.None {
		s.refuse(t, code)
		return
	}
	kind, name := consumerProtocolType, mem.meta.ClassicMemberMetadata.SupportedProtocols[0].Name
	if differ(s.ProtocolType, &kind) || differ(s.ProtocolName, &name) {
		s.refuse(t, wire.InconsistentGroupProtocol)
		return
	}
	g.touch(mem)
	s.reply.Value = &wire.SyncGroupResponse{ProtocolType: &kind, ProtocolName: &name, Assignment: assignmentBytes(mem, g.m.topics())}
	t.Answer(s.reply)
}

// heartbeatClassic handles a Heartbeat.
func (g *consumerGroup) heartbeatClassic(req *wire.HeartbeatRequest) wire.ErrorCode {
	mem, code := g.findClassic(req.MemberId, req.GroupInstanceId, req.GenerationId)
	if code != wire.None {
		return code
	}
	s := g.touch(mem)
	if !g.hasNews(mem) {
		return wire.None
	}
	s.awaitRejoin(mem)
	return wire.RebalanceInProgress
}

// hasNews reports whether the member has something to give up or to take.
func (g *consumerGroup) hasNews(mem *consumerMember) bool {
	switch {
	case mem.current.epoch < g.targetEpoch, mem.current.state == unrevoked:
		return true
	case mem.current.state == memberStable:
		return false
	}
	c := g.change(nil)
	return slices.ContainsFunc(mem.target, func(p assigned) bool {
		return !mem.current.partitions.has(p.topicPartition) && c.free(p.topicPartition, mem.id)
	})
}

// leaveClassic handles a LeaveGroup. An administrator may remove members of either protocol with it
// (KAFKA-18188), and name a static one by its instance id alone.
func (g *consumerGroup) leaveClassic(t *shard.Turn, leaving []wire.LeaveGroupRequestMemberIdentity) *wire.LeaveGroupResponse {
	resp := &wire.LeaveGroupResponse{Members: make([]wire.LeaveGroupResponseMemberResponse, len(leaving))}
	var gone []*consumerMember
	for i := range leaving {
		who := &leaving[i]
		id := who.MemberId
		if id == "" && who.GroupInstanceId != nil {
			id = g.static[*who.GroupInstanceId]
		}
		mem, code := g.find(id, who.GroupInstanceId)
		switch {
		case code != wire.None:
		case slices.Contains(gone, mem):
			code = wire.UnknownMemberId
		default:
			gone = append(gone, mem)
		}
		resp.Members[i] = wire.LeaveGroupResponseMemberResponse{MemberId: who.MemberId, GroupInstanceId: who.GroupInstanceId, ErrorCode: code}
	}
	if len(gone) > 0 {
		g.change(t).leave(gone...)
	}
	return resp
}

// downgradeLater looks in a turn of its own whether the group is a classic one again.
func (m *machine) downgradeLater(id string) {
	if g := m.consumerGroup(id); g != nil && g.classic > 0 && g.classic == len(g.members) {
		m.Submit(nil, func(t *shard.Turn) {
			if g := m.consumerGroup(id); g != nil {
				g.downgrade(t)
			}
		})
	}
}
