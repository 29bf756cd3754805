package commitlog

import (
	"encoding/binary"
	"math"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// timeEntrySize is the size of a time index entry: timestamp int64, relativeOffset int32.
const timeEntrySize = 12

// timeEntry is a time index entry. No record at or below its offset has a larger timestamp. The offset is the last
// offset of the batch with that timestamp.
type timeEntry struct {
	timestamp int64
	rel       uint32
}

// timeIndex is a segment's .timeindex file. Timestamps and offsets are strictly increasing. It is buffered like
// offsetIndex.
type timeIndex struct {
	file    cachedFile
	onDisk  int
	pending []timeEntry
	last    timeEntry // its timestamp is -1 if the index is empty
}

func (x *timeIndex) len() int { return x.onDisk + len(x.pending) }

// maybeAppend adds e if its timestamp is larger than that of the last entry.
func (x *timeIndex) maybeAppend(e timeEntry) {
	if e.timestamp > x.last.timestamp && (x.len() == 0 || e.rel > x.last.rel) {
		x.pending = append(x.pending, e)
		x.last = e
	}
}

// find returns the last entry whose timestamp is at most timestampMs.
func (x *timeIndex) find(l *Log, base, timestampMs int64) (entry timeEntry, ok bool, err error) {
	for i := len(x.pending) - 1; i >= 0; i-- {
		if x.pending[i].timestamp <= timestampMs {
			return x.pending[i], true, nil
		}
	}

	if x.onDisk == 0 {
		return timeEntry{}, false, nil
	}

	handle, err := x.file.acquire(l, base, timeSuffix, 0)
	if err != nil {
		return timeEntry{}, false, ignoreLostIndex(err)
	}
	defer handle.release()

	lo, hi := 0, x.onDisk
	var b [timeEntrySize]byte
	for lo < hi {
		mid := lo + (hi-lo)/2
		if err := vfs.ReadFull(handle.file, b[:], int64(mid)*timeEntrySize); err != nil {
			return timeEntry{}, false, ignoreLostIndex(err)
		}
		if got := decodeTimeEntry(b[:]); got.timestamp <= timestampMs {
			entry, ok = got, true
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	return entry, ok, nil
}

func decodeTimeEntry(b []byte) timeEntry {
	return timeEntry{timestamp: int64(binary.BigEndian.Uint64(b)), rel: binary.BigEndian.Uint32(b[8:])}
}

func (e timeEntry) encode(b []byte) []byte {
	b = binary.BigEndian.AppendUint64(b, uint64(e.timestamp))
	return binary.BigEndian.AppendUint32(b, e.rel)
}

// validTimeEntries returns the number of leading entries in the file contents b that are plausible: timestamps and
// offsets increase, and no offset exceeds maxRel.
func validTimeEntries(b []byte, maxRel int64) (n int, last timeEntry) {
	last = timeEntry{timestamp: -1}
	for len(b) >= timeEntrySize {
		e := decodeTimeEntry(b)
		inRange := e.rel <= math.MaxInt32 && int64(e.rel) <= maxRel
		increases := e.timestamp > last.timestamp && (n == 0 || e.rel > last.rel)
		if !inRange || !increases {
			break
		}
		n++
		last = e
		b = b[timeEntrySize:]
	}
	return n, last
}
