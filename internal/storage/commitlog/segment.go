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

	log   cachedFile // descriptor of the .log file
	index atomic.Pointer[indexes]

	aborts atomic.Pointer[txnEntries] // cached transaction index; see readTxnIndex

	segmentDamage
	truncation atomic.Pointer[segmentTruncation] // set before the file is truncated

	// txnSum is the checksum of the transaction index: 0 if there is none, and Unknown if it must be rebuilt before use.
	txnSum atomic.Int64
	// hasEmptyBatch is set before a read can return a batch without records: by whatever writes it, or by the verification of the bytes
	// that an earlier process wrote (Env.VerifyFiles).
	hasEmptyBatch atomic.Bool

	// Guarded by Log.mu.
	entry      *sealedSegment // nil until the manifest lists the segment
	compacting bool           // the manifest must not list the segment, because it is about to be replaced
}

// segmentTruncation records that a segment's file was truncated, so that its slices can detect overwritten data.
type segmentTruncation struct {
	pos  int64    // size of the file after the truncation
	next *segment // the segment that takes over the file, or nil if nothing was kept
}

func newSegment(base, size int64) *segment {
	seg := &segment{base: base}
	seg.size.Store(size)
	return seg
}

// successor returns a new value for the first size bytes of the file of s.
func (s *segment) successor(size int64) *segment {
	next := newSegment(s.base, size)
	next.txnSum.Store(s.txnSum.Load())
	next.hasEmptyBatch.Store(s.hasEmptyBatch.Load())
	next.inherit(&s.segmentDamage, size)
	return next
}

// openLog returns a reference to the segment's .log file, or ErrCorrupt if the segment is damaged.
func (l *Log) openLog(seg *segment) (*handle, error) {
	if e := seg.damage.Load(); e != nil {
		return nil, e
	}

	h, err := seg.log.acquire(l, seg.base, logSuffix, 0)
	if err != nil {
		return nil, l.explainMissing(seg, err)
	}

	if entry := seg.unconfirmed.Load(); entry != nil {
		if err := l.damage.confirmFile(seg, entry, h.file); err != nil {
			h.release()
			return nil, err
		}
	}
	return h, nil
}

// closeSegment closes all descriptors of seg.
func (l *Log) closeSegment(seg *segment) {
	seg.log.close(l)
	if ix := seg.index.Load(); ix != nil {
		ix.offsets.file.close(l)
		ix.times.file.close(l)
	}
}

// retireSegment permanently closes all descriptors of seg. The caller holds indexMu.
func (l *Log) retireSegment(seg *segment) {
	seg.log.retire(l)
	if ix := seg.index.Load(); ix != nil {
		ix.offsets.file.retire(l)
		ix.times.file.retire(l)
	}
}

// createSegmentLocked creates an empty active segment that starts at base. It discards any leftover files with the same
// base offset.
func (l *Log) createSegmentLocked(base int64) (*segment, error) {
	seg := newSegment(base, 0)
	handle, err := seg.log.acquire(l, base, logSuffix, os.O_CREATE|os.O_TRUNC)
	if err != nil {
		return nil, l.failLocked("create segment in", err)
	}
	handle.release()

	for _, suffix := range segmentSuffixes[1:] {
		if err := l.removeIfExists(l.path(base, suffix)); err != nil {
			return nil, l.failLocked("remove old index in", err)
		}
	}

	seg.index.Store(newIndexes(l.env.Now()))
	l.flush.dirDirty = true
	l.flush.segmentsCreated++

	old := l.segmentList()
	list := make([]*segment, 0, len(old)+1)
	list = append(list, old...)
	list = append(list, seg)
	// The list is stored before the tail is published; see readOnce.
	l.segments.Store(&list)
	l.publish(l.next, seg, 0)
	return seg, nil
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

	seg := list[len(list)-1]
	if seg.index.Load() != nil {
		return seg, nil
	}

	l.indexMu.Lock()
	defer l.indexMu.Unlock()
	index, next, err := l.loadIndexes(seg, seg.size.Load())
	if err != nil {
		return nil, err
	}

	// l.next was determined when the log was loaded and must match the segment.
	if next != l.next {
		return nil, l.corruptErr(seg, seg.size.Load(), next, fmt.Sprintf("last batch does not end at the log end offset %d", l.next))
	}
	seg.index.Store(index)
	return seg, nil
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
