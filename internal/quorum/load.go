package quorum

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/vfs"
)

// loaded is what was found on disk.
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
	o     *Options
	d     *disk
	found bool             // a hard state exists
	snaps []snapshotHeader // usable ones, oldest first, at most keptSnapshots
	// recorded is the newest configuration change in the log.
	recorded confChange
}

// openDisk opens the metadata directory and repairs what a crash may leave behind. It refuses
// anything else, because then something may be lost that this node has promised to keep.
func openDisk(o *Options) (*disk, *loaded, error) {
	d, st, err := tryDisk(o)
	if !o.Disposable || !errors.Is(err, ErrLostEntries) {
		return d, st, err
	}
	o.Logger.Warn("this copy of the metadata log cannot be used and is fetched anew", "err", err)
	if err := discard(o.FS, o.Dir, 0); err != nil {
		return nil, nil, err
	}
	return tryDisk(o)
}

func tryDisk(o *Options) (*disk, *loaded, error) {
	watch := vfs.NewWatch(o.FS)
	l := &loader{o: o, d: &disk{fs: watch, watch: watch, dir: o.Dir}}
	st, err := l.load()
	if err != nil && l.d.log != nil {
		return nil, nil, errors.Join(err, l.d.log.Close(false))
	}
	return l.d, st, err
}

func (l *loader) load() (*loaded, error) {
	var err error
	if l.d.unsynced, err = vfs.MakeDir(l.o.FS, l.o.Dir); err != nil {
		return nil, err
	}
	if err := FinishDiscard(l.o.FS, l.o.Dir); err != nil {
		return nil, err
	}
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
	h, found, err := loadHardState(l.o.FS, l.o.Dir)
	switch {
	case err != nil:
		return err
	case !found && l.ofApacheKafka():
		return fmt.Errorf("%s: %w", l.o.Dir, ErrApacheKafka)
	case !found:
		h.RaftID, h.DirectoryID = l.o.RaftID, l.o.DirectoryID
	case h.Lost && l.o.Source == nil && l.o.Peers == nil: // an observer has promised nothing
		return ErrLostEntries
	case h.RaftID != l.o.RaftID || h.DirectoryID != l.o.DirectoryID:
		return fmt.Errorf(
			"%w: %s belongs to controller %s with the metadata directory %v, and this node is controller %d with the metadata directory %v: "+
				"the metadata directory was copied or its meta.properties changed",
			ErrOtherOwner, filepath.Join(l.o.Dir, hardStateName), nameOf(h.RaftID), h.DirectoryID, l.o.NodeID, l.o.DirectoryID)
	}
	l.found = found
	l.d.saved, l.d.hard = h, h
	return nil
}

// ErrOtherOwner means that the metadata log was written by another node, or under another directory id.
var ErrOtherOwner = errors.New("the metadata log is not this node's")

// ErrApacheKafka means that a node of Apache Kafka wrote the metadata directory.
var ErrApacheKafka = errors.New("this is the data of an Apache Kafka node, which cannot be taken over: " +
	"start with empty log.dirs, and copy the topics with MirrorMaker")

// ofApacheKafka reports whether Kafka's own file with the vote exists.
func (l *loader) ofApacheKafka() bool {
	_, err := l.o.FS.Stat(filepath.Join(l.o.Dir, "quorum-state"))
	return err == nil
}

// loadSnapshots finds the newest snapshots. The newest one is verified completely. If it is
// damaged, the previous one is used, from which the log still continues.
func (l *loader) loadSnapshots() error {
	ids, err := listSnapshots(l.o.FS, l.o.Dir)
	if err != nil {
		return err
	}
	for i := len(ids) - 1; i >= 0; i-- {
		if len(l.snaps) == keptSnapshots {
			if err := l.o.FS.Remove(filepath.Join(l.o.Dir, ids[i].String())); err != nil {
				return err
			}
			continue
		}
		h, err := l.checkSnapshot(ids[i], len(l.snaps) == 0)
		switch {
		case errors.Is(err, errSnapshot):
			l.o.Logger.Error("a metadata snapshot is damaged and is left out", "err", err)
		case err != nil:
			return err
		default:
			l.snaps = append([]snapshotHeader{h}, l.snaps...)
		}
	}
	return nil
}

func (l *loader) checkSnapshot(id SnapshotID, whole bool) (snapshotHeader, error) {
	if whole {
		return walkSnapshot(l.o.FS, l.o.Dir, id, "", nil)
	}
	r, err := openSnapshot(l.o.FS, filepath.Join(l.o.Dir, id.String()), id)
	if err != nil {
		return snapshotHeader{}, err
	}
	defer r.close()
	return r.header()
}

