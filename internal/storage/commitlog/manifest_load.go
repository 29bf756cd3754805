package commitlog

import (
	"errors"
	"io"
	"io/fs"
	"math"
	"slices"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// compareFilesLocked compares the segments that were found with the saved manifest, which may be nil. It marks those that differ,
// and inserts placeholders for the missing ones.
func (l *Log) compareFilesLocked(saved *manifest) error {
	switch {
	case !l.env.VerifyFiles:
		return nil
	case l.opts.adopt:
		return l.trustTxnIndexes(l.segmentList())
	case saved == nil:
		saved = new(manifest) // a missing manifest stands for one segment at offset 0 without aborts
	default:
		l.manifest.written = hashManifest(saved.encode())
		l.manifest.start = saved.start
		l.manifest.snapshots = saved.snapshots
	}

	if n := len(saved.sealed); n > 0 {
		l.manifest.flushed = saved.sealed[n-1].end
	}

	list := slices.Clone(l.segmentList())
	if len(list) > 0 {
		var err error
		if list, err = l.compareSealedLocked(saved, list); err != nil {
			return err
		}
		if list, err = l.compareUnlistedLocked(saved, list); err != nil {
			return err
		}
		l.segments.Store(&list)
	}

	if l.opts.salvage {
		return l.salvageDamagedLocked(saved)
	}
	return nil
}

// restoreHistoryLocked takes what the manifest m, which may be nil, knows about removed records.
func (l *Log) restoreHistoryLocked(m *manifest) {
	l.purgedTo.Store(purgesUnknown)
	if m != nil && m.history != nil && l.env.VerifyFiles {
		l.purgedTo.Store(m.history.purgedTo)
		l.knownStart = LogStart{Offset: m.start, Epoch: m.history.startEpoch}
	}
}

// compareSealedLocked checks the segments for which the saved manifest has an entry.
func (l *Log) compareSealedLocked(saved *manifest, list []*segment) ([]*segment, error) {
	for k := range saved.sealed {
		entry := &saved.sealed[k]
		i := segmentFor(list, entry.base)
		if i < 0 || list[i].base != entry.base {
			if entry.end <= l.savedStartLocked() {
				continue // its records were deleted, so the file is not needed
			}
			i++
			list = slices.Insert(list, i, l.damage.newHole(entry.base, entry.end))
		}

		seg := list[i]
		seg.entry = entry
		seg.txnSum.Store(entry.txnSum)
		if seg.damage.Load() != nil || l.damage.checkSize(seg, entry.end, seg.size.Load(), entry.size) != nil {
			continue
		}
		seg.unconfirmed.Store(entry) // openLog compares the first CRC on first use

		// A segment inside an intact one was merged into it by compaction, and has since been restored from a backup.
		for i+1 < len(list) && list[i+1].base < entry.end {
			base := list[i+1].base
			if err := l.env.FS.Rename(l.path(base, logSuffix), l.path(base, ".stale"+lostSuffix)); err != nil {
				return nil, l.storageErr("set aside a stale segment in", err)
			}
			l.damage.noteCopy()
			list = slices.Delete(list, i+1, i+2)
		}
	}
	return list, nil
}

// compareUnlistedLocked checks the segments for which the manifest has no entry, as far as recovery does not. These are the newest
// ones, or all of them if the manifest was lost.
func (l *Log) compareUnlistedLocked(saved *manifest, list []*segment) ([]*segment, error) {
	start := l.savedStartLocked()
	var out []*segment
	// In an untiered log, a first segment above the expected start means that older files were lost. compareSealedLocked has
	// dealt with the offsets below saved.tail.
	if first := max(start, saved.first()); l.tier == nil && list[0].base > first && first >= saved.tail {
		out = append(out, l.damage.newHole(first, list[0].base))
		l.manifest.flushed = list[0].base
	}

	for i, seg := range list {
		// The segment after the listed ones must start at saved.tail. Above the flushed offsets, recovery checks that instead.
		followsListed := len(out) > 0 && out[len(out)-1].entry != nil
		if followsListed && max(start, saved.tail) < seg.base && seg.base <= l.flushedLocked() {
			out = append(out, l.damage.newHole(saved.tail, seg.base))
		}
		out = append(out, seg)

		last := i == len(list)-1
		switch {
		case seg.entry != nil:
			continue
		case seg.base < saved.tail: // a crash interrupted its deletion, compaction or download
			if err := l.trustTxnIndexes(list[i : i+1]); err != nil {
				return nil, err
			}
			continue
		case last && seg.base == saved.tail && (l.opts.clean || saved.tailTxnSum == 0):
			// The saved checksum is current after a clean close. After a crash, recovery indexes any aborts that it finds.
			seg.txnSum.Store(saved.tailTxnSum)
		case seg.size.Load() > 0:
			seg.txnSum.Store(Unknown) // rebuilt before its first use
		}

		// A flushed segment with live records must end where the next begins, unless compaction explains the gap.
		if last || list[i+1].base > l.flushedLocked() || list[i+1].base <= start {
			continue
		}
		hole, err := l.holeAfterLocked(seg, list[i+1].base)
		if err != nil {
			return nil, err
		}
		if hole != nil {
			out = append(out, hole)
		}
	}
	return out, nil
}

// holeAfterLocked returns a placeholder for the offsets between the last batch of seg and next, or nil if there are none.
func (l *Log) holeAfterLocked(seg *segment, next int64) (*segment, error) {
	handle, err := l.openLog(seg)
	if err != nil {
		return nil, l.storageErr("open segment in", err)
	}
	defer handle.release()

	from, err := l.indexedStart(seg, handle.file, next)
	if err != nil {
		return nil, err
	}

	end, err := l.scanToEnd(seg, handle.file, from, seg.size.Load())
	switch {
	case errors.Is(err, ErrCorrupt), err == nil && end == seg.base:
		l.damage.markDamaged(seg, next, seg.size.Load(), "the file is incomplete")
		return nil, nil
	case err != nil || end >= next || l.mayEndInGapLocked(seg, handle.file, next-end):
		return nil, err
	}
	return l.damage.newHole(end, next), nil
}

// mayEndInGapLocked reports whether compaction explains a gap after the last batch of seg. Kafka's cleaner leaves such gaps, but
// the manifest lists those segments. Here, only a follower does, when the gap is too large for an index.
func (l *Log) mayEndInGapLocked(seg *segment, r io.ReaderAt, gap int64) bool {
	mayBeCompacted := l.manifest.flushed == 0 || l.opts.salvage || gap > math.MaxInt32/2
	return mayBeCompacted && looksCompacted(seg, r)
}

// trustTxnIndexes accepts the transaction indexes of the segments as they are.
func (l *Log) trustTxnIndexes(list []*segment) error {
	for _, seg := range list {
		b, err := vfs.ReadFile(l.env.FS, l.path(seg.base, txnSuffix), maxTxnIndex)
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, vfs.ErrTooLarge) {
			return l.storageErr("read transaction index in", err)
		}
		seg.txnSum.Store(txnChecksum(0, b))
	}
	return nil
}

