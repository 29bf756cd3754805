package api

import (
	"fmt"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Coordinator types of FindCoordinator.
const (
	coordinatorGroup       = 0
	coordinatorTransaction = 1
	coordinatorShare       = 2
)

// FindCoordinator (key 10), versions 0–6.
//
//	v1: types other than groups
//	v4: batched keys, errors per key (KIP-699)
//	v6: share groups (KIP-932)
//
// The coordinator of a group is the leader of its partition of __consumer_offsets. Transactional IDs use
// __transaction_state in the same way, and share partitions (group:topicId:partition, for brokers only) use
// __share_group_state. The first request creates the topic.
func (a *API) findCoordinator(c *Call, req *wire.FindCoordinatorRequest) *wire.FindCoordinatorResponse {
	if c.Version < 4 {
		return singleCoordinator(a.coordinatorOf(c, req.KeyType, req.Key))
	}
	resp := &wire.FindCoordinatorResponse{Coordinators: make([]wire.FindCoordinatorResponseCoordinator, len(req.CoordinatorKeys))}
	for i, key := range req.CoordinatorKeys {
		resp.Coordinators[i] = a.coordinatorOf(c, req.KeyType, key)
	}
	return resp
}

// singleCoordinator returns the response for versions below 4, whose request has only one key.
func singleCoordinator(row wire.FindCoordinatorResponseCoordinator) *wire.FindCoordinatorResponse {
	return &wire.FindCoordinatorResponse{
		ErrorCode: row.ErrorCode, ErrorMessage: row.ErrorMessage, NodeId: row.NodeId, Host: row.Host, Port: row.Port,
	}
}

// coordinatorOf returns the coordinator of one key, at its address on the client's listener.
func (a *API) coordinatorOf(c *Call, keyType int8, key string) wire.FindCoordinatorResponseCoordinator {
	var topicName string
	var coordinator interface {
		PartitionFor(key string) int32
		Leads(partition int32) bool
	}
	switch keyType {
	case coordinatorGroup:
		topicName, coordinator = metadata.OffsetsTopic, a.Groups
	case coordinatorTransaction:
		topicName, coordinator = metadata.TransactionTopic, a.Transactions
	case coordinatorShare:
		if c.Version < 6 || !share.ValidKey(key) {
			return noCoordinator(key, wire.InvalidRequest, wire.InvalidRequest.Error())
		}
		topicName, coordinator = metadata.ShareStateTopic, a.ShareStates
	default:
		return noCoordinator(key, wire.InvalidRequest, fmt.Sprintf("Unknown coordinator type %d.", keyType))
	}

	topic := c.Image.TopicByName(topicName)
	if topic == nil {
		topic = a.createCoordinatorTopic(c, topicName)
	}
	if topic == nil {
		return noCoordinator(key, wire.CoordinatorNotAvailable, wire.CoordinatorNotAvailable.Error())
	}

	number := coordinator.PartitionFor(key)
	state := topic.Partition(number)
	if state.Leader == a.BrokerID && !coordinator.Leads(number) {
		// The topic was just created for another client, and its partitions are not loaded yet. A client directed to
		// the coordinator now would get NOT_COORDINATOR, which librdkafka reports to the application.
		a.AwaitMetadata()
	}

	broker := c.Image.Broker(state.Leader)
	if broker == nil || broker.Fenced {
		return noCoordinator(key, wire.CoordinatorNotAvailable, wire.CoordinatorNotAvailable.Error())
	}
	endpoint, ok := broker.Endpoint(c.Conn.Listener())
	if !ok {
		return noCoordinator(key, wire.CoordinatorNotAvailable, wire.CoordinatorNotAvailable.Error())
	}
	return wire.FindCoordinatorResponseCoordinator{Key: key, NodeId: broker.ID, Host: endpoint.Host, Port: int32(endpoint.Port)}
}

// createCoordinatorTopic creates the topic and waits for the image that contains it. If it
// returns nil, the client will retry.
func (a *API) createCoordinatorTopic(c *Call, name string) *metadata.Topic {
	req := a.autoRequest()
	req.Topics = append(req.Topics, controller.AutoTopic(name, a.Config().Static))
	resp, err := a.createNeeded(c, req, true)
	if err != nil {
		return nil
	}

	a.logNoCoordinators(resp, c.NowMs)
	c.Image = a.Image()
	return c.Image.TopicByName(name)
}

// logNoCoordinators logs why a coordinator's topic cannot be created and what to do about it, because clients only see
// a retriable error and retry forever. Each reason is logged once.
func (a *API) logNoCoordinators(resp *wire.CreateTopicsResponse, nowMs int64) {
	for i := range resp.Topics {
		topic := &resp.Topics[i]
		reason := ""
		if topic.ErrorCode != wire.None && topic.ErrorCode != wire.TopicAlreadyExists {
			reason = errorText(topic.ErrorCode, topic.ErrorMessage)
		}
		if topic.Name == metadata.OffsetsTopic {
			a.recordOffsetsRefusal(reason, nowMs)
		}

		last, _ := a.noCoordinators.Swap(topic.Name, reason)
		if reason == "" || last == reason {
			continue
		}

		users, factor := "consumer groups", "offsets.topic.replication.factor"
		switch topic.Name {
		case metadata.TransactionTopic:
			users, factor = "transactions", "transaction.state.log.replication.factor"
		case metadata.ShareStateTopic:
			users, factor = "share groups", "share.coordinator.state.topic.replication.factor"
		}
		remedy := ""
		if topic.ErrorCode == wire.InvalidReplicationFactor {
			remedy = fmt.Sprintf(" Start enough brokers for %s=%d, or lower it on every broker and restart them; "+
				"1 is sufficient for development.", factor, a.Config().Static.Int(factor))
		}
		a.log.Warn(fmt.Sprintf("Failed to create %s, which %s require: %s%s", topic.Name, users, reason, remedy))
	}
}

// topicRefusal is a series of attempts to create a topic that the controller has refused for the same reason. Times are Unix milliseconds.
type topicRefusal struct {
	reason          string
	firstMs, lastMs int64
}

const (
	// refusalGraceMs is how long clients must have needed the offsets topic before that is reported.
	refusalGraceMs = 30_000
	// refusalGapMs is the time without an attempt after which no client is taken to need the topic.
	refusalGapMs = 60_000
)

// recordOffsetsRefusal records the outcome of an attempt to create the offsets topic. reason is empty if it has succeeded.
func (a *API) recordOffsetsRefusal(reason string, nowMs int64) {
	refusal := &topicRefusal{reason: reason, firstMs: nowMs, lastMs: nowMs}
	// The reason includes the number of brokers, so each one that joins a starting cluster begins a new series.
	if last := a.offsetsRefusal.Load(); last != nil && last.reason == reason && nowMs-last.lastMs < refusalGapMs {
		refusal.firstMs = last.firstMs
	}
	a.offsetsRefusal.Store(refusal)
}

// OffsetsTopicRefusal returns a sentence that says why the offsets topic cannot be created, if clients have been asking this broker for it
// for 30 seconds. Otherwise it returns "".
func (a *API) OffsetsTopicRefusal(nowMs int64) string {
	refusal := a.offsetsRefusal.Load()
	if refusal == nil || a.Image().TopicByName(metadata.OffsetsTopic) != nil {
		return ""
	}
	if refusal.lastMs-refusal.firstMs < refusalGraceMs || nowMs-refusal.lastMs >= refusalGapMs {
		return ""
	}
	return asSentence(refusal.reason)
}

func noCoordinator(key string, code wire.ErrorCode, message string) wire.FindCoordinatorResponseCoordinator {
	return wire.FindCoordinatorResponseCoordinator{
		Key: key, NodeId: -1, Port: -1, ErrorCode: code, ErrorMessage: &message,
	}
}
