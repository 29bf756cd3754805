package topiclog

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"hash/crc32"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// The write at an offset has the producer ID firstProducerID + offset/epochsPerProducer and the epoch
	// offset%epochsPerProducer. Brokers allocate producer IDs from 0 upwards and never reach this range.
	firstProducerID   = 0x62726f6c << 32
	epochsPerProducer = 1 << 14
	// writeHeader holds a random token on the first record of a write, by which the writer recognizes its own.
	writeHeader = "brolga.write"
	// ownerKey is the key of the record that marks the topic as ours. Other registries ignore NOOP records. The order of
	// the fields differs from theirs, so that compaction does not replace this record with one of their tombstones.
	ownerKey   = `{"magic":0,"keytype":"NOOP"}`
	ownerValue = `{"owner":"brolga"}`
	// compressAbove is the size in bytes above which a batch is compressed, so that a large deletion fits in one.
	compressAbove = 256 << 10
)

// Record is a record to append. A nil Value is a tombstone.
type Record struct{ Key, Value []byte }

// ReadOnlyError is returned for a write to a topic that must not be written to. It says why, and how to fix that.
type ReadOnlyError string

func (e ReadOnlyError) Error() string { return "The schema registry is read-only: " + string(e) + "." }

// pendingWrite is the write that this process is waiting for.
type pendingWrite struct {
	token  string
	landed bool // it was applied at the intended offset
	late   bool // it was applied after another program's record
}

// observeLocked tracks ownership and the pending write.
func (l *Log) observeLocked(record *kgo.Record) {
	state := &l.view
	state.epoch = record.LeaderEpoch

	if record.ProducerID < firstProducerID { // the record is another program's
		state.owned = false
		return
	}
	if len(record.Headers) == 0 || record.Headers[0].Key != writeHeader {
		return // only the first record of a write has the header
	}

	ours := string(record.Headers[0].Value) == l.pending.token
	// A write's producer ID and epoch encode the offset for which it was meant.
	intendedOffset := (record.ProducerID-firstProducerID)*epochsPerProducer + int64(record.ProducerEpoch)
	if record.Offset != intendedOffset {
		state.owned = false // another program's record came first, and the writer had not seen it
		l.pending.late = l.pending.late || ours
		return
	}

	if string(record.Key) == ownerKey {
		state.owned, state.wasOwned = true, true
		state.claimedAt = record.Offset
	}
	l.pending.landed = l.pending.landed || ours
}

// Update reads to the end of the topic, calls decide, and atomically appends the records that it returns. If another
// node writes first, it calls decide again. It returns once the records have been applied. The first write creates the
// topic.
//
// The error is that of decide, a ReadOnlyError, or a failure to access the topic, after which the records may or may not
// have been written.
func (l *Log) Update(ctx context.Context, decide func() ([]Record, error)) error {
	return l.update(ctx, func(v *view) ([]Record, error) {
		records, err := decide()
		if err != nil || len(records) == 0 {
			return nil, err
		}
		if reason := v.readOnly(l.o.Topic); reason != "" {
			return nil, ReadOnlyError(reason)
		}

		if !v.owned {
			records = append([]Record{{[]byte(ownerKey), []byte(ownerValue)}}, records...)
		}
		return records, nil
	})
}

// TakeOver marks the topic as ours, and appends the records that repairs returns with the mark. It writes nothing if the
// topic already accepts writes. It also accepts any loss of schemas. It returns a ReadOnlyError if the topic's configuration is unsafe.
func (l *Log) TakeOver(ctx context.Context, repairs func() []Record) error {
	needed := false
	err := l.update(ctx, func(state *view) ([]Record, error) {
		if reason := state.unfit(l.o.Topic); reason != "" {
			return nil, ReadOnlyError(reason)
		}

		// needed stays set if this function is called again, as it is after a missing topic has been created.
		needed = needed || state.readOnly(l.o.Topic) != ""
		alreadyOurs := state.exists && state.owned && !state.trimmed
		if !needed || alreadyOurs {
			return nil, nil
		}

		if state.exists && state.orphaned { // the repairs must be based on the new topic
			if err := l.reading.lock(ctx); err != nil {
				return nil, err
			}
			l.reset("was recreated")
			l.reading.unlock()
		}
		return append([]Record{{[]byte(ownerKey), []byte(ownerValue)}}, repairs()...), nil
	})
	if err != nil {
		return err
	}

	if err := l.CatchUp(ctx); err != nil {
		return err
	}
	if err := l.checkpoint(ctx, new(l.snapshot()), true); err != nil {
		return err
	}
	return l.Refresh(ctx)
}

