package node

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// deadLetters implements share.DeadLetterWriter (KIP-1191). It creates dead-letter topics and produces to their leaders with this broker's
// identity, for which CLUSTER_ACTION suffices.
type deadLetters struct{ b *brokerPart }

// Write implements share.DeadLetterWriter.
func (d deadLetters) Write(name, source string, sourcePartition int32, batch []byte) error {
	image := d.b.Image()
	topic := image.TopicByName(name)
	if topic == nil {
		return cmp.Or(d.create(image, name, source), error(wire.LeaderNotAvailable)) // a new topic will have a leader shortly
	}

	partition := sourcePartition % int32(topic.PartitionCount()) // as in Kafka, this preserves the order within a source partition
	switch code := d.produce(topic, partition, batch); {
	case code == wire.None:
		return nil
	case code == wire.PolicyViolation: // the leader's metadata has a mirror topic
		return errAwaitsMirror
	case code.Retriable(), code == wire.InvalidTimestamp:
		return code
	default:
		return share.Refusal("Its leader refuses the letters: " + code.Error())
	}
}

// produce appends a batch, and waits until it is committed. After an error, it may still have been written.
func (d deadLetters) produce(topic *metadata.Topic, partition int32, batch []byte) wire.ErrorCode {
	leader := topic.Partition(partition).Leader
	switch leader {
	case metadata.NoLeader:
		return wire.LeaderNotAvailable
	case d.b.cfg.NodeID(): // a single node may be unable to reach its advertised address, or to log in there
		return d.b.api.Append(topic.ID, partition, batch, shareRequestTimeout)
	}

	req := &wire.ProduceRequest{
		Acks:      -1,
		TimeoutMs: int32(shareRequestTimeout.Milliseconds()),
		TopicData: []wire.ProduceRequestTopicProduceData{{
			Name: topic.Name, TopicId: topic.ID, PartitionData: []wire.ProduceRequestPartitionProduceData{{Index: partition, Records: batch}},
		}},
	}
	resp := new(wire.ProduceResponse)
	if err := d.b.shareSender.send(leader, "dead letters", fmt.Sprint(topic.Name, "-", partition), req, resp); err != nil {
		return wire.NetworkException
	}

	if len(resp.Responses) != 1 || len(resp.Responses[0].PartitionResponses) != 1 {
		return wire.UnknownServerError
	}
	return resp.Responses[0].PartitionResponses[0].ErrorCode
}

// create creates a missing dead-letter topic for the records of source, which may be unknown.
func (d deadLetters) create(image *metadata.Image, name, source string) error {
	// A letter takes the place of its record, so it needs as many copies.
	copies := image.DefaultReplicationFactor(image.Files())
	if t := image.TopicByName(source); t != nil {
		copies = max(copies, len(t.Partition(0).Replicas)-len(t.Partition(0).AddingReplicas))
	}
	topic := wire.CreateTopicsRequestCreatableTopic{Name: name, NumPartitions: -1, ReplicationFactor: int16(copies)}

	configs := config.DeadLetterTopicConfigs(d.b.topicSettings(image, name).RetentionMs)
	for _, key := range slices.Sorted(maps.Keys(configs)) {
		topic.Configs = append(topic.Configs, wire.CreateTopicsRequestCreatableTopicConfig{Name: key, Value: new(configs[key])})
	}

	resp, err := d.b.channel.CreateTopics(&wire.CreateTopicsRequest{
		TimeoutMs: int32(shareRequestTimeout.Milliseconds()), Topics: []wire.CreateTopicsRequestCreatableTopic{topic},
	})
	if err != nil {
		return fmt.Errorf("asking the controller to create it: %w", err)
	}
	for _, t := range resp.Topics {
		switch {
		case t.ErrorCode.Retriable():
			return t.ErrorCode
		case t.ErrorCode != wire.None && t.ErrorCode != wire.TopicAlreadyExists:
			reason := cmp.Or(t.ErrorMessage, new(t.ErrorCode.Error()))
			return share.Refusal("The broker cannot create it (" + *reason + ")." + setUpDeadLetters)
		}
	}
	return nil
}

// remindLeaders implements share.Options.Remind. It gives up at the first failure, because reminders are repeated in another order.
func (b *brokerPart) remindLeaders(all []share.Unfinished) {
	for _, u := range all {
		topic := b.Image().TopicByID(u.Topic)
		if topic == nil || topic.Partition(u.Partition) == nil {
			continue
		}

		switch leader := topic.Partition(u.Partition).Leader; leader {
		case metadata.NoLeader:
		case b.cfg.NodeID():
			b.shares.Resume(u)
		default:
			arguments, _ := json.Marshal(u) // it has only a string and numbers
			req := &wire.AdminRequest{Operation: share.ResumeOperation, Arguments: arguments}
			if b.shareSender.send(leader, "reminders", "", req, new(wire.DocumentResponse)) != nil {
				return
			}
		}
	}
}
