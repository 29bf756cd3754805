//go:build ignore

package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync"

	"github.com/IBM/sarama"
)

// The driver for the old release is built without this file, whose API it lacks.
func init() { libraries["sarama"].relay = relaySarama }

// relaySarama copies records in transactions that include the group's offsets, until done is closed or count records
// are copied. Each transaction is aborted once before it is committed.
//
// After an error, a new producer with the same transactional ID aborts the open transaction, and the group resumes from
// the last committed one.
func relaySarama(address string, w transformation, count int, done <-chan struct{}) error {
	config := saramaConfig()
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	config.Consumer.Offsets.AutoCommit.Enable = false
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		<-done
		cancel()
	}()
	for ctx.Err() == nil {
		producer, err := transactionalSarama(address, w.id)
		if err != nil {
			fmt.Fprintln(os.Stderr, "producer:", err)
			continue
		}
		r := saramaRelay{transformation: w, producer: producer, left: count, end: cancel}
		group, err := sarama.NewConsumerGroup(strings.Split(address, ","), w.group, config)
		for err == nil && ctx.Err() == nil && r.failed == nil { // a session ends with each rebalance
			err = group.Consume(ctx, []string{w.from}, &r)
		}
		fmt.Fprintln(os.Stderr, "session:", err, r.failed)
		count = r.left
		if group != nil {
			group.Close()
		}
		producer.Close()
	}
	return nil
}

func transactionalSarama(address, id string) (sarama.SyncProducer, error) {
	config := saramaConfig()
	config.Producer.Idempotent = true
	config.Producer.Return.Errors = true
	config.Producer.Transaction.ID = id
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Net.MaxOpenRequests = 1
	return sarama.NewSyncProducer(strings.Split(address, ","), config)
}

// saramaRelay uses a single producer for all partitions, so their transactions run sequentially.
type saramaRelay struct {
	transformation
	end context.CancelFunc // called when all records are copied

	mu       sync.Mutex
	producer sarama.SyncProducer
	left     int
	failed   error // once set, the producer is unusable
}

func (r *saramaRelay) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (r *saramaRelay) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (r *saramaRelay) ConsumeClaim(s sarama.ConsumerGroupSession, c sarama.ConsumerGroupClaim) error {
	for first := range c.Messages() {
		batch := []*sarama.ConsumerMessage{first}
		for len(c.Messages()) > 0 && len(batch) < 100 {
			if m := <-c.Messages(); m != nil {
				batch = append(batch, m)
			}
		}
		if err := r.copy(s, batch); err != nil {
			return err
		}
	}
	return nil
}

// copy copies a batch, unless an earlier one has failed.
func (r *saramaRelay) copy(s sarama.ConsumerGroupSession, batch []*sarama.ConsumerMessage) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, commit := range []bool{false, true} {
		if r.failed == nil {
			r.failed = r.transaction(s, batch, commit)
		}
	}
	if r.failed == nil {
		if r.left -= len(batch); r.left <= 0 {
			r.end()
		}
	}
	return r.failed
}

func (r *saramaRelay) transaction(s sarama.ConsumerGroupSession, batch []*sarama.ConsumerMessage, commit bool) error {
	if err := r.producer.BeginTxn(); err != nil {
		return err
	}
	var out []*sarama.ProducerMessage
	for _, m := range batch {
		value := m.Value
		if !commit {
			value = []byte("aborted")
		}
		out = append(out, &sarama.ProducerMessage{Topic: r.to, Partition: m.Partition, Value: sarama.ByteEncoder(value)})
	}
	if err := r.producer.SendMessages(out); err != nil {
		return err
	}
	member := sarama.NewConsumerGroupMetadataFromSession(s, r.group, nil)
	if err := r.producer.AddMessageToTxnWithGroupMetadata(batch[len(batch)-1], member, nil); err != nil {
		return err
	}
	if !commit {
		return r.producer.AbortTxn()
	}
	return r.producer.CommitTxn()
}
