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
func (e *Editor) removeTopic(r *wire.RemoveTopicRecord) error {
	t := e.next.TopicByID(r.TopicId)
	if t == nil {
		return fmt.Errorf("%w: unknown topic ID %v", ErrMismatch, r.TopicId)
	}

	e.touchTopic(t.ID, t).removed = true
	e.next.partitions -= t.PartitionCount()
	treeRemove(&e.next.topicsByName, e.owner, t.Name)
	treeRemove(&e.next.topicsByID, e.owner, t.ID)

	e.removeRemoteLogs(t.ID)
	e.removeMirrorTopic(t)
	if treeRemove(&e.next.restored, e.owner, t.ID) {
		touch(&e.touched.restored, t.ID)
	}

	resource := Resource{TopicResource, t.Name}
	e.next.configBytes -= resource.ConfigBytes(e.next.Config(TopicResource, t.Name))
	if treeRemove(&e.next.configs, e.owner, resource) {
		touch(&e.touched.configs, resource)
	}
	return nil
}

// setPartition replaces a partition, or adds the one that follows the topic's last.
func (e *Editor) setPartition(r *wire.PartitionRecord) error {
	t := e.next.TopicByID(r.TopicId)
	if t == nil {
		return fmt.Errorf("%w: unknown topic ID %v", ErrMismatch, r.TopicId)
	}
	count := t.PartitionCount()
	if r.PartitionId < 0 || int(r.PartitionId) > count {
		return fmt.Errorf("%w: invalid partition %d for topic %s, which has %d partitions", ErrMismatch, r.PartitionId, t.Name, count)
	}

	part, place, err := fromRecord(r)
	if err != nil {
		return fmt.Errorf("%w: partition %d of %s: %v", ErrMismatch, r.PartitionId, t.Name, err)
	}

	if int(r.PartitionId) == count {
		e.next.partitions++
	}
	e.storePartition(t, r.PartitionId, part, place)
	return nil
}

func (e *Editor) changePartition(r *wire.PartitionChangeRecord) error {
	t := e.next.TopicByID(r.TopicId)
	if t == nil {
		return fmt.Errorf("%w: unknown topic ID %v", ErrMismatch, r.TopicId)
	}
	old := t.Partition(r.PartitionId)
	if old == nil {
		return fmt.Errorf("%w: %s has no partition %d", ErrMismatch, t.Name, r.PartitionId)
	}

	part, place, err := old.merge(r)
	if err != nil {
		return fmt.Errorf("%w: partition %d of %s: %v", ErrMismatch, r.PartitionId, t.Name, err)
	}

	e.storePartition(t, r.PartitionId, part, place)
	return nil
}

// storePartition sets partition p of t, which must be the topic as it is in the next image. It replaces part.Placement with the shared
// copy of place.
func (e *Editor) storePartition(t *Topic, p int32, part Partition, place Placement) {
	e.touchTopic(t.ID, t).partition(p)
	if own := t.own(e.owner); own != t {
		t = own
		e.storeTopic(t)
	}

	part.Placement = e.intern.intern(&place)
	t.setPartition(e.owner, p, part)
}

// clearELR clears the eligible leader replicas of one topic or of all topics. They were chosen under a different
// min.insync.replicas, and may lack records that are acknowledged under the new value. Partitions with an empty ISR
// keep their ELR, because they cannot acknowledge records. Kafka clears these too, which leaves such a partition
// without any eligible leader.
func (e *Editor) clearELR(r *wire.ClearElrRecord) error {
	if r.TopicName == "" {
		for t := range e.next.Topics() {
			e.clearTopicELR(t)
		}
		return nil
	}

	t := e.next.TopicByName(r.TopicName)
	if t == nil {
		return fmt.Errorf("%w: unknown topic %s", ErrMismatch, r.TopicName)
	}
	e.clearTopicELR(t)
	return nil
}

func (e *Editor) clearTopicELR(t *Topic) {
	for p, part := range t.Partitions() {
		if len(part.ISR) == 0 || (len(part.ELR) == 0 && len(part.LastKnownELR) == 0) {
			continue
		}

		next, place := *part, *part.Placement
		next.PartitionEpoch++
		place.ELR, place.LastKnownELR = nil, nil
		// t may be out of date, because storePartition replaces a topic that the Editor does not own with a copy.
		e.storePartition(e.next.TopicByID(t.ID), p, next, place)
	}
}
