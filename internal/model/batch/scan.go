package batch

import (
	"encoding/binary"
	"hash/maphash"
)

// scan validates the structure of the next record, like walkRecord, and consumes it. A record larger than the window is streamed
// through it, so highly compressed data costs time, which the output cap limits, but no memory. A record larger than maxBytes is an
// error, unless maxBytes is 0. ok is false without an error if the record's content is malformed.
func (w *window) scan(info *recordInfo, maxBytes int) (ok bool, err error) {
	for {
		rest := w.buf[w.pos:]
		size, lengthBytes := varint(rest, 0)
		sizeKnown := lengthBytes > 0
		if sizeKnown && maxBytes > 0 && int(size) > maxBytes {
			return false, errorf(InvalidRecord, "Record of %d bytes after decompression exceeds the maximum of %d", size, maxBytes)
		}

		if body, after, whole := cutRecord(rest); whole {
			w.start, w.pos = w.pos, len(w.buf)-len(after)
			return walkRecord(body, info), nil
		}

		if sizeKnown && int(size) > max(windowSize, w.maxBuffered) {
			w.pos += lengthBytes
			scanner := recordScanner{window: w, left: int(size)}
			ok := scanner.record(info)
			w.start = w.pos // the record is no longer in the buffer
			return ok, scanner.err
		}

		if err := w.moreOfRecord(); err != nil {
			return false, err
		}
	}
}

// recordScanner streams one record from a window without buffering it. After a failure, its methods read nothing and return 0, so that
// record need not check each step.
type recordScanner struct {
	window *window
	left   int   // remaining bytes of the record, or -1 after a failure
	err    error // set if the failure came from the window
	// hash receives the bytes that skip consumes, unless it is nil.
	hash *maphash.Hash
}

// record is the streaming equivalent of walkRecord.
func (s *recordScanner) record(info *recordInfo) bool {
	s.skip(1) // attributes, which are unused
	info.timestampDelta = s.varlong()
	info.offsetDelta = s.varint()

	keyLen := s.varint()
	s.hash = s.window.streamedKey
	s.skip(keyLen)
	s.hash = nil
	info.hasKey = keyLen >= 0
	s.skip(s.varint()) // value

	// Each record header takes at least two bytes.
	headerCount := s.varint()
	if headerCount < 0 || int(headerCount) > s.left/2 {
		return false
	}
	for ; headerCount > 0 && s.left > 0; headerCount-- {
		keyLen := s.varint()
		if keyLen < 0 {
			return false
		}
		s.skip(keyLen)
		s.skip(s.varint()) // value
	}
	return s.left == 0 && headerCount == 0
}

// fail marks the record as invalid and stops reading it.
func (s *recordScanner) fail() { s.left = -1 }

// peek returns the record's buffered bytes, which include at least the whole next varint. It returns nil at the end of the record
// and after a failure.
func (s *recordScanner) peek() []byte {
	for s.left > 0 && len(s.window.buf)-s.window.pos < min(s.left, binary.MaxVarintLen64) {
		if s.err = s.window.more(); s.err != nil {
			s.fail()
		}
	}

	if s.left <= 0 {
		return nil
	}
	b := s.window.buf[s.window.pos:]
	return b[:min(len(b), s.left)]
}

func (s *recordScanner) varint() int32 {
	n, i := varint(s.peek(), 0)
	s.consume(i)
	return n
}

func (s *recordScanner) varlong() int64 {
	n, i := varlong(s.peek(), 0)
	s.consume(i)
	return n
}

// consume consumes a varint of n bytes. A negative n indicates an invalid varint.
func (s *recordScanner) consume(n int) {
	if n < 0 {
		s.fail()
		return
	}
	s.window.pos += n
	s.left -= n
}

// skip consumes n bytes. A negative n denotes null and consumes nothing.
func (s *recordScanner) skip(n int32) {
	if int(n) > s.left {
		s.fail()
		return
	}

	for todo := int(n); todo > 0 && s.left > 0; {
		step := min(todo, len(s.window.buf)-s.window.pos)
		if s.hash != nil {
			s.hash.Write(s.window.buf[s.window.pos:][:step])
		}
		s.window.pos += step
		s.left -= step
		todo -= step
		if todo == 0 {
			return
		}
		if s.err = s.window.more(); s.err != nil {
			s.fail()
		}
	}
}
