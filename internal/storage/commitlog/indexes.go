package commitlog

import (
	"os"
	"sync"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// indexes holds the offset and time indexes of a segment, and the state needed to add entries.
type indexes struct {
	// mu guards the fields of this group, because readers search the entries without Log.mu while appends add to them.
	mu         sync.Mutex
	offsets    offsetIndex
	times      timeIndex
	max        timeEntry // largest timestamp so far, or -1
	firstMs    int64     // MaxTimestamp of the first batch; Unknown if the segment is empty
	createdMs  int64     // when the segment was created or opened
	bytesSince int64     // bytes appended since the last entry

	// spareEntries is the number of batches, each adding at most one entry, that can be appended before an index limited to
	// spareLimitBytes can fill up. Both fields are guarded by Log.mu, so that most appends need not lock mu to check for a
	// full index.
	spareEntries, spareLimitBytes int64
}

func newIndexes(nowMs int64) *indexes {
	return &indexes{
		times:     timeIndex{last: timeEntry{timestamp: -1}},
		max:       timeEntry{timestamp: -1},
		firstMs:   Unknown,
		createdMs: nowMs,
	}
}

// addBatch indexes the batch at position pos. It adds an entry for the first batch after every intervalBytes.
func (ix *indexes) addBatch(base int64, header *batch.Header, pos, intervalBytes int64) {
	ix.mu.Lock()
	defer ix.mu.Unlock()

	rel, _ := relativeOffset(base, header.LastOffset())
	if header.MaxTimestamp > ix.max.timestamp {
		ix.max = timeEntry{timestamp: header.MaxTimestamp, rel: rel}
	}
	if pos == 0 {
		ix.firstMs = header.MaxTimestamp
	}

	if ix.bytesSince > intervalBytes {
		// Loading rescans batches that are already indexed, and must not add their entries again.
		if uint32(pos) > ix.offsets.last.pos && rel > ix.offsets.last.rel {
			ix.offsets.append(offsetEntry{rel: rel, pos: uint32(pos)})
		}
		ix.times.maybeAppend(ix.max)
		ix.bytesSince = 0
	}
	ix.bytesSince += int64(header.Size())
}

// fullLocked reports whether either index has reached segment.index.bytes. One time entry is reserved for the end of the
// segment. Each call counts as one more batch in spareEntries. The caller holds Log.mu.
func (ix *indexes) fullLocked(maxBytes int64) bool {
	if ix.spareEntries > 0 && ix.spareLimitBytes == maxBytes {
		ix.spareEntries--
		return false
	}

	ix.mu.Lock()
	defer ix.mu.Unlock()
	spareOffsets := maxBytes/offsetEntrySize - int64(ix.offsets.len())
	spareTimes := maxBytes/timeEntrySize - 1 - int64(ix.times.len())
	spare := min(spareOffsets, spareTimes)
	ix.spareEntries, ix.spareLimitBytes = spare-1, maxBytes
	return spare <= 0
}

// shouldFlush reports whether enough entries are pending to warrant a write.
func (ix *indexes) shouldFlush() bool {
	ix.mu.Lock()
	defer ix.mu.Unlock()
	return len(ix.offsets.pending) >= indexBuffer || len(ix.times.pending) >= indexBuffer
}

// writeIndexes writes the pending index entries of seg. If seal is set, it also adds the segment's final time index entry
// and creates the files of empty indexes.
func (l *Log) writeIndexes(seg *segment, index *indexes, seal bool) error {
	index.mu.Lock()
	defer index.mu.Unlock()

	if seal {
		index.times.maybeAppend(index.max)
	}

	if n := len(index.offsets.pending); n > 0 || (seal && index.offsets.onDisk == 0) {
		b := make([]byte, 0, n*offsetEntrySize)
		for _, e := range index.offsets.pending {
			b = e.encode(b)
		}
		if err := l.appendIndex(&index.offsets.file, seg.base, indexSuffix, b, int64(index.offsets.onDisk)*offsetEntrySize); err != nil {
			return err
		}
		index.offsets.onDisk += n
		index.offsets.pending = index.offsets.pending[:0]
	}

	if n := len(index.times.pending); n > 0 || (seal && index.times.onDisk == 0) {
		b := make([]byte, 0, n*timeEntrySize)
		for _, e := range index.times.pending {
			b = e.encode(b)
		}
		if err := l.appendIndex(&index.times.file, seg.base, timeSuffix, b, int64(index.times.onDisk)*timeEntrySize); err != nil {
			return err
		}
		index.times.onDisk += n
		index.times.pending = index.times.pending[:0]
	}
	return nil
}

// appendIndex writes b at position off of an index file. It creates the file even if b is empty.
func (l *Log) appendIndex(c *cachedFile, base int64, suffix string, b []byte, off int64) error {
	handle, err := c.acquire(l, base, suffix, os.O_CREATE)
	if err != nil {
		return l.storageErr("open index in", err)
	}
	defer handle.release()

	if len(b) == 0 {
		return nil
	}
	if _, err := handle.file.WriteAt(b, off); err != nil {
		return l.storageErr("write index in", err)
	}
	return nil
}
