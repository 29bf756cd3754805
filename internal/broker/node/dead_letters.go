package node

import (
	"fmt"
	"strings"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// deadLetters implements share.DeadLetterWriter (KIP-1191). It produces to the leaders of the dead-letter topic with
// this broker's identity.
type deadLetters struct{ n *Node }

// deadLettersKey is the topic config that must be true for a topic to accept dead-letter records.
const deadLettersKey = "errors.deadletterqueue.group.enable"

// errNoDeadLetters returns the non-retriable error for a topic that cannot accept dead-letter records.
func errNoDeadLetters(topic, reason string) error {
	return fmt.Errorf("cannot write to dead-letter topic %s: %s", topic, reason)
}

// WriteDeadLetters implements share.DeadLetterWriter. resources.Admin.DeadLetterWarning checks the same conditions for clients.
func (d deadLetters) WriteDeadLetters(name string, source int32, batch []byte) error {
	n := d.n
	if prefix, _ := n.effective.Load().Lookup("errors.deadletterqueue.topic.name.prefix"); !strings.HasPrefix(name, prefix) {
		return errNoDeadLetters(name, "its name does not start with "+prefix+" (errors.deadletterqueue.topic.name.prefix)")
	}

	topic := n.publisher.Image().TopicByName(name)
	// This comes before the test for a missing topic, because a topic whose name a mirror has reserved must not be created.
	if awaitsMirror(n.publisher.Image(), name) {
		return wire.LeaderNotAvailable
	}
	if topic == nil {
		return d.create(name)
	}
	if !n.topicSettings(n.publisher.Image(), name).DeadLetterQueue {
		return errNoDeadLetters(name, "it does not have "+deadLettersKey+"=true")
	}

	partition := source % int32(topic.PartitionCount()) // as in Kafka, this preserves the order within a source partition
	leader := topic.Partition(partition).Leader
	if leader == metadata.NoLeader {
		return wire.LeaderNotAvailable
	}

	req := &wire.ProduceRequest{
		Acks:      -1,
		TimeoutMs: int32(shareRequestTimeout.Milliseconds()),
		TopicData: []wire.ProduceRequestTopicProduceData{{
			Name: name, TopicId: topic.ID, PartitionData: []wire.ProduceRequestPartitionProduceData{{Index: partition, Records: batch}},
		}},
	}
	resp := new(wire.ProduceResponse)
	if err := n.shareSender.send(leader, "dead letters", fmt.Sprint(name, "-", partition), req, resp); err != nil {
		return wire.NetworkException // the write may have succeeded, so a retry can duplicate it
	}

	if len(resp.Responses) != 1 || len(resp.Responses[0].PartitionResponses) != 1 {
		return wire.UnknownServerError
	}
	switch code := resp.Responses[0].PartitionResponses[0].ErrorCode; code {
	case wire.None:
		return nil
	case wire.PolicyViolation: // the leader's metadata has a mirror topic
		return wire.LeaderNotAvailable
	default:
		return code
	}
}

// awaitsMirror reports whether a topic is or may become a read-only copy. Consumers move before their topics are promoted, so their dead
// letters must wait instead of being dropped.
func awaitsMirror(image *metadata.Image, topic string) bool {
	return image.MirrorState(topic).Attached() || (image.TopicByName(topic) == nil && image.ReservedByMirror(topic))
}

// create creates a missing dead-letter topic if the cluster allows it. It never returns nil, because the records are still to be
// written: a retriable error makes the caller try again.
func (d deadLetters) create(topic string) error {
	n := d.n
	if v, _ := n.effective.Load().Lookup("errors.deadletterqueue.auto.create.topics.enable"); v != "true" {
		return errNoDeadLetters(topic, "it does not exist, and errors.deadletterqueue.auto.create.topics.enable is false")
	}

	yes := "true"
	req := &wire.CreateTopicsRequest{
		TimeoutMs: int32(shareRequestTimeout.Milliseconds()),
		Topics: []wire.CreateTopicsRequestCreatableTopic{{
			Name: topic, NumPartitions: -1, ReplicationFactor: -1, // the cluster's defaults
			Configs: []wire.CreateTopicsRequestCreatableTopicConfig{{Name: deadLettersKey, Value: &yes}},
		}},
	}
	resp := new(wire.CreateTopicsResponse)
	if err := n.shareSender.send(n.cfg.NodeID(), "dead letters", topic, req, resp); err != nil {
		return wire.NetworkException
	}

	for _, t := range resp.Topics {
		if t.ErrorCode != wire.None && t.ErrorCode != wire.TopicAlreadyExists && !t.ErrorCode.Retriable() {
			return errNoDeadLetters(topic, t.ErrorCode.Error())
		}
	}
	return wire.LeaderNotAvailable // the new topic will have a leader shortly
}
