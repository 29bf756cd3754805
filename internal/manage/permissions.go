package manage

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/failure"
)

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
func (t Target) nameMissingACL(f *failure.Error) *failure.Error {
	if f.NamesACL || !strings.HasSuffix(f.Code, "_AUTHORIZATION_FAILED") {
		return f
	}
	var needs requiredOperations
	if i := slices.IndexFunc(routeOperations, func(r requiredOperations) bool { return slices.Contains(r.routes, t.Name) }); i >= 0 {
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
func (c *Operation) itemProblem(name string, err error) string {
	_, p := c.Explain(err, name, name)
	return p.Message
}
