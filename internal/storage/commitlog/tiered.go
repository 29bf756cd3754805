package commitlog

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// A tiered log keeps its oldest records in a remote log, which this package never accesses. Its log start offset is then
// independent of its first segment, and the records between the two are remote. See DESIGN.md.

// ErrNotLocal indicates an offset at or above the log start offset, but below the local start offset.
var ErrNotLocal = errors.New("the offset is below the local log start offset")

// tieredMarkerSuffix is the suffix of an empty file that marks a log as tiered. Its name is a lower bound on the log start
// offset.
const tieredMarkerSuffix = ".tiered"

// tierState is the state of a tiered log. It is guarded by Log.mu.
type tierState struct {
	marker int64 // offset in the name of the marker file
	// The remote log has the offsets [remoteStart, remoteEnd). Both are 0 until AttachRemote.
	remoteStart, remoteEnd int64

	checked          bool // needsRemoteState is valid
	needsRemoteState bool // see NeedsRemoteState
}

// tierHint is what the owner has reported about a log that was not loaded. It takes effect when the log is loaded.
type tierHint uint8

const (
	hintAttached tierHint = iota + 1
	hintDetached
)

// Tiered reports whether the log has a remote log, or had one before the last restart. It does not load the log, and
// returns false for an unloaded log unless AttachRemote was called.
func (l *Log) Tiered() bool { return l.tiered.Load() }

// LocalStartOffset returns the first offset that Read can serve. It exceeds StartOffset only in a tiered log. It returns
// Unknown if the log cannot be loaded.
func (l *Log) LocalStartOffset() int64 {
	if l.Load() != nil {
		return Unknown
	}
	return l.localStart()
}

func (l *Log) localStart() int64 {
	list := l.segmentList()
	if start := l.start.Load(); len(list) == 0 || start > list[0].base {
		return start
	}
	return list[0].base
}

// AttachRemote records that the offsets [start, end) are in a remote log. From then on, even after a restart, neither
// retention nor compaction runs, and the log start offset is not inferred from the segments. The marker file that
// records this is durable before any segment is evicted. AttachRemote does not raise the log start offset.
func (l *Log) AttachRemote(start, end int64) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	// Loading would cost I/O for each of possibly thousands of empty partitions, so the marker waits for the first use.
	if end == 0 && l.Unused() {
		l.tierHint = hintAttached
		l.tiered.Store(true)
		return nil
	}

	if err := l.checkWritableLocked(); err != nil {
		return err
	}

	if l.tier == nil {
		if err := l.loadEpochsLocked(); err != nil {
			return err
		}

		lowered := start < end && start < l.start.Load() && l.startIsInferred()
		if lowered {
			// Segments may have been lost together with the marker, which must not hide the remote records.
			l.start.Store(start)
		}
		if err := l.markTieredLocked(); err != nil {
			return err
		}
		if lowered {
			if err := l.saveLowerStartLocked(); err != nil {
				return err
			}
		}
	}

	l.tier.remoteStart, l.tier.remoteEnd = start, end
	return nil
}

// startIsInferred reports whether the log start offset is only the base offset of the first segment.
func (l *Log) startIsInferred() bool {
	list := l.segmentList()
	return len(list) > 0 && l.start.Load() == list[0].base
}

// markTieredLocked creates the marker file. The next Sync or eviction makes it durable.
func (l *Log) markTieredLocked() error {
	start := l.start.Load()
	if err := vfs.WriteFile(l.env.FS, l.path(start, tieredMarkerSuffix), nil); err != nil {
		return l.failLocked("create the tiered storage marker in", err)
	}

	l.tier = &tierState{marker: start}
	l.tiered.Store(true)
	l.flush.dirDirty = true
	if l.env.Dirty != nil && l.next > 0 {
		l.env.Dirty(l)
	}
	return nil
}

// lowerTieredMarkerLocked keeps the marker at or below the log start offset when a truncation lowers that to start.
func (l *Log) lowerTieredMarkerLocked(start int64) error {
	if l.tier == nil || l.tier.marker <= start {
		return nil
	}

	if err := l.env.FS.Rename(l.path(l.tier.marker, tieredMarkerSuffix), l.path(start, tieredMarkerSuffix)); err != nil {
		return l.failLocked("rename the tiered storage marker in", err)
	}
	l.tier.marker = start
	l.flush.dirDirty = true
	return nil
}

// DetachRemote records that the log has no remote log. If it had one, the log start offset advances to the local start
// offset, and retention resumes. The caller's metadata must be at least as new as any that was passed to AttachRemote,
// including before a restart. DetachRemote does not load the log.
func (l *Log) DetachRemote() error {
	l.mu.Lock()
	defer l.mu.Unlock()

	if !l.loaded.Load() {
		l.tierHint = hintDetached
		l.tiered.Store(false)
		return nil
	}

	if l.tier == nil {
		return nil
	}
	if err := l.checkWritableLocked(); err != nil {
		return err
	}
	return l.unmarkTieredLocked()
}

