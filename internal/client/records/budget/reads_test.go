package budget

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/batch"
)

func FuzzDecodeRecords(f *testing.F) {
	b := batch.NewBuilder(batch.NoProducer())
	for range 20 {
		b.Append(1, []byte("key"), nil, batch.RecordHeader{Key: "h"})
	}
	f.Add(b.Build(nil), int64(3))
	reads := NewReads(DefaultReadMemory)
	f.Fuzz(func(t *testing.T, data []byte, from int64) {
		if h, err := batch.ParseHeader(data); err == nil && h.Size() <= len(data) {
			batch.PutHeader(data[:h.Size()], h) // a valid CRC
		}
		const limit = 1000
		p := &kmsg.FetchResponseTopicPartition{RecordBatches: data}
		part, _ := reads.DecodeRecords(kgo.ProcessFetchPartitionOpts{Offset: from}, p, limit)
		if len(part.Records) > limit/recordOverhead+1 && data[16] == batch.Magic {
			t.Errorf("%d records were decoded", len(part.Records))
		}
	})
}

func TestTheOffsetOfARecordThatIsTooLargeIsExactAfterCompaction(t *testing.T) {
	b := batch.NewBuilder(batch.NoProducer())
	b.AppendAt(7, 1, nil, nil, make([]batch.RecordHeader, maxHeaders+1)...)
	p := &kmsg.FetchResponseTopicPartition{RecordBatches: b.Build(nil)}
	part, next := NewReads(DefaultReadMemory).DecodeRecords(kgo.ProcessFetchPartitionOpts{Offset: 2}, p, 1000)
	if !errors.Is(part.Err, ErrRecordTooLarge) || next != 7 {
		t.Errorf("got %v at offset %d", part.Err, next)
	}
}

func TestTimestampsAfterTheYear2262AreExact(t *testing.T) {
	want := []int64{1_700_000_000_000, 1_700_000_000_000_000, -1}
	b := batch.NewBuilder(batch.NoProducer())
	for _, ms := range want {
		b.Append(ms, nil, nil)
	}
	p := &kmsg.FetchResponseTopicPartition{RecordBatches: b.Build(nil)}
	part, _ := NewReads(DefaultReadMemory).DecodeRecords(kgo.ProcessFetchPartitionOpts{}, p, 1000)
	for i, ms := range want {
		if got := part.Records[i].Timestamp.UnixMilli(); got != ms {
			t.Errorf("got timestamp %d, want %d", got, ms)
		}
	}
}

func TestMalformedRecordsAreNotSkipped(t *testing.T) {
	// The last record ends with its offset delta, key, value, number of headers, and one empty header.
	for name, damage := range map[string]func(tail []byte){
		"an offset beyond the batch": func(tail []byte) { tail[0] = 100 },
		"a repeated offset":          func(tail []byte) { tail[0] = 0 },
		"a truncated header":         func(tail []byte) { tail[4] = 100 },
	} {
		b := batch.NewBuilder(batch.NoProducer())
		b.Append(1, nil, nil)
		b.Append(1, nil, nil, batch.RecordHeader{})
		raw := b.Build(nil)
		damage(raw[len(raw)-6:])
		h, _ := batch.ParseHeader(raw)
		batch.PutHeader(raw, h)
		p := &kmsg.FetchResponseTopicPartition{RecordBatches: raw}
		part, next := NewReads(DefaultReadMemory).DecodeRecords(kgo.ProcessFetchPartitionOpts{Offset: 1}, p, 1000)
		if !errors.Is(part.Err, kerr.CorruptMessage) || next != 1 {
			t.Errorf("%s: got %v at offset %d", name, part.Err, next)
		}
	}
}

func TestABatchThatExpandsTooMuchIsNotCalledCorrupt(t *testing.T) {
	options := batch.NoProducer()
	options.Codec = batch.Zstd
	b := batch.NewBuilder(options)
	b.Append(1, nil, make([]byte, batch.OutputCap(0)))
	b.Append(1, nil, nil)
	p := &kmsg.FetchResponseTopicPartition{RecordBatches: b.Build(nil)}
	part, _ := NewReads(DefaultReadMemory).DecodeRecords(kgo.ProcessFetchPartitionOpts{Offset: 1}, p, 1000)
	if !errors.Is(part.Err, ErrBatchTooLarge) || !errors.Is(part.Err, kerr.CorruptMessage) {
		t.Fatalf("got %v", part.Err)
	}
	if text := failure.OfPartition("t", 0, part.Err).Error(); !strings.Contains(text, "64 MiB") || strings.Contains(text, "corrupt") {
		t.Errorf("the message is %q", text)
	}
}

func TestDecodedRecordsDoNotShareTheScratchSpace(t *testing.T) {
	t.Parallel()
	const limit = 1000
	reads := NewReads(DefaultReadMemory)
	var values, decoded [][]byte
	for i, size := range []int{limit / 2, limit / 4, 10 * limit, limit / 2, 5 * limit, 1} {
		values = append(values, bytes.Repeat([]byte{byte(i)}, size))
		b := batch.NewBuilder(batch.NoProducer())
		b.Append(1, nil, values[i])
		p := &kmsg.FetchResponseTopicPartition{RecordBatches: b.Build(nil)}
		part, _ := reads.DecodeRecords(kgo.ProcessFetchPartitionOpts{}, p, limit)
		decoded = append(decoded, part.Records[0].Value)
	}

	for i := range values {
		if !bytes.Equal(decoded[i], values[i]) {
			t.Errorf("value %d was overwritten", i)
		}
	}
}
