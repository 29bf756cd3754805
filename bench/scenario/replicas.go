package scenario

import (
	"context"
	"slices"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/bench/brokers"
)

// manyReplicas measures three brokers with 10,000 partitions, each with a replica on every
// broker.
func manyReplicas() Scenario {
	return Scenario{
		Rows: []Row{
			{Name: "replicas-30k-create", Desc: "create 10,000 partitions × 3", Unit: "s", Target: 10},
			{Name: "replicas-30k-rejoin", Desc: "rejoin all ISRs after kill -9", Unit: "s", Target: 15},
			{Name: "replicas-30k-memory", Desc: "leader memory per idle partition × 3", Unit: "KiB"},
			{Name: "replicas-30k-idle-cpu", Desc: "idle CPU per 5 s, all three brokers", Unit: "ms"},
		},
		Run:     runReplicas,
		Repeats: 3,
	}
}

func runReplicas(k brokers.Kind, dir string) (rows []Measure, err error) {
	const topics = 10
	b, err := k.WithNodes(3).StartIn(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = b.KillAndJoin(err) }()
	if err := b.AwaitReady(); err != nil {
		return nil, err
	}
	empty, err := b.RSS()
	if err != nil {
		return nil, err
	}
	create, err := createTopics(b, topics)
	if err != nil {
		return nil, err
	}
	var r partitionsRun
	if err := r.idle(b, empty, topics); err != nil {
		return nil, err
	}
	rejoin, err := rejoin(b, 2, topics*perTopic)
	return withoutBaseline(create, rejoin, r.kibPerPartition, r.idleMs), err
}

// rejoin kills process i and restarts it once it has left every ISR. It returns the time in seconds until the broker
// has rejoined all of them.
func rejoin(b *brokers.Cluster, i, partitions int) (seconds float64, err error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	if err := b.TerminateNode(i, syscall.SIGKILL); err != nil {
		return 0, err
	}
	id := int32(i + 1)
	if err := awaitISRs(ctx, client, id, func(in int) bool { return in == 0 }); err != nil {
		return 0, err
	}
	begin := time.Now()
	if err := b.StartNode(i); err != nil {
		return 0, err
	}
	err = awaitISRs(ctx, client, id, func(in int) bool { return in >= partitions })
	return time.Since(begin).Seconds(), err
}

// awaitISRs waits until the number of ISRs that contain the broker satisfies done.
func awaitISRs(ctx context.Context, client *kgo.Client, id int32, done func(in int) bool) error {
	for {
		req := kmsg.NewPtrMetadataRequest()
		req.Topics = nil
		resp, err := req.RequestWith(ctx, client)
		if err != nil {
			return err
		}
		in := 0
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				if slices.Contains(p.ISR, id) {
					in++
				}
			}
		}
		if done(in) {
			return nil
		}
		time.Sleep(50 * time.Millisecond)
	}
}
