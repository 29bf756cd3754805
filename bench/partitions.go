package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/bench/load"
)

// perTopic is the number of partitions per topic. Kafka limits a request to 10,000 new partitions.
const perTopic = 1000

// manyPartitions measures a broker with 10,000 partitions.
func manyPartitions() scenario {
	return scenario{
		rows: []value{
			{name: "partitions-10k-create", desc: "create 10,000 partitions", unit: "s", target: 1.5},
			{name: "partitions-10k-directories", desc: "… until all directories exist", unit: "s"},
			{name: "partitions-10k-memory", desc: "memory per idle partition", unit: "KiB", target: 2},
			{name: "partitions-10k-idle-cpu", desc: "CPU per 5 s with 10,000 idle partitions", unit: "ms", target: 50},
			{name: "partitions-10k-restart", desc: "startup after clean shutdown", unit: "s", target: 0.6},
			{name: "partitions-10k-recovery", desc: "startup after kill -9", unit: "s", target: 0.6},
			{name: "partitions-10k-recovery-memory", desc: "memory per idle partition after restart", unit: "KiB", target: 2},
		},
		run: func(k kind, dir string) ([]measure, error) {
			r, err := runPartitions(k, dir, 10)
			return append([]measure{{r.create, r.baseline}, {r.directories, r.baseline}},
				withoutBaseline(r.kibPerPartition, r.idleMs, r.restart, r.afterKill, r.kibPerPartitionAfterKill)...), err
		},
		repeats: 3,
	}
}

// veryManyPartitions measures a broker with 100,000 partitions.
func veryManyPartitions() scenario {
	return scenario{
		rows: []value{
			{name: "partitions-100k-create", desc: "create 100,000 partitions", unit: "s", target: 20},
			{name: "partitions-100k-directories", desc: "… until all directories exist", unit: "s"},
			{name: "partitions-100k-memory", desc: "… idle memory", unit: "MB", target: 300},
			{name: "partitions-100k-open-files", desc: "… open file descriptors", unit: "", target: 20_000},
			{name: "partitions-100k-idle-cpu", desc: "… idle CPU per 5 s", unit: "ms", target: 50},
			{name: "partitions-100k-restart", desc: "startup after clean shutdown", unit: "s", target: 6},
			{name: "partitions-100k-recovery", desc: "startup after kill -9", unit: "s", target: 6},
			{name: "partitions-100k-peak-memory", desc: "… peak memory during startup", unit: "MB", target: 300},
		},
		run: func(k kind, dir string) ([]measure, error) {
			r, err := runPartitions(k, dir, 100)
			return append([]measure{{r.create, r.baseline}, {r.directories, r.baseline}},
				withoutBaseline(r.megabytes, r.descriptors, r.idleMs, r.restart, r.afterKill, r.peakMB)...), err
		},
		repeats: 1,
		optIn:   true,
	}
}

// partitionsRun holds the results of one broker with many partitions. Times are in seconds.
type partitionsRun struct {
	baseline                                  float64 // time to create only the directories
	create, directories                       float64
	restart, afterKill                        float64
	megabytes, peakMB                         float64
	kibPerPartition, kibPerPartitionAfterKill float64
	descriptors, idleMs                       float64
}

// runPartitions creates topics with perTopic partitions each, leaves the broker idle, restarts
// it, and kills and restarts it.
func runPartitions(k kind, dir string, topics int) (r partitionsRun, err error) {
	if r.baseline, err = makeDirs(filepath.Join(dir, "baseline"), topics); err != nil {
		return r, err
	}
	b, err := k.startIn(dir)
	if err != nil {
		return r, err
	}
	if err := b.ready(); err != nil {
		return r, b.killAndJoin(err)
	}
	time.Sleep(idleFor)
	empty, err := b.rss()
	if err != nil {
		return r, b.killAndJoin(err)
	}
	begin := time.Now()
	if r.create, err = b.createTopics(topics); err != nil {
		return r, b.killAndJoin(err)
	}
	if err := b.awaitDirs(topics * perTopic); err != nil {
		return r, b.killAndJoin(err)
	}
	r.directories = time.Since(begin).Seconds()
	if err := r.idle(b, empty, topics); err != nil {
		return r, b.killAndJoin(err)
	}
	if err := b.terminate(syscall.SIGTERM); err != nil {
		return r, err
	}
	if b, r.restart, err = k.restart(dir); err != nil {
		return r, err
	}
	time.Sleep(idleFor)
	if err := b.terminate(syscall.SIGKILL); err != nil {
		return r, err
	}
	if b, r.afterKill, err = k.restart(dir); err != nil {
		return r, err
	}
	time.Sleep(idleDelay)
	peak, err := b.peakRSS()
	r.peakMB = float64(peak) / 1e6
	if err == nil {
		var rss int
		rss, err = b.rss()
		r.kibPerPartitionAfterKill = float64(rss-empty) / 1024 / float64(topics*perTopic)
	}
	return r, b.killAndJoin(err)
}

