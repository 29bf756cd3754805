package batch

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
// It replaces the base timestamp, so the records need new deltas: see AppendRebased.
func (h *Header) SetDeleteHorizon(ms int64) {
	h.Attributes |= attrDeleteHorizon
	h.BaseTimestamp = ms
}

// AppendRebased appends the valid, uncompressed records in b with shift added to their
// timestamp deltas.
func AppendRebased(dst, b []byte, shift int64) []byte {
	for len(b) > 0 {
		body, rest, ok := cutRecord(b)
		if !ok {
			panic("BUG: rebasing records that were not validated")
		}
		delta, i := varlong(body, 1)
		delta += shift
		dst = appendVarint(dst, int64(len(body)-(i-1)+varintSize(delta)))
		dst = append(dst, body[0])
		dst = appendVarint(dst, delta)
		dst = append(dst, body[i:]...)
		b = rest
	}
	return dst
}

// Recompress returns the valid batch b, recompressed with codec, and updates its header h. It does not buffer the decompressed records,
// and fails with TooLarge as soon as the result exceeds maxBytes, unless that is 0.
func Recompress(h *Header, b []byte, codec Codec, level, maxBytes int) ([]byte, error) {
	out := sliceWriter{make([]byte, HeaderSize)}
	fits := func() bool { return maxBytes == 0 || len(out.b) <= maxBytes }
	if h.Codec() == None {
		out.b = appendCompressed(out.b, b[HeaderSize:], codec, level)
	} else {
		w, err := openWindow(h.Codec(), b[HeaderSize:], OutputCap(len(b)))
		if err != nil {
			return nil, err
		}
		defer w.close()
		out.compress(func(yield func([]byte) bool) {
			for err == nil && yield(w.buf) && !w.eof && fits() {
				w.pos = len(w.buf)
				err = w.fill()
			}
		}, codec, level)
		if err != nil {
			return nil, err
		}
	}
	if !fits() {
		return nil, errorf(TooLarge, "With the topic's compression (%s), the record batch exceeds the maximum of %d bytes", codec, maxBytes)
	}
	h.Attributes = h.Attributes&^attrCodec | int16(codec)
	h.BatchLength = int32(len(out.b) - logOverhead)
	PutHeader(out.b, *h)
	h.decode(out.b)
	return out.b, nil
}
