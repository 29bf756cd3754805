package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
	"golang.org/x/sync/errgroup"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// cluster is a connection to the source or the destination. A source may be as old as Kafka 2.4, and then lacks some of the requests.
type cluster struct {
	role    string // "source" or "destination"
	id      string
	conn    *adminclient.Client
	admin   *kadm.Client
	manager resources.Admin
	props   connection.Props
	brokers []int32
}

// openSource connects to the cluster that a client properties file describes.
func openSource(env *process.Env, file string) (*cluster, error) {
	props, err := connection.LoadProps(file)
	if err != nil {
		return nil, fmt.Errorf("Failed to read %s: %w", file, err)
	}
	servers := props["bootstrap.servers"]
	if servers == "" {
		return nil, fmt.Errorf("In %s, set bootstrap.servers to the addresses of the source cluster.", file)
	}
	if _, err := connection.SecurityOptions(props, nil); err != nil {
		return nil, fmt.Errorf("Invalid security settings in %s: %w", file, err)
	}

	found, err := nodeinfo.Reachable(servers, props)
	if err != nil {
		return nil, fmt.Errorf("Failed to connect to the source in %s. %w", file, err)
	}

	quiet := *env
	quiet.Stderr = io.Discard // errors report the outcome instead of each attempt
	props.OrDefault("client.id", "brolga-mirror-tool")
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(wire.APIKeyAdmin, 0)
	versions.SetMaxKeyVersion(kmsg.Fetch.Int16(), 12) // later versions need topic IDs, which a broker may offer without having them

	servers = strings.Join(found.Servers, ",")
	conn, err := adminclient.New(&quiet, props, servers, append(adminapi.ClientOptions(), kgo.MaxVersions(versions))...)
	if err != nil {
		return nil, err
	}
	return newCluster("source", conn, props)
}

// newCluster identifies the cluster of a connection, which it closes on failure.
func newCluster(role string, conn *adminclient.Client, props connection.Props) (*cluster, error) {
	c := &cluster{role: role, conn: conn, admin: kadm.NewClient(conn.Client.Client), props: props}
	c.manager = resources.Admin{Kafka: conn.Client.Client}
	described, err := call(c, "list the brokers", c.admin.BrokerMetadata)
	if err != nil {
		conn.Close()
		return nil, err
	}

	c.id, c.brokers = described.Cluster, described.Brokers.NodeIDs()
	return c, nil
}

// call retries a request through transient failures. Unlike adminclient.Call, it keeps the library's errors, instead of imitating Java's.
func call[T any](c *cluster, action string, try func(context.Context) (T, error)) (T, error) {
	var result T
	var lastErr error
	err := c.conn.Retry(action, func(ctx context.Context) error {
		result, lastErr = try(ctx) // Retry's own error is not returned, so the library's is kept
		if lastErr != nil && failure.BrokerLost(lastErr) {
			return kerr.NetworkException
		}
		return lastErr
	})
	if err == nil {
		return result, nil
	}

	if adminclient.IsUnsupported(err) {
		lastErr = errors.ErrUnsupported
	}
	return result, fmt.Errorf("Failed to %s in the %s: %w", action, c.role, lastErr)
}

// do is call for a request without a result.
func (c *cluster) do(action string, try func(context.Context) error) error {
	_, err := call(c, action, func(ctx context.Context) (any, error) { return nil, try(ctx) })
	return err
}

// topics describes the named topics, or all that the principal may describe.
func (c *cluster) topics(names ...string) (kadm.TopicDetails, error) {
	return call(c, "describe the topics", func(ctx context.Context) (kadm.TopicDetails, error) {
		described, err := c.admin.Metadata(kadm.WithAuthorizedOps(ctx), names...) // this option bypasses the library's cache
		return described.Topics, err
	})
}

// bounds holds the log start offset, the last stable offset and the high watermark of a partition.
type bounds struct {
	start, stable, end int64
	// logEnd is the log end offset. Only fullBounds sets it.
	logEnd int64
}

