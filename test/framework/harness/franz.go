package harness

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Franz is a Client that runs franz-go in the test process. It ignores props.
type Franz struct{}

// Name returns the client's name.
func (Franz) Name() string { return "franz-go" }

// NewFranz returns a franz-go client that is closed at the end of the test.
func NewFranz(t testing.TB, address string, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(address)}, opts...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// Admin returns an admin client that is closed at the end of the test.
func Admin(t testing.TB, address string) *kadm.Client {
	t.Helper()
	return kadm.NewClient(NewFranz(t, address))
}

// CreateTopic creates a topic with one replica, or with three in a Cluster. Configs are key=value.
func CreateTopic(t testing.TB, address, topic string, partitions int32, configs ...string) {
	t.Helper()
	m := map[string]*string{}
	for _, c := range configs {
		key, value := cut(c)
		m[key] = &value
	}
	replicas := int16(1)
	if _, ok := clusters.Load(address); ok {
		replicas = 3
	}
	if _, err := Admin(t, address).CreateTopic(t.Context(), partitions, replicas, m, topic); err != nil {
		t.Fatalf("create %s: %v", topic, err)
	}
}

// Produce sends one batch per partition if the records fit.
func (Franz) Produce(t testing.TB, address string, to []Target, records []Record, props ...string) []Ack {
	t.Helper()
	var acks []Ack
	for _, target := range to {
		acks = append(acks, franzProduce(t, address, target, records)...)
	}
	return acks
}

func franzProduce(t testing.TB, address string, to Target, records []Record) []Ack {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), clientTimeout)
	defer cancel()
	codecs := map[string]kgo.CompressionCodec{
		"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
		"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
	}
	client := NewFranz(t, address, kgo.ProducerBatchCompression(codecs[to.Codec]), kgo.ProducerBatchMaxBytes(8<<20),
		kgo.BrokerMaxWriteBytes(64<<20),
		kgo.RecordPartitioner(ownPartitioner{kgo.StickyKeyPartitioner(nil)}), kgo.AllowAutoTopicCreation(), kgo.UnknownTopicRetries(20))
	defer client.Close()
	out := make([]*kgo.Record, len(records))
	for i, r := range records {
		out[i] = franzRecord(to.Topic, r)
	}
	var acks []Ack
	for _, r := range client.ProduceSync(ctx, out...) {
		a := Ack{Topic: to.Topic, Partition: r.Record.Partition, Offset: r.Record.Offset}
		if r.Err != nil {
			a = Ack{Topic: to.Topic, Err: r.Err.Error()}
		}
		acks = append(acks, a)
	}
	return acks
}

// Consume reads records as a member of group, or without a group if group is empty.
func (Franz) Consume(t testing.TB, address, group string, topics []string, count int, props ...string) []Record {
	t.Helper()
	AwaitEviction(t, address, topics...)
	ctx, cancel := context.WithTimeout(t.Context(), clientTimeout)
	defer cancel()
	opts := []kgo.Opt{kgo.ConsumeTopics(topics...), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart())}
	if group != "" {
		opts = append(opts, kgo.ConsumerGroup(group))
	}
	client := NewFranz(t, address, opts...)
	defer client.Close()
	var records []Record
	for len(records) < count {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err0(); err != nil {
			t.Fatalf("franz-go: %v after %d of %d records", err, len(records), count)
		}
		for _, r := range fetches.Records() {
			records = append(records, fromFranz(r))
		}
	}
	if group != "" {
		if err := client.CommitUncommittedOffsets(ctx); err != nil {
			t.Fatalf("franz-go: commit: %v", err)
		}
	}
	return records[:count]
}

func franzRecord(topic string, r Record) *kgo.Record {
	out := &kgo.Record{Topic: topic, Key: r.Key, Value: r.Value, Partition: r.Partition}
	if r.Timestamp >= 0 {
		out.Timestamp = time.UnixMilli(r.Timestamp)
	}
	for _, h := range r.Headers {
		out.Headers = append(out.Headers, kgo.RecordHeader{Key: h.Key, Value: h.Value})
	}
	return out
}

func fromFranz(r *kgo.Record) Record {
	out := Record{r.Topic, r.Partition, r.Offset, r.Timestamp.UnixMilli(), r.Key, r.Value, nil}
	for _, h := range r.Headers {
		out.Headers = append(out.Headers, Header{h.Key, h.Value})
	}
	return out
}

// ownPartitioner uses the record's explicit partition if it has one.
type ownPartitioner struct{ kgo.Partitioner }

func (o ownPartitioner) ForTopic(topic string) kgo.TopicPartitioner {
	return ownTopicPartitioner{o.Partitioner.ForTopic(topic)}
}

type ownTopicPartitioner struct{ kgo.TopicPartitioner }

func (o ownTopicPartitioner) RequiresConsistency(r *kgo.Record) bool {
	return r.Partition >= 0 || o.TopicPartitioner.RequiresConsistency(r)
}

func (o ownTopicPartitioner) Partition(r *kgo.Record, n int) int {
	if r.Partition >= 0 {
		return int(r.Partition)
	}
	return o.TopicPartitioner.Partition(r, n)
}

// Values returns the records' values as strings.
func Values(records []Record) []string {
	values := make([]string, len(records))
	for i, r := range records {
		values[i] = string(r.Value)
	}
	return values
}
