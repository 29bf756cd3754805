package inprocess

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// createAssigned creates a topic with a replica list for each partition.
func (c *Cluster) createAssigned(topic string, replicas ...[]int32) {
	c.T.Helper()
	t := kmsg.CreateTopicsRequestTopic{Topic: topic, NumPartitions: -1, ReplicationFactor: -1}
	for i, list := range replicas {
		t.ReplicaAssignment = append(t.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(i), Replicas: list})
	}
	req := &kmsg.CreateTopicsRequest{TimeoutMillis: 10_000, Topics: []kmsg.CreateTopicsRequestTopic{t}}
	resp, err := req.RequestWith(context.Background(), c.Client())
	if err != nil || resp.Topics[0].ErrorCode != 0 {
		c.T.Fatalf("creating %s: %v %+v", topic, err, resp)
	}
}

// namesInPartition returns n names whose coordinator key belongs to one of two partitions.
func namesInPartition(partition int32, n int, prefix string, key func(name string) string) (names []string) {
	for i := 0; len(names) < n; i++ {
		if name := fmt.Sprint(prefix, i); shard.PartitionOf(key(name), 2) == partition {
			names = append(names, name)
		}
	}
	return names
}

func (c *Cluster) transactionalClients(partition int32, n int, prefix string) (clients []*kgo.Client) {
	for _, id := range namesInPartition(partition, n, prefix, func(id string) string { return id }) {
		clients = append(clients, c.Client(kgo.TransactionalID(id), kgo.TransactionTimeout(5*time.Minute)))
	}
	return clients
}

func beginAndProduce(ctx context.Context, client *kgo.Client, topic string) error {
	return errors.Join(client.BeginTransaction(), client.ProduceSync(ctx, &kgo.Record{Topic: topic}).FirstErr())
}

// isolationSettings keep a paused broker registered and in the ISR.
var isolationSettings = []string{"broker.session.timeout.ms=120000", "replica.lag.time.max.ms=120000"}

// TestStuckPartitionDoesNotDelayOtherTransactions stops or freezes broker 3, so that some transactions block on their
// markers or on verification in __transaction_state. Transactions on healthy partitions must not slow down.
func TestStuckPartitionDoesNotDelayOtherTransactions(t *testing.T) {
	for _, tc := range []struct {
		name        string
		coordinator int32
		fault       func(*Member)
	}{
		{"below min ISR, local leader", 1, (*Member).Stop},
		{"below min ISR, remote leader", 2, (*Member).Stop},
		{"frozen follower, local leader", 1, (*Member).Pause},
		{"frozen follower, remote leader", 2, (*Member).Pause},
	} {
		t.Run(tc.name, func(t *testing.T) {
			RunWithObservers(t, 1, 3, 2, isolationSettings, func(c *Cluster) {
				ctx, cancel := context.WithTimeout(context.Background(), 100*time.Second)
				defer cancel()
				check := func(err error) {
					t.Helper()
					if err != nil {
						t.Fatal(err)
					}
				}
				c.createAssigned(metadata.TransactionTopic, []int32{tc.coordinator, 3 - tc.coordinator}, []int32{tc.coordinator, 3})
				c.createAssigned("weak", []int32{1, 3})
				c.createAssigned("healthy", []int32{1, 2})
				ending, beginning := c.transactionalClients(0, 8, "ending"), c.transactionalClients(1, 8, "beginning")
				for _, client := range ending {
					check(beginAndProduce(ctx, client, "weak"))
				}
				for _, client := range beginning {
					// Load the topic's metadata now. Later, the request could go to the frozen broker and delay the record.
					check(beginAndProduce(ctx, client, "healthy"))
					check(client.EndTransaction(ctx, kgo.TryCommit))
				}
				healthy := c.transactionalClients(0, 1, "healthy")[0]
				commits := func() time.Duration {
					begin := time.Now()
					for range 20 {
						check(beginAndProduce(ctx, healthy, "healthy"))
						check(healthy.EndTransaction(ctx, kgo.TryCommit))
					}
					return time.Since(begin)
				}
				commits() // opens the connections
				before := commits()
				tc.fault(c.Members[2])
				for i := range ending {
					check(ending[i].EndTransaction(ctx, kgo.TryCommit))
					check(beginning[i].BeginTransaction())
					beginning[i].Produce(ctx, &kgo.Record{Topic: "healthy"}, nil)
					time.Sleep(130 * time.Millisecond)
				}
				if after := commits(); after > 2*before {
					t.Errorf("20 transactions took %v, and %v before the fault", after, before)
				}
				c.Members[2].Resume()
			})
		})
	}
}

// TestStuckPartitionDoesNotDelayOtherShareGroups verifies that acknowledgements do not slow down while other share
// groups on the same broker wait for a __share_group_state partition with a frozen follower.
func TestStuckPartitionDoesNotDelayOtherShareGroups(t *testing.T) {
	RunWithObservers(t, 1, 3, 2, isolationSettings, func(c *Cluster) {
		ctx, cancel := context.WithTimeout(context.Background(), 100*time.Second)
		defer cancel()
		c.createAssigned(metadata.OffsetsTopic, []int32{1, 2})
		c.createAssigned(metadata.ShareStateTopic, []int32{2, 1}, []int32{2, 3})
		c.createAssigned("t", []int32{1, 2})
		topicID, producer := c.Members[0].image().TopicByName("t").ID, c.Client()
		key := func(group string) string { return share.KeyOf(group, topicID, 0) }
		var consumers []*kgo.Client
		for _, group := range append(namesInPartition(0, 1, "healthy", key), namesInPartition(1, 6, "stuck", key)...) {
			consumers = append(consumers, c.Client(kgo.ShareGroup(group), kgo.ConsumeTopics("t"), kgo.FetchMaxWait(50*time.Millisecond)))
		}
		// receive produces until the consumer gets records.
		receive := func(consumer *kgo.Client) (got []*kgo.Record) {
			for len(got) == 0 {
				if err := producer.ProduceSync(ctx, &kgo.Record{Topic: "t"}).FirstErr(); err != nil {
					t.Fatal(err)
				}
				poll, stop := context.WithTimeout(ctx, time.Second)
				got = consumer.PollFetches(poll).Records()
				stop()
			}
			return got
		}
		accept := func(records []*kgo.Record) {
			for _, r := range records {
				r.Ack(kgo.AckAccept)
			}
		}
		rounds := func() time.Duration {
			begin := time.Now()
			for range 10 {
				accept(receive(consumers[0]))
				if err := consumers[0].FlushAcks(ctx); err != nil {
					t.Fatal(err)
				}
			}
			return time.Since(begin)
		}
		for _, consumer := range consumers {
			accept(receive(consumer))
		}
		rounds()
		before := rounds()
		var held [][]*kgo.Record
		for _, consumer := range consumers[1:] {
			held = append(held, receive(consumer)) // after the fault, this would wait until the follower has left the ISR
		}
		c.Members[2].Pause()
		var flushing sync.WaitGroup
		for i, consumer := range consumers[1:] {
			accept(held[i])
			flushing.Go(func() { _ = consumer.FlushAcks(ctx) })
		}
		if after := rounds(); after > 2*before {
			t.Errorf("10 acknowledgements took %v, and %v before the fault", after, before)
		}
		c.Members[2].Resume()
		flushing.Wait()
	})
}
