package main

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

	"github.com/brolga-io/brolga/bench/load"
)

// groupContest runs manyMembers with a broker that has been warmed up.
func groupContest() contest {
	return contest{nodes: 1, repeats: 2,
		rows: []contestRow{
			{name: "g1", what: "100 members join a group", unit: "CPU s", most: 0.1, absolute: true},
			{name: "g1wait", what: "… until all have partitions", unit: "s"},
			{name: "g1x10", what: "999 members join a group", unit: "CPU s", most: 0.8, absolute: true},
			{name: "g1x10w", what: "… until all have partitions", unit: "s"},
			{name: "g1one", what: "… one more", unit: "CPU s"},
			{name: "g1wall", what: "… until all have partitions again", unit: "s", most: 1.4, absolute: true},
		},
		on: func(b *broker) ([]float64, error) {
			if err := b.createGroupTopic(); err != nil {
				return nil, err
			}
			small, err := b.join(newGroup("small"), 100)
			if err != nil {
				return nil, err
			}
			large, err := b.join(newGroup("large"), groupPartitions-1)
			return []float64{small.cpu, small.seconds, large.cpu, large.seconds, large.oneCPU, large.oneSeconds}, err
		}}
}

func newGroup(name string) string { return fmt.Sprint(name, "-", time.Now().UnixNano()) }

// nextGroupContest does the same with the group protocol of KIP-848, in which the broker
// determines the heartbeat interval of 5 s.
func nextGroupContest() contest {
	const heartbeat = 5
	return contest{nodes: 1, repeats: 2,
		rows: []contestRow{
			{name: "g2join", what: "KIP-848: 999 members join", unit: "s", most: 10, absolute: true},
			{name: "g2cpu", what: "… CPU of it", unit: "CPU s", most: 1, absolute: true},
			{name: "g2", what: "… one more, until all have partitions", unit: "s", most: 2 * heartbeat, absolute: true},
			{name: "g2onecpu", what: "… CPU of it", unit: "CPU s"},
			{name: "g2tool", what: "kafka-consumer-groups describes 1,000 groups", unit: "s", most: 1, absolute: true},
		},
		on: func(b *broker) ([]float64, error) {
			if err := b.hasNextGroups(); err != nil {
				return nil, err
			}
			if err := b.createGroupTopic(); err != nil {
				return nil, err
			}
			j, err := b.join(newGroup("next"), groupPartitions-1, kgo.ServerSideBalancer())
			if err != nil {
				return nil, err
			}
			described, err := b.describeGroups(1000)
			return []float64{j.seconds, j.cpu, j.oneSeconds, j.oneCPU, described}, err
		}}
}

// describeGroups makes groups with a member and a committed offset each, and measures how long our tool
// needs to describe all groups of the broker.
func (b *broker) describeGroups(groups int) (seconds float64, err error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(b.addr))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	admin, ctx := kadm.NewClient(client), context.Background()
	prefix := newGroup("one")
	for i := range groups {
		group := fmt.Sprint(prefix, "-", i)
		offsets := kadm.Offsets{}
		offsets.AddOffset(groupTopic, int32(i%groupPartitions), 0, -1)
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
			return 0, fmt.Errorf("a member of %s: %w", group, err)
		}
	}
	begin := time.Now()
	out, err := exec.CommandContext(ctx, "bin/kafka-consumer-groups", "--bootstrap-server", b.addr,
		"--describe", "--all-groups").CombinedOutput()
	seconds = time.Since(begin).Seconds()
	if n := strings.Count(string(out), prefix); err == nil && n < groups {
		err = fmt.Errorf("the tool shows %d of %d groups", n, groups)
	}
	if err != nil {
		return 0, fmt.Errorf("%w: %.300s", err, out)
	}
	return seconds, nil
}

// hasNextGroups reports whether the broker supports ConsumerGroupHeartbeat. Without it, the
// client would join as a classic member.
func (b *broker) hasNextGroups() error {
	client, err := kgo.NewClient(kgo.SeedBrokers(b.addr))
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
	return errors.New("it has no groups of KIP-848")
}
