package scenario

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

	"github.com/brolga-io/brolga/bench/brokers"
)

// perTopic is the number of partitions per topic. Kafka limits a request to 10,000 new partitions.
const perTopic = 1000

// ManyPartitions measures a broker with 10,000 partitions.
func ManyPartitions() Scenario {
	return Scenario{
		Rows: []Row{
			{Name: "partitions-10k-create", Desc: "create 10,000 partitions", Unit: "s", Target: 1.5},
			{Name: "partitions-10k-directories", Desc: "… until all directories exist", Unit: "s"},
			{Name: "partitions-10k-memory", Desc: "memory per idle partition", Unit: "KiB", Target: 2},
			{Name: "partitions-10k-idle-cpu", Desc: "CPU per 5 s with 10,000 idle partitions", Unit: "ms", Target: 50},
			{Name: "partitions-10k-restart", Desc: "startup after clean shutdown", Unit: "s", Target: 0.6},
			{Name: "partitions-10k-recovery", Desc: "startup after kill -9", Unit: "s", Target: 0.6},
			{Name: "partitions-10k-recovery-memory", Desc: "memory per idle partition after restart", Unit: "KiB", Target: 2},
		},
		Run: func(k brokers.Kind, dir string) ([]Measure, error) {
			r, err := runPartitions(k, dir, 10)
			return append([]Measure{{r.create, r.baseline}, {r.directories, r.baseline}},
				withoutBaseline(r.kibPerPartition, r.idleMs, r.restart, r.afterKill, r.kibPerPartitionAfterKill)...), err
		},
		Repeats: 3,
	}
}

// veryManyPartitions measures a broker with 100,000 partitions.
func veryManyPartitions() Scenario {
	return Scenario{
		Rows: []Row{
			{Name: "partitions-100k-create", Desc: "create 100,000 partitions", Unit: "s", Target: 20},
			{Name: "partitions-100k-directories", Desc: "… until all directories exist", Unit: "s"},
			{Name: "partitions-100k-memory", Desc: "… idle memory", Unit: "MB", Target: 300},
			{Name: "partitions-100k-open-files", Desc: "… open file descriptors", Unit: "", Target: 20_000},
			{Name: "partitions-100k-idle-cpu", Desc: "… idle CPU per 5 s", Unit: "ms", Target: 50},
			{Name: "partitions-100k-restart", Desc: "startup after clean shutdown", Unit: "s", Target: 6},
			{Name: "partitions-100k-recovery", Desc: "startup after kill -9", Unit: "s", Target: 6},
			{Name: "partitions-100k-peak-memory", Desc: "… peak memory during startup", Unit: "MB", Target: 300},
		},
		Run: func(k brokers.Kind, dir string) ([]Measure, error) {
			r, err := runPartitions(k, dir, 100)
			return append([]Measure{{r.create, r.baseline}, {r.directories, r.baseline}},
				withoutBaseline(r.megabytes, r.descriptors, r.idleMs, r.restart, r.afterKill, r.peakMB)...), err
		},
		Repeats: 1,
		OptIn:   true,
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
func runPartitions(k brokers.Kind, dir string, topics int) (r partitionsRun, err error) {
	if r.baseline, err = makeDirs(filepath.Join(dir, "baseline"), topics); err != nil {
		return r, err
	}
	b, err := k.StartIn(dir)
	if err != nil {
		return r, err
	}
	if err := b.AwaitReady(); err != nil {
		return r, b.KillAndJoin(err)
	}
	time.Sleep(brokers.IdleFor)
	empty, err := b.RSS()
	if err != nil {
		return r, b.KillAndJoin(err)
	}
	begin := time.Now()
	if r.create, err = createTopics(b, topics); err != nil {
		return r, b.KillAndJoin(err)
	}
	if err := awaitDirs(b, topics*perTopic); err != nil {
		return r, b.KillAndJoin(err)
	}
	r.directories = time.Since(begin).Seconds()
	if err := r.idle(b, empty, topics); err != nil {
		return r, b.KillAndJoin(err)
	}
	if err := b.Terminate(syscall.SIGTERM); err != nil {
		return r, err
	}
	if b, r.restart, err = k.Restart(dir); err != nil {
		return r, err
	}
	time.Sleep(brokers.IdleFor)
	if err := b.Terminate(syscall.SIGKILL); err != nil {
		return r, err
	}
	if b, r.afterKill, err = k.Restart(dir); err != nil {
		return r, err
	}
	time.Sleep(idleDelay)
	peak, err := b.PeakRSS()
	r.peakMB = float64(peak) / 1e6
	if err == nil {
		var rss int
		rss, err = b.RSS()
		r.kibPerPartitionAfterKill = float64(rss-empty) / 1024 / float64(topics*perTopic)
	}
	return r, b.KillAndJoin(err)
}

// awaitDirs waits until the given number of partition directories exist.
func awaitDirs(b *brokers.Cluster, partitions int) error {
	for deadline := time.Now().Add(5 * time.Minute); ; time.Sleep(200 * time.Millisecond) {
		names, err := filepath.Glob(filepath.Join(b.Dir, "data", "many-*"))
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
func (r *partitionsRun) idle(b *brokers.Cluster, empty, topics int) error {
	time.Sleep(idleDelay)
	const ticks = 3
	cpu, err := b.CPUOf(func() error { time.Sleep(ticks * 5 * time.Second); return nil })
	if err != nil {
		return err
	}
	r.idleMs = cpu * 1000 / ticks
	rss, err := b.RSS()
	if err != nil {
		return err
	}
	r.megabytes = float64(rss) / 1e6
	r.kibPerPartition = float64(rss-empty) / 1024 / float64(topics*perTopic)
	open, err := b.Descriptors()
	r.descriptors = float64(open)
	return err
}

// createTopics creates topics of perTopic partitions, one request per topic. It returns the time in seconds until all
// partitions have leaders.
func createTopics(b *brokers.Cluster, topics int) (seconds float64, err error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr))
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
		t.Topic, t.NumPartitions, t.ReplicationFactor = "many-"+strconv.Itoa(i), perTopic, int16(len(b.Nodes))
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
		online, err := leaders(ctx, client, len(b.Nodes))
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
