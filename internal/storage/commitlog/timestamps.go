package commitlog

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"slices"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// TimestampedOffset is the result of a lookup by timestamp.
type TimestampedOffset struct {
	Offset      int64
	Timestamp   int64 // Unix time in ms
	LeaderEpoch int32
}

// OffsetForTime returns the first record at or after the log start offset whose timestamp is at least ts; ok is false
// if there is none. If a batch cannot be read, the result may be earlier than that record, but never later; see batch.FindRecord.
func (l *Log) OffsetForTime(ts int64) (found TimestampedOffset, ok bool, err error) {
	return l.withRetry(func() (TimestampedOffset, bool, error) { return l.offsetForTime(ts) })
}

// withRetry runs search, retrying if a segment was deleted or replaced before it could be opened.
func (l *Log) withRetry(search func() (TimestampedOffset, bool, error)) (found TimestampedOffset, ok bool, err error) {
	for range maxRereads {
		list := l.segments.Load()
		found, ok, err = search()
		if !errors.Is(err, fs.ErrNotExist) || l.segments.Load() == list {
			break
		}
	}
	return found, ok, err
}

// offsetForTime makes one attempt at OffsetForTime.
func (l *Log) offsetForTime(timestampMs int64) (found TimestampedOffset, ok bool, err error) {
	if err := l.Load(); err != nil {
		return found, false, err
	}

	start := l.start.Load()
	end, active, activeSize := l.tail()
	list := l.segmentList()
	for i := max(segmentFor(list, start), 0); i < len(list); i++ {
		seg := list[i]
		size := seg.size.Load()
		if seg == active {
			size = activeSize
		}
		after, mayMatch, err := l.timeLowerBound(seg, timestampMs)
		if err != nil {
			return found, false, err
		}
		if !mayMatch {
			continue
		}

		atOrAfter := func(t int64) bool { return t >= timestampMs }
		found, ok, err = l.searchTime(seg, max(start, after), min(size, seg.size.Load()), atOrAfter)
		if err != nil || (ok && found.Offset < end) {
			return found, ok, err
		}
	}
	return found, false, nil
}

// timeLowerBound uses the time index to return a lower bound on the offset of the first record in seg with a timestamp of at
// least timestampMs. mayMatch is false if seg has no such record.
func (l *Log) timeLowerBound(seg *segment, timestampMs int64) (offset int64, mayMatch bool, err error) {
	// If an entry does not match its batch, the index is rebuilt and searched once more.
	for range 2 {
		index, err := l.indexesOf(seg)
		if err != nil {
			return 0, false, err
		}

		index.mu.Lock()
		if index.max.timestamp < timestampMs {
			index.mu.Unlock()
			return seg.base, false, nil // without opening the index file
		}
		// No record up to the offset of an entry below timestampMs can match.
		entry, ok, err := index.times.find(l, seg.base, timestampMs-1)
		index.mu.Unlock()
		if err != nil {
			return 0, false, l.storageErr("read index in", err)
		}

		if !ok {
			return seg.base, true, nil
		}

		matches, err := l.timeEntryMatches(seg, entry)
		if err != nil || matches {
			return seg.base + int64(entry.rel) + 1, true, err
		}
		if err := l.reindex(seg); err != nil {
			return 0, false, err
		}
	}
	return seg.base, true, nil
}

// timeEntryMatches reports whether e has the same timestamp as the batch at its offset. Staged batches are not checked.
func (l *Log) timeEntryMatches(seg *segment, e timeEntry) (bool, error) {
	handle, err := l.openLog(seg)
	if err != nil {
		return false, l.storageErr("open segment in", err)
	}
	defer handle.release()

	header, _, ok, err := l.locate(seg, handle.file, seg.base+int64(e.rel), seg.size.Load())
	return !ok || header.MaxTimestamp == e.timestamp, err
}

// MaxTimestamp returns the first record with the largest timestamp of the log; ok is false if
// no record has a timestamp.
func (l *Log) MaxTimestamp() (found TimestampedOffset, ok bool, err error) {
	return l.withRetry(l.maxTimestamp)
}

