package dumplog

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// Message formats 0 and 1 were used before Kafka 0.11, and old segments may still contain them. In these formats, a
// "batch" is a single message whose value, if compressed, contains further messages.

// The bits of a message's attributes.
const (
	legacyCodecMask     = 7
	legacyLogAppendTime = 8
)

// legacyMessage is a message of format 0 or 1.
type legacyMessage struct {
	offset     int64
	crc        uint32
	magic      int8
	attributes int8
	timestamp  int64
	key, value []byte
	valid      bool
}

// legacyHeaderSize returns the number of bytes before the key, including the offset and size fields.
func legacyHeaderSize(magic int8) int {
	if magic == 0 {
		return 18
	}
	return 26
}

// parseLegacy parses a message, including its offset and size fields. A wrong checksum is not an error, but clears valid.
func parseLegacy(raw []byte) (*legacyMessage, error) {
	message := &legacyMessage{
		offset:     int64(binary.BigEndian.Uint64(raw)),
		crc:        binary.BigEndian.Uint32(raw[batchLogOverhead:]),
		magic:      int8(raw[batchMagicAt]),
		attributes: int8(raw[batchMagicAt+1]),
		timestamp:  legacyTimestamp(raw),
		valid:      crc32.ChecksumIEEE(raw[batchMagicAt:]) == binary.BigEndian.Uint32(raw[batchLogOverhead:]),
	}

	rest := raw[min(len(raw), legacyHeaderSize(message.magic)):]
	var ok bool
	if message.key, rest, ok = cutLegacyBytes(rest); ok {
		message.value, _, ok = cutLegacyBytes(rest)
	}
	if !ok {
		return nil, fmt.Errorf("truncated message of format %d", message.magic)
	}
	return message, nil
}

// legacyTimestamp returns the timestamp of a message, which follows the attributes. Format 0 has none.
func legacyTimestamp(raw []byte) int64 {
	if raw[batchMagicAt] == 0 || len(raw) < legacyHeaderSize(1) {
		return batch.NoTimestamp
	}
	return int64(binary.BigEndian.Uint64(raw[legacyHeaderSize(0):]))
}

// cutLegacyBytes reads a length-prefixed byte field. A length of -1 means null.
func cutLegacyBytes(b []byte) (field, rest []byte, ok bool) {
	if len(b) < 4 {
		return nil, nil, false
	}
	n := int64(int32(binary.BigEndian.Uint32(b)))
	b = b[4:]
	if n < 0 {
		return nil, b, true
	}
	if n > int64(len(b)) {
		return nil, nil, false
	}
	return b[:n:n], b[n:], true
}

func (m *legacyMessage) codec() batch.Codec { return batch.Codec(m.attributes & legacyCodecMask) }

func (m *legacyMessage) timestampType() string {
	switch {
	case m.magic == 0:
		return "NoTimestampType"
	case m.attributes&legacyLogAppendTime != 0:
		return "LogAppendTime"
	}
	return "CreateTime"
}

func (p *recordPrinter) legacyBatch(stored *storedBatch) error {
	outer, err := parseLegacy(stored.raw)
	if err != nil {
		return corruptRecord(stored, err)
	}

	p.env.Outf("offset: %d position: %d %s: %d size: %d magic: %d compresscodec: %s crc: %d isvalid: %t\n", outer.offset, stored.position,
		outer.timestampType(), outer.timestamp, len(stored.raw), outer.magic, outer.codec(), outer.crc, outer.valid)
	if !p.records {
		return nil
	}

	inner, err := outer.messages()
	if err != nil {
		return corruptRecord(stored, err)
	}
	for _, message := range inner {
		if err := p.legacyRecord(message); err != nil {
			return err
		}
	}
	return nil
}

// messages returns the message itself or, if it is compressed, the messages inside. Since
// format 1, inner offsets are relative, and the outer offset is that of the last message.
func (m *legacyMessage) messages() ([]*legacyMessage, error) {
	if m.codec() == batch.None {
		return []*legacyMessage{m}, nil
	}

	compressed := m.value
	if m.magic == 0 && m.codec() == batch.LZ4 {
		compressed = fixLZ4Header(compressed)
	}
	raw, err := batch.Decompress(m.codec(), compressed, batch.OutputCap(len(compressed)))
	if err != nil {
		return nil, err
	}

	var inner []*legacyMessage
	for len(raw) >= batchPrefixSize {
		size := int64(int32(binary.BigEndian.Uint32(raw[8:])))
		if size < smallestRecordSize || size > int64(len(raw)-batchLogOverhead) {
			return nil, fmt.Errorf("invalid inner message size %d", size)
		}
		message, err := parseLegacy(raw[:batchLogOverhead+size])
		if err != nil {
			return nil, err
		}
		inner = append(inner, message)
		raw = raw[batchLogOverhead+size:]
	}

	for i, message := range inner {
		if m.magic > 0 {
			message.offset = m.offset - int64(len(inner)-1-i)
		}
		if m.attributes&legacyLogAppendTime != 0 {
			message.timestamp = m.timestamp
		}
	}
	return inner, nil
}

func (p *recordPrinter) legacyRecord(message *legacyMessage) error {
	p.trackOffset(message.offset)

	prefix := " "
	if p.skipMetadata {
		prefix = "| "
	} else {
		p.env.Outf("| offset: %d %s: %d keySize: %d valueSize: %d isValid: %t crc: %d",
			message.offset, message.timestampType(), message.timestamp,
			sizeOrMinusOne(message.key), sizeOrMinusOne(message.value), message.valid, message.crc)
	}

	if p.contents {
		record := &batch.Record{Offset: message.offset, Timestamp: message.timestamp, Key: message.key, Value: message.value}
		if err := p.recordContents(record, prefix); err != nil {
			return err
		}
	}
	p.env.Outln("")
	return nil
}
