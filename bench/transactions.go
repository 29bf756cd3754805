package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/bench/load"
)

const (
	txnTopic      = "transactions"
	txnPartitions = 100
)

// transactionContest is about transactions of a franz-go client, one after the other and
// from several producers at once.
func transactionContest() contest {
	return contest{nodes: 3,
		rows: []contestRow{
			{name: "t1", what: "transaction of one record, p50", unit: "µs"},
			{name: "t100", what: "… of 100 partitions, p50", unit: "µs"},
			{name: "tcpu", what: "… of one record, 8 producers", unit: "CPU s/1,000"},
		},
		on: func(b *broker) ([]float64, error) {
			if err := b.createTxnTopic(); err != nil {
				return nil, err
			}
			one, err := b.transactions("one", 1, 100)
			if err != nil {
				return nil, err
			}
			wide, err := b.transactions("wide", txnPartitions, 20)
			if err != nil {
				return nil, err
			}
			const producers, each = 8, 50
			cpu, err := b.cpuOf(func() error {
				errs := make([]error, producers)
				var wg sync.WaitGroup
				for i := range producers {
					wg.Go(func() { _, errs[i] = b.transactions(fmt.Sprint("many", i), 1, each) })
				}
				wg.Wait()
				return errors.Join(errs...)
			})
			return []float64{quantile(one, 0.5), quantile(wide, 0.5), cpu * 1000 / (producers * each)}, err
		}}
}

func (b *broker) createTxnTopic() error {
	client, err := kgo.NewClient(kgo.SeedBrokers(b.addr))
	if err != nil {
		return err
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	if _, err := admin.CreateTopic(context.Background(), txnPartitions, int16(len(b.at)), nil, txnTopic); err != nil &&
		!errors.Is(err, kerr.TopicAlreadyExists) {
		return err
	}
	time.Sleep(2 * time.Second) // until the directories are made
	return nil
}

// transactions commits some, each with a record for so many partitions, and returns how long
// each took, without the first: that one finds its way.
func (b *broker) transactions(id string, wide, count int) ([]time.Duration, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(b.addr), kgo.TransactionalID(id), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerLinger(0))
	if err != nil {
		return nil, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	var took []time.Duration
	for i := range count + 1 {
		records := make([]*kgo.Record, wide)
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
			took = append(took, time.Since(begin))
		}
	}
	return took, nil
}

// committedContest reads a log with some aborted transactions as both kinds of consumers do.
func committedContest() contest {
	return contest{nodes: 1,
		rows: []contestRow{{name: "b4", what: "catch-up of committed records, to that of all", unit: "× CPU", most: 1.05, absolute: true}},
		on: func(b *broker) ([]float64, error) {
			fill := load.Produce{Conns: partitions, InFlight: 5, Records: 100, Size: 100, Bytes: 200e6, Acks: load.Leader}
			if _, _, err := fill.Run(b.addr, partitions); err != nil {
				return nil, err
			}
			if err := b.abortSome(20); err != nil {
				return nil, err
			}
			if _, _, err := fill.Run(b.addr, partitions); err != nil {
				return nil, err
			}
			var all, committed float64
			for range 6 {
				for _, side := range []struct {
					sum  *float64
					read func(addr string, partitions, maxBytes int) (int, int, error)
				}{{&all, load.CatchUp}, {&committed, load.CatchUpCommitted}} {
					cpu, err := b.cpuOf(func() error { _, _, err := side.read(b.addr, partitions, 1<<20); return err })
					if err != nil {
						return nil, err
					}
					*side.sum += cpu
				}
			}
			return []float64{committed / all}, nil
		}}
}

// abortSome aborts transactions that wrote to every partition.
func (b *broker) abortSome(count int) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(b.addr), kgo.TransactionalID("aborts"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	for range count {
		var records []*kgo.Record
		for p := range partitions {
			records = append(records, &kgo.Record{Topic: load.Topic, Partition: int32(p), Value: make([]byte, 100)})
		}
		if err := errors.Join(client.BeginTransaction(), client.ProduceSync(ctx, records...).FirstErr(),
			client.EndTransaction(ctx, kgo.TryAbort)); err != nil {
			return err
		}
	}
	return nil
}
