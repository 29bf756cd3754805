package remotelog

import (
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
)

const (
	maxReadAheadBytes = 64 << 20
	// maxReadAheadSegments limits the footers that one read examines.
	maxReadAheadSegments = 64
	// streamPeriod is the half-life of a stream's byte count. A stream is forgotten after one to two periods without a read.
	streamPeriod = 2 * time.Second
	maxStreams   = 8192
)

// streamKey is the position at which a sequential reader is expected to continue.
type streamKey struct {
	log    metadata.PartitionID
	offset int64
}

// streams tracks how many bytes each sequential reader has recently read.
type streams struct {
	mu                sync.Mutex
	current, previous map[streamKey]int64 // the periods that began at since and before it
	since             time.Time
}

// advance records a read of n bytes. It returns the stream's earlier bytes, which are 0 for a new stream, and the number of
// streams.
func (s *streams) advance(from, to streamKey, n int64, now time.Time) (before int64, count int) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if age := now.Sub(s.since).Abs(); s.current == nil || age >= streamPeriod || len(s.current) >= maxStreams {
		s.previous = s.current
		if age >= 2*streamPeriod {
			s.previous = nil
		}
		s.current, s.since = map[streamKey]int64{}, now
	}

	before = max(s.current[from], s.previous[from]/2)
	delete(s.current, from)
	delete(s.previous, from)
	s.current[to] = before + n
	return before, len(s.current) + len(s.previous)
}

// readAhead downloads what follows the records that a read at offset has returned. The window is as large as what the
// reader has recently consumed, so a single fetch downloads nothing extra and a slow reader holds little memory. All
// streams together use at most half the budget.
func (l Log) readAhead(offset int64, records *Records) {
	storage := l.storage
	size := int64(len(records.Bytes))
	before, streams := storage.streams.advance(streamKey{l.key, offset}, streamKey{l.key, records.NextOffset}, size, storage.opts.Now())
	window := min(before+size, maxReadAheadBytes, storage.cache.capacity/2/int64(streams))

	// A reader with small fetches is examined once per block.
	sameBlock := before/maxBlockBytes == (before+size)/maxBlockBytes
	if before == 0 || window < maxBlockBytes || sameBlock || storage.store.failing(getOp) {
		return
	}

	// Read must not block, so a missing manifest or footer is only requested here. A later call continues from there.
	reader := l.access(storage.ctx, cachedOnly)
	root, err := reader.root()
	if err != nil {
		l.prefetchSection(locationOf(l.pointer.Manifest), manifestDecoder)
		return
	}

	limit := min(int(window/2), storage.extentLimit())
	segments := 0
	for entry, err := range reader.entries(root, records.NextOffset, nil) {
		segments++
		if err != nil || segments > maxReadAheadSegments {
			return
		}

		// The first footer beyond the window is downloaded too, so that the window does not stall at a segment boundary.
		footer, err := reader.footer(entry)
		if err != nil && !l.prefetchSection(entry.footer(), footerDecoder(*entry)) {
			return
		}
		if window <= 0 {
			return
		}
		if err != nil {
			window -= entry.bytes // its blocks are unknown until the footer arrives
			continue
		}

		for blocks := footer.from(records.NextOffset); len(blocks) > 0 && window > 0; blocks = blocks[1:] {
			create := func(cached func(itemKey) bool) *item { return l.extentItem(entry.Object, blocks, limit, cached) }
			if !storage.cache.prefetch(l.itemKey(entry.Object, blocks[0].position), create) {
				return
			}
			window -= int64(blocks[0].length)
		}
	}
}

func (l Log) prefetchSection(at location, decode decodeFunc) bool {
	return l.storage.cache.prefetch(l.itemKey(at.Object, at.position), func(func(itemKey) bool) *item { return l.sectionItem(at, decode) })
}
