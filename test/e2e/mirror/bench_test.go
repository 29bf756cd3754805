//go:build integration

package mirror

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/test/fault/torture/proxy"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// The benchmarks measure mirroring against its performance targets. `make bench NAME=mirror` runs them.

const (
	recordBytes    = 1024
	loadPartitions = 8
	mib            = 1 << 20
)

// defaults undoes the settings of small that affect the results.
var defaults = []string{"mirror.discovery.interval.ms=", "mirror.offsets.interval.ms=", "mirror.promote.quiet.ms="}

// optimizeJava gives the JVMs the compiler and the memory that the tests deny them.
func optimizeJava(b *testing.B) { b.Setenv("_JAVA_OPTIONS", "-XX:TieredStopAtLevel=4 -Xms1g -Xmx1g") }

// load writes uncompressed records, of which every tenth in a partition has the same key. It returns the sum of the end offsets.
func (c *cluster) load(topic string, size int) int64 {
	producer := c.Client(c.t, kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerBatchMaxBytes(128<<10),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1))
	defer producer.Close()
	value, sent := make([]byte, recordBytes), kgo.AbortingFirstErrPromise(producer)
	for i := range size / recordBytes {
		r := &kgo.Record{Topic: topic, Partition: int32(i % loadPartitions), Key: []byte("repeated"), Value: value}
		if i/loadPartitions%10 != 0 {
			r.Key = fmt.Append(nil, i)
		}
		producer.Produce(c.t.Context(), r, sent.Promise())
	}
	check(c.t, sent.Err())
	return c.end(topic)
}

// cpu returns the seconds of CPU time that a process has used.
func cpu(b *testing.B, pid int) float64 {
	const utime, stime, ticksPerSecond = 11, 12, 100 // field indexes after the name
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	check(b, err)
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	user, userErr := strconv.ParseFloat(fields[utime], 64)
	system, systemErr := strconv.ParseFloat(fields[stime], 64)
	check(b, userErr, systemErr)
	return (user + system) / ticksPerSecond
}

func seconds(do func()) float64 {
	began := time.Now()
	do()
	return time.Since(began).Seconds()
}

func quantile(values []float64, q float64) float64 {
	return slices.Sorted(slices.Values(values))[int(q*float64(len(values)))]
}

// discard stops a cluster and frees its disk space.
func (c *cluster) discard() {
	for _, n := range c.Nodes {
		n.Kill()
		check(c.t, os.RemoveAll(n.Get("log.dirs")))
	}
	syscall.Sync()
}

// reassign gives the partitions of the topic t the same replicas, and waits until all are in sync.
func (c *cluster) reassign(partitions int32, replicas ...int32) {
	var req kadm.AlterPartitionAssignmentsReq
	for p := range partitions {
		req.Assign("t", p, replicas)
	}
	altered, err := c.admin.AlterPartitionAssignments(c.t.Context(), req)
	check(c.t, err, altered.Error())
	c.awaitPartitions(func(p kadm.PartitionDetail) bool {
		return slices.Equal(p.Replicas, replicas) && len(p.ISR) == len(replicas)
	})
}

// elect moves the leadership of the topic t to its preferred broker, which is given.
func (c *cluster) elect(leader int32) {
	_, err := c.admin.ElectLeaders(c.t.Context(), kadm.ElectPreferredReplica, nil)
	check(c.t, err)
	c.awaitPartitions(func(p kadm.PartitionDetail) bool { return p.Leader == leader })
}

func (c *cluster) awaitPartitions(ready func(kadm.PartitionDetail) bool) {
	waittest.Eventually(c.t, func() error {
		topics, err := c.admin.ListTopics(kadm.WithAuthorizedOps(c.t.Context()), "t") // bypasses the cache
		for _, p := range topics["t"].Partitions {
			if !ready(p) {
				return fmt.Errorf("partition %+v", p)
			}
		}
		return errors.Join(err, topics.Error())
	})
}

// BenchmarkInitialCopy compares a new mirror with a new follower of the same brolga leader. Both times include the command.
func BenchmarkInitialCopy(b *testing.B) {
	const size, rounds = 512 * mib, 3
	for _, variant := range []string{"plain", "compacted", "leader-change"} {
		b.Run(variant, func(b *testing.B) {
			old := launch(b, fleet.NewSource(b, "", 3, small...))
			old.create("t", loadPartitions, "segment.bytes=8388608")
			old.reassign(loadPartitions, 1)
			end := old.load("t", size)
			if variant == "compacted" {
				old.tool("configs --alter --topic t --add-config cleanup.policy=compact")
				waittest.Until(b, "the topic is compacted", func() bool {
					dirs, err := old.admin.DescribeBrokerLogDirs(b.Context(), 1, nil)
					return err == nil && dirs.Size() < size/1000*945
				})
			}
			var follower, mirror []float64
			for range rounds {
				old.reassign(loadPartitions, 1)
				syscall.Sync()
				follower = append(follower, seconds(func() { old.reassign(loadPartitions, 2, 1) }))
				c := startDestination(b, append(defaults, "log.cleaner.backoff.ms=")...)
				syscall.Sync()
				mirror = append(mirror, seconds(func() {
					c.mirrorFrom(old)
					if variant == "leader-change" {
						c.awaitEnd("t", end/4)
						old.elect(2)
					}
					c.awaitEnd("t", end)
				}))
				c.discard()
			}
			b.Logf("seconds: follower %.2f, mirror %.2f", follower, mirror)
			b.ReportMetric(quantile(follower, 0.5)/quantile(mirror, 0.5), "mirror/follower")
		})
	}
}

