package vskafka

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/load"
	"github.com/brolga-io/brolga/bench/scenario/members"
)

// groupBenchmark forms the groups of package members against a warmed-up broker.
func groupBenchmark() benchmark {
	return benchmark{nodes: 1, repeats: 2,
		rows: []benchmarkRow{
			{name: "group-100-join-cpu", desc: "100 members join a group", unit: "CPU s", limit: 0.1, absolute: true},
			{name: "group-100-join-time", desc: "… time until all are assigned", unit: "s"},
			{name: "group-1000-join-cpu", desc: "999 members join a group", unit: "CPU s", limit: 0.8, absolute: true},
			{name: "group-1000-join-time", desc: "… time until all are assigned", unit: "s"},
			{name: "group-1000-rebalance-cpu", desc: "… one more member joins", unit: "CPU s"},
			{name: "group-1000-rebalance-time", desc: "… time until all are reassigned", unit: "s", limit: 1.4, absolute: true},
		},
		on: func(b *brokers.Cluster) ([]float64, error) {
			if err := members.CreateTopic(b); err != nil {
				return nil, err
			}
			small, err := members.Join(b, newGroup("small"), 100)
			if err != nil {
				return nil, err
			}
			large, err := members.Join(b, newGroup("large"), members.Partitions-1)
			return []float64{small.CPU, small.Seconds, large.CPU, large.Seconds, large.OneCPU, large.OneSeconds}, err
		}}
}

func newGroup(name string) string { return fmt.Sprint(name, "-", time.Now().UnixNano()) }

// consumerGroupBenchmark is like groupBenchmark but uses the KIP-848 protocol, in which the broker sets the heartbeat interval
// (5 s).
func consumerGroupBenchmark() benchmark {
	const heartbeat = 5
	return benchmark{nodes: 1, repeats: 2,
		rows: []benchmarkRow{
			{name: "group-kip848-join-time", desc: "KIP-848: 999 members join", unit: "s", limit: 10, absolute: true},
			{name: "group-kip848-join-cpu", desc: "… broker CPU", unit: "CPU s", limit: 1, absolute: true},
			{name: "group-kip848-rebalance-time", desc: "… one more joins, time until assigned", unit: "s", limit: 2 * heartbeat, absolute: true},
			{name: "group-kip848-rebalance-cpu", desc: "… broker CPU", unit: "CPU s"},
			{name: "group-describe-all", desc: "kafka-consumer-groups describes 1,000 groups", unit: "s", limit: 1, absolute: true},
		},
		on: func(b *brokers.Cluster) ([]float64, error) {
			if err := checkConsumerProtocol(b); err != nil {
				return nil, err
			}
			if err := members.CreateTopic(b); err != nil {
				return nil, err
			}
			j, err := members.Join(b, newGroup("next"), members.Partitions-1, kgo.ServerSideBalancer())
			if err != nil {
				return nil, err
			}
			described, err := describeGroups(b, 1000)
			return []float64{j.Seconds, j.CPU, j.OneSeconds, j.OneCPU, described}, err
		}}
}

// describeGroups creates groups with one member and one committed offset each, and measures how long brolga's
// kafka-consumer-groups takes to describe all groups.
func describeGroups(b *brokers.Cluster, groups int) (seconds float64, err error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	admin, ctx := kadm.NewClient(client), context.Background()
	prefix := newGroup("one")
	for i := range groups {
		group := fmt.Sprint(prefix, "-", i)
		offsets := kadm.Offsets{}
		offsets.AddOffset(members.Topic, int32(i%members.Partitions), 0, -1)
		if err := admin.CommitAllOffsets(ctx, group, offsets); err != nil {
			return 0, err
		}
		req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
		req.Group, req.MemberID, req.RebalanceTimeoutMillis = group, "member", 60_000
		req.SubscribedTopicNames, req.Topics = []string{load.Topic}, []kmsg.ConsumerGroupHeartbeatRequestTopic{}
		resp, err := req.RequestWith(ctx, client)
		if err == nil {
			err = kerr.ErrorForCode(resp.ErrorCode)
		}
		if err != nil {
			return 0, fmt.Errorf("member of group %s failed: %w", group, err)
		}
	}
	begin := time.Now()
	out, err := exec.CommandContext(ctx, "bin/kafka-consumer-groups", "--bootstrap-server", b.Addr,
		"--describe", "--all-groups").CombinedOutput()
	seconds = time.Since(begin).Seconds()
	if n := strings.Count(string(out), prefix); err == nil && n < groups {
		err = fmt.Errorf("kafka-consumer-groups listed %d of %d groups", n, groups)
	}
	if err != nil {
		return 0, fmt.Errorf("%w: %.300s", err, out)
	}
	return seconds, nil
}

// checkConsumerProtocol returns an error unless the broker supports ConsumerGroupHeartbeat. Without that API, the client would
// fall back to the classic protocol.
func checkConsumerProtocol(b *brokers.Cluster) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr))
	if err != nil {
		return err
	}
	defer client.Close()
	resp, err := kmsg.NewPtrApiVersionsRequest().RequestWith(context.Background(), client)
	if err != nil {
		return err
	}
	for _, k := range resp.ApiKeys {
		if k.ApiKey == kmsg.NewPtrConsumerGroupHeartbeatRequest().Key() {
			return nil
		}
	}
	return errors.New("the broker does not support KIP-848 consumer groups")
}