// unmarkTieredLocked durably removes the marker file, and raises the log start offset to the local start offset.
func (l *Log) unmarkTieredLocked() error {
	// Without the marker, only the manifest can explain why the first segment is above the log start offset.
	if err := l.saveManifestLocked(); err != nil {
		return err
	}

	if err := l.removeIfExists(l.path(l.tier.marker, tieredMarkerSuffix)); err != nil {
		return l.failLocked("remove the tiered storage marker in", err)
	}
	if err := l.syncDir(); err != nil {
		return l.failLocked("sync", err)
	}

	l.start.Store(l.localStart())
	l.truncateEpochsLocked(l.start.Load())
	l.tier = nil
	l.tiered.Store(false) // after the start offset; see belowFirstSegment
	return nil
}

// findTieredMarkerLocked looks for the marker file while the log is being loaded.
func (l *Log) findTieredMarkerLocked(entries []fs.DirEntry) {
	if offset, ok := tieredMarkerIn(entries); ok {
		l.tier = &tierState{marker: offset}
		l.tiered.Store(true)
	}
}

// tieredMarkerIn returns the offset in the name of the marker file, if the listing has one.
func tieredMarkerIn(entries []fs.DirEntry) (offset int64, ok bool) {
	for _, e := range entries {
		if offset, suffix, _ := parseOffsetName(e.Name()); suffix == tieredMarkerSuffix {
			return offset, true
		}
	}
	return 0, false
}

// applyTierHintLocked completes a call to AttachRemote or DetachRemote that preceded the load.
func (l *Log) applyTierHintLocked() error {
	switch {
	case l.tierHint == hintAttached && l.tier == nil:
		return l.markTieredLocked()
	case l.tierHint == hintDetached && l.tier != nil:
		return l.unmarkTieredLocked()
	}
	return nil
}

// savedStartLocked returns the persisted log start offset while the log is being loaded.
func (l *Log) savedStartLocked() int64 {
	if l.tier != nil {
		return max(l.opts.logStart, l.manifest.start, l.tier.marker)
	}
	return max(l.opts.logStart, l.manifest.start)
}

// keepsSegments reports whether retention and compaction are disabled because the log is or will be tiered.
func (l *Log) keepsSegments(cfg *Config) bool { return cfg.Remote || l.tiered.Load() }

// belowFirstSegment returns the error for a read at an offset that precedes all segments.
func (l *Log) belowFirstSegment(offset int64) error {
	if l.tiered.Load() && offset >= l.start.Load() {
		return ErrNotLocal
	}
	return ErrOffsetOutOfRange
}

// SegmentInfo describes a local segment.
type SegmentInfo struct {
	Base, End int64 // the segment holds the offsets [Base, End)
	Bytes     int64
	// MaxTimestampMs is the largest record timestamp or, if no record has one, the modification time of the file.
	MaxTimestampMs int64
}

// Segments returns the local segments, oldest first. The last one is active. The first may start below the log start
// offset.
func (l *Log) Segments() ([]SegmentInfo, error) {
	l.layoutMu.RLock()
	defer l.layoutMu.RUnlock()
	if err := l.Load(); err != nil {
		return nil, err
	}

	end, active, activeSize := l.tail()
	list := l.segmentList()
	out := make([]SegmentInfo, 0, len(list))
	for i, seg := range list {
		info := SegmentInfo{Base: seg.base, End: end, Bytes: activeSize}
		if seg != active && i+1 < len(list) {
			info.End, info.Bytes = list[i+1].base, seg.size.Load()
		}

		var err error
		if info.MaxTimestampMs, _, err = l.largestTimestamp(seg); err != nil {
			return nil, err
		}
		out = append(out, info)
		if seg == active {
			break // any later segment was created during this call
		}
	}
	return out, nil
}

// Roll closes the active segment unless it is empty.
func (l *Log) Roll() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.checkWritableLocked(); err != nil || len(l.segmentList()) == 0 {
		return err
	}
	return l.rollLocked(l.next)
}

// Evict deletes the closed segments that end at or below both the given offset and the remote end offset, and returns
// their total size. The log start offset does not change. It evicts nothing while NeedsRemoteState is true. Appends
// continue while it waits for the disk.
func (l *Log) Evict(below int64) (bytes int64, err error) {
	if list := l.segmentList(); len(list) < 2 || list[1].base > below {
		return 0, nil
	}
	// Only synced segments are evicted. Syncing before evictOldest takes layoutMu keeps read_committed fetches running
	// meanwhile.
	if l.recoveryPoint.Load() < below {
		if err := l.Sync(); err != nil {
			return 0, err
		}
	}

	for {
		seg, err := l.evictOldest(below)
		if seg == nil || err != nil {
			return bytes, err
		}
		bytes += seg.size.Load()
	}
}

