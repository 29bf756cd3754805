package batch

import (
	"cmp"
	"encoding/binary"
	"fmt"

	"github.com/klauspost/compress/snappy"
)

// recordCheck validates the records of a batch without copying or allocating. A second pass collects the invalid
// records only if a timestamp or key is invalid.
type recordCheck struct {
	header           *Header
	opts             *ValidateOptions
	earliest, latest int64 // range of allowed timestamps; NoTimestamp is also allowed
	maxTimestamp     int64 // largest timestamp of the records so far
	suspect          bool  // some record may have an invalid timestamp or lack its key
}

// check validates the records in b, which is compressed with the header's codec.
func (c *recordCheck) check(b []byte) error {
	// A record has at least seven bytes, so an impossible count in an uncompressed batch can be rejected early.
	if c.header.Codec() == None && int64(c.header.Count)*7 > int64(len(b)) {
		return errorf(InvalidRecord, "Invalid reported count for record batch: %d", c.header.Count)
	}

	if err := c.walk(b, nil); err != nil {
		return err
	}
	if !c.suspect {
		return nil
	}

	var keyless, outOfRange []RecordError
	err := c.walk(b, func(i int32, info recordInfo) {
		timestamp := c.header.BaseTimestamp + info.timestampDelta
		switch {
		case c.opts.RequireKeys && !info.hasKey:
			keyless = appendRecordError(keyless, i, NoKey)
		case timestamp != NoTimestamp && (timestamp < c.earliest || timestamp > c.latest):
			message := fmt.Sprintf("Timestamp %d of message with offset %d is out of range. The timestamp should be within [%d, %d]",
				timestamp, i, c.earliest, c.latest)
			outOfRange = appendRecordError(outOfRange, i, message)
		}
	})
	if err != nil {
		return err
	}

	// As in Kafka, one invalid timestamp determines the error of the whole batch.
	switch {
	case len(outOfRange) > 0:
		return c.timestampError(append(outOfRange, keyless...))
	case len(keyless) > 0:
		e := errorf(InvalidRecord, "One or more records have been rejected due to %d record errors in total", len(keyless))
		e.Records = keyless
		return e
	}
	return nil
}

// NoKey is the message for a record without a key in a compacted topic.
const NoKey = "Compacted topic cannot accept message without key"

// appendRecordError appends an error, unless errs already has maxRecordErrors.
func appendRecordError(errs []RecordError, index int32, msg string) []RecordError {
	if len(errs) == maxRecordErrors {
		return errs
	}
	return append(errs, RecordError{Index: index, Message: msg})
}

func (c *recordCheck) timestampError(records []RecordError) error {
	e := errorf(InvalidTimestamp, "One or more records have been rejected due to invalid timestamp")
	e.Records = records
	return e
}

// walk checks that b has exactly the declared number of records, and applies checkRecord to each. visit may be nil.
func (c *recordCheck) walk(b []byte, visit func(i int32, info recordInfo)) error {
	if c.header.Codec() != None {
		return c.walkCompressed(b, visit)
	}

	var info recordInfo
	for i := int32(0); i < c.header.Count; i++ {
		body, rest, ok := cutRecord(b)
		if !ok || !walkRecord(body, &info) || !c.checkRecord(i, &info) {
			return c.invalid(i)
		}
		if visit != nil {
			visit(i, info)
		}
		b = rest
	}

	if len(b) > 0 {
		return errTrailing()
	}
	return nil
}

// checkRecord reports whether record i has the offset delta i. It also updates maxTimestamp and suspect.
func (c *recordCheck) checkRecord(i int32, info *recordInfo) bool {
	if info.offsetDelta != i {
		return false
	}

	timestamp := c.header.BaseTimestamp + info.timestampDelta
	if timestamp > c.maxTimestamp {
		c.maxTimestamp = timestamp
	}

	// This also suspects NoTimestamp if it is out of range. The second pass allows it.
	outOfRange := timestamp < c.earliest || timestamp > c.latest
	if outOfRange || (c.opts.RequireKeys && !info.hasKey) {
		c.suspect = true
	}
	return true
}

// walkCompressed is walk for a compressed batch. It also rejects data that these decoders could read, but those of clients could not.
func (c *recordCheck) walkCompressed(b []byte, visit func(i int32, info recordInfo)) error {
	if c.header.Codec() == LZ4 && !isKafkaLZ4(b) {
		return errorf(InvalidRecord, "Failed to decompress records (lz4): they must be one complete frame with independent blocks")
	}

	source, err := openWindow(c.header.Codec(), b, cmp.Or(c.opts.MaxOutput, OutputCap(len(b))))
	if err != nil {
		return err
	}
	defer source.close()

	source.decoder.zstd.fromClient = true
	source.decoder.snappy.decodeBlock = snappy.DecodeStrict // most consumers cannot read the extensions of S2

	var info recordInfo
	for i := int32(0); i < c.header.Count; i++ {
		ok, err := source.scan(&info, c.opts.MaxRecordBytes)
		if err != nil {
			return err
		}
		if !ok || !c.checkRecord(i, &info) {
			return c.invalid(i)
		}
		if visit != nil {
			visit(i, info)
		}
	}
	return source.finish()
}

func (c *recordCheck) invalid(i int32) error {
	return errorf(InvalidRecord, "Invalid record %d of %d in batch", i, c.header.Count)
}

func errTrailing() *Error {
	return errorf(InvalidRecord, "Incorrect declared batch size, records still remaining")
}

// isKafkaLZ4 reports whether b is exactly one LZ4 frame with independent blocks. The decoder also accepts linked blocks, several frames
// and the legacy format, none of which the Java client can read.
func isKafkaLZ4(b []byte) bool {
	const (
		magic         = 0x184d2204
		minHeaderSize = 7
		uncompressed  = 1 << 31 // in the size of a block

		// The positions of the frame's flags, which are in the byte after the magic.
		contentChecksum = 2 // four bytes follow the last block
		contentSize     = 3 // the header has eight more bytes
		blockChecksums  = 4 // four bytes follow each block
		independent     = 5
	)
	flag := func(position int) int64 { return int64(b[4] >> position & 1) }
	if len(b) < minHeaderSize || binary.LittleEndian.Uint32(b) != magic || flag(independent) == 0 {
		return false
	}

	// The header is followed by blocks, each of which starts with its size in four bytes. A size of 0 ends the frame.
	for at := minHeaderSize + 8*flag(contentSize); at+4 <= int64(len(b)); {
		blockHeader := binary.LittleEndian.Uint32(b[at:])
		size := int64(blockHeader &^ uncompressed)
		if size == 0 {
			return at+4+4*flag(contentChecksum) == int64(len(b))
		}
		if blockHeader == 1 {
			return false // a compressed block of one byte is empty, and Java fails on one that precedes a record
		}
		at += 4 + size + 4*flag(blockChecksums)
	}
	return false
}
