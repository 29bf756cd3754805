//go:build integration

package tiering

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
	"github.com/brolga-io/brolga/test/framework/s3"
)

// Each benchmark reports ratios within one run. `make bench NAME=tiered` runs them.

const (
	benchSegmentMiB = 32
	benchSegment    = "segment.bytes=33554432"
)

// fill writes about mib MiB as fast as possible, and returns the number of records.
func (c cluster) fill(topic string, mib int) int64 {
	client, value, n := c.producer(kgo.MaxBufferedRecords(200)), valueOf(0, recordBytes), mib<<20/recordBytes
	defer client.Close()
	for range n {
		client.Produce(c.Context(), &kgo.Record{Topic: topic, Value: value}, func(_ *kgo.Record, err error) {
			if err != nil {
				c.Error(err)
			}
		})
	}
	if err := client.Flush(c.Context()); err != nil {
		c.Fatal(err)
	}
	return int64(n)
}

// awaitOffset waits until list returns at least an offset for the topic's first partition.
func (c cluster) awaitOffset(topic string, offset int64, list func(context.Context, ...string) (kadm.ListedOffsets, error)) {
	for deadline, tick := time.Now().Add(waittest.Timeout), time.Tick(10*time.Millisecond); ; <-tick {
		listed, err := list(c.Context(), topic)
		if err == nil && listed[topic][0].Offset >= offset {
			return
		}
		if time.Now().After(deadline) {
			c.Fatalf("got %+v, %v, want offset %d", listed, err, offset)
		}
	}
}

// uploadAndRead returns how long a broker takes to upload an existing log, and to serve it from the store.
func (c cluster) uploadAndRead(topic string) (upload, read time.Duration) {
	c.create(topic, 1, benchSegment, "remote.storage.enable=false")
	closed := c.fill(topic, 512) * 9 / 10
	start := time.Now()
	enable := []kadm.AlterConfig{{Name: "remote.storage.enable", Value: new("true")}}
	if _, err := c.admin.AlterTopicConfigs(c.Context(), enable, topic); err != nil {
		c.Fatal(err)
	}
	c.awaitOffset(topic, closed, c.admin.ListLatestRemoteOffsets)
	upload = time.Since(start)
	c.awaitOffset(topic, closed, c.admin.ListLocalLogStartOffsets)
	client := c.Client(c, kgo.ConsumeTopics(topic))
	defer client.Close()
	start = time.Now()
	for n := int64(0); n < closed; {
		fetches := client.PollFetches(c.Context())
		if err := fetches.Err(); err != nil {
			c.Fatal(err)
		}
		n += int64(fetches.NumRecords())
	}
	return upload, time.Since(start)
}

// BenchmarkAgainstKafka compares throughput on a directory store with that of Kafka and its LocalTieredStorage plug-in
// (make deps DEPS=brokers), which does not sync its files. Each broker is measured after a warm-up round.
func BenchmarkAgainstKafka(b *testing.B) {
	measure := func(broker *harness.Broker) (upload, read time.Duration) {
		defer broker.Kill()
		c := newCluster(b, fleet.External(broker.Address))
		c.uploadAndRead("warm-up")
		return c.uploadAndRead("t")
	}
	common := []string{"remote.log.manager.task.interval.ms=50", "log.retention.check.interval.ms=200", "log.initial.task.delay.ms=0"}
	b.Setenv("_JAVA_OPTIONS", "-XX:TieredStopAtLevel=4 -Xmx1g") // the harness otherwise favors a quick start
	for b.Loop() {
		upload, read := measure(harness.Start(b, append(common, "storage.url=file://"+b.TempDir())...))
		kafkaUpload, kafkaRead := measure(harness.StartKafka(b, append(common, "remote.log.storage.system.enable=true",
			"remote.log.storage.manager.class.name=org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
			"remote.log.storage.manager.class.path="+filepath.Join(harness.Root(b), "test/e2e/compat/java/target/tiered/*"),
			"rsm.config.dir="+b.TempDir(), "remote.log.metadata.manager.listener.name=PLAINTEXT",
			"rlmm.config.remote.log.metadata.topic.replication.factor=1", "rlmm.config.remote.log.metadata.topic.num.partitions=1",
			"rlmm.config.remote.log.metadata.topic.min.isr=1")...))
		b.Logf("upload: %v, Kafka %v; cold read: %v, Kafka %v", upload, kafkaUpload, read, kafkaRead)
		b.ReportMetric(kafkaUpload.Seconds()/upload.Seconds(), "upload/kafka")
		b.ReportMetric(kafkaRead.Seconds()/read.Seconds(), "read/kafka")
	}
}

