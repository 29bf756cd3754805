package console

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// The replication throttle configs (KIP-73): the rate per broker and the throttled replicas per topic.
const (
	leaderRate       = "leader.replication.throttled.rate"
	followerRate     = "follower.replication.throttled.rate"
	leaderReplicas   = "leader.replication.throttled.replicas"
	followerReplicas = "follower.replication.throttled.replicas"
)

func (t *routeTable) throttles() {
	t.tag = "brokers"
	const c = "/clusters/{cluster}/throttle"
	t.get(c, "getThrottle", "Get the reassignment throttle.", noInput((*call).throttle))
	t.post(c, "changeThrottle", "Change or remove the reassignment throttle.", change((*call).changeThrottle))
}

// throttle returns the lowest replication throttle set on any broker, and the brokers that have a throttle.
func (c *call) throttle() (view.Throttle, error) {
	meta, err := c.cluster.Metadata(c)
	if err != nil {
		return view.Throttle{}, err
	}

	var names []string
	for _, b := range meta.Brokers {
		if b.Online {
			names = append(names, text(b.ID))
		}
	}
	all, err := c.cluster.DescribeConfigs(c, kmsg.ConfigResourceTypeBroker, names, []string{leaderRate, followerRate})
	if err != nil {
		return view.Throttle{}, err
	}

	result := view.Throttle{BytesPerSecond: -1}
	for _, name := range names {
		set := false
		for _, config := range all[name] {
			if config.Value == nil || config.Source != kmsg.ConfigSourceDynamicBrokerConfig {
				continue
			}
			if n, err := strconv.ParseInt(*config.Value, 10, 64); err == nil {
				set = true
				if result.BytesPerSecond < 0 || jsontype.Int64(n) < result.BytesPerSecond {
					result.BytesPerSecond = jsontype.Int64(n)
				}
			}
		}
		if set {
			id, _ := strconv.ParseInt(name, 10, 32)
			result.Brokers = append(result.Brokers, int32(id))
		}
	}
	return result, nil
}

// setThrottle throttles the reassignments that are about to start. Unlike kafka-reassign-partitions --throttle, it leaves those
// in progress out of the lists of throttled replicas that it sets for a topic.
func (k *cluster) setThrottle(ctx context.Context, meta *clusterinfo.Metadata, in view.Reassign) error {
	// On the leader's side, all current replicas are throttled. On the follower's side, only the new ones are.
	leaders, followers := map[string][]string{}, map[string][]string{}
	brokers := map[int32]bool{}
	for _, p := range in.Partitions {
		before := meta.Topics[p.Topic].Partitions[p.Partition].Replicas
		for _, id := range before {
			brokers[id] = true
			leaders[p.Topic] = append(leaders[p.Topic], fmt.Sprintf("%d:%d", p.Partition, id))
		}
		for _, id := range without(p.Replicas, before) {
			brokers[id] = true
			followers[p.Topic] = append(followers[p.Topic], fmt.Sprintf("%d:%d", p.Partition, id))
		}
	}

	for _, topic := range slices.Sorted(maps.Keys(leaders)) {
		change := manage.ConfigChange{
			Set: map[string]string{leaderReplicas: strings.Join(leaders[topic], ","), followerReplicas: strings.Join(followers[topic], ",")},
		}
		if _, err := k.AlterConfigs(ctx, kmsg.ConfigResourceTypeTopic, topic, change, false); err != nil {
			return err
		}
	}

	return k.setRates(ctx, slices.Sorted(maps.Keys(brokers)), int64(in.Throttle))
}

// setRates sets the leader and follower rates of the brokers.
func (k *cluster) setRates(ctx context.Context, brokers []int32, bytesPerSecond int64) error {
	limit := strconv.FormatInt(bytesPerSecond, 10)
	for _, id := range brokers {
		change := manage.ConfigChange{Set: map[string]string{leaderRate: limit, followerRate: limit}}
		if _, err := k.AlterConfigs(ctx, kmsg.ConfigResourceTypeBroker, text(id), change, false); err != nil {
			return err
		}
	}
	return nil
}

// changeThrottle changes the rate on the brokers that have a throttle. A rate of 0 removes the throttle from those
// brokers and from all topics.
func (c *call) changeThrottle(in view.NewThrottle) (jsontype.Done, error) {
	cluster := c.cluster
	current, err := c.throttle()
	switch {
	case err != nil:
		return jsontype.Done{}, err
	case in.BytesPerSecond < 0:
		return jsontype.Done{}, failure.Invalid("bytesPerSecond", "The throttle must not be negative. Use 0 to remove it.")
	case len(current.Brokers) == 0 && in.BytesPerSecond > 0:
		return jsontype.Done{}, failure.Invalid("", "No broker has a throttle. Set one when starting a reassignment.")
	}

	names := make([]string, len(current.Brokers))
	for i, id := range current.Brokers {
		names[i] = text(id)
	}

	if in.BytesPerSecond > 0 {
		limit := text(in.BytesPerSecond)
		done := jsontype.Done{DryRun: c.DryRun, Message: fmt.Sprintf("Reassignment throttle set to %s bytes per second.", limit)}
		done.Command = cluster.brokerConfigCommands(names, manage.ConfigChange{Set: map[string]string{leaderRate: limit, followerRate: limit}})
		if !c.DryRun {
			if err := cluster.setRates(c, current.Brokers, int64(in.BytesPerSecond)); err != nil {
				return jsontype.Done{}, err
			}
			c.LogChange(history.Event{Sentence: done.Message})
		}
		return done, nil
	}

	done := jsontype.Done{DryRun: c.DryRun,
		Message: fmt.Sprintf("The reassignment throttle was removed from %s.", wording.Count(len(names), "broker"))}
	unset := manage.ConfigChange{Unset: []string{leaderRate, followerRate}}
	done.Command = cluster.brokerConfigCommands(names, unset)
	if c.DryRun {
		return done, nil
	}

	for _, name := range names {
		if _, err := cluster.AlterConfigs(c, kmsg.ConfigResourceTypeBroker, name, unset, false); err != nil {
			return jsontype.Done{}, err
		}
	}
	c.LogChange(history.Event{Sentence: done.Message})
	return done, cluster.clearThrottledReplicas(c)
}

// brokerConfigCommands returns the commands that make a change on each of the brokers, one per line.
func (k *cluster) brokerConfigCommands(names []string, change manage.ConfigChange) string {
	var lines []string
	for _, name := range names {
		lines = append(lines, k.alterConfigsCommand(change, "--entity-type", "brokers", "--entity-name", name).String())
	}
	return strings.Join(lines, "\n")
}

// clearThrottledReplicas removes the lists of throttled replicas from all topics.
func (k *cluster) clearThrottledReplicas(ctx context.Context) error {
	m, err := k.Metadata(ctx)
	if err != nil {
		return err
	}

	const perRequest = 1000
	for names := range slices.Chunk(m.Names, perRequest) {
		all, err := k.DescribeConfigs(ctx, kmsg.ConfigResourceTypeTopic, names, []string{leaderReplicas, followerReplicas})
		if err != nil {
			return err
		}
		for topic, configs := range all {
			for _, config := range configs {
				if config.Source != kmsg.ConfigSourceDynamicTopicConfig {
					continue
				}
				unset := manage.ConfigChange{Unset: []string{config.Name}}
				if _, err := k.AlterConfigs(ctx, kmsg.ConfigResourceTypeTopic, topic, unset, false); err != nil {
					return err
				}
			}
		}
	}
	return nil
}
