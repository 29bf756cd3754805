//go:build integration

package differential

import (
	"github.com/brolga-io/brolga/internal/model/wire"
)

func (c *call) newTopicName() string {
	if c.topic != "" {
		return c.topicName()
	}
	return c.prefix + mostly(c, pick(c, "c", "a", "b", "d.e", "d_e"), "no spaces")
}

func createTopics(c *call) wire.Request {
	c.useVersion(wire.APIKeyCreateTopics)
	topics := some(c, func() wire.CreateTopicsRequestCreatableTopic {
		topic := wire.CreateTopicsRequestCreatableTopic{
			Name:              c.newTopicName(),
			NumPartitions:     mostly(c, pick[int32](c, 2, 1, 3), -1, 0, -2),
			ReplicationFactor: mostly[int16](c, 1, -1, 0, 2),
		}
		if c.rarely() {
			topic.NumPartitions = pick[int32](c, -1, -1, 1)
			topic.ReplicationFactor = -1
			topic.Assignments = some(c, func() wire.CreateTopicsRequestCreatableReplicaAssignment {
				return wire.CreateTopicsRequestCreatableReplicaAssignment{PartitionIndex: c.partition(), BrokerIds: c.brokerIDs()}
			})
		}
		for range pick(c, 0, 0, 1, 2) {
			name, value := c.config(topicConfigs)
			topic.Configs = append(topic.Configs, wire.CreateTopicsRequestCreatableTopicConfig{Name: name, Value: value})
		}
		return topic
	})
	return &wire.CreateTopicsRequest{Topics: topics, TimeoutMs: timeoutMs, ValidateOnly: c.rarely()}
}

func (c *call) brokerIDs() []int32 {
	return pick(c, []int32{1}, []int32{1}, []int32{2}, []int32{1, 1}, nil)
}

func deleteTopics(c *call) wire.Request {
	c.useVersion(wire.APIKeyDeleteTopics)
	req := &wire.DeleteTopicsRequest{TopicNames: some(c, c.topicName), TimeoutMs: timeoutMs}
	for _, name := range req.TopicNames {
		byName := wire.DeleteTopicsRequestDeleteTopicState{Name: &name}
		byID := wire.DeleteTopicsRequestDeleteTopicState{TopicId: c.topicID(name)}
		byBoth := wire.DeleteTopicsRequestDeleteTopicState{Name: &name, TopicId: byID.TopicId}
		req.Topics = append(req.Topics, mostly(c, pick(c, byName, byID), byBoth, wire.DeleteTopicsRequestDeleteTopicState{}))
	}
	return req
}

func createPartitions(c *call) wire.Request {
	c.useVersion(wire.APIKeyCreatePartitions)
	topics := some(c, func() wire.CreatePartitionsRequestCreatePartitionsTopic {
		topic := wire.CreatePartitionsRequestCreatePartitionsTopic{Name: c.topicName(), Count: mostly(c, pick[int32](c, 3, 4, 2), 0, -1)}
		if c.rarely() {
			topic.Assignments = some(c, func() wire.CreatePartitionsRequestCreatePartitionsAssignment {
				return wire.CreatePartitionsRequestCreatePartitionsAssignment{BrokerIds: c.brokerIDs()}
			})
		}
		return topic
	})
	return &wire.CreatePartitionsRequest{Topics: topics, TimeoutMs: timeoutMs, ValidateOnly: c.rarely()}
}

func metadata(c *call) wire.Request {
	c.useVersion(wire.APIKeyMetadata)
	topics := some(c, func() wire.MetadataRequestTopic {
		name := c.topicName()
		if c.oneIn(5) && c.version >= 12 {
			return wire.MetadataRequestTopic{TopicId: c.topicID(name)}
		}
		return wire.MetadataRequestTopic{Name: new(mostly(c, name, c.prefix+"no spaces"))}
	})
	if len(topics) == 0 { // all topics would include the internal ones, which each broker creates when it first needs them
		topics = []wire.MetadataRequestTopic{{Name: new(c.topicName())}}
	}
	return &wire.MetadataRequest{
		Topics: topics, AllowAutoTopicCreation: c.rarely(),
		IncludeClusterAuthorizedOperations: c.oneIn(2), IncludeTopicAuthorizedOperations: c.oneIn(2),
	}
}

