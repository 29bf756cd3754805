package scenario

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/load"
)

// Failovers measures how long a producer is blocked when a leader is stopped or killed.
func Failovers() Scenario {
	return Scenario{
		Rows: []Row{
			{Name: "failover-kill", Desc: "next acks=all ack after leader kill -9", Unit: "s", Target: 1.5},
			{Name: "failover-shutdown", Desc: "… SIGTERM", Unit: "s", Target: 0.3},
		},
		Run: func(k brokers.Kind, dir string) (rows []Measure, err error) {
			b, err := k.WithNodes(3).StartIn(dir)
			if err != nil {
				return nil, err
			}
			defer func() { err = b.KillAndJoin(err) }()
			if err := b.AwaitReady(); err != nil {
				return nil, err
			}
			killed, err := failover(b, syscall.SIGKILL)
			if err != nil {
				return nil, err
			}
			stopped, err := failover(b, syscall.SIGTERM)
			return withoutBaseline(killed, stopped), err
		},
	}
}

// failover signals the leader of partition 0 while a client produces records sequentially, and returns the highest
// produce latency. It then restarts the broker and waits until all its replicas are in sync.
func failover(b *brokers.Cluster, s syscall.Signal) (seconds float64, err error) {
	var seeds []string
	for _, p := range b.Nodes {
		seeds = append(seeds, p.Addr)
	}
	// Match the Java client's default retry.backoff.ms.
	const pause = 100 * time.Millisecond
	client, err := kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.DefaultProduceTopic(load.Topic),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.MetadataMinAge(pause), kgo.RetryBackoffFn(func(int) time.Duration { return pause }))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	write := func() error { return client.ProduceSync(ctx, kgo.SliceRecord(make([]byte, 100))).FirstErr() }
	for range 100 {
		if err := write(); err != nil {
			return 0, err
		}
	}
	leader, err := leaderOf(ctx, client)
	if err != nil {
		return 0, err
	}
	ended := make(chan error, 1)
	begin := time.Now()
	go func() { ended <- b.TerminateNode(leader, s) }()
	for running := true; running; {
		// A request sent before the process exited may still have been served by it.
		select {
		case err = <-ended:
			running = false
		default:
		}
		sent := time.Now()
		err = errors.Join(err, write())
		seconds = max(seconds, time.Since(sent).Seconds())
		if err != nil {
			return 0, fmt.Errorf("after %v: %w", time.Since(begin), err)
		}
	}
	if err := b.StartNode(leader); err != nil {
		return 0, err
	}
	return seconds, awaitISRs(ctx, client, int32(leader+1), func(in int) bool { return in >= brokers.Partitions })
}

// leaderOf returns the index of the process that leads partition 0 of the benchmark topic.
func leaderOf(ctx context.Context, client *kgo.Client) (int, error) {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = nil
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return 0, err
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if p.Partition == 0 && p.Leader > 0 {
				return int(p.Leader - 1), nil
			}
		}
	}
	return 0, errors.New("partition 0 has no leader")
}
