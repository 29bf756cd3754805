package console

import (
	"context"
	"math/rand/v2"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/records"
	"github.com/brolga-io/brolga/internal/records/schemas"
)

// AnyPartition is the partition of a record that lets a Producer choose.
const AnyPartition = -1

// stickyBytes is how much data without a key goes to one partition, as with the Java producer's default batch.size.
const stickyBytes = 16 << 10

// Producer writes a stream of records to a topic. Prepare and Write may be called from two different goroutines.
type Producer struct {
	// Warnings has the reasons not to write to this topic.
	Warnings []string

	c       *operation
	topic   *clusterinfo.Topic
	writer  *batchWriter
	online  []int32 // the partitions for records without a key
	unkeyed int     // bytes, from a random start
}

// Producer checks that the topic exists and may be written to.
func (cl *Client) Producer(topic string, options records.ProducerOptions) (*Producer, error) {
	return invoke(cl, target{route: "produceMessages", topic: topic}, func(c *operation) (_ *Producer, err error) {
		p := &Producer{c: cl.operation(c.target), Warnings: schemasWarning(altersSchemas, topic)}
		if _, p.topic, err = cl.k.FindTopic(c, topic); err != nil {
			return nil, err
		}
		if err := cl.k.CheckTopic(c, auth.Write, topic); err != nil {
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
		if p.writer, err = newBatchWriter(cl.k, options, cl.timeout); err != nil {
			return nil, err
		}
		p.writer.stopsAtFailure = true
		return p, nil
	})
}

// Registry returns the schema registry, or the error of ClientOptions.Registry.
func (cl *Client) Registry() (*schemas.Registry, error) { return cl.registry() }

// Close closes the producer's connections.
func (p *Producer) Close() { p.writer.close() }

// Partitions returns the partition count of the topic.
func (p *Producer) Partitions() int { return len(p.topic.Partitions) }

// PartitionOf returns the partition that the Java producer selects for a serialized key.
func (p *Producer) PartitionOf(key []byte) int32 { return partitionOf(key, len(p.topic.Partitions)) }

// Prepare sets the topic of a serialized record and, unless it has one, its partition.
func (p *Producer) Prepare(r *kgo.Record) (err error) {
	r.Topic = p.topic.Name
	switch {
	case r.Partition != AnyPartition:
		_, err = choosePartitions(p.topic, []int32{r.Partition})
	case r.Key != nil:
		r.Partition = p.PartitionOf(r.Key)
	default:
		r.Partition = p.online[p.unkeyed/stickyBytes%len(p.online)]
		p.unkeyed += min(recordBytes(r), stickyBytes)
	}
	return p.c.commandError(err)
}

// Write produces prepared records, and adds them to the counts and the partitions of result. If it fails, it returns the index
// of the first record that was not acknowledged. Later records may have been written to other partitions, but not to that one.
func (p *Producer) Write(ctx context.Context, records []*kgo.Record, result *view.Produced) (firstFailed int, err error) {
	var failed map[*kgo.Record]error
	if !p.c.dryRun {
		failed, err = p.writer.write(ctx, records)
	}
	for _, r := range records {
		if failed[r] == nil {
			addProduced(result, r, nil, !p.c.dryRun)
		}
	}
	firstFailed = slices.IndexFunc(records, func(r *kgo.Record) bool { return failed[r] != nil })
	if firstFailed < 0 {
		return 0, nil
	}
	return firstFailed, p.c.commandError(explainProduceError(err))
}
