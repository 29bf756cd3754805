package commitlog

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// MarkCorrupt records the corruption described by err, which this log must have returned. From then on, every read of
// the affected segment verifies its batches and stops before a corrupt one. MarkCorrupt returns false if the segment
// was already marked, or if err does not describe corrupt bytes in a segment.
func (l *Log) MarkCorrupt(err error) (first bool) {
	var corruption *CorruptError
	if !errors.As(err, &corruption) || l.Closed() {
		return false
	}

	if !l.loaded.Load() {
		return l.damage.reportUnopenable()
	}
	if corruption.seg == nil || !slices.Contains(l.segmentList(), corruption.seg) {
		return false
	}
	return l.damage.report(corruption)
}

// RecheckCorrupt returns ErrCorrupt, once, for corruption that no operation may have reported yet: damage that was found while
// loading, and the first batch that was marked before the last restart and is still corrupt. It removes the hints before that
// one. It does no I/O if there are no hints or the log is not loaded.
func (l *Log) RecheckCorrupt() error {
	if !l.loaded.Load() {
		return nil
	}
	return l.damage.recheck(l.checkBatchAt)
}

// checkBatchAt verifies the batch that contains position pos of the segment at base, if any. The segment may have been rewritten since
// pos was recorded, so unless an intact batch starts there, the batch is located by scanning from the start.
func (l *Log) checkBatchAt(base, pos int64) error {
	list := l.segmentList()
	i := segmentFor(list, base)
	if i < 0 || list[i].base != base {
		return nil
	}

	seg := list[i]
	view := segmentView{l: l, seg: seg, size: seg.size.Load(), bound: noTruncation}
	if pos < 0 || pos >= view.size {
		return nil
	}

	handle, err := l.openLog(seg)
	if err != nil {
		return l.storageErr("open segment in", err)
	}
	defer handle.release()

	if _, _, err := view.intactPrefix(handle.file, pos, seg.base, 0); !errors.Is(err, ErrCorrupt) {
		return err
	}

	at, offset := int64(0), seg.base
	_, err = l.eachHeader(seg, handle.file, 0, view.size, func(header *batch.Header, start int64) {
		if start <= pos {
			at, offset = start, header.BaseOffset
		}
	})
	if err == nil {
		_, _, err = view.intactPrefix(handle.file, at, offset, 0)
	}
	return err
}

// Corrupt reports whether the log still contains a segment marked by MarkCorrupt. It neither loads nor locks the log.
func (l *Log) Corrupt() bool {
	if !l.damage.anyCorrupt.Load() {
		return false
	}
	return !l.loaded.Load() || l.Corruption() != nil // a log that cannot be loaded has no segments to check
}

// Corruption returns the first known corruption in the segments from the log start offset on, or nil. It neither loads nor
// locks the log.
func (l *Log) Corruption() error {
	list := l.segmentList()
	for _, seg := range list[max(segmentFor(list, l.start.Load()), 0):] {
		if e := seg.corrupt.Load(); e != nil {
			return e
		}
	}
	return nil
}

// VerifySlice verifies the CRC and order of the batches in the first MiB of s, and always of the first batch. Read
// skips these checks for the batches that it trusts. VerifySlice returns ErrCorrupt or ErrStorage.
func (l *Log) VerifySlice(s *Slice) error {
	if s.size == 0 {
		return nil
	}
	v := segmentView{l: l, seg: s.seg, size: s.pos + int64(s.size), bound: noTruncation}
	_, _, err := v.intactPrefix(s.source(), s.pos, s.FirstOffset, int64(s.size))
	// This is checked after the read, because a truncation during the read makes intact batches look corrupt.
	if s.truncated() || errors.Is(err, ErrSegmentRemoved) {
		return nil // sending such a slice fails anyway
	}
	return err
}

var verifyBuffers = sync.Pool{New: func() any { return new(verification) }}

