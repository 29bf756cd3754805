package dumplog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"

	"github.com/brolga-io/brolga/internal/cli/java"
)

// segmentFile is a .log or .checkpoint file. Batches are read as by Kafka's
// FileLogInputStream.
type segmentFile struct {
	file *os.File
	size int64
}

func openSegment(path string) (*segmentFile, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fileException(path, err)
	}
	info, err := f.Stat()
	if err != nil {
		_ = f.Close()
		return nil, err
	}
	return &segmentFile{f, info.Size()}, nil
}

// fileException converts the error of opening a file to Java's.
func fileException(path string, err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return &java.Exception{Class: "java.nio.file.NoSuchFileException", Text: path, Cause: err}
	}
	return err
}

func (s *segmentFile) Close() { _ = s.file.Close() }

const (
	batchPrefixSize    = 17 // up to and including the magic byte
	batchLogOverhead   = 12 // offset and size
	batchMagicAt       = 16
	smallestRecordSize = 14 // size of a format 0 message, excluding the offset and size fields
)

// storedBatch holds the bytes of a batch, including offset and size.
type storedBatch struct {
	position int64
	raw      []byte
}

func (b *storedBatch) magic() int8 { return int8(b.raw[batchMagicAt]) }

// batchScan reads the batches in part of a segment.
type batchScan struct {
	segment       *segmentFile
	position, end int64
	buf           []byte
}

// scan reads batches from a position on, and stops before one that does not fit in the given length. A length of math.MaxInt32 or
// more means no limit.
func (s *segmentFile) scan(from, length int64) *batchScan {
	end := s.size
	if length < math.MaxInt32 && from+length < end {
		end = from + length
	}
	return &batchScan{segment: s, position: from, end: end}
}

// next returns the next batch or io.EOF. The batch is valid until the next call.
func (c *batchScan) next() (*storedBatch, error) {
	if c.position >= c.end-batchPrefixSize {
		return nil, io.EOF
	}

	var prefix [batchPrefixSize]byte
	if _, err := c.segment.file.ReadAt(prefix[:], c.position); err != nil {
		return nil, err
	}

	size := int64(int32(binary.BigEndian.Uint32(prefix[8:])))
	if size < smallestRecordSize {
		return nil, &java.Exception{Class: java.ErrorsPackage + "CorruptRecordException",
			Text: fmt.Sprintf("Found record size %d smaller than minimum record overhead (%d) in file %s.",
				size, smallestRecordSize, c.segment.file.Name())}
	}
	if c.position > c.end-batchLogOverhead-size {
		return nil, io.EOF // the batch is incomplete, or ends beyond the limit
	}

	total := int(batchLogOverhead + size)
	if cap(c.buf) < total {
		c.buf = make([]byte, total)
	}
	b := &storedBatch{c.position, c.buf[:total]}
	if _, err := c.segment.file.ReadAt(b.raw, c.position); err != nil {
		return nil, err
	}

	c.position += int64(total)
	return b, nil
}
