package sampler

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
)

// metadataTopic is the name of the KRaft metadata log.
const metadataTopic = "__cluster_metadata"

// DescribeQuorum requests the state of the metadata quorum.
func (s *Sampler) DescribeQuorum(ctx context.Context) (*kmsg.DescribeQuorumResponse, kmsg.DescribeQuorumResponseTopicPartition, error) {
	return describeQuorum(ctx, s.RequestAny)
}

// describeQuorum sends DescribeQuorum for the metadata log, and returns the response and its only partition.
func describeQuorum(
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

// activeController returns the leader of the quorum, or -1 if there is none or it is unknown. The
// controller in the metadata is only correct with ZooKeeper; otherwise it is a random broker (KIP-590).
func (s *Sampler) activeController(ctx context.Context, meta *kmsg.MetadataResponse) int32 {
	if p := s.Probes.Newest.Load(); p != nil && s.Now().Sub(p.At) <= maxProbeAge {
		return p.quorum().Value.Leader
	}

	key := failure.DenialKey{Request: "DescribeQuorum"}
	if s.Denials.Recent(key, s.Now()) != nil {
		return -1
	}

	const timeout = 2 * time.Second
	requestCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	_, p, err := s.DescribeQuorum(requestCtx)
	switch {
	case err == nil:
		return p.LeaderID
	case failure.Unsupported(err):
		return meta.ControllerID
	}
	s.Denials.Record(key, s.Now(), err)
	return -1
}
