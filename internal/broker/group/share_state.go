package group

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// sharedTopics tracks which of a share group's partitions have state in the share coordinators. Replay replaces it as a
// whole.
type sharedTopics struct {
	// initialized holds the partitions that have state. Only these are assigned to members.
	initialized map[wire.UUID]sharedTopic
	// initializing holds the partitions whose state is being initialized.
	initializing map[wire.UUID]sharedTopic
	// deleting holds the names of the topics whose state is being deleted.
	deleting map[wire.UUID]string
}

// sharedTopic is a topic name and a sorted list of partitions.
type sharedTopic struct {
	name       string
	partitions []int32
}

// with returns a copy of t with the partitions added.
func (t sharedTopic) with(more []int32) sharedTopic {
	all := slices.Concat(t.partitions, more)
	slices.Sort(all)
	return sharedTopic{t.name, slices.Compact(all)}
}

func newSharedTopics() *sharedTopics {
	return &sharedTopics{initialized: map[wire.UUID]sharedTopic{}, initializing: map[wire.UUID]sharedTopic{}, deleting: map[wire.UUID]string{}}
}

func (s *sharedTopics) clone() *sharedTopics {
	return &sharedTopics{maps.Clone(s.initialized), maps.Clone(s.initializing), maps.Clone(s.deleting)}
}

// ready returns the number of assignable partitions of the topic: the consecutive initialized partitions, starting at
// 0.
func (s *sharedTopics) ready(topic wire.UUID) int32 {
	n := int32(0)
	for _, p := range s.initialized[topic].partitions {
		if p != n {
			break
		}
		n++
	}
	return n
}

// has reports whether the topic has or may have state.
func (s *sharedTopics) has(topic wire.UUID) bool {
	return len(s.initialized[topic].partitions)+len(s.initializing[topic].partitions)+len(s.deleting[topic]) > 0
}

// without returns the state without the deleted topics, and whether it contained any of them.
func (s *sharedTopics) without(topics []deletedTopic) (next *sharedTopics, changed bool) {
	next = s
	for i := range topics {
		if id := topics[i].id; s.has(id) {
			if !changed {
				next, changed = s.clone(), true
			}
			delete(next.initialized, id)
			delete(next.initializing, id)
			delete(next.deleting, id)
		}
	}
	return next, changed
}

// sharedTopicsOf decodes a ShareGroupStatePartitionMetadata record.
func sharedTopicsOf(v *wire.ShareGroupStatePartitionMetadataValue) *sharedTopics {
	s := newSharedTopics()
	for _, t := range v.InitializedTopics {
		s.initialized[t.TopicId] = sharedTopic{t.TopicName, slices.Sorted(slices.Values(t.Partitions))}
	}
	for _, t := range v.InitializingTopics {
		s.initializing[t.TopicId] = sharedTopic{t.TopicName, slices.Sorted(slices.Values(t.Partitions))}
	}
	for _, t := range v.DeletingTopics {
		s.deleting[t.TopicId] = t.TopicName
	}
	return s
}

// value returns the record value for the state.
func (s *sharedTopics) value() *wire.ShareGroupStatePartitionMetadataValue {
	rows := func(of map[wire.UUID]sharedTopic) []wire.ShareGroupStatePartitionMetadataValueTopicPartitionsInfo {
		var list []wire.ShareGroupStatePartitionMetadataValueTopicPartitionsInfo
		for _, id := range slices.SortedFunc(maps.Keys(of), compareIDs) {
			list = append(list, wire.ShareGroupStatePartitionMetadataValueTopicPartitionsInfo{
				TopicId: id, TopicName: of[id].name, Partitions: of[id].partitions,
			})
		}
		return list
	}

	v := &wire.ShareGroupStatePartitionMetadataValue{InitializingTopics: rows(s.initializing), InitializedTopics: rows(s.initialized)}
	for _, id := range slices.SortedFunc(maps.Keys(s.deleting), compareIDs) {
		v.DeletingTopics = append(v.DeletingTopics, wire.ShareGroupStatePartitionMetadataValueTopicInfo{TopicId: id, TopicName: s.deleting[id]})
	}
	return v
}

