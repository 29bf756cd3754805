package quorum

import (
	"fmt"
	"maps"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/vfs"
	"go.etcd.io/raft/v3/raftpb"
)

// disk writes the metadata log and the hard state. After openDisk only the append loop changes
// them.
type disk struct {
	fs    vfs.FS // watch
	watch *vfs.Watch
	dir   string
	// unsynced are the directories above dir that a crash may still forget. Nothing is written before the
	// hard state.
	unsynced []string
	log      *commitlog.Log
	saved    hardState // what the file contains
	hard     hardState // what it will contain after the next sync
	// commit is raft's commit index. It is written to the hard state only when the entries up to
	// it are on disk, because until then other entries may be there.
	commit uint64
	dirty  bool // the log has been written since the last sync
	// conf is set if a change of the controllers was written since the last sync.
	conf bool
	// mirrored is the size of an observer's log at its last sync.
	mirrored int64
	buf      []byte
}

// execute does one task, except for the sync.
func (d *disk) execute(w appendWork) error {
	switch {
	case w.update != nil:
		w.update(&d.hard)
		return nil
	case w.probe:
		return d.saveHard()
	case w.bind != nil:
		d.hard.Bindings = maps.Clone(d.hard.Bindings)
		d.hard.Bindings[w.bind.raftID] = w.bind.dir
		return nil
	}
	m := w.msg
	if m.Term != nil {
		d.hard.Term, d.hard.Vote, d.commit = m.GetTerm(), m.GetVote(), m.GetCommit()
	}
	if w.restore != nil {
		if err := d.restart(w.restore.ID); err != nil {
			return err
		}
	}
	return d.append(m.GetEntries(), w.base)
}

// append writes entries at base, after truncating a tail that they replace.
func (d *disk) append(entries []*raftpb.Entry, base int64) error {
	if len(entries) == 0 {
		return nil
	}
	// The term of an entry on disk must never be forgotten, so it is saved first.
	if d.hard.differs(&d.saved) {
		if err := d.saveHard(); err != nil {
			return err
		}
	}
	end := d.log.EndOffset()
	switch {
	case base > end:
		return fmt.Errorf("BUG: entry %d belongs at offset %d, but the log ends at %d", entries[0].GetIndex(), base, end)
	case base < end:
		if err := d.truncate(base); err != nil {
			return err
		}
	}
	d.buf = d.buf[:0]
	for _, e := range entries {
		var err error
		if d.buf, err = appendStored(d.buf, e, base); err != nil {
			return fmt.Errorf("BUG: %w", err)
		}
		base += int64(mustHeader(e).Count)
		d.conf = d.conf || e.GetType() == raftpb.EntryConfChangeV2
	}
	d.dirty = true
	if _, err := d.log.AppendAsFollower(d.buf); err != nil {
		return err
	}
	if cap(d.buf) > maxKeptBuffer {
		d.buf = nil
	}
	return nil
}

// maxKeptBuffer is the largest buffer that is kept between appends.
const maxKeptBuffer = 256 << 10

// truncate truncates a tail that another leader never had. Before that, the hard state must stop
// claiming that it is on disk.
func (d *disk) truncate(offset int64) error {
	if offset < d.saved.SyncedOffset {
		if err := d.saveHardAt(offset); err != nil {
			return err
		}
	}
	return d.log.TruncateTo(offset)
}

// sync makes everything written so far durable.
func (d *disk) sync() error {
	if d.hard.differs(&d.saved) {
		if err := d.saveHard(); err != nil {
			return err
		}
	}
	if d.dirty {
		if err := d.log.Sync(); err != nil {
			return err
		}
		d.dirty = false
	}
	d.hard.Commit = d.commit
	if !d.conf && d.log.RecoveryPoint()-d.saved.SyncedOffset < unclaimedRecords {
		return nil
	}
	// Whoever stores a change must know, after any crash, that the previous one is committed.
	// Otherwise it could hold an election with a configuration two steps back, whose majority need
	// not overlap with the newest one.
	d.conf = false
	return d.saveHard()
}

// unclaimedRecords is how many synced records the hard state may lag behind. After a crash,
// damage in those cannot be told from a torn write.
const unclaimedRecords = 1000

// saveHard writes the hard state, with the offset up to which the log is synced.
func (d *disk) saveHard() error {
	return d.saveHardAt(min(d.log.RecoveryPoint(), d.log.EndOffset()))
}

// saveHardAt writes the hard state, which claims that everything below the offset
// is on disk.
func (d *disk) saveHardAt(syncedOffset int64) error {
	d.hard.SyncedOffset = syncedOffset
	if err := d.hard.save(d.fs, d.dir); err != nil {
		return err
	}
	for ; len(d.unsynced) > 0; d.unsynced = d.unsynced[1:] {
		if err := d.fs.SyncDir(d.unsynced[0]); err != nil {
			return err
		}
	}
	d.saved = d.hard
	return nil
}

// differs reports whether something has changed that must not be forgotten.
func (h *hardState) differs(saved *hardState) bool {
	return h.Term != saved.Term || h.Vote != saved.Vote || h.Lost != saved.Lost || h.Replicated != saved.Replicated ||
		!maps.Equal(h.Bindings, saved.Bindings)
}

// restart makes the log start at the end of a verified snapshot, which is in its .part file.
// The hard state is written first and stops claiming that the log has anything: segments are
// deleted one by one, and the next start must not mistake the rest after a crash for lost
// data.
func (d *disk) restart(id SnapshotID) error {
	d.hard.RestartOffset = id.EndOffset
	if err := d.saveHardAt(0); err != nil {
		return err
	}
	if err := publishPart(d.fs, d.dir, id); err != nil {
		return err
	}
	return d.beginAt(id.EndOffset)
}

// beginAt empties the log, makes it start at that offset, and ends the restart.
func (d *disk) beginAt(offset int64) error {
	if err := d.log.TruncateFullyAndStartAt(offset); err != nil {
		return err
	}
	if err := d.log.Sync(); err != nil {
		return err
	}
	d.hard.RestartOffset = 0
	return d.saveHard()
}

// close records what was synced and closes the log.
func (d *disk) close(clean bool) error {
	var err error
	if clean {
		if err = d.sync(); err == nil {
			err = d.saveHard()
		}
	}
	if cerr := d.log.Close(clean && err == nil); err == nil {
		err = cerr
	}
	return err
}