// BenchmarkMirrorMaker copies a Kafka topic to brolga with a mirror and with MirrorMaker 2. The first half warms up the JVM.
func BenchmarkMirrorMaker(b *testing.B) {
	const size = 1024 * mib
	optimizeJava(b)
	old := launch(b, newSource(b, harness.KafkaPinned))
	old.create("t", loadPartitions)
	old.create("live", 1)
	end := old.load("t", size)
	measure := func(name string, c *cluster, used func() float64) float64 {
		c.awaitEnd("t", end/2)
		before, gib := used(), float64(end-c.end("t"))*recordBytes/(1<<30)
		elapsed := seconds(func() { c.awaitEnd("t", end) })
		cost := (used() - before) / gib
		b.ReportMetric(cost, name+"-CPU-s/GiB")
		b.ReportMetric(gib*1024/elapsed, name+"-MiB/s")
		syscall.Sync()
		lag := steadyLag(old, c)
		b.ReportMetric(quantile(lag, 0.5)*1000, name+"-lag-p50-ms")
		b.ReportMetric(quantile(lag, 0.99)*1000, name+"-lag-p99-ms")
		return cost
	}
	c := startDestination(b, defaults...)
	syscall.Sync()
	c.mirrorFrom(old)
	own := measure("mirror", c, func() float64 { return cpu(b, c.Nodes[0].Pid()) })
	b.ReportMetric(seconds(func() {
		c.Mirror(b, 0, "promote old --yes")
		c.produce(numbered("live", 0, 1)...)
	}), "promotion-s")
	c.discard()

	c = startDestination(b)
	lines := []string{
		"clusters=old,new", "old.bootstrap.servers=" + old.Bootstrap(), "new.bootstrap.servers=" + c.Bootstrap(), "old->new.enabled=true",
		"old->new.topics=t,live", "replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
		"emit.heartbeats.enabled=false", "new.plugin.discovery=service_load", "new.producer.batch.size=131072",
	}
	for _, prefix := range []string{"", "offset-syncs.topic.", "checkpoints.topic.", "offset.storage.", "config.storage.", "status.storage."} {
		lines = append(lines, prefix+"replication.factor=1")
	}
	file := filepath.Join(b.TempDir(), "mm2.properties")
	check(b, proctest.WriteConfig(file, lines))
	p := harness.MirrorMaker(b, file)
	b.ReportMetric(own/measure("mm2", c, func() float64 { return cpu(b, c.Nodes[0].Pid()) + cpu(b, p.Pid()) }), "CPU-mirror/mm2")
}

// paced calls do n times, at most 200 times per second, and returns the duration of each call in seconds.
func paced(n int, do func()) (durations []float64) {
	pace := time.NewTicker(5 * time.Millisecond)
	defer pace.Stop()
	for range n {
		<-pace.C
		durations = append(durations, seconds(do))
	}
	return durations
}

// liveProducer returns a function that writes one record to the topic live.
func (c *cluster) liveProducer() func() {
	producer := c.Client(c.t, kgo.ProducerLinger(0))
	return func() {
		check(c.t, producer.ProduceSync(c.t.Context(), &kgo.Record{Topic: "live", Value: make([]byte, recordBytes)}).FirstErr())
	}
}

// steadyLag measures the time from producing a record in the source to consuming it in the destination.
func steadyLag(old, c *cluster) []float64 {
	end, produce := old.end("live"), old.liveProducer()
	c.awaitEnd("live", end)
	consumer := c.Client(c.t, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"live": {0: kgo.NewOffset().At(end)}}))
	defer consumer.Close()
	return paced(2000, func() {
		produce()
		check(c.t, consumer.PollFetches(c.t.Context()).Err())
	})[1000:]
}

