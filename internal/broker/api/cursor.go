package api

import (
	"encoding/binary"
	"errors"
	"math"
)

var errMalformed = errors.New("malformed request")

// maxTagCount limits the tagged fields of a struct, as Kafka 4.4 does.
const maxTagCount = 10_000

// cursor reads a request on the hot path without allocating. Everything it returns aliases the
// request. After an error, bad is set and it returns zero values; the caller checks bad once
// at the end.
type cursor struct {
	b        []byte
	at       int
	flexible bool
	bad      bool
}

func (c *cursor) left() int { return len(c.b) - c.at }

// fail marks the request as malformed, and skips the rest of it.
func (c *cursor) fail() { c.bad, c.at = true, len(c.b) }

// next returns the next n bytes. If n is negative or exceeds what is left, it fails and returns nil.
func (c *cursor) next(n int) []byte {
	if n < 0 || n > len(c.b)-c.at {
		c.fail()
		return nil
	}
	b := c.b[c.at : c.at+n : c.at+n]
	c.at += n
	return b
}

func (c *cursor) int16() int16 {
	if b := c.next(2); b != nil {
		return int16(binary.BigEndian.Uint16(b))
	}
	return 0
}

func (c *cursor) int32() int32 {
	if b := c.next(4); b != nil {
		return int32(binary.BigEndian.Uint32(b))
	}
	return 0
}

// uvarint reads a varint of at most 32 bits.
func (c *cursor) uvarint() uint32 {
	if c.at < len(c.b) && c.b[c.at] < 0x80 { // the usual case of one byte
		c.at++
		return uint32(c.b[c.at-1])
	}

	v, n := binary.Uvarint(c.b[c.at:])
	if n <= 0 || n > binary.MaxVarintLen32 || v > math.MaxUint32 {
		c.fail()
		return 0
	}
	c.at += n
	return uint32(v)
}

// length reads the length of a string (stringLengthBytes), or of bytes or an array
// (otherLengthBytes); -1 is null.
func (c *cursor) length(fixedBytes int) int {
	switch {
	case c.flexible:
		return int(c.uvarint()) - 1 // 0 is null
	case fixedBytes == stringLengthBytes:
		return int(c.int16())
	default:
		return int(c.int32())
	}
}

const (
	stringLengthBytes = 2
	otherLengthBytes  = 4
)

// maxStringBytes is the maximum string length in non-flexible versions and, by Kafka's
// rule, in the others too.
const maxStringBytes = math.MaxInt16

// nullableString reads a string; nil is null.
func (c *cursor) nullableString() []byte {
	n := c.length(stringLengthBytes)
	if n == -1 {
		return nil
	}
	if n > maxStringBytes {
		n = -1 // makes next fail
	}
	return c.next(n)
}

// string reads a string that must not be null.
func (c *cursor) string() []byte {
	n := c.length(stringLengthBytes) // next fails for null, which is -1
	if n > maxStringBytes {
		n = -1 // makes next fail
	}
	return c.next(n)
}

// nullableBytes reads bytes; nil is null.
func (c *cursor) nullableBytes() []byte {
	n := c.length(otherLengthBytes)
	if n == -1 {
		return nil
	}
	return c.next(n)
}

// array reads the length of a non-null array whose elements have at least minBytes each.
func (c *cursor) array(minBytes int) int {
	n := c.length(otherLengthBytes)
	if n < 0 || n > c.left()/minBytes {
		c.fail()
		return 0
	}
	return n
}

// tags skips the tagged fields of a struct. Their tags must be in ascending order.
func (c *cursor) tags() {
	if !c.flexible {
		return
	}
	n := c.uvarint()
	if n > maxTagCount || int(n) > c.left()/2 { // a field has at least one byte each for its tag and its size
		c.fail()
		return
	}

	last := int64(-1)
	for range n {
		tag := int64(c.uvarint())
		size := c.uvarint()
		if tag <= last {
			c.fail()
		}
		last = tag
		c.next(int(size))
		if c.bad {
			return
		}
	}
}
