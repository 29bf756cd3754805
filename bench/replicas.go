package main

import (
	"context"
	"slices"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// manyReplicas measures three brokers with 10,000 partitions, each with a replica on every
// broker.
func manyReplicas() scenario {
	return scenario{
		rows: []value{
			{name: "replicas-30k-create", desc: "create 10,000 partitions × 3", unit: "s", target: 10},
			{name: "replicas-30k-rejoin", desc: "rejoin all ISRs after kill -9", unit: "s", target: 15},
			{name: "replicas-30k-memory", desc: "leader memory per idle partition × 3", unit: "KiB"},
			{name: "replicas-30k-idle-cpu", desc: "idle CPU per 5 s, all three brokers", unit: "ms"},
		},
		run:     runReplicas,
		repeats: 3,
	}
}

func runReplicas(k kind, dir string) (rows []measure, err error) {
	const topics = 10
	b, err := k.of(3).startIn(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = b.killAndJoin(err) }()
	if err := b.ready(); err != nil {
		return nil, err
	}
	empty, err := b.rss()
	if err != nil {
		return nil, err
	}
	create, err := b.createTopics(topics)
	if err != nil {
		return nil, err
	}
	var r partitionsRun
	if err := r.idle(b, empty, topics); err != nil {
		return nil, err
	}
	rejoin, err := b.rejoin(2, topics*perTopic)
	return withoutBaseline(create, rejoin, r.kibPerPartition, r.idleMs), err
}

// rejoin kills process i and restarts it once it has left every ISR. It returns the time in seconds until the broker
// has rejoined all of them.
func (b *broker) rejoin(i, partitions int) (seconds float64, err error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(b.addr))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	if err := b.terminateOne(i, syscall.SIGKILL); err != nil {
		return 0, err
	}
	id := int32(i + 1)
	if err := awaitISRs(ctx, client, id, func(in int) bool { return in == 0 }); err != nil {
		return 0, err
	}
	begin := time.Now()
	if err := b.run(i); err != nil {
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
