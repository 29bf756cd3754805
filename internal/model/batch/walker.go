package batch

// RecordSummary holds the fields of a record that compaction and schema validation need. Its slices are valid until the
// next call to Walker.Next.
type RecordSummary struct {
	OffsetDelta    int32
	TimestampDelta int64
	Key            []byte // nil means null
	Value          []byte
	HasValue       bool   // false for a tombstone
	Raw            []byte // the whole record, with its length
	headers        []byte // the number of headers, followed by the headers
}

// LastHeader returns the value of the last header with this key. It returns nil if there is none or its value is null.
func (r *RecordSummary) LastHeader(key string) []byte {
	if len(r.headers) <= 1 { // only the count, which is 0
		return nil
	}
	return r.findHeader(key)
}

func (r *RecordSummary) findHeader(key string) (found []byte) {
	count, i := varint(r.headers, 0)
	for range count {
		var name, value []byte
		name, i = sliceBytes(r.headers, i)
		value, i = sliceBytes(r.headers, i)
		if string(name) == key {
			found = value
		}
	}
	return found
}

// Walker iterates over the records of a batch without allocating for each record, and without
// keeping all records of a compressed batch in memory:
//
//	for w.Next(&r) { use(r) }
//	if err := w.Err(); err != nil { … }
//
// Close it after use; then it can be reused.
type Walker struct {
	header    Header
	rest      []byte  // remaining records of an uncompressed batch
	window    *window // source of the records of a compressed batch
	left      int32   // number of remaining records
	lastDelta int32   // offset delta of the previous record, or -1
	err       error
}

// Open positions the walker at the start of the complete batch b, whose header is h. It does not check the CRC. The records may
// decompress to at most OutputCap.
func (w *Walker) Open(h *Header, b []byte) error { return w.open(h, b, OutputCap(len(b))) }

func (w *Walker) open(header *Header, b []byte, maxOutput int64) error {
	*w = Walker{header: *header, left: header.Count, lastDelta: -1}
	switch {
	case header.Count < 0:
		return errorf(InvalidRecord, "Invalid reported count for record batch: %d", header.Count)
	case header.Count == 0:
		return nil // compaction leaves empty batches to preserve offsets
	case header.Codec() == None:
		w.rest = b[HeaderSize:]
		return nil
	case !header.Codec().Valid():
		return errorf(UnsupportedCompression, "Unknown compression type id: %d", header.Codec())
	}

	var err error
	w.window, err = openWindow(header.Codec(), b[HeaderSize:], maxOutput)
	return err
}

// Close releases pooled memory.
func (w *Walker) Close() {
	if w.window != nil {
		w.window.close()
		w.window = nil
	}
}

// Err returns the error that ended the iteration, or nil.
func (w *Walker) Err() error { return w.err }

// Next moves to the next record. It returns false at the end and at a malformed record.
func (w *Walker) Next(record *RecordSummary) bool {
	if w.err != nil {
		return false
	}
	if w.left == 0 {
		w.err = w.finish()
		return false
	}

	body, ok := w.cut(record)
	if !ok {
		return false
	}
	if !record.decode(body) || !w.advance(record.OffsetDelta) {
		w.err = errorf(InvalidRecord, "Invalid record %d of %d in batch", w.header.Count-w.left, w.header.Count)
		return false
	}
	return true
}

// skip moves past the next record without buffering it, and reports whether it is valid. The batch must have another record.
func (w *Walker) skip(r *recordInfo) bool {
	if w.window != nil {
		ok, err := w.window.scan(r, 0)
		return ok && err == nil && w.advance(r.offsetDelta)
	}

	body, rest, ok := cutRecord(w.rest)
	w.rest = rest
	return ok && walkRecord(body, r) && w.advance(r.offsetDelta)
}

// advance counts a record, unless its offset is out of order.
func (w *Walker) advance(offsetDelta int32) bool {
	if offsetDelta <= w.lastDelta || offsetDelta > w.header.LastOffsetDelta {
		return false
	}
	w.lastDelta = offsetDelta
	w.left--
	return true
}

// cut consumes the next record, sets record.Raw and returns its body. If it fails, it sets w.err.
func (w *Walker) cut(record *RecordSummary) ([]byte, bool) {
	if w.window != nil {
		body, err := w.window.next()
		if err != nil {
			w.err = err
			return nil, false
		}
		record.Raw = w.window.buf[w.window.start:w.window.pos]
		return body, true
	}

	body, rest, ok := cutRecord(w.rest)
	if !ok {
		w.err = errorf(InvalidRecord, "Invalid record %d of %d in batch", w.header.Count-w.left, w.header.Count)
		return nil, false
	}
	record.Raw = w.rest[:len(w.rest)-len(rest)]
	w.rest = rest
	return body, true
}

// finish checks that no bytes follow the last record.
func (w *Walker) finish() error {
	if w.window != nil {
		return w.window.finish()
	}
	if len(w.rest) > 0 {
		return errTrailing()
	}
	return nil
}

// decode checks and decodes the record body b.
func (r *RecordSummary) decode(b []byte) bool {
	var info recordInfo
	if !walkRecord(b, &info) {
		return false
	}
	r.OffsetDelta, r.TimestampDelta = info.offsetDelta, info.timestampDelta

	// walkRecord has validated all lengths, so no further checks are needed.
	_, i := varlong(b, 1) // timestamp delta
	_, i = varint(b, i)   // offset delta
	r.Key, i = sliceBytes(b, i)
	r.Value, i = sliceBytes(b, i)
	r.HasValue = r.Value != nil
	r.headers = b[i:]
	return true
}