// update calls decide and appends its records, until they have landed or there are none.
func (l *Log) update(ctx context.Context, decide func(*view) ([]Record, error)) error {
	if err := l.writing.lock(ctx); err != nil {
		return err
	}
	defer l.writing.unlock()

	l.reserved.ID = 0
	if err := l.Refresh(ctx); err != nil {
		return err
	}

	for {
		// The position is taken first: if the state advances while decide runs, the write is fenced.
		state := l.snapshot()
		l.deciding = state
		records, err := decide(&state)
		if err != nil || len(records) == 0 {
			return err
		}

		landed := false
		if state.exists {
			landed, err = l.append(ctx, &state, records)
		} else {
			err = l.create(ctx)
		}
		if landed || err != nil {
			return err
		}
	}
}

// append tries to write records at the position of at. It returns once the log has advanced past that position, and
// reports whether these records are what it advanced by.
func (l *Log) append(ctx context.Context, at *view, records []Record) (landed bool, err error) {
	token := rand.Text()
	l.mu.Lock()
	l.pending = pendingWrite{token: token}
	l.mu.Unlock()

	batch := encodeBatch(at.position, token, l.o.Now().UnixMilli(), records)
	// The outcome is known once the position has been taken by any record, or the topic is gone.
	decided := func(v view) bool { return v.position != at.position || v.id != at.id || !v.exists }

	err = l.retry(ctx, func() error {
		var sendErr error
		if v := l.snapshot(); !decided(v) {
			// A successful response proves nothing: the broker takes a competing write of the same length for a retry.
			if sendErr = l.produce(ctx, &v, batch); isPermanent(sendErr) {
				return sendErr
			}
		}

		if err := l.CatchUp(ctx); err != nil || decided(l.snapshot()) {
			return err
		}
		if sendErr == nil {
			return errNoProgress
		}
		return sendErr
	})

	// What was read back decides the outcome, even if the requests have failed.
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.pending.landed:
		return true, nil
	case l.pending.late:
		return false, ReadOnlyError(l.view.readOnly(l.o.Topic))
	}
	return false, err
}

var errFenced = errors.New("another node's write has not been committed yet")

// produce sends a batch once, with acks=all.
func (l *Log) produce(ctx context.Context, state *view, batch []byte) error {
	client, err := l.connect()
	if err != nil {
		return err
	}

	req := kmsg.NewPtrProduceRequest()
	req.Acks, req.TimeoutMillis = -1, int32(attemptTimeout.Milliseconds())
	req.Topics = []kmsg.ProduceRequestTopic{
		{Topic: l.o.Topic, TopicID: state.id, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}}},
	}

	resp, err := request[*kmsg.ProduceResponse](ctx, client.Broker(int(state.leader)), req)
	if err != nil {
		return err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return errMalformed
	}

	switch p := resp.Topics[0].Partitions[0]; p.ErrorCode {
	case kerr.InvalidProducerEpoch.Code, kerr.ProducerFenced.Code, kerr.OutOfOrderSequenceNumber.Code, kerr.DuplicateSequenceNumber.Code:
		return errFenced
	default:
		return withMessage(p.ErrorCode, p.ErrorMessage)
	}
}

// encodeBatch returns the record batch for a write at offset.
func encodeBatch(offset int64, token string, nowMs int64, records []Record) []byte {
	batch := kmsg.RecordBatch{
		PartitionLeaderEpoch: -1, Magic: 2, LastOffsetDelta: int32(len(records) - 1), NumRecords: int32(len(records)),
		FirstTimestamp: nowMs, MaxTimestamp: nowMs,
		ProducerID: firstProducerID + offset/epochsPerProducer, ProducerEpoch: int16(offset % epochsPerProducer),
	}

	for i, r := range records {
		record := kmsg.Record{OffsetDelta: int32(i), Key: r.Key, Value: r.Value}
		if i == 0 {
			record.Headers = []kmsg.Header{{Key: writeHeader, Value: []byte(token)}}
		}
		body := record.AppendTo(nil)[1:] // without the length, which is 0 and takes one byte
		batch.Records = append(binary.AppendVarint(batch.Records, int64(len(body))), body...)
	}

	if len(batch.Records) > compressAbove {
		var compressed bytes.Buffer
		w := gzip.NewWriter(&compressed)
		_, _ = w.Write(batch.Records) // writing to memory cannot fail
		_ = w.Close()
		batch.Records, batch.Attributes = compressed.Bytes(), int16(kgo.CodecGzip)
	}

	// The length and the checksum each cover all that follows their own four bytes.
	const lengthAt, crcAt = 8, 17
	out := batch.AppendTo(nil)
	binary.BigEndian.PutUint32(out[lengthAt:], uint32(len(out)-lengthAt-4))
	binary.BigEndian.PutUint32(out[crcAt:], crc32.Checksum(out[crcAt+4:], crc32.MakeTable(crc32.Castagnoli)))
	return out
}
