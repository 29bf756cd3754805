package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// churnEvery is the interval between topic creations. Each topic exists for two intervals.
const churnEvery = 5 * time.Second

// runChurn repeatedly creates a topic, sets its configs, adds partitions, produces a record and later deletes the
// topic. Each iteration also changes a dynamic broker config. Requests may fail while a node restarts; such errors are
// only counted.
func (r *run) runChurn(ctx context.Context) error {
	admin := kadm.NewClient(r.client)
	number := 0
	var topics []string // topics that may still exist
	return every(ctx, churnEvery, func() error {
		ctx, cancel := context.WithTimeout(ctx, 2*churnEvery)
		defer cancel()
		number++
		name := fmt.Sprint("churn-", number)
		topics = append(topics, name)
		if err := r.churn(ctx, admin, name, number); err != nil {
			r.load.adminFailures.Add(1)
		}
		for len(topics) > 2 {
			resp, err := admin.DeleteTopic(ctx, topics[0])
			if err == nil {
				err = resp.Err
			}
			if err != nil && !errors.Is(err, kerr.UnknownTopicOrPartition) {
				r.load.adminFailures.Add(1)
				break // retry in the next iteration
			}
			topics = topics[1:]
		}
		return nil
	})
}

func (r *run) churn(ctx context.Context, admin *kadm.Client, name string, number int) error {
	replicas := int16(1 + number%nodeCount)
	if _, err := admin.CreateTopic(ctx, int32(1+number%4), replicas, nil, name); err != nil {
		return err
	}
	r.load.topics.Add(1)
	retention := fmt.Sprint(60_000 + number)
	if _, err := admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Name: "retention.ms", Value: &retention}}, name); err != nil {
		return err
	}
	if _, err := admin.UpdatePartitions(ctx, 6, name); err != nil {
		return err
	}
	if _, err := admin.AlterBrokerConfigs(ctx,
		[]kadm.AlterConfig{{Name: "message.max.bytes", Value: kadm.StringPtr(fmt.Sprint(2_000_000 + number%2))}}); err != nil {
		return err
	}
	record := &kgo.Record{Topic: name, Value: padded("churn")}
	return r.client.ProduceSync(ctx, record).FirstErr()
}

// restartEvery is the interval between restarts, and down is how long a node stays stopped.
const (
	restartEvery = 2 * time.Minute
	down         = 5 * time.Second
)

// runRestarts restarts nodes 2 and 3 in turn, twice with SIGTERM and twice with kill -9. It
// never restarts node 1.
func (r *run) runRestarts(ctx context.Context) error {
	number := 0
	return every(ctx, restartEvery, func() error {
		n := r.cluster.Nodes[1+number%2]
		if number/2%2 == 1 {
			n.Kill()
			r.load.kills.Add(1)
		} else {
			if err := n.Stop(stopTimeout); err != nil {
				return err
			}
			r.load.restarts.Add(1)
		}
		number++
		select {
		case <-ctx.Done():
		case <-time.After(down):
		}
		return n.Start()
	})
}
