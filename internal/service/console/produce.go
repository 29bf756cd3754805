package console

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// produce writes records to a topic. Keyed records are partitioned with murmur2, as in the Java producer. Records
// without a key are distributed round-robin; the Java producer switches partitions per batch, but records entered by
// hand are not batched.
func (c *call) produce(in view.Produce) (records.Produced, error) {
	cluster := c.cluster
	topic, err := cluster.CurrentTopic(c, c.pathValue("topic"))
	if err != nil {
		return records.Produced{}, err
	}

	decoder, err := records.NewDecoder(c, cluster.Records, topic.Name,
		records.Deserializers{ValueMessage: in.ValueMessage, ProtoSubject: in.ProtoSubject})
	if err != nil {
		return records.Produced{}, err
	}
	encoder := &recordEncoder{c: c, cluster: cluster, named: decoder.Schemas.ValueType, guard: c.newSubjectGuard(topic.Name)}
	batch, err := c.newRecords(cluster, topic, in, encoder)
	if err != nil {
		return records.Produced{}, err
	}

	if err := cluster.CheckTopic(c, auth.Write, topic.Name); err != nil {
		return records.Produced{}, err
	}

	result := records.Produced{Done: jsontype.Done{DryRun: c.DryRun, Command: produceCommand(cluster, topic.Name, in, batch)}}
	result.Warnings = records.SchemasWarning(records.AltersSchemas, topic.Name)
	if len(encoder.encoders) > 0 {
		// A command that shows the JSON is preferred to one with the serialized bytes.
		result.Command = cmp.Or(encoder.command(topic.Name, in), result.Command)
	}

	if c.DryRun {
		result.Message = fmt.Sprintf("%s will be produced.", wording.Count(len(batch), "record"))
		for _, r := range batch {
			records.AddProduced(&result, r, nil, false)
		}
		return result, nil
	}

	opts := records.ProducerOptions{Compression: string(in.Compression), Acks: string(in.Acks)}
	if err := cluster.Producers.Write(c, topic, batch, opts, &result); err != nil {
		return records.Produced{}, err
	}
	cluster.Ends.PollSoon()
	return result, nil
}

// newRecords validates the records in a request and assigns their partitions.
func (c *call) newRecords(cluster *cluster, topic *clusterinfo.Topic, in view.Produce, encoder *recordEncoder) ([]*kgo.Record, error) {
	copies := max(1, in.Copies)
	switch {
	case len(in.Messages) == 0:
		return nil, failure.Invalid("messages", "At least one record is required.")
	case len(in.Messages)*copies > maxProduceMessages || copies > maxProduceMessages:
		return nil, failure.Invalid("copies", fmt.Sprintf("At most %d records can be produced per request.", maxProduceMessages))
	case in.Compression != "" && !slices.Contains(in.Compression.Values(), string(in.Compression)):
		return nil, failure.Invalid("compression", "The compression type must be one of "+strings.Join(in.Compression.Values(), ", ")+".")
	case in.Acks != "" && !slices.Contains(in.Acks.Values(), string(in.Acks)):
		return nil, failure.Invalid("acks", "acks must be one of "+strings.Join(in.Acks.Values(), ", ")+".")
	case len(in.Messages) > 1 && slices.ContainsFunc(in.Messages, func(message view.NewMessage) bool { return message.From != nil }):
		return nil, failure.Invalid("messages", "A record that reuses parts of an existing record must be sent in its own request.")
	case len(topic.Partitions) == 0:
		return nil, failure.Invalid("", "The topic has no partitions yet. Try again in a moment.")
	}

	rules := sync.OnceValue(func() records.TopicRules { return cluster.Records.TopicRules(c, topic.Name, in.AllowExpired) })
	batch := make([]*kgo.Record, 0, len(in.Messages)*copies)
	total := int64(0)
	for i, message := range in.Messages {
		record, err := c.newRecord(cluster, topic, message)
		if err == nil {
			err = encoder.encode(message, record)
		}
		if err == nil && message.Timestamp != nil {
			err = rules().CheckAge(record)
		}
		if err != nil {
			var f *failure.Error
			if errors.As(err, &f) && f.Field != "" {
				f.Field = fmt.Sprintf("messages.%d.%s", i, f.Field)
				if len(in.Messages) > 1 {
					f.Message = fmt.Sprintf("Record %d: %s", i+1, f.Message)
				}
			}
			return nil, err
		}

		if record.Timestamp.IsZero() {
			record.Timestamp = c.server.now()
		}
		total += int64(copies) * int64(records.RecordBytes(record)+8*len(record.Headers))
		if total > maxProduceBytes {
			return nil, failure.Invalid("copies", fmt.Sprintf("At most %d bytes can be produced per request.", maxProduceBytes))
		}

		for range copies {
			copied := *record
			if c.DryRun && message.Partition == nil && record.Key == nil {
				// The form sends dry runs as the user types. If they took turns, the real records would skip partitions.
				copied.Partition = int32(len(batch) % len(topic.Partitions))
			} else {
				copied.Partition = cluster.Records.ChoosePartition(topic, message.Partition, record.Key)
			}
			batch = append(batch, &copied)
		}
	}

	// Copies share their bytes until the producer puts them into batches.
	const copyOverhead = 400
	extra := int64(len(batch)-len(in.Messages))*copyOverhead + min(max(0, total-int64(len(c.body))), 2*records.MaxBatchBytes)
	return batch, c.memory.add(extra)
}

