package api

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// newForwardingPair returns a controller, and broker 1, which forwards requests to it.
func newForwardingPair(t *testing.T) (*controllerNode, *dataBroker) {
	n := newControllerNode(t)
	n.lead()
	n.join(n.client(), 1)
	b := newDataBroker(t)
	channel := n.client()
	b.forwarding(func(e *wire.EnvelopeRequest) (*wire.EnvelopeResponse, error) {
		resp := new(wire.EnvelopeResponse)
		channel.roundTrip(e, 0, resp)
		return resp, nil
	})
	return n, b
}

// TestForwardedRequests verifies that the controller executes requests that clients send to any broker.
func TestForwardedRequests(t *testing.T) {
	n, b := newForwardingPair(t)
	n.join(n.client(), 2)
	c := b.client()
	var created wire.CreateTopicsResponse
	c.roundTrip(createRequest(), 7, &created)
	if len(created.Topics) != 1 || created.Topics[0].ErrorCode != wire.None {
		t.Fatalf("%+v", created)
	}
	var moved wire.AlterPartitionReassignmentsResponse
	move := &wire.AlterPartitionReassignmentsRequest{AllowReplicationFactorChange: true}
	move.Topics = []wire.AlterPartitionReassignmentsRequestReassignableTopic{{Name: "new",
		Partitions: []wire.AlterPartitionReassignmentsRequestReassignablePartition{
			{Replicas: []int32{1, 2}}, {PartitionIndex: 1, Replicas: []int32{1}},
		}}}
	c.roundTrip(move, 1, &moved)
	if got := moved.Responses[0].Partitions; got[0].ErrorCode != wire.None || got[1].ErrorCode != wire.UnknownTopicOrPartition {
		t.Fatalf("%+v", moved)
	}
	var list wire.ListPartitionReassignmentsResponse
	c.roundTrip(&wire.ListPartitionReassignmentsRequest{}, 0, &list)
	requireEqual(t, len(list.Topics), 1, "topics with reassignments")
	requireEqual(t, len(list.Topics[0].Partitions), 1, "partitions with reassignments")
	requireEqual(t, len(list.Topics[0].Partitions[0].AddingReplicas), 1, "replicas being added")
	var gone wire.UnregisterBrokerResponse
	c.roundTrip(&wire.UnregisterBrokerRequest{BrokerId: 2}, 0, &gone)
	if gone.ErrorCode != wire.None {
		t.Fatalf("%+v", gone)
	}
	c.roundTrip(&wire.UnregisterBrokerRequest{BrokerId: 2}, 0, &gone)
	if gone.ErrorCode != wire.BrokerIdNotRegistered || gone.ErrorMessage == nil {
		t.Fatalf("%+v", gone)
	}
}

// TestForwardedByBroker verifies that the controller learns which broker forwarded a request, because a broker's
// configs must be changed through that broker.
func TestForwardedByBroker(t *testing.T) {
	n, b := newForwardingPair(t)
	n.join(n.client(), 2)
	for id, want := range map[string]wire.ErrorCode{"1": wire.None, "2": wire.InvalidRequest, "": wire.None} {
		value := "2"
		req := &wire.IncrementalAlterConfigsRequest{Resources: []wire.IncrementalAlterConfigsRequestAlterConfigsResource{{
			ResourceType: metadata.BrokerResource, ResourceName: id,
			Configs: []wire.IncrementalAlterConfigsRequestAlterableConfig{{Name: "log.cleaner.threads", Value: &value}},
		}}}
		var resp wire.IncrementalAlterConfigsResponse
		b.client().roundTrip(req, 1, &resp)
		if len(resp.Responses) != 1 || resp.Responses[0].ErrorCode != want {
			t.Errorf("broker %q: %+v", id, resp)
		}
	}
}

// fakeLoggers are a broker's loggers.
type fakeLoggers map[string]string

func (f fakeLoggers) Levels() map[string]string { return f }
func (f fakeLoggers) Set(logger, level string)  { f[logger] = level }
func (f fakeLoggers) Unset(logger string)       { delete(f, logger) }

// TestLoggerChangesAreNotForwarded verifies that the receiving broker applies the logger levels in a request and forwards the other
// configs to the controller.
func TestLoggerChangesAreNotForwarded(t *testing.T) {
	_, b := newForwardingPair(t)
	loggers := fakeLoggers{"root": "INFO"}
	b.api.Loggers = loggers
	level, threads := "DEBUG", "3"
	type resource = wire.IncrementalAlterConfigsRequestAlterConfigsResource
	type config = wire.IncrementalAlterConfigsRequestAlterableConfig
	var resp wire.IncrementalAlterConfigsResponse
	b.client().roundTrip(&wire.IncrementalAlterConfigsRequest{Resources: []resource{
		{ResourceType: metadata.BrokerLoggerResource, ResourceName: "1", Configs: []config{{Name: "root", Value: &level}}},
		{ResourceType: metadata.BrokerResource, ResourceName: "1", Configs: []config{{Name: "log.cleaner.threads", Value: &threads}}},
	}}, 1, &resp)
	requireEqual(t, len(resp.Responses), 2, "resources")
	requireEqual(t, resp.Responses[0].ErrorCode, wire.None, "error of the first resource")
	requireEqual(t, resp.Responses[1].ErrorCode, wire.None, "error of the second resource")
	if loggers["root"] != "DEBUG" {
		t.Errorf("loggers %v", loggers)
	}
}

// TestBrokerCreatesItsOwnTopics verifies that a Metadata request for a missing topic makes the broker send CreateTopics
// to the controller.
func TestBrokerCreatesItsOwnTopics(t *testing.T) {
	n, b := newForwardingPair(t)
	var resp wire.MetadataResponse
	name := "wanted"
	b.client().roundTrip(&wire.MetadataRequest{AllowAutoTopicCreation: true, Topics: []wire.MetadataRequestTopic{{Name: &name}}}, 12, &resp)
	requireEqual(t, len(resp.Topics), 1, "topics")
	if got := resp.Topics[0].ErrorCode; got != wire.UnknownTopicOrPartition && got != wire.LeaderNotAvailable {
		t.Fatalf("got %s, want UNKNOWN_TOPIC_OR_PARTITION or LEADER_NOT_AVAILABLE", got.Name())
	}
	again := &wire.CreateTopicsRequest{Topics: []wire.CreateTopicsRequestCreatableTopic{{Name: name, NumPartitions: 1, ReplicationFactor: 1}}}
	var created wire.CreateTopicsResponse
	n.client().roundTrip(again, 7, &created)
	if code := created.Topics[0].ErrorCode; code != wire.TopicAlreadyExists {
		t.Fatalf("creating it: %s", code.Name())
	}
}
