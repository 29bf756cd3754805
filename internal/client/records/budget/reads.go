package budget

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"math"
	"net/http"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// Reads limits the memory and the concurrent fetches that a process uses to read records, across all clusters.
type Reads struct {
	memory  *Pool         // decoded records
	scratch *sync.Pool    // of *[]byte, in which excerpts are collected before they are copied to memory
	Fetches chan struct{} // semaphore for responses being received or decoded
	// BatchBytes, if it is above batch.OutputCap, is how much of a batch may be decompressed. That costs time, but no memory.
	BatchBytes int64
	// RecordBytes, unless it is 0, is the size above which a record is ErrRecordMemory.
	RecordBytes int64
}

// DefaultReadMemory is the memory for the decoded records of a server, in bytes.
const DefaultReadMemory = 160 << 20

// NewReads returns a budget of 8 concurrent fetches and the given number of bytes for decoded records.
func NewReads(memory int64) *Reads {
	return &Reads{memory: New(memory), scratch: &sync.Pool{New: func() any { return new([]byte) }}, Fetches: make(chan struct{}, 8)}
}

// For returns a view of the budget that charges a user.
func (b *Reads) For(user string) *Reads {
	view := *b
	view.memory = b.memory.For(user)
	return &view
}

const (
	// recordOverhead and headerOverhead are the bytes that the client library allocates per record and per header. On
	// the wire, these can be as small as 7 and 2 bytes.
	recordOverhead = 200
	headerOverhead = 48
	// maxRecordBytes and maxHeaders are the limits for a single decoded record.
	maxRecordBytes = 64 << 20
	maxHeaders     = 100_000
	// maxLegacyBytes limits the decompressed size of a response in message formats v0 and v1.
	maxLegacyBytes = 4 << 20
)

// ErrRecordTooLarge means that a record exceeds the limits, so that trying again does not help.
var ErrRecordTooLarge = &failure.Error{Status: http.StatusUnprocessableEntity, Code: kerr.MessageTooLarge.Message,
	Message: "The record is too large to display. The limits are 64 MiB and 100,000 headers.",
	Hint:    "Start at a later offset, or read the record with kafka-console-consumer."}

// ErrRecordMemory means that a record is within the limits, but larger than Reads.RecordBytes.
var ErrRecordMemory = failure.TooMany("The record does not fit in this process's memory.")

// ErrBatchTooLarge means that the rest of a batch, which may be valid, is beyond the limit for decompression. It matches
// kerr.CorruptMessage, because readers must handle both alike.
var ErrBatchTooLarge = failure.WithMessage(kerr.CorruptMessage,
	"A batch decompresses to more than 64 MiB and more than 100 times its size. Start after it, or read it with kafka-console-consumer.")

// excerpt collects as many records of a response as fit within a limit, as uncompressed batches. A batch can expand by
// a factor of several thousand, so it is decompressed as a stream.
type excerpt struct {
	memory      *Pool
	from        int64 // the first offset to keep; it advances to that of the first record
	limit       int64 // bytes, including overhead; the first record is kept even if it is larger
	recordLimit int64 // Reads.RecordBytes
	data        []byte
	charged     bool  // data is from memory, rather than scratch space
	overhead    int64 // bytes that the client library will allocate for the records
	records     int   // number of records in data
	full        bool
	in          *bufio.Reader
	// distantTimestamps has the timestamps that the client library would garble, because they overflow as nanoseconds, by offset.
	distantTimestamps map[int64]int64
}

