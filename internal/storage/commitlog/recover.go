package commitlog

import (
	"errors"
	"io"
	"io/fs"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// Recovery describes the repairs made while loading a log.
type Recovery struct {
	ScannedBytes    int64  // bytes verified, starting at the recovery point
	TruncatedBytes  int64  // bytes truncated above the recovery point
	TruncatedReason string // why the first truncated batch was invalid
	// Torn is set if recovery truncated only a torn write: a single partial batch at the end of the log.
	Torn bool
	// LostFrom and LostTo delimit the flushed offsets that were lost. The range is empty unless the log was salvaged.
	LostFrom, LostTo int64
}

// Recovered returns the repairs made while loading the log.
func (l *Log) Recovered() Recovery {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.loadedState == nil {
		return Recovery{}
	}
	return l.recovery
}

// recoverLocked recovers a log that was not closed cleanly. Below the recovery point, it reads only enough to locate
// that point. From there it verifies every batch and truncates the log at the first invalid one. When salvaging, it
// verifies the whole log.
func (l *Log) recoverLocked() error {
	for {
		if err := l.recoverOnceLocked(); !errors.Is(err, errRecoverAgain) {
			return err
		}
	}
}

// errRecoverAgain restarts recovery after truncating a batch that had already been added to the indexes and the epoch
// cache.
var errRecoverAgain = errors.New("recovery must be restarted")

// recoverOnceLocked makes one attempt at recovery. It returns errRecoverAgain if another is needed.
func (l *Log) recoverOnceLocked() error {
	list := l.segmentList()
	if len(list) == 0 {
		return l.loadEmptyLocked()
	}

	point := list[0].base
	if !l.opts.salvage {
		point = max(l.flushedLocked(), point)
	}
	if err := l.checkFlushed(list, point); err != nil {
		return err
	}

	sc := &scan{l: l, epoch: batch.NoLeaderEpoch, last: lastBatch{segment: -1}}
	i := segmentFor(list, point)
	sc.at = i
	from, err := l.recoveryStart(sc, list, i, point)
	if err != nil {
		return err
	}

	// The checkpoint supplies the epochs below the recovery point, and the scan adds the later ones.
	if err := l.readEpochsLocked(sc.next); err != nil {
		return err
	}
	if err := sc.run(list, i, from); err != nil {
		return err
	}

	// Snapshots above the recovery point are valid if their CRC matches, because truncation removes them durably before
	// their offsets are reused.
	if err := l.dropSnapshotsLocked(func(off int64) bool { return off > sc.next }); err != nil {
		return err
	}

	// The removals must be durable before appends reuse the offsets, or a second crash could bring the old files back.
	if l.flush.dirDirty {
		if err := l.env.FS.SyncDir(l.Dir()); err != nil {
			return l.storage("sync", err)
		}
	}

	// A killed process may leave files whose directory entries have not been synced.
	last := list[len(list)-1].base
	l.flush.dirDirty = max(sc.next, last+1) > l.flushedLocked()
	l.flush.parentDirty = l.flush.dirDirty
	if l.flush.dirDirty {
		l.flush.created++ // makes the next roll sync the directory, unless a Sync comes first
	}

	l.recovery.ScannedBytes = sc.scanned
	if lost := l.flushedLocked(); l.opts.salvage && sc.next < lost {
		l.recovery.LostFrom, l.recovery.LostTo = sc.next, lost
		if err := l.keepMissingLocked(sc.next, lost); err != nil {
			return err
		}
	}

	if start := l.savedStartLocked(); sc.next < start {
		return l.resetLocked(start) // all records are below the log start offset
	}
	// The recovery point does not advance: after a killed process, the verified batches may be only in the page cache.
	l.publishLoadedLocked(sc.next, max(l.flushedLocked(), 0))
	return l.recoverTxnIndexes(sc, i)
}

// checkFlushed returns ErrCorrupt if a segment below the recovery point is empty.
func (l *Log) checkFlushed(list []*segment, point int64) error {
	for i := 0; i+1 < len(list) && list[i+1].base <= point; i++ {
		if list[i].size.Load() == 0 && list[i].damage.Load() == nil {
			return l.corrupt(list[i], 0, list[i].base, "the segment is empty")
		}
	}
	return nil
}

// recoveryStart returns the position of the recovery point in segment i. Data before that point was flushed, so any
// loss or damage there is corruption.
func (l *Log) recoveryStart(sc *scan, list []*segment, i int, point int64) (int64, error) {
	s := list[i]
	sc.next = s.base
	if point == s.base {
		return 0, l.keepIndexes(s, 0)
	}

	h, err := l.openLog(s)
	if err != nil {
		return 0, l.storage("open segment in", err)
	}
	defer h.release()

	from, err := l.indexedStart(s, h.f, point)
	if err != nil {
		return 0, err
	}
	end, err := sc.scanUntil(s, h.f, from, point)
	if err != nil {
		return 0, err
	}

	if sc.next < point && (i == len(list)-1 || !l.mayEndInGapLocked(s, h.f, list[i+1].base-sc.next)) {
		return 0, l.corrupt(s, s.size.Load(), sc.next, "the log ends below its recovery point")
	}
	return end, l.keepIndexes(s, end)
}

// indexedStart returns the position of a valid index entry below offset point, or 0 if there is none.
func (l *Log) indexedStart(s *segment, r io.ReaderAt, point int64) (int64, error) {
	ix := newIndexes(0)
	if err := l.readOffsetIndex(s, ix, s.size.Load()); err != nil {
		return 0, err
	}

	e, ok, err := ix.offsets.find(l, s.base, func(e offsetEntry) bool { return s.base+int64(e.rel) < point })
	ix.offsets.file.close(l)
	if err != nil || !ok {
		return 0, l.storage("read index in", err)
	}

	if !entryMatches(r, s.base, e, s.size.Load()) {
		return 0, nil
	}
	return int64(e.pos), nil
}

// scanUntil skips the batches below point and returns the position after them.
func (sc *scan) scanUntil(s *segment, r io.ReaderAt, from, point int64) (int64, error) {
	p := newHeaderScanner(r, from, s.size.Load())
	defer p.free()
	last, base := int64(-1), int64(0) // the position and offset of the last batch
	for sc.next < point && p.pos < p.end {
		at := p.pos
		h, err := p.next()
		if err == nil {
			err = checkOrder(s.base, sc.next, &h)
		}
		if errors.Is(err, errBadHeader) {
			return at, sc.l.corrupt(s, at, sc.next, "invalid batch header below the recovery point")
		}
		if err != nil {
			return at, sc.l.storage("read segment in", err)
		}

		// The recovery point is the end of a batch, and only sealed segments are compacted.
		if h.BaseOffset > sc.next && h.NextOffset() > point && sc.l.env.VerifyFiles && sc.at == len(sc.l.segmentList())-1 {
			return at, sc.l.corrupt(s, at, sc.next, "the offset of the batch is beyond the recovery point")
		}

		// The predecessor of the first batch is unknown, because the scan started at an index entry or at the start of the segment.
		if last >= 0 {
			sc.last = lastBatch{segment: sc.at, pos: at, flushed: true, next: sc.next, epoch: sc.epoch}
		}
		last, base = at, h.BaseOffset
		sc.next = h.NextOffset()
		sc.epoch = h.PartitionLeaderEpoch
	}

	if last < 0 {
		return p.pos, nil
	}
	// The length of each earlier batch is validated by the header that follows it. The length of the last one can be
	// validated only by its CRC.
	raw := make([]byte, p.pos-last)
	if err := vfs.ReadFull(r, raw, last); err != nil {
		return last, sc.l.storage("read segment in", err)
	}
	if !batch.CheckCRC(raw) {
		return last, sc.l.corrupt(s, last, base, "CRC mismatch in the last batch below the recovery point")
	}
	return p.pos, nil
}

// looksCompacted reports whether s has offset gaps, which only compaction creates. A compacted segment may also have a
// gap at its end.
func looksCompacted(s *segment, r io.ReaderAt) bool {
	p := newHeaderScanner(r, 0, s.size.Load())
	defer p.free()
	for next := s.base; ; {
		h, err := p.next()
		if err != nil {
			return false
		}
		if h.BaseOffset != next || h.Count != h.LastOffsetDelta+1 {
			return true
		}
		next = h.NextOffset()
	}
}

// keepIndexes loads the indexes of the first size bytes of s and drops the entries for the
// rest, which the scan adds again.
func (l *Log) keepIndexes(s *segment, size int64) error {
	if size == 0 {
		ix := newIndexes(l.env.Now())
		s.ix.Store(ix)
		return l.resetIndexes(s, ix)
	}

	ix, _, err := l.loadIndexes(s, size)
	if err != nil {
		return err
	}
	s.ix.Store(ix)
	return nil
}

// recoverTxnIndexes rebuilds the transaction indexes of segment i and all later segments from their batches.
func (l *Log) recoverTxnIndexes(sc *scan, i int) error {
	list := l.segmentList()
	for ; i < len(list); i++ {
		_, err := l.env.FS.Stat(l.path(list[i].base, txnSuffix))
		if errors.Is(err, fs.ErrNotExist) && !sc.sawControlBatch {
			continue // it has no index, and there is no marker that could need one
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return l.storage("read transaction index in", err)
		}

		if _, err := l.rebuildTxnIndex(list[i]); err != nil {
			return err
		}
	}
	return nil
}
