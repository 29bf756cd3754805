package group

import (
	"bytes"
	"fmt"

	"github.com/brolga-io/brolga/internal/wire"
)

// consumerState is the replicated state of a group with the consumer protocol (KIP-848) or of a share
// group. Only replay changes it.
type consumerState struct {
	id string
	// epoch rises when members, subscriptions or topics change. targetEpoch is the epoch for which
	// the members' targets were computed.
	epoch, targetEpoch int32
	// topicsHash tells whether subscribed topics have changed while nobody coordinated the group.
	topicsHash int64
	targetMs   int64 // when the targets were computed
	members    map[string]*consumerMember
	regexes    map[string]*wire.ConsumerGroupRegularExpressionValue // nil if there have been none
	// share is set if this is a share group (KIP-932). Its members have their target as soon as they
	// hear of it, because several may have the same partition.
	share *sharedTopics

	// What follows is derived from the members.

	// holders has the members of the partitions that may still be read by somebody.
	holders map[topicPartition]*consumerMember
	static  map[string]string // member ids by instance id; nil if there have been none
	classic int               // members that speak the classic protocol
	idBytes int               // of all members' ids
	wanted  map[string]int    // how many members and regular expressions want a topic
	index   topicIndex        // of all groups
}

// consumerMember is the replicated state of one member. Replay replaces what it points to.
type consumerMember struct {
	id      string
	meta    *wire.ConsumerGroupMemberMetadataValue
	target  assignment
	current memberAssignment
}

// memberState is how far a member has reached its target assignment (Kafka's MemberState, whose
// numbers are stored).
type memberState int8

const (
	// memberStable: it has its target assignment.
	memberStable memberState = iota
	// unrevoked: it still has to give up partitions.
	unrevoked
	// unreleased: it waits for partitions that other members still have.
	unreleased
)

// memberAssignment is what a member has.
type memberAssignment struct {
	epoch, previousEpoch int32
	state                memberState
	partitions           assignment
	revoking             assignment // what it has to give up, no longer in partitions
}

// Member epochs with a meaning of their own.
const (
	joinEpoch  = 0
	leaveEpoch = -1
	// awayEpoch is that of a static member that has left and may come back.
	awayEpoch = -2
)

func newConsumerState(id string, index topicIndex) *consumerState {
	return &consumerState{
		id: id, wanted: map[string]int{}, index: index,
		members: map[string]*consumerMember{}, holders: map[topicPartition]*consumerMember{},
	}
}

// speaksClassic reports whether the member speaks the classic protocol.
func (mem *consumerMember) speaksClassic() bool { return mem.meta.ClassicMemberMetadata != nil }

// applyConsumerGroup applies a record of a consumer group. Compaction may have left any of a
// group's records, so each has to make sense without the others.
func (s *state) applyConsumerGroup(key, value []byte) error {
	decoded, err := wire.DecodeGroupRecordKey(key)
	if err != nil {
		return fmt.Errorf("%w: key of a consumer group: %w", errBadRecord, err)
	}
	var v wire.Record
	if value != nil {
		if v, _, err = wire.DecodeGroupRecordValue(decoded.RecordType(), bytes.Clone(value)); err != nil {
			return fmt.Errorf("%w: record %d of a consumer group: %w", errBadRecord, decoded.RecordType(), err)
		}
	}
	switch k := decoded.(type) {
	case *wire.ConsumerGroupMetadataKey:
		s.applyConsumerEpoch(k.GroupId, v)
	case *wire.ConsumerGroupTargetAssignmentMetadataKey:
		if c := s.consumer(k.GroupId, v != nil); c != nil {
			c.targetEpoch, c.targetMs = 0, 0
			if v, ok := v.(*wire.ConsumerGroupTargetAssignmentMetadataValue); ok {
				c.targetEpoch, c.targetMs = v.AssignmentEpoch, v.AssignmentTimestamp
			}
		}
	case *wire.ConsumerGroupRegularExpressionKey:
		if c := s.consumer(k.GroupId, v != nil); c != nil {
			v, _ := v.(*wire.ConsumerGroupRegularExpressionValue)
			c.setRegex(k.RegularExpression, v)
		}
	case *wire.ConsumerGroupMemberMetadataKey:
		if c := s.consumer(k.GroupId, v != nil); c != nil {
			v, _ := v.(*wire.ConsumerGroupMemberMetadataValue)
			c.setMeta(k.MemberId, v)
		}
	case *wire.ConsumerGroupTargetAssignmentMemberKey:
		if c := s.consumer(k.GroupId, v != nil); c != nil {
			v, _ := v.(*wire.ConsumerGroupTargetAssignmentMemberValue)
			c.setTarget(k.MemberId, v)
		}
	case *wire.ConsumerGroupCurrentMemberAssignmentKey:
		if c := s.consumer(k.GroupId, v != nil); c != nil {
			v, _ := v.(*wire.ConsumerGroupCurrentMemberAssignmentValue)
			c.setCurrent(k.MemberId, v)
		}
	}
	return nil // the partition metadata of releases before 4.1 are in the hash now
}

