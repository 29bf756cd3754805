package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// A group can change its protocol online (KIP-848, group.consumer.migration.policy). The first consumer-protocol member
// upgrades a classic group, and the group is downgraded when the last such member leaves. Members keep their partitions
// in both directions.

// upgrade converts a classic group to a consumer group, or returns an error code.
func (g *classicGroup) upgrade(op *shard.Operation) (*consumerGroup, wire.ErrorCode) {
	// The size limit must leave room for the joining member.
	if !g.m.config.ConsumerUpgrade || !g.usesConsumerProtocol() || g.members.len() >= g.m.config.ConsumerMaxSize {
		return nil, wire.GroupIdNotFound
	}

	// The generation becomes the epoch of the group and of each member, so that the members' requests remain valid. Epoch 0 would
	// mean that a member is joining.
	topics, epoch := g.m.topics(), max(g.generation, 1)
	records := []shard.Record{groupTombstone(g.id), epochRecord(g.id, epoch, 0), targetEpochRecord(g.id, epoch, 0)}
	for _, mem := range g.members.list {
		meta, ok := classicMeta(mem)
		if !ok {
			return nil, wire.GroupIdNotFound
		}
		owned, ok := assignedTo(mem.assignment, topics)
		if !ok {
			return nil, wire.GroupIdNotFound
		}

		for i := range owned {
			owned[i].since = epoch
		}
		records = append(records, memberRecord(g.id, mem.id, meta), targetRecord(g.id, mem.id, owned),
			currentRecord(g.id, mem.id, &memberAssignment{epoch: epoch, previousEpoch: epoch, partitions: owned}))
	}

	size := 0
	for _, r := range records {
		size += recordBytes(r)
	}
	if !decisionFits(size) {
		return nil, wire.GroupMaxSizeReached // the conversion must be written as one batch
	}

	// The joining member's heartbeat continues in this operation, so build the state that will result from replaying the records.
	next := newState()
	for _, r := range records {
		op.Append(r)
		if _, err := next.apply(0, r); err != nil {
			panic("BUG: failed to replay a newly created record: " + err.Error())
		}
	}
	upgraded := &consumerGroup{g.m, next.consumer(g.id, true)}
	for _, mem := range upgraded.members {
		upgraded.touch(mem)
	}

	// Replaying the tombstone fails the pending requests. The flag makes their members rejoin instead of giving up their IDs; see
	// forget.
	g.upgrading = true
	op.Then(func(error) { g.upgrading = false })
	g.m.log.Info("Upgrading group to the consumer protocol", "group", g.id, "members", g.members.len())
	return upgraded, wire.None
}

// classicMeta converts a classic member to consumer group member metadata. It returns false if the member's first protocol has no
// valid subscription.
func classicMeta(mem *member) (*wire.ConsumerGroupMemberMetadataValue, bool) {
	if len(mem.protocols) == 0 {
		return nil, false
	}
	subscription, err := wire.DecodeSubscription(mem.protocols[0].metadata)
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
		InstanceId:            mem.instanceID,
		RackId:                subscription.RackId,
		ClientId:              mem.clientID,
		ClientHost:            mem.clientHost,
		RebalanceTimeoutMs:    mem.rebalanceTimeoutMs,
		SubscribedTopicNames:  sortedNames(subscription.Topics),
		ClassicMemberMetadata: classic,
	}, true
}

// assignedTo decodes a ConsumerProtocolAssignment. It rejects assignments with user data, which a server-side assignor
// could not maintain.
func assignedTo(b []byte, topics Topics) (assignment, bool) {
	if len(b) == 0 {
		return nil, true
	}
	a, err := wire.DecodeAssignment(b)
	if err != nil || len(a.UserData) > 0 {
		return nil, false
	}
	var list []assignedPartition
	for _, t := range a.AssignedPartitions {
		if topic, ok := topics.TopicByName(t.Topic); ok {
			for _, p := range t.Partitions {
				list = append(list, assignedPartition{topicPartition{topic.ID, p}, 0})
			}
		}
	}
	return newAssignment(list), true
}

// assignmentBytes encodes a ConsumerProtocolAssignment in the version of the member's subscription.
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

// downgrade converts a consumer group that has only classic members to a classic group. It triggers a rebalance,
// because the group now needs a leader.
func (g *consumerGroup) downgrade(op *shard.Operation) {
	if !g.m.config.ConsumerDowngrade || g.classic == 0 || g.classic < len(g.members) {
		return
	}

	topics, members := g.m.topics(), g.sortedMembers()
	protocolType := consumerProtocolType
	generation := int32(0) // the highest member epoch, so that members need not revoke their partitions
	for _, mem := range members {
		generation = max(generation, mem.current.epoch)
	}
	meta := &wire.GroupMetadataValue{
		ProtocolType:          protocolType,
		Generation:            generation,
		Protocol:              g.commonProtocol(),
		Leader:                &members[0].id,
		CurrentStateTimestamp: op.NowMs,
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
		op.Append(r)
	}
	op.Append(groupMetadataRecord(g.id, meta))

	// Replay does not build soft state, so the classic group is created here, as it would be after a load.
	g.m.restoreGroup(g.id, meta)
	g.m.groups[g.id].prepareRebalance(op, "the last consumer-protocol member left")
	op.Then(func(err error) {
		if err != nil {
			g.m.forget(g.id) // the downgrade failed, so the group remains a consumer group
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
		if !mem.usesClassic() {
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
