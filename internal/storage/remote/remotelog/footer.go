package remotelog

import (
	"sort"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

const (
	// maxBlockBytes limits the size of a block, unless it has only one batch.
	maxBlockBytes = 256 << 10

	// The sizes of the elements of a footer's two arrays.
	blockSize   = 4 + 4 + 8 + 8
	abortedSize = 4 * 8
)

// block is a run of whole batches with one CRC. The blocks of a segment are also its offset index and time index.
type block struct {
	position     int32 // in the object; not stored
	length       int32
	crc          uint32
	end          int64 // offset after the last batch
	maxTimestamp int64
}

// footer indexes a segment. It is immutable.
type footer struct {
	base, end int64
	blocks    []block                // empty if compaction had removed all records
	aborted   []commitlog.AbortedTxn // those whose markers are in the segment, in the order of the markers
}

// from returns the blocks that end after offset.
func (f *footer) from(offset int64) []block {
	return f.blocks[sort.Search(len(f.blocks), func(i int) bool { return f.blocks[i].end > offset }):]
}

func (f *footer) append(dst []byte, id identity) []byte {
	return appendSection(dst, footerMagic, id, func(e *encoder) {
		e.int64(f.base)
		e.int64(f.end)

		e.int32(int32(len(f.blocks)))
		for _, b := range f.blocks {
			e.int32(b.length)
			e.int32(int32(b.crc))
			e.int64(b.end)
			e.int64(b.maxTimestamp)
		}

		e.int32(int32(len(f.aborted)))
		for _, t := range f.aborted {
			for _, v := range [...]int64{t.ProducerID, t.FirstOffset, t.LastOffset, t.LastStableOffset} {
				e.int64(v)
			}
		}
	})
}

// decodeFooter decodes the footer of a segment, and checks that it agrees with the segment's entry.
func decodeFooter(b []byte, id identity, seg *entry) (*footer, error) {
	in, err := openSection(b, footerMagic, id)
	if err != nil {
		return nil, err
	}

	result := &footer{base: in.int64(), end: in.int64()}
	result.blocks = make([]block, in.count(blockSize))
	valid := true
	bytes, end := int64(0), result.base // of the blocks so far
	for i := range result.blocks {
		b := block{position: seg.position + int32(bytes), length: in.int32(), crc: uint32(in.int32()), end: in.int64(), maxTimestamp: in.int64()}
		valid = valid && b.length > 0 && b.end > end && b.end <= result.end
		result.blocks[i] = b
		bytes += int64(b.length)
		end = b.end
	}

	result.aborted = make([]commitlog.AbortedTxn, in.count(abortedSize))
	for i := range result.aborted {
		t := commitlog.AbortedTxn{ProducerID: in.int64(), FirstOffset: in.int64(), LastOffset: in.int64(), LastStableOffset: in.int64()}
		markerInSegment := t.LastOffset >= result.base && t.LastOffset < result.end
		valid = valid && markerInSegment && t.FirstOffset >= seg.firstAborted && t.FirstOffset <= t.LastOffset
		result.aborted[i] = t
	}

	switch {
	case result.base != seg.base || result.end != seg.end || bytes != seg.bytes:
		return nil, corrupt("the segment has other offsets or another size than its manifest entry")
	case !in.complete() || !valid:
		return nil, corrupt("malformed footer")
	}
	return result, nil
}