// intactPrefix verifies the batches from position pos, which is expected to hold offset. It checks at least one batch,
// and further ones within maxBytes, verifyBytes and the view's bound. It returns the position and offset after the last
// intact batch, and ErrCorrupt if a corrupt batch follows.
func (v *segmentView) intactPrefix(file io.ReaderAt, pos, offset, maxBytes int64) (to, next int64, err error) {
	buf := verifyBuffers.Get().(*verification)
	defer verifyBuffers.Put(buf)

	limit := min(maxBytes, verifyBytes)
	// Read one extra header. The CRC does not cover the base offset, so only the next batch can validate that of the
	// last one.
	b, err := buf.readAt(file, pos, min(limit+batch.HeaderSize, v.size-pos))
	if n := peekBatchSize(b); err == nil && n > limit && n <= v.size-pos {
		// The first batch is larger than the limit, and must be verified nevertheless.
		limit = n
		b = make([]byte, min(n+batch.HeaderSize, v.size-pos))
		err = vfs.ReadFull(file, b, pos)
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return pos, offset, v.l.corruptErr(v.seg, pos, offset, "file is shorter than expected")
	}
	if err != nil {
		return pos, offset, v.l.storageErr("read segment in", err)
	}

	to, next = pos, offset
	epoch := batch.NoLeaderEpoch
	// A conflict between two neighbors is blamed on the earlier one, whose offset or epoch may be too high.
	for lastPos, lastOffset := pos, offset; to < v.size; {
		rest := b[to-pos:]
		header, err := batch.ParseHeader(rest)
		switch {
		case err != nil || int64(header.Size()) > v.size-to || checkOrder(v.seg.base, v.seg.base, &header) != nil:
			return to, next, v.l.corruptErr(v.seg, to, next, "invalid batch header")
		case to > pos && header.BaseOffset < next:
			return lastPos, lastOffset, v.l.corruptErr(v.seg, lastPos, lastOffset, "batch offsets overlap")
		case header.PartitionLeaderEpoch >= 0 && header.PartitionLeaderEpoch < epoch:
			return lastPos, lastOffset, v.l.corruptErr(v.seg, lastPos, lastOffset, badEpochReason(&header))
		case to < v.seg.loadedSize && v.l.isFutureEpoch(header.PartitionLeaderEpoch):
			return to, next, v.l.corruptErr(v.seg, to, next, badEpochReason(&header))
		case v.end > 0 && header.NextOffset() > v.end:
			return to, next, v.l.corruptErr(v.seg, to, next, "batch offset is beyond the end of its segment")
		case to-pos+int64(header.Size()) > limit || header.NextOffset() > v.bound:
			return to, next, nil // only the header of this batch was needed
		case !batch.CheckCRC(rest[:header.Size()]):
			return to, next, v.l.corruptErr(v.seg, to, next, "CRC mismatch")
		case header.Count == 0:
			v.seg.hasEmptyBatch.Store(true)
		}

		epoch = header.PartitionLeaderEpoch
		lastPos, lastOffset = to, next
		to, next = to+int64(header.Size()), header.NextOffset()
	}
	return to, next, nil
}

// copyChunkBytes is small enough for a chunk to stay in the CPU's cache while it is verified and processed.
const copyChunkBytes = 256 << 10

// CopyVerified copies slice, which Read returned, into dst and verifies its CRCs. It works in chunks and calls verified after
// each with the size of the batches that are intact so far. It stops early if verified returns false or an error.
// It returns ErrCorrupt, ErrStorage, ErrTruncated or the error from verified.
func (l *Log) CopyVerified(slice *Slice, dst []byte, verified func(n int) (more bool, err error)) error {
	var verifier verification
	var intact int // bytes
	var next int64 // the offset after them
	for copied := 0; copied < slice.size; {
		chunk := dst[copied:min(copied+copyChunkBytes, slice.size)]
		switch err := slice.copyAt(chunk, copied); {
		case errors.Is(err, ErrTruncated):
			return fmt.Errorf("failed to read %s: %w", l.Dir(), err)
		case errors.Is(err, io.ErrUnexpectedEOF):
			return l.corruptErr(slice.seg, slice.pos+int64(intact), max(next, slice.FirstOffset), "file is shorter than expected")
		case err != nil:
			return l.storageErr("read segment in", err)
		}

		copied += len(chunk)
		n, end, reason := verifier.verifyBatches(dst[intact:copied], slice.seg.base, max(next, slice.seg.base))
		intact += n
		next = end
		// A partial batch is expected at the end of a chunk, but not at the end of the slice.
		if reason != "" || (copied == slice.size && intact < slice.size) {
			return l.corruptErr(slice.seg, slice.pos+int64(intact), max(next, slice.FirstOffset), cmp.Or(reason, "invalid batch header"))
		}

		if more, err := verified(intact); !more || err != nil {
			return err
		}
	}
	return nil
}