// BenchmarkDistantSource compares a mirror with a consumer that has the same fetch sizes, at a round-trip time of 100 ms.
func BenchmarkDistantSource(b *testing.B) {
	const size, partitionBytes, responseBytes = 512 * mib, 8 * mib, 15 * mib
	address, prepared := fmt.Sprint("127.0.0.1:", harness.FreePort(b)), newSource(b, "")
	advertise(b, prepared, address)(proxy.Fault{Latency: 50 * time.Millisecond})
	old, c := launch(b, prepared), startDestination(b, defaults...)
	old.create("t", loadPartitions)
	end := old.load("t", size)
	syscall.Sync()
	consumer := harness.NewFranz(b, address, kgo.ConsumeTopics("t"),
		kgo.FetchMaxPartitionBytes(partitionBytes), kgo.FetchMaxBytes(responseBytes))
	read := consumer.PollFetches(b.Context()).NumRecords()
	consuming := seconds(func() {
		for int64(read) < end {
			read += consumer.PollFetches(b.Context()).NumRecords()
		}
	})
	c.ConfigureMirror(b, "old", address)
	c.Mirror(b, 0, "create old --yes")
	c.awaitEnd("t", 1)
	rest := float64(end-c.end("t")) / float64(end)
	mirroring := seconds(func() { c.awaitEnd("t", end) }) / rest
	b.ReportMetric(size/mib/mirroring, "MiB/s")
	b.ReportMetric(consuming/mirroring, "mirror/consumer")
}

// BenchmarkThrottle measures the rate of a throttled copy, and the produce latency of another topic while it runs and is paused.
func BenchmarkThrottle(b *testing.B) {
	const rate, rounds = 20 * mib, 3
	old, c := launch(b, newSource(b, "")), startDestination(b, defaults...)
	old.create("t", loadPartitions)
	old.load("t", 768*mib)
	c.create("live", 1)
	produce := c.liveProducer()
	syscall.Sync()
	c.mirrorFrom(old, fmt.Sprint("--throttle ", rate))
	var busy, idle []float64
	var copied, elapsed float64
	for range rounds {
		paced(300, produce) // excludes the initial burst
		before := c.end("t")
		elapsed += seconds(func() { busy = append(busy, paced(1200, produce)...) })
		copied += float64(c.end("t")-before) * recordBytes
		c.Mirror(b, 0, "pause old")
		idle = append(idle, paced(1200, produce)...)
		c.Mirror(b, 0, "resume old")
	}
	b.Logf("p99: %.2f ms while copying, %.2f ms while paused", quantile(busy, 0.99)*1000, quantile(idle, 0.99)*1000)
	b.ReportMetric(copied/elapsed/rate, "rate/throttle")
	b.ReportMetric(quantile(busy, 0.99)/quantile(idle, 0.99), "p99/baseline")
}

// BenchmarkFailover compares a failover of 1,000 partitions with moving their leaders. Each is timed from the start of its command until
// every partition has accepted a record.
func BenchmarkFailover(b *testing.B) {
	const partitions = 1000
	old, c := launch(b, newSource(b, "")), launch(b, fleet.New(b, 3))
	writeToAll := func(to *cluster) {
		records := numbered("t", 0, partitions)
		for p, r := range records {
			r.Partition = int32(p)
		}
		check(b, to.Client(b, kgo.RecordPartitioner(kgo.ManualPartitioner())).ProduceSync(b.Context(), records...).FirstErr())
	}
	old.create("t", partitions)
	writeToAll(old)
	c.mirrorFrom(old, "--replication-factor 3")
	c.awaitEnd("t", partitions)
	old.discard()
	failover := seconds(func() {
		c.Mirror(b, 0, "failover old --yes")
		writeToAll(c)
	})
	c.reassign(partitions, 1, 2, 3)
	c.elect(1)
	c.reassign(partitions, 2, 3, 1)
	writeToAll(c)
	election := seconds(func() {
		c.tool("leader-election --election-type preferred --all-topic-partitions")
		writeToAll(c)
	})
	b.ReportMetric(failover, "failover-s")
	b.ReportMetric(failover/election, "failover/election")
}

// BenchmarkNoMirror compares a broker's CPU time for small produce and fetch requests with that of the last commit without mirroring.
func BenchmarkNoMirror(b *testing.B) {
	const before, rounds, requests = "07e6c079", 5, 10_000
	older, err := exec.CommandContext(b.Context(), filepath.Join(harness.Root(b), "scripts", "build-commit.sh"), before).Output()
	check(b, err)
	measure := func(binary string) float64 {
		f := fleet.New(b, 1, small...)
		f.Server.Binary = binary
		f.ExportClusterID(f.ClusterID) // each release formats its own directory
		f.Nodes[0].Start(b)
		defer f.Nodes[0].Kill()
		f.AwaitBrokers(b, 1)
		harness.CreateTopic(b, f.Bootstrap(), "t", 1)
		c := f.Client(b, kgo.ProducerLinger(0), kgo.ConsumeTopics("t"))
		defer c.Close()
		used := cpu(b, f.Nodes[0].Pid())
		for range requests {
			check(b, c.ProduceSync(b.Context(), numbered("t", 0, 1)...).FirstErr(), c.PollFetches(b.Context()).Err())
		}
		return cpu(b, f.Nodes[0].Pid()) - used
	}
	var ratios []float64
	for range rounds {
		ratios = append(ratios, measure(harness.Binary(b))/measure(strings.TrimSpace(string(older))))
	}
	b.Logf("ratios: %.2f", ratios)
	b.ReportMetric(quantile(ratios, 0.5), "CPU-now/before")
}
