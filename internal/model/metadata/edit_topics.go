package metadata

import (
	"fmt"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func (e *Editor) addTopic(r *wire.TopicRecord) error {
	if t := e.next.TopicByName(r.Name); t != nil {
		return fmt.Errorf("%w: topic %s already exists with ID %v", ErrMismatch, r.Name, t.ID)
	}
	if t := e.next.TopicByID(r.TopicId); t != nil {
		return fmt.Errorf("%w: topic ID %v is already used by topic %s", ErrMismatch, r.TopicId, t.Name)
	}

	e.touchTopic(r.TopicId, nil)
	e.storeTopic(&Topic{Name: r.Name, ID: r.TopicId, owner: e.owner})
	return nil
}

// storeTopic adds or replaces a topic in both indexes.
func (e *Editor) storeTopic(t *Topic) {
	treeSet(&e.next.topicsByName, e.owner, t.Name, t)
	treeSet(&e.next.topicsByID, e.owner, t.ID, t)
}

// removeTopic removes a topic with its configs, manifest pointers, and mirror and restore state, so that a recreated topic starts
// without any.
func (e *Editor) removeTopic(record *wire.RemoveTopicRecord) error {
	topic := e.next.TopicByID(record.TopicId)
	if topic == nil {
		return fmt.Errorf("%w: unknown topic ID %v", ErrMismatch, record.TopicId)
	}

	e.touchTopic(topic.ID, topic).removed = true
	e.next.partitions -= topic.PartitionCount()
	treeRemove(&e.next.topicsByName, e.owner, topic.Name)
	treeRemove(&e.next.topicsByID, e.owner, topic.ID)

	e.removeRemoteLogs(topic.ID)
	e.removeMirrorTopic(topic)
	if treeRemove(&e.next.restored, e.owner, topic.ID) {
		touch(&e.touched.restored, topic.ID)
	}

	resource := Resource{TopicResource, topic.Name}
	e.next.configBytes -= resource.ConfigBytes(e.next.Config(TopicResource, topic.Name))
	if treeRemove(&e.next.configs, e.owner, resource) {
		touch(&e.touched.configs, resource)
	}
	return nil
}

// setPartition replaces a partition, or adds the one that follows the topic's last.
func (e *Editor) setPartition(record *wire.PartitionRecord) error {
	topic := e.next.TopicByID(record.TopicId)
	if topic == nil {
		return fmt.Errorf("%w: unknown topic ID %v", ErrMismatch, record.TopicId)
	}
	count := topic.PartitionCount()
	if record.PartitionId < 0 || int(record.PartitionId) > count {
		return fmt.Errorf("%w: invalid partition %d for topic %s, which has %d partitions", ErrMismatch, record.PartitionId, topic.Name, count)
	}

	part, placement, err := partitionFromRecord(record)
	if err != nil {
		return fmt.Errorf("%w: partition %d of %s: %v", ErrMismatch, record.PartitionId, topic.Name, err)
	}

	if int(record.PartitionId) == count {
		e.next.partitions++
	}
	e.storePartition(topic, record.PartitionId, part, placement)
	return nil
}

func (e *Editor) changePartition(record *wire.PartitionChangeRecord) error {
	topic := e.next.TopicByID(record.TopicId)
	if topic == nil {
		return fmt.Errorf("%w: unknown topic ID %v", ErrMismatch, record.TopicId)
	}
	old := topic.Partition(record.PartitionId)
	if old == nil {
		return fmt.Errorf("%w: %s has no partition %d", ErrMismatch, topic.Name, record.PartitionId)
	}

	part, placement, err := old.merge(record)
	if err != nil {
		return fmt.Errorf("%w: partition %d of %s: %v", ErrMismatch, record.PartitionId, topic.Name, err)
	}

	e.storePartition(topic, record.PartitionId, part, placement)
	return nil
}

// storePartition sets partition p of t, which must be the topic as it is in the next image. It replaces part.Placement with the shared
// copy of placement.
func (e *Editor) storePartition(t *Topic, p int32, part Partition, placement Placement) {
	e.touchTopic(t.ID, t).touchPartition(p)
	if own := t.own(e.owner); own != t {
		t = own
		e.storeTopic(t)
	}

	part.Placement = e.placements.intern(&placement)
	t.setPartition(e.owner, p, part)
}

// clearELR clears the eligible leader replicas of one topic or of all topics. They were chosen under a different
// min.insync.replicas, and may lack records that are acknowledged under the new value. Partitions with an empty ISR
// keep their ELR, because they cannot acknowledge records. Kafka clears these too, which leaves such a partition
// without any eligible leader.
func (e *Editor) clearELR(record *wire.ClearElrRecord) error {
	if record.TopicName == "" {
		for t := range e.next.Topics() {
			e.clearTopicELR(t)
		}
		return nil
	}

	t := e.next.TopicByName(record.TopicName)
	if t == nil {
		return fmt.Errorf("%w: unknown topic %s", ErrMismatch, record.TopicName)
	}
	e.clearTopicELR(t)
	return nil
}

func (e *Editor) clearTopicELR(t *Topic) {
	for p, part := range t.Partitions() {
		if len(part.ISR) == 0 || (len(part.ELR) == 0 && len(part.LastKnownELR) == 0) {
			continue
		}

		next, placement := *part, *part.Placement
		next.PartitionEpoch++
		placement.ELR, placement.LastKnownELR = nil, nil
		// t may be out of date, because storePartition replaces a topic that the Editor does not own with a copy.
		e.storePartition(e.next.TopicByID(t.ID), p, next, placement)
	}
}
