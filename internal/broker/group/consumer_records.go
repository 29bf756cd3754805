package group

import (
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Records of consumer groups. All have version 0 in Kafka 4.4.

// encodeRecord encodes a record of a consumer, share or streams group.
func encodeRecord(key, value wire.Record) shard.Record {
	return shard.Record{Key: wire.AppendCoordinatorKey(nil, key), Value: wire.AppendCoordinatorValue(nil, value, 0)}
}

func encodeTombstone(key wire.Record) shard.Record {
	return shard.Record{Key: wire.AppendCoordinatorKey(nil, key)}
}

func epochRecord(group string, epoch int32, topicsHash int64) shard.Record {
	return encodeRecord(&wire.ConsumerGroupMetadataKey{GroupId: group},
		&wire.ConsumerGroupMetadataValue{Epoch: epoch, MetadataHash: topicsHash})
}

func targetEpochRecord(group string, epoch int32, nowMs int64) shard.Record {
	return encodeRecord(&wire.ConsumerGroupTargetAssignmentMetadataKey{GroupId: group},
		&wire.ConsumerGroupTargetAssignmentMetadataValue{AssignmentEpoch: epoch, AssignmentTimestamp: nowMs})
}

func memberRecord(group, member string, v *wire.ConsumerGroupMemberMetadataValue) shard.Record {
	return encodeRecord(&wire.ConsumerGroupMemberMetadataKey{GroupId: group, MemberId: member}, v)
}

func targetRecord(group, member string, target assignment) shard.Record {
	v := &wire.ConsumerGroupTargetAssignmentMemberValue{}
	for topic, partitions := range target.topics {
		v.TopicPartitions = append(v.TopicPartitions, wire.ConsumerGroupTargetAssignmentMemberValueTopicPartition{
			TopicId: topic, Partitions: partitions.numbers(),
		})
	}
	return encodeRecord(&wire.ConsumerGroupTargetAssignmentMemberKey{GroupId: group, MemberId: member}, v)
}

func currentRecord(group, member string, a *memberAssignment) shard.Record {
	return encodeRecord(&wire.ConsumerGroupCurrentMemberAssignmentKey{GroupId: group, MemberId: member},
		&wire.ConsumerGroupCurrentMemberAssignmentValue{
			MemberEpoch: a.epoch, PreviousMemberEpoch: a.previousEpoch, State: int8(a.state),
			AssignedPartitions: ownedTopics(a.partitions), PartitionsPendingRevocation: ownedTopics(a.revoking),
		})
}

// ownedTopics converts a member's partitions to their stored form, with their assignment epochs.
func ownedTopics(a assignment) []wire.ConsumerGroupCurrentMemberAssignmentValueTopicPartitions {
	var list []wire.ConsumerGroupCurrentMemberAssignmentValueTopicPartitions
	for topic, partitions := range a.topics {
		epochs := make([]int32, len(partitions))
		for i := range partitions {
			epochs[i] = partitions[i].since
		}
		list = append(list, wire.ConsumerGroupCurrentMemberAssignmentValueTopicPartitions{
			TopicId: topic, Partitions: partitions.numbers(), AssignmentEpochs: epochs,
		})
	}
	return list
}

// recordFormat builds the records that exist for consumer, share and streams groups, but have different record types.
type recordFormat interface {
	epoch(c *groupChange) shard.Record
	targetEpoch(group string, epoch int32, nowMs int64) shard.Record
	target(group, member string, target assignment) shard.Record
	memberTombstones(group, member string) []shard.Record
}

// records returns the record format of the group's type.
func (c *consumerState) records() recordFormat {
	if c.share != nil {
		return shareRecords{}
	}
	return c.memberRecords()
}

// memberFormat adds the records of members that own their partitions or tasks exclusively.
type memberFormat interface {
	recordFormat
	member(group string, mem *consumerMember) shard.Record
	current(group, member string, a *memberAssignment) shard.Record
}

// memberRecords returns the record format of a consumer or streams group. It must not be used for a share group.
func (c *consumerState) memberRecords() memberFormat {
	if c.streams != nil {
		return streamsRecords{c.streams.topology}
	}
	return consumerRecords{}
}

type consumerRecords struct{}

func (consumerRecords) epoch(c *groupChange) shard.Record {
	return epochRecord(c.id, c.epoch, c.hash())
}

func (consumerRecords) member(group string, mem *consumerMember) shard.Record {
	return memberRecord(group, mem.id, mem.meta)
}

func (consumerRecords) current(group, member string, a *memberAssignment) shard.Record {
	return currentRecord(group, member, a)
}

func (consumerRecords) targetEpoch(group string, epoch int32, nowMs int64) shard.Record {
	return targetEpochRecord(group, epoch, nowMs)
}

func (consumerRecords) target(group, member string, target assignment) shard.Record {
	return targetRecord(group, member, target)
}

func (consumerRecords) memberTombstones(group, member string) []shard.Record {
	return memberTombstones(group, member)
}

func regexRecord(group, regex string, v *wire.ConsumerGroupRegularExpressionValue) shard.Record {
	return encodeRecord(&wire.ConsumerGroupRegularExpressionKey{GroupId: group, RegularExpression: regex}, v)
}

func regexTombstone(group, regex string) shard.Record {
	return encodeTombstone(&wire.ConsumerGroupRegularExpressionKey{GroupId: group, RegularExpression: regex})
}

// memberTombstones returns the tombstones for a member. The metadata tombstone comes last, because replaying it removes
// the member.
func memberTombstones(group, member string) []shard.Record {
	return []shard.Record{
		encodeTombstone(&wire.ConsumerGroupCurrentMemberAssignmentKey{GroupId: group, MemberId: member}),
		encodeTombstone(&wire.ConsumerGroupTargetAssignmentMemberKey{GroupId: group, MemberId: member}),
		encodeTombstone(&wire.ConsumerGroupMemberMetadataKey{GroupId: group, MemberId: member}),
	}
}

// consumerGroupTombstones returns the tombstones for a group and any remaining members.
func consumerGroupTombstones(group string, c *consumerState) []shard.Record {
	var records []shard.Record
	for _, id := range slices.Sorted(maps.Keys(c.members)) {
		records = append(records, memberTombstones(group, id)...)
	}
	for _, regex := range slices.Sorted(maps.Keys(c.regexes)) {
		records = append(records, regexTombstone(group, regex))
	}
	return append(records,
		encodeTombstone(&wire.ConsumerGroupTargetAssignmentMetadataKey{GroupId: group}),
		encodeTombstone(&wire.ConsumerGroupMetadataKey{GroupId: group}))
}

// targetOf decodes a member's target assignment.
func targetOf(v *wire.ConsumerGroupTargetAssignmentMemberValue) assignment {
	var partitions []assignedPartition
	for _, topic := range v.TopicPartitions {
		for _, p := range topic.Partitions {
			partitions = append(partitions, assignedPartition{topicPartition{topic.TopicId, p}, 0})
		}
	}
	return newAssignment(partitions)
}

// currentOf decodes a member's current assignment.
func currentOf(v *wire.ConsumerGroupCurrentMemberAssignmentValue) memberAssignment {
	return memberAssignment{
		epoch: v.MemberEpoch, previousEpoch: v.PreviousMemberEpoch, state: memberState(v.State),
		partitions: ownedOf(v, v.AssignedPartitions), revoking: ownedOf(v, v.PartitionsPendingRevocation),
	}
}

// ownedOf decodes a member's partitions. Kafka releases before 4.3 did not store assignment epochs; these default to the
// member epoch.
func ownedOf(
	v *wire.ConsumerGroupCurrentMemberAssignmentValue, topics []wire.ConsumerGroupCurrentMemberAssignmentValueTopicPartitions,
) assignment {
	var partitions []assignedPartition
	for _, topic := range topics {
		for i, p := range topic.Partitions {
			since := v.MemberEpoch
			if i < len(topic.AssignmentEpochs) {
				since = topic.AssignmentEpochs[i]
			}
			partitions = append(partitions, assignedPartition{topicPartition{topic.TopicId, p}, since})
		}
	}
	return newAssignment(partitions)
}
