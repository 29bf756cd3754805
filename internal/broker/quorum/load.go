package quorum

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// loaded is the state recovered from disk.
type loaded struct {
	table     *entryTable
	hard      hardState
	snapshots []snapshotHeader // oldest first
	applied   uint64           // index of the newest snapshot, or 0
	// recorded is the newest configuration on disk, committed or not. Its members are nil if there is none.
	recorded confChange
}

// loader opens the metadata directory.
type loader struct {
	opts  *Options
	disk  *disk
	found bool             // a hard state exists
	snaps []snapshotHeader // usable snapshots, oldest first, at most keptSnapshots
	// recorded is the newest configuration change in the log.
	recorded confChange
}

// openDisk opens the metadata directory and repairs the inconsistencies that a crash can cause. Any other inconsistency
// is an error, because acknowledged entries or votes may have been lost.
func openDisk(opts *Options) (*disk, *loaded, error) {
	d, state, err := tryDisk(opts)
	if !opts.Disposable || !errors.Is(err, ErrLostEntries) {
		return d, state, err
	}

	opts.Logger.Warn("The local copy of the metadata log is unusable; fetching it again", "err", err)
	if err := discard(opts.FS, opts.Dir, 0); err != nil {
		return nil, nil, err
	}
	return tryDisk(opts)
}

// tryDisk is openDisk without the fallback of discarding an unusable log.
func tryDisk(opts *Options) (*disk, *loaded, error) {
	watch := vfs.NewWatch(opts.FS)
	l := &loader{opts: opts, disk: &disk{fs: watch, watch: watch, dir: opts.Dir}}
	state, err := l.load()
	if err != nil && l.disk.log != nil {
		return nil, nil, errors.Join(err, l.disk.log.Close(false))
	}
	return l.disk, state, err
}

func (l *loader) load() (*loaded, error) {
	var err error
	if l.disk.unsynced, err = vfs.MakeDir(l.opts.FS, l.opts.Dir); err != nil {
		return nil, err
	}
	if err := FinishDiscard(l.opts.FS, l.opts.Dir); err != nil {
		return nil, err
	}

	// The log is opened after the hard state and the snapshots, which supply its recovery point and its start offset.
	if err := l.loadHard(); err != nil {
		return nil, err
	}
	if err := l.loadSnapshots(); err != nil {
		return nil, err
	}
	if err := l.openLog(); err != nil {
		return nil, err
	}

	table, err := l.loadTable()
	if err != nil {
		return nil, err
	}
	return l.result(table)
}

// loadHard reads the hard state and checks that it belongs to this node.
func (l *loader) loadHard() error {
	hard, found, err := loadHardState(l.opts.FS, l.opts.Dir)
	switch {
	case err != nil:
		return err
	case !found && l.isApacheKafkaDir():
		return fmt.Errorf("%s: %w", l.opts.Dir, ErrApacheKafka)
	case !found:
		hard.RaftID, hard.DirectoryID = l.opts.RaftID, l.opts.DirectoryID
	case hard.Lost && l.opts.Source == nil && l.opts.Peers == nil: // an observer has no votes or acknowledged entries to lose
		return ErrLostEntries
	case hard.RaftID != l.opts.RaftID || hard.DirectoryID != l.opts.DirectoryID:
		return fmt.Errorf(
			"%w: %s belongs to controller %s with directory ID %v, but this node is controller %d with directory ID %v: the metadata "+
				"directory was copied or its meta.properties changed",
			ErrOtherOwner, filepath.Join(l.opts.Dir, hardStateName), nameOf(hard.RaftID), hard.DirectoryID, l.opts.NodeID, l.opts.DirectoryID)
	}

	l.found = found
	l.disk.saved, l.disk.hard = hard, hard
	if !found {
		return nil // openLog removes a leftover flush mark
	}

	if l.disk.mark, err = loadFlushMark(l.opts.FS, l.opts.Dir); err != nil {
		return err
	}
	if l.disk.mark.term > hard.Term {
		return fmt.Errorf("%w: %s is outdated, because this node has been in epoch %d",
			ErrLostEntries, filepath.Join(l.opts.Dir, hardStateName), l.disk.mark.term)
	}
	return nil
}

