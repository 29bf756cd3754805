//go:build integration

package tables

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// The benchmarks measure tables against their performance targets. `make bench NAME=tables` runs them. With -short, they only
// show that they work.

// createOrders returns a topic for nested Avro records of about 200 bytes.
func (c *cluster) createOrders(configs ...string) *topic {
	p, a := c.createTopic("orders", configs...), &avro{}
	word := func(size int) shape {
		return shape{`"string"`, func(r random) ([]byte, any) { return avroBytes(fmt.Appendf(nil, "%0*x", size, r.Uint32())), nil }}
	}
	at := shape{`{"type":"long","logicalType":"timestamp-millis"}`, func(r random) ([]byte, any) { return zigzag(17e11 + r.Int64N(1e9)), nil }}
	price := shape{avroDecimal(9, 2).schema, func(r random) ([]byte, any) { return avroBytes(r.bytes(3)), nil }}
	f := func(name string, s shape) field { return field{name, name, s} }
	p.register(a, a.record(f("id", avroInteger("long", 64)), f("at", at), f("total", price), f("note", a.optional(word(32))),
		f("customer", a.record(f("name", word(20)), f("email", word(30)), f("address", a.record(f("street", word(28)), f("city", word(12)))))),
		f("lines", a.list(a.record(f("sku", word(16)), f("quantity", avroInteger("int", 8)), f("price", price)))), f("tags", a.mapOf(word(14)))))
	return p
}

// load writes valid records, and returns the size of their values.
func (p *topic) load(count int) (size int, _ error) {
	records := make([]*kgo.Record, count)
	for i := range records {
		value, _ := p.versions[0].encode(p.random)
		records[i] = &kgo.Record{Topic: p.name, Partition: int32(i % partitions), Key: p.random.bytes(8), Value: value}
		p.ends[i%partitions]++
		size += len(value)
	}
	return size, p.plain.ProduceSync(p.t.Context(), records...).FirstErr()
}

func cpuTime(s *os.ProcessState) float64 { return float64(s.UserTime() + s.SystemTime()) }

// BenchmarkCPU compares a standalone writer with `brolga consume --json`. The target is a ratio of at most 2.
func BenchmarkCPU(b *testing.B) {
	count := 1_000_000
	if testing.Short() {
		count /= 10
	}
	c := newCluster(b)
	c.startBroker()
	p := c.createOrders()
	size, err := p.load(count)
	check(b, err)

	consume := exec.CommandContext(b.Context(), harness.Binary(b), "consume", p.name, "--json", "-b", c.Bootstrap(), "--registry", c.registry)
	out, err := consume.Output()
	check(b, err)
	decoded := 0
	for line := range bytes.Lines(out) {
		if bytes.Contains(line, []byte("customer")) {
			decoded++
		}
	}
	if decoded != count {
		b.Fatalf("consume decoded %d records, want %d", decoded, count)
	}
	writer := c.startWriter(p.name)
	p.await()
	check(b, writer.Stop(syscall.SIGTERM, patience))
	_, direct := c.startPython()
	p.expect(direct, "kafka_partition,kafka_offset", "id IS NULL", nil) // error rows would be cheaper

	b.ReportMetric(float64(size)/float64(count), "B/record")
	b.ReportMetric(cpuTime(consume.ProcessState)/float64(count), "consume-CPU-ns/record")
	b.ReportMetric(cpuTime(writer.ExitState())/float64(count), "table-CPU-ns/record")
	b.ReportMetric(cpuTime(writer.ExitState())/cpuTime(consume.ProcessState), "table/consume")
}

// BenchmarkProduceLatency measures the p99 of one topic while another receives 5,000 records/s, with and without a table for
// those. The target is a ratio of at most 1.5.
func BenchmarkProduceLatency(b *testing.B) {
	interval := 30 * time.Second // the default
	if testing.Short() {
		interval = 2 * time.Second
	}
	var usual float64
	b.Run("usual", func(b *testing.B) { usual = produceP99(b, interval) })
	b.Run("table", func(b *testing.B) { b.ReportMetric(produceP99(b, interval, enable)/usual, "table/usual") })
}

func produceP99(b *testing.B, interval time.Duration, configs ...string) float64 {
	const rate, batch = 5000, 100
	duration := 4*interval + interval/5 // includes the fourth round
	c := newCluster(b)
	c.startBroker(append(c.tableSettings(), fmt.Sprint("tables.interval.ms=", interval.Milliseconds()))...)
	p, other := c.createOrders(configs...), c.createTopic("other")
	probe := c.Client(b, kgo.ProducerLinger(0), kgo.DefaultProduceTopic(other.name))
	check(b, probe.ProduceSync(b.Context(), kgo.StringRecord("connect")).FirstErr())

	began, loaded := time.Now(), make(chan error, 1)
	// Unlike a ticker, this makes up for lost time.
	pace := func(due time.Duration) { <-time.After(due - time.Since(began)) }
	go func() {
		var err error
		for due := time.Duration(0); due < duration && err == nil; due += batch * time.Second / rate {
			pace(due)
			_, err = p.load(batch)
		}
		loaded <- err
	}()
	// A probe does not wait for the previous one, so that a stall counts for as long as it lasts.
	const spacing = 5 * time.Millisecond
	latencies, errs := make([]time.Duration, duration/spacing), make([]error, duration/spacing)
	for i := range latencies {
		pace(time.Duration(i) * spacing)
		sent := time.Now()
		probe.Produce(b.Context(), kgo.SliceRecord(make([]byte, 200)), func(_ *kgo.Record, err error) {
			latencies[i], errs[i] = time.Since(sent), err
		})
	}
	check(b, probe.Flush(b.Context()), <-loaded)
	check(b, errs...)
	reached := rate * duration.Seconds() / time.Since(began).Seconds()
	if reached < 0.98*rate && !testing.Short() {
		b.Fatalf("the load reached only %.0f records/s; use a quiet machine", reached)
	}
	b.ReportMetric(reached, "records/s")
	if slices.Contains(configs, enable) {
		ended := time.Now()
		p.await()
		b.ReportMetric(time.Since(ended).Seconds(), "catch-up-s") // at most about one interval if the table has kept up
	}
	slices.Sort(latencies)
	p99 := latencies[len(latencies)*99/100].Seconds() * 1000
	b.ReportMetric(p99, "p99-ms")
	return p99
}
