package console

import (
	"cmp"
	"context"
	"encoding/json"
	"math"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/monitor/sampler"
)

// operations is a bit field of authorized operations, as defined by KIP-430.
type operations int32

// unknownOperations is the protocol's value for "not reported".
const unknownOperations operations = math.MinInt32

func (o operations) allows(op auth.Operation) bool { return o != unknownOperations && o&(1<<op) != 0 }

func (o operations) denies(op auth.Operation) bool { return o != unknownOperations && o&(1<<op) == 0 }

func deniedAmong(o operations, among ...auth.Operation) []view.ACLOperation {
	var denied []view.ACLOperation
	for _, op := range among {
		if o.denies(op) {
			denied = append(denied, view.ACLOperation(op.String()))
		}
	}
	return denied
}

// authorizedOperations requests the current user's permissions on the cluster, a topic or a group.
// The result is not cached, and is unknownOperations if the request fails.
func (k *cluster) authorizedOperations(ctx context.Context, kind auth.ResourceType, name string) operations {
	switch kind {
	case auth.Cluster:
		req := kmsg.NewPtrDescribeClusterRequest()
		req.IncludeClusterAuthorizedOperations = true
		if resp, err := req.RequestWith(ctx, k.Client); err == nil && resp.ErrorCode == 0 {
			return operations(resp.ClusterAuthorizedOperations)
		}
	case auth.Topic:
		if found, ok := k.topicOperations(ctx, name)[name]; ok {
			return found
		}
	case auth.Group:
		return k.groupOperations(ctx, name)
	}
	return unknownOperations
}

