package records

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// AnyPartition is the partition of a record that lets a Producer choose.
const AnyPartition = -1

// stickyBytes is how much data without a key goes to one partition, as with the Java producer's default batch.size.
const stickyBytes = 16 << 10

// Producer writes a stream of records to a topic. Prepare and Write may be called from two different goroutines.
type Producer struct {
	// Warnings has the reasons not to write to this topic.
	Warnings []string

	opts         StreamOptions
	topic        *clusterinfo.Topic
	rules        TopicRules
	writer       *batchWriter
	online       []int32 // the partitions that had a leader at the start, for records without a key
	unkeyedBytes int     // bytes of records without a key, plus a random start; selects their partition
}

// StreamOptions configure a Producer.
type StreamOptions struct {
	ProducerOptions
	// Timeout limits the wait for the acknowledgment of a batch.
	Timeout time.Duration
	// DryRun makes Write count the records without sending them.
	DryRun bool
	// AllowExpired accepts records that are already past the topic's retention.
	AllowExpired bool
	// Explain converts the errors of Prepare and Write to the form that the caller reports. It must return nil for nil.
	Explain func(error) error
}

// NewProducer checks that the topic exists and may be written to.
func (rw *ReadWriter) NewProducer(ctx context.Context, topic string, opts StreamOptions) (_ *Producer, err error) {
	producer := &Producer{opts: opts, Warnings: SchemasWarning(AltersSchemas, topic)}
	if _, producer.topic, err = rw.FindTopic(ctx, topic); err != nil {
		return nil, err
	}
	if err := rw.CheckTopic(ctx, auth.Write, topic); err != nil {
		return nil, err
	}

	for number, partition := range producer.topic.Partitions {
		if partition.Leader >= 0 {
			producer.online = append(producer.online, int32(number))
		}
	}
	if len(producer.online) == 0 {
		return nil, failure.OfPartition(topic, 0, kerr.LeaderNotAvailable)
	}
	producer.unkeyedBytes = rand.IntN(len(producer.online)) * stickyBytes
	producer.rules = rw.TopicRules(ctx, topic, opts.AllowExpired)

	if producer.writer, err = newBatchWriter(rw, opts.ProducerOptions, opts.Timeout); err != nil {
		return nil, err
	}
	producer.writer.stopsAtFailure = true
	return producer, nil
}

// Close closes the producer's connections.
func (p *Producer) Close() { p.writer.close() }

// Partitions returns the partition count of the topic.
func (p *Producer) Partitions() int { return len(p.topic.Partitions) }

// Prepare sets the topic of a serialized record and, unless it has one, its partition. It fails if the topic is known to reject the
// record, or to delete it at once.
func (p *Producer) Prepare(r *kgo.Record) (err error) {
	r.Topic = p.topic.Name
	switch {
	case r.Partition != AnyPartition:
		_, err = ChoosePartitions(p.topic, []int32{r.Partition})
	case r.Key != nil:
		r.Partition = PartitionOf(r.Key, p.Partitions())
	default:
		r.Partition = p.online[p.unkeyedBytes/stickyBytes%len(p.online)]
		p.unkeyedBytes += min(RecordBytes(r), stickyBytes)
	}

	switch {
	case err != nil:
	case r.Key == nil && p.rules.needsKey:
		err = failure.Invalid("", "The record has no key, which a compacted topic requires.")
	case !p.writer.mayFit(r, p.rules.maxBytes):
		err = ExplainProduceError(kerr.MessageTooLarge)
	default:
		err = p.rules.CheckAge(r)
	}
	return p.opts.Explain(err)
}

// Write produces prepared records, and adds them to the counts and the partitions of result. If it fails, it returns the records that
// were not acknowledged. Records after the first of those may have been written to other partitions, but not to the same one.
func (p *Producer) Write(ctx context.Context, records []*kgo.Record, result *Produced) (failed map[*kgo.Record]error, err error) {
	if !p.opts.DryRun {
		failed, err = p.writer.write(ctx, records)
	}

	for _, r := range records {
		if failed[r] == nil {
			AddProduced(result, r, nil, !p.opts.DryRun)
		}
	}

	if len(failed) == 0 {
		return nil, nil
	}
	return failed, p.opts.Explain(ExplainProduceError(err))
}

