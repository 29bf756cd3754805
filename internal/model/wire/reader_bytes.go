package wire

// nullLength is the result of the length functions for null.
const nullLength = -1

// String reads a string with a two-byte length.
func (r *Reader) String() string {
	return r.string(false)
}

// CompactString reads a string with a varint length.
func (r *Reader) CompactString() string {
	return r.string(true)
}

// NullableString reads a string with a two-byte length. It returns nil for null.
func (r *Reader) NullableString() *string {
	return r.nullableString(false, true)
}

// NullableCompactString reads a string with a varint length. It returns nil for null.
func (r *Reader) NullableCompactString() *string {
	return r.nullableString(true, true)
}

// Bytes reads bytes with a four-byte length. They alias the input.
func (r *Reader) Bytes() []byte {
	return r.bytes(false, false)
}

// CompactBytes reads bytes with a varint length. They alias the input.
func (r *Reader) CompactBytes() []byte {
	return r.bytes(true, false)
}

// NullableBytes reads bytes with a four-byte length. It returns nil only for null. The result aliases the input.
func (r *Reader) NullableBytes() []byte {
	return r.bytes(false, true)
}

// NullableCompactBytes reads bytes with a varint length. It returns nil only for null. The result aliases the input.
func (r *Reader) NullableCompactBytes() []byte {
	return r.bytes(true, true)
}

func (r *Reader) string(flexible bool) string {
	return r.text(r.stringBytes(flexible, false))
}

func (r *Reader) nullableString(flexible, nullable bool) *string {
	b := r.stringBytes(flexible, nullable)
	if b == nil {
		return nil
	}
	s := r.text(b)
	return &s
}

// stringBytes reads the bytes of a string. It returns nil for null and on error.
func (r *Reader) stringBytes(flexible, nullable bool) []byte {
	var n int
	if flexible {
		n = r.compactLength()
	} else {
		n = int(r.Int16())
	}

	if n > MaxStringLength {
		r.fail("string length %d exceeds the limit", n)
		return nil
	}
	return r.bytesOrNull(n, nullable)
}

func (r *Reader) bytes(flexible, nullable bool) []byte {
	var n int
	if flexible {
		n = r.compactLength()
	} else {
		n = int(r.Int32())
	}
	return r.bytesOrNull(n, nullable)
}

// bytesOrNull returns the next n bytes, or nil for null and for an error.
func (r *Reader) bytesOrNull(n int, nullable bool) []byte {
	if r.err != nil {
		return nil
	}
	if n == nullLength && nullable {
		return nil
	}
	if n < 0 {
		r.failNegative(n)
		return nil
	}
	return r.next(n)
}

// failNegative records the error for a negative length where it is not allowed.
func (r *Reader) failNegative(n int) {
	if n == nullLength {
		r.fail("unexpected null")
		return
	}
	r.fail("invalid length %d", n)
}

// compactLength reads a compact length, which is encoded as the length plus one, with 0 for null.
func (r *Reader) compactLength() int {
	return int(int64(r.UVarint()) - 1)
}

// arrayLength is numbersLength for an array of structs or strings, which can need much more memory than their encoding.
func (r *Reader) arrayLength(flexible, nullable bool, minElementBytes int) int {
	n := r.numbersLength(flexible, nullable, minElementBytes)
	if n > 0 && r.charge != nil {
		if r.err = r.charge(n); r.err != nil {
			r.off = len(r.buf)
			return 0
		}
	}
	return n
}

// numbersLength reads the length of an array and checks it against the remaining bytes. It
// returns nullLength for null and 0 for an error.
func (r *Reader) numbersLength(flexible, nullable bool, minElementBytes int) int {
	var n int
	if flexible {
		n = r.compactLength()
	} else {
		n = int(r.Int32())
	}

	switch {
	case r.err != nil:
		return 0
	case n == nullLength && nullable:
		return nullLength
	case n < 0:
		r.failNegative(n)
		return 0
	case n > MaxArrayLength || n*minElementBytes > r.Remaining():
		r.fail("array length %d is too large (%d bytes remaining)", n, r.Remaining())
		return 0
	}

	r.elements += n
	if r.maxElements > 0 && r.elements > r.maxElements {
		r.fail("more than %d array elements in one request", r.maxElements)
		return 0
	}
	return n
}

// structPresent reads the presence marker of a nullable struct.
func (r *Reader) structPresent() bool {
	marker := r.Int8()
	if marker < nullLength {
		r.failNegative(int(marker))
	}
	return marker >= 0 && r.err == nil
}

// taggedStructPresent reads the presence marker of a nullable struct in a tagged field, where it is a varint.
func (r *Reader) taggedStructPresent() bool {
	return r.UVarint() != 0 && r.err == nil
}
