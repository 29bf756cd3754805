package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// shareRecords are the records of share groups. All have version 0 in Kafka 4.4.
type shareRecords struct{}

func (shareRecords) epoch(c *groupChange) shard.Record {
	return encodeRecord(&wire.ShareGroupMetadataKey{GroupId: c.id}, &wire.ShareGroupMetadataValue{Epoch: c.epoch, MetadataHash: c.hash()})
}

func (shareRecords) targetEpoch(group string, epoch int32, nowMs int64) shard.Record {
	return encodeRecord(&wire.ShareGroupTargetAssignmentMetadataKey{GroupId: group},
		&wire.ShareGroupTargetAssignmentMetadataValue{AssignmentEpoch: epoch, AssignmentTimestamp: nowMs})
}

func (shareRecords) target(group, member string, target assignment) shard.Record {
	v := &wire.ShareGroupTargetAssignmentMemberValue{}
	for topic, partitions := range target.topics {
		v.TopicPartitions = append(v.TopicPartitions, wire.ShareGroupTargetAssignmentMemberValueTopicPartition{
			TopicId: topic, Partitions: partitions.numbers(),
		})
	}
	return encodeRecord(&wire.ShareGroupTargetAssignmentMemberKey{GroupId: group, MemberId: member}, v)
}

// memberTombstones returns the tombstones for a member. The metadata tombstone comes last, because replaying it removes
// the member.
func (shareRecords) memberTombstones(group, member string) []shard.Record {
	return []shard.Record{
		encodeTombstone(&wire.ShareGroupCurrentMemberAssignmentKey{GroupId: group, MemberId: member}),
		encodeTombstone(&wire.ShareGroupTargetAssignmentMemberKey{GroupId: group, MemberId: member}),
		encodeTombstone(&wire.ShareGroupMemberMetadataKey{GroupId: group, MemberId: member}),
	}
}

func shareMemberRecord(group, member string, v *wire.ConsumerGroupMemberMetadataValue) shard.Record {
	return encodeRecord(&wire.ShareGroupMemberMetadataKey{GroupId: group, MemberId: member}, &wire.ShareGroupMemberMetadataValue{
		RackId: v.RackId, ClientId: v.ClientId, ClientHost: v.ClientHost, SubscribedTopicNames: v.SubscribedTopicNames,
	})
}

func shareCurrentRecord(group, member string, a *memberAssignment) shard.Record {
	v := &wire.ShareGroupCurrentMemberAssignmentValue{MemberEpoch: a.epoch, PreviousMemberEpoch: a.previousEpoch}
	for topic, partitions := range a.partitions.topics {
		v.AssignedPartitions = append(v.AssignedPartitions, wire.ShareGroupCurrentMemberAssignmentValueTopicPartitions{
			TopicId: topic, Partitions: partitions.numbers(),
		})
	}
	return encodeRecord(&wire.ShareGroupCurrentMemberAssignmentKey{GroupId: group, MemberId: member}, v)
}

func sharedTopicsRecord(group string, s *sharedTopics) shard.Record {
	return encodeRecord(&wire.ShareGroupStatePartitionMetadataKey{GroupId: group}, s.value())
}

// shareGroupTombstones returns the tombstones for a group and any remaining members.
func shareGroupTombstones(group string, c *consumerState) []shard.Record {
	var records []shard.Record
	for id := range c.members {
		records = append(records, shareRecords{}.memberTombstones(group, id)...)
	}
	return append(records,
		encodeTombstone(&wire.ShareGroupTargetAssignmentMetadataKey{GroupId: group}),
		encodeTombstone(&wire.ShareGroupStatePartitionMetadataKey{GroupId: group}),
		encodeTombstone(&wire.ShareGroupMetadataKey{GroupId: group}))
}
