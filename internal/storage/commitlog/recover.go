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
	// Preserved is set if the truncated bytes may hold committed records, and were therefore kept for ReleaseSalvaged.
	Preserved bool
	// LostFrom and LostTo delimit the flushed offsets that were lost. The range is empty unless the log was salvaged.
	LostFrom, LostTo int64

	unacknowledged bool // see recoveryScan.noteUnwritten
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

	scan := &recoveryScan{l: l, epoch: batch.NoLeaderEpoch, last: lastBatch{segment: -1}}
	i := segmentFor(list, point)
	scan.segmentIndex = i
	from, err := l.recoveryStart(scan, list, i, point)
	if err != nil {
		return err
	}

	// The checkpoint supplies the epochs below the recovery point, and the scan adds the later ones.
	if err := l.readEpochsLocked(scan.next); err != nil {
		return err
	}
	if err := scan.run(list, i, from); err != nil {
		return err
	}

	// Snapshots above the recovery point are valid if their CRC matches, because truncation removes them durably before
	// their offsets are reused.
	if err := l.dropSnapshotsLocked(func(off int64) bool { return off > scan.next }); err != nil {
		return err
	}

	// The removals must be durable before appends reuse the offsets, or a second crash could bring the old files back.
	if l.flush.dirDirty {
		if err := l.syncDir(); err != nil {
			return l.storageErr("sync", err)
		}
	}

	// A killed process may leave files whose directory entries have not been synced.
	last := list[len(list)-1].base
	l.flush.dirDirty = max(scan.next, last+1) > l.flushedLocked()
	l.isNew.Store(l.flush.dirDirty)
	if l.flush.dirDirty {
		l.flush.segmentsCreated++ // makes the next roll sync the directory, unless a Sync comes first
	}

	l.recovery.ScannedBytes = scan.scanned
	if lost := l.flushedLocked(); l.opts.salvage && scan.next < lost {
		l.recovery.LostFrom, l.recovery.LostTo = scan.next, lost
		if err := l.keepMissingLocked(scan.next, lost); err != nil {
			return err
		}
	}

	if start := l.savedStartLocked(); scan.next < start {
		return l.resetLocked(start) // all records are below the log start offset
	}
	// The recovery point does not advance: after a killed process, the verified batches may be only in the page cache.
	l.publishLoadedLocked(scan.next, max(l.flushedLocked(), 0))
	return l.recoverTxnIndexes(scan, i)
}

// checkFlushed returns ErrCorrupt if a segment below the recovery point is empty.
func (l *Log) checkFlushed(list []*segment, point int64) error {
	for i := 0; i+1 < len(list) && list[i+1].base <= point; i++ {
		if list[i].size.Load() == 0 && list[i].damage.Load() == nil {
			return l.corruptErr(list[i], 0, list[i].base, "the segment is empty")
		}
	}
	return nil
}

// recoveryStart returns the position of the recovery point in segment i. Data before that point was flushed, so any
// loss or damage there is corruption.
func (l *Log) recoveryStart(scan *recoveryScan, list []*segment, i int, point int64) (int64, error) {
	seg := list[i]
	scan.next = seg.base
	if point == seg.base {
		return 0, l.keepIndexes(seg, 0)
	}

	handle, err := l.openLog(seg)
	if err != nil {
		return 0, l.storageErr("open segment in", err)
	}
	defer handle.release()

	from, err := l.indexedStart(seg, handle.file, point)
	if err != nil {
		return 0, err
	}
	end, err := scan.scanUntil(seg, handle.file, from, point)
	if err != nil {
		return 0, err
	}

	// A segment that ends early is acceptable only if it is sealed and compaction explains the gap.
	isActive := i == len(list)-1
	if scan.next < point && (isActive || !l.mayEndInGapLocked(seg, handle.file, list[i+1].base-scan.next)) {
		return 0, l.corruptErr(seg, seg.size.Load(), scan.next, "the log ends below its recovery point")
	}

	// The indexes of a segment are first synced when it is sealed, so that sync may have failed for the entries below the recovery point.
	if !isActive && !l.opts.onDisk {
		if err := errors.Join(l.resyncFile(l.path(seg.base, indexSuffix)), l.resyncFile(l.path(seg.base, timeSuffix))); err != nil {
			return 0, l.storageErr("sync index in", err)
		}
	}
	return end, l.keepIndexes(seg, end)
}

