package commitlog

import (
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// RemoteState is the state of a log at an offset, as recorded in its remote log.
type RemoteState struct {
	Offset    int64
	Epochs    []EpochEntry // ascending; entries that start at or above Offset are ignored
	Producers []byte       // a producer snapshot at Offset; empty if there are no producers
}

// ErrRemoteState indicates a RemoteState that is malformed or does not belong to the log.
var ErrRemoteState = errors.New("the state in the remote log does not match the local log")

// decode returns the epochs and producers of s.
func (s *RemoteState) decode(maxProducers int) (epochs epochCache, state *producers, err error) {
	for _, e := range s.Epochs {
		if e.StartOffset < s.Offset {
			epochs.assign(e.Epoch, e.StartOffset)
		}
	}

	if len(s.Producers) == 0 {
		return epochs, newProducers(maxProducers), nil
	}
	if state, err = decodeProducers(s.Producers, maxProducers); err != nil {
		return epochs, nil, fmt.Errorf("%w: %w", ErrRemoteState, err)
	}
	return epochs, state, nil
}

// Restore replaces the contents of the log by an empty tiered log that ends at state.Offset, with the leader epochs and
// producers of state. The records from the log start offset start up to there must be in the remote log. Restore is fenced
// by the leader epoch like Replicate. After a crash, the log is either restored or a prefix of the old one, possibly empty.
//
// If keep is set, segments with records that diverge from the remote log are renamed with the suffix ".lost" instead of
// being deleted, and Restore returns how many there were.
func (l *Log) Restore(epoch int32, start int64, state RemoteState, keep bool) (kept int, err error) {
	return l.restore(epoch, start, state, keep, func() bool { return true })
}

// RestoreIfEmpty is like Restore, but does nothing if the log has any batches or has reached state.Offset.
func (l *Log) RestoreIfEmpty(epoch int32, start int64, state RemoteState) error {
	_, err := l.restore(epoch, start, state, false, func() bool { return l.next < state.Offset && l.Size() == 0 })
	return err
}

// SkipToRemote is like Restore, but does nothing if the log has reached state.Offset. It therefore removes only records that are in
// the remote log, however late it runs.
func (l *Log) SkipToRemote(epoch int32, start int64, state RemoteState) (skipped bool, err error) {
	_, err = l.restore(epoch, start, state, false, func() bool {
		skipped = l.next < state.Offset
		return skipped
	})
	return skipped && err == nil, err
}

// restore implements Restore and its conditional variants. It does nothing unless needed, which is called with mu held, returns true.
func (l *Log) restore(epoch int32, start int64, state RemoteState, keep bool, needed func() bool) (kept int, err error) {
	epochs, restored, err := state.decode(l.env.maxProducers())
	if err != nil {
		return 0, err
	}

	l.layoutMu.Lock()
	defer l.layoutMu.Unlock()
	l.acquireSync() // Sync also writes the epoch checkpoint and the recovery point
	defer l.releaseSync()
	l.mu.Lock()
	defer l.mu.Unlock()

	if err := l.enterEpochLocked(epoch); err != nil {
		return 0, err
	}
	// The caller's own check held no lock, and the log may have been started or appended to since.
	if !needed() {
		return 0, nil
	}

	if l.tier == nil {
		if err := l.markTieredLocked(); err != nil {
			return 0, err
		}
	}

	start = min(start, state.Offset)
	if keep {
		if kept, err = l.keepDivergedLocked(&epochs, state.Offset, start); err != nil {
			return kept, err
		}
	}

	startEpoch, _ := epochs.at(start - 1)
	if err := l.restartLocked(LogStart{Offset: start, Epoch: startEpoch}); err != nil {
		return kept, err
	}
	l.tier.checked, l.tier.needsRemoteState = true, false // the state comes from the remote log, so none is missing

	if start == state.Offset {
		return kept, nil
	}
	epochs.truncateStart(start)
	return kept, l.skipToLocked(state.Offset, epochs.entries, restored)
}

// skipToLocked moves the end of an empty log to offset. The rename of its segment commits the change. Until then,
// recovery discards the new snapshot and epochs, because they are beyond the log end.
func (l *Log) skipToLocked(offset int64, epochs []epochEntry, state *producers) error {
	if err := l.saveEpochsLocked(encodeEpochs(epochs)); err != nil {
		return err
	}
	if err := l.saveSnapshotLocked(offset, state); err != nil {
		return err
	}
	// The topic ID may not be durable yet, because it is normally synced with the first records.
	if err := errors.Join(l.syncPartitionMetadata(), l.syncDir()); err != nil {
		return l.failLocked("sync", err)
	}

	empty := l.segmentList()[0]
	l.closeSegment(empty)
	l.segments.Store(&[]*segment{})
	if err := l.env.FS.Rename(l.path(empty.base, logSuffix), l.path(offset, logSuffix)); err != nil {
		return l.failLocked("rename segment in", err)
	}

	l.next = offset
	l.epochs = epochCache{entries: epochs, loaded: true, onDisk: true}
	l.producers = state
	l.updateTxnStateLocked()
	l.recordPurgedLocked(offset) // nothing is known about purges among the remote records
	// This opens the renamed file, which is empty, and makes it the active segment.
	if _, err := l.createSegmentLocked(offset); err != nil {
		return err
	}

	if err := l.syncDir(); err != nil {
		return l.failLocked("sync", err)
	}
	// The owner may checkpoint this value at any moment. If a crash then undid the rename, the log would end below its
	// recovery point.
	l.recoveryPoint.Store(offset)
	return l.saveManifestLocked()
}

// keepDivergedLocked preserves the segments from the first offset below end whose leader epoch differs from the remote
// one. The caller must then truncate the log fully.
func (l *Log) keepDivergedLocked(remote *epochCache, end, start int64) (kept int, err error) {
	end = min(end, l.next)
	diverged := end
	// Two histories can first differ only where one of them starts an epoch.
	for _, e := range slices.Concat(remote.entries, l.epochs.entries) {
		ours, ok := l.epochs.at(e.start)
		if theirs, known := remote.at(e.start); ok && known && ours != theirs {
			diverged = min(diverged, e.start)
		}
	}
	if diverged == end {
		return 0, nil
	}

	list := l.segmentList()
	// The files are about to disappear, which must not look like the loss of flushed or listed segments.
	if err := l.lowerRecoveryPointLocked(min(start, l.start.Load(), list[0].base)); err != nil {
		return 0, err
	}
	if err := l.saveManifestLocked(); err != nil {
		return 0, err
	}
	l.truncatePinsLocked(-1) // no pinned offset stays valid

	// Go from newest to oldest, so that a crash leaves no gap.
	for _, seg := range slices.Backward(list[max(segmentFor(list, diverged), 0):]) {
		list = list[:len(list)-1]
		l.segments.Store(new(slices.Clone(list)))
		if seg.size.Load() > 0 && !seg.missing() {
			kept++
			l.damage.noteCopy()
			suffix := fmt.Sprintf(".epoch-%d%s", l.fence.Load(), lostSuffix)
			err = l.env.FS.Rename(l.path(seg.base, logSuffix), l.path(seg.base, suffix))
		} else {
			err = l.removeIfExists(l.path(seg.base, logSuffix))
		}

		if err == nil {
			err = l.syncDir()
		}
		if err == nil {
			err = l.removeSegments([]*segment{seg}) // its remaining files
		}
		if err != nil {
			return kept, l.failLocked("preserve the diverged records of", err)
		}
	}
	return kept, nil
}

// NeedsRemoteState reports whether the log has evicted segments and has lost the leader epochs or the producer state
// that were derived from them. RepairState restores both. The first call reads a snapshot file.
func (l *Log) NeedsRemoteState() bool {
	if !l.tiered.Load() || !l.loaded.Load() {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.checkWritableLocked() == nil && l.needsRemoteStateLocked()
}

// needsRemoteStateLocked implements NeedsRemoteState, and caches the result. If the files cannot be read, it returns true.
func (l *Log) needsRemoteStateLocked() bool {
	tier := l.tier
	first := l.localStart()
	if tier == nil {
		return false
	}
	if first <= max(l.start.Load(), tier.remoteStart) { // after a crash, the log start offset may be stale
		tier.checked, tier.needsRemoteState = true, false
	}

	if !tier.checked {
		_, from, err := l.producersBefore(first)
		if err != nil || l.loadEpochsLocked() != nil {
			return true
		}
		_, known := l.epochs.at(first - 1)
		hasSnapshot := from == first
		tier.checked, tier.needsRemoteState = true, !hasSnapshot || !known
	}
	return tier.needsRemoteState
}

// RepairState rebuilds the leader epochs, the producer state and the transaction indexes from the remote state at an
// offset within the local log. Otherwise it returns ErrRemoteState.
func (l *Log) RepairState(state RemoteState) error {
	epochs, restored, err := state.decode(l.env.maxProducers())
	if err != nil {
		return err
	}

	l.layoutMu.Lock()
	defer l.layoutMu.Unlock()
	// A running Sync could overwrite the repaired epoch checkpoint with the contents that it collected earlier.
	l.acquireSync()
	defer l.releaseSync()
	l.mu.Lock()
	defer l.mu.Unlock()

	if err := l.checkWritableLocked(); err != nil || !l.needsRemoteStateLocked() {
		return err
	}
	if err := errors.Join(l.commitLocked(), l.loadEpochsLocked()); err != nil {
		return err
	}

	theirs, _ := epochs.latest()
	ours, known := l.epochs.at(state.Offset - 1)
	diverged := known && ours != theirs
	if diverged || state.Offset < l.localStart() || state.Offset > l.next {
		return fmt.Errorf("%w: it ends at offset %d in leader epoch %d", ErrRemoteState, state.Offset, theirs)
	}

	for _, e := range l.epochs.entries {
		epochs.assign(e.epoch, e.start)
	}
	epochs.truncateStart(l.start.Load())
	l.epochs.entries, l.epochs.dirty = epochs.entries, true

	// Later snapshots may have been derived from incomplete state.
	if err := l.dropSnapshotsLocked(func(off int64) bool { return off > state.Offset }); err != nil {
		return l.failLocked("remove snapshot in", err)
	}
	l.producers, l.unreplicatedTxns = nil, nil // loaded again on demand, from the repaired snapshot
	l.updateTxnStateLocked()
	if err := l.replayFromLocked(state.Offset, restored); err != nil {
		return err
	}

	if err := l.saveEpochsLocked(l.epochsToWriteLocked()); err != nil {
		return err
	}
	if err := l.syncDir(); err != nil {
		return l.failLocked("sync", err)
	}

	l.tier.needsRemoteState = false
	return l.saveManifestLocked()
}

// replayFromLocked replays the batches from offset onto state, the producer state there. It replaces the transaction index
// entries from that offset on, and then writes state as a snapshot. That comes last, because it may be the snapshot whose
// absence makes a restart repeat the repair.
func (l *Log) replayFromLocked(offset int64, state *producers) error {
	// The replay changes state, so the snapshot is written from a copy.
	initial, err := decodeProducers(state.encode(), state.max)
	if err != nil {
		return err
	}

	var aborted []AbortedTxn
	replayer := replay{l: l, state: state, from: offset, completed: func(t completedTxn) {
		if t.aborted {
			aborted = append(aborted, t.indexEntry())
		}
	}}

	list := l.segmentList()
	for _, seg := range list[segmentFor(list, offset):] {
		old, err := l.readTxnIndex(seg)
		if err != nil {
			return err
		}
		aborted = slices.DeleteFunc(slices.Clone(old), func(t AbortedTxn) bool { return t.LastOffset >= offset })
		if err := replayer.replaySegment(seg, 0); err != nil {
			return err
		}
		if err := l.writeTxnIndex(seg, aborted); err != nil {
			return err
		}
	}

	return l.saveSnapshotLocked(offset, initial)
}

// saveEpochsLocked replaces the leader epoch checkpoint with b, unless b is nil. The caller must have called acquireSync,
// and must sync the directory.
func (l *Log) saveEpochsLocked(b []byte) error {
	if b == nil {
		return nil
	}
	if err := vfs.ReplaceFile(l.env.FS, l.join(epochCheckpointName), b); err != nil {
		return l.failLocked("write epoch checkpoint in", err)
	}
	return nil
}

// saveSnapshotLocked writes and syncs a producer snapshot. The caller must sync the directory.
func (l *Log) saveSnapshotLocked(offset int64, state *producers) error {
	file, err := l.env.FS.Open(l.path(offset, snapshotSuffix), os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o644)
	if err != nil {
		return l.failLocked("create snapshot in", err)
	}

	b := state.encode()
	l.recordSnapshot(offset, b)
	if _, err = file.WriteAt(b, 0); err == nil {
		err = file.Sync()
	}
	if err = errors.Join(err, file.Close()); err != nil {
		return l.failLocked("write snapshot in", err)
	}

	if i, found := slices.BinarySearch(l.snapshots, offset); !found {
		l.snapshots = slices.Insert(l.snapshots, i, offset)
	}
	return nil
}
