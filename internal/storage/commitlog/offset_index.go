package commitlog

import (
	"encoding/binary"
	"math"
	"sort"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// offsetEntrySize is the size of an offset index entry: relativeOffset int32, position int32.
const offsetEntrySize = 8

// offsetEntry maps the last offset of a batch, relative to the segment's base, to the position
// of the batch.
type offsetEntry struct {
	rel uint32
	pos uint32
}

// indexBuffer is the number of entries buffered in memory before they are written. Entries lost in a crash are rebuilt
// when the index is loaded.
const indexBuffer = 512

// offsetIndex is a segment's .index file, a sparse map from offset to position. Offsets and positions are strictly
// increasing. The entries in pending follow those in the file.
type offsetIndex struct {
	file    cachedFile
	onDisk  int // entries in the file
	pending []offsetEntry
	last    offsetEntry // zero if the index is empty
}

func (x *offsetIndex) len() int { return x.onDisk + len(x.pending) }

func (x *offsetIndex) append(e offsetEntry) {
	x.pending = append(x.pending, e)
	x.last = e
}

// find returns the last entry for which below is true; below must be true for a prefix of the
// entries. ok is false if there is none.
func (x *offsetIndex) find(l *Log, base int64, below func(offsetEntry) bool) (entry offsetEntry, ok bool, err error) {
	if len(x.pending) > 0 && below(x.pending[0]) {
		i := sort.Search(len(x.pending), func(i int) bool { return !below(x.pending[i]) })
		return x.pending[i-1], true, nil
	}

	if x.onDisk == 0 {
		return offsetEntry{}, false, nil
	}

	handle, err := x.file.acquire(l, base, indexSuffix, 0)
	if err != nil {
		return offsetEntry{}, false, ignoreLostIndex(err)
	}
	defer handle.release()
	entry, ok, err = searchEntries(handle.file, x.onDisk, below)
	return entry, ok, ignoreLostIndex(err)
}

// searchEntries narrows the search to one page by reading single entries, and then searches that page in memory.
func searchEntries(file vfs.File, count int, below func(offsetEntry) bool) (entry offsetEntry, ok bool, err error) {
	buf := headerScanners.Get().(*headerScanner) // borrowed for its buffer
	defer headerScanners.Put(buf)
	page := buf.buf[:indexBuffer*offsetEntrySize]

	lo, hi := 0, count // below is true for entries before lo and false from hi on
	for hi-lo > indexBuffer {
		mid := lo + (hi-lo)/2
		if err := vfs.ReadFull(file, page[:offsetEntrySize], int64(mid)*offsetEntrySize); err != nil {
			return entry, false, err
		}
		if below(decodeOffsetEntry(page)) {
			lo = mid
		} else {
			hi = mid
		}
	}

	b := page[:(hi-lo)*offsetEntrySize]
	if err := vfs.ReadFull(file, b, int64(lo)*offsetEntrySize); err != nil {
		return entry, false, err
	}

	i := sort.Search(hi-lo, func(i int) bool { return !below(decodeOffsetEntry(b[i*offsetEntrySize:])) })
	if i == 0 {
		return entry, false, nil
	}
	return decodeOffsetEntry(b[(i-1)*offsetEntrySize:]), true, nil
}

func decodeOffsetEntry(b []byte) offsetEntry {
	return offsetEntry{rel: binary.BigEndian.Uint32(b), pos: binary.BigEndian.Uint32(b[4:])}
}

func (e offsetEntry) encode(b []byte) []byte {
	b = binary.BigEndian.AppendUint32(b, e.rel)
	return binary.BigEndian.AppendUint32(b, e.pos)
}

// validOffsetEntries returns the number of leading entries in the file contents b that are plausible: increasing, and
// within a segment of size bytes. After a crash, Kafka leaves preallocated zeros after the last entry.
func validOffsetEntries(b []byte, size int64) (n int, last offsetEntry) {
	for len(b) >= offsetEntrySize {
		e := decodeOffsetEntry(b)
		inRange := e.rel <= math.MaxInt32 && e.pos != 0 && int64(e.pos) < size
		increases := n == 0 || (e.rel > last.rel && e.pos > last.pos)
		if !inRange || !increases {
			break
		}
		n++
		last = e
		b = b[offsetEntrySize:]
	}
	return n, last
}
