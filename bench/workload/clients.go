package workload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Consumers is the number of members in the consumer group.
const Consumers = 3

// Config describes the clients of one topic. The consumer group has the same name as the topic.
type Config struct {
	Brokers     []string
	Security    []kgo.Opt // TLS and SASL options, if any
	Topic       string
	Partitions  int // the topic's partition count, at least Consumers
	Linger      time.Duration
	Compression kgo.CompressionCodec
}

// Clients is a producer and a consumer group. Its methods must not be called concurrently.
type Clients struct {
	producer  *kgo.Client
	consumers []*kgo.Client
	polling   sync.WaitGroup
	payloads  *payloads
	keys      [][]byte // one for each partition

	nextID   int64
	requests requestCounter
	current  atomic.Pointer[recorder]
	fetchErr atomic.Pointer[error] // the latest fetch error, to explain a timeout
	assigned [Consumers]atomic.Int64
}

// Connect starts the clients. It returns once the group is stable and a record has passed through every partition.
func Connect(ctx context.Context, cfg Config) (_ *Clients, err error) {
	// IDs start at the current time, so that records left by earlier clients are ignored.
	c := &Clients{payloads: newPayloads(), keys: keyPerPartition(cfg.Partitions), nextID: time.Now().UnixNano()}
	defer func() {
		if err != nil {
			c.Close()
		}
	}()
	// The short retry intervals matter only while a new topic's partitions come online.
	common := []kgo.Opt{kgo.SeedBrokers(cfg.Brokers...), kgo.MetadataMinAge(time.Second),
		kgo.RetryBackoffFn(func(int) time.Duration { return 250 * time.Millisecond })}
	common = append(common, cfg.Security...)
	c.producer, err = kgo.NewClient(slices.Concat(common, []kgo.Opt{
		kgo.DefaultProduceTopic(cfg.Topic), kgo.RequiredAcks(kgo.AllISRAcks()), kgo.RecordPartitioner(kgo.StickyKeyPartitioner(nil)),
		kgo.ProducerLinger(cfg.Linger), kgo.ProducerBatchCompression(cfg.Compression), kgo.UnknownTopicRetries(-1),
		kgo.WithHooks(&c.requests),
	})...)
	if err != nil {
		return nil, err
	}
	for i := range Consumers {
		if err := c.addConsumer(cfg.Topic, &c.assigned[i], common); err != nil {
			return nil, err
		}
	}
	if err := c.awaitAssignment(ctx, cfg.Partitions); err != nil {
		return nil, err
	}
	return c, c.Fill(ctx, 1)
}

func (c *Clients) addConsumer(topic string, assigned *atomic.Int64, common []kgo.Opt) error {
	consumer, err := kgo.NewClient(slices.Concat(common, []kgo.Opt{
		kgo.ConsumerGroup(topic), kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.Balancers(kgo.RoundRobinBalancer()), kgo.HeartbeatInterval(time.Second),
		kgo.FetchMaxWait(500 * time.Millisecond), // the Java client's default
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, p map[string][]int32) { assigned.Store(int64(len(p[topic]))) }),
		kgo.OnPartitionsLost(func(context.Context, *kgo.Client, map[string][]int32) { assigned.Store(0) }),
		kgo.OnPartitionsRevoked(func(ctx context.Context, client *kgo.Client, _ map[string][]int32) {
			assigned.Store(0)
			_ = client.CommitUncommittedOffsets(ctx) // on failure, the next owner reads some records again
		}),
	})...)
	if err != nil {
		return err
	}
	c.consumers = append(c.consumers, consumer)
	c.polling.Go(func() { c.poll(consumer) })
	return nil
}

// poll consumes records until the client is closed.
func (c *Clients) poll(consumer *kgo.Client) {
	for {
		fetches := consumer.PollFetches(context.Background())
		if fetches.IsClientClosed() {
			return
		}
		if err := fetches.Err(); err != nil {
			c.fetchErr.Store(&err)
		}
		if r := c.current.Load(); r != nil {
			now := time.Now()
			fetches.EachRecord(func(record *kgo.Record) { r.receive(idOf(record.Value), now) })
		}
	}
}

// awaitAssignment waits until every member has partitions and every partition has one owner.
func (c *Clients) awaitAssignment(ctx context.Context, partitions int) error {
	for {
		total, members := 0, 0
		for i := range c.assigned {
			n := int(c.assigned[i].Load())
			total, members = total+n, members+min(n, 1)
		}
		if total == partitions && members == Consumers {
			return nil
		}
		if err := sleep(ctx, 10*time.Millisecond); err != nil {
			return c.withFetchError(fmt.Errorf("%d consumers own %d of %d partitions: %w", members, total, partitions, err))
		}
	}
}

func (c *Clients) withFetchError(err error) error {
	if last := c.fetchErr.Load(); last != nil {
		return errors.Join(err, fmt.Errorf("last fetch error: %w", *last))
	}
	return err
}

// Close commits the group's offsets and stops the clients.
func (c *Clients) Close() {
	var closing sync.WaitGroup
	for _, client := range append(c.consumers, c.producer) {
		if client != nil {
			closing.Go(client.Close)
		}
	}
	closing.Wait()
	c.polling.Wait()
}

// requestCounter counts Produce requests.
type requestCounter struct{ atomic.Int64 }

// OnBrokerWrite implements kgo.HookBrokerWrite.
func (n *requestCounter) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	if key == kmsg.Produce.Int16() {
		n.Add(1)
	}
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
