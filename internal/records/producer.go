package records

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/failure"
)

// AnyPartition is the partition of a record that lets a Producer choose.
const AnyPartition = -1

// stickyBytes is how much data without a key goes to one partition, as with the Java producer's default batch.size.
const stickyBytes = 16 << 10

// Producer writes a stream of records to a topic. Prepare and Write may be called from two different goroutines.
type Producer struct {
	// Warnings has the reasons not to write to this topic.
	Warnings []string

	o       StreamOptions
	topic   *clusterinfo.Topic
	writer  *batchWriter
	online  []int32 // the partitions for records without a key
	unkeyed int     // bytes, from a random start
}

// StreamOptions configure a Producer.
type StreamOptions struct {
	ProducerOptions
	// Timeout limits the wait for the acknowledgment of a batch.
	Timeout time.Duration
	// DryRun makes Write count the records without sending them.
	DryRun bool
	// Explain converts the errors of Prepare and Write to the form that the caller reports. It must return nil for nil.
	Explain func(error) error
}

// NewProducer checks that the topic exists and may be written to.
func (k *Cluster) NewProducer(ctx context.Context, topic string, o StreamOptions) (_ *Producer, err error) {
	p := &Producer{o: o, Warnings: SchemasWarning(AltersSchemas, topic)}
	if _, p.topic, err = k.FindTopic(ctx, topic); err != nil {
		return nil, err
	}
	if err := k.CheckTopic(ctx, auth.Write, topic); err != nil {
		return nil, err
	}
	for number, partition := range p.topic.Partitions {
		if partition.Leader >= 0 {
			p.online = append(p.online, int32(number))
		}
	}
	if len(p.online) == 0 {
		return nil, failure.OfPartition(topic, 0, kerr.LeaderNotAvailable)
	}
	p.unkeyed = rand.IntN(len(p.online)) * stickyBytes
	if p.writer, err = newBatchWriter(k, o.ProducerOptions, o.Timeout); err != nil {
		return nil, err
	}
	p.writer.stopsAtFailure = true
	return p, nil
}

// Close closes the producer's connections.
func (p *Producer) Close() { p.writer.close() }

// Partitions returns the partition count of the topic.
func (p *Producer) Partitions() int { return len(p.topic.Partitions) }

// PartitionOf returns the partition that the Java producer selects for a serialized key.
func (p *Producer) PartitionOf(key []byte) int32 { return PartitionOf(key, len(p.topic.Partitions)) }

// Prepare sets the topic of a serialized record and, unless it has one, its partition.
func (p *Producer) Prepare(r *kgo.Record) (err error) {
	r.Topic = p.topic.Name
	switch {
	case r.Partition != AnyPartition:
		_, err = ChoosePartitions(p.topic, []int32{r.Partition})
	case r.Key != nil:
		r.Partition = p.PartitionOf(r.Key)
	default:
		r.Partition = p.online[p.unkeyed/stickyBytes%len(p.online)]
		p.unkeyed += min(RecordBytes(r), stickyBytes)
	}
	return p.o.Explain(err)
}

// Write produces prepared records, and adds them to the counts and the partitions of result. If it fails, it returns the index
// of the first record that was not acknowledged. Later records may have been written to other partitions, but not to that one.
func (p *Producer) Write(ctx context.Context, records []*kgo.Record, result *Produced) (firstFailed int, err error) {
	var failed map[*kgo.Record]error
	if !p.o.DryRun {
		failed, err = p.writer.write(ctx, records)
	}
	for _, r := range records {
		if failed[r] == nil {
			AddProduced(result, r, nil, !p.o.DryRun)
		}
	}
	firstFailed = slices.IndexFunc(records, func(r *kgo.Record) bool { return failed[r] != nil })
	if firstFailed < 0 {
		return 0, nil
	}
	return firstFailed, p.o.Explain(ExplainProduceError(err))
}
