package commitlog

import (
	"errors"
	"io"
	"io/fs"

	"github.com/brolga-io/brolga/internal/batch"
)

// Read returns whole batches, starting with the one that contains offset: up to maxBytes, and
// none that reaches beyond maxOffset, which is exclusive (the high watermark or last stable
// offset). With minOneBatch the first batch is returned even if it is larger than maxBytes
// (KIP-74). The slice ends at the end of the segment at the latest. CRCs are checked only in
// segments that MarkCorrupt has marked.
//
// The first batch may begin before offset; readers skip those records. At the end of the log,
// or at maxOffset, the slice is empty. Errors: ErrOffsetOutOfRange, ErrCorrupt, ErrStorage,
// ErrClosed.
func (l *Log) Read(offset int64, maxBytes int, maxOffset int64, minOneBatch bool) (Slice, error) {
	if err := l.Load(); err != nil {
		return Slice{}, err
	}
	q := readQuery{offset: offset, maxBytes: int64(max(maxBytes, 0)), maxOffset: maxOffset, minOne: minOneBatch}
	for attempt := 0; ; attempt++ {
		cuts, list := l.truncations.Load(), l.segments.Load()
		s, err := l.readOnce(&q)
		// If a segment is deleted before it can be opened, the search starts again: the log start
		// has moved by then. The same goes for a segment that is truncated during the read, which
		// then returns garbage.
		again := errors.Is(err, fs.ErrNotExist) && list != l.segments.Load() ||
			errors.Is(err, ErrCorrupt) && cuts != l.truncations.Load()
		if again && attempt < maxRereads {
			continue
		}
		return s, l.unlessClosed(err)
	}
}

// ReadCommitted is Read for a read_committed consumer. It stops at the last stable offset and also
// returns the aborted transactions that overlap the slice. Both come from the same set of segments:
// retention, compaction, truncation and directory moves wait for the call.
func (l *Log) ReadCommitted(offset int64, maxBytes int, maxOffset int64, minOneBatch bool) (Slice, []AbortedTxn, error) {
	l.layoutMu.RLock()
	defer l.layoutMu.RUnlock()
	// A truncation may have removed a marker since the caller computed maxOffset.
	stable, err := l.LastStableOffset(maxOffset)
	if err != nil {
		return Slice{}, nil, err
	}
	s, err := l.Read(offset, maxBytes, stable, minOneBatch)
	if err != nil || s.Len() == 0 {
		return s, nil, err
	}
	aborted, err := l.collectAborted(offset, s.NextOffset)
	if err != nil {
		s.Release()
		return Slice{}, nil, err
	}
	return s, aborted, nil
}

// maxRereads is how often a read starts again because of vanishing segments, before it assumes
// another problem.
const maxRereads = 100

// readQuery holds the arguments of a Read.
type readQuery struct {
	offset    int64
	maxBytes  int64
	maxOffset int64
	minOne    bool
}

func (l *Log) readOnce(q *readQuery) (Slice, error) {
	end, active, activeSize := l.tail()
	if q.offset > end || q.offset < l.start.Load() {
		return Slice{}, ErrOffsetOutOfRange
	}
	bound := min(q.maxOffset, end)
	empty := Slice{FirstOffset: q.offset, NextOffset: q.offset}
	list := l.segmentList()
	i := segmentFor(list, q.offset)
	if q.offset >= bound || i < 0 {
		return empty, nil
	}
	for ; i < len(list); i++ {
		s := list[i]
		v := view{l: l, s: s, size: s.size.Load(), bound: bound}
		switch {
		case s == active:
			v.size, v.end = activeSize, end
		case i+1 < len(list):
			v.end = list[i+1].base
		}
		slice, found, err := v.readSegment(q)
		if err != nil || found {
			return slice, err
		}
		// Compaction can leave nothing between offset and the next segment.
	}
	return empty, nil
}

// view is the readable part of a segment.
type view struct {
	l     *Log
	s     *segment
	size  int64
	bound int64 // no batch may reach beyond it
	end   int64 // offset at which size ends; 0 if unknown
}