// indexedStart returns the position of a valid index entry below offset point, or 0 if there is none.
func (l *Log) indexedStart(seg *segment, file io.ReaderAt, point int64) (int64, error) {
	index := newIndexes(0)
	if err := l.readOffsetIndex(seg, index, seg.size.Load()); err != nil {
		return 0, err
	}

	e, ok, err := index.offsets.find(l, seg.base, func(e offsetEntry) bool { return seg.base+int64(e.rel) < point })
	index.offsets.file.close(l)
	if err != nil || !ok {
		return 0, l.storageErr("read index in", err)
	}

	if !entryMatches(file, seg.base, e, seg.size.Load()) {
		return 0, nil
	}
	return int64(e.pos), nil
}

// scanUntil skips the batches below point and returns the position after them.
func (sc *recoveryScan) scanUntil(seg *segment, file io.ReaderAt, from, point int64) (int64, error) {
	scanner := newHeaderScanner(file, from, seg.size.Load())
	defer scanner.free()
	lastPos, lastOffset := int64(-1), int64(0) // the position and offset of the last batch
	for sc.next < point && scanner.pos < scanner.end {
		at := scanner.pos
		header, err := scanner.next()
		if err == nil {
			err = checkOrder(seg.base, sc.next, &header)
		}
		if errors.Is(err, errBadHeader) {
			return at, sc.l.corruptErr(seg, at, sc.next, "invalid batch header below the recovery point")
		}
		if err != nil {
			return at, sc.l.storageErr("read segment in", err)
		}

		// The recovery point is the end of a batch, and only sealed segments are compacted.
		jumpsOverPoint := header.BaseOffset > sc.next && header.NextOffset() > point
		if jumpsOverPoint && sc.l.env.VerifyFiles && sc.segmentIndex == len(sc.l.segmentList())-1 {
			return at, sc.l.corruptErr(seg, at, sc.next, "the offset of the batch is beyond the recovery point")
		}

		// The predecessor of the first batch is unknown, because the scan started at an index entry or at the start of the segment.
		if lastPos >= 0 {
			sc.last = lastBatch{segment: sc.segmentIndex, pos: at, flushed: true, next: sc.next, epoch: sc.epoch}
		}
		lastPos, lastOffset = at, header.BaseOffset
		sc.next = header.NextOffset()
		sc.epoch = header.PartitionLeaderEpoch
	}

	if lastPos < 0 {
		return scanner.pos, nil
	}
	// The length of each earlier batch is validated by the header that follows it. The length of the last one can be
	// validated only by its CRC.
	raw := make([]byte, scanner.pos-lastPos)
	if err := vfs.ReadFull(file, raw, lastPos); err != nil {
		return lastPos, sc.l.storageErr("read segment in", err)
	}
	if !batch.CheckCRC(raw) {
		return lastPos, sc.l.corruptErr(seg, lastPos, lastOffset, "CRC mismatch in the last batch below the recovery point")
	}
	return scanner.pos, nil
}

// looksCompacted reports whether seg has offset gaps, as after compaction or a LossPlan. A compacted segment may also have a
// gap at its end, which this does not detect.
func looksCompacted(seg *segment, r io.ReaderAt) bool {
	scanner := newHeaderScanner(r, 0, seg.size.Load())
	defer scanner.free()
	for next := seg.base; ; {
		header, err := scanner.next()
		if err != nil {
			return false
		}
		if header.BaseOffset != next || header.Count != header.LastOffsetDelta+1 {
			return true
		}
		next = header.NextOffset()
	}
}

// keepIndexes loads the indexes of the first size bytes of seg and drops the entries for the
// rest, which the scan adds again.
func (l *Log) keepIndexes(seg *segment, size int64) error {
	if size == 0 {
		index := newIndexes(l.env.Now())
		seg.index.Store(index)
		return l.resetIndexes(seg, index)
	}

	index, _, err := l.loadIndexes(seg, size)
	if err != nil {
		return err
	}
	seg.index.Store(index)
	return nil
}

// recoverTxnIndexes rebuilds the transaction indexes of segment i and all later segments from their batches.
func (l *Log) recoverTxnIndexes(scan *recoveryScan, i int) error {
	list := l.segmentList()
	for ; i < len(list); i++ {
		_, err := l.env.FS.Stat(l.path(list[i].base, txnSuffix))
		if errors.Is(err, fs.ErrNotExist) && !scan.sawControlBatch {
			continue // it has no index, and there is no marker that could need one
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return l.storageErr("read transaction index in", err)
		}

		if _, err := l.rebuildTxnIndex(list[i]); err != nil {
			return err
		}
	}
	return nil
}
