package vskafka

import (
	"context"
	_ "embed"
	"fmt"
	"math"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/load"
)

// The benchmarks in this file measure the throughput that users of real client libraries see. The client uses more CPU
// than the broker and competes with it on small machines, so these rows reveal less about the brokers than the others
// do.
const (
	clientRecords = 500_000
	clientSize    = 100
)

//go:embed rdkafka.py
var rdkafkaScript string

func franzBenchmark() benchmark {
	return benchmark{nodes: 1, repeats: 3,
		rows: []benchmarkRow{
			{name: "client-franz-go-produce", desc: "franz-go produce, 100 B records", unit: "s/Mrec"},
			{name: "client-franz-go-consume", desc: "… consume", unit: "s/Mrec"},
		},
		on: func(b *brokers.Cluster) ([]float64, error) {
			produce, err := franzProduce(b.Addr)
			if err != nil {
				return nil, err
			}
			consume, err := franzConsume(b.Addr)
			return []float64{produce, consume}, err
		}}
}

// franzProduce returns the time in seconds to produce a million records with the default acks=all.
func franzProduce(addr string) (float64, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(addr), kgo.DefaultProduceTopic(load.Topic),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	value := make([]byte, clientSize)
	failed := make(chan error, 1)
	begin := time.Now()
	for range clientRecords {
		client.Produce(ctx, &kgo.Record{Value: value}, func(_ *kgo.Record, err error) {
			if err != nil {
				select {
				case failed <- err:
				default:
				}
			}
		})
	}
	if err := client.Flush(ctx); err != nil {
		return 0, err
	}
	seconds := time.Since(begin).Seconds()
	select {
	case err = <-failed:
	default:
	}
	return seconds / clientRecords * 1e6, err
}

func franzConsume(addr string) (float64, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(addr), kgo.ConsumeTopics(load.Topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	begin := time.Now()
	for n := 0; n < clientRecords; {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err0(); err != nil {
			return 0, err
		}
		n += fetches.NumRecords()
	}
	return time.Since(begin).Seconds() / clientRecords * 1e6, nil
}

// javaTools locates the JARs of Kafka's tools. They may be one release older than the broker, because Maven does not
// have them for the latest release.
type javaTools struct{ jars, logging string }

// clients holds the locations of the external client libraries.
type clients struct {
	java   javaTools
	python string // Python interpreter with librdkafka installed
}

func javaBenchmark(tools javaTools) benchmark {
	return benchmark{nodes: 1, repeats: 3,
		rows: []benchmarkRow{
			{name: "client-java-produce", desc: "kafka-producer-perf-test, 100 B, acks=1", unit: "s/Mrec"},
			{name: "client-java-produce-p99", desc: "… p99 latency", unit: "ms"},
			{name: "client-java-consume", desc: "kafka-consumer-perf-test", unit: "s/Mrec"},
		},
		on: func(b *brokers.Cluster) ([]float64, error) {
			// Use more records than for the other clients, because the client's JVM warms up during the run.
			const records = 2 * clientRecords
			text, err := tools.run("org.apache.kafka.tools.ProducerPerformance", "--topic", load.Topic, "--num-records", strconv.Itoa(records),
				"--record-size", strconv.Itoa(clientSize), "--throughput", "-1", "--producer-props", "bootstrap.servers="+b.Addr, "acks=1")
			if err != nil {
				return nil, err
			}
			perSecond, p99, err := producerPerf(text)
			if err != nil {
				return nil, err
			}
			text, err = tools.run("org.apache.kafka.tools.ConsumerPerformance", "--bootstrap-server", b.Addr, "--topic", load.Topic,
				"--num-records", strconv.Itoa(records), "--hide-header")
			if err != nil {
				return nil, err
			}
			readPerSecond, err := consumerPerf(text)
			return []float64{1e6 / perSecond, p99, 1e6 / readPerSecond}, err
		}}
}

func (j javaTools) run(class string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	all := append([]string{"-Xmx512M", "-Dlog4j2.configurationFile=" + j.logging, "-cp", filepath.Join(j.jars, "*"), class}, args...)
	out, err := exec.CommandContext(ctx, "java", all...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w: %s", class, err, out)
	}
	return string(out), err
}

// producerPerf parses the last line of kafka-producer-perf-test: records, rate and latencies,
// separated by commas.
func producerPerf(text string) (perSecond, p99 float64, err error) {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	last := lines[len(lines)-1]
	perSecond, p99 = math.NaN(), math.NaN()
	for _, field := range strings.Split(last, ", ") {
		words := strings.Fields(field)
		switch {
		case len(words) > 1 && words[1] == "records/sec":
			perSecond, err = strconv.ParseFloat(words[0], 64)
		case len(words) == 3 && words[2] == "99th":
			p99, err = strconv.ParseFloat(words[0], 64)
		}
		if err != nil {
			return 0, 0, err
		}
	}
	if math.IsNaN(perSecond + p99) {
		err = fmt.Errorf("unexpected kafka-producer-perf-test output: %q", last)
	}
	return perSecond, p99, err
}

// consumerPerf parses the output of kafka-consumer-perf-test. The tenth field is the fetch rate, which excludes the
// time to join the group.
func consumerPerf(text string) (perSecond float64, err error) {
	const rate = 9
	lines := strings.Split(strings.TrimSpace(text), "\n")
	fields := strings.Split(lines[len(lines)-1], ", ")
	if len(fields) != rate+1 {
		return 0, fmt.Errorf("unexpected kafka-consumer-perf-test output: %q", text)
	}
	return strconv.ParseFloat(fields[rate], 64)
}

// rdkafkaBenchmark runs rdkafka.py with the given Python interpreter.
func rdkafkaBenchmark(python string) benchmark {
	return benchmark{nodes: 1, repeats: 3,
		rows: []benchmarkRow{
			{name: "client-librdkafka-produce", desc: "librdkafka (Python) produce, 100 B, acks=1", unit: "s/Mrec"},
			{name: "client-librdkafka-consume", desc: "… consume", unit: "s/Mrec"},
		},
		on: func(b *brokers.Cluster) ([]float64, error) {
			ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
			defer cancel()
			cmd := exec.CommandContext(ctx, python, "-", b.Addr, load.Topic, strconv.Itoa(clientRecords), strconv.Itoa(clientSize))
			cmd.Stdin = strings.NewReader(rdkafkaScript)
			out, err := cmd.CombinedOutput()
			if err != nil {
				return nil, fmt.Errorf("librdkafka: %w: %s", err, out)
			}
			values := make([]float64, 2)
			if _, err := fmt.Sscan(string(out), &values[0], &values[1]); err != nil {
				return nil, fmt.Errorf("unexpected librdkafka output %q: %w", out, err)
			}
			return values, nil
		}}
}
