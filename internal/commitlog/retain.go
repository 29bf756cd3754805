package commitlog

import (
	"errors"
	"fmt"
	"io/fs"
)

// deletedSegment is a deleted segment. Its files have the suffix .deleted and are removed at atMs.
type deletedSegment struct {
	base int64
	atMs int64
}

// EnforceRetention deletes the oldest segments according to retention.ms, retention.bytes and
// the log start offset, but none that reaches beyond highWatermark. Their files stay under a
// .deleted name until RemoveDeleted removes them after file.delete.delay.ms.
func (l *Log) EnforceRetention(nowMs, highWatermark int64) (done Retained, err error) {
	l.layoutMu.Lock()
	defer l.layoutMu.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.changeableLocked(); err != nil {
		return done, err
	}
	if err := l.commitLocked(); err != nil {
		return done, err
	}
	for {
		old, err := l.deletableLocked(nowMs, highWatermark, &done)
		if err != nil || len(old) == 0 {
			return done, err
		}
		if err := l.deleteOldestLocked(len(old), nowMs); err != nil {
			return done, err
		}
		done.Deleted = append(done.Deleted, old...)
	}
}

// clockSkewMs is how far a producer's clock may be ahead before its timestamps count as in the future.
const clockSkewMs = 5_000

// deletableLocked returns the oldest segments that can be deleted. It records in done if
// future timestamps hold back the others.
func (l *Log) deletableLocked(nowMs, highWatermark int64, done *Retained) (old []OldSegment, err error) {
	cfg := l.Config()
	list := l.segmentList()
	var total int64
	for _, s := range list {
		total += s.size.Load()
	}
	for i, s := range list {
		next := l.next
		if i+1 < len(list) {
			next = list[i+1].base
		}
		if next > highWatermark || s.size.Load() == 0 && i == len(list)-1 {
			return old, nil
		}
		total -= s.size.Load()
		is := OldSegment{BaseOffset: s.base, Size: s.size.Load(), Left: total}
		if err := l.checkRetentionLocked(&is, s, cfg, next, nowMs); err != nil {
			return old, err
		}
		if is.Breach == NoBreach {
			// nowMs is the start of the check, and records may have been appended since.
			if is.LargestTimestamp > max(nowMs, l.env.Now())+clockSkewMs {
				done.Future = &is
			}
			return old, nil
		}
		old = append(old, is)
	}
	return old, nil
}

// checkRetentionLocked decides whether s can be deleted, and why; next is the offset after it.
func (l *Log) checkRetentionLocked(is *OldSegment, s *segment, cfg *Config, next, nowMs int64) (err error) {
	switch {
	case next <= l.start.Load():
		is.Breach, is.Limit = StartOffsetBreach, l.start.Load()
	case !cfg.Delete:
	case cfg.RetentionBytes >= 0 && is.Left >= cfg.RetentionBytes:
		is.Breach, is.Limit = SizeBreach, cfg.RetentionBytes
	case cfg.RetentionMs < 0:
	default:
		is.LargestTimestamp, is.ByFileTime, err = l.largestTimestamp(s)
		if err == nil && nowMs-is.LargestTimestamp > cfg.RetentionMs {
			is.Breach, is.Limit = TimeBreach, cfg.RetentionMs
		}
	}
	return err
}

// largestTimestamp returns the largest timestamp in s or, if its records have none, the
// modification time of its file.
func (l *Log) largestTimestamp(s *segment) (ts int64, ofFile bool, err error) {
	ix, err := l.indexesOf(s)
	if err != nil {
		return 0, false, err
	}
	ix.mu.Lock()
	ts = ix.max.timestamp
	ix.mu.Unlock()
	if ts >= 0 {
		return ts, false, nil
	}
	fi, err := l.env.FS.Stat(l.path(s.base, logSuffix))
	if err != nil {
		return 0, true, l.storage("stat segment in", err)
	}
	return fi.ModTime().UnixMilli(), true, nil
}