// DecodeRecords decodes the first records of a response, using about limit bytes of memory. next is the offset to fetch
// next, which after ErrRecordTooLarge or ErrRecordMemory is that of the record.
func (b *Reads) DecodeRecords(
	opts kgo.ProcessFetchPartitionOpts, resp *kmsg.FetchResponseTopicPartition, limit int64,
) (part kgo.FetchPartition, next int64) {
	const magicAt = 16
	if len(resp.RecordBatches) > magicAt && resp.RecordBatches[magicAt] < batch.Magic {
		return kgo.ProcessFetchPartition(opts, resp, &legacyDecompressor{left: maxLegacyBytes}, nil)
	}

	scratch := b.scratch.Get().(*[]byte)
	defer b.scratch.Put(scratch)
	e := excerpt{
		memory: b.memory, data: *scratch, from: opts.Offset, limit: limit, recordLimit: b.RecordBytes, distantTimestamps: map[int64]int64{},
	}
	// The batches before an error are returned without it. The next fetch starts with the batch that has failed.
	err := e.read(resp.RecordBatches, b.BatchBytes)
	if !e.charged {
		*scratch = e.data[:0]
	}
	if len(e.data) == 0 {
		return kgo.FetchPartition{Err: err}, e.from
	}

	// The library's allocations can be charged only now that the records have been counted. grow has charged nothing for a
	// buffer of ordinary size. For an oversized one, it has assumed an overhead of limit.
	undercharged := e.overhead > max(limit, 4<<10)
	if !e.charged || undercharged {
		bothCopies := int64(cap(e.data)+len(e.data)) + e.overhead + limit
		if bothCopies > b.memory.limit && e.records == 1 {
			return kgo.FetchPartition{Err: ErrRecordTooLarge}, e.from // they would never fit
		}
		kept, err := b.memory.Buffer(int64(len(e.data)), e.overhead)
		if err != nil {
			return kgo.FetchPartition{Err: err}, opts.Offset
		}
		e.data = append(kept, e.data...)
	}

	// The library need not check CRCs, because read has checked those of the original batches.
	trimmed := *resp
	trimmed.RecordBatches = e.data
	opts.DisableCRCValidation = true
	part, next = kgo.ProcessFetchPartition(opts, &trimmed, decompressed{}, nil)

	charged := context.WithValue(context.Background(), bufferKey{}, e.data)
	for _, r := range part.Records {
		r.Context = charged // keeps the buffer referenced even if the record has no key or value
		if ms, ok := e.distantTimestamps[r.Offset]; ok {
			r.Timestamp = time.UnixMilli(ms)
		}
	}
	return part, next
}

// bufferKey is the key under which a record's context refers to the charged buffer.
type bufferKey struct{}

// read appends batches until the excerpt is full. On error, data contains the batches before the failing one.
func (e *excerpt) read(batches []byte, batchBytes int64) error {
	for !e.full && len(batches) >= batch.HeaderSize {
		header, err := batch.ParseHeader(batches)
		if err != nil {
			return kerr.CorruptMessage
		}
		if header.Size() > len(batches) {
			return nil // a response may end with a partial batch
		}

		raw := batches[:header.Size()]
		batches = batches[header.Size():]
		if header.LastOffset() < e.from {
			continue
		}
		if !batch.CheckCRC(raw) {
			return kerr.CorruptMessage
		}

		start := len(e.data)
		limited := &io.LimitedReader{N: max(batch.OutputCap(len(raw)), batchBytes)}
		err = batch.Stream(header.Codec(), raw[batch.HeaderSize:], func(r io.Reader) error {
			limited.R = r
			return e.readBatch(header, limited)
		})
		if err != nil {
			e.data = e.data[:start]
			if explained := new(*failure.Error); errors.As(err, explained) {
				return err
			}
			if limited.N == 0 {
				return ErrBatchTooLarge
			}
			return kerr.CorruptMessage
		}
	}
	return nil
}

// readBatch appends a batch, or as many of its records as fit.
func (e *excerpt) readBatch(header batch.Header, records io.Reader) error {
	if e.in == nil {
		e.in = bufio.NewReader(records)
	}
	e.in.Reset(records)

	// The header is written last, when the number of records and their length are known.
	start := len(e.data)
	if err := e.grow(batch.HeaderSize); err != nil {
		return err
	}
	e.data = e.data[:start+batch.HeaderSize]

	var count, lastDelta int32 // of the records that are kept
	previousDelta := int32(-1)
	for range header.Count {
		size, delta, timestampDelta, err := e.peekRecord()
		if err != nil {
			return err
		}

		// Brokers may not have looked inside a compressed batch. A wrong offset would make the reader skip other records.
		if delta <= previousDelta || delta > header.LastOffsetDelta {
			return kerr.CorruptMessage
		}
		previousDelta = delta

		if header.BaseOffset+int64(delta) < e.from {
			if _, err := e.in.Discard(size); err != nil {
				return err
			}
			continue
		}

		if e.records == 0 {
			e.from = header.BaseOffset + int64(delta)
		}
		e.full = e.records > 0 && int64(len(e.data)+size)+e.overhead > e.limit
		if !e.full {
			err = e.readRecord(size)
			e.full = err != nil && e.records > 0 // the next fetch reports the error
		}
		if e.full {
			header.LastOffsetDelta = lastDelta // makes the next fetch continue within this batch
			break
		}
		if err != nil {
			return err
		}

		count++
		lastDelta = delta

		timestampMs := header.BaseTimestamp + timestampDelta
		if header.LogAppendTime() {
			timestampMs = header.MaxTimestamp
		}
		overflows := (time.Duration(timestampMs) * time.Millisecond).Milliseconds() != timestampMs
		if overflows {
			e.distantTimestamps[header.BaseOffset+int64(delta)] = timestampMs
		}
	}

	if e.full && count == 0 {
		e.data = e.data[:start]
		return nil
	}

	header.Count = count
	header.BatchLength += int32(len(e.data) - start - header.Size())
	batch.PutHeader(e.data[start:], header)
	return nil
}

