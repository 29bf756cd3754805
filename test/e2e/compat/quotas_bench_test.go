//go:build integration

package compat

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// Run these benchmarks with -benchtime 1x. Each reports ratios.

const benchQuota = 2 << 20 // bytes per second

// flood sends Produce requests on several connections, as fast as the broker reads them, until stop is called.
func flood(b *testing.B, address, topic string, connections int, acks int16) (stop func()) {
	var senders sync.WaitGroup
	var conns []*rudeClient
	for range connections {
		c := dialRude(b, address, topic)
		conns = append(conns, c)
		frame := c.frame(produceBytes(topic, acks, 16_000), 9)
		senders.Go(func() { io.Copy(io.Discard, c) })
		senders.Go(func() {
			for range 100_000 {
				if _, err := c.Write(frame); err != nil {
					return
				}
			}
		})
	}
	return func() {
		for _, c := range conns {
			c.Conn.(*net.TCPConn).SetLinger(0) // discard what has not been sent
			c.Close()
		}
		senders.Wait()
	}
}

// BenchmarkQuotaRate reports the achieved rate divided by the quota, over the first 30 s of a client (including its burst) and over
// the next 30 s. The clients run concurrently, each with its own quota.
func BenchmarkQuotaRate(b *testing.B) {
	const period, size = 30 * time.Second, 16_000
	broker := harness.Start(b)
	address, admin := broker.Address, dialRude(b, broker.Address, "admin")
	for _, topic := range []string{"producer", "rude", "acks0", "connections", "source"} {
		createReadyTopic(b, address, topic, 1)
	}
	for range 3 * 30 * benchQuota / 100_000 {
		rudeCall[kmsg.Response](b, admin, produceBytes("source", 1, 100_000), 9)
	}
	offsets := harness.Admin(b, address)
	setQuota(b, admin, "client-id", "producer_byte_rate", benchQuota)
	setQuota(b, admin, "client-id", "consumer_byte_rate", benchQuota)

	ctx, cancel := context.WithCancel(b.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer cancel()
	defer flood(b, address, "rude", 1, 1)()
	defer flood(b, address, "acks0", 1, 0)()
	defer flood(b, address, "connections", 50, 1)()
	producer := harness.NewFranz(b, address, kgo.ClientID("producer"), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.MaxBufferedRecords(200))
	clients.Go(func() {
		for value := make([]byte, size); ctx.Err() == nil; {
			producer.Produce(ctx, &kgo.Record{Topic: "producer", Value: value}, nil)
		}
	})
	var consumed, fetched atomic.Int64
	consumer := harness.NewFranz(b, address, kgo.ClientID("consumer"), kgo.ConsumeTopics("source"))
	clients.Go(func() {
		for ctx.Err() == nil {
			consumer.PollFetches(ctx).EachRecord(func(r *kgo.Record) { consumed.Add(int64(len(r.Value))) })
		}
	})
	rude := dialRude(b, address, "rude-consumer")
	clients.Go(func() {
		for ctx.Err() == nil {
			resp, err := rude.try(fetchAt("source", 1), 12)
			if err != nil {
				return
			}
			for _, t := range resp.(*kmsg.FetchResponse).Topics {
				fetched.Add(int64(len(t.Partitions[0].RecordBatches)))
			}
		}
	})
	before, periods := map[string]int64{}, time.Tick(period)
	for _, name := range []string{"first", "next"} {
		<-periods
		now := map[string]int64{"consumer": consumed.Load(), "rude-consumer": fetched.Load()}
		ends, err := offsets.ListEndOffsets(ctx, "producer", "rude", "acks0", "connections")
		if err != nil {
			b.Fatal(err)
		}
		for topic, partitions := range ends {
			now[topic] = (partitions[0].Offset - 1) * size
		}
		for client, bytes := range now {
			b.ReportMetric(float64(bytes-before[client])/period.Seconds()/benchQuota, client+"-"+name+"/quota")
		}
		before = now
	}
}

// roundTrips returns the sorted latencies of sending a request n times: once per tick of pace or, if that is nil, back to back.
func roundTrips(b *testing.B, c *rudeClient, frame []byte, n int, pace <-chan time.Time) []time.Duration {
	c.SetDeadline(time.Now().Add(time.Minute))
	latencies := make([]time.Duration, n)
	for i := range latencies {
		begin := time.Now()
		if _, err := c.Write(frame); err != nil {
			b.Fatal(err)
		}
		if _, err := c.readFrame(); err != nil {
			b.Fatal(err)
		}
		latencies[i] = time.Since(begin)
		if pace != nil {
			<-pace
		}
	}
	slices.Sort(latencies)
	return latencies
}

func medianOf(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

// BenchmarkQuotaIsolation reports a producer's p99 latency next to a throttled flood, divided by its p99 alone. It is the median
// of alternating rounds. The flood's initial burst, which is not throttled, is excluded.
func BenchmarkQuotaIsolation(b *testing.B) {
	const rounds, samples = 5, 2000
	broker := harness.Start(b, "quota.window.num=2")
	admin := dialRude(b, broker.Address, "admin")
	createReadyTopic(b, broker.Address, "normal", 1)
	createReadyTopic(b, broker.Address, "flood", 1)
	setQuota(b, admin, "client-id", "producer_byte_rate", benchQuota)
	c := dialRude(b, broker.Address, "normal")
	frame := c.frame(produceBytes("normal", 1, 100), 9)
	pace := time.Tick(time.Millisecond)
	p99 := func() float64 {
		roundTrips(b, c, frame, samples/2, pace) // warm up while the flood starts or ends
		return roundTrips(b, c, frame, samples, pace)[samples*99/100].Seconds() * 1e6
	}
	var alone, flooded []float64
	for range rounds {
		alone = append(alone, p99())
		stop := flood(b, broker.Address, "flood", 20, 1)
		flooded = append(flooded, p99())
		stop()
	}
	b.ReportMetric(medianOf(alone), "alone-p99-µs")
	b.ReportMetric(medianOf(flooded)/medianOf(alone), "flooded/alone")
}

// BenchmarkQuotaOverhead compares the median latency of small requests between brokers: one without quotas, one whose quotas
// are never reached and, if BROLGA_BASELINE names an executable, an earlier release.
func BenchmarkQuotaOverhead(b *testing.B) {
	const rounds, samples = 41, 1000
	binaries := map[string]string{"none": "", "unreached": ""}
	if path := os.Getenv("BROLGA_BASELINE"); path != "" {
		binaries["baseline"] = path
	}
	clients := map[string]*rudeClient{}
	for name, binary := range binaries {
		address := fmt.Sprintf("127.0.0.1:%d", harness.FreePort(b))
		harness.Server{Binary: binary}.Run(b, b.TempDir(), "--override", "listeners=PLAINTEXT://"+address, "--override", "log.dirs="+b.TempDir(),
			"--override", "console.listener=none", "--override", "metrics.listener=none", "--override", "schema.registry.listener=none",
			"--override", "http.proxy.listener=none")
		waittest.Eventually(b, func() error { return harness.NewFranz(b, address).Ping(b.Context()) })
		createReadyTopic(b, address, "in", 1)
		createReadyTopic(b, address, "out", 100)
		clients[name] = dialRude(b, address, "c")
	}
	for _, key := range []string{"producer_byte_rate", "consumer_byte_rate", "request_percentage"} {
		setQuota(b, clients["unreached"], "user client-id", key, 1e12)
	}
	for api, frame := range map[string][]byte{
		"produce": clients["none"].frame(produceBytes("in", 1, 100), 9), "fetch": clients["none"].frame(fetchAt("out", 0), 12),
	} {
		medians := map[string][]float64{}
		for range rounds {
			for name, c := range clients {
				medians[name] = append(medians[name], roundTrips(b, c, frame, samples, nil)[samples/2].Seconds())
			}
		}
		b.ReportMetric(medianOf(medians["unreached"])/medianOf(medians["none"]), api+"-unreached/none")
		if baseline := medians["baseline"]; baseline != nil {
			b.ReportMetric(medianOf(medians["none"])/medianOf(baseline), api+"-none/baseline")
		}
	}
}