// consumer returns the consumer group, nil if there is none and create is false.
func (s *state) consumer(id string, create bool) *consumerState {
	gs := s.groups[id]
	switch {
	case gs != nil && gs.consumer != nil && gs.consumer.share == nil:
		return gs.consumer
	case !create:
		return nil
	}
	gs = s.ensure(id)
	gs.exists, gs.consumer = true, newConsumerState(id, s.topics)
	return gs.consumer
}

// applyConsumerEpoch applies the record that a consumer group has as long as it exists.
func (s *state) applyConsumerEpoch(id string, v wire.Record) {
	if v, ok := v.(*wire.ConsumerGroupMetadataValue); ok {
		c := s.consumer(id, true)
		c.epoch, c.topicsHash = v.Epoch, v.MetadataHash
		return
	}
	if gs := s.groups[id]; gs != nil && gs.consumer != nil && gs.consumer.share == nil {
		gs.consumer.forgetTopics()
		// Offsets stay if the group changes its type; a deletion has deleted them before.
		gs.consumer, gs.exists = nil, gs.meta != nil || len(gs.offsets) > 0
		s.forgetIfEmpty(id, gs)
	}
}

// member returns the member and creates it if it is not known yet.
func (c *consumerState) member(id string) *consumerMember {
	mem := c.members[id]
	if mem == nil {
		mem = &consumerMember{id: id, meta: new(wire.ConsumerGroupMemberMetadataValue)}
		c.members[id] = mem
		c.idBytes += len(id)
	}
	return mem
}

// setMeta stores who a member is and what it wants; nil removes it.
func (c *consumerState) setMeta(id string, v *wire.ConsumerGroupMemberMetadataValue) {
	old := c.members[id]
	if old != nil {
		c.want(old.meta.SubscribedTopicNames, -1)
		if old.speaksClassic() {
			c.classic--
		}
		if i := old.meta.InstanceId; i != nil && c.static[*i] == id {
			delete(c.static, *i)
		}
	}
	if v == nil {
		if old != nil {
			c.hold(old)
			delete(c.members, id)
			c.idBytes -= len(id)
		}
		return
	}
	c.want(v.SubscribedTopicNames, 1)
	mem := c.member(id)
	mem.meta = v
	if mem.speaksClassic() {
		c.classic++
	}
	if v.InstanceId != nil {
		if c.static == nil {
			c.static = map[string]string{}
		}
		c.static[*v.InstanceId] = id
	}
}

func (c *consumerState) setTarget(id string, v *wire.ConsumerGroupTargetAssignmentMemberValue) {
	if v != nil {
		c.member(id).target = targetOf(v)
	} else if mem := c.members[id]; mem != nil {
		mem.target = nil
	}
}

func (c *consumerState) setCurrent(id string, v *wire.ConsumerGroupCurrentMemberAssignmentValue) {
	if v != nil {
		mem, next := c.member(id), currentOf(v)
		c.hold(mem, next.partitions, next.revoking)
		mem.current = next
	} else if mem := c.members[id]; mem != nil {
		c.hold(mem)
		mem.current = memberAssignment{}
	}
}

// hold makes the member the holder of these partitions only.
func (c *consumerState) hold(mem *consumerMember, lists ...assignment) {
	if c.share != nil {
		return
	}
	for _, old := range [...]assignment{mem.current.partitions, mem.current.revoking} {
		for _, p := range old {
			if c.holders[p.topicPartition] == mem {
				delete(c.holders, p.topicPartition)
			}
		}
	}
	for _, list := range lists {
		for _, p := range list {
			c.holders[p.topicPartition] = mem
		}
	}
}

// findHolders finds the holders again after a load: on the way there the log may have shown a
// partition with its new holder before the old one gave it up (KAFKA-19862).
func (c *consumerState) findHolders() {
	clear(c.holders)
	for _, mem := range c.members {
		c.hold(mem, mem.current.partitions, mem.current.revoking)
	}
}
