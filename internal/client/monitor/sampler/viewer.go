package sampler

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// Viewer returns the current permissions of this sampler's principal, for filtering reads of s.Store. A permission that
// cannot be determined is treated as denied.
func (s *Sampler) Viewer(ctx context.Context) *history.Viewer {
	if s.Unrestricted {
		all := func(string) bool { return true }
		return &history.Viewer{Topic: all, Group: all, Everything: true, Describe: true, DescribeConfigs: true, Alter: true}
	}

	var viewer *history.Viewer
	if s.Allows != nil {
		cluster := func(op auth.Operation) bool { return s.Allows(op, auth.Cluster, auth.ClusterName) }
		viewer = &history.Viewer{
			Topic:    func(name string) bool { return s.Allows(auth.Describe, auth.Topic, name) },
			Group:    func(name string) bool { return s.Allows(auth.Describe, auth.Group, name) },
			Describe: cluster(auth.Describe), DescribeConfigs: cluster(auth.DescribeConfigs), Alter: cluster(auth.Alter),
		}
	} else {
		viewer = s.remoteViewer(ctx)
	}

	// Without a Collector, this principal has collected the history itself, so it needs no DESCRIBE on the cluster.
	viewer.Everything = (viewer.Describe || s.Collector == nil) && s.seesAllNames(viewer)
	return viewer
}

// seesAllNames reports whether a viewer may describe every topic and group that the collector has seen.
func (s *Sampler) seesAllNames(viewer *history.Viewer) bool {
	topics, groups := s.Store.Names()
	all := func(names []string, sees func(string) bool) bool {
		return !slices.ContainsFunc(names, func(name string) bool { return !sees(name) })
	}
	if !all(topics, viewer.Topic) || !all(groups, viewer.Group) {
		return false
	}

	if s.Collector == nil {
		return true
	}
	m, g := s.Collector.Meta.Newest.Load(), s.Collector.Groups.Newest.Load()
	return m != nil && g != nil && all(m.Names, viewer.Topic) && all(g.Names, viewer.Group)
}

// grants is an immutable snapshot of the permissions that cannot be inferred from the topic and group lists: those on
// the cluster, and those on deleted topics and on deleted or unavailable groups.
type grants struct {
	at             time.Time
	clusterOps     int32 // a bit for each auth.Operation
	topics, groups map[string]grant
}

// grant is the result of checking DESCRIBE on a resource.
type grant struct {
	allowed  bool
	deniedAt time.Time // zero if it was allowed or the check failed
}

// maxGrantAge is the age at which grants expire while the cluster is reachable. During an outage, the last known grants
// apply.
const maxGrantAge = 10 * time.Second

// remoteViewer derives the permissions from the brokers' responses to this principal.
func (s *Sampler) remoteViewer(ctx context.Context) *history.Viewer {
	meta, groups := s.Meta.Fresh(ctx, s.Now, LiveAge), s.Groups.Fresh(ctx, s.Now, LiveAge)
	granted := s.grants.Fresh(ctx, s.Now, s.grants.Interval())

	// While the metadata cannot be fetched, the last known grants apply, however old they are.
	if s.Meta.Problem() == nil {
		expired := func() bool { return granted == nil || s.Now().Sub(granted.at) > maxGrantAge }
		topicNames, groupNames := s.unconfirmedNames()
		if expired() || !hasKeys(granted.topics, topicNames) || !hasKeys(granted.groups, groupNames) {
			s.AwaitRefresh(ctx, s.grants)
			granted = s.grants.Newest.Load()
		}
		if expired() {
			granted = nil
		}
	}

	if granted == nil {
		granted = &grants{}
	}

	cluster := func(op auth.Operation) bool { return granted.clusterOps&(1<<op) != 0 }
	return &history.Viewer{
		Topic: func(name string) bool {
			return (meta != nil && meta.Topics[name] != nil) || granted.topics[name].allowed
		},
		Group: func(name string) bool {
			group := groups.Get(name)
			return (group != nil && !group.At.IsZero()) || granted.groups[name].allowed
		},
		Describe: cluster(auth.Describe), DescribeConfigs: cluster(auth.DescribeConfigs), Alter: cluster(auth.Alter),
	}
}

