package sampler

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/console/failure"
)

// metadataTopic is the topic of the metadata log.
const metadataTopic = "__cluster_metadata"

// DescribeQuorum requests the state of the metadata quorum.
func (k *Cluster) DescribeQuorum(ctx context.Context) (*kmsg.DescribeQuorumResponse, kmsg.DescribeQuorumResponseTopicPartition, error) {
	var none kmsg.DescribeQuorumResponseTopicPartition
	req := kmsg.NewPtrDescribeQuorumRequest()
	t := kmsg.NewDescribeQuorumRequestTopic()
	t.Topic = metadataTopic
	t.Partitions = append(t.Partitions, kmsg.NewDescribeQuorumRequestTopicPartition())
	req.Topics = append(req.Topics, t)
	answer, err := k.requestAny(ctx, req)
	if err != nil {
		return nil, none, err
	}
	resp := answer.(*kmsg.DescribeQuorumResponse)
	if err := failure.OfBroker(resp.ErrorCode, resp.ErrorMessage); err != nil {
		return nil, none, err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil, none, kerr.UnknownTopicOrPartition
	}
	p := resp.Topics[0].Partitions[0]
	return resp, p, failure.OfBroker(p.ErrorCode, p.ErrorMessage)
}

// activeController returns the leader of the quorum. The controller in the metadata is only
// correct for clusters without a quorum; otherwise it is a random broker (KIP-590).
func (k *Cluster) activeController(ctx context.Context, m *kmsg.MetadataResponse, prev *Metadata) int32 {
	last := m.ControllerID
	if prev != nil && !k.noQuorum.Load() {
		last = prev.Controller
	}
	if k.noQuorum.Load() || k.Now().UnixNano() < k.quorumDeniedUntil.Load() {
		return last
	}
	const timeout = 2 * time.Second
	requestCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	_, p, err := k.DescribeQuorum(requestCtx)
	switch {
	case err == nil:
		return p.LeaderID
	case failure.Unsupported(err) || errors.Is(err, kerr.UnsupportedVersion):
		k.noQuorum.Store(true)
		return m.ControllerID
	case failure.Denied(err):
		k.quorumDeniedUntil.Store(k.Now().Add(DeniedPause).UnixNano())
	}
	return last
}