// awaitDirs waits until the given number of partition directories exist.
func (b *broker) awaitDirs(partitions int) error {
	for deadline := time.Now().Add(5 * time.Minute); ; time.Sleep(200 * time.Millisecond) {
		names, err := filepath.Glob(filepath.Join(b.dir, "data", "many-*"))
		if err != nil || len(names) >= partitions {
			return err
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("only %d of %d directories were created", len(names), partitions)
		}
	}
}

// idleDelay is how long partitions must be unused to count as idle. It exceeds the checkpoint interval.
const idleDelay = 12 * time.Second

// idle measures a broker whose partitions are idle.
func (r *partitionsRun) idle(b *broker, empty, topics int) error {
	time.Sleep(idleDelay)
	const ticks = 3
	cpu, err := b.cpuOf(func() error { time.Sleep(ticks * 5 * time.Second); return nil })
	if err != nil {
		return err
	}
	r.idleMs = cpu * 1000 / ticks
	rss, err := b.rss()
	if err != nil {
		return err
	}
	r.megabytes = float64(rss) / 1e6
	r.kibPerPartition = float64(rss-empty) / 1024 / float64(topics*perTopic)
	open, err := b.descriptors()
	r.descriptors = float64(open)
	return err
}

// restart starts a broker in an existing directory. It returns the broker and the time in seconds until the first
// acknowledged record.
func (k kind) restart(dir string) (*broker, float64, error) {
	b, err := k.startIn(dir)
	if err != nil {
		return nil, 0, err
	}
	if err := load.FirstAck(b.addr, false); err != nil {
		return nil, 0, b.killAndJoin(err)
	}
	return b, time.Since(b.started).Seconds(), nil
}

// createTopics creates topics of perTopic partitions, one request per topic. It returns the time in seconds until all
// partitions have leaders.
func (b *broker) createTopics(topics int) (seconds float64, err error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(b.addr))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	begin := time.Now()
	for i := range topics {
		req := kmsg.NewPtrCreateTopicsRequest()
		req.TimeoutMillis = 120_000
		t := kmsg.NewCreateTopicsRequestTopic()
		t.Topic, t.NumPartitions, t.ReplicationFactor = "many-"+strconv.Itoa(i), perTopic, int16(len(b.at))
		req.Topics = append(req.Topics, t)
		resp, err := req.RequestWith(ctx, client)
		if err != nil {
			return 0, err
		}
		if code := resp.Topics[0].ErrorCode; code != 0 {
			return 0, fmt.Errorf("CreateTopics failed with error code %d", code)
		}
	}
	// Sleep between polls so that they do not slow the broker down.
	for ; ; time.Sleep(5 * time.Millisecond) {
		online, err := leaders(ctx, client, len(b.at))
		if err != nil || online >= topics*perTopic {
			return time.Since(begin).Seconds(), err
		}
	}
}

// leaders counts the partitions that have a leader and all replicas in sync.
func leaders(ctx context.Context, client *kgo.Client, replicas int) (int, error) {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = nil
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return 0, err
	}
	n := 0
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if p.Leader >= 0 && p.ErrorCode == 0 && len(p.ISR) == replicas {
				n++
			}
		}
	}
	return n, nil
}

// makeDirs is the baseline for topic creation: it creates the directories and partition.metadata files on a single
// goroutine and returns the elapsed seconds.
func makeDirs(dir string, topics int) (float64, error) {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return 0, err
	}
	begin := time.Now()
	for t := range topics {
		for p := range perTopic {
			sub := filepath.Join(dir, fmt.Sprintf("many-%d-%d", t, p))
			if err := os.Mkdir(sub, 0o755); err != nil {
				return 0, err
			}
			text := []byte("version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAA\n")
			if err := os.WriteFile(filepath.Join(sub, "partition.metadata"), text, 0o644); err != nil {
				return 0, err
			}
		}
	}
	return time.Since(begin).Seconds(), nil
}
