package batch

import (
	"encoding/binary"
)

// BuilderOptions holds the header fields of a batch to build.
type BuilderOptions struct {
	Codec Codec
	Level int // compression level, or DefaultLevel

	BaseOffset    int64
	LeaderEpoch   int32
	LogAppendTime bool

	ProducerID    int64 // NoProducerID if absent; likewise for the next two fields
	ProducerEpoch int16
	BaseSequence  int32

	Transactional bool
	Control       bool
}

// NoProducer returns options for a batch with no producer and no leader epoch.
func NoProducer() BuilderOptions {
	return BuilderOptions{
		LeaderEpoch:   NoLeaderEpoch,
		ProducerID:    NoProducerID,
		ProducerEpoch: NoProducerEpoch,
		BaseSequence:  NoSequence,
	}
}

// Builder builds a batch. Call Append for each record and then Build. Reset allows it to be reused without
// reallocating.
type Builder struct {
	opts          BuilderOptions
	records       []byte // encoded, but not compressed
	count         int32
	lastOffset    int64 // one below the base offset if there is no record
	baseTimestamp int64 // timestamp of the first record
	maxTimestamp  int64
}

// NewBuilder returns an empty builder.
func NewBuilder(opts BuilderOptions) *Builder {
	b := &Builder{}
	b.Reset(opts)
	return b
}

// Reset drops all records.
func (b *Builder) Reset(opts BuilderOptions) {
	*b = Builder{opts: opts, records: b.records[:0], lastOffset: opts.BaseOffset - 1, maxTimestamp: NoTimestamp}
}

// SetCodec changes how Build compresses the records, and selects the codec's default level.
func (b *Builder) SetCodec(codec Codec) { b.opts.Codec, b.opts.Level = codec, DefaultLevel }

// Count returns the number of records appended so far.
func (b *Builder) Count() int { return int(b.count) }

// Size returns the size of the batch in bytes without compression.
func (b *Builder) Size() int { return HeaderSize + len(b.records) }

// Append adds a record after the last one. A nil key or value is null.
// timestamp is in ms.
func (b *Builder) Append(timestamp int64, key, value []byte, headers ...RecordHeader) {
	b.AppendAt(b.lastOffset+1, timestamp, key, value, headers...)
}

// AppendAt adds a record at an offset greater than that of the previous record. Gaps are allowed, as in a compacted
// log.
func (b *Builder) AppendAt(offset, timestamp int64, key, value []byte, headers ...RecordHeader) {
	outOfOrder := b.count > 0 && offset <= b.lastOffset
	if outOfOrder || offset < b.opts.BaseOffset {
		panic("BUG: batch offsets must increase")
	}

	if b.count == 0 {
		b.baseTimestamp = timestamp
	}
	b.maxTimestamp = max(b.maxTimestamp, timestamp)
	b.lastOffset = offset
	b.count++

	offsetDelta := int32(offset - b.opts.BaseOffset)
	timestampDelta := timestamp - b.baseTimestamp
	bodySize := recordBodySize(timestampDelta, offsetDelta, key, value, headers)
	b.records = appendVarint(b.records, int64(bodySize))
	b.records = appendRecordBody(b.records, timestampDelta, offsetDelta, key, value, headers)
}

// Build appends the encoded batch to dst. A log accepts an empty batch only if it preserves an offset range.
func (b *Builder) Build(dst []byte) []byte {
	start := len(dst)
	dst = append(dst, make([]byte, HeaderSize)...)
	dst = appendCompressed(dst, b.records, b.opts.Codec, b.opts.Level)

	header := Header{
		BaseOffset:           b.opts.BaseOffset,
		BatchLength:          int32(len(dst) - start - logOverhead),
		PartitionLeaderEpoch: b.opts.LeaderEpoch,
		Attributes:           b.attributes(),
		LastOffsetDelta:      int32(max(b.lastOffset-b.opts.BaseOffset, 0)),
		BaseTimestamp:        b.baseTimestamp,
		MaxTimestamp:         b.maxTimestamp,
		ProducerID:           b.opts.ProducerID,
		ProducerEpoch:        b.opts.ProducerEpoch,
		BaseSequence:         b.opts.BaseSequence,
		Count:                b.count,
	}
	PutHeader(dst[start:], header)
	return dst
}