func describeTopicPartitions(c *call) wire.Request {
	c.useVersion(wire.APIKeyDescribeTopicPartitions)
	req := &wire.DescribeTopicPartitionsRequest{ResponsePartitionLimit: mostly(c, pick[int32](c, 100, 1, 2, 3), 0, -1)}
	for _, name := range pick(c, []string{"a", "b", "c"}, []string{"b", "a"}, []string{"b"}) {
		req.Topics = append(req.Topics, wire.DescribeTopicPartitionsRequestTopicRequest{Name: c.prefix + name})
	}
	if c.oneIn(3) {
		req.Cursor = &wire.DescribeTopicPartitionsRequestCursor{TopicName: c.topicName(), PartitionIndex: c.partition()}
	}
	return req
}

func electLeaders(c *call) wire.Request {
	c.useVersion(wire.APIKeyElectLeaders)
	partitions := []wire.ElectLeadersRequestTopicPartitions{{Topic: c.topicName(), Partitions: c.partitions()}}
	return &wire.ElectLeadersRequest{ElectionType: pick[int8](c, 0, 1), TopicPartitions: partitions, TimeoutMs: timeoutMs}
}

func alterPartitionReassignments(c *call) wire.Request {
	c.useVersion(wire.APIKeyAlterPartitionReassignments)
	partitions := []wire.AlterPartitionReassignmentsRequestReassignablePartition{{PartitionIndex: c.partition(), Replicas: c.brokerIDs()}}
	topics := []wire.AlterPartitionReassignmentsRequestReassignableTopic{{Name: c.topicName(), Partitions: partitions}}
	return &wire.AlterPartitionReassignmentsRequest{Topics: topics, AllowReplicationFactorChange: !c.oneIn(3), TimeoutMs: timeoutMs}
}

// configChoices are the values of a config, both valid and invalid. None makes a broker act in the background, as a short retention would.
type configChoices struct {
	name   string
	values []string
}

var topicConfigs = []configChoices{
	{"retention.ms", []string{"86400000", "-1", " 86400000 ", "-2", "1e9", "99999999999999999999"}},
	{"cleanup.policy", []string{"compact", "delete", "compact,delete", " delete , compact", "Compact", "delete,delete", "", ","}},
	{"compression.type", []string{"gzip", "zstd", "uncompressed", "producer", "none", "GZIP"}},
	{"max.message.bytes", []string{"200", "0", "-1", "2147483648"}},
	{"message.timestamp.type", []string{"LogAppendTime", "CreateTime", "logappendtime"}},
	{"message.timestamp.before.max.ms", []string{"1000", "-1"}},
	{"min.insync.replicas", []string{"2", "1", "0"}},
	{"min.cleanable.dirty.ratio", []string{"0.25", "1", "1.5", ".5", "5e-1"}},
	{"min.compaction.lag.ms", []string{"86400000", "-1"}},
	{"max.compaction.lag.ms", []string{"43200000", "0"}},
	{"segment.bytes", []string{"1048576", "1048575"}},
	{"preallocate", []string{"false", "FALSE", "no"}},
	{"compression.gzip.level", []string{"9", "-1", "0", "10"}},
	{"leader.replication.throttled.replicas", []string{"0:1", "*", "0:1,1:1", "0", "", "*,0:1"}},
	{"local.retention.ms", []string{"-2", "1000000000000", "-3"}},
	{"remote.storage.enable", []string{"false", "true"}},
	{"no.such.config", []string{"1"}},
}

