package dumplog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"sort"
	"strconv"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/model/batch"
)

const offsetEntrySize = 8 // an offset relative to the base offset and a position, of four bytes each

// offsetIndex is an .index file, which maps the last offsets of some batches to their
// positions.
type offsetIndex struct {
	file string
	base int64
	raw  []byte
}

func readOffsetIndex(file string) (*offsetIndex, error) {
	base, err := baseOffset(file)
	if err != nil {
		return nil, err
	}
	raw, err := os.ReadFile(file)
	if err != nil {
		return nil, fileException(file, err)
	}
	return &offsetIndex{file, base, raw}, nil
}

func (x *offsetIndex) entries() int { return len(x.raw) / offsetEntrySize }

func (x *offsetIndex) entry(i int) (offset, position int64) {
	e := x.raw[i*offsetEntrySize:]
	return x.base + int64(int32(binary.BigEndian.Uint32(e))), int64(int32(binary.BigEndian.Uint32(e[4:])))
}

// lookup returns the position at which the search for an offset starts.
func (x *offsetIndex) lookup(target int64) int64 {
	i := sort.Search(x.entries(), func(i int) bool {
		offset, _ := x.entry(i)
		return offset > target
	})
	if i == 0 {
		return 0
	}
	_, position := x.entry(i - 1)
	return position
}

// sanityCheck performs the same check as a broker does at startup.
func (x *offsetIndex) sanityCheck() error {
	if n := x.entries(); n > 0 {
		if last, _ := x.entry(n - 1); last < x.base {
			return corruptIndex("Corrupt index found, index file %s has non-zero size but the last offset is %d which "+
				"is less than the base offset %d",
				java.AbsolutePath(x.file), last, x.base)
		}
	}
	if len(x.raw)%offsetEntrySize != 0 {
		return corruptIndex("Index file %s is corrupt, found %d bytes which is neither positive nor a multiple of %d",
			java.AbsolutePath(x.file), len(x.raw), offsetEntrySize)
	}
	return nil
}

func corruptIndex(format string, args ...any) error {
	return &java.Exception{Class: "org.apache.kafka.storage.internals.log.CorruptIndexException", Text: fmt.Sprintf(format, args...)}
}

// dumpIndex prints an offset index and compares it with its segment.
func (d *dump) dumpIndex(file string) error {
	// The name is checked first, so that its error takes precedence over a missing segment.
	if _, err := baseOffset(file); err != nil {
		return err
	}

	segment, err := openSegment(sibling(file, ".log"))
	if err != nil {
		return err
	}
	defer segment.Close()
	index, err := readOffsetIndex(file)
	if err != nil {
		return err
	}

	if index.entries() == 0 {
		d.env.Outln(file + " is empty.")
		return nil
	}
	if d.sanity {
		return d.reportSanity(file, index.sanityCheck())
	}

	length, err := d.options.set.Number(d.options.maxMessageSize)
	if err != nil {
		return err
	}
	for i := range index.entries() {
		offset, position := index.entry(i)
		// If the file was not trimmed at shutdown, the remaining entries are zero.
		if offset == index.base && i > 0 {
			return nil
		}

		last, err := lastOffsetAt(segment, position, length)
		if err != nil {
			return err
		}
		if last != offset {
			d.indexMismatches.add(java.AbsolutePath(file), offset, last)
		}

		if !d.verifyOnly {
			d.env.Outf("offset: %d position: %d\n", offset, position)
		}
	}
	return nil
}

// reportSanity prints that an index has passed its check if err is nil. It returns err.
func (d *dump) reportSanity(file string, err error) error {
	if err == nil {
		d.env.Outln(file + " passed sanity check.")
	}
	return err
}

// lastOffsetAt returns the last offset of the batch at a position.
func lastOffsetAt(segment *segmentFile, position, length int64) (int64, error) {
	if position < 0 || position > segment.size {
		return 0, java.IllegalArgument("Slice from position " + strconv.FormatInt(position, 10) + " exceeds end position of " +
			segment.file.Name())
	}

	b, err := segment.scan(position, length).next()
	if errors.Is(err, io.EOF) {
		return 0, java.BareException("java.util.NoSuchElementException",
			fmt.Sprintf("No batch found at position %d of %s", position, segment.file.Name()))
	}
	if err != nil {
		return 0, err
	}
	return b.lastOffset()
}

func (b *storedBatch) lastOffset() (int64, error) {
	// In the old formats, the offset field of a compressed message holds the offset of the last inner message.
	if b.magic() < batch.Magic {
		return int64(binary.BigEndian.Uint64(b.raw)), nil
	}
	h, err := batch.ParseHeader(b.raw)
	if err != nil {
		return 0, corruptRecord(b, err)
	}
	return h.LastOffset(), nil
}
