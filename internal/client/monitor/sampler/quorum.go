package sampler

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
)

// metadataTopic is the name of the KRaft metadata log.
const metadataTopic = "__cluster_metadata"

// DescribeQuorum requests the state of the metadata quorum.
func (k *Cluster) DescribeQuorum(ctx context.Context) (*kmsg.DescribeQuorumResponse, kmsg.DescribeQuorumResponseTopicPartition, error) {
	return describeQuorum(ctx, k.RequestAny)
}

func describeQuorum(
	ctx context.Context, send func(context.Context, kmsg.Request) (kmsg.Response, error),
) (*kmsg.DescribeQuorumResponse, kmsg.DescribeQuorumResponseTopicPartition, error) {
	var none kmsg.DescribeQuorumResponseTopicPartition
	req := kmsg.NewPtrDescribeQuorumRequest()
	t := kmsg.NewDescribeQuorumRequestTopic()
	t.Topic = metadataTopic
	t.Partitions = append(t.Partitions, kmsg.NewDescribeQuorumRequestTopicPartition())
	req.Topics = append(req.Topics, t)
	response, err := send(ctx, req)
	if err != nil {
		return nil, none, err
	}
	resp := response.(*kmsg.DescribeQuorumResponse)
	if err := failure.OfBroker(resp.ErrorCode, resp.ErrorMessage); err != nil {
		return nil, none, err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil, none, kerr.UnknownTopicOrPartition
	}
	p := resp.Topics[0].Partitions[0]
	return resp, p, failure.OfBroker(p.ErrorCode, p.ErrorMessage)
}

// activeController returns the leader of the quorum, or -1 if there is none or it is unknown. The
// controller in the metadata is only correct with ZooKeeper; otherwise it is a random broker (KIP-590).
func (k *Cluster) activeController(ctx context.Context, m *kmsg.MetadataResponse) int32 {
	switch p := k.Probes.Newest.Load(); {
	case p != nil && k.Now().Sub(p.At) <= maxProbeAge:
		return p.quorum().Value.Leader
	case k.noQuorum.Load():
		return m.ControllerID
	case k.Now().UnixNano() < k.quorumDeniedUntil.Load():
		return -1
	}
	const timeout = 2 * time.Second
	requestCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	_, p, err := k.DescribeQuorum(requestCtx)
	switch {
	case err == nil:
		return p.LeaderID
	case isUnsupported(err):
		k.noQuorum.Store(true)
		return m.ControllerID
	case failure.Denied(err):
		k.quorumDeniedUntil.Store(k.Now().Add(DeniedPause).UnixNano())
	}
	return -1
}