// evictOldest evicts the first segment and returns it, or nil if it must be kept. It first makes everything durable that
// could no longer be rebuilt afterwards: the leader epochs, the producer state at the end of the segment, and the marker.
func (l *Log) evictOldest(below int64) (*segment, error) {
	l.layoutMu.Lock()
	defer l.layoutMu.Unlock()

	if ok, err := l.prepareEviction(below); !ok || err != nil {
		return nil, err
	}

	list := l.segmentList()
	if err := l.persistProducersAt(list[1].base); err != nil {
		return nil, err
	}
	if err := l.keepEvictedBatches(list[0], list[1]); err != nil {
		return nil, err
	}
	if err := l.syncDir(); err != nil {
		return nil, l.fail("sync", err)
	}

	l.mu.Lock()
	ok, err := l.evictableLocked(below) // the log may have been detached in the meantime
	if ok {
		// The list is read again, because a roll may have extended it while mu was not held.
		rest := slices.Clone(l.segmentList()[1:])
		l.segments.Store(&rest)
	}
	l.mu.Unlock()
	if !ok {
		return nil, err
	}

	// The segment has left the list, so a read that misses its file is retried and gets ErrNotLocal. The rename syncs the
	// directory, so it runs without mu.
	if err = l.saveManifest(true); err == nil {
		err = l.renameDeleted(list[0])
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		return nil, l.failLocked("evict segment in", err)
	}
	l.snapshots = slices.DeleteFunc(l.snapshots, func(offset int64) bool { return offset == list[0].base })
	l.scheduleRemovalLocked(list[0], l.env.Now())
	return list[0], nil
}

// evictableLocked reports whether the first segment may be evicted.
func (l *Log) evictableLocked(below int64) (bool, error) {
	if err := l.checkWritableLocked(); err != nil || l.tier == nil || l.needsRemoteStateLocked() {
		return false, err
	}

	if len(l.expired) > 0 {
		return false, nil // older files must go first, or a crash would leave a hole
	}
	list := l.segmentList()
	if len(list) < 2 || list[1].base > min(below, l.tier.remoteEnd, l.recoveryPoint.Load()) {
		return false, nil
	}
	return !l.blockedByPinLocked(), nil // last, because it marks the pins as blocking
}

// prepareEviction reports whether the first segment may be evicted and, if so, saves any leader epochs that exist only in
// memory. That is rare, because Sync saves them with their first records.
func (l *Log) prepareEviction(below int64) (bool, error) {
	// A running Sync has already marked the epochs as saved, but may not have written them yet.
	l.acquireSync()
	defer l.releaseSync()
	l.mu.Lock()
	defer l.mu.Unlock()

	if ok, err := l.evictableLocked(below); !ok {
		return false, err
	}
	if err := l.loadEpochsLocked(); err != nil {
		return false, err
	}
	return true, l.saveEpochsLocked(l.epochsToWriteLocked())
}

// persistProducersAt syncs the producer snapshot at a segment boundary. The caller holds layoutMu, and must sync the
// directory.
func (l *Log) persistProducersAt(offset int64) error {
	state, from, err := l.producersBefore(offset)
	if err != nil {
		return err
	}

	if from == offset {
		return l.fail("sync snapshot in", l.resyncFile(l.path(offset, snapshotSuffix)))
	}

	// The snapshot of the roll was lost in a power failure.
	replayer := replay{l: l, state: state, from: from}
	list := l.segmentList()
	for i := max(segmentFor(list, from), 0); list[i].base < offset; i++ {
		if err := replayer.replaySegment(list[i], 0); err != nil {
			return err
		}
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	return l.saveSnapshotLocked(offset, state)
}

// fail is like failLocked for a caller that does not hold mu. It ignores a nil error.
func (l *Log) fail(op string, err error) error {
	if err == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.failLocked(op, err)
}

// AbortedAfter returns the aborted transactions that start below to and whose markers are at or above remoteEnd. They
// complete those that the remote log has for a read that ends at to. It returns ErrNotLocal if segments above remoteEnd
// have been evicted.
func (l *Log) AbortedAfter(remoteEnd, to int64) ([]AbortedTxn, error) {
	// An eviction between the check and the collection would silently omit aborted transactions.
	l.layoutMu.RLock()
	defer l.layoutMu.RUnlock()

	if err := l.Load(); err != nil {
		return nil, err
	}
	if list := l.segmentList(); len(list) > 0 && list[0].base > remoteEnd {
		return nil, fmt.Errorf("aborted transactions from offset %d: %w", remoteEnd, ErrNotLocal)
	}
	return l.collectAborted(remoteEnd, to)
}