// ErrOtherOwner means that the metadata log was written by another node or with a different directory ID.
var ErrOtherOwner = errors.New("the metadata log belongs to another node")

// ErrApacheKafka means that the metadata directory was written by Apache Kafka.
var ErrApacheKafka = errors.New("the directory contains the data of an Apache Kafka node, which has not been imported")

// isApacheKafkaDir reports whether the directory contains Kafka's quorum-state file.
func (l *loader) isApacheKafkaDir() bool {
	_, err := l.opts.FS.Stat(filepath.Join(l.opts.Dir, KafkaStateName))
	return err == nil
}

// loadSnapshots finds the latest snapshots and fully verifies the newest. If that one is corrupt, it falls back to the
// previous snapshot, for which the log is still retained.
func (l *loader) loadSnapshots() error {
	ids, err := cleanAndListSnapshots(l.opts.FS, l.opts.Dir)
	if err != nil {
		return err
	}
	// The newest snapshots come first, and any that are older than the retained ones are deleted.
	for i := len(ids) - 1; i >= 0; i-- {
		if len(l.snaps) == keptSnapshots {
			if err := l.opts.FS.Remove(filepath.Join(l.opts.Dir, ids[i].String())); err != nil {
				return err
			}
			continue
		}

		header, err := l.checkSnapshot(ids[i], len(l.snaps) == 0)
		switch {
		case errors.Is(err, errSnapshot):
			l.opts.Logger.Error("Skipping a corrupt metadata snapshot", "err", err)
		case err != nil:
			return err
		default:
			l.snaps = append([]snapshotHeader{header}, l.snaps...)
		}
	}
	return nil
}

// checkSnapshot returns the header of a snapshot. It verifies the rest of the file only if whole is set.
func (l *loader) checkSnapshot(id SnapshotID, whole bool) (snapshotHeader, error) {
	if whole {
		return walkSnapshot(l.opts.FS, l.opts.Dir, id, "", nil)
	}
	r, err := openSnapshot(l.opts.FS, filepath.Join(l.opts.Dir, id.String()), id)
	if err != nil {
		return snapshotHeader{}, err
	}
	defer r.close()
	return r.header()
}

// openLog opens the log and syncs it, because entries that a crashed process left unsynced are treated as durable from
// now on.
func (l *loader) openLog() error {
	start := commitlog.Unknown
	if len(l.snaps) == keptSnapshots {
		start = l.snaps[0].ID.EndOffset // the log below the snapshot has been deleted
	}

	log, err := commitlog.Open(l.opts.Dir, commitlog.Options{
		Env: &commitlog.Env{
			FS:  l.disk.fs,
			Now: func() int64 { return sched.WallMs(l.opts.Clock) },
			FDs: commitlog.NewFDCache(maxOpenFiles),
		},
		Config:         l.opts.logConfig(),
		RecoveryPoint:  flushedOffset(&l.disk.saved, l.disk.mark),
		LogStartOffset: start,
	})
	if errors.Is(err, commitlog.ErrCorrupt) {
		return fmt.Errorf("%w: %w", ErrLostEntries, err)
	}
	if err != nil {
		return err
	}

	l.disk.log = log
	if !l.found && (log.EndOffset() > 0 || len(l.snaps) > 0) {
		return fmt.Errorf("%s is missing although the metadata log ends at offset %d, so this node's votes are lost; %w",
			filepath.Join(l.opts.Dir, hardStateName), log.EndOffset(), ErrLostEntries)
	}

	if !l.found { // the operator may have moved a damaged log away
		if err := removeFlushMark(l.opts.FS, l.opts.Dir); err != nil {
			return err
		}
	}

	if r := log.Recovered(); r.TruncatedBytes > 0 {
		l.opts.Logger.Info("Removed an interrupted write from the end of the metadata log",
			"offset", log.EndOffset(), "bytes", r.TruncatedBytes, "reason", r.TruncatedReason)
	}
	return log.Sync()
}

