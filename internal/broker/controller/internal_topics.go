package controller

import (
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// AutoTopic returns the CreateTopics entry for an automatically created topic. Internal topics use their coordinator's
// settings, and other topics use the cluster defaults.
func AutoTopic(name string, static *config.Static) wire.CreateTopicsRequestCreatableTopic {
	// A count of -1 selects the controller's default.
	topic := wire.CreateTopicsRequestCreatableTopic{Name: name, NumPartitions: -1, ReplicationFactor: -1}
	switch name {
	case metadata.OffsetsTopic:
		topic.NumPartitions = int32(static.Int("offsets.topic.num.partitions"))
		topic.ReplicationFactor = int16(static.Int("offsets.topic.replication.factor"))
		topic.Configs = topicConfigs(
			"compression.type", "producer",
			"cleanup.policy", "compact",
			"segment.bytes", static.String("offsets.topic.segment.bytes"))
	case metadata.TransactionTopic:
		topic.NumPartitions = int32(static.Int("transaction.state.log.num.partitions"))
		topic.ReplicationFactor = int16(static.Int("transaction.state.log.replication.factor"))
		topic.Configs = topicConfigs(
			"unclean.leader.election.enable", "false",
			"compression.type", "uncompressed",
			"cleanup.policy", "compact",
			"min.insync.replicas", static.String("transaction.state.log.min.isr"),
			"segment.bytes", static.String("transaction.state.log.segment.bytes"))
	case metadata.ShareStateTopic:
		topic.NumPartitions = int32(static.Int("share.coordinator.state.topic.num.partitions"))
		topic.ReplicationFactor = int16(static.Int("share.coordinator.state.topic.replication.factor"))
		topic.Configs = topicConfigs(
			"cleanup.policy", "delete",
			"compression.type", "producer",
			"segment.bytes", static.String("share.coordinator.state.topic.segment.bytes"),
			"min.insync.replicas", static.String("share.coordinator.state.topic.min.isr"),
			"retention.ms", "-1")
	default:
		// This broker's own defaults override the controller's.
		if static.IsSet("num.partitions") {
			topic.NumPartitions = int32(static.Int("num.partitions"))
		}
		if static.IsSet("default.replication.factor") {
			topic.ReplicationFactor = int16(static.Int("default.replication.factor"))
		}
	}
	return topic
}

// topicConfigs converts alternating keys and values to the configs of a CreateTopics entry.
func topicConfigs(pairs ...string) []wire.CreateTopicsRequestCreatableTopicConfig {
	var configs []wire.CreateTopicsRequestCreatableTopicConfig
	for i := 0; i < len(pairs); i += 2 {
		configs = append(configs, wire.CreateTopicsRequestCreatableTopicConfig{Name: pairs[i], Value: &pairs[i+1]})
	}
	return configs
}
