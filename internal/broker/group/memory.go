package group

import (
	"slices"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The memory of a group besides the text of its records, for shard.Ledger.
const (
	// groupBytes covers a group and the indexes of its offsets.
	groupBytes = 1 << 10
	// membershipBytes covers the tables of a group that has had members.
	membershipBytes = 2 << 10
	// subscriptionBytes covers a topic name's entries in the indexes of a group and its partition.
	subscriptionBytes = 300
	// memberBytes covers a member or a pending member, with its timers.
	memberBytes = 1 << 10
	// sharePartitionBytes covers a share partition in its coordinator and its leader, which each keep the group ID too.
	sharePartitionBytes = 1 << 10
)

// Use notes that a user is making a request about a group, until done is called. See shard.Ledger.
func (c *Coordinator) Use(groupID string, user fair.StateOwner) (done func()) {
	return c.ledger.Use(groupID, user)
}

// Ledger returns the memory of the groups. It is nil on a node without a memory limit.
func (c *Coordinator) Ledger() *shard.Ledger { return c.ledger }

// extraBytes returns the memory of the records that are much larger in decoded form. Replay reports invalid ones.
func extraBytes(record shard.Record) int64 {
	switch wire.NewReader(record.Key).Int16() {
	case new(wire.GroupMetadataKey).RecordType(), new(wire.ConsumerGroupMetadataKey).RecordType(),
		new(wire.ShareGroupMetadataKey).RecordType(), new(wire.StreamsGroupMetadataKey).RecordType():
		return membershipBytes
	case new(wire.ConsumerGroupMemberMetadataKey).RecordType():
		var member wire.ConsumerGroupMemberMetadataValue
		_ = decodeValue(&member, record.Value)
		return memberBytes + subscriptionBytes*int64(len(member.SubscribedTopicNames))
	case new(wire.ShareGroupMemberMetadataKey).RecordType():
		var member wire.ShareGroupMemberMetadataValue
		_ = decodeValue(&member, record.Value)
		return memberBytes + subscriptionBytes*int64(len(member.SubscribedTopicNames))
	case new(wire.ShareGroupStatePartitionMetadataKey).RecordType():
		var topics wire.ShareGroupStatePartitionMetadataValue
		_ = decodeValue(&topics, record.Value)
		partitions := 0
		for _, topic := range slices.Concat(topics.InitializingTopics, topics.InitializedTopics) {
			partitions += len(topic.Partitions)
		}
		return int64(partitions) * int64(sharePartitionBytes+3*len(record.Key))
	case new(wire.StreamsGroupTopologyKey).RecordType(), new(wire.StreamsGroupMemberMetadataKey).RecordType():
		const factor = 16 // these are lists of short names
		return factor * int64(len(record.Value))
	}
	return 0
}

// joinWithinMemory is join, if there is memory for the member. Until a rebalance ends, members are not in any record.
func (m *machine) joinWithinMemory(op *shard.Operation, req *joinRequest) {
	// A member that rejoins needs memory only for the growth of its metadata.
	joining := member{}
	for _, p := range req.Protocols {
		joining.protocols = append(joining.protocols, protocol{p.Name, p.Metadata})
	}
	growth := memberBytes + joining.metadataBytes()
	if g := m.groups[req.GroupId]; g != nil && g.members.byID[req.MemberId] != nil {
		growth -= memberBytes + g.members.byID[req.MemberId].metadataBytes()
	}
	if !m.Admits(req.GroupId, growth) {
		req.reject(op, req.MemberId, wire.CoordinatorNotAvailable)
		return
	}

	m.join(op, req)
	if g := m.groups[req.GroupId]; g != nil {
		members := g.members.len() + len(g.pendingJoins)
		m.SetSoftBytes(g.id, g.recordBytes(g.members.least)+g.members.bytes+memberBytes*members)
	}
}
