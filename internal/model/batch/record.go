package batch

// recordInfo holds the fields of a record that validation needs.
type recordInfo struct {
	timestampDelta int64
	offsetDelta    int32
	hasKey         bool
}

// walkRecord checks the structure of the record body b (without its length) and skips key,
// value and headers. It returns false if a length does not fit or bytes are left over.
func walkRecord(b []byte, info *recordInfo) bool {
	if len(b) < 1 {
		return false
	}

	i := 1 // attributes, which are unused
	if info.timestampDelta, i = varlong(b, i); i < 0 {
		return false
	}
	if info.offsetDelta, i = varint(b, i); i < 0 {
		return false
	}

	// A negative length means null.
	keyLen, i := varint(b, i)
	if i < 0 || int(keyLen) > len(b)-i {
		return false
	}
	info.hasKey = keyLen >= 0
	if keyLen > 0 {
		i += int(keyLen)
	}

	valueLen, i := varint(b, i)
	if i < 0 || int(valueLen) > len(b)-i {
		return false
	}
	if valueLen > 0 {
		i += int(valueLen)
	}

	headerCount, i := varint(b, i)
	if headerCount == 0 {
		return i == len(b)
	}
	return walkHeaders(b, i, headerCount)
}

// walkHeaders checks that b[i:] consists of exactly count record headers. A negative i is the position after an invalid varint.
func walkHeaders(b []byte, i int, count int32) bool {
	// Each record header takes at least two bytes.
	if i < 0 || count < 0 || int(count) > (len(b)-i)/2 {
		return false
	}

	for ; count > 0; count-- {
		var length int32
		// Unlike the value of a header, its key cannot be null.
		if length, i = varint(b, i); i < 0 || length < 0 || int(length) > len(b)-i {
			return false
		}
		i += int(length)

		if length, i = varint(b, i); i < 0 || int(length) > len(b)-i {
			return false
		}
		if length > 0 {
			i += int(length)
		}
	}
	return i == len(b)
}

// Record is one record of a batch.
type Record struct {
	Offset    int64
	Timestamp int64 // Unix time in ms
	Key       []byte
	Value     []byte // nil means null, as for Key
	Headers   []RecordHeader
}

// RecordHeader is one header of a record. A nil Value is null.
type RecordHeader struct {
	Key   string
	Value []byte
}

// decodeRecord decodes the record body b; key, value and header values alias
// it. Offset and Timestamp are set to the deltas.
func decodeRecord(b []byte, headers []RecordHeader) (Record, bool) {
	var info recordInfo
	if !walkRecord(b, &info) {
		return Record{}, false
	}

	record := Record{Offset: int64(info.offsetDelta), Timestamp: info.timestampDelta}
	// walkRecord has validated all lengths, so no further checks are needed.
	_, i := varlong(b, 1) // timestamp delta
	_, i = varint(b, i)   // offset delta
	record.Key, i = sliceBytes(b, i)
	record.Value, i = sliceBytes(b, i)

	count, i := varint(b, i)
	for ; count > 0; count-- {
		var key, value []byte
		key, i = sliceBytes(b, i)
		value, i = sliceBytes(b, i)
		headers = append(headers, RecordHeader{Key: string(key), Value: value})
	}
	record.Headers = headers
	return record, true
}

// sliceBytes reads a length and that many bytes at b[i:], and returns the position after them. A negative length is null. The record
// must have passed walkRecord.
func sliceBytes(b []byte, i int) ([]byte, int) {
	n, i := varint(b, i)
	if n < 0 {
		return nil, i
	}
	end := i + int(n)
	return b[i:end:end], end
}
