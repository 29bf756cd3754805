package group

import (
	"hash/fnv"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// topicIndex maps each topic to the consumer, share and streams groups that subscribe to it.
type topicIndex map[string]map[string]struct{}

// countSubscriptions adds delta to the subscription count of each topic and updates the index.
func (c *consumerState) countSubscriptions(topics []string, delta int) {
	for _, topic := range topics {
		c.subscriptions[topic] += delta
		groups := c.index[topic]
		switch {
		case c.subscriptions[topic] <= 0:
			delete(c.subscriptions, topic)
			delete(groups, c.id)
			if len(groups) == 0 {
				delete(c.index, topic)
			}
		case groups == nil:
			c.index[topic] = map[string]struct{}{c.id: {}}
		default:
			groups[c.id] = struct{}{}
		}
	}
}

// forgetTopics removes a deleted group from the index. Entries may remain if compaction left records of its members.
func (c *consumerState) forgetTopics() {
	for topic := range c.subscriptions {
		c.countSubscriptions([]string{topic}, -c.subscriptions[topic])
	}
}

// setRegex stores the topics that match a regular expression. A nil value removes it.
func (c *consumerState) setRegex(regex string, v *wire.ConsumerGroupRegularExpressionValue) {
	if old := c.regexes[regex]; old != nil {
		c.countSubscriptions(old.Topics, -1)
		delete(c.regexes, regex)
	}
	if v != nil {
		c.countSubscriptions(v.Topics, 1)
		if c.regexes == nil {
			c.regexes = map[string]*wire.ConsumerGroupRegularExpressionValue{}
		}
		c.regexes[regex] = v
	}
}

// subscribedTopicNames returns the topics to which the group subscribes after the change, sorted.
func (c *groupChange) subscribedTopicNames() []string {
	// The stored counts must not be modified, so they are copied before the first change.
	counts, copied := c.subscriptions, false
	add := func(topics []string, delta int) {
		if len(topics) == 0 {
			return
		}
		if !copied {
			counts, copied = maps.Clone(counts), true
		}
		for _, topic := range topics {
			counts[topic] += delta
		}
	}

	for id, mem := range c.members {
		old := c.consumerGroup.members[id]
		if old != nil && mem != nil && sameSubscription(old.meta, mem.meta) {
			continue
		}
		if old != nil {
			add(old.meta.SubscribedTopicNames, -1)
		}
		if mem != nil {
			add(mem.meta.SubscribedTopicNames, 1)
		}
	}

	for regex, v := range c.regexes {
		if old := c.consumerGroup.regexes[regex]; old != nil {
			add(old.Topics, -1)
		}
		if v != nil {
			add(v.Topics, 1)
		}
	}

	names := make([]string, 0, len(counts))
	for name, n := range counts {
		if n > 0 {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// hash returns a hash of the IDs, partition counts and racks of the subscribed topics.
func (c *groupChange) hash() int64 {
	if c.streams != nil {
		c.streams.topology.configure(c.topics) // updates the hash if the topics have changed
		return c.streams.topology.hash
	}
	names := c.subscribedTopicNames()
	if len(names) == 0 {
		return 0
	}

	digest := fnv.New64a()
	for _, name := range names {
		if topic, ok := c.topics.TopicByName(name); ok {
			_, _ = digest.Write(wire.AppendInt32(topic.ID[:], topic.Partitions))
			// A zero byte ends each rack, and a one each partition, so that moving a rack between partitions changes the hash.
			for _, racks := range c.topics.Racks(topic.ID) {
				for _, rack := range racks {
					_, _ = digest.Write([]byte(rack + "\x00"))
				}
				_, _ = digest.Write([]byte{1})
			}
		}
	}
	return int64(digest.Sum64())
}

// fits reports whether the group's target assignment would still fit into one batch if this member joined.
func (c *groupChange) fits(id string) bool {
	// Upper bounds for the parts of a target assignment record, besides the group ID and the member ID.
	const (
		perMember    = recordOverheadBytes + 2 + 2 + 2 + 2 + 5 + 1 // record type, two ID lengths, version, topic count, tags
		perTopic     = 16 + 5 + 1                                  // topic ID, partition count, tags
		perPartition = 4
	)

	members, partitions, topics := c.count()+1, 0, 0
	for name := range c.subscriptions {
		if topic, ok := c.topics.TopicByName(name); ok {
			partitions += int(topic.Partitions)
			topics++
		}
	}

	// A topic has an entry in the record of each member that gets one of its partitions.
	topicEntries := min(partitions, members*topics)
	bytes := members*(perMember+len(c.id)) + c.idBytes + len(id) + topicEntries*perTopic + partitions*perPartition
	return bytes <= shard.MaxBatchBytes/2 // leave space for replaced members and for other records
}
