package resources

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
)

// RiskTopicDeletion is the risk of DeleteTopics.
const RiskTopicDeletion = "deleting a topic deletes all of its records"

// NewTopic describes a topic to create. A number that is 0 or -1 selects the cluster's default.
type NewTopic struct {
	Name              string            `json:"name"`
	Partitions        int32             `json:"partitions" doc:"-1 for the broker default."`
	ReplicationFactor int16             `json:"replicationFactor" doc:"-1 for the broker default."`
	Configs           map[string]string `json:"configs,omitempty"`
}

// CreateTopic creates a topic. The result has its effective settings if the user may describe them.
func (a Admin) CreateTopic(ctx context.Context, t NewTopic, dryRun bool) (created kmsg.CreateTopicsResponseTopic, _ error) {
	resp, err := a.createTopics(ctx, []NewTopic{t}, dryRun)
	if err != nil || len(resp.Topics) != 1 {
		return created, cmp.Or(err, errOmitted)
	}
	return resp.Topics[0], failure.BrokerError(resp.Topics[0].ErrorCode, resp.Topics[0].ErrorMessage)
}

// CreateTopicBatch creates topics in one request.
func (a Admin) CreateTopicBatch(ctx context.Context, topics []NewTopic, dryRun bool) (Results, error) {
	resp, err := a.createTopics(ctx, topics, dryRun)
	if err != nil {
		return nil, err
	}

	results := Results{}
	for _, r := range resp.Topics {
		results[r.Topic] = failure.BrokerError(r.ErrorCode, r.ErrorMessage)
	}
	return results, nil
}

func (a Admin) createTopics(ctx context.Context, topics []NewTopic, dryRun bool) (*kmsg.CreateTopicsResponse, error) {
	req := &kmsg.CreateTopicsRequest{TimeoutMillis: a.timeoutMillis(), ValidateOnly: dryRun}
	for _, t := range topics {
		topic := kmsg.CreateTopicsRequestTopic{
			Topic: t.Name, NumPartitions: cmp.Or(t.Partitions, -1), ReplicationFactor: cmp.Or(t.ReplicationFactor, -1),
		}
		for _, key := range slices.Sorted(maps.Keys(t.Configs)) {
			topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: new(t.Configs[key])})
		}
		req.Topics = append(req.Topics, topic)
	}
	return req.RequestWith(ctx, a)
}

// NewPartitions names a topic and the partition count that it is to have.
type NewPartitions = kmsg.CreatePartitionsRequestTopic

// AddPartitions increases the partition counts of topics in one request.
func (a Admin) AddPartitions(ctx context.Context, topics []NewPartitions, dryRun bool) (Results, error) {
	req := &kmsg.CreatePartitionsRequest{Topics: topics, TimeoutMillis: a.timeoutMillis(), ValidateOnly: dryRun}
	resp, err := req.RequestWith(ctx, a)
	if err != nil {
		return nil, err
	}

	results := Results{}
	for _, r := range resp.Topics {
		results[r.Topic] = failure.BrokerError(r.ErrorCode, r.ErrorMessage)
	}
	return results, nil
}

// DeleteTopics deletes topics in one request. A topic with an entry in ids is deleted by that ID if the brokers support it,
// which spares a later topic of the same name.
func (a Admin) DeleteTopics(ctx context.Context, names []string, ids map[string][16]byte) (Results, error) {
	// Versions before 6 send TopicNames, and later ones Topics.
	req := &kmsg.DeleteTopicsRequest{TopicNames: names, TimeoutMillis: a.timeoutMillis()}
	results := Results{}
	nameOf := map[[16]byte]string{}
	for _, name := range names {
		topic := kmsg.DeleteTopicsRequestTopic{TopicID: ids[name]}
		if topic.TopicID == [16]byte{} {
			topic.Topic = &name
		}
		req.Topics = append(req.Topics, topic)
		nameOf[topic.TopicID] = name
	}

	resp, err := req.RequestWith(ctx, a)
	if err != nil {
		return nil, err
	}

	for _, r := range resp.Topics {
		name := nameOf[r.TopicID] // the result for an unknown ID has no name
		if r.Topic != nil && *r.Topic != "" {
			name = *r.Topic
		}
		results[name] = failure.BrokerError(r.ErrorCode, r.ErrorMessage)
	}
	return results, nil
}
