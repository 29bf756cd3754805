package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"unsafe"
)

// ErrMalformed is wrapped by all errors about bytes that violate the protocol.
var ErrMalformed = errors.New("malformed message")

// Reader reads the protocol's primitive types from a byte slice. Errors are sticky: after the first one, all reads
// return zero values, so a decoder needs to check Err only once.
type Reader struct {
	buf          []byte // limited to the innermost open tagged field
	off          int
	err          error
	aliasStrings bool
	// elements counts the elements of all arrays read so far. maxElements limits it, unless it is 0.
	elements, maxElements int
	charge                func(elements int) error
}

// NewReader returns a Reader of b. The []byte values it returns alias b.
func NewReader(b []byte) *Reader {
	return &Reader{buf: b}
}

// Reset starts reading b.
func (r *Reader) Reset(b []byte) {
	*r = Reader{buf: b, aliasStrings: r.aliasStrings}
}

// AliasStrings makes strings share the memory of the input, for requests on the hot path. The
// input must not change while any of the strings is in use.
func (r *Reader) AliasStrings() {
	r.aliasStrings = true
}

// LimitElements limits the total number of array elements in the input to n. Reset removes the limit.
func (r *Reader) LimitElements(n int) { r.maxElements = n }

// ChargeElements calls charge with the length of each array of structs or strings before the array is allocated. An error ends the
// decoding, and Err returns it. charge may be nil, and Reset removes it.
func (r *Reader) ChargeElements(charge func(elements int) error) { r.charge = charge }

// Elements returns the sum of the array lengths read so far.
func (r *Reader) Elements() int { return r.elements }

// Err returns the first error, or nil.
func (r *Reader) Err() error {
	return r.err
}

// Remaining returns the number of unread bytes.
func (r *Reader) Remaining() int {
	return len(r.buf) - r.off
}

// Rest returns all unread bytes and moves to the end.
func (r *Reader) Rest() []byte {
	return r.next(r.Remaining())
}

// fail records the first error and drops the rest of the input.
func (r *Reader) fail(format string, args ...any) {
	if r.err == nil {
		r.err = fmt.Errorf("%w: %s at byte %d", ErrMalformed, fmt.Sprintf(format, args...), r.off)
	}
	r.off = len(r.buf)
}

// next returns the next n bytes, or nil if fewer remain.
func (r *Reader) next(n int) []byte {
	if n < 0 || n > len(r.buf)-r.off {
		r.failShort(n)
		return nil
	}
	b := r.buf[r.off : r.off+n : r.off+n]
	r.off += n
	return b
}

// failShort is a separate function so that next stays small enough to be inlined.
func (r *Reader) failShort(n int) {
	r.fail("expected %d bytes, but only %d remain", n, r.Remaining())
}

// Bool reads one byte; any value but zero is true.
func (r *Reader) Bool() bool {
	return r.Int8() != 0
}

// Int8 reads one byte.
func (r *Reader) Int8() int8 {
	b := r.next(1)
	if b == nil {
		return 0
	}
	return int8(b[0])
}

// Int16 reads a big-endian int16.
func (r *Reader) Int16() int16 {
	return int16(r.Uint16())
}

// Uint16 reads a big-endian uint16.
func (r *Reader) Uint16() uint16 {
	b := r.next(2)
	if b == nil {
		return 0
	}
	return binary.BigEndian.Uint16(b)
}

// Int32 reads a big-endian int32.
func (r *Reader) Int32() int32 {
	return int32(r.Uint32())
}

// Uint32 reads a big-endian uint32.
func (r *Reader) Uint32() uint32 {
	b := r.next(4)
	if b == nil {
		return 0
	}
	return binary.BigEndian.Uint32(b)
}

// Int64 reads a big-endian int64.
func (r *Reader) Int64() int64 {
	b := r.next(8)
	if b == nil {
		return 0
	}
	return int64(binary.BigEndian.Uint64(b))
}

// Float64 reads a big-endian IEEE 754 double.
func (r *Reader) Float64() float64 {
	return math.Float64frombits(uint64(r.Int64()))
}

// UUID reads a 16-byte UUID.
func (r *Reader) UUID() UUID {
	var u UUID
	copy(u[:], r.next(len(u)))
	return u
}

// text converts input bytes to a string, without copying if AliasStrings was called.
func (r *Reader) text(b []byte) string {
	if r.aliasStrings && len(b) > 0 {
		return unsafe.String(&b[0], len(b))
	}
	return string(b)
}
