package reassign

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// The configs that throttle replication (KIP-73, KIP-113).
const (
	leaderThrottle            = "leader.replication.throttled.rate"
	followerThrottle          = "follower.replication.throttled.rate"
	dirsThrottle              = "replica.alter.log.dirs.io.max.bytes.per.second"
	leaderThrottledReplicas   = "leader.replication.throttled.replicas"
	followerThrottledReplicas = "follower.replication.throttled.replicas"
)

// configChange sets a config key, or deletes it if the value is nil.
type configChange struct {
	key   string
	value *string
}

// changeConfigs changes configs of resources of one type.
func changeConfigs(
	admin *adminclient.Client, kind kmsg.ConfigResourceType, names []string, changes func(name string) []configChange,
) error {
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	for _, name := range names {
		resource := kmsg.NewIncrementalAlterConfigsRequestResource()
		resource.ResourceType, resource.ResourceName = kind, name
		for _, change := range changes(name) {
			c := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
			c.Name, c.Op, c.Value = change.key, kmsg.IncrementalAlterConfigOpSet, change.value
			if change.value == nil {
				c.Op = kmsg.IncrementalAlterConfigOpDelete
			}
			resource.Configs = append(resource.Configs, c)
		}
		req.Resources = append(req.Resources, resource)
	}

	resp, err := adminclient.Call[*kmsg.IncrementalAlterConfigsResponse](admin, "incrementalAlterConfigs", req)
	if err != nil {
		return java.ExecutionFailed(err)
	}
	for _, r := range resp.Resources {
		if err := java.BrokerError(r.ErrorCode, r.ErrorMessage); err != nil {
			return java.ExecutionFailed(err)
		}
	}
	return nil
}

func idNames(ids []int32) []string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = strconv.Itoa(int(id))
	}
	return names
}

// clearThrottles removes all replication throttles from the cluster's brokers and from the topics in a file, because
// there is no record of which ones the reassignment set.
func (t *reassignTool) clearThrottles(plan *reassignmentPlan) error {
	cluster, err := t.admin.DescribeCluster(adminclient.ClusterQuery{})
	if err != nil {
		return java.ExecutionFailed(err)
	}
	brokers := cluster.IDs()
	for _, replicas := range plan.replicas {
		brokers = append(brokers, replicas...)
	}
	brokers = adminclient.SortedIDs(brokers)

	t.env.Outf("Clearing broker-level throttles on broker%s %s\n", plural(len(brokers)), adminclient.JoinIDs(brokers, ","))
	err = changeConfigs(t.admin, kmsg.ConfigResourceTypeBroker, idNames(brokers), func(string) []configChange {
		return []configChange{{key: leaderThrottle}, {key: followerThrottle}, {key: dirsThrottle}}
	})
	if err != nil {
		return err
	}

	topics := plan.topics()
	t.env.Outf("Clearing topic-level throttles on topic%s %s\n", plural(len(topics)), strings.Join(topics, ","))
	return changeConfigs(t.admin, kmsg.ConfigResourceTypeTopic, topics, func(string) []configChange {
		return []configChange{{key: leaderThrottledReplicas}, {key: followerThrottledReplicas}}
	})
}

// setThrottles limits the replication traffic of the reassignments in a file and of those in
// progress, as specified by the options.
func (t *reassignTool) setThrottles(
	plan *reassignmentPlan, inProgress map[clusterinfo.TopicPartition]reassignment, replicas map[clusterinfo.TopicPartition][]int32,
) error {
	brokerRate, err := t.set.Number(t.throttle)
	if err != nil {
		return err
	}
	dirRate, err := t.set.Number(t.dirsThrottle)
	if err != nil {
		return err
	}

	if brokerRate < 0 && dirRate < 0 {
		return nil // the default of -1 means no throttle
	}

	t.env.Outln("Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is removed.")
	if brokerRate >= 0 {
		if err := t.throttleBetween(proposedRoutes(plan, inProgress, replicas), brokerRate); err != nil {
			return err
		}
	}

	if dirRate < 0 {
		return nil
	}

	var brokers []int32
	for r := range plan.dirs {
		brokers = append(brokers, r.broker)
	}
	limit := strconv.FormatInt(dirRate, 10)
	err = changeConfigs(t.admin, kmsg.ConfigResourceTypeBroker, idNames(adminclient.SortedIDs(brokers)), func(string) []configChange {
		return []configChange{{dirsThrottle, &limit}}
	})
	if err == nil {
		t.env.Outf("The replica-alter-dir throttle limit was set to %d B/s\n", dirRate)
	}
	return err
}

// route lists the brokers that a partition is copied from and to.
type route struct{ sources, destinations []int32 }

// proposedRoutes returns the routes of the reassignments in progress and in a file. If a
// partition is already being reassigned, its sources stay the same.
func proposedRoutes(
	plan *reassignmentPlan, inProgress map[clusterinfo.TopicPartition]reassignment, replicas map[clusterinfo.TopicPartition][]int32,
) map[clusterinfo.TopicPartition]route {
	routes := map[clusterinfo.TopicPartition]route{}
	for tp, r := range inProgress {
		routes[tp] = route{sources: without(r.replicas, r.adding), destinations: r.adding}
	}
	for _, tp := range plan.partitions {
		sources := replicas[tp]
		if moving, ok := routes[tp]; ok {
			sources = moving.sources
		}
		routes[tp] = route{sources: sources, destinations: without(plan.replicas[tp], sources)}
	}
	return routes
}

func without(ids, others []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return slices.Contains(others, id) })
}

// throttleBetween throttles the traffic between brokers. Each topic gets lists of its throttled replicas, as partition:broker, and
// each broker on a route gets the rate.
func (t *reassignTool) throttleBetween(routes map[clusterinfo.TopicPartition]route, bytesPerSecond int64) error {
	leaders, followers := map[string][]string{}, map[string][]string{}
	var topics []string
	var brokers []int32
	for tp, r := range routes {
		topics = append(topics, tp.Topic)
		brokers = slices.Concat(brokers, r.sources, r.destinations)
		for _, id := range r.sources {
			leaders[tp.Topic] = append(leaders[tp.Topic], fmt.Sprintf("%d:%d", tp.Partition, id))
		}
		for _, id := range r.destinations {
			followers[tp.Topic] = append(followers[tp.Topic], fmt.Sprintf("%d:%d", tp.Partition, id))
		}
	}

	err := changeConfigs(t.admin, kmsg.ConfigResourceTypeTopic, sortedCompact(topics), func(topic string) []configChange {
		from := strings.Join(sortedCompact(leaders[topic]), ",")
		to := strings.Join(sortedCompact(followers[topic]), ",")
		return []configChange{{leaderThrottledReplicas, &from}, {followerThrottledReplicas, &to}}
	})
	if err != nil {
		return err
	}

	limit := strconv.FormatInt(bytesPerSecond, 10)
	err = changeConfigs(t.admin, kmsg.ConfigResourceTypeBroker, idNames(adminclient.SortedIDs(brokers)), func(string) []configChange {
		return []configChange{{leaderThrottle, &limit}, {followerThrottle, &limit}}
	})
	if err == nil {
		t.env.Outf("The inter-broker throttle limit was set to %d B/s\n", bytesPerSecond)
	}
	return err
}