func hasKeys(m map[string]grant, keys []string) bool {
	return !slices.ContainsFunc(keys, func(key string) bool { _, ok := m[key]; return !ok })
}

// unconfirmedNames returns the topics and groups in the history that no longer exist or whose coordinator is
// unavailable. Others are never checked by name, because brokers would log each denial.
func (s *Sampler) unconfirmedNames() (topics, groups []string) {
	m, g := s.Collecting().Meta.Newest.Load(), s.Collecting().Groups.Newest.Load()
	topics, groups = s.Store.Names()
	return slices.DeleteFunc(topics, func(name string) bool { return m == nil || m.Topics[name] != nil }),
		slices.DeleteFunc(groups, func(name string) bool {
			if g == nil {
				return s.Collecting().Groups.Problem() == nil
			}
			return g.Get(name) != nil && !g.Get(name).unavailable()
		})
}

// fetchGrants checks permissions with Metadata and FindCoordinator requests, which brokers authorize before checking
// that the resource exists.
func (s *Sampler) fetchGrants(ctx context.Context, prev *grants) (*grants, error) {
	if prev == nil {
		prev = &grants{}
	}

	next := &grants{at: s.Now(), topics: map[string]grant{}, groups: map[string]grant{}}
	req := newBrokerListRequest()
	find := kmsg.NewPtrFindCoordinatorRequest()
	// due reports whether a name must be checked, and gives it an entry in the new map: a recent denial, or one that allows nothing yet.
	due := func(name string, before, now map[string]grant) bool {
		if denied := before[name].deniedAt; next.at.Sub(denied) < failure.DeniedPause {
			now[name] = before[name]
			return false
		}
		now[name] = grant{}
		return true
	}
	result := func(denied bool) grant {
		if denied {
			return grant{deniedAt: next.at}
		}
		return grant{allowed: true}
	}

	topics, groups := s.unconfirmedNames()
	for _, name := range topics {
		if due(name, prev.topics, next.topics) {
			req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &name})
		}
	}
	find.CoordinatorKeys = slices.DeleteFunc(groups, func(name string) bool { return !due(name, prev.groups, next.groups) })

	resp, err := s.RequestAny(ctx, req)
	if err != nil {
		return nil, err
	}
	for _, t := range resp.(*kmsg.MetadataResponse).Topics {
		if t.Topic == nil {
			continue
		}
		// Another error proves no permission: if Kafka fails to handle the request, it returns that error for each topic.
		switch t.ErrorCode {
		case 0, kerr.UnknownTopicOrPartition.Code, kerr.InvalidTopicException.Code, kerr.TopicAuthorizationFailed.Code:
			next.topics[*t.Topic] = result(t.ErrorCode == kerr.TopicAuthorizationFailed.Code)
		}
	}

	if len(find.CoordinatorKeys) > 0 {
		// The client returns an error if any coordinator is unavailable, but the response is still valid.
		for _, shard := range s.Client.RequestSharded(ctx, find) {
			found, ok := shard.Resp.(*kmsg.FindCoordinatorResponse)
			if !ok || found == nil {
				continue
			}
			for _, c := range found.Coordinators {
				switch c.ErrorCode {
				case 0, kerr.CoordinatorNotAvailable.Code, kerr.GroupAuthorizationFailed.Code:
					next.groups[c.Key] = result(c.ErrorCode == kerr.GroupAuthorizationFailed.Code)
				}
			}
		}
	}

	next.clusterOps = s.clusterOperations(ctx)
	return next, nil
}

// clusterOperations returns the principal's authorized operations on the cluster (KIP-700). If the brokers do not report
// them, a principal may still see what it collected itself.
func (s *Sampler) clusterOperations(ctx context.Context) int32 {
	req := kmsg.NewPtrDescribeClusterRequest()
	req.IncludeClusterAuthorizedOperations = true
	if resp, err := s.RequestAny(ctx, req); err == nil {
		if r := resp.(*kmsg.DescribeClusterResponse); r.ErrorCode == 0 && r.ClusterAuthorizedOperations != math.MinInt32 {
			return r.ClusterAuthorizedOperations
		}
	}
	if s.Collector == nil {
		return math.MaxInt32 // all operations
	}
	return 0
}
