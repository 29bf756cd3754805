package vskafka

import (
	"context"
	_ "embed"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/load"
)

// The benchmarks in this file measure the throughput that users of real client libraries see. The client uses more CPU
// than the broker and competes with it on small machines, so these rows reveal less about the brokers than the others
// do. Package perftools measures Kafka's Java clients.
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
