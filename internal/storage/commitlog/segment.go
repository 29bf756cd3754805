package commitlog

import (
	"fmt"
	"os"
	"sync/atomic"
)

// segment is a log file and its indexes. Truncation replaces the segment with a new value, so that cached positions in
// the old one are never applied to the new one.
type segment struct {
	base int64        // base offset from the file name; no batch starts below it
	size atomic.Int64 // readable bytes

	log cachedFile // descriptor of the .log file
	ix  atomic.Pointer[indexes]

	aborts atomic.Pointer[txnEntries] // cached transaction index; see readTxnIndex

	corrupt  atomic.Pointer[CorruptError] // set by MarkCorrupt
	reported atomic.Bool                  // MarkCorrupt has returned true
	cut      atomic.Pointer[segmentCut]   // set before the file is truncated

	damage      atomic.Pointer[CorruptError]  // set, along with corrupt, by markDamaged
	unconfirmed atomic.Pointer[sealedSegment] // set until the file has been compared with this entry of the manifest
	// txnSum is the checksum of the transaction index: 0 if there is none, and Unknown if it must be rebuilt before use.
	txnSum atomic.Int64
	// loadedSize is the number of bytes that an earlier process wrote, of which reads have verified the first verifiedSize.
	loadedSize   int64
	verifiedSize atomic.Int64
	// hasEmptyBatch is set before a read can return a batch without records: by whatever writes it, or by the verification of the bytes
	// that an earlier process wrote (Env.VerifyFiles).
	hasEmptyBatch atomic.Bool

	// Guarded by Log.mu.
	entry      *sealedSegment // nil until the manifest lists the segment
	compacting bool           // the manifest must not list the segment, because it is about to be replaced
}

// segmentCut records that a segment's file was truncated, so that its slices can detect overwritten data.
type segmentCut struct {
	pos  int64    // size of the file after the truncation
	next *segment // the segment that takes over the file, or nil if nothing was kept
}

func newSegment(base, size int64) *segment {
	s := &segment{base: base}
	s.size.Store(size)
	return s
}

// successor returns a new value for the first size bytes of the file of s.
func (s *segment) successor(size int64) *segment {
	next := newSegment(s.base, size)
	next.txnSum.Store(s.txnSum.Load())
	next.loadedSize = min(s.loadedSize, size)
	next.hasEmptyBatch.Store(s.hasEmptyBatch.Load())
	if e := s.corrupt.Load(); e != nil && e.Position < size {
		next.corrupt.Store(e)
		next.reported.Store(s.reported.Load())
	}
	return next
}

// openLog returns a reference to the segment's .log file, or ErrCorrupt if the segment is damaged.
func (l *Log) openLog(s *segment) (*handle, error) {
	if e := s.damage.Load(); e != nil {
		return nil, e
	}

	h, err := s.log.acquire(l, s.base, logSuffix, 0)
	if err != nil {
		return nil, l.explainMissing(s, err)
	}

	if entry := s.unconfirmed.Load(); entry != nil {
		if err := l.confirm(s, entry, h.f); err != nil {
			h.release()
			return nil, err
		}
	}
	return h, nil
}

// closeSegment closes all descriptors of s.
func (l *Log) closeSegment(s *segment) {
	s.log.close(l)
	if ix := s.ix.Load(); ix != nil {
		ix.offsets.file.close(l)
		ix.times.file.close(l)
	}
}

// retireSegment permanently closes all descriptors of s. The caller holds indexMu.
func (l *Log) retireSegment(s *segment) {
	s.log.retire(l)
	if ix := s.ix.Load(); ix != nil {
		ix.offsets.file.retire(l)
		ix.times.file.retire(l)
	}
}

// createSegmentLocked creates an empty active segment that starts at base. It discards any leftover files with the same
// base offset.
func (l *Log) createSegmentLocked(base int64) (*segment, error) {
	s := newSegment(base, 0)
	h, err := s.log.acquire(l, base, logSuffix, os.O_CREATE|os.O_TRUNC)
	if err != nil {
		return nil, l.failLocked("create segment in", err)
	}
	h.release()

	for _, suffix := range segmentSuffixes[1:] {
		if err := l.removeIfExists(l.path(base, suffix)); err != nil {
			return nil, l.failLocked("remove old index in", err)
		}
	}

	s.ix.Store(newIndexes(l.env.Now()))
	l.flush.dirDirty = true
	l.flush.created++

	old := l.segmentList()
	list := append(append(make([]*segment, 0, len(old)+1), old...), s)
	// The list is stored before the tail is published; see readOnce.
	l.segments.Store(&list)
	l.publish(l.next, s, 0)
	return s, nil
}

// activeLocked returns the active segment with its indexes loaded. It creates the first segment if there is none.
func (l *Log) activeLocked() (*segment, error) {
	list := l.segmentList()
	if len(list) == 0 {
		if l.Config().Compact {
			l.markManifestOutdatedLocked() // see prepareManifestLocked
		}
		return l.createSegmentLocked(l.next)
	}

	s := list[len(list)-1]
	if s.ix.Load() != nil {
		return s, nil
	}

	l.indexMu.Lock()
	defer l.indexMu.Unlock()
	ix, next, err := l.loadIndexes(s, s.size.Load())
	if err != nil {
		return nil, err
	}

	// l.next was determined when the log was loaded and must match the segment.
	if next != l.next {
		return nil, l.corrupt(s, s.size.Load(), next, fmt.Sprintf("last batch does not end at the log end offset %d", l.next))
	}
	s.ix.Store(ix)
	return s, nil
}

// segmentFor returns the index in list of the last segment that starts at or below offset, or -1.
func segmentFor(list []*segment, offset int64) int {
	lo, hi := 0, len(list)
	for lo < hi {
		mid := (lo + hi) / 2
		if list[mid].base <= offset {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	return lo - 1
}

// activeBase returns the base offset of the active segment, or 0 if there is none.
func (l *Log) activeBase() int64 {
	if list := l.segmentList(); len(list) > 0 {
		return list[len(list)-1].base
	}
	return 0
}
