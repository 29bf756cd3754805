package commitlog

import (
	"errors"
	"io"
	"io/fs"
	"sync"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// readHint records the offset and position at which a read ended.
type readHint struct {
	seg    *segment
	offset int64
	pos    int64
}

// readHintCount is the number of sequential readers tracked per log.
const readHintCount = 8

// readHintCache caches the positions where recent reads ended, because the next reads are likely to start there. The ring is
// allocated on the first read.
type readHintCache struct {
	mu   sync.Mutex
	ring *[readHintCount]readHint
	at   int // index of the hint to replace next
}

// find returns the position in seg at which a read from offset starts, if an earlier read ended there.
func (x *readHintCache) find(seg *segment, offset int64) (int64, bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.ring == nil {
		return 0, false
	}

	for i := range x.ring {
		if h := &x.ring[i]; h.offset == offset && h.seg == seg {
			return h.pos, true
		}
	}
	return 0, false
}

// put adds a hint in place of the oldest one. A reader of old records passes its first offset as from and replaces that hint
// instead, so that it cannot evict the others. A reader of the tail passes Unknown, because followers and consumers share its hints.
func (x *readHintCache) put(seg *segment, from, offset, pos int64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.ring == nil {
		x.ring = new([readHintCount]readHint)
	}

	i := x.at
	for k := range x.ring {
		switch hint := &x.ring[k]; {
		case hint.seg != seg: // a hint for another segment never matches
		case hint.offset == offset:
			hint.pos = pos
			return
		case hint.offset == from:
			i = k
		}
	}

	if i == x.at {
		x.at = (x.at + 1) % readHintCount
	}
	x.ring[i] = readHint{seg: seg, offset: offset, pos: pos}
}

func (x *readHintCache) clear() {
	x.mu.Lock()
	x.ring = nil
	x.mu.Unlock()
}

// indexedPosition returns a batch boundary in seg at or before offset.
func (l *Log) indexedPosition(seg *segment, offset int64) (int64, error) {
	if offset <= seg.base {
		return 0, nil
	}

	index, err := l.indexesOf(seg)
	if err != nil {
		return 0, err
	}

	index.mu.Lock()
	defer index.mu.Unlock()
	e, _, err := index.offsets.find(l, seg.base, func(e offsetEntry) bool { return seg.base+int64(e.rel) <= offset })
	return int64(e.pos), l.storageErr("read index in", err)
}

// locate returns the first batch in the first size bytes of seg that ends at or after offset; ok is false if there is
// none. It rebuilds an invalid index, so the caller must not hold mu.
func (l *Log) locate(seg *segment, r io.ReaderAt, offset, size int64) (header batch.Header, pos int64, ok bool, err error) {
	found, err := l.search(seg, r, offset, size)
	// The index of a segment that is known to be corrupt is left alone, because a rebuild needs intact batch headers.
	if err == nil && found.badIndex && seg.corrupt.Load() == nil {
		err = l.storageErr("rebuild index in", l.reindex(seg))
	}
	return found.header, found.pos, found.ok, err
}

// searchResult is the result of search.
type searchResult struct {
	header   batch.Header
	pos      int64
	ok       bool
	badIndex bool // the index has an invalid entry
}

// search is like locate, but only bypasses an invalid index. An entry is trusted only if a valid batch that does not start
// after offset is at its position.
func (l *Log) search(seg *segment, file io.ReaderAt, offset, size int64) (found searchResult, err error) {
	if at, ok := l.readHints.find(seg, offset); ok {
		found, err = scanTo(file, at, size, offset)
		if err == nil && (!found.ok || found.header.BaseOffset <= offset) {
			return found, nil
		}
	}

	at, err := l.indexedPosition(seg, offset)
	if errors.Is(err, ErrCorrupt) {
		at = 0 // the segment cannot be indexed, but the batches before the corrupt one can be read
	} else if err != nil {
		return searchResult{}, err
	}

	found, err = scanTo(file, at, size, offset)
	// An entry that leads past offset or to an invalid header may be wrong itself. A scan from the start decides.
	overshot := found.ok && found.pos == at && found.header.BaseOffset > offset
	unexplained := errors.Is(err, errBadHeader) && seg.corrupt.Load() == nil
	if at > 0 && (overshot || unexplained) {
		found, err = scanTo(file, 0, size, offset)
		found.badIndex = true
	}

	if errors.Is(err, errBadHeader) {
		return searchResult{}, l.corruptErr(seg, found.pos, offset, "invalid batch header")
	}
	return found, l.storageErr("read segment in", err)
}

// reindex rebuilds the indexes of seg from its batches.
func (l *Log) reindex(seg *segment) error {
	// seg may be the active segment. The new indexes are built from the file, so staged batches must be written first, and no
	// batch may be added to the old indexes in the meantime.
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.commitLocked(); err != nil {
		return err
	}

	l.indexMu.Lock()
	defer l.indexMu.Unlock()
	if seg.log.retired() {
		return fs.ErrNotExist
	}

	if old := seg.index.Load(); old != nil {
		old.offsets.file.close(l)
		old.times.file.close(l)
	}
	if err := l.resetIndexes(seg, newIndexes(0)); err != nil {
		return err
	}

	index, _, err := l.loadIndexes(seg, seg.size.Load())
	if err != nil {
		return err
	}
	seg.index.Store(index)
	return nil
}

// scanTo scans from a batch boundary to the first batch that ends at or after offset.
func scanTo(r io.ReaderAt, from, size, offset int64) (searchResult, error) {
	scanner := newHeaderScanner(r, from, size)
	defer scanner.free()
	for {
		pos := scanner.pos
		header, err := scanner.next()
		if errors.Is(err, io.EOF) {
			return searchResult{pos: pos}, nil
		}
		if err != nil || header.LastOffset() >= offset {
			return searchResult{header: header, pos: pos, ok: err == nil}, err
		}
	}
}

// scanStart returns a verified batch boundary in seg from which a scan reaches the batch that contains offset.
func (l *Log) scanStart(seg *segment, offset int64) (int64, error) {
	if offset <= seg.base {
		return 0, nil
	}

	handle, err := l.openLog(seg)
	if err != nil {
		return 0, l.storageErr("open segment in", err)
	}
	defer handle.release()
	found, err := l.search(seg, handle.file, offset, seg.size.Load())
	return found.pos, err
}

// ignoreLostIndex drops the error of an index file that was deleted or truncated while in use. Without an entry, the segment is
// scanned from its start.
func ignoreLostIndex(err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, io.ErrUnexpectedEOF) {
		return nil
	}
	return err
}
