package console

import (
	"slices"

	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/jsontype"
)

// Topics returns the topics that the user may describe, sorted by name.
func (cl *Client) Topics() ([]*clusterinfo.Topic, error) {
	return invoke(cl, target{route: "listTopics"}, func(c *operation) (all []*clusterinfo.Topic, _ error) {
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
func (cl *Client) Topic(name string) (view.Topic, error) {
	return invoke(cl, target{route: "getTopic"}, func(c *operation) (view.Topic, error) {
		e, err := cl.k.LoadEnds(c, name)
		if err != nil {
			return view.Topic{}, err
		}
		t, err := cl.k.Meta.Newest.Load().Topic(name)
		if err != nil {
			return view.Topic{}, err
		}
		v := view.Topic{TopicRow: topicRow(t, e, nil, nil), ID: topicID(t.ID)}
		for p := range t.Partitions {
			v.PartitionList = append(v.PartitionList, partitionView(t, int32(p), e, nil))
		}
		return v, nil
	})
}

// TopicConfigs returns the effective configs of a topic.
func (cl *Client) TopicConfigs(topic string) (view.ConfigList, error) {
	return invoke(cl, target{route: "getTopicConfigs", topic: topic}, func(c *operation) (view.ConfigList, error) {
		return c.topicConfigs(topic)
	})
}

// CreateTopic creates a topic, and waits briefly for its leaders.
func (cl *Client) CreateTopic(in view.NewTopic) (jsontype.Done, error) {
	return invoke(cl, target{route: "createTopic", topic: in.Name}, func(c *operation) (jsontype.Done, error) { return c.createTopic(in) })
}

// ChangeTopicConfigs sets and removes configs of a topic atomically.
func (cl *Client) ChangeTopicConfigs(topic string, in view.ConfigChange) (jsontype.Done, error) {
	return invoke(cl, target{route: "changeTopicConfigs", topic: topic}, func(c *operation) (jsontype.Done, error) {
		return c.changeTopicConfigs(topic, in)
	})
}

// AddPartitions increases the partition count of a topic to total.
func (cl *Client) AddPartitions(topic string, total int) (jsontype.Done, error) {
	return invoke(cl, target{route: "addPartitions", topic: topic}, func(c *operation) (jsontype.Done, error) {
		return c.addPartitions(topic, view.AddPartitions{Total: total})
	})
}

// DeleteRecords advances the log start offsets of a topic. Partitions can fail individually.
func (cl *Client) DeleteRecords(topic string, in view.DeleteRecords) (view.DeletedRecords, error) {
	return invoke(cl, target{route: "deleteRecords", topic: topic}, func(c *operation) (view.DeletedRecords, error) {
		return c.deleteRecords(topic, in)
	})
}

// DeleteTopics deletes topics, which can fail individually. If ifExists is set, missing ones are left out.
func (cl *Client) DeleteTopics(names []string, ifExists bool) (view.BulkResult, error) {
	return invoke(cl, target{route: "bulkTopics"}, func(c *operation) (view.BulkResult, error) {
		m, err := cl.k.LoadTopics(c, names...)
		if err != nil {
			return view.BulkResult{}, err
		}
		return c.deleteTopics(slices.DeleteFunc(slices.Clone(names), func(name string) bool { return ifExists && m.Topics[name] == nil }))
	})
}
