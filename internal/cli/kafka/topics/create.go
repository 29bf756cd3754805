package topics

import (
	"math"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func (t *topicsTool) createTopic() error {
	topic, err := t.newTopic()
	if err != nil {
		return err
	}

	err = t.Client.CreateTopic(topic)
	if java.HasCode(err, wire.TopicAlreadyExists) && t.set.Has(t.ifNotExists) {
		return nil
	}
	if err != nil {
		return err
	}

	t.Env.Outln("Created topic " + topic.Topic + ".")
	return nil
}

// newTopic validates the options of --create and returns the topic for the request. It may print a warning about the name.
func (t *topicsTool) newTopic() (kmsg.CreateTopicsRequestTopic, error) {
	topic := kmsg.NewCreateTopicsRequestTopic()
	name, err := t.set.Value(t.topic)
	if err != nil {
		return topic, err
	}
	topic.Topic = name
	topic.NumPartitions, topic.ReplicationFactor = -1, -1 // left to the cluster's defaults or the assignment

	partitions, replication, err := t.sizes()
	if err != nil {
		return topic, err
	}
	assignment, err := t.replicaAssignment()
	if err != nil {
		return topic, err
	}
	if topic.Configs, err = t.configs(); err != nil {
		return topic, err
	}

	if strings.ContainsAny(name, "._") {
		t.Env.Outln("WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could " +
			"collide. To avoid issues it is best to use either, but not both.")
	}

	if t.set.Has(t.replicationFactor) {
		if replication < 1 || replication > math.MaxInt16 {
			return topic, java.IllegalArgument("The replication factor must be between 1 and 32767 inclusive")
		}
		topic.ReplicationFactor = int16(replication)
	}
	if t.set.Has(t.partitions) {
		if partitions < 1 {
			return topic, java.IllegalArgument("The partitions must be greater than 0")
		}
		topic.NumPartitions = partitions
	}

	if name == "" {
		return topic, &java.Exception{
			Class: java.ErrorsPackage + "InvalidTopicException", Text: "The given topic name '' cannot be represented in a request.",
		}
	}

	for i, replicas := range assignment {
		ra := kmsg.NewCreateTopicsRequestTopicReplicaAssignment()
		ra.Partition, ra.Replicas = int32(i), replicas
		topic.ReplicaAssignment = append(topic.ReplicaAssignment, ra)
	}
	return topic, nil
}

// sizes returns the values of --partitions and --replication-factor. An absent one is 0.
func (t *topicsTool) sizes() (partitions, replication int32, err error) {
	if t.set.Has(t.partitions) {
		n, err := t.set.Number(t.partitions)
		if err != nil {
			return 0, 0, err
		}
		partitions = int32(n)
	}
	if t.set.Has(t.replicationFactor) {
		n, err := t.set.Number(t.replicationFactor)
		if err != nil {
			return 0, 0, err
		}
		replication = int32(n)
	}
	return partitions, replication, nil
}

func (t *topicsTool) replicaAssignment() ([][]int32, error) {
	text, err := t.set.Value(t.assignment)
	if err != nil || text == "" {
		return nil, err
	}
	return parseAssignment(text)
}

// configs parses the --config options. Values of known configs are validated here; unknown configs are left to the
// broker.
func (t *topicsTool) configs() ([]kmsg.CreateTopicsRequestTopicConfig, error) {
	var configs []kmsg.CreateTopicsRequestTopicConfig
	for _, pair := range t.set.All(t.config) {
		key, value, ok := strings.Cut(pair, "=")
		key, value = strings.TrimSpace(key), strings.TrimSpace(value)
		if !ok || value == "" || strings.Contains(value, "=") {
			return nil, java.IllegalArgument("requirement failed: Invalid topic config: all configs to be added must be in the format \"key=val\".")
		}

		if def, known := config.Topic(key); known {
			if _, err := def.Parse(value); err != nil {
				return nil, connection.ConfigError(err.Error())
			}
		}

		c := kmsg.NewCreateTopicsRequestTopicConfig()
		c.Name, c.Value = key, kmsg.StringPtr(value)
		configs = append(configs, c)
	}
	return configs, nil
}