// maxOpenFiles is the size of the file descriptor cache for the metadata log. Snapshots are only opened briefly.
const maxOpenFiles = 16

// loadTable rebuilds the entry table, starting at the oldest snapshot position (or offset 0) that the log still
// contains.
func (l *loader) loadTable() (*entryTable, error) {
	if table, err := l.finishRestart(); table != nil || err != nil {
		return table, err
	}

	log := l.disk.log
	for _, from := range l.anchors() {
		if log.StartOffset() > from.endOffset || log.EndOffset() < from.endOffset {
			continue
		}
		table, err := l.buildTable(from)
		if err != nil {
			return nil, err
		}
		return table, l.checkSnapshotPositions(table)
	}

	return nil, fmt.Errorf("%w: the log contains offsets %d to %d, but no snapshot covers the earlier offsets",
		ErrLostEntries, log.StartOffset(), log.EndOffset())
}

// finishRestart completes a snapshot installation that a crash interrupted. If the snapshot has not been renamed yet,
// the log is unchanged and the installation is abandoned. The table is nil unless an installation was completed.
func (l *loader) finishRestart() (*entryTable, error) {
	offset, n := l.disk.hard.RestartOffset, len(l.snaps)
	switch {
	case offset == 0:
		return nil, nil
	case n == 0 || l.snaps[n-1].ID.EndOffset != offset:
		// Clear the marker now, so that it cannot match a later snapshot at the same offset.
		l.disk.hard.RestartOffset = 0
		return nil, l.disk.saveHard()
	}

	l.snaps = l.snaps[n-1:]
	l.opts.Logger.Info("Restarting the metadata log from a fetched snapshot", "snapshot", l.snaps[0].ID.String())
	return newEntryTable(l.snaps[0].position()), l.disk.beginAt(offset)
}

// anchors returns the candidate start positions for the table, in order of preference.
func (l *loader) anchors() []position {
	var out []position
	if l.disk.log.StartOffset() == 0 && len(l.snaps) < keptSnapshots {
		out = append(out, position{})
	}
	for i := range l.snaps {
		out = append(out, l.snaps[i].position())
	}
	return out
}

// checkSnapshotPositions checks that each snapshot corresponds to a position in the log.
func (l *loader) checkSnapshotPositions(table *entryTable) error {
	for i := range l.snaps {
		want := l.snaps[i].position()
		if want.endOffset < table.anchor.endOffset {
			continue
		}
		if got, ok := table.find(want.endOffset); !ok || got != want {
			return fmt.Errorf("%w: snapshot %v ends at entry %d, but the log has entry %d of epoch %d at that offset",
				ErrLostEntries, l.snaps[i].ID, want.index, got.index, got.term)
		}
	}
	return nil
}

// result validates the log against the hard state and returns the loaded state.
func (l *loader) result(table *entryTable) (*loaded, error) {
	hard := l.disk.saved
	last := table.at(table.lastIndex())
	if last.term > hard.Term {
		return nil, fmt.Errorf("%w: the log is in epoch %d, but %s is in epoch %d", ErrLostEntries, last.term, hardStateName, hard.Term)
	}
	if end, flushed := l.disk.log.EndOffset(), flushedOffset(&hard, l.disk.mark); end < flushed {
		return nil, fmt.Errorf("%w: the log ends at offset %d, but was synced up to offset %d", ErrLostEntries, end, flushed)
	}

	state := &loaded{table: table, snapshots: l.snaps}
	if n := len(l.snaps); n > 0 {
		newest := l.snaps[n-1]
		state.applied = newest.Index
		state.recorded = confChange{members: newest.Members, mode: newest.Mode}
	}
	if l.recorded.members != nil { // the log was scanned from the second-newest snapshot or earlier
		state.recorded = l.recorded
	}

	// A snapshot contains only committed entries, and raft panics if the commit index lies beyond the log.
	hard.Commit = max(hard.Commit, state.applied)
	if l.opts.Source == nil { // an observer keeps the higher index; see MemberSince
		hard.Commit = min(hard.Commit, table.lastIndex())
	}

	state.hard = hard
	l.disk.commit = hard.Commit
	return state, nil
}
