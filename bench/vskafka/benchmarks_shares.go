package vskafka

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/bench/brokers"
)

const (
	shareTopic      = "shared"
	sharePartitions = 4
	shareMembers    = 8
	shareRecords    = 400_000
)

// shareBenchmark measures the broker's CPU time while the members of a share group consume and accept records.
func shareBenchmark() benchmark {
	return benchmark{nodes: 1, repeats: 2,
		rows: []benchmarkRow{{name: "share-group-cpu", desc: "share group accepts 1,000,000 records", unit: "CPU s"}},
		on: func(b *brokers.Cluster) ([]float64, error) {
			ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
			defer cancel()
			group := newGroup("queue")
			if err := fillShareTopic(ctx, b, group); err != nil {
				return nil, err
			}
			cpu, err := b.CPUOf(func() error { return acceptAll(ctx, b, group) })
			return []float64{cpu * 1e6 / shareRecords}, err
		}}
}

// fillShareTopic produces the records and configures the group to start at the earliest offset.
func fillShareTopic(ctx context.Context, b *brokers.Cluster, group string) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr), kgo.DefaultProduceTopic(shareTopic),
		kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	if err != nil {
		return err
	}
	defer client.Close()
	reset, earliest := kmsg.NewIncrementalAlterConfigsRequestResourceConfig(), "earliest"
	reset.Name, reset.Value = "share.auto.offset.reset", &earliest
	resource := kmsg.NewIncrementalAlterConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = kmsg.ConfigResourceTypeGroupConfig, group
	resource.Configs = append(resource.Configs, reset)
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	req.Resources = append(req.Resources, resource)
	resp, err := req.RequestWith(ctx, client)
	if err == nil {
		err = kerr.ErrorForCode(resp.Resources[0].ErrorCode)
	}
	if err != nil {
		return fmt.Errorf("the broker does not support share groups: %w", err)
	}
	_, err = kadm.NewClient(client).CreateTopic(ctx, sharePartitions, 1, nil, shareTopic)
	if errors.Is(err, kerr.TopicAlreadyExists) {
		return nil // already filled by an earlier repetition
	}
	if err != nil {
		return err
	}
	var failed atomic.Pointer[error]
	value := make([]byte, 100)
	for range shareRecords {
		client.Produce(ctx, &kgo.Record{Value: value}, func(_ *kgo.Record, err error) {
			if err != nil {
				failed.Store(&err)
			}
		})
	}
	if err := client.Flush(ctx); err != nil {
		return err
	}
	if err := failed.Load(); err != nil {
		return *err
	}
	return nil
}

// acceptAll returns once the members have accepted every record and the broker has confirmed the acknowledgements.
func acceptAll(ctx context.Context, b *brokers.Cluster, group string) error {
	ctx, done := context.WithCancel(ctx)
	defer done()
	var left atomic.Int64
	left.Store(shareRecords)
	var members sync.WaitGroup
	errs := make([]error, shareMembers)
	for i := range errs {
		members.Go(func() {
			client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr), kgo.ConsumeTopics(shareTopic), kgo.ShareGroup(group))
			if err != nil {
				errs[i] = err
				done()
				return
			}
			defer client.Close()
			for left.Load() > 0 && ctx.Err() == nil {
				if left.Add(-int64(client.PollFetches(ctx).NumRecords())) <= 0 {
					done()
				}
			}
			errs[i] = client.FlushAcks(context.WithoutCancel(ctx))
		})
	}
	members.Wait()
	if n := left.Load(); n > 0 {
		errs = append(errs, fmt.Errorf("%d of %d records were not delivered", n, shareRecords))
	}
	return errors.Join(errs...)
}