// bounds returns the offsets of each partition of a topic.
func (c *cluster) bounds(topic string) (map[int32]bounds, error) {
	return call(c, "list the offsets of "+topic, func(ctx context.Context) (map[int32]bounds, error) {
		starts, startErr := c.admin.ListStartOffsets(ctx, topic)
		stable, stableErr := c.admin.ListCommittedOffsets(ctx, topic)
		ends, endErr := c.admin.ListEndOffsets(ctx, topic)
		if err := cmp.Or(startErr, stableErr, endErr, starts.Error(), stable.Error(), ends.Error()); err != nil {
			return nil, err
		}

		all := map[int32]bounds{}
		for p, start := range starts[topic] {
			all[p] = bounds{start: start.Offset, stable: stable[topic][p].Offset, end: ends[topic][p].Offset}
		}
		return all, nil
	})
}

// fullBounds is like bounds, but includes the log ends. They are read first, so one exceeds the high watermark only if records that
// were written before the call have not been replicated.
func (c *cluster) fullBounds(topic string) (map[int32]bounds, error) {
	logEnds, err := c.logEnds(topic)
	if err != nil {
		return nil, err
	}

	all, err := c.bounds(topic)
	for p, b := range all {
		b.logEnd = max(b.end, logEnds[p])
		all[p] = b
	}
	return all, err
}

// logEnds returns the log end offset of each partition of a topic. Unlike the high watermark, it includes records that the leader has
// acknowledged with acks=1, but not yet replicated.
func (c *cluster) logEnds(topic string) (map[int32]int64, error) {
	// This is Kafka's ListOffsetsRequest.DEBUGGING_REPLICA_ID. Followers also respond to it, so the library must not choose the broker.
	const debuggingReplica = -2
	return call(c, "list the log ends of "+topic, func(ctx context.Context) (map[int32]int64, error) {
		described, err := c.admin.Metadata(kadm.WithAuthorizedOps(ctx), topic) // this option bypasses the library's cache
		if err := cmp.Or(err, described.Topics.Error()); err != nil {
			return nil, err
		}

		partitions := described.Topics[topic].Partitions
		byLeader := map[int32][]kmsg.ListOffsetsRequestTopicPartition{}
		for _, p := range partitions {
			if p.Leader < 0 {
				return nil, kerr.LeaderNotAvailable
			}
			byLeader[p.Leader] = append(byLeader[p.Leader],
				kmsg.ListOffsetsRequestTopicPartition{Partition: p.Partition, CurrentLeaderEpoch: p.LeaderEpoch, Timestamp: adminclient.LatestOffset})
		}

		ends := map[int32]int64{}
		for leader, queries := range byLeader {
			req := kmsg.NewPtrListOffsetsRequest()
			req.ReplicaID, req.Topics = debuggingReplica, []kmsg.ListOffsetsRequestTopic{{Topic: topic, Partitions: queries}}
			resp, err := req.RequestWith(ctx, c.conn.Client.Broker(int(leader)))
			if err != nil {
				return nil, err
			}
			for _, t := range resp.Topics {
				for _, p := range t.Partitions {
					if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
						return nil, err
					}
					ends[p.Partition] = p.Offset
				}
			}
		}

		if len(ends) != len(partitions) {
			return nil, errors.New("the response omits a partition")
		}
		return ends, nil
	})
}

// topicConfigs holds the effective configuration of a topic.
type topicConfigs struct {
	values    map[string]string
	overrides []string // the keys that are set on the topic itself
}

func (c *cluster) configs(topic string) (topicConfigs, error) {
	all, err := call(c, "describe topic "+topic, func(ctx context.Context) (map[string]resources.Configs, error) {
		return c.manager.Configs(ctx, kmsg.ConfigResourceTypeTopic, topic)
	})
	return topicConfigs{values: all[topic].Effective, overrides: sortedKeys(all[topic].Dynamic)}, err
}