// topicOperations returns the current user's permissions on those of the topics that it can describe.
func (k *cluster) topicOperations(ctx context.Context, names ...string) map[string]operations {
	req := kmsg.NewPtrMetadataRequest()
	req.IncludeTopicAuthorizedOperations = true
	for _, name := range names {
		req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	resp, err := req.RequestWith(ctx, k.Client)
	if err != nil {
		return nil
	}
	found := map[string]operations{}
	for _, t := range resp.Topics {
		if t.Topic != nil && t.ErrorCode == 0 {
			found[*t.Topic] = operations(t.AuthorizedOperations)
		}
	}
	return found
}

func (k *cluster) groupOperations(ctx context.Context, name string) operations {
	g := k.Groups.Fresh(ctx, k.Now, k.Groups.Interval()).Get(name)
	switch {
	case g == nil:
	case k.Denials.Recent(sampler.GroupDenial(name), k.Now()) != nil:
		return 0
	case g.Kind == "consumer":
		req := kmsg.NewPtrConsumerGroupDescribeRequest()
		req.Groups, req.IncludeAuthorizedOperations = []string{name}, true
		if resp, err := req.RequestWith(ctx, k.Client); err == nil && len(resp.Groups) == 1 {
			return describedOperations(resp.Groups[0].ErrorCode, resp.Groups[0].AuthorizedOperations)
		}
	case g.Kind == kindStreams:
		req := kmsg.NewPtrStreamsGroupDescribeRequest()
		req.Groups, req.IncludeAuthorizedOperations = []string{name}, true
		if resp, err := req.RequestWith(ctx, k.Client.Broker(int(g.Coordinator))); err == nil && len(resp.Groups) == 1 {
			return describedOperations(resp.Groups[0].ErrorCode, resp.Groups[0].AuthorizedOperations)
		}
	case g.Kind == kindShare:
		req := kmsg.NewPtrShareGroupDescribeRequest()
		req.GroupIDs, req.IncludeAuthorizedOperations = []string{name}, true
		if resp, err := req.RequestWith(ctx, k.Client); err == nil && len(resp.Groups) == 1 {
			return describedOperations(resp.Groups[0].ErrorCode, resp.Groups[0].AuthorizedOperations)
		}
	default:
		req := kmsg.NewPtrDescribeGroupsRequest()
		req.Groups, req.IncludeAuthorizedOperations = []string{name}, true
		if resp, err := req.RequestWith(ctx, k.Client); err == nil && len(resp.Groups) == 1 {
			return describedOperations(resp.Groups[0].ErrorCode, resp.Groups[0].AuthorizedOperations)
		}
	}
	return unknownOperations
}

func describedOperations(errorCode int16, authorized int32) operations {
	switch errorCode {
	case 0:
		return operations(authorized)
	case kerr.GroupAuthorizationFailed.Code:
		return 0 // READ and DELETE would imply DESCRIBE
	}
	return unknownOperations
}

// permissions returns the operations whose controls the UI disables.
func (c *call) permissions(q view.PermissionQuery) (view.Permissions, error) {
	onCluster := c.k.authorizedOperations(c, auth.Cluster, "")
	// Without DESCRIBE, brokers report no operations at all. Only ALTER implies DESCRIBE.
	v := view.Permissions{DeniedOnCluster: deniedAmong(onCluster, auth.Describe, auth.Alter)}
	if onCluster.allows(auth.Describe) {
		v.DeniedOnCluster = deniedAmong(onCluster, auth.Alter, auth.Create, auth.DescribeConfigs, auth.AlterConfigs, auth.ClusterAction)
	}
	if q.Topic != "" {
		v.DeniedOnTopic = deniedAmong(c.k.authorizedOperations(c, auth.Topic, q.Topic),
			auth.Read, auth.Write, auth.Delete, auth.Alter, auth.DescribeConfigs, auth.AlterConfigs)
	}
	if q.Group != "" {
		v.DeniedOnGroup = deniedAmong(c.k.authorizedOperations(c, auth.Group, q.Group),
			auth.Describe, auth.Read, auth.Delete)
	}
	return v, nil
}

// checkTopic fails if the brokers report that the user lacks a permission on a topic. It lets a dry run
// report the missing ACL, and keeps a producer from failing in InitProducerId with a misleading error
// about the cluster.
func (k *cluster) checkTopic(ctx context.Context, op auth.Operation, topic string) error {
	if k.authorizedOperations(ctx, auth.Topic, topic).denies(op) {
		return failure.NeedOnTopic(op.String(), topic)
	}
	return nil
}

// requiredOperations are the operations that a route needs on each resource type. Unlisted routes need
// DESCRIBE.
type requiredOperations struct {
	routes                               []string
	cluster, topic, group, transactional string
}

var routeOperations = []requiredOperations{
	{routes: []string{"createTopic", "cloneTopic"}, topic: "CREATE", cluster: "CREATE"},
	{routes: []string{"deleteTopic", "purgeTopic", "deleteRecords", "bulkTopics"}, topic: "DELETE"},
	{routes: []string{"addPartitions"}, topic: "ALTER"},
	{routes: []string{"getTopicProducers"}, topic: "READ"},
	{routes: []string{"produceMessages", "resendMessages", "copyMessages"}, topic: "WRITE", cluster: "IDEMPOTENT_WRITE"},
	{
		routes: []string{"getTopicConfigs", "getTopicDefaults", "getBrokerConfigs", "getBrokerMetrics", "getThrottle"},
		topic:  "DESCRIBE_CONFIGS", cluster: "DESCRIBE_CONFIGS",
	},
	{routes: []string{"changeTopicConfigs", "changeBrokerConfigs", "changeThrottle"}, topic: "ALTER_CONFIGS", cluster: "ALTER_CONFIGS"},
	{routes: []string{"electLeaders", "addAcl", "addAclPreset", "removeAcl", "setPassword", "deleteUser"}, cluster: "ALTER"},
	{routes: []string{"planBalancing", "startBalancing", "changeBalancing"}, cluster: "ALTER"},
	{routes: []string{"getTelemetry", "getClientSeries"}, cluster: "DESCRIBE_CONFIGS"},
	{routes: []string{"saveSubscription", "deleteSubscription"}, cluster: "ALTER_CONFIGS"},
	{routes: []string{"listQuotas", "getQuotaUsage"}, cluster: "DESCRIBE_CONFIGS"},
	{routes: []string{"changeQuotas"}, cluster: "ALTER_CONFIGS"},
	{routes: []string{"reassign"}, cluster: "ALTER", topic: "ALTER_CONFIGS"},
	{routes: []string{"getGroupConfigs"}, group: "DESCRIBE_CONFIGS"},
	{routes: []string{"changeGroupConfigs"}, group: "ALTER_CONFIGS"},
	{routes: []string{"resetGroup"}, group: "READ", topic: "READ"},
	{routes: []string{"deleteGroup", "deleteGroups", "deleteGroupOffsets"}, group: "DELETE", topic: "READ"},
	{routes: []string{"abortTransaction"}, transactional: "WRITE", cluster: "ALTER", topic: "READ"},
}

// nameMissingACL replaces the message of a broker's authorization error, which names neither the
// operation nor the resource. Other errors are returned unchanged.
func (t target) nameMissingACL(f *failure.Error) *failure.Error {
	if f.NamesACL || !strings.HasSuffix(f.Code, "_AUTHORIZATION_FAILED") {
		return f
	}
	var needs requiredOperations
	if i := slices.IndexFunc(routeOperations, func(r requiredOperations) bool { return slices.Contains(r.routes, t.route) }); i >= 0 {
		needs = routeOperations[i]
	}
	var operation, resource string
	switch f.Code {
	case kerr.TopicAuthorizationFailed.Message:
		operation, resource = needs.topic, "the topic"
		if t.topic != "" {
			resource = "topic " + t.topic
		}
	case kerr.GroupAuthorizationFailed.Message:
		operation, resource = needs.group, "the group"
		if t.group != "" {
			resource = "group " + t.group
		}
	case kerr.ClusterAuthorizationFailed.Message:
		operation, resource = needs.cluster, "the cluster"
	case kerr.TransactionalIDAuthorizationFailed.Message:
		operation, resource = needs.transactional, "the transactional ID"
	default:
		return f
	}
	named := *f
	named.Message, named.NamesACL = failure.Need(cmp.Or(operation, "DESCRIBE"), resource), true
	return &named
}

// itemProblem returns the error message for one topic or group of a bulk request.
func (c *operation) itemProblem(name string, err error) string {
	_, p := c.explain(err, name, name)
	return p.Message
}

// requestedTopic returns the topic that a request creates or changes, or "" if there is no single one.
func (c *call) requestedTopic() string {
	var body struct{ Name, To, Topic string }
	_ = json.Unmarshal(c.body, &body) // the path is the fallback
	return cmp.Or(body.Name, body.To, body.Topic, c.pathValue("topic"))
}