// maxListedRecords is the maximum number of records that a response lists individually.
const maxListedRecords = 1000

// AddProduced adds the outcome of a record to a result. written is false in a dry run, in which a record has no offset.
func AddProduced(result *Produced, record *kgo.Record, err error, written bool) {
	at := RecordAt{Partition: record.Partition, Offset: -1, Timestamp: jsontype.Int64(record.Timestamp.UnixMilli())}
	if err != nil {
		explained, _ := failure.Explain(ExplainProduceError(err))
		at.Problem = explained.Message
		result.Failed++
	} else {
		if written {
			at.Offset = jsontype.Int64(record.Offset)
			result.Written++
		}
		addToRange(result, at)
	}

	if len(result.Records) < maxListedRecords {
		result.Records = append(result.Records, at)
	}
}

// addToRange counts a record in the range of its partition. The ranges are sorted by partition.
func addToRange(result *Produced, at RecordAt) {
	i, found := slices.BinarySearchFunc(result.Partitions, at.Partition, func(w WrittenRange, n int32) int { return int(w.Partition - n) })
	if !found {
		result.Partitions = slices.Insert(result.Partitions, i, WrittenRange{Partition: at.Partition, First: at.Offset, Last: at.Offset})
	}
	w := &result.Partitions[i]
	w.Count++
	w.First, w.Last = min(w.First, at.Offset), max(w.Last, at.Offset)
}

// ExplainProduceError converts common produce errors to user-facing errors with a hint.
func ExplainProduceError(err error) error {
	switch {
	case errors.Is(err, kerr.MessageTooLarge):
		return &failure.Error{Status: 413, Code: kerr.MessageTooLarge.Message,
			Message: "The record exceeds the topic's maximum size.",
			Hint:    "The limit is the topic config max.message.bytes, which defaults to the broker config message.max.bytes."}
	case errors.Is(err, kerr.InvalidRecord): // the client does not pass on the broker's reason
		return &failure.Error{Status: 400, Code: kerr.InvalidRecord.Message, Message: "The broker rejected the record as invalid.",
			Hint: "A compacted topic requires a key. A topic with schema validation requires a registered schema, " +
				"which brolga produce uses with --value-schema or --key-schema."}
	case lostSequence(err):
		return &failure.Error{Status: 502, Code: kerr.OutOfOrderSequenceNumber.Message,
			Message: "The broker has lost track of this producer. " + unknownOutcome}
	case errors.Is(err, kgo.ErrRecordTimeout), errors.Is(err, kgo.ErrRecordRetries), errors.Is(err, context.DeadlineExceeded):
		return &failure.Error{Status: 504, Code: failure.CodeTimedOut, Message: "The produce request timed out. " + unknownOutcome,
			Hint: "Check the topic for partitions that have no leader or too few in-sync replicas, and run brolga doctor " +
				"to check that every broker is reachable from here."}
	}
	return err
}

const unknownOutcome = "Unacknowledged records may have been written; check the topic before you send them again."

// lostSequence reports whether the broker can no longer tell a retry from new records.
func lostSequence(err error) bool {
	return errors.Is(err, kerr.OutOfOrderSequenceNumber) || errors.Is(err, kerr.UnknownProducerID)
}

// SchemasTopic is where brolga's schema registry, and by default those of other vendors, store their schemas.
const SchemasTopic = "_schemas"

// AltersSchemas is the consequence of producing to SchemasTopic.
const AltersSchemas = "Records that the registry has not written can replace or delete schemas, and make brolga's registry read-only."

// SchemasWarning returns a warning with the consequence of a change if it affects SchemasTopic.
func SchemasWarning(consequence string, topics ...string) []string {
	if !slices.Contains(topics, SchemasTopic) {
		return nil
	}
	return []string{"Topic " + SchemasTopic + " stores the schemas of the schema registry. " + consequence}
}