// readSegment returns found=false if no batch of the segment ends at or after the
// offset.
func (v *view) readSegment(q *readQuery) (_ Slice, found bool, err error) {
	h, err := v.l.openLog(v.s)
	if err != nil {
		return Slice{}, false, v.l.storage("open segment in", err)
	}
	keep := false
	defer func() {
		if !keep {
			h.release()
		}
	}()
	marked := v.s.corrupt.Load() != nil
	if pos, found := v.l.seen.find(v.s, q.offset); found && !marked && v.includesAll(pos, q) {
		// A reader at the tail continues where its last read ended, and everything from there on
		// follows.
		v.l.seen.put(v.s, q.offset, v.end, v.size)
		keep = true
		return Slice{h: h, seg: v.s, pos: pos, n: int(v.size - pos), FirstOffset: q.offset, NextOffset: v.end}, true, nil
	}
	first, pos, ok, err := v.l.locate(v.s, h.f, q.offset, v.size)
	if err != nil || !ok {
		return Slice{}, false, err
	}
	if v.end > 0 && first.NextOffset() > v.end {
		return Slice{}, false, v.l.corrupt(v.s, pos, q.offset, "the offset of the batch is beyond its segment")
	}
	to, next, err := v.endPosition(h.f, &first, pos, q)
	if errors.Is(err, ErrCorrupt) || marked && err == nil && to > pos {
		if to, next, err = v.intactPrefix(h.f, pos, first.BaseOffset, q.maxBytes); to > pos {
			err = nil // the next read fails
		}
	}
	if err != nil {
		return Slice{}, false, err
	}
	if to == pos {
		return Slice{FirstOffset: q.offset, NextOffset: q.offset}, true, nil
	}
	v.l.seen.put(v.s, q.offset, next, to)
	keep = true
	return Slice{h: h, seg: v.s, pos: pos, n: int(to - pos), FirstOffset: first.BaseOffset, NextOffset: next}, true, nil
}

// includesAll reports whether a read from pos may return everything that follows, without
// examining the batches.
func (v *view) includesAll(pos int64, q *readQuery) bool {
	return v.end > 0 && v.bound >= v.end && pos < v.size && v.size-pos <= q.maxBytes
}

// endPosition returns the position at which a read from pos ends, and the offset
// there.
func (v *view) endPosition(r io.ReaderAt, first *batch.Header, pos int64, q *readQuery) (to, next int64, err error) {
	if v.includesAll(pos, q) {
		return v.size, v.end, nil
	}
	to, next = pos+int64(first.Size()), first.NextOffset()
	if next > v.bound || to-pos > q.maxBytes && !q.minOne {
		return pos, q.offset, nil
	}
	limit := pos + q.maxBytes
	if to >= limit {
		return to, next, nil
	}
	at, err := v.skipAhead(to, limit)
	if err != nil {
		return 0, 0, err
	}
	if at > to {
		// Use the index entry only if batches follow there.
		if to, next, err := v.skipBatches(r, at, limit); !errors.Is(err, ErrCorrupt) {
			return to, next, err
		}
	}
	at, n, err := v.skipBatches(r, to, limit)
	if at > to {
		return at, n, err
	}
	return to, next, err
}

// skipBatches moves from a batch boundary over the batches that end within limit and bound, and
// returns the position and offset after the last one. If none fits, the offset is that of the
// batch there.
func (v *view) skipBatches(r io.ReaderAt, from, limit int64) (to, next int64, err error) {
	p := newHeaderScanner(r, from, v.size)
	defer p.free()
	to = from
	for {
		h, err := p.next()
		switch {
		case errors.Is(err, io.EOF):
			return to, next, nil
		case errors.Is(err, errBadHeader):
			return 0, 0, v.l.corrupt(v.s, p.pos, next, "no valid batch follows")
		case err != nil:
			return 0, 0, v.l.storage("read segment in", err)
		case p.pos > limit || h.NextOffset() > v.bound:
			if to == from {
				next = h.BaseOffset
			}
			return to, next, nil
		}
		to, next = p.pos, h.NextOffset()
	}
}

// skipAhead returns the last indexed batch boundary before limit and the bound, or 0.
func (v *view) skipAhead(pos, limit int64) (int64, error) {
	if limit-pos <= 2*v.l.Config().IndexIntervalBytes {
		return 0, nil
	}
	ix, err := v.l.indexesOf(v.s)
	if err != nil {
		return 0, err
	}
	ix.mu.Lock()
	defer ix.mu.Unlock()
	e, ok, err := ix.offsets.find(v.l, v.s.base, func(e offsetEntry) bool {
		return int64(e.pos) <= limit && v.s.base+int64(e.rel) < v.bound
	})
	if err != nil || !ok || int64(e.pos) <= pos {
		return 0, v.l.storage("read index in", err)
	}
	return int64(e.pos), nil
}
