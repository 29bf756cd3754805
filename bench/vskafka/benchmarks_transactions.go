package vskafka

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/load"
)

const (
	txnTopic      = "transactions"
	txnPartitions = 100
)

// transactionBenchmark measures franz-go transactions, both sequential and from concurrent producers.
func transactionBenchmark() benchmark {
	return benchmark{nodes: 3,
		rows: []benchmarkRow{
			{name: "transaction-p50", desc: "single-record transaction, p50", unit: "µs"},
			{name: "transaction-100-partitions-p50", desc: "… across 100 partitions, p50", unit: "µs"},
			{name: "transaction-cpu", desc: "… single record, 8 producers", unit: "CPU s/1,000"},
		},
		on: func(b *brokers.Cluster) ([]float64, error) {
			if err := createTxnTopic(b); err != nil {
				return nil, err
			}
			one, err := transactions(b, "one", 1, 100)
			if err != nil {
				return nil, err
			}
			wide, err := transactions(b, "wide", txnPartitions, 20)
			if err != nil {
				return nil, err
			}
			const producers, each = 8, 50
			cpu, err := b.CPUOf(func() error {
				errs := make([]error, producers)
				var wg sync.WaitGroup
				for i := range producers {
					wg.Go(func() { _, errs[i] = transactions(b, fmt.Sprint("many", i), 1, each) })
				}
				wg.Wait()
				return errors.Join(errs...)
			})
			return []float64{load.Quantile(one, 0.5), load.Quantile(wide, 0.5), cpu * 1000 / (producers * each)}, err
		}}
}

func createTxnTopic(b *brokers.Cluster) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr))
	if err != nil {
		return err
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	if _, err := admin.CreateTopic(context.Background(), txnPartitions, int16(len(b.Nodes)), nil, txnTopic); err != nil &&
		!errors.Is(err, kerr.TopicAlreadyExists) {
		return err
	}
	time.Sleep(2 * time.Second) // wait for the partition directories to be created
	return nil
}

// transactions commits count transactions that each write one record to width partitions, and returns their durations.
// It omits the first transaction, which includes coordinator discovery.
func transactions(b *brokers.Cluster, id string, width, count int) ([]time.Duration, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr), kgo.TransactionalID(id), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerLinger(0))
	if err != nil {
		return nil, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	var durations []time.Duration
	for i := range count + 1 {
		records := make([]*kgo.Record, width)
		for p := range records {
			records[p] = &kgo.Record{Topic: txnTopic, Partition: int32((i + p) % txnPartitions), Value: make([]byte, 100)}
		}
		begin := time.Now()
		if err := client.BeginTransaction(); err != nil {
			return nil, err
		}
		if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
			return nil, err
		}
		if err := client.EndTransaction(ctx, kgo.TryCommit); err != nil {
			return nil, err
		}
		if i > 0 {
			durations = append(durations, time.Since(begin))
		}
	}
	return durations, nil
}

// readCommittedBenchmark compares read_committed with read_uncommitted consumers on a log that contains aborted transactions.
func readCommittedBenchmark() benchmark {
	return benchmark{nodes: 1,
		rows: []benchmarkRow{
			{name: "fetch-read-committed", desc: "catch-up, read_committed ÷ read_uncommitted", unit: "× CPU", limit: 1.05, absolute: true},
		},
		on: func(b *brokers.Cluster) ([]float64, error) {
			fill := load.Produce{Conns: brokers.Partitions, InFlight: 5, Records: 100, Size: 100, Bytes: 200e6, Acks: load.Leader}
			if _, _, err := fill.Run(b.Addr, brokers.Partitions); err != nil {
				return nil, err
			}
			if err := abortTransactions(b, 20); err != nil {
				return nil, err
			}
			if _, _, err := fill.Run(b.Addr, brokers.Partitions); err != nil {
				return nil, err
			}
			var all, committed float64
			for range 6 {
				for _, side := range []struct {
					sum  *float64
					read func(addr string, partitions, maxBytes int) (int, int, error)
				}{{&all, load.CatchUp}, {&committed, load.CatchUpCommitted}} {
					cpu, err := b.CPUOf(func() error { _, _, err := side.read(b.Addr, brokers.Partitions, 1<<20); return err })
					if err != nil {
						return nil, err
					}
					*side.sum += cpu
				}
			}
			return []float64{committed / all}, nil
		}}
}

// abortTransactions writes and aborts count transactions that span all partitions.
func abortTransactions(b *brokers.Cluster, count int) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr), kgo.TransactionalID("aborts"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	for range count {
		var records []*kgo.Record
		for p := range brokers.Partitions {
			records = append(records, &kgo.Record{Topic: load.Topic, Partition: int32(p), Value: make([]byte, 100)})
		}
		if err := errors.Join(client.BeginTransaction(), client.ProduceSync(ctx, records...).FirstErr(),
			client.EndTransaction(ctx, kgo.TryAbort)); err != nil {
			return err
		}
	}
	return nil
}