func (b *Builder) attributes() int16 {
	attributes := int16(b.opts.Codec)
	if b.opts.LogAppendTime {
		attributes |= attrLogAppendTime
	}
	if b.opts.Transactional {
		attributes |= attrTransactional
	}
	if b.opts.Control {
		attributes |= attrControl
	}
	return attributes
}

// PutHeader encodes header into the first HeaderSize bytes of the batch b, with magic 2 and the CRC
// of b; the Magic and CRC fields of header are ignored.
func PutHeader(b []byte, header Header) {
	// This one bounds check lets the compiler omit those of the fields.
	_ = b[HeaderSize-1]

	be := binary.BigEndian
	be.PutUint64(b[posBaseOffset:], uint64(header.BaseOffset))
	be.PutUint32(b[posLength:], uint32(header.BatchLength))
	be.PutUint32(b[posLeaderEpoch:], uint32(header.PartitionLeaderEpoch))
	b[posMagic] = Magic
	be.PutUint16(b[posAttributes:], uint16(header.Attributes))
	be.PutUint32(b[posLastOffsetDelta:], uint32(header.LastOffsetDelta))
	be.PutUint64(b[posBaseTimestamp:], uint64(header.BaseTimestamp))
	be.PutUint64(b[posMaxTimestamp:], uint64(header.MaxTimestamp))
	be.PutUint64(b[posProducerID:], uint64(header.ProducerID))
	be.PutUint16(b[posProducerEpoch:], uint16(header.ProducerEpoch))
	be.PutUint32(b[posBaseSequence:], uint32(header.BaseSequence))
	be.PutUint32(b[posCount:], uint32(header.Count))

	setCRC(b)
}

func appendRecordBody(dst []byte, timestampDelta int64, offsetDelta int32, key, value []byte, headers []RecordHeader) []byte {
	dst = append(dst, 0) // attributes
	dst = appendVarint(dst, timestampDelta)
	dst = appendVarint(dst, int64(offsetDelta))
	dst = appendNullable(dst, key)
	dst = appendNullable(dst, value)
	dst = appendVarint(dst, int64(len(headers)))

	for _, h := range headers {
		dst = appendVarint(dst, int64(len(h.Key)))
		dst = append(dst, h.Key...)
		dst = appendNullable(dst, h.Value)
	}
	return dst
}

// recordBodySize returns the number of bytes that appendRecordBody appends.
func recordBodySize(timestampDelta int64, offsetDelta int32, key, value []byte, headers []RecordHeader) int {
	n := 1 + varintSize(timestampDelta) + varintSize(int64(offsetDelta)) +
		nullableSize(key) + nullableSize(value) + varintSize(int64(len(headers)))
	for _, h := range headers {
		n += varintSize(int64(len(h.Key))) + len(h.Key) + nullableSize(h.Value)
	}
	return n
}

func appendNullable(dst, b []byte) []byte {
	if b == nil {
		return appendVarint(dst, -1)
	}
	return append(appendVarint(dst, int64(len(b))), b...)
}

func nullableSize(b []byte) int {
	if b == nil {
		return 1
	}
	return varintSize(int64(len(b))) + len(b)
}

func appendVarint(dst []byte, v int64) []byte { return binary.AppendVarint(dst, v) }

// varintSize returns the number of bytes that appendVarint appends.
func varintSize(v int64) int {
	u := uint64(v)<<1 ^ uint64(v>>63) // zigzag encoding
	n := 1
	for ; u >= 0x80; u >>= 7 {
		n++
	}
	return n
}
