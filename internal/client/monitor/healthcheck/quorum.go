package healthcheck

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
)

// metadataTopic is the name of the KRaft metadata log.
const metadataTopic = "__cluster_metadata"

// DescribeQuorum sends DescribeQuorum for the metadata log, and returns the response and its only partition.
func DescribeQuorum(
	ctx context.Context, send connpool.Optional,
) (*kmsg.DescribeQuorumResponse, kmsg.DescribeQuorumResponseTopicPartition, error) {
	var none kmsg.DescribeQuorumResponseTopicPartition
	req := kmsg.NewPtrDescribeQuorumRequest()
	t := kmsg.NewDescribeQuorumRequestTopic()
	t.Topic = metadataTopic
	t.Partitions = append(t.Partitions, kmsg.NewDescribeQuorumRequestTopicPartition())
	req.Topics = append(req.Topics, t)

	resp, err := req.RequestWith(ctx, send)
	if err != nil {
		return nil, none, err
	}
	if err := failure.OfBroker(resp.ErrorCode, resp.ErrorMessage); err != nil {
		return nil, none, err
	}

	p := resp.Topics[0].Partitions[0] // send rejects an empty response
	return resp, p, failure.OfBroker(p.ErrorCode, p.ErrorMessage)
}