// hasPolicy reports whether cleanup.policy includes "compact" or "delete".
func (t topicConfigs) hasPolicy(policy string) bool {
	return slices.Contains(config.SplitList(t.values["cleanup.policy"]), policy)
}

// number returns a numeric value, or -1 if the topic has none.
func (t topicConfigs) number(key string) int64 {
	n, err := strconv.ParseInt(t.values[key], 10, 64)
	if err != nil {
		return -1
	}
	return n
}

// groups lists the groups. It describes those for which the listing has no state.
func (c *cluster) groups() (kadm.ListedGroups, error) {
	return call(c, "list the groups", func(ctx context.Context) (kadm.ListedGroups, error) {
		listed, err := c.admin.ListGroups(ctx)
		for _, g := range where(listed.Sorted(), func(g kadm.ListedGroup) bool { return g.State == "" }) { // before Kafka 2.6
			described, describeErr := c.admin.DescribeGroups(ctx, g.Group)
			if !errors.Is(describeErr, kerr.GroupAuthorizationFailed) { // reading its offsets reports that
				err = cmp.Or(err, describeErr)
			}
			g.State = described[g.Group].State
			listed[g.Group] = g
		}
		return listed, err
	})
}

func isShareGroup(g kadm.ListedGroup) bool { return g.ProtocolType == "share" }

// hasMembers reports whether a group is known to be in use.
func hasMembers(g kadm.ListedGroup) bool {
	return !slices.Contains([]string{"", "Empty", "Dead"}, g.State)
}

// subscriptions returns the topics that the members of a classic, consumer or share group are reading.
func (c *cluster) subscriptions(group kadm.ListedGroup) ([]string, error) {
	return call(c, "describe group "+group.Group, func(ctx context.Context) ([]string, error) {
		if isShareGroup(group) {
			described, err := c.admin.DescribeShareGroups(ctx, group.Group)
			return described.SubscribedTopics(), cmp.Or(err, described.Error())
		}

		classic, err := c.admin.DescribeGroups(ctx, group.Group)
		isClassic := err == nil && classic.Error() == nil && classic[group.Group].State != "Dead"
		if err != nil || !hasMembers(group) || isClassic {
			return classic.JoinTopics(), err
		}

		// The group has members, yet DescribeGroups does not know it as a classic group.
		described, err := c.admin.DescribeConsumerGroups(ctx, group.Group)
		return described.AssignedPartitions().Topics(), err
	})
}

// committed returns the offsets of a group. If stable is set, it waits for transactional commits to end.
func (c *cluster) committed(group string, stable bool) (kadm.Offsets, error) {
	return call(c, "read the offsets of group "+group, func(ctx context.Context) (kadm.Offsets, error) {
		if stable {
			ctx = kadm.RequireStable(ctx)
		}
		fetched, err := c.admin.FetchOffsets(ctx, group)
		if errors.Is(err, kerr.GroupIDNotFound) {
			return nil, nil
		}

		offsets := fetched.Offsets()
		offsets.DeleteFunc(func(o kadm.Offset) bool { return o.At < 0 }) // the partition has no committed offset
		return offsets, cmp.Or(err, fetched.Error())
	})
}

// inParallel calls do for each item, a few at a time.
func inParallel[T any](items []T, do func(T)) {
	const workers = 4
	var running errgroup.Group
	running.SetLimit(workers)
	for _, item := range items {
		running.Go(func() error {
			do(item)
			return nil
		})
	}
	_ = running.Wait() // no call returns an error
}

func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }

// isRepartitionTopic reports whether Kafka Streams deletes a topic's records as soon as it has processed them.
func isRepartitionTopic(name string) bool { return strings.HasSuffix(name, "-repartition") }

// groupConfigs returns the configs of groups, by name.
func (c *cluster) groupConfigs(groups ...string) (map[string]resources.Configs, error) {
	return call(c, "describe the group configs", func(ctx context.Context) (map[string]resources.Configs, error) {
		return c.manager.Configs(ctx, kmsg.ConfigResourceTypeGroupConfig, groups...)
	})
}
