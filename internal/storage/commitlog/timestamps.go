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
func (l *Log) offsetForTime(ts int64) (found TimestampedOffset, ok bool, err error) {
	if err := l.Load(); err != nil {
		return found, false, err
	}

	start := l.start.Load()
	end, active, activeSize := l.tail()
	list := l.segmentList()
	for i := max(segmentFor(list, start), 0); i < len(list); i++ {
		s := list[i]
		size := s.size.Load()
		if s == active {
			size = activeSize
		}
		after, late, err := l.notBefore(s, ts)
		if err != nil {
			return found, false, err
		}
		if !late {
			continue
		}

		found, ok, err = l.searchTime(s, max(start, after), min(size, s.size.Load()), func(t int64) bool { return t >= ts })
		if err != nil || (ok && found.Offset < end) {
			return found, ok, err
		}
	}
	return found, false, nil
}

// notBefore uses the time index to return a lower bound on the offset of the first record in s with a timestamp of at
// least ts. late is false if s has no such record.
func (l *Log) notBefore(s *segment, ts int64) (offset int64, late bool, err error) {
	// If an entry does not match its batch, the index is rebuilt and searched once more.
	for range 2 {
		ix, err := l.indexesOf(s)
		if err != nil {
			return 0, false, err
		}

		ix.mu.Lock()
		if ix.max.timestamp < ts {
			ix.mu.Unlock()
			return s.base, false, nil // without opening the index file
		}
		// No record up to the offset of an entry below ts can match.
		e, ok, err := ix.times.find(l, s.base, ts-1)
		ix.mu.Unlock()
		if err != nil {
			return 0, false, l.storage("read index in", err)
		}

		if !ok {
			return s.base, true, nil
		}

		right, err := l.timeEntryMatches(s, e)
		if err != nil || right {
			return s.base + int64(e.rel) + 1, true, err
		}
		if err := l.reindex(s); err != nil {
			return 0, false, err
		}
	}
	return s.base, true, nil
}

// timeEntryMatches reports whether e has the same timestamp as the batch at its offset. Staged batches are not checked.
func (l *Log) timeEntryMatches(s *segment, e timeEntry) (bool, error) {
	f, err := l.openLog(s)
	if err != nil {
		return false, l.storage("open segment in", err)
	}
	defer f.release()

	h, _, ok, err := l.locate(s, f.f, s.base+int64(e.rel), s.size.Load())
	return !ok || h.MaxTimestamp == e.timestamp, err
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
	list := slices.DeleteFunc(slices.Clone(l.segmentList()), func(s *segment) bool {
		e := s.damage.Load()
		return e != nil && e.End <= l.start.Load()
	})

	tops := make(map[*segment]timeEntry, len(list))
	for _, s := range list {
		ix, err := l.indexesOf(s)
		if err != nil {
			return found, false, err
		}
		ix.mu.Lock()
		tops[s] = ix.max
		ix.mu.Unlock()
	}

	// An index gives only an upper bound, because its record may have been deleted. The segments are searched in the order of
	// their bounds, until none can have a larger timestamp.
	slices.SortStableFunc(list, func(a, b *segment) int { return cmp.Compare(tops[b].timestamp, tops[a].timestamp) })
	for _, s := range list {
		top := tops[s]
		if top.timestamp < 0 || (ok && top.timestamp <= found.Timestamp) {
			break
		}

		at, has, err := l.largestIn(s, top)
		if err != nil {
			return found, false, err
		}
		if has && (!ok || at.Timestamp > found.Timestamp) {
			found, ok = at, true
		}
	}
	return found, ok, nil
}

// largestIn returns the first record in s with the segment's largest timestamp; top is its index entry. If compaction
// has removed that record and left only its batch header, largestIn scans all headers.
func (l *Log) largestIn(s *segment, top timeEntry) (found TimestampedOffset, ok bool, err error) {
	from := max(s.base, l.start.Load())
	size := s.size.Load()
	found, ok, err = l.searchTime(s, min(from, s.base+int64(top.rel)), size, func(t int64) bool { return t >= top.timestamp })
	if ok || err != nil {
		return found, ok, err
	}

	f, err := l.openLog(s)
	if err != nil {
		return found, false, l.storage("open segment in", err)
	}
	defer f.release()

	largest := batch.NoTimestamp
	_, err = l.eachHeader(s, f.f, 0, size, func(h *batch.Header, _ int64) {
		if h.Count > 0 && h.LastOffset() >= from {
			largest = max(largest, h.MaxTimestamp)
		}
	})
	if err != nil || largest < 0 {
		return found, false, err
	}

	return l.searchTime(s, from, size, func(t int64) bool { return t >= largest })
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
func (l *Log) searchTime(s *segment, from, size int64, match func(ts int64) bool) (found TimestampedOffset, ok bool, err error) {
	f, err := l.openLog(s)
	if err != nil {
		return found, false, l.storage("open segment in", err)
	}
	defer f.release()

	pos, err := l.scanStart(s, from)
	if err != nil {
		return found, false, err
	}

	p := newHeaderScanner(f.f, pos, size)
	defer p.free()
	for {
		at := p.pos
		h, err := p.next()
		switch {
		case errors.Is(err, io.EOF):
			return found, false, nil
		case errors.Is(err, errBadHeader):
			return found, false, l.corrupt(s, at, from, "invalid batch header")
		case err != nil:
			return found, false, l.storage("read segment in", err)
		case h.LastOffset() < from || !match(h.MaxTimestamp):
			continue
		}

		b := make([]byte, h.Size())
		if err := vfs.ReadFull(f.f, b, at); err != nil {
			return found, false, l.storage("read segment in", err)
		}
		if offset, timestamp, ok := batch.FindRecord(&h, b, from, match); ok {
			return TimestampedOffset{Offset: offset, Timestamp: timestamp, LeaderEpoch: h.PartitionLeaderEpoch}, true, nil
		}
	}
}
