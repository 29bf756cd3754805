package batch

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"

	"github.com/klauspost/compress/s2"
)

// Snappy data has two framings. Java and librdkafka wrap blocks in the xerial format (magic,
// version 1, compatible 1, then repeatedly int32 length and block); some other clients send a
// single raw block.

var xerialHeader = []byte{0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0, 0, 0, 0, 1, 0, 0, 0, 1}

const (
	xerialMagicSize = 8
	xerialBlockSize = 32 << 10 // input size of a block when writing, as in Java
	// maxSnappyRatio bounds the expansion of a snappy block: its densest element decodes 3 bytes to 64.
	maxSnappyRatio = 22
)

var errSnappy = errors.New("invalid snappy data")

// snappyReader decodes either framing block by block.
type snappyReader struct {
	src         []byte // the data that has not been decoded yet
	xerial      bool
	begun       bool   // the framing has been detected
	block       []byte // decoded block; the buffer is reused
	pos         int    // read position in block
	maxBlock    int64  // limit on the decoded size of a block
	decodeBlock func(dst, src []byte) ([]byte, error)
}

// reset starts reading src. It keeps the buffer unless that is large, because the reader is pooled.
func (s *snappyReader) reset(src []byte, maxBlock int64) {
	keep := s.block[:0]
	if cap(keep) > 1<<20 {
		keep = nil
	}
	*s = snappyReader{src: src, block: keep, maxBlock: maxBlock, decodeBlock: s2.Decode}
}

func (s *snappyReader) Read(p []byte) (int, error) {
	if s.pos == len(s.block) {
		if err := s.nextBlock(); err != nil {
			return 0, err
		}
	}
	n := copy(p, s.block[s.pos:])
	s.pos += n
	return n, nil
}

// nextBlock decodes the next block into s.block. It returns io.EOF if there is none.
func (s *snappyReader) nextBlock() error {
	if !s.begun {
		s.begun = true
		s.xerial = bytes.HasPrefix(s.src, xerialHeader[:xerialMagicSize])
		if s.xerial {
			if len(s.src) < len(xerialHeader) {
				return io.ErrUnexpectedEOF
			}
			s.src = s.src[len(xerialHeader):]
		}
	}

	if len(s.src) == 0 {
		return io.EOF
	}

	raw := s.src
	if s.xerial {
		if len(raw) < 4 {
			return io.ErrUnexpectedEOF
		}
		n := binary.BigEndian.Uint32(raw)
		if uint64(n) > uint64(len(raw)-4) {
			return io.ErrUnexpectedEOF
		}
		raw = raw[4 : 4+n]
		s.src = s.src[4+n:]
	} else {
		s.src = nil
	}

	return s.decode(raw)
}

// decode decodes one block into s.block.
func (s *snappyReader) decode(raw []byte) error {
	size, err := s2.DecodedLen(raw)
	if err != nil {
		return err
	}

	// The block declares its decoded size, which must be checked before that much is allocated.
	if size > maxSnappyRatio*len(raw) {
		return errSnappy
	}
	if int64(size) > s.maxBlock {
		return errOutputCap
	}

	if cap(s.block) < size {
		s.block = make([]byte, size)
	}
	s.block, err = s.decodeBlock(s.block[:size], raw)
	s.pos = 0
	return err
}

// appendXerialBlocks appends src compressed, as the blocks that follow xerialHeader.
func appendXerialBlocks(dst, src []byte) []byte {
	for len(src) > 0 {
		n := min(len(src), xerialBlockSize)
		at := len(dst)

		// The block is encoded in place, after four bytes for its length.
		dst = append(dst, 0, 0, 0, 0)
		dst = append(dst, make([]byte, s2.MaxEncodedLen(n))...)
		block := s2.EncodeSnappy(dst[at+4:], src[:n])
		binary.BigEndian.PutUint32(dst[at:], uint32(len(block)))
		dst = dst[:at+4+len(block)]

		src = src[n:]
	}
	return dst
}