// peekRecord returns the encoded size, the offset delta and the timestamp delta of the next record.
func (e *excerpt) peekRecord() (size int, delta int32, timestampDelta int64, err error) {
	b, _ := e.in.Peek(3*binary.MaxVarintLen64 + 1) // the last record may be shorter
	length, n := binary.Varint(b)
	if n <= 0 || length <= 0 || length > math.MaxInt32-binary.MaxVarintLen64 || len(b) <= n {
		return 0, 0, 0, io.ErrUnexpectedEOF
	}

	timestampDelta, rest := cutVarint(b[n+1:]) // skip the attributes
	offset, rest := cutVarint(rest)
	if rest == nil || offset < 0 || offset > math.MaxInt32 {
		return 0, 0, 0, io.ErrUnexpectedEOF
	}
	return n + int(length), int32(offset), timestampDelta, nil
}

// readRecord appends the next record. On error, data is unchanged.
func (e *excerpt) readRecord(size int) error {
	if size > maxRecordBytes {
		return ErrRecordTooLarge
	}
	if e.recordLimit > 0 && int64(size) > e.recordLimit {
		return ErrRecordMemory
	}

	if err := e.grow(size); err != nil {
		return err
	}
	record := e.data[len(e.data) : len(e.data)+size]
	if _, err := io.ReadFull(e.in, record); err != nil {
		return err
	}

	headers, headerBytes, ok := countHeaders(record)
	switch {
	case !ok:
		return io.ErrUnexpectedEOF
	case headers > maxHeaders:
		return ErrRecordTooLarge
	}

	e.data = e.data[:len(e.data)+size]
	e.overhead += recordOverhead + headers*headerOverhead + headerBytes // the library copies header keys
	e.records++
	return nil
}

// grow reserves capacity for n more bytes. The buffer for an oversized record is charged to the budget before it is
// allocated; smaller buffers are bounded by the number of concurrent fetches.
func (e *excerpt) grow(n int) error {
	need := int64(len(e.data) + n)
	switch {
	case need <= int64(cap(e.data)):
	case need <= 2*e.limit:
		e.data = append(make([]byte, 0, min(4*need, 2*e.limit)), e.data...)
	default:
		b, err := e.memory.Buffer(need+batch.HeaderSize, e.limit)
		if err != nil {
			return err
		}
		e.data, e.charged = append(b, e.data...), true
	}
	return nil
}

// countHeaders returns the number of headers of an encoded record, and their size in bytes. It parses the whole record as the
// client library does, because that silently drops the rest of a batch after a malformed one.
func countHeaders(record []byte) (count, size int64, ok bool) {
	r := kbin.Reader{Src: record}
	r.Varint()      // length
	r.Int8()        // attributes
	r.Varlong()     // timestamp
	r.Varint()      // offset
	r.VarintBytes() // key
	r.VarintBytes() // value
	count = int64(r.Varint())
	size = int64(len(r.Src))
	for i := int64(0); i < count && r.Ok(); i++ {
		r.VarintBytes() // key
		r.VarintBytes() // value
	}
	return count, size, r.Ok() && count >= 0
}

// cutVarint decodes a leading varint and returns the remaining bytes, or nil if the varint is invalid.
func cutVarint(b []byte) (v int64, rest []byte) {
	v, n := binary.Varint(b)
	if n <= 0 {
		return 0, nil
	}
	return v, b[n:]
}

// decompressed is a no-op decompressor for an excerpt, whose batches are uncompressed but keep their codec attribute
// for display.
type decompressed struct{}

// Decompress returns src.
func (decompressed) Decompress(src []byte, _ kgo.CompressionCodecType) ([]byte, error) {
	return src, nil
}

// legacyDecompressor decompresses the message sets of one response, up to a total size limit.
type legacyDecompressor struct{ left int64 }

// Decompress implements kgo.Decompressor.
func (d *legacyDecompressor) Decompress(src []byte, codec kgo.CompressionCodecType) ([]byte, error) {
	b, err := batch.Decompress(batch.Codec(codec), src, d.left)
	d.left -= int64(len(b))
	return b, err
}
