package commitlog

import (
	"errors"
	"io"
	"io/fs"
	"math"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// Read returns up to maxBytes of whole batches, starting with the batch that contains offset. No batch extends beyond
// the exclusive bound maxOffset, which is typically the high watermark or last stable offset. If minOneBatch is set,
// the first batch is returned even if it exceeds maxBytes (KIP-74). The slice never spans segments. With Env.VerifyFiles,
// the batches are verified unless that was done, or they were written, within trustMs. In a segment marked by MarkCorrupt, they always are.
//
// The first batch may start before offset; readers skip those records. The slice is empty at the log end or at
// maxOffset. Read returns ErrOffsetOutOfRange, ErrNotLocal, ErrCorrupt, ErrStorage or ErrClosed.
func (l *Log) Read(offset int64, maxBytes int, maxOffset int64, minOneBatch bool) (Slice, error) {
	return l.read(readQuery{offset: offset, maxBytes: int64(max(maxBytes, 0)), maxOffset: maxOffset, minOneBatch: minOneBatch})
}

// BytesAt returns the size of the batches from offset up to maxOffset or the end of that segment, without reading them.
func (l *Log) BytesAt(offset, maxOffset int64) (int64, error) {
	s, err := l.read(readQuery{offset: offset, maxBytes: math.MaxInt32, maxOffset: maxOffset, minOneBatch: true, sizeOnly: true})
	defer s.Release()
	return int64(s.Len()), err
}

// read loads the log and calls readOnce. It retries if a concurrent change to the segments may have caused the error.
func (l *Log) read(query readQuery) (Slice, error) {
	if err := l.Load(); err != nil {
		return Slice{}, err
	}

	for attempt := 0; ; attempt++ {
		truncations := l.truncations.Load()
		list := l.segments.Load()
		slice, err := l.readOnce(&query)

		// Retry if the segment was deleted before it could be opened; the log start offset has advanced by then. Also
		// retry if the segment was truncated during the read, which can make it look corrupt, or if Prepend may have
		// added the offset.
		listChanged := (errors.Is(err, fs.ErrNotExist) || err == ErrOffsetOutOfRange) && list != l.segments.Load()
		truncated := errors.Is(err, ErrCorrupt) && truncations != l.truncations.Load()
		if (listChanged || truncated) && attempt < maxRereads {
			continue
		}
		return slice, l.mapClosedError(err)
	}
}

// ReadCommitted is like Read, but for read_committed consumers. It stops at the last stable offset and also returns the
// aborted transactions that overlap the slice. Both come from the same set of segments, because retention, compaction,
// truncation and directory moves are blocked during the call.
func (l *Log) ReadCommitted(offset int64, maxBytes int, maxOffset int64, minOneBatch bool) (Slice, []AbortedTxn, error) {
	l.layoutMu.RLock()
	defer l.layoutMu.RUnlock()

	// A truncation may have removed a marker since the caller computed maxOffset.
	stable, err := l.LastStableOffset(maxOffset)
	if err != nil {
		return Slice{}, nil, err
	}

	slice, err := l.Read(offset, maxBytes, stable, minOneBatch)
	if err != nil || slice.Len() == 0 {
		return slice, nil, err
	}

	aborted, err := l.collectAborted(offset, slice.NextOffset)
	if lost, ok := errors.AsType[*lostOutcomeError](err); ok && lost.firstOffset > max(offset, slice.FirstOffset) {
		// The marker of a transaction in the slice may be in a damaged segment. The records before that transaction are still safe to return.
		slice.Release()
		if slice, err = l.Read(offset, maxBytes, lost.firstOffset, minOneBatch); err != nil {
			return slice, nil, err
		}
		aborted, err = l.collectAborted(offset, slice.NextOffset)
	}
	if err != nil {
		slice.Release()
		return Slice{}, nil, err
	}
	return slice, aborted, nil
}

// maxRereads limits how many times a read is retried because segments were removed concurrently.
const maxRereads = 100

// readQuery holds the arguments of a Read.
type readQuery struct {
	offset      int64
	maxBytes    int64
	maxOffset   int64
	minOneBatch bool
	pinned      bool // the offset may be below the log start offset
	sizeOnly    bool // the records will not be used, so they need not be verified
}

// readOnce reads from the first segment that has a batch at or after the requested offset.
func (l *Log) readOnce(query *readQuery) (Slice, error) {
	// The tail is read before the list. A roll stores them in the opposite order, so the list includes the segment that end is
	// in.
	end, active, activeSize := l.tail()
	if query.offset > end || (query.offset < l.start.Load() && !query.pinned) {
		return Slice{}, ErrOffsetOutOfRange
	}

	bound := min(query.maxOffset, end)
	empty := Slice{FirstOffset: query.offset, NextOffset: query.offset}
	list := l.segmentList()
	i := segmentFor(list, query.offset)
	switch {
	case query.offset >= bound || len(list) == 0:
		return empty, nil
	case i < 0:
		return Slice{}, l.belowFirstSegment(query.offset)
	}

	for ; i < len(list); i++ {
		seg := list[i]
		view := segmentView{l: l, seg: seg, size: seg.size.Load(), bound: bound}
		switch {
		case seg == active:
			// seg.size may have grown since tail was called. Only activeSize corresponds to end.
			view.size, view.end = activeSize, end
		case i+1 < len(list):
			view.end = list[i+1].base
		}

		slice, found, err := view.readSegment(query)
		if err != nil || found {
			return slice, err
		}
		if e := seg.damage.Load(); e != nil {
			return Slice{}, e // the rest of the segment is lost, and must not be skipped like a gap
		}
		// Compaction may have removed all batches between offset and the next segment.
	}
	return empty, nil
}

// segmentView is the readable part of a segment.
type segmentView struct {
	l     *Log
	seg   *segment
	size  int64
	bound int64 // no batch may extend beyond this offset
	end   int64 // offset at position size, or 0 if unknown
}

// readSegment reads from the view's segment. found is false if no batch in it ends at or after the requested offset.
func (v *segmentView) readSegment(query *readQuery) (_ Slice, found bool, err error) {
	handle, err := v.l.openLog(v.seg)
	if e := v.seg.damage.Load(); err != nil && e != nil && e.Position > 0 {
		// The file is incomplete, but the intact batches that it still has can be read.
		v.size = e.Position
		if handle, err = v.seg.log.acquire(v.l, v.seg.base, logSuffix, 0); err != nil {
			err = e
		}
	}
	if err != nil {
		return Slice{}, false, v.l.storageErr("open segment in", err)
	}

	keep := false // whether the returned slice takes over the reference
	defer func() {
		if !keep {
			handle.release()
		}
	}()

	// Fast path: a tailing reader resumes where its last read ended and receives the rest of the segment, up to its bound.
	marked := v.seg.corrupt.Load() != nil
	if pos, found := v.l.readHints.find(v.seg, query.offset); found && !marked {
		if rest := v.upToBound(); rest.includesAll(pos, query) && rest.trusts(pos, rest.size) {
			v.l.readHints.put(v.seg, Unknown, rest.end, rest.size)
			keep = true
			return Slice{
				handle:      handle,
				seg:         v.seg,
				tail:        handle.cacheTail(),
				pos:         pos,
				size:        int(rest.size - pos),
				FirstOffset: query.offset,
				NextOffset:  rest.end,
			}, true, nil
		}
	}

	// If no batch starts at the offset, one may have a corrupt base offset; see checkSeek.
	first, pos, ok, err := v.l.locate(v.seg, handle.file, query.offset, v.size)
	switch {
	case err != nil || !v.l.env.VerifyFiles: // there is no seek to check
	case !ok:
		err = v.checkSeek(handle.file, query.offset, v.size)
	case first.BaseOffset > query.offset, // the skipped batch would be before pos, so trust in this one proves nothing
		first.BaseOffset < query.offset && !v.trusts(pos, pos+1):
		err = v.checkSeek(handle.file, query.offset, pos+int64(first.Size()))
	}
	if err != nil || !ok {
		return Slice{}, false, err
	}
	if v.end > 0 && first.NextOffset() > v.end {
		return Slice{}, false, v.l.corruptErr(v.seg, pos, query.offset, "batch offset is beyond the end of its segment")
	}

	to, next, err := v.endPosition(handle.file, &first, pos, query)
	// Where there is corruption, the batches are verified to find out how many of them can be returned.
	if errors.Is(err, ErrCorrupt) || (marked && err == nil && to > pos) {
		to, next, err = v.intactPrefix(handle.file, pos, first.BaseOffset, query.maxBytes)
		if to > pos {
			err = nil // return the intact prefix; the next read reports the error
		}
	} else if err == nil && !query.sizeOnly && !v.trusts(pos, to) {
		var intactTo, intactNext int64
		intactTo, intactNext, err = v.verifyUntrusted(handle.file, pos, to, first.BaseOffset)
		if err != nil && intactTo > pos {
			to, next = intactTo, intactNext // the next read reports the error
			err = nil
		}
	}
	if err != nil {
		return Slice{}, false, err
	}

	if to == pos {
		return Slice{FirstOffset: query.offset, NextOffset: query.offset}, true, nil // the first batch exceeds the size limit or the bound
	}

	// A reader that has reached its bound follows the tail; see readHintCache.put.
	from := query.offset
	if next >= v.bound {
		from = Unknown
	}
	v.l.readHints.put(v.seg, from, next, to)
	keep = true
	return Slice{handle: handle, seg: v.seg, pos: pos, size: int(to - pos), FirstOffset: first.BaseOffset, NextOffset: next}, true, nil
}

// upToBound returns the view without the batches from its bound on, if an earlier read has ended there, and otherwise the whole view.
// The high watermark is usually such an offset, because it follows what the journal and the followers have read.
func (v *segmentView) upToBound() segmentView {
	rest := *v
	if v.bound < v.end {
		if pos, found := v.l.readHints.find(v.seg, v.bound); found && pos <= v.size {
			rest.size, rest.end = pos, v.bound
		}
	}
	return rest
}

// includesAll reports whether a read from pos may return everything that follows, without
// examining the batches.
func (v *segmentView) includesAll(pos int64, query *readQuery) bool {
	return v.end > 0 && v.bound >= v.end && pos < v.size && v.size-pos <= query.maxBytes
}

// endPosition returns the position at which a read from pos ends, and the offset there. first is the header at pos. If not even
// that batch may be returned, the position is pos.
func (v *segmentView) endPosition(file io.ReaderAt, first *batch.Header, pos int64, query *readQuery) (to, next int64, err error) {
	if v.includesAll(pos, query) {
		return v.size, v.end, nil
	}

	to, next = pos+int64(first.Size()), first.NextOffset()
	beyondBound := next > v.bound
	tooLarge := to-pos > query.maxBytes && !query.minOneBatch
	if beyondBound || tooLarge {
		return pos, query.offset, nil
	}
	limit := pos + query.maxBytes
	if to >= limit {
		return to, next, nil
	}

	// The index spares a large read from scanning most of its headers.
	at, err := v.skipAhead(to, limit)
	if err != nil {
		return 0, 0, err
	}
	if at > to {
		// Use the index entry only if it points to a valid batch.
		if to, next, err := v.skipBatches(file, at, limit); !errors.Is(err, ErrCorrupt) {
			return to, next, err
		}
	}

	at, nextAt, err := v.skipBatches(file, to, limit)
	if at > to {
		return at, nextAt, err
	}
	return to, next, err // no further batch fits, or the scan failed
}

// skipBatches advances from a batch boundary past the batches that end within limit and v.bound, and returns the
// position and offset after the last one. If none fits, it returns the base offset of the batch at from.
func (v *segmentView) skipBatches(r io.ReaderAt, from, limit int64) (to, next int64, err error) {
	scanner := newHeaderScanner(r, from, v.size)
	defer scanner.free()
	to = from
	for {
		header, err := scanner.next()
		switch {
		case errors.Is(err, io.EOF):
			return to, next, nil
		case errors.Is(err, errBadHeader):
			return 0, 0, v.l.corruptErr(v.seg, scanner.pos, next, "invalid batch header")
		case err != nil:
			return 0, 0, v.l.storageErr("read segment in", err)
		case scanner.pos > limit || header.NextOffset() > v.bound:
			if to == from {
				next = header.BaseOffset
			}
			return to, next, nil
		}
		to, next = scanner.pos, header.NextOffset()
	}
}

// skipAhead returns the last indexed batch boundary before limit and the bound, or 0.
func (v *segmentView) skipAhead(pos, limit int64) (int64, error) {
	if limit-pos <= 2*v.l.Config().IndexIntervalBytes {
		return 0, nil // a scan of so few headers needs no index
	}

	index, err := v.l.indexesOf(v.seg)
	if err != nil {
		return 0, err
	}

	index.mu.Lock()
	defer index.mu.Unlock()
	e, ok, err := index.offsets.find(v.l, v.seg.base, func(e offsetEntry) bool {
		return int64(e.pos) <= limit && v.seg.base+int64(e.rel) < v.bound
	})
	if err != nil || !ok || int64(e.pos) <= pos {
		return 0, v.l.storageErr("read index in", err)
	}
	return int64(e.pos), nil
}
