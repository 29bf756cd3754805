package manage

import (
	"slices"

	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/jsontype"
)

// Topics returns the topics that the user may describe, sorted by name.
func (cl *Client) Topics() ([]*clusterinfo.Topic, error) {
	return invoke(cl, Target{Name: "listTopics"}, func(c *Operation) (all []*clusterinfo.Topic, _ error) {
		m, err := cl.k.LoadTopics(c)
		if err != nil {
			return nil, err
		}
		for _, name := range m.Names {
			all = append(all, m.Topics[name])
		}
		return all, nil
	})
}

// Topic returns a topic with the replicas and offsets of its partitions. Rates, sizes and groups are not set.
func (cl *Client) Topic(name string) (Topic, error) {
	return invoke(cl, Target{Name: "getTopic"}, func(c *Operation) (Topic, error) {
		e, err := cl.k.LoadEnds(c, name)
		if err != nil {
			return Topic{}, err
		}
		t, err := cl.k.Meta.Newest.Load().Topic(name)
		if err != nil {
			return Topic{}, err
		}
		v := Topic{TopicRow: NewTopicRow(t, e, nil, nil), ID: TopicID(t.ID)}
		for p := range t.Partitions {
			v.PartitionList = append(v.PartitionList, NewPartition(t, int32(p), e, nil))
		}
		return v, nil
	})
}

// TopicConfigs returns the effective configs of a topic.
func (cl *Client) TopicConfigs(topic string) (ConfigList, error) {
	return invoke(cl, Target{Name: "getTopicConfigs", topic: topic}, func(c *Operation) (ConfigList, error) {
		return c.TopicConfigs(topic)
	})
}

// CreateTopic creates a topic, and waits briefly for its leaders.
func (cl *Client) CreateTopic(in NewTopic) (jsontype.Done, error) {
	return invoke(cl, Target{Name: "createTopic", topic: in.Name}, func(c *Operation) (jsontype.Done, error) { return c.CreateTopic(in) })
}

// ChangeTopicConfigs sets and removes configs of a topic atomically.
func (cl *Client) ChangeTopicConfigs(topic string, in ConfigChange) (jsontype.Done, error) {
	return invoke(cl, Target{Name: "changeTopicConfigs", topic: topic}, func(c *Operation) (jsontype.Done, error) {
		return c.ChangeTopicConfigs(topic, in)
	})
}

// AddPartitions increases the partition count of a topic to total.
func (cl *Client) AddPartitions(topic string, total int) (jsontype.Done, error) {
	return invoke(cl, Target{Name: "addPartitions", topic: topic}, func(c *Operation) (jsontype.Done, error) {
		return c.AddPartitions(topic, AddPartitions{Total: total})
	})
}

// DeleteRecords advances the log start offsets of a topic. Partitions can fail individually.
func (cl *Client) DeleteRecords(topic string, in DeleteRecords) (DeletedRecords, error) {
	return invoke(cl, Target{Name: "deleteRecords", topic: topic}, func(c *Operation) (DeletedRecords, error) {
		return c.DeleteRecords(topic, in)
	})
}

// DeleteTopics deletes topics, which can fail individually. If ifExists is set, missing ones are left out.
func (cl *Client) DeleteTopics(names []string, ifExists bool) (BulkResult, error) {
	return invoke(cl, Target{Name: "bulkTopics"}, func(c *Operation) (BulkResult, error) {
		m, err := cl.k.LoadTopics(c, names...)
		if err != nil {
			return BulkResult{}, err
		}
		return c.DeleteTopics(slices.DeleteFunc(slices.Clone(names), func(name string) bool { return ifExists && m.Topics[name] == nil }))
	})
}
