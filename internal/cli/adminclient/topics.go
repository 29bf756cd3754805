package adminclient

import (
	"cmp"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// Metadata requests the metadata of topics without creating them. As in the protocol, nil means all topics, and an empty list none.
func (a *Client) Metadata(name string, topics []string) (*kmsg.MetadataResponse, error) {
	req := kmsg.NewPtrMetadataRequest()
	if topics != nil {
		req.Topics = []kmsg.MetadataRequestTopic{}
	}
	for _, topic := range topics {
		rt := kmsg.NewMetadataRequestTopic()
		rt.Topic = kmsg.StringPtr(topic)
		req.Topics = append(req.Topics, rt)
	}

	return Call[*kmsg.MetadataResponse](a, name, req)
}

// TopicNames returns the sorted names of all topics, including internal ones.
func (a *Client) TopicNames() ([]string, error) {
	resp, err := a.Metadata("listTopics", nil)
	if err != nil {
		return nil, err
	}

	var names []string
	for _, topic := range resp.Topics {
		if topic.Topic != nil {
			names = append(names, *topic.Topic)
		}
	}
	slices.Sort(names)
	return names, nil
}

// Leaders returns the leader of each existing partition, or -1 if it has none. Partitions of
// deleted topics are missing from the result, although their committed offsets are still
// listed.
func (a *Client) Leaders(partitions []clusterinfo.TopicPartition) (map[clusterinfo.TopicPartition]int32, error) {
	leaders := map[clusterinfo.TopicPartition]int32{}
	if len(partitions) == 0 {
		return leaders, nil
	}

	wanted := make(map[clusterinfo.TopicPartition]bool, len(partitions))
	for _, tp := range partitions {
		wanted[tp] = true
	}

	resp, err := a.Metadata("describeTopics", slices.Collect(maps.Keys(ByTopic(partitions))))
	if err != nil {
		return nil, java.ExecutionFailed(err)
	}

	for _, topic := range resp.Topics {
		for _, p := range topic.Partitions {
			tp := clusterinfo.TopicPartition{Topic: *topic.Topic, Partition: p.Partition}
			if wanted[tp] {
				leaders[tp] = p.Leader
			}
		}
	}
	return leaders, nil
}

// CreateTopic creates one topic. It returns the broker's error if the topic is rejected or already
// exists.
func (a *Client) CreateTopic(topic kmsg.CreateTopicsRequestTopic) error {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.TimeoutMillis = int32(a.Timeout.Milliseconds())
	req.Topics = append(req.Topics, topic)

	resp, err := Call[*kmsg.CreateTopicsResponse](a, "createTopics", req)
	if err != nil {
		return err
	}

	for _, r := range resp.Topics {
		err = cmp.Or(err, java.BrokerError(r.ErrorCode, r.ErrorMessage))
	}
	return err
}

// DeleteTopics deletes topics. It returns the error of each topic that was not deleted, and the first of these errors.
func (a *Client) DeleteTopics(names []string) (failed map[string]error, first error) {
	if len(names) == 0 {
		return nil, nil
	}

	req := kmsg.NewPtrDeleteTopicsRequest()
	req.TimeoutMillis = int32(a.Timeout.Milliseconds())
	// Versions up to 5 send TopicNames, and later ones Topics.
	req.TopicNames = slices.Compact(slices.Sorted(slices.Values(names)))
	for _, name := range req.TopicNames {
		rt := kmsg.NewDeleteTopicsRequestTopic()
		rt.Topic = kmsg.StringPtr(name)
		req.Topics = append(req.Topics, rt)
	}

	failed = map[string]error{}
	resp, err := Call[*kmsg.DeleteTopicsResponse](a, "deleteTopics", req)
	if err != nil {
		for _, name := range names {
			failed[name] = err
		}
		return failed, err
	}

	for _, r := range resp.Topics {
		if err := java.BrokerError(r.ErrorCode, r.ErrorMessage); err != nil {
			failed[TextOrNull(r.Topic)] = err
			first = cmp.Or(first, err)
		}
	}
	return failed, first
}