// applyShareGroup applies a share group record. Compaction can leave any subset of a group's records, so each must be
// valid on its own.
func (s *state) applyShareGroup(key, value []byte) error {
	decoded, err := wire.DecodeGroupRecordKey(key)
	if err != nil {
		return fmt.Errorf("%w: key of a share group: %w", errBadRecord, err)
	}

	var record wire.Record
	if value != nil {
		if record, _, err = wire.DecodeGroupRecordValue(decoded.RecordType(), bytes.Clone(value)); err != nil {
			return fmt.Errorf("%w: record %d of a share group: %w", errBadRecord, decoded.RecordType(), err)
		}
	}

	// A nil value is a tombstone, which must not create the group. A member's records are converted to those of a consumer group,
	// whose state a share group reuses.
	switch k := decoded.(type) {
	case *wire.ShareGroupMetadataKey:
		s.applyShareEpoch(k.GroupId, record)
	case *wire.ShareGroupTargetAssignmentMetadataKey:
		if c := s.shareGroup(k.GroupId, record != nil); c != nil {
			c.targetEpoch, c.targetMs = 0, 0
			if record, ok := record.(*wire.ShareGroupTargetAssignmentMetadataValue); ok {
				c.targetEpoch, c.targetMs = record.AssignmentEpoch, record.AssignmentTimestamp
			}
		}
	case *wire.ShareGroupStatePartitionMetadataKey:
		if c := s.shareGroup(k.GroupId, record != nil); c != nil {
			c.share = newSharedTopics()
			if record, ok := record.(*wire.ShareGroupStatePartitionMetadataValue); ok {
				c.share = sharedTopicsOf(record)
			}
		}
	case *wire.ShareGroupMemberMetadataKey:
		if c := s.shareGroup(k.GroupId, record != nil); c != nil {
			var meta *wire.ConsumerGroupMemberMetadataValue
			if record, ok := record.(*wire.ShareGroupMemberMetadataValue); ok {
				meta = &wire.ConsumerGroupMemberMetadataValue{
					RackId: record.RackId, ClientId: record.ClientId, ClientHost: record.ClientHost, SubscribedTopicNames: record.SubscribedTopicNames,
				}
			}
			c.setMeta(k.MemberId, meta)
		}
	case *wire.ShareGroupTargetAssignmentMemberKey:
		if c := s.shareGroup(k.GroupId, record != nil); c != nil {
			var target *wire.ConsumerGroupTargetAssignmentMemberValue
			if record, ok := record.(*wire.ShareGroupTargetAssignmentMemberValue); ok {
				target = &wire.ConsumerGroupTargetAssignmentMemberValue{}
				for _, t := range record.TopicPartitions {
					target.TopicPartitions = append(target.TopicPartitions, wire.ConsumerGroupTargetAssignmentMemberValueTopicPartition(t))
				}
			}
			c.setTarget(k.MemberId, target)
		}
	case *wire.ShareGroupCurrentMemberAssignmentKey:
		if c := s.shareGroup(k.GroupId, record != nil); c != nil {
			var current *wire.ConsumerGroupCurrentMemberAssignmentValue
			if record, ok := record.(*wire.ShareGroupCurrentMemberAssignmentValue); ok {
				current = &wire.ConsumerGroupCurrentMemberAssignmentValue{
					MemberEpoch: record.MemberEpoch, PreviousMemberEpoch: record.PreviousMemberEpoch, State: record.State,
				}
				for _, t := range record.AssignedPartitions {
					current.AssignedPartitions = append(current.AssignedPartitions,
						wire.ConsumerGroupCurrentMemberAssignmentValueTopicPartitions{TopicId: t.TopicId, Partitions: t.Partitions})
				}
			}
			c.setCurrent(k.MemberId, current)
		}
	}
	return nil
}

// shareGroup returns the share group, creating it if create is set. Otherwise it returns nil for a missing group.
func (s *state) shareGroup(id string, create bool) *consumerState {
	stored := s.groups[id]
	switch {
	case stored != nil && stored.consumer != nil && stored.consumer.share != nil:
		return stored.consumer
	case !create:
		return nil
	}

	stored = s.ensure(id)
	stored.dropStreams()
	stored.exists = true
	stored.consumer = newShareState(id, s.topics)
	return stored.consumer
}

func newShareState(id string, index topicIndex) *consumerState {
	c := newConsumerState(id, index)
	c.share = newSharedTopics()
	return c
}

// applyShareEpoch applies a ShareGroupMetadata record, whose tombstone deletes the group.
func (s *state) applyShareEpoch(id string, v wire.Record) {
	if v, ok := v.(*wire.ShareGroupMetadataValue); ok {
		c := s.shareGroup(id, true)
		c.epoch, c.topicsHash = v.Epoch, v.MetadataHash
		return
	}

	if stored := s.groups[id]; stored != nil && stored.consumer != nil && stored.consumer.share != nil {
		stored.consumer.forgetTopics()
		stored.consumer = nil
		stored.exists = stored.meta != nil || len(stored.offsets) > 0
		s.forgetIfEmpty(id, stored)
	}
}
