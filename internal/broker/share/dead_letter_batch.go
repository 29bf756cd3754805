package share

import (
	"errors"
	"slices"
	"strconv"

	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Headers of dead-letter records. Kafka has all but the last two.
const (
	headerTopic         = "__dlq.errors.topic"
	headerPartition     = "__dlq.errors.partition"
	headerOffset        = "__dlq.errors.offset"
	headerGroup         = "__dlq.errors.group"
	headerDeliveryCount = "__dlq.errors.delivery.count"
	headerMessage       = "__dlq.errors.message"
	headerLastAttempt   = "__dlq.errors.last.attempt"
	headerLastFailure   = "__dlq.errors.last.failure"
)

// Values of headerMessage. Kafka has the first two.
const (
	byMember   = "Offset rejected by client."
	byLimit    = "Offset delivery count exceeded the threshold."
	byOperator = "Offset skipped by an operator."
)

// lastAttempts has the values of headerLastAttempt.
var lastAttempts = map[ending]string{released: "released", expired: "expired", disconnected: "disconnected"}

const (
	// maxDeadLetterRecords and maxDeadLetterBytes limit a batch of several dead letters.
	maxDeadLetterRecords = 500
	maxDeadLetterBytes   = 512 << 10
	// letterOverhead is more than the encoding of a letter's own headers, apart from the names of its group and topic.
	letterOverhead = 400
)

// letterBatch builds one batch with the letters of the first pending records. It is used without the partition's mutex.
type letterBatch struct {
	partition  *partition
	topic      DeadLetterTopic
	pending    []offsetRange // one record each; the builder has the letters of the first builder.Count()
	deliveries int16
	timestamp  int64

	builder *batch.Builder
	full    bool
	// damage is the last reason why a record that exists could not be copied.
	damage error
	// exposure is why the letters have no copies although the group wants them, or "".
	exposure string
}

func (p *partition) newLetterBatch(pending []offsetRange, topic DeadLetterTopic, undated bool) *letterBatch {
	b := &letterBatch{
		partition: p, topic: topic, pending: pending, deliveries: p.config().Deliveries, timestamp: wallMs(),
		builder: batch.NewBuilder(batch.NoProducer()),
	}
	if undated {
		b.timestamp = batch.NoTimestamp
	}
	return b
}

// build returns the encoded batch. It has at least one letter, and exactly one if the error is errOversized.
func (b *letterBatch) build() ([]byte, error) {
	for !b.full {
		if !b.topic.Copy {
			b.add(batch.Record{}, 0)
		} else if err := b.copyFromLog(); err != nil && b.builder.Count() == 0 {
			return nil, err // the object store may be down, or another broker may be taking over
		} else if err != nil {
			break
		}
	}

	if p := b.partition; b.damage != nil {
		p.leader.opts.Log.Error("Failed to copy records; their dead letters only identify them", "group", p.key.group,
			"topic", p.source.Topic(), "partition", p.key.number, "firstOffset", b.pending[0].first, "err", b.damage)
	}

	// The record may have fitted its own topic only because it was compressed. All clients can read gzip.
	if b.builder.Size() > b.topic.MaxBytes {
		b.builder.SetCodec(batch.Gzip)
	}
	encoded := b.builder.Build(nil)
	if len(encoded) > b.topic.MaxBytes {
		return nil, errOversized
	}
	return encoded, nil
}

// next returns the offset of the next pending record. The batch must not be full.
func (b *letterBatch) next() int64 { return b.pending[b.builder.Count()].first }

// errTooLargeToCopy is the damage if a record exceeds the memory limit of batch.CopyRecords.
var errTooLargeToCopy = errors.New("a record expands too much")

// copyFromLog reads the log once, and adds the letters of the pending records that the read covers. Those that have been removed or
// are damaged get letters that only identify them.
func (b *letterBatch) copyFromLog() error {
	source, first := b.partition.source, b.next()
	found, _, err := source.Read(first, maxDeadLetterBytes, source.Log().EndOffset(), false)
	defer found.Release()
	var stored []byte
	if err == nil && found.Len() > 0 {
		stored, err = found.Bytes()
	}

	switch start := source.Log().StartOffset(); {
	case err != nil && start > first:
		b.identifyBefore(start)
	case errors.Is(err, wire.CorruptMessage):
		b.damage = err
		b.identifyBefore(first + 1)
	case err != nil:
		return err
	default:
		damaged := false
		malformed := batch.ForEach(stored, func(header batch.Header, raw []byte) error {
			if !b.full && !b.copyBatch(&header, raw) {
				damaged = true
			}
			return nil
		})
		if damaged || malformed != nil {
			b.damage = wire.CorruptMessage
			source.CheckFailedRead(&found)
		}

		// The batches after a malformed one may be intact, so they are left to the next read.
		if malformed == nil {
			b.identifyBefore(found.NextOffset)
		}
		b.identifyBefore(first + 1)
	}
	return nil
}

// copyBatch adds the letters of the pending records in a stored batch, and reports whether it is intact.
func (b *letterBatch) copyBatch(header *batch.Header, raw []byte) (intact bool) {
	// A letter would hide corruption behind a new CRC.
	if !batch.CheckCRC(raw) {
		return false
	}
	if header.IsControl() || header.LastOffset() < b.next() {
		return true
	}

	visit := func(record batch.Record, size int, tooLarge bool) bool {
		b.identifyBefore(record.Offset)
		if !b.full && record.Offset == b.next() {
			if tooLarge {
				b.damage = errTooLargeToCopy
			}
			b.add(record, size)
		}
		return !b.full
	}

	// Only decoding reveals the size. A batch that proves to be large continues in the other queue. No user is waiting for dead
	// letters, so they all share the turns of one owner.
	for _, ordinary := range []bool{true, false} {
		if !intact && !b.full {
			b.partition.leader.opts.WithDecoder(memory.Owner{}, ordinary, func() {
				intact = batch.CopyRecords(header, raw, ordinary, b.next(), header.LastOffset(), visit) == nil
			})
		}
	}
	return intact
}

// identifyBefore adds letters without a copy for the pending records before an offset.
func (b *letterBatch) identifyBefore(offset int64) {
	for !b.full && b.next() < offset {
		b.add(batch.Record{}, 0)
	}
}

// add adds the letter of the next pending record, unless that makes a batch of several letters too large. size is at least the encoded size
// of original.
func (b *letterBatch) add(original batch.Record, size int) {
	key, topic := b.partition.key, b.partition.source.Topic()
	failed := &b.pending[b.builder.Count()]
	size += letterOverhead + len(key.group) + len(topic)
	if failed.history != nil {
		size += len(headerLastFailure) + len(failed.history.reason)
	}
	if b.builder.Count() > 0 && b.builder.Size()+size > min(maxDeadLetterBytes, b.topic.MaxBytes) {
		b.full = true
		return
	}

	reason := byMember
	if failed.wasSkipped() {
		reason = byOperator
	} else if failed.exhausted(b.deliveries) {
		reason = byLimit
	}
	headers := append(slices.Clip(original.Headers),
		batch.RecordHeader{Key: headerTopic, Value: []byte(topic)},
		batch.RecordHeader{Key: headerPartition, Value: strconv.AppendInt(nil, int64(key.number), 10)},
		batch.RecordHeader{Key: headerOffset, Value: strconv.AppendInt(nil, failed.first, 10)},
		batch.RecordHeader{Key: headerGroup, Value: []byte(key.group)},
		batch.RecordHeader{Key: headerDeliveryCount, Value: strconv.AppendInt(nil, int64(failed.count), 10)},
		batch.RecordHeader{Key: headerMessage, Value: []byte(reason)})
	if how, known := lastAttempts[failed.ending]; known {
		headers = append(headers, batch.RecordHeader{Key: headerLastAttempt, Value: []byte(how)})
	}
	if failed.history != nil && failed.history.reason != "" {
		headers = append(headers, batch.RecordHeader{Key: headerLastFailure, Value: []byte(failed.history.reason)})
	}

	b.builder.Append(b.timestamp, original.Key, original.Value, headers...)
	b.full = b.builder.Count() == len(b.pending)
}
