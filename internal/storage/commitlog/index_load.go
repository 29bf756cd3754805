package commitlog

import (
	"errors"
	"io"
	"io/fs"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// indexesOf returns the indexes of seg, loading them if necessary.
func (l *Log) indexesOf(seg *segment) (*indexes, error) {
	if index := seg.index.Load(); index != nil {
		return index, nil
	}

	l.indexMu.Lock()
	defer l.indexMu.Unlock()
	if index := seg.index.Load(); index != nil {
		return index, nil
	}

	// Loading may rewrite the index files, and those of a retired segment may belong to its replacement by now.
	if seg.log.retired() {
		return nil, l.storageErr("load index in", fs.ErrNotExist)
	}

	index, _, err := l.loadIndexes(seg, seg.size.Load())
	if err != nil {
		return nil, err
	}
	// The segment is sealed, because the indexes of the active segment are loaded with the log. A permission error is
	// ignored, since reads can use the entries in memory.
	if werr := l.writeIndexes(seg, index, true); werr != nil && !errors.Is(werr, fs.ErrPermission) {
		return nil, werr
	}
	seg.index.Store(index)
	return index, nil
}

// loadIndexes reads the index files of seg, keeps the entries that match the first size bytes of the segment, and
// rebuilds the missing ones from the batches after the last valid entry. It also returns the offset after the last
// batch.
func (l *Log) loadIndexes(seg *segment, size int64) (*indexes, int64, error) {
	index := newIndexes(l.env.Now())
	handle, err := l.openLog(seg)
	if err != nil {
		return nil, 0, l.storageErr("open segment in", err)
	}
	defer handle.release()

	// Only the last entry is compared with its batch here. The others are checked when they are used.
	if err := l.readOffsetIndex(seg, index, size); err != nil {
		return nil, 0, err
	}
	if !entryMatches(handle.file, seg.base, index.offsets.last, size) {
		if err := l.resetIndexes(seg, index); err != nil {
			return nil, 0, err
		}
	}

	// The time index is validated against the end offset, which only the batches after the last entry reveal.
	next, err := l.scanToEnd(seg, handle.file, int64(index.offsets.last.pos), size)
	if err != nil {
		return nil, 0, err
	}

	from, err := l.readTimeIndex(seg, handle.file, index, next, size)
	if err != nil {
		return nil, 0, err
	}

	index.max = index.times.last
	if index.firstMs, err = firstTimestamp(handle.file, size); err != nil {
		return nil, 0, l.storageErr("read segment in", err)
	}
	if err := l.indexFrom(seg, handle.file, index, from, size); err != nil {
		return nil, 0, err
	}
	return index, next, nil
}

// entryMatches checks an index entry against its batch. An entry written by Kafka may hold the last offset of several
// batches that were appended together.
func entryMatches(r io.ReaderAt, base int64, e offsetEntry, size int64) bool {
	if e.pos == 0 {
		return true // the index is empty
	}

	scanner := newHeaderScanner(r, int64(e.pos), size)
	defer scanner.free()
	header, err := scanner.next()
	return err == nil && header.BaseOffset >= base && header.LastOffset() <= base+int64(e.rel)
}

// firstTimestamp returns the MaxTimestamp of the first batch, or Unknown if there is no valid one.
func firstTimestamp(r io.ReaderAt, size int64) (int64, error) {
	scanner := newHeaderScanner(r, 0, size)
	defer scanner.free()
	header, err := scanner.next()
	switch {
	case err == nil:
		return header.MaxTimestamp, nil
	case errors.Is(err, io.EOF), errors.Is(err, errBadHeader):
		return Unknown, nil
	}
	return Unknown, err
}

// scanToEnd returns the offset after the last batch in [from, size), or base if there is none.
func (l *Log) scanToEnd(seg *segment, r io.ReaderAt, from, size int64) (int64, error) {
	return l.eachHeader(seg, r, from, size, func(*batch.Header, int64) {})
}

// indexFrom indexes the batches in [from, size).
func (l *Log) indexFrom(seg *segment, r io.ReaderAt, ix *indexes, from, size int64) error {
	interval := l.Config().IndexIntervalBytes
	_, err := l.eachHeader(seg, r, from, size, func(h *batch.Header, pos int64) { ix.addBatch(seg.base, h, pos, interval) })
	return err
}

// eachHeader calls visit for each batch in [from, size) and returns the offset after the last one. It returns
// ErrCorrupt if a batch is incomplete or out of order.
func (l *Log) eachHeader(seg *segment, r io.ReaderAt, from, size int64, visit func(header *batch.Header, pos int64)) (int64, error) {
	next := seg.base
	scanner := newHeaderScanner(r, from, size)
	defer scanner.free()
	for {
		at := scanner.pos
		header, err := scanner.next()
		if errors.Is(err, io.EOF) {
			return next, nil
		}

		if err == nil {
			err = checkOrder(seg.base, next, &header)
		}
		if errors.Is(err, errBadHeader) {
			return next, l.corruptErr(seg, at, next, "invalid batch header")
		}
		if err != nil {
			return next, l.storageErr("read segment in", err)
		}

		visit(&header, at)
		next = header.NextOffset()
	}
}

// checkOrder returns errBadHeader unless batch h can follow a batch that ends before offset next, in the segment with the given
// base offset. The CRC covers neither the base offset nor the leader epoch.
func checkOrder(base, next int64, h *batch.Header) error {
	_, offsetFits := relativeOffset(base, h.LastOffset())
	if !offsetFits || h.BaseOffset < next || h.PartitionLeaderEpoch < batch.NoLeaderEpoch {
		return errBadHeader
	}
	return nil
}

// resetIndexes clears both indexes.
func (l *Log) resetIndexes(seg *segment, index *indexes) error {
	for _, suffix := range [...]string{indexSuffix, timeSuffix} {
		if err := l.removeIfExists(l.path(seg.base, suffix)); err != nil {
			return l.storageErr("remove index in", err)
		}
	}

	index.offsets.file.close(l)
	index.times.file.close(l)
	index.offsets.onDisk, index.offsets.last = 0, offsetEntry{}
	index.times.onDisk, index.times.last = 0, timeEntry{timestamp: -1}
	return nil
}

// readOffsetIndex loads the plausible entries for a segment of size bytes and truncates the
// file after them.
func (l *Log) readOffsetIndex(seg *segment, index *indexes, size int64) error {
	b, err := l.readIndexFile(&index.offsets.file, seg.base, indexSuffix)
	if err != nil {
		return err
	}
	index.offsets.onDisk, index.offsets.last = validOffsetEntries(b, size)
	return l.truncateIndex(&index.offsets.file, seg.base, indexSuffix, int64(len(b)), int64(index.offsets.onDisk)*offsetEntrySize)
}

// readTimeIndex loads the time index of a segment that ends at offset next. It returns the position from which batches
// must be scanned to find any timestamp larger than that of the last entry.
func (l *Log) readTimeIndex(seg *segment, r io.ReaderAt, index *indexes, next, size int64) (int64, error) {
	b, err := l.readIndexFile(&index.times.file, seg.base, timeSuffix)
	if err != nil {
		return 0, err
	}

	times := &index.times
	times.onDisk, times.last = validTimeEntries(b, next-1-seg.base)
	from, ok, err := l.checkTimeIndex(seg, r, index, size)
	if err != nil {
		return 0, err
	}
	if !ok {
		times.onDisk, times.last = 0, timeEntry{timestamp: -1}
		from = 0
	}
	return from, l.truncateIndex(&times.file, seg.base, timeSuffix, int64(len(b)), int64(times.onDisk)*timeEntrySize)
}

// checkTimeIndex verifies the last entry against its batch, and returns the position of an indexed batch at or before
// it.
func (l *Log) checkTimeIndex(seg *segment, r io.ReaderAt, index *indexes, size int64) (int64, bool, error) {
	last := index.times.last
	if index.times.onDisk == 0 || last == (timeEntry{}) { // a zero entry is preallocated space
		return 0, false, nil
	}

	entry, _, err := index.offsets.find(l, seg.base, func(entry offsetEntry) bool { return entry.rel <= last.rel })
	if err != nil {
		return 0, false, l.storageErr("read index in", err)
	}

	scanner := newHeaderScanner(r, int64(entry.pos), size)
	defer scanner.free()
	for {
		header, err := scanner.next()
		if err != nil {
			return 0, false, nil // the subsequent scan reports the corruption
		}
		if header.LastOffset() >= seg.base+int64(last.rel) {
			return int64(entry.pos), header.MaxTimestamp == last.timestamp, nil
		}
	}
}

// maxIndexFile limits how much of an index file is read. Kafka's default index size is 10 MiB, and the entries of a 2
// GiB segment fit within this limit.
const maxIndexFile = 64 << 20

// readIndexFile returns the contents of an index file, up to maxIndexFile bytes, or nil if it does not exist.
func (l *Log) readIndexFile(c *cachedFile, base int64, suffix string) ([]byte, error) {
	handle, err := c.acquire(l, base, suffix, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, l.storageErr("open index in", err)
	}
	defer handle.release()

	size, err := handle.file.Size()
	if err != nil {
		return nil, l.storageErr("read index in", err)
	}
	b := make([]byte, min(size, maxIndexFile))
	if err := vfs.ReadFull(handle.file, b, 0); err != nil {
		return nil, l.storageErr("read index in", err)
	}
	return b, nil
}

// truncateIndex truncates the file after the valid entries, so that new entries are written at the correct position.
func (l *Log) truncateIndex(c *cachedFile, base int64, suffix string, have, want int64) error {
	if have == want {
		return nil
	}
	handle, err := c.acquire(l, base, suffix, 0)
	if err != nil {
		return l.storageErr("open index in", err)
	}
	defer handle.release()
	return l.storageErr("truncate index in", handle.file.Truncate(want))
}
