package group

import (
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// A group changes its protocol while its members work: the first member with the consumer protocol
// makes a consumer group of it, and when the last such member has gone it is a classic one again
// (KIP-848, group.consumer.migration.policy). Its members keep what they have both ways.

// upgrade turns a classic group into one with the consumer protocol, or says why it cannot be one.
func (g *classicGroup) upgrade(t *shard.Turn) (*consumerGroup, wire.ErrorCode) {
	if !g.m.config.ConsumerUpgrade || !g.usesConsumerProtocol() || g.members.len() >= g.m.config.ConsumerMaxSize {
		return nil, wire.GroupIdNotFound
	}
	topics, epoch := g.m.topics(), max(g.generation, 1)
	records := []shard.Record{groupTombstone(g.id), epochRecord(g.id, epoch, 0), targetEpochRecord(g.id, epoch, 0)}
	for _, mem := range g.members.list {
		meta, ok := classicMeta(mem)
		if !ok {
			return nil, wire.GroupIdNotFound
		}
		has, ok := assignedTo(mem.assignment, topics)
		if !ok {
			return nil, wire.GroupIdNotFound
		}
		for i := range has {
			has[i].since = epoch
		}
		records = append(records, memberRecord(g.id, mem.id, meta), targetRecord(g.id, mem.id, has),
			currentRecord(g.id, mem.id, &memberAssignment{epoch: epoch, previousEpoch: epoch, partitions: has}))
	}
	size := 0
	for _, r := range records {
		size += recordBytes(r)
	}
	if !decisionFits(size) {
		return nil, wire.GroupMaxSizeReached // half a group must never be in the log
	}
	// What the group will be when they are replayed.
	next := newState()
	for _, r := range records {
		t.Append(r)
		if _, err := next.apply(0, r); err != nil {
			panic("BUG: a record of this release is unreadable: " + err.Error())
		}
	}
	upgraded := &consumerGroup{g.m, next.consumer(g.id, true)}
	for _, mem := range upgraded.members {
		upgraded.touch(mem)
	}
	g.upgrading = true
	t.Then(func(error) { g.upgrading = false })
	g.m.log.Info("group gets the consumer protocol", "group", g.id, "members", g.members.len())
	return upgraded, wire.None
}

// classicMeta describes a member that speaks the classic protocol.
func classicMeta(mem *member) (*wire.ConsumerGroupMemberMetadataValue, bool) {
	if len(mem.protocols) == 0 {
		return nil, false
	}
	s, err := wire.DecodeSubscription(mem.protocols[0].metadata)
	if err != nil {
		return nil, false
	}
	classic := &wire.ConsumerGroupMemberMetadataValueClassicMemberMetadata{SessionTimeoutMs: mem.sessionTimeoutMs}
	for _, p := range mem.protocols {
		classic.SupportedProtocols = append(classic.SupportedProtocols, wire.ConsumerGroupMemberMetadataValueClassicProtocol{
			Name: p.name, Metadata: p.metadata,
		})
	}
	return &wire.ConsumerGroupMemberMetadataValue{
		InstanceId: mem.instanceID, RackId: s.RackId, ClientId: mem.clientID, ClientHost: mem.clientHost,
		RebalanceTimeoutMs:   mem.rebalanceTimeoutMs,
		SubscribedTopicNames: sortedNames(s.Topics), ClassicMemberMetadata: classic,
	}, true
}

// assignedTo reads a ConsumerProtocolAssignment. It refuses data of a client's own assignor, which
// nobody would write any more.
func assignedTo(b []byte, topics Topics) (assignment, bool) {
	if len(b) == 0 {
		return nil, true
	}
	a, err := wire.DecodeAssignment(b)
	if err != nil || len(a.UserData) > 0 {
		return nil, false
	}
	var list []assigned
	for _, t := range a.AssignedPartitions {
		if topic, ok := topics.TopicByName(t.Topic); ok {
			for _, p := range t.Partitions {
				list = append(list, assigned{topicPartition{topic.ID, p}, 0})
			}
		}
	}
	return newAssignment(list), true
}

// assignmentBytes writes a ConsumerProtocolAssignment in the version of the member's subscription.
func assignmentBytes(mem *consumerMember, topics Topics) []byte {
	version := int16(0)
	if protocols := mem.meta.ClassicMemberMetadata.SupportedProtocols; len(protocols) > 0 {
		const newest = 3
		version = min(max(wire.NewReader(protocols[0].Metadata).Int16(), 0), newest)
	}
	var a wire.ConsumerProtocolAssignment
	for id, partitions := range mem.current.partitions.topics {
		if topic, ok := topics.TopicByID(id); ok {
			a.AssignedPartitions = append(a.AssignedPartitions, wire.ConsumerProtocolAssignmentTopicPartition{
				Topic: topic.Name, Partitions: partitions.numbers(),
			})
		}
	}
	return wire.AppendAssignment(nil, &a, version)
}

// downgrade makes a classic group of one whose members all speak the classic protocol. They join
// again, because from now on one of them leads.
func (g *consumerGroup) downgrade(t *shard.Turn) {
	if !g.m.config.ConsumerDowngrade || g.classic == 0 || g.classic < len(g.members) {
		return
	}
	topics, members := g.m.topics(), g.sortedMembers()
	kind := consumerProtocolType
	generation := int32(0) // that of the members, so that they need not give up what they have
	for _, mem := range members {
		generation = max(generation, mem.current.epoch)
	}
	meta := &wire.GroupMetadataValue{
		ProtocolType: kind, Generation: generation, Protocol: g.commonProtocol(), Leader: &members[0].id, CurrentStateTimestamp: t.NowMs,
	}
	for _, mem := range members {
		row := wire.GroupMetadataValueMemberMetadata{
			MemberId: mem.id, GroupInstanceId: mem.meta.InstanceId, ClientId: mem.meta.ClientId, ClientHost: mem.meta.ClientHost,
			RebalanceTimeout: mem.meta.RebalanceTimeoutMs, SessionTimeout: mem.meta.ClassicMemberMetadata.SessionTimeoutMs,
			Assignment: assignmentBytes(mem, topics),
		}
		for _, p := range mem.meta.ClassicMemberMetadata.SupportedProtocols {
			if meta.Protocol != nil && p.Name == *meta.Protocol {
				row.Subscription = p.Metadata
			}
		}
		meta.Members = append(meta.Members, row)
	}
	for _, r := range consumerGroupTombstones(g.id, g.consumerState) {
		t.Append(r)
	}
	t.Append(groupMetadataRecord(g.id, meta))
	g.m.restoreGroup(g.id, meta)
	g.m.groups[g.id].prepareRebalance(t, "the last member with the consumer protocol has gone")
	t.Then(func(err error) {
		if err != nil {
			g.m.forget(g.id) // it still has the consumer protocol
			return
		}
		for _, mem := range members {
			g.m.endSession(g.id, mem.id)
		}
	})
}

// commonProtocol returns the first protocol that all members with the classic protocol support.
func (g *consumerGroup) commonProtocol() *string {
	counts := map[string]int{}
	var first *string
	for _, mem := range g.sortedMembers() {
		if !mem.speaksClassic() {
			continue
		}
		for _, p := range mem.meta.ClassicMemberMetadata.SupportedProtocols {
			if counts[p.Name]++; counts[p.Name] == g.classic && first == nil {
				first = &p.Name
			}
		}
	}
	return first
}
