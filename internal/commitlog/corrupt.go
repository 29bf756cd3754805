package commitlog

import (
	"cmp"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/batch"
	"github.com/brolga-io/brolga/internal/vfs"
)

// MarkCorrupt records the corruption that err, an error of this log, describes. From then on every
// read of that segment checks its batches, and stops before a corrupt one. It returns false if the
// segment was already marked, or if err does not describe corrupt bytes in a segment.
func (l *Log) MarkCorrupt(err error) (first bool) {
	var e *CorruptError
	if !errors.As(err, &e) || l.Closed() {
		return false
	}
	if !l.loaded.Load() {
		return !l.anyCorrupt.Swap(true) // each attempt to load creates new segment values
	}
	if e.seg == nil || !slices.Contains(l.segmentList(), e.seg) {
		return false
	}
	l.anyCorrupt.Store(true)
	if !e.seg.corrupt.CompareAndSwap(nil, e) {
		return false
	}
	// Only a hint for RecheckCorrupt: without it, scrubbing or a read finds the batch again.
	_ = vfs.WriteFile(l.env.FS, l.path(e.seg.base, "."+strconv.FormatInt(e.Position, 10)+hintSuffix), nil)
	return true
}

// hintSuffix ends the name of an empty file, "<segment base>.<position>.corrupt", that points the next
// process to a corrupt batch.
const hintSuffix = ".corrupt"

// RecheckCorrupt checks the batches that an earlier process has marked. It returns ErrCorrupt for the first
// that is still corrupt, and forgets those before it. It does no I/O if there are none, or if the log is not
// loaded.
func (l *Log) RecheckCorrupt() error {
	if !l.loaded.Load() || !l.anyHint.Swap(false) {
		return nil
	}
	entries, err := l.readDir()
	if err != nil {
		return err
	}
	list := l.segmentList()
	for _, e := range entries {
		base, suffix, _ := parseOffsetName(e.Name())
		position, ok := strings.CutSuffix(suffix, hintSuffix)
		if !ok {
			continue
		}
		pos, err := strconv.ParseInt(strings.TrimPrefix(position, "."), 10, 64)
		if i := segmentFor(list, base); err == nil && i >= 0 && list[i].base == base {
			if err := l.checkBatchAt(list[i], pos); err != nil {
				return err
			}
		}
		if err := l.removeIfExists(l.join(e.Name())); err != nil {
			return l.storage("remove a corruption hint in", err)
		}
	}
	return nil
}

// checkBatchAt checks the batch of s that contains position pos, if there is one. The segment may have been
// rewritten since pos was recorded, so the batch is found from the start.
func (l *Log) checkBatchAt(s *segment, pos int64) error {
	v := view{l: l, s: s, size: s.size.Load(), bound: noTruncation}
	if pos < 0 || pos >= v.size {
		return nil
	}
	h, err := l.openLog(s)
	if err != nil {
		return l.storage("open segment in", err)
	}
	defer h.release()
	if _, _, err := v.intactPrefix(h.f, pos, s.base, 0); !errors.Is(err, ErrCorrupt) {
		return err
	}
	at, offset := int64(0), s.base
	_, err = l.eachHeader(s, h.f, 0, v.size, func(b *batch.Header, start int64) {
		if start <= pos {
			at, offset = start, b.BaseOffset
		}
	})
	if err == nil {
		_, _, err = v.intactPrefix(h.f, at, offset, 0)
	}
	return err
}

// Corrupt reports whether the log still has a segment that MarkCorrupt has marked. It does not load
// the log or lock it.
func (l *Log) Corrupt() bool {
	if !l.anyCorrupt.Load() {
		return false
	}
	return !l.loaded.Load() || slices.ContainsFunc(l.segmentList(), func(s *segment) bool { return s.corrupt.Load() != nil })
}

// inheritCorruption marks s if it contains the corrupt bytes of old, whose file it takes over.
func (s *segment) inheritCorruption(old *segment) {
	if e := old.corrupt.Load(); e != nil && e.Position < s.size.Load() {
		s.corrupt.Store(e)
	}
}

// VerifySlice checks the CRC and order of the batches in the first MiB of a slice of this log, and at
// least of its first batch. Read does not, because the bytes go from the file to the socket.
// Errors: ErrCorrupt, ErrStorage.
func (l *Log) VerifySlice(s *Slice) error {
	if s.n == 0 {
		return nil
	}
	v := view{l: l, s: s.seg, size: s.pos + int64(s.n), bound: noTruncation}
	_, _, err := v.intactPrefix(s.h.f, s.pos, s.FirstOffset, int64(s.n))
	if s.truncated() {
		return nil // sending it fails
	}
	return err
}

var verifyBuffers = sync.Pool{New: func() any { return new(verification) }}

// intactPrefix checks the batches from pos on, where offset is expected: at least one, and otherwise
// those within maxBytes, verifyBytes and the view's bound. It returns the position and offset after the
// last intact batch, and ErrCorrupt if a corrupt one follows.
func (v *view) intactPrefix(r io.ReaderAt, pos, offset, maxBytes int64) (to, next int64, err error) {
	buf := verifyBuffers.Get().(*verification)
	defer verifyBuffers.Put(buf)
	limit := min(maxBytes, verifyBytes)
	// One more header is read: it is the only check of the last batch's offset, which the CRC omits.
	b, err := buf.readAt(r, pos, min(limit+batch.HeaderSize, v.size-pos))
	if n := need(b); err == nil && n > limit && n <= v.size-pos {
		limit = n
		b = make([]byte, min(n+batch.HeaderSize, v.size-pos))
		err = vfs.ReadFull(r, b, pos)
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return pos, offset, v.l.corrupt(v.s, pos, offset, "the file is shorter than it was")
	}
	if err != nil {
		return pos, offset, v.l.storage("read segment in", err)
	}
	to, next = pos, offset
	for lastPos, lastOffset := pos, offset; to < v.size; {
		rest := b[to-pos:]
		h, err := batch.ParseHeader(rest)
		switch {
		case err != nil || int64(h.Size()) > v.size-to || checkOrder(v.s.base, v.s.base, &h) != nil:
			return to, next, v.l.corrupt(v.s, to, next, "no valid batch follows")
		case to > pos && h.BaseOffset < next:
			return lastPos, lastOffset, v.l.corrupt(v.s, lastPos, lastOffset, "the offsets of two batches overlap")
		case to-pos+int64(h.Size()) > limit || h.NextOffset() > v.bound:
			return to, next, nil
		case !batch.CheckCRC(rest[:h.Size()]):
			return to, next, v.l.corrupt(v.s, to, next, "CRC mismatch")
		}
		lastPos, lastOffset = to, next
		to, next = to+int64(h.Size()), h.NextOffset()
	}
	return to, next, nil
}

// VerifyBytes checks the CRCs of b, a copy of the whole slice s of this log. The error is ErrCorrupt.
func (l *Log) VerifyBytes(s *Slice, b []byte) error {
	if s.n == 0 {
		return nil
	}
	n, next, reason := new(verification).run(b, s.seg.base, s.seg.base)
	if n == len(b) {
		return nil
	}
	return l.corrupt(s.seg, s.pos+int64(n), max(next, s.FirstOffset), cmp.Or(reason, "no valid batch follows"))
}