// openLog opens the log and syncs it: what a dead process left unsynced counts as
// stored from now on.
func (l *loader) openLog() error {
	start := commitlog.Unknown
	if len(l.snaps) == keptSnapshots {
		start = l.snaps[0].ID.EndOffset // the log below it is deleted
	}
	log, err := commitlog.Open(l.o.Dir, commitlog.Options{
		Env: &commitlog.Env{
			FS:  l.d.fs,
			Now: func() int64 { return shard.WallMs(l.o.Clock) },
			FDs: commitlog.NewFDCache(maxOpenFiles),
		},
		Config:         l.o.logConfig(),
		RecoveryPoint:  l.d.saved.SyncedOffset,
		LogStartOffset: start,
	})
	if errors.Is(err, commitlog.ErrCorrupt) {
		return fmt.Errorf("%w: %w", ErrLostEntries, err)
	}
	if err != nil {
		return err
	}
	l.d.log = log
	if !l.found && (log.EndOffset() > 0 || len(l.snaps) > 0) {
		return fmt.Errorf("%s is missing beside a metadata log that ends at offset %d: this node's votes are forgotten; %w",
			filepath.Join(l.o.Dir, hardStateName), log.EndOffset(), ErrLostEntries)
	}
	return log.Sync()
}

// maxOpenFiles is enough for one log; snapshots are only opened briefly.
const maxOpenFiles = 16

// loadTable rebuilds the table of entries from the batches since the oldest position that the
// log reaches.
func (l *loader) loadTable() (*entryTable, error) {
	if t, err := l.finishRestart(); t != nil || err != nil {
		return t, err
	}
	log := l.d.log
	for _, from := range l.anchors() {
		if log.StartOffset() > from.endOffset || log.EndOffset() < from.endOffset {
			continue
		}
		t, err := l.buildTable(from)
		if err != nil {
			return nil, err
		}
		return t, l.compare(t)
	}
	return nil, fmt.Errorf("%w: the log holds the offsets %d to %d, which no snapshot connects with the beginning",
		ErrLostEntries, log.StartOffset(), log.EndOffset())
}

// finishRestart completes a restart of the log at a snapshot that a crash interrupted. If the
// snapshot has no final name yet, nothing else was changed.
func (l *loader) finishRestart() (*entryTable, error) {
	offset, n := l.d.hard.RestartOffset, len(l.snaps)
	switch {
	case offset == 0:
		return nil, nil
	case n == 0 || l.snaps[n-1].ID.EndOffset != offset:
		// Cleared at once: a later snapshot at the same offset is another matter.
		l.d.hard.RestartOffset = 0
		return nil, l.d.saveHard()
	}
	l.snaps = l.snaps[n-1:]
	l.o.Logger.Info("the metadata log begins again at a fetched snapshot", "snapshot", l.snaps[0].ID.String())
	return newEntryTable(l.snaps[0].position()), l.d.beginAt(offset)
}

// anchors returns the positions at which the table could start, best first.
func (l *loader) anchors() []position {
	var out []position
	if l.d.log.StartOffset() == 0 && len(l.snaps) < keptSnapshots {
		out = append(out, position{})
	}
	for i := range l.snaps {
		out = append(out, l.snaps[i].position())
	}
	return out
}

// compare checks that each snapshot corresponds to a position in the log.
func (l *loader) compare(t *entryTable) error {
	for i := range l.snaps {
		want := l.snaps[i].position()
		if want.endOffset < t.anchor.endOffset {
			continue
		}
		if p, ok := t.find(want.endOffset); !ok || p != want {
			return fmt.Errorf("%w: snapshot %v stands for entry %d, and the log has entry %d of epoch %d there",
				ErrLostEntries, l.snaps[i].ID, want.index, p.index, p.term)
		}
	}
	return nil
}

// result checks what was found against the hard state.
func (l *loader) result(t *entryTable) (*loaded, error) {
	h := l.d.saved
	last := t.at(t.lastIndex())
	if last.term > h.Term {
		return nil, fmt.Errorf("%w: the log is in epoch %d, %s in epoch %d", ErrLostEntries, last.term, hardStateName, h.Term)
	}
	if end := l.d.log.EndOffset(); end < h.SyncedOffset {
		return nil, fmt.Errorf("%w: the log ends at offset %d and was on disk up to %d", ErrLostEntries, end, h.SyncedOffset)
	}
	st := &loaded{table: t, snapshots: l.snaps}
	if n := len(l.snaps); n > 0 {
		newest := l.snaps[n-1]
		st.applied, st.recorded = newest.Index, confChange{members: newest.Members, mode: newest.Mode}
	}
	if l.recorded.members != nil { // the log has been read at least from the second-newest snapshot on
		st.recorded = l.recorded
	}
	h.Commit = max(h.Commit, st.applied)
	if l.o.Source == nil { // an observer continues from it: see MemberSince
		h.Commit = min(h.Commit, t.lastIndex())
	}
	st.hard = h
	l.d.commit = h.Commit
	return st, nil
}