// maxTimestamp makes one attempt at MaxTimestamp.
func (l *Log) maxTimestamp() (found TimestampedOffset, ok bool, err error) {
	if err := l.commitStaged(); err != nil {
		return found, false, err
	}

	// Damaged segments below the log start offset have no records that count.
	list := slices.DeleteFunc(slices.Clone(l.segmentList()), func(seg *segment) bool {
		e := seg.damage.Load()
		return e != nil && e.End <= l.start.Load()
	})

	tops := make(map[*segment]timeEntry, len(list))
	for _, seg := range list {
		index, err := l.indexesOf(seg)
		if err != nil {
			return found, false, err
		}
		index.mu.Lock()
		tops[seg] = index.max
		index.mu.Unlock()
	}

	// An index gives only an upper bound, because compaction may have removed its record. The segments are searched in the
	// order of their bounds, until none can have a larger timestamp.
	slices.SortStableFunc(list, func(a, b *segment) int { return cmp.Compare(tops[b].timestamp, tops[a].timestamp) })
	for _, seg := range list {
		top := tops[seg]
		if top.timestamp < 0 || (ok && top.timestamp <= found.Timestamp) {
			break
		}

		candidate, has, err := l.largestIn(seg, top)
		if err != nil {
			return found, false, err
		}
		if has && (!ok || candidate.Timestamp > found.Timestamp) {
			found, ok = candidate, true
		}
	}
	return found, ok, nil
}

// largestIn returns the first record in seg with the segment's largest timestamp; top is its index entry. If compaction
// has removed that record and left only its batch header, largestIn scans all headers.
func (l *Log) largestIn(seg *segment, top timeEntry) (found TimestampedOffset, ok bool, err error) {
	from := max(seg.base, l.start.Load())
	size := seg.size.Load()
	found, ok, err = l.searchTime(seg, min(from, seg.base+int64(top.rel)), size, func(t int64) bool { return t >= top.timestamp })
	if ok || err != nil {
		return found, ok, err
	}

	handle, err := l.openLog(seg)
	if err != nil {
		return found, false, l.storageErr("open segment in", err)
	}
	defer handle.release()

	largest := batch.NoTimestamp
	_, err = l.eachHeader(seg, handle.file, 0, size, func(header *batch.Header, _ int64) {
		if header.Count > 0 && header.LastOffset() >= from {
			largest = max(largest, header.MaxTimestamp)
		}
	})
	if err != nil || largest < 0 {
		return found, false, err
	}

	return l.searchTime(seg, from, size, func(t int64) bool { return t >= largest })
}

// commitStaged makes staged batches readable, because the indexes already contain them.
func (l *Log) commitStaged() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.loadLocked(); err != nil {
		return err
	}
	return l.commitLocked()
}

// searchTime returns the first record at or after offset from whose timestamp satisfies match. It decodes only batches
// whose MaxTimestamp satisfies match.
func (l *Log) searchTime(seg *segment, from, size int64, match func(ts int64) bool) (found TimestampedOffset, ok bool, err error) {
	handle, err := l.openLog(seg)
	if err != nil {
		return found, false, l.storageErr("open segment in", err)
	}
	defer handle.release()

	pos, err := l.scanStart(seg, from)
	if err != nil {
		return found, false, err
	}

	scanner := newHeaderScanner(handle.file, pos, size)
	defer scanner.free()
	for {
		at := scanner.pos
		header, err := scanner.next()
		switch {
		case errors.Is(err, io.EOF):
			return found, false, nil
		case errors.Is(err, errBadHeader):
			return found, false, l.corruptErr(seg, at, from, "invalid batch header")
		case err != nil:
			return found, false, l.storageErr("read segment in", err)
		case header.LastOffset() < from || !match(header.MaxTimestamp):
			continue
		}

		b := make([]byte, header.Size())
		if err := vfs.ReadFull(handle.file, b, at); err != nil {
			return found, false, l.storageErr("read segment in", err)
		}
		if offset, timestamp, ok := batch.FindRecord(&header, b, from, match); ok {
			return TimestampedOffset{Offset: offset, Timestamp: timestamp, LeaderEpoch: header.PartitionLeaderEpoch}, true, nil
		}
	}
}