var groupConfigs = []configChoices{
	{"share.auto.offset.reset", []string{"earliest", "latest", "by_duration:PT2H", "by_duration:-PT1H", "none", "EARLIEST"}},
	{"share.isolation.level", []string{"read_committed", "read_uncommitted", "x"}},
	{"share.delivery.count.limit", []string{"2", "1", "100"}},
	{"share.renew.acknowledge.enable", []string{"false", "true"}},
	{"share.record.lock.duration.ms", []string{"900000", "1"}},
	{"share.partition.max.record.locks", []string{"100", "1"}},
	{"consumer.heartbeat.interval.ms", []string{"6000", "1", "x"}},
	{"consumer.session.timeout.ms", []string{"800000", "1"}},
	{"streams.num.standby.replicas", []string{"1", "3", "-1"}},
	{"no.such.config", []string{"1"}},
}

func (c *call) config(table []configChoices) (name string, value *string) {
	config := pick(c, table...)
	return config.name, mostly(c, new(pick(c, config.values[0], pick(c, config.values...))), nil)
}

const (
	topicResource = 2
	groupResource = 32
)

func (c *call) configResource() (resourceType int8, name string, table []configChoices) {
	if c.group != "" || (c.topic == "" && c.oneIn(3)) {
		return groupResource, c.groupID(), groupConfigs
	}
	return topicResource, c.topicName(), topicConfigs
}

func alterConfigs(c *call) wire.Request {
	c.useVersion(wire.APIKeyAlterConfigs)
	resources := some(c, func() wire.AlterConfigsRequestAlterConfigsResource {
		resourceType, name, table := c.configResource()
		configs := some(c, func() wire.AlterConfigsRequestAlterableConfig {
			key, value := c.config(table)
			return wire.AlterConfigsRequestAlterableConfig{Name: key, Value: value}
		})
		return wire.AlterConfigsRequestAlterConfigsResource{ResourceType: resourceType, ResourceName: name, Configs: configs}
	})
	return &wire.AlterConfigsRequest{Resources: resources, ValidateOnly: c.rarely()}
}

func incrementalAlterConfigs(c *call) wire.Request {
	c.useVersion(wire.APIKeyIncrementalAlterConfigs)
	resources := some(c, func() wire.IncrementalAlterConfigsRequestAlterConfigsResource {
		resourceType, name, table := c.configResource()
		configs := some(c, func() wire.IncrementalAlterConfigsRequestAlterableConfig {
			const set, remove, add, subtract = 0, 1, 2, 3
			operation := pick[int8](c, set, set, set, set, remove, add, subtract)
			if operation >= add && resourceType == topicResource && !c.oneIn(8) {
				table = topicConfigs[1:2]
			}
			key, value := c.config(table)
			return wire.IncrementalAlterConfigsRequestAlterableConfig{Name: key, ConfigOperation: operation, Value: value}
		})
		return wire.IncrementalAlterConfigsRequestAlterConfigsResource{ResourceType: resourceType, ResourceName: name, Configs: configs}
	})
	return &wire.IncrementalAlterConfigsRequest{Resources: resources, ValidateOnly: c.rarely()}
}

func describeConfigs(c *call) wire.Request {
	c.useVersion(wire.APIKeyDescribeConfigs)
	resources := some(c, func() wire.DescribeConfigsRequestDescribeConfigsResource {
		resourceType, name, table := c.configResource()
		resource := wire.DescribeConfigsRequestDescribeConfigsResource{ResourceType: resourceType, ResourceName: name}
		if c.oneIn(2) {
			resource.ConfigurationKeys = some(c, func() string { return pick(c, table...).name })
		}
		return resource
	})
	return &wire.DescribeConfigsRequest{Resources: resources, IncludeSynonyms: !c.oneIn(2)}
}

func listConfigResources(c *call) wire.Request {
	c.useVersion(wire.APIKeyListConfigResources)
	return &wire.ListConfigResourcesRequest{ResourceTypes: []int8{mostly[int8](c, groupResource, 1, 4)}}
}
