package group

import (
	"bytes"
	"fmt"
	"hash/fnv"

	"github.com/brolga-io/brolga/internal/broker/group/topology"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// streamsState is the part of a streams group's replicated state that consumer groups do not have.
type streamsState struct {
	topology *streamsTopology // never nil
	// validatedEpoch is the topology epoch if all topics were ready at the last group epoch, and -1 otherwise.
	validatedEpoch int32
	// configs holds the settings that the last group epoch was bumped with. A change requires a new assignment.
	configs []assignmentConfig
}

type assignmentConfig = wire.StreamsGroupMetadataValueLastAssignmentConfig

// streamsTopology is a group's topology, with the soft state that is valid for as long as the topology is.
type streamsTopology struct {
	*topology.Topology
	byKey map[wire.UUID]*topology.Subtopology // see subtopologyKey
	// stored is false for the placeholder of a group whose topology record has not been replayed.
	stored bool

	// configured caches the result of configure for the image with this version. hash covers the topics that it used.
	configured    *topology.Configured
	version, hash int64
	// description is the processor graph that a member has sent, or nil. descriptionFailed is set if it was too large.
	description       *wire.StreamsGroupDescribeResponseTopologyDescription
	descriptionFailed bool
}

// newStreamsTopology indexes a topology. For nil it returns an empty placeholder.
func newStreamsTopology(v *wire.StreamsGroupTopologyValue) *streamsTopology {
	t := &streamsTopology{stored: v != nil, byKey: map[wire.UUID]*topology.Subtopology{}}
	if v == nil {
		v = new(wire.StreamsGroupTopologyValue)
	}
	t.Topology = topology.New(v)
	for i := range t.Subtopologies {
		t.byKey[subtopologyKey(t.Subtopologies[i].SubtopologyId)] = &t.Subtopologies[i]
	}
	return t
}

// configure applies the topology to the topics. The result is cached until one of the topology's topics changes.
func (t *streamsTopology) configure(topics Topics) *topology.Configured {
	version := topics.Version()
	if t.configured != nil && t.version == version {
		return t.configured
	}

	// Most images do not change the topology's topics, and hashing them is cheaper than configuring it again.
	h := fnv.New64a()
	for _, name := range t.Topics {
		topic, _ := topics.TopicByName(name)
		_, _ = h.Write(wire.AppendInt32(topic.ID[:], topic.Partitions))
	}
	if hash := int64(h.Sum64()); t.configured == nil || hash != t.hash {
		t.hash = hash
		t.configured = t.Configure(func(name string) int32 {
			topic, _ := topics.TopicByName(name)
			return topic.Partitions
		})
	}
	t.version = version
	return t.configured
}

func newStreamsState(id string, index topicIndex) *consumerState {
	c := newConsumerState(id, index)
	c.streams = &streamsState{topology: newStreamsTopology(nil), validatedEpoch: -1}
	return c
}

// applyStreamsGroup applies a streams group record. Compaction can leave any subset of a group's records, so each must be
// valid on its own.
func (s *state) applyStreamsGroup(key, value []byte) error {
	decoded, err := wire.DecodeGroupRecordKey(key)
	if err != nil {
		return fmt.Errorf("%w: key of a streams group: %w", errBadRecord, err)
	}

	var record wire.Record
	if value != nil {
		if record, _, err = wire.DecodeGroupRecordValue(decoded.RecordType(), bytes.Clone(value)); err != nil {
			return fmt.Errorf("%w: record %d of a streams group: %w", errBadRecord, decoded.RecordType(), err)
		}
	}

	// A nil value is a tombstone. It must not create the group, and makes the type assertions below yield nil.
	switch k := decoded.(type) {
	case *wire.StreamsGroupMetadataKey:
		record, _ := record.(*wire.StreamsGroupMetadataValue)
		s.applyStreamsEpoch(k.GroupId, record)
	case *wire.StreamsGroupTopologyKey:
		if c := s.streamsGroup(k.GroupId, record != nil); c != nil {
			record, _ := record.(*wire.StreamsGroupTopologyValue)
			// A streams group subscribes to the topics of its topology. Its members have no subscriptions.
			c.forgetTopics()
			c.streams.topology = newStreamsTopology(record)
			c.countSubscriptions(c.streams.topology.Topics, 1)
		}
	case *wire.StreamsGroupTargetAssignmentMetadataKey:
		if c := s.streamsGroup(k.GroupId, record != nil); c != nil {
			c.targetEpoch, c.targetMs = 0, 0
			if record, ok := record.(*wire.StreamsGroupTargetAssignmentMetadataValue); ok {
				c.targetEpoch, c.targetMs = record.AssignmentEpoch, record.AssignmentTimestamp
			}
		}
	case *wire.StreamsGroupMemberMetadataKey:
		if c := s.streamsGroup(k.GroupId, record != nil); c != nil {
			record, _ := record.(*wire.StreamsGroupMemberMetadataValue)
			c.setMeta(k.MemberId, commonMeta(record))
			if record != nil {
				c.members[k.MemberId].streams = record
			}
		}
	case *wire.StreamsGroupTargetAssignmentMemberKey:
		if record, ok := record.(*wire.StreamsGroupTargetAssignmentMemberValue); ok {
			s.streamsGroup(k.GroupId, true).member(k.MemberId).target = tasksOf(record.ActiveTasks, record.StandbyTasks, record.WarmupTasks)
		} else if c := s.streamsGroup(k.GroupId, false); c != nil {
			c.setTarget(k.MemberId, nil)
		}
	case *wire.StreamsGroupCurrentMemberAssignmentKey:
		if record, ok := record.(*wire.StreamsGroupCurrentMemberAssignmentValue); ok {
			c := s.streamsGroup(k.GroupId, true)
			mem, next := c.member(k.MemberId), currentTasksOf(record)
			c.setOwned(mem, next.partitions, next.revoking)
			mem.current = next
		} else if c := s.streamsGroup(k.GroupId, false); c != nil {
			c.setCurrent(k.MemberId, nil)
		}
	}
	return nil
}

// streamsGroup returns the streams group, creating it if create is set. Otherwise it returns nil for a missing group.
func (s *state) streamsGroup(id string, create bool) *consumerState {
	stored := s.groups[id]
	switch {
	case stored != nil && stored.consumer != nil && stored.consumer.streams != nil:
		return stored.consumer
	case !create:
		return nil
	}

	stored = s.ensure(id)
	c := newStreamsState(id, s.topics)
	stored.exists, stored.consumer = true, c
	c.targetEpoch = 1 // Kafka stores no target assignment epoch before the first assignment
	return c
}

// applyStreamsEpoch applies a StreamsGroupMetadata record, whose tombstone deletes the group.
func (s *state) applyStreamsEpoch(id string, v *wire.StreamsGroupMetadataValue) {
	if v != nil {
		c := s.streamsGroup(id, true)
		c.epoch, c.topicsHash = v.Epoch, v.MetadataHash
		c.streams.validatedEpoch, c.streams.configs = v.ValidatedTopologyEpoch, v.LastAssignmentConfigs
		return
	}

	if stored := s.groups[id]; stored != nil && stored.dropStreams() {
		// Offsets are preserved when the group changes its type. DeleteGroups deletes them before this record.
		stored.exists = stored.meta != nil || len(stored.offsets) > 0
		s.forgetIfEmpty(id, stored)
	}
}

// dropStreams removes the group's streams state and reports whether it had any. Records of other group types also call
// it, because releases without streams groups reused the ID of an imported streams group without writing tombstones.
func (gs *groupState) dropStreams() bool {
	if gs.consumer == nil || gs.consumer.streams == nil {
		return false
	}
	gs.consumer.forgetTopics()
	gs.consumer = nil
	return true
}

// commonMeta returns the fields that a streams group member has in common with a consumer group member.
func commonMeta(v *wire.StreamsGroupMemberMetadataValue) *wire.ConsumerGroupMemberMetadataValue {
	if v == nil {
		return nil
	}
	return &wire.ConsumerGroupMemberMetadataValue{
		InstanceId: v.InstanceId, RackId: v.RackId, ClientId: v.ClientId, ClientHost: v.ClientHost, RebalanceTimeoutMs: v.RebalanceTimeoutMs,
	}
}