// deleteOldestLocked removes the first n segments from the log. If those are all, an empty
// segment keeps the end of the log.
func (l *Log) deleteOldestLocked(n int, nowMs int64) error {
	if err := l.keepProducersLocked(n); err != nil {
		return err
	}
	list := l.segmentList()
	if n == len(list) {
		if err := l.rollLocked(l.next); err != nil {
			return err
		}
		list = l.segmentList()
	}
	if l.flush.dirDirty {
		// The replacement must be on disk before anything is deleted.
		if err := l.env.FS.SyncDir(l.Dir()); err != nil {
			return l.failLocked("sync", err)
		}
	}
	rest := append([]*segment(nil), list[n:]...)
	if start := rest[0].base; start > l.start.Load() {
		if err := l.moveStartLocked(start); err != nil {
			return err
		}
	}
	l.segments.Store(&rest)
	for _, s := range list[:n] {
		if err := l.deleteLaterLocked(s, nowMs); err != nil {
			return l.failLocked("delete segment in", err)
		}
	}
	return nil
}

// keepProducersLocked makes sure that a snapshot on disk has the producers whose last batches
// are in the first n segments.
func (l *Log) keepProducersLocked(n int) error {
	if err := l.loadProducersLocked(); err != nil {
		return err
	}
	list := l.segmentList()
	if n == len(list) || l.lastSnapshot() < list[n].base {
		if err := l.writeSnapshotLocked(); err != nil {
			return err
		}
	}
	if err := l.syncSnapshotLocked(l.lastSnapshot()); err != nil {
		return l.failLocked("sync snapshot in", err)
	}
	return nil
}

// deleteLaterLocked renames the files of s. Readers that have it open continue.
func (l *Log) deleteLaterLocked(s *segment, nowMs int64) error {
	l.closeSegment(s)
	for i, suffix := range segmentSuffixes {
		if err := l.renameIfExists(l.path(s.base, suffix), l.path(s.base, suffix+deletedSuffix)); err != nil {
			return err
		}
		if i > 0 {
			continue
		}
		// The log file is renamed alone, because after a power failure any of several renames may
		// be missing. A missing later segment would look like a lost tail, and a log without its
		// transaction index like one without aborted transactions.
		if err := l.env.FS.SyncDir(l.Dir()); err != nil {
			return err
		}
	}
	keep := l.snapshots[:0]
	for _, off := range l.snapshots {
		if off != s.base {
			keep = append(keep, off)
			continue
		}
		if err := l.renameIfExists(l.path(off, snapshotSuffix), l.path(off, snapshotSuffix+deletedSuffix)); err != nil {
			return err
		}
	}
	l.snapshots = keep
	l.flush.dirDirty = true
	l.deletedSegments = append(l.deletedSegments, deletedSegment{base: s.base, atMs: nowMs + l.Config().FileDeleteDelayMs})
	if len(l.deletedSegments) == 1 {
		l.reportDeleteDueLocked()
	}
	return nil
}

func (l *Log) renameIfExists(from, to string) error {
	err := l.env.FS.Rename(from, to)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// RemoveDeleted removes the files of deleted segments whose delay is over.
func (l *Log) RemoveDeleted(nowMs int64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.removeDeletedLocked(nowMs)
}

func (l *Log) removeDeletedLocked(nowMs int64) error {
	if l.inUse == nil {
		return nil
	}
	for len(l.deletedSegments) > 0 && l.deletedSegments[0].atMs <= nowMs {
		base := l.deletedSegments[0].base
		for _, suffix := range [...]string{logSuffix, indexSuffix, timeSuffix, txnSuffix, snapshotSuffix} {
			if err := l.removeIfExists(l.path(base, suffix+deletedSuffix)); err != nil {
				return l.failLocked("remove segment in", err)
			}
		}
		l.deletedSegments = l.deletedSegments[1:]
	}
	if len(l.deletedSegments) == 0 {
		l.deletedSegments = nil
	}
	l.reportDeleteDueLocked()
	return nil
}

// AdvanceStartOffset makes offset the first readable one (DeleteRecords). It never moves the
// start back. The next EnforceRetention deletes the segments below it.
func (l *Log) AdvanceStartOffset(offset int64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.changeableLocked(); err != nil {
		return err
	}
	if err := l.commitLocked(); err != nil {
		return err
	}
	if offset > l.next {
		return fmt.Errorf("start offset %d, log end %d: %w", offset, l.next, ErrOffsetOutOfRange)
	}
	if offset <= l.start.Load() {
		return nil
	}
	return l.moveStartLocked(offset)
}

func (l *Log) moveStartLocked(offset int64) error {
	if err := l.loadEpochsLocked(); err != nil {
		return err
	}
	l.start.Store(offset)
	l.epochs.truncateStart(offset)
	return nil
}
