package sampler

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/monitor/healthcheck"
)

// activeController returns the leader of the quorum, or -1 if there is none or it is unknown. The
// controller in the metadata is only correct with ZooKeeper; otherwise it is a random broker (KIP-590).
func (s *Sampler) activeController(ctx context.Context, meta *kmsg.MetadataResponse) int32 {
	if p := s.Health().CurrentProbe(); p != nil {
		return p.Quorum().Value.Leader
	}

	key := failure.DenialKey{Request: "DescribeQuorum"}
	if s.Denials.Recent(key, s.Now()) != nil {
		return -1
	}

	const timeout = 2 * time.Second
	requestCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	_, p, err := healthcheck.DescribeQuorum(requestCtx, s.RequestAny)
	switch {
	case err == nil:
		return p.LeaderID
	case failure.Unsupported(err):
		return meta.ControllerID
	}
	s.Denials.Record(key, s.Now(), err)
	return -1
}
