package group

import (
	"bytes"
	"fmt"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// consumerState is the replicated state of a consumer group (KIP-848), a share group or a streams
// group. Only replay changes it.
type consumerState struct {
	id string
	// epoch is the group epoch, which is bumped when members, subscriptions or topics change. targetEpoch is the group
	// epoch for which the target assignment was computed.
	epoch, targetEpoch int32
	// topicsHash is used to detect changes to the subscribed topics while the group had no coordinator.
	topicsHash int64
	targetMs   int64 // when the target assignment was computed
	members    map[string]*consumerMember
	regexes    map[string]*wire.ConsumerGroupRegularExpressionValue // allocated on first use
	// share is set if this is a share group (KIP-932). Its members adopt their target assignment immediately, because
	// partitions can be shared.
	share *sharedTopics
	// streams is set if this is a streams group (KIP-1071). Its assignments hold tasks; see streams_tasks.go.
	streams *streamsState

	// The remaining fields are derived from the members.

	// owners maps each assigned or not yet revoked partition to its owner.
	owners        map[topicPartition]*consumerMember
	static        map[string]string // member IDs by instance ID; allocated on first use
	classic       int               // number of members that use the classic protocol
	idBytes       int               // total length of all member IDs
	subscriptions map[string]int    // number of members and regular expressions that subscribe to each topic
	index         topicIndex        // shared by all groups
}

// consumerMember is the replicated state of one member. Replay replaces the values of its fields and never modifies
// them in place.
type consumerMember struct {
	id      string
	meta    *wire.ConsumerGroupMemberMetadataValue
	streams *wire.StreamsGroupMemberMetadataValue // set in a streams group, where meta is derived from it
	target  assignment
	current memberAssignment
}

// memberState is a member's reconciliation state. The values are stored and match Kafka's MemberState.
type memberState int8

const (
	// memberStable means that the member has its target assignment.
	memberStable memberState = iota
	// unrevoked means that the member still has to revoke partitions.
	unrevoked
	// unreleased means that the member is waiting for other members to revoke partitions.
	unreleased
)

// memberAssignment is a member's current assignment.
type memberAssignment struct {
	epoch, previousEpoch int32
	state                memberState
	partitions           assignment
	revoking             assignment // pending revocation; not included in partitions
}

// Special member epochs in heartbeat requests.
const (
	joinEpoch  = 0
	leaveEpoch = -1
	// staticLeaveEpoch is the epoch of a static member that has left temporarily.
	staticLeaveEpoch = -2
)

func newConsumerState(id string, index topicIndex) *consumerState {
	return &consumerState{
		id: id, subscriptions: map[string]int{}, index: index,
		members: map[string]*consumerMember{}, owners: map[topicPartition]*consumerMember{},
	}
}

// isConsumerGroup reports whether this is neither a share group nor a streams group.
func (c *consumerState) isConsumerGroup() bool { return c.share == nil && c.streams == nil }

// usesClassic reports whether the member uses the classic protocol.
func (mem *consumerMember) usesClassic() bool { return mem.meta.ClassicMemberMetadata != nil }

// applyConsumerGroup applies a consumer group record. Compaction can leave any subset of a group's records, so each
// must be valid on its own.
func (s *state) applyConsumerGroup(key, value []byte) error {
	decoded, err := wire.DecodeGroupRecordKey(key)
	if err != nil {
		return fmt.Errorf("%w: key of a consumer group: %w", errBadRecord, err)
	}

	var record wire.Record
	if value != nil {
		if record, _, err = wire.DecodeGroupRecordValue(decoded.RecordType(), bytes.Clone(value)); err != nil {
			return fmt.Errorf("%w: record %d of a consumer group: %w", errBadRecord, decoded.RecordType(), err)
		}
	}

	// A nil value is a tombstone. It must not create the group, and makes the type assertions below yield nil.
	switch k := decoded.(type) {
	case *wire.ConsumerGroupMetadataKey:
		s.applyConsumerEpoch(k.GroupId, record)
	case *wire.ConsumerGroupTargetAssignmentMetadataKey:
		if c := s.consumer(k.GroupId, record != nil); c != nil {
			c.targetEpoch, c.targetMs = 0, 0
			if record, ok := record.(*wire.ConsumerGroupTargetAssignmentMetadataValue); ok {
				c.targetEpoch, c.targetMs = record.AssignmentEpoch, record.AssignmentTimestamp
			}
		}
	case *wire.ConsumerGroupRegularExpressionKey:
		if c := s.consumer(k.GroupId, record != nil); c != nil {
			record, _ := record.(*wire.ConsumerGroupRegularExpressionValue)
			c.setRegex(k.RegularExpression, record)
		}
	case *wire.ConsumerGroupMemberMetadataKey:
		if c := s.consumer(k.GroupId, record != nil); c != nil {
			record, _ := record.(*wire.ConsumerGroupMemberMetadataValue)
			c.setMeta(k.MemberId, record)
		}
	case *wire.ConsumerGroupTargetAssignmentMemberKey:
		if c := s.consumer(k.GroupId, record != nil); c != nil {
			record, _ := record.(*wire.ConsumerGroupTargetAssignmentMemberValue)
			c.setTarget(k.MemberId, record)
		}
	case *wire.ConsumerGroupCurrentMemberAssignmentKey:
		if c := s.consumer(k.GroupId, record != nil); c != nil {
			record, _ := record.(*wire.ConsumerGroupCurrentMemberAssignmentValue)
			c.setCurrent(k.MemberId, record)
		}
	}
	return nil // other records, such as the partition metadata of Kafka before 4.1, are obsolete
}

// consumer returns the consumer group, creating it if create is set. Otherwise it returns nil for a missing group.
func (s *state) consumer(id string, create bool) *consumerState {
	stored := s.groups[id]
	switch {
	case stored != nil && stored.consumer != nil && stored.consumer.isConsumerGroup():
		return stored.consumer
	case !create:
		return nil
	}

	stored = s.ensure(id)
	stored.dropStreams()
	stored.exists = true
	stored.consumer = newConsumerState(id, s.topics)
	return stored.consumer
}

// applyConsumerEpoch applies a ConsumerGroupMetadata record, whose tombstone deletes the group.
func (s *state) applyConsumerEpoch(id string, v wire.Record) {
	if v, ok := v.(*wire.ConsumerGroupMetadataValue); ok {
		c := s.consumer(id, true)
		c.epoch, c.topicsHash = v.Epoch, v.MetadataHash
		return
	}

	if stored := s.groups[id]; stored != nil && stored.consumer != nil && stored.consumer.isConsumerGroup() {
		stored.consumer.forgetTopics()
		// Offsets are preserved when the group changes its type. DeleteGroups deletes them before this record.
		stored.consumer = nil
		stored.exists = stored.meta != nil || len(stored.offsets) > 0
		s.forgetIfEmpty(id, stored)
	}
}

// member returns the member and creates it if it is not known yet.
func (c *consumerState) member(id string) *consumerMember {
	mem := c.members[id]
	if mem == nil {
		mem = &consumerMember{id: id, meta: new(wire.ConsumerGroupMemberMetadataValue)}
		if c.streams != nil {
			mem.streams = new(wire.StreamsGroupMemberMetadataValue)
		}
		c.members[id] = mem
		c.idBytes += len(id)
	}
	return mem
}

// setMeta stores a member's metadata and subscription. A nil value removes the member.
func (c *consumerState) setMeta(id string, meta *wire.ConsumerGroupMemberMetadataValue) {
	old := c.members[id]
	if old != nil {
		c.countSubscriptions(old.meta.SubscribedTopicNames, -1)
		if old.usesClassic() {
			c.classic--
		}
		// The instance ID may already belong to the member's replacement.
		if i := old.meta.InstanceId; i != nil && c.static[*i] == id {
			delete(c.static, *i)
		}
	}

	if meta == nil {
		if old != nil {
			c.setOwned(old) // with no lists, this releases its partitions
			delete(c.members, id)
			c.idBytes -= len(id)
		}
		return
	}

	c.countSubscriptions(meta.SubscribedTopicNames, 1)
	mem := c.member(id)
	mem.meta = meta
	if mem.usesClassic() {
		c.classic++
	}
	if meta.InstanceId != nil {
		if c.static == nil {
			c.static = map[string]string{}
		}
		c.static[*meta.InstanceId] = id
	}
}

// setTarget stores a member's target assignment. A nil value clears it.
func (c *consumerState) setTarget(id string, v *wire.ConsumerGroupTargetAssignmentMemberValue) {
	if v != nil {
		c.member(id).target = targetOf(v)
	} else if mem := c.members[id]; mem != nil {
		mem.target = nil
	}
}

// setCurrent stores a member's current assignment and updates the owners. A nil value clears it.
func (c *consumerState) setCurrent(id string, v *wire.ConsumerGroupCurrentMemberAssignmentValue) {
	if v != nil {
		mem, next := c.member(id), currentOf(v)
		c.setOwned(mem, next.partitions, next.revoking)
		mem.current = next
	} else if mem := c.members[id]; mem != nil {
		c.setOwned(mem)
		mem.current = memberAssignment{}
	}
}

// setOwned makes the member the owner of exactly these partitions. It must be called before mem.current is replaced. The
// partitions of a share group and the standby tasks of a streams group have no owners.
func (c *consumerState) setOwned(mem *consumerMember, lists ...assignment) {
	if c.share != nil {
		return
	}

	for _, old := range [...]assignment{mem.current.partitions, mem.current.revoking} {
		for _, p := range old {
			if c.owners[p.topicPartition] == mem {
				delete(c.owners, p.topicPartition)
			}
		}
	}

	for _, list := range lists {
		for _, p := range list {
			if c.streams == nil || p.role() == activeTask { // a standby task can have several owners
				c.owners[p.topicPartition] = mem
			}
		}
	}
}

// findOwners rebuilds owners after a load. A compacted log may assign a partition to its new owner before the old
// owner revokes it (KAFKA-19862).
func (c *consumerState) findOwners() {
	clear(c.owners)
	for _, mem := range c.members {
		c.setOwned(mem, mem.current.partitions, mem.current.revoking)
	}
}