// salvageDamagedLocked prepares a salvage, which may truncate any segment. It removes the segments from the first damaged one on.
func (l *Log) salvageDamagedLocked(saved *manifest) error {
	// Segments leave the manifest before their files change.
	if l.manifest.written != 0 {
		if err := l.writeManifestLocked(&manifest{start: saved.start, tail: saved.first(), tailTxnSum: Unknown}); err != nil {
			return err
		}
	}

	list := l.segmentList()
	for _, seg := range list {
		seg.entry = nil
		if handle, err := l.openLog(seg); err == nil { // detects a file that belongs to another log
			handle.release()
		}
	}

	i := slices.IndexFunc(list, func(seg *segment) bool { return seg.damage.Load() != nil })
	if i < 0 {
		return nil
	}

	reason := list[i].damage.Load().Reason
	// Placeholders have no file to keep or remove. Those that are dropped here are all at index i or later.
	list = slices.DeleteFunc(list, (*segment).missing)
	l.segments.Store(&list)
	return l.truncateRecoveredLocked(list, i, -1, reason)
}

// flushedLocked returns the offset up to which the log that is being loaded is known to have been synced, or Unknown.
func (l *Log) flushedLocked() int64 {
	if l.manifest.flushed == 0 {
		return l.opts.recoveryPoint
	}
	return max(l.opts.recoveryPoint, l.manifest.flushed)
}

// finishManifestLocked brings the manifest up to date with the result of loading.
func (l *Log) finishManifestLocked() error {
	if !l.env.VerifyFiles {
		return nil
	}

	list := l.segmentList()
	for _, seg := range list {
		seg.loadedSize = seg.size.Load()
	}
	if n := len(list); n > 0 {
		list[n-1].entry = nil // a crash may have lost its empty successor, which makes it the active segment again
	}

	l.manifest.start = 0
	if err := l.saveManifestLocked(); err != nil {
		return err
	}
	if l.manifest.outdated {
		l.markManifestOutdatedLocked()
	}
	return nil
}

// forgetManifest durably removes the manifest of a log that another program may have changed.
func (l *Log) forgetManifest() error {
	err := l.env.FS.Remove(l.join(manifestName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = l.syncDir()
	}
	return l.storageErr("remove the manifest in", err)
}

// matchesManifest reports whether list, the segments of an unloaded log, agree with its manifest.
func (l *Log) matchesManifest(entries []fs.DirEntry, list []*segment) bool {
	if !l.env.VerifyFiles {
		return true
	}

	saved, err := l.readManifest(entries)
	if saved == nil {
		saved = new(manifest)
	}

	n := len(list) - 1
	if err != nil || n < 0 || list[n].base != saved.tail {
		return false
	}
	return slices.EqualFunc(list[:n], saved.sealed, func(seg *segment, e sealedSegment) bool {
		return seg.base == e.base && seg.size.Load() == e.size
	})
}