// newRecord converts a record of the request, without applying its schemas or choosing its partition.
func (c *call) newRecord(cluster *cluster, topic *clusterinfo.Topic, message view.NewMessage) (*kgo.Record, error) {
	record := &kgo.Record{Topic: topic.Name}
	var err error
	if message.Partition != nil && (*message.Partition < 0 || int(*message.Partition) >= len(topic.Partitions)) {
		return nil, failure.Invalid("partition", fmt.Sprintf("Topic %s has partitions 0 to %d.", topic.Name, len(topic.Partitions)-1))
	}

	if record.Key, err = bytesOf(message.Key, message.Encoding); err != nil {
		return nil, failure.Invalid("key", err.Error())
	}
	if record.Value, err = bytesOf(message.Value, message.Encoding); err != nil {
		return nil, failure.Invalid("value", err.Error())
	}

	for i, h := range message.Headers {
		value, err := bytesOf(h.Value, message.Encoding)
		if err != nil {
			return nil, failure.Invalid(fmt.Sprintf("headers.%d", i), err.Error())
		}
		record.Headers = append(record.Headers, kgo.RecordHeader{Key: h.Name, Value: value})
	}

	if message.Timestamp != nil {
		if *message.Timestamp < 0 {
			return nil, failure.Invalid("timestamp", "The timestamp must not be before 1970.")
		}
		record.Timestamp = time.UnixMilli(int64(*message.Timestamp))
	}

	return record, c.copyKeptParts(cluster, topic, message, record)
}

// copyKeptParts copies the parts that the new record shares with an existing one.
func (c *call) copyKeptParts(cluster *cluster, topic *clusterinfo.Topic, message view.NewMessage, record *kgo.Record) error {
	if message.From == nil {
		if len(message.Keep) > 0 || slices.ContainsFunc(message.Headers, func(h view.NewHeader) bool { return h.Keep != nil }) {
			return failure.Invalid("from", "A source record is required to reuse its key, value or headers.")
		}
		return nil
	}

	old, err := cluster.Records.ReadRecord(c, topic, message.From.Partition, int64(message.From.Offset))
	if err != nil {
		return err
	}
	if old.Attrs.IsControl() {
		return failure.Invalid("from", "Transaction markers cannot be resent.")
	}

	for _, part := range message.Keep {
		switch part {
		case codec.PartKey:
			record.Key = old.Key
		case codec.PartValue:
			record.Value = old.Value
		default:
			return failure.Invalid("keep", "The part must be one of "+strings.Join(part.Values(), ", ")+".")
		}
	}

	for i, h := range message.Headers {
		switch {
		case h.Keep == nil:
		case *h.Keep < 0 || int(*h.Keep) >= len(old.Headers):
			return failure.Invalid(fmt.Sprintf("headers.%d", i), "The source record has no such header.")
		default:
			record.Headers[i] = old.Headers[*h.Keep]
		}
	}
	return nil
}

// bytesOf decodes text or base64. A nil string yields a nil slice, which is Kafka's null.
func bytesOf(s *string, e records.Encoding) ([]byte, error) {
	if s == nil {
		return nil, nil
	}
	if e != records.EncodingBase64 {
		return []byte(*s), nil
	}

	b, err := base64.StdEncoding.DecodeString(*s)
	if err != nil {
		return nil, fmt.Errorf("Invalid base64.")
	}
	if b == nil {
		b = []byte{} // an empty value is not null
	}
	return b, nil
}
