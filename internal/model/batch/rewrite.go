package batch

import "cmp"

// Helpers for compaction, which rewrites a batch with fewer records, a new base timestamp, or only a header. The base
// offset, last offset, producer fields and leader epoch never change.

// AppendBatch appends a batch with header h and the given uncompressed records; the codec is
// h's. BatchLength, Magic and CRC of h are ignored.
func AppendBatch(dst []byte, h Header, records []byte, level int) []byte {
	at := len(dst)
	dst = append(dst, make([]byte, HeaderSize)...)
	dst = appendCompressed(dst, records, h.Codec(), level)
	h.BatchLength = int32(len(dst) - at - logOverhead)
	PutHeader(dst[at:], h)
	return dst
}

// AppendEmpty appends the header of h without records. Such a batch keeps its offsets and its
// producer's last sequence number.
func AppendEmpty(dst []byte, h Header) []byte {
	h.Attributes &^= attrCodec | attrDeleteHorizon
	h.BaseTimestamp, h.Count = NoTimestamp, 0
	return AppendBatch(dst, h, nil, DefaultLevel)
}

// SetDeleteHorizon sets the time from which the batch's tombstones may be removed (KIP-534).
// It replaces the base timestamp, so the records need new deltas: see Rewrite.
func (h *Header) SetDeleteHorizon(ms int64) {
	h.Attributes |= attrDeleteHorizon
	h.BaseTimestamp = ms
}

// Rewrite returns a batch with the header to, and those records of the stored batch b for whose zero-based index keep is true. from is
// the header of b. The records keep their timestamps, even if to has another base timestamp. They are streamed, with the limits
// of Walker.OpenStored, and the result reuses buf.
func Rewrite(buf []byte, from *Header, b []byte, to Header, keep func(index int) bool) ([]byte, error) {
	var walker Walker
	err := walker.OpenStored(from, b)
	if err != nil {
		return nil, err
	}
	defer walker.Close()

	// Each chunk becomes at least one Snappy block, so small records are gathered in the buffer of an idle window.
	gathered := windows.Get().(*window)
	defer windows.Put(gathered)

	out := sliceWriter{append(buf[:0], b[:HeaderSize]...)} // the header is overwritten below
	out.compress(func(yield func([]byte) bool) {
		chunk := gathered.buf[:0]
		var record RecordSummary
		for i := 0; err == nil && walker.Next(&record); i++ {
			if !keep(i) {
				continue
			}

			var rest []byte
			chunk, rest = appendRebased(chunk, record.Raw, from.BaseTimestamp-to.BaseTimestamp)
			if len(chunk)+len(rest) < windowSize/2 {
				chunk = append(chunk, rest...)
				continue
			}
			yield(chunk) // compress never stops early
			yield(rest)
			chunk = chunk[:0]

			// The producer may have compressed the records far better, for example with a larger window.
			err = checkBudget("A compacted batch", len(out.b), len(b))
		}
		yield(chunk)
	}, to.Codec(), DefaultLevel)

	to.BatchLength = int32(len(out.b) - logOverhead)
	PutHeader(out.b, to)
	return out.b, cmp.Or(err, walker.Err())
}

// appendRebased appends a valid record up to its timestamp delta, to which it adds shift. rest is the remainder of the record.
func appendRebased(dst, record []byte, shift int64) (_, rest []byte) {
	body, _, _ := cutRecord(record) // the record is valid
	delta, end := varlong(body, 1)  // the timestamp delta follows the attributes
	delta += shift
	rest = body[end:]

	dst = appendVarint(dst, int64(1+varintSize(delta)+len(rest)))
	dst = append(dst, body[0]) // attributes
	return appendVarint(dst, delta), rest
}

// Recompress returns the valid batch b, recompressed with codec, and updates its header. It does not buffer the decompressed records,
// and fails with TooLarge if the result exceeds maxBytes, unless that is 0. If b is compressed, it then stops early.
func Recompress(header *Header, b []byte, codec Codec, level, maxBytes int) ([]byte, error) {
	out := sliceWriter{make([]byte, HeaderSize)}
	fits := func() bool { return maxBytes == 0 || len(out.b) <= maxBytes }
	if header.Codec() == None {
		out.b = appendCompressed(out.b, b[HeaderSize:], codec, level)
	} else {
		source, err := openWindow(header.Codec(), b[HeaderSize:], OutputCap(len(b)))
		if err != nil {
			return nil, err
		}
		defer source.close()

		out.compress(func(yield func([]byte) bool) {
			for yield(source.buf) {
				if source.eof || !fits() {
					return
				}
				source.pos = len(source.buf) // all of it is consumed
				if err = source.fill(); err != nil {
					return
				}
			}
		}, codec, level)
		if err != nil {
			return nil, err
		}
	}

	if !fits() {
		return nil, errorf(TooLarge, "With the topic's compression (%s), the record batch exceeds the maximum of %d bytes", codec, maxBytes)
	}

	header.Attributes = header.Attributes&^attrCodec | int16(codec)
	header.BatchLength = int32(len(out.b) - logOverhead)
	PutHeader(out.b, *header)
	header.decode(out.b) // for the new CRC
	return out.b, nil
}