// produceP99 writes at a fixed rate for some seconds. Latency is measured from each record's scheduled time.
func (c cluster) produceP99(topic string, mibPerSecond float64) time.Duration {
	const duration = 8 * time.Second
	client, value := c.producer(kgo.ProducerLinger(0)), valueOf(0, recordBytes)
	defer client.Close()
	c.fill(topic, 1)
	interval := time.Duration(float64(time.Second) * recordBytes / (mibPerSecond * (1 << 20)))
	latencies := make([]time.Duration, duration/interval)
	var pending sync.WaitGroup
	for i, start := 0, time.Now(); i < len(latencies); i++ {
		due := start.Add(time.Duration(i) * interval)
		<-time.After(time.Until(due))
		pending.Add(1)
		client.Produce(c.Context(), &kgo.Record{Topic: topic, Value: value}, func(_ *kgo.Record, err error) {
			if latencies[i] = time.Since(due); err != nil {
				c.Error(err)
			}
			pending.Done()
		})
	}
	pending.Wait()
	slices.Sort(latencies)
	return latencies[len(latencies)*99/100]
}

// uploadBare stores objects of the size of a segment at a fixed rate, without the broker, until stop is called.
func uploadBare(b *testing.B, server *s3.Server, mibPerSecond float64) (stop func()) {
	store, err := objstore.NewS3(objstore.S3Options{Bucket: s3.Bucket, Prefix: "bare", Endpoint: "http://" + server.Address,
		Region: "us-east-1", AccessKeyID: s3.AccessKey, SecretAccessKey: s3.SecretKey})
	if err != nil {
		b.Fatal(err)
	}
	ctx, cancel := context.WithCancel(b.Context())
	data, due := valueOf(0, benchSegmentMiB<<20), time.Tick(time.Duration(benchSegmentMiB/mibPerSecond*float64(time.Second)))
	var running sync.WaitGroup
	running.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case at := <-due:
				if err := store.Put(b.Context(), fmt.Sprint(at.UnixNano()), data); err != nil {
					b.Error(err)
				}
			}
		}
	})
	return func() {
		cancel()
		running.Wait()
		store.Close()
	}
}

// BenchmarkProduceLatency compares the produce p99 during uploads and during an outage with that of an untiered topic.
// The load is half of the rate that the broker can sustain with uploads. The store shares the machine's cores and disk, so
// the untiered topic is also measured while a bare client uploads at the same rate.
func BenchmarkProduceLatency(b *testing.B) {
	store := fleet.StartS3(b)
	c := newCluster(b, fleet.Start(b, 1, append(store.Properties(), "log.segment.delete.delay.ms=0")...))
	for i := 0; b.Loop(); i++ {
		name := func(topic string) string { return fmt.Sprint(topic, i) }
		for _, topic := range []string{"plain", "contended"} {
			c.create(name(topic), 1, benchSegment, "remote.storage.enable=false")
		}
		for _, topic := range []string{"full", "uploading", "outage"} {
			c.create(name(topic), 1, benchSegment)
		}
		start := time.Now()
		n := c.fill(name("full"), 512)
		c.awaitOffset(name("full"), n*9/10, c.admin.ListLatestRemoteOffsets)
		rate := 512 * 0.9 / time.Since(start).Seconds() / 2
		c.await(0, "none", "storage", "status", "--topic", name("full"))
		plain := c.produceP99(name("plain"), rate)
		stop := uploadBare(b, store, rate)
		contended := c.produceP99(name("contended"), rate)
		stop()
		uploading := c.produceP99(name("uploading"), rate)
		store.Pause()
		outage := c.produceP99(name("outage"), rate)
		store.Resume()
		b.Logf("p99 at %.0f MiB/s: untiered %v, contended %v, uploading %v, outage %v", rate, plain, contended, uploading, outage)
		b.ReportMetric(uploading.Seconds()/plain.Seconds(), "uploading/untiered")
		b.ReportMetric(uploading.Seconds()/contended.Seconds(), "uploading/contended")
		b.ReportMetric(outage.Seconds()/plain.Seconds(), "outage/untiered")
	}
}

// BenchmarkAddReplica compares the time to add a replica to partitions with 10 MiB and 1,000 MiB of remote data.
func BenchmarkAddReplica(b *testing.B) {
	f := fleet.Start(b, 2, quickly("storage.url=file://"+b.TempDir())...)
	c := newCluster(b, f)
	for i := 0; b.Loop(); i++ {
		var medians []float64
		for _, mib := range []int{10, 1000} {
			topic := fmt.Sprint("t", mib, "-", i)
			c.create(topic, 1)
			c.reassign(topic, 1)
			c.awaitEviction(topic, c.fill(topic, mib)-30, f.Node(1))
			var seconds []float64
			for range 7 {
				start := time.Now()
				c.reassign(topic, 1, 2)
				seconds = append(seconds, time.Since(start).Seconds())
				c.reassign(topic, 1)
			}
			slices.Sort(seconds)
			medians = append(medians, seconds[len(seconds)/2])
		}
		b.Logf("median seconds: %.3f", medians)
		b.ReportMetric(medians[1]/medians[0], "large/small")
	}
}
