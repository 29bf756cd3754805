package batch

// Reader iterates over the records of a batch:
//
//	for r.Next() { use(r.Record()) }
//	if err := r.Err(); err != nil { … }
type Reader struct {
	header    Header
	records   []byte // remaining records, decompressed
	left      int32  // number of remaining records
	lastDelta int32  // offset delta of the previous record, or -1
	record    Record
	err       error
}

// NewReader decodes the header of the whole batch b and decompresses its records into at most
// maxOutput bytes; see OutputCap. It does not check the CRC. Records alias b, or the
// decompressed copy.
func NewReader(b []byte, maxOutput int64) (*Reader, error) {
	r := &Reader{}
	return r, r.Reset(b, maxOutput)
}

// Reset positions the reader at the start of another batch.
func (r *Reader) Reset(b []byte, maxOutput int64) error {
	*r = Reader{lastDelta: -1}
	header, raw, _, err := Next(b)
	if err != nil {
		return err
	}

	if header.Count < 0 {
		return errorf(InvalidRecord, "Invalid reported count for record batch: %d", header.Count)
	}
	if header.Count == 0 {
		// Compaction leaves empty batches to preserve offsets.
		r.header = header
		return nil
	}

	records, err := Decompress(header.Codec(), raw[HeaderSize:], maxOutput)
	if err != nil {
		return err
	}
	r.header = header
	r.records, r.left = records, header.Count
	return nil
}

// Header returns the header of the batch.
func (r *Reader) Header() Header { return r.header }

// Record returns the current record. It stays valid after the next call of Next.
func (r *Reader) Record() Record { return r.record }

// Err returns the error that ended the iteration, or nil.
func (r *Reader) Err() error { return r.err }

// Next moves to the next record. It returns false at the end and at a malformed record.
func (r *Reader) Next() bool {
	if r.err != nil {
		return false
	}
	if r.left == 0 {
		if len(r.records) > 0 {
			r.err = errorf(InvalidRecord, "Incorrect declared batch size, records still remaining")
		}
		return false
	}

	body, rest, ok := cutRecord(r.records)
	if ok {
		r.record, ok = decodeRecord(body, nil)
	}
	if !ok {
		r.err = errorf(InvalidRecord, "Invalid record %d of %d in batch", r.header.Count-r.left, r.header.Count)
		return false
	}

	// The record's Offset and Timestamp are still deltas. Compaction leaves gaps, so offsets need only increase.
	if delta := r.record.Offset; delta <= int64(r.lastDelta) || delta > int64(r.header.LastOffsetDelta) {
		r.err = errorf(InvalidRecord, "Offset delta %d out of order in batch", delta)
		return false
	}
	r.lastDelta = int32(r.record.Offset)
	r.records = rest
	r.left--

	r.record.Offset += r.header.BaseOffset
	if r.header.LogAppendTime() {
		r.record.Timestamp = r.header.MaxTimestamp
	} else {
		r.record.Timestamp += r.header.BaseTimestamp
	}
	return true
}

// cutRecord splits the body of the first record from b. ok is false if the record's length is invalid or exceeds b.
func cutRecord(b []byte) (body, rest []byte, ok bool) {
	size, start := varint(b, 0)
	if start < 0 || size < 0 || int(size) > len(b)-start {
		return nil, nil, false
	}
	end := start + int(size)
	return b[start:end:end], b[end:], true
}
