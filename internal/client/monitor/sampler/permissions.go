package sampler

import (
	"context"
	"math"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// Operations is a bit field of authorized operations, as defined by KIP-430.
type Operations int32

// UnknownOperations is the protocol's value for "not reported".
const UnknownOperations Operations = math.MinInt32

// Allows reports whether an operation is known to be allowed.
func (o Operations) Allows(op auth.Operation) bool { return o != UnknownOperations && o&(1<<op) != 0 }

// Denies reports whether an operation is known to be denied.
func (o Operations) Denies(op auth.Operation) bool { return o != UnknownOperations && o&(1<<op) == 0 }

// AuthorizedOperations requests the current user's permissions on the cluster, a topic or a group.
// The result is not cached, and is UnknownOperations if the request fails.
func (s *Sampler) AuthorizedOperations(ctx context.Context, kind auth.ResourceType, name string) Operations {
	switch kind {
	case auth.Cluster:
		req := kmsg.NewPtrDescribeClusterRequest()
		req.IncludeClusterAuthorizedOperations = true
		if resp, err := req.RequestWith(ctx, s.Client); err == nil && resp.ErrorCode == 0 {
			return Operations(resp.ClusterAuthorizedOperations)
		}
	case auth.Topic:
		if found, ok := s.TopicOperations(ctx, name)[name]; ok {
			return found
		}
	case auth.Group:
		return s.groupOperations(ctx, name)
	}
	return UnknownOperations
}

// TopicOperations returns the current user's permissions on those of the topics that it can describe.
func (s *Sampler) TopicOperations(ctx context.Context, names ...string) map[string]Operations {
	req := newMetadataRequest(names)
	req.IncludeTopicAuthorizedOperations = true
	resp, err := req.RequestWith(ctx, s.Client)
	if err != nil {
		return nil
	}

	found := map[string]Operations{}
	for _, t := range resp.Topics {
		if t.Topic != nil && t.ErrorCode == 0 {
			found[*t.Topic] = Operations(t.AuthorizedOperations)
		}
	}
	return found
}

// groupOperations requests the current user's permissions on a group, with the request that describes its type.
func (s *Sampler) groupOperations(ctx context.Context, name string) Operations {
	group := s.Groups.Fresh(ctx, s.Now, s.Groups.Interval()).Get(name)
	switch {
	case group == nil: // the group is not listed
	case s.Denials.Recent(groupDenial(name), s.Now()) != nil:
		return 0 // a request for the group was denied recently
	case group.Kind == "consumer":
		req := kmsg.NewPtrConsumerGroupDescribeRequest()
		req.Groups, req.IncludeAuthorizedOperations = []string{name}, true
		if resp, err := req.RequestWith(ctx, s.Client); err == nil && len(resp.Groups) == 1 {
			return describedOperations(resp.Groups[0].ErrorCode, resp.Groups[0].AuthorizedOperations)
		}
	case group.Kind == KindStreams:
		req := kmsg.NewPtrStreamsGroupDescribeRequest()
		req.Groups, req.IncludeAuthorizedOperations = []string{name}, true
		if resp, err := req.RequestWith(ctx, s.Client.Broker(int(group.Coordinator))); err == nil && len(resp.Groups) == 1 {
			return describedOperations(resp.Groups[0].ErrorCode, resp.Groups[0].AuthorizedOperations)
		}
	case group.Kind == KindShare:
		req := kmsg.NewPtrShareGroupDescribeRequest()
		req.GroupIDs, req.IncludeAuthorizedOperations = []string{name}, true
		if resp, err := req.RequestWith(ctx, s.Client); err == nil && len(resp.Groups) == 1 {
			return describedOperations(resp.Groups[0].ErrorCode, resp.Groups[0].AuthorizedOperations)
		}
	default:
		req := kmsg.NewPtrDescribeGroupsRequest()
		req.Groups, req.IncludeAuthorizedOperations = []string{name}, true
		if resp, err := req.RequestWith(ctx, s.Client); err == nil && len(resp.Groups) == 1 {
			return describedOperations(resp.Groups[0].ErrorCode, resp.Groups[0].AuthorizedOperations)
		}
	}
	return UnknownOperations
}

func describedOperations(errorCode int16, authorized int32) Operations {
	switch errorCode {
	case 0:
		return Operations(authorized)
	case kerr.GroupAuthorizationFailed.Code:
		return 0 // READ and DELETE would imply DESCRIBE
	}
	return UnknownOperations
}

// CheckTopic fails if the brokers report that the user lacks a permission on a topic. It lets a dry run
// report the missing ACL, and keeps a producer from failing in InitProducerId with a misleading error
// about the cluster.
func (s *Sampler) CheckTopic(ctx context.Context, op auth.Operation, topic string) error {
	if s.AuthorizedOperations(ctx, auth.Topic, topic).Denies(op) {
		return failure.NeedOnTopic(op.String(), topic)
	}
	return nil
}
