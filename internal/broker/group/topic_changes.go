package group

import (
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// deletedTopic is a topic whose offsets are to be deleted.
type deletedTopic struct {
	name string
	id   wire.UUID
	// replaced is set if a new topic has the same name. In that case, offsets without a topic ID are kept.
	replaced bool
}

// TopicDeleted deletes the offsets of a topic from all groups that this broker coordinates. Call it only after the
// topic's deletion is committed. It does not block; a partition that is still loading processes the deletion
// afterwards.
func (c *Coordinator) TopicDeleted(name string, id wire.UUID) {
	topic := deletedTopic{name: name, id: id}
	for _, p := range c.partitions.All() {
		todo := &p.Machine.deleted
		todo.add(topic)
		p.Shard.Submit(p.Machine.Decision(nil, p.Machine.deleteTopics), func(err error) {
			// A partition that is loading keeps the entry, and Loaded processes it.
			if !errors.Is(err, shard.ErrLoading) {
				todo.drop([]deletedTopic{topic})
			}
		})
	}
}

// deletedTopics are the deleted topics that a partition has not processed yet.
type deletedTopics struct {
	mu   sync.Mutex
	list []deletedTopic
}

// maxDeletedTopics limits the list. Offsets of topics that do not fit are left to expire.
const maxDeletedTopics = 100_000

func (d *deletedTopics) add(topic deletedTopic) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.list) < maxDeletedTopics {
		d.list = append(d.list, topic)
	}
}

func (d *deletedTopics) all() []deletedTopic {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.list)
}

func (d *deletedTopics) drop(topics []deletedTopic) {
	gone := make(map[deletedTopic]bool, len(topics))
	for _, topic := range topics {
		gone[topic] = true
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	d.list = slices.DeleteFunc(d.list, func(topic deletedTopic) bool { return gone[topic] })
}

// findReplacedTopics searches the loaded offsets for topics that were deleted and recreated while their groups had no
// coordinator. Offsets of unknown topics are left to expire, because this broker's metadata may be stale.
func (m *machine) findReplacedTopics() {
	found, topics := map[deletedTopic]bool{}, m.topics()
	for _, stored := range m.state.groups {
		if stored.consumer != nil && stored.consumer.share != nil {
			for id, t := range stored.consumer.share.initialized {
				if topic, exists := topics.TopicByName(t.name); exists && topic.ID != id {
					found[deletedTopic{name: t.name, id: id, replaced: true}] = true
				}
			}
		}

		for name, partitions := range stored.offsets {
			topic, exists := topics.TopicByName(name)
			if !exists {
				continue
			}
			for _, c := range partitions {
				if !sameTopic(c.topicID, topic.ID) {
					found[deletedTopic{name: name, id: c.topicID, replaced: true}] = true
				}
			}
		}
	}

	for topic := range found {
		m.deleted.add(topic)
	}
}

// deleteTopics writes tombstones for the offsets of deleted topics, one batch at a
// time.
func (m *machine) deleteTopics(op *shard.Operation) {
	topics := m.deleted.all()
	if len(topics) == 0 {
		return
	}

	batch := tombstones{op: op, bytes: batchOverheadBytes, limit: m.maxBytes()}
	for id, stored := range m.state.groups {
		for i := range topics {
			deleteTopic(id, stored, &topics[i], &batch)
		}
		if stored.consumer != nil && stored.consumer.share != nil {
			// The share coordinators clean up deleted topics independently.
			if next, changed := stored.consumer.share.without(topics); changed {
				batch.add(sharedTopicsRecord(id, next))
			}
		}
		if batch.full {
			break
		}
	}

	// The topics stay in the list until a pass has written all their tombstones.
	full := batch.full
	op.Then(func(err error) {
		switch {
		case err != nil: // retried with the next topic, or by the next coordinator
		case full:
			m.Submit(nil, m.deleteTopics)
		default:
			m.deleted.drop(topics)
		}
	})
}

// deleteTopic adds the tombstones of one group. Offsets without a topic ID are deleted too;
// those of a new topic with the same name are kept.
func deleteTopic(groupID string, stored *groupState, topic *deletedTopic, batch *tombstones) {
	for partition, c := range stored.offsets[topic.name] {
		gone := c.topicID == topic.id || (c.topicID.IsZero() && !topic.replaced)
		if gone && !batch.offset(groupID, topic.name, partition) {
			return
		}
	}

	for partition, list := range stored.pending[topic.name] {
		for i := range list {
			if list[i].topicID == topic.id && !batch.offset(groupID, topic.name, partition) {
				return
			}
		}
	}
}

// TopicsChanged notifies the coordinator of a new metadata image. Groups that subscribe to a created, deleted or
// expanded topic get a new target assignment. It does not block.
func (c *Coordinator) TopicsChanged(delta *metadata.Delta) {
	var names []string
	for _, t := range slices.Concat(delta.CreatedTopics, delta.DeletedTopics) {
		names = append(names, t.Name)
	}
	for _, changed := range delta.ChangedTopics {
		if changed.Old.PartitionCount() != changed.New.PartitionCount() {
			names = append(names, changed.New.Name)
		}
	}

	if len(names) > 0 {
		c.topicsChanged(delta.To.Offset(), names)
	}
}

func (c *Coordinator) topicsChanged(version int64, names []string) {
	for _, p := range c.partitions.All() {
		p.Submit(func(*shard.Operation) { p.Machine.topicsChanged(version, names) }, nil)
	}
}

// topicsChanged bumps the epochs of the groups that subscribe to the topics, using one operation per group to keep batches
// small. Regular expressions are resolved again on a later heartbeat.
func (m *machine) topicsChanged(version int64, names []string) {
	m.topicsVersion = max(m.topicsVersion, version)
	groups := map[string]struct{}{}
	for _, name := range names {
		maps.Copy(groups, m.state.topics[name])
	}

	for _, id := range slices.Sorted(maps.Keys(groups)) {
		m.Submit(nil, func(op *shard.Operation) {
			if g := m.modernGroup(id); g != nil {
				g.topicsChanged(op)
			}
		})
	}
}
