package commitlog

import (
	"errors"
	"io"
	"io/fs"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// indexesOf returns the indexes of s, loading them if necessary.
func (l *Log) indexesOf(s *segment) (*indexes, error) {
	if ix := s.ix.Load(); ix != nil {
		return ix, nil
	}

	l.indexMu.Lock()
	defer l.indexMu.Unlock()
	if ix := s.ix.Load(); ix != nil {
		return ix, nil
	}

	// Loading may rewrite the index files, and those of a retired segment may belong to its replacement by now.
	if s.log.retired() {
		return nil, l.storage("load index in", fs.ErrNotExist)
	}

	ix, _, err := l.loadIndexes(s, s.size.Load())
	if err != nil {
		return nil, err
	}
	// The segment is sealed, because the indexes of the active segment are loaded with the log. A permission error is
	// ignored, since reads can use the entries in memory.
	if werr := l.writeIndexes(s, ix, true); werr != nil && !errors.Is(werr, fs.ErrPermission) {
		return nil, werr
	}
	s.ix.Store(ix)
	return ix, nil
}

// loadIndexes reads the index files of s, keeps the entries that match the first size bytes of the segment, and
// rebuilds the missing ones from the batches after the last valid entry. It also returns the offset after the last
// batch.
func (l *Log) loadIndexes(s *segment, size int64) (*indexes, int64, error) {
	ix := newIndexes(l.env.Now())
	h, err := l.openLog(s)
	if err != nil {
		return nil, 0, l.storage("open segment in", err)
	}
	defer h.release()

	// Only the last entry is compared with its batch here. The others are checked when they are used.
	if err := l.readOffsetIndex(s, ix, size); err != nil {
		return nil, 0, err
	}
	if !entryMatches(h.f, s.base, ix.offsets.last, size) {
		if err := l.resetIndexes(s, ix); err != nil {
			return nil, 0, err
		}
	}

	// The time index is validated against the end offset, which only the batches after the last entry reveal.
	next, err := l.scanToEnd(s, h.f, int64(ix.offsets.last.pos), size)
	if err != nil {
		return nil, 0, err
	}

	from, err := l.readTimeIndex(s, h.f, ix, next, size)
	if err != nil {
		return nil, 0, err
	}

	ix.max = ix.times.last
	if ix.firstMs, err = firstTimestamp(h.f, size); err != nil {
		return nil, 0, l.storage("read segment in", err)
	}
	if err := l.indexFrom(s, h.f, ix, from, size); err != nil {
		return nil, 0, err
	}
	return ix, next, nil
}

// entryMatches checks an index entry against its batch. An entry written by Kafka may hold the last offset of several
// batches that were appended together.
func entryMatches(r io.ReaderAt, base int64, e offsetEntry, size int64) bool {
	if e.pos == 0 {
		return true // the index is empty
	}

	p := newHeaderScanner(r, int64(e.pos), size)
	defer p.free()
	h, err := p.next()
	return err == nil && h.BaseOffset >= base && h.LastOffset() <= base+int64(e.rel)
}

// firstTimestamp returns the MaxTimestamp of the first batch, or Unknown if there is no valid one.
func firstTimestamp(r io.ReaderAt, size int64) (int64, error) {
	p := newHeaderScanner(r, 0, size)
	defer p.free()
	h, err := p.next()
	switch {
	case err == nil:
		return h.MaxTimestamp, nil
	case errors.Is(err, io.EOF), errors.Is(err, errBadHeader):
		return Unknown, nil
	}
	return Unknown, err
}

// scanToEnd returns the offset after the last batch in [from, size), or base if there is none.
func (l *Log) scanToEnd(s *segment, r io.ReaderAt, from, size int64) (int64, error) {
	return l.eachHeader(s, r, from, size, func(*batch.Header, int64) {})
}

// indexFrom indexes the batches in [from, size).
func (l *Log) indexFrom(s *segment, r io.ReaderAt, ix *indexes, from, size int64) error {
	interval := l.Config().IndexIntervalBytes
	_, err := l.eachHeader(s, r, from, size, func(h *batch.Header, pos int64) { ix.addBatch(s.base, h, pos, interval) })
	return err
}

// eachHeader calls visit for each batch in [from, size) and returns the offset after the last one. It returns
// ErrCorrupt if a batch is incomplete or out of order.
func (l *Log) eachHeader(s *segment, r io.ReaderAt, from, size int64, visit func(h *batch.Header, pos int64)) (int64, error) {
	next := s.base
	p := newHeaderScanner(r, from, size)
	defer p.free()
	for {
		at := p.pos
		h, err := p.next()
		if errors.Is(err, io.EOF) {
			return next, nil
		}

		if err == nil {
			err = checkOrder(s.base, next, &h)
		}
		if errors.Is(err, errBadHeader) {
			return next, l.corrupt(s, at, next, "invalid batch header")
		}
		if err != nil {
			return next, l.storage("read segment in", err)
		}

		visit(&h, at)
		next = h.NextOffset()
	}
}

// checkOrder returns errBadHeader unless batch h can follow a batch that ends before offset next, in the segment with the given
// base offset. The CRC covers neither the base offset nor the leader epoch.
func checkOrder(base, next int64, h *batch.Header) error {
	if _, ok := relative(base, h.LastOffset()); !ok || h.BaseOffset < next || h.PartitionLeaderEpoch < batch.NoLeaderEpoch {
		return errBadHeader
	}
	return nil
}

// corrupt returns a CorruptError for the batch at position pos of s. It does not mark the segment; see MarkCorrupt.
func (l *Log) corrupt(s *segment, pos, offset int64, reason string) error {
	return &CorruptError{File: l.path(s.base, logSuffix), Position: pos, Offset: offset, Reason: reason, seg: s}
}

// resetIndexes clears both indexes.
func (l *Log) resetIndexes(s *segment, ix *indexes) error {
	for _, suffix := range [...]string{indexSuffix, timeSuffix} {
		if err := l.removeIfExists(l.path(s.base, suffix)); err != nil {
			return l.storage("remove index in", err)
		}
	}

	ix.offsets.file.close(l)
	ix.times.file.close(l)
	ix.offsets.onDisk, ix.offsets.last = 0, offsetEntry{}
	ix.times.onDisk, ix.times.last = 0, timeEntry{timestamp: -1}
	return nil
}

// readOffsetIndex loads the plausible entries for a segment of size bytes and truncates the
// file after them.
func (l *Log) readOffsetIndex(s *segment, ix *indexes, size int64) error {
	b, err := l.readIndexFile(&ix.offsets.file, s.base, indexSuffix)
	if err != nil {
		return err
	}
	ix.offsets.onDisk, ix.offsets.last = validOffsetEntries(b, size)
	return l.truncateIndex(&ix.offsets.file, s.base, indexSuffix, int64(len(b)), int64(ix.offsets.onDisk)*offsetEntrySize)
}

// readTimeIndex loads the time index of a segment that ends at offset next. It returns the position from which batches
// must be scanned to find any timestamp larger than that of the last entry.
func (l *Log) readTimeIndex(s *segment, r io.ReaderAt, ix *indexes, next, size int64) (int64, error) {
	b, err := l.readIndexFile(&ix.times.file, s.base, timeSuffix)
	if err != nil {
		return 0, err
	}

	x := &ix.times
	x.onDisk, x.last = validTimeEntries(b, next-1-s.base)
	from, ok, err := l.checkTimeIndex(s, r, ix, size)
	if err != nil {
		return 0, err
	}
	if !ok {
		x.onDisk, x.last = 0, timeEntry{timestamp: -1}
		from = 0
	}
	return from, l.truncateIndex(&x.file, s.base, timeSuffix, int64(len(b)), int64(x.onDisk)*timeEntrySize)
}

// checkTimeIndex verifies the last entry against its batch, and returns the position of an indexed batch at or before
// it.
func (l *Log) checkTimeIndex(s *segment, r io.ReaderAt, ix *indexes, size int64) (int64, bool, error) {
	last := ix.times.last
	if ix.times.onDisk == 0 || last == (timeEntry{}) { // a zero entry is preallocated space
		return 0, false, nil
	}

	e, _, err := ix.offsets.find(l, s.base, func(e offsetEntry) bool { return e.rel <= last.rel })
	if err != nil {
		return 0, false, l.storage("read index in", err)
	}

	p := newHeaderScanner(r, int64(e.pos), size)
	defer p.free()
	for {
		h, err := p.next()
		if err != nil {
			return 0, false, nil // the subsequent scan reports the corruption
		}
		if h.LastOffset() >= s.base+int64(last.rel) {
			return int64(e.pos), h.MaxTimestamp == last.timestamp, nil
		}
	}
}

// maxIndexFile limits how much of an index file is read. Kafka's default index size is 10 MiB, and the entries of a 2
// GiB segment fit within this limit.
const maxIndexFile = 64 << 20

// readIndexFile returns the contents of an index file, up to maxIndexFile bytes, or nil if it does not exist.
func (l *Log) readIndexFile(c *cachedFile, base int64, suffix string) ([]byte, error) {
	h, err := c.acquire(l, base, suffix, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, l.storage("open index in", err)
	}
	defer h.release()

	size, err := h.f.Size()
	if err != nil {
		return nil, l.storage("read index in", err)
	}
	b := make([]byte, min(size, maxIndexFile))
	if err := vfs.ReadFull(h.f, b, 0); err != nil {
		return nil, l.storage("read index in", err)
	}
	return b, nil
}

// truncateIndex truncates the file after the valid entries, so that new entries are written at the correct position.
func (l *Log) truncateIndex(c *cachedFile, base int64, suffix string, have, want int64) error {
	if have == want {
		return nil
	}
	h, err := c.acquire(l, base, suffix, 0)
	if err != nil {
		return l.storage("open index in", err)
	}
	defer h.release()
	return l.storage("truncate index in", h.f.Truncate(want))
}
