package quorum

import (
	"errors"
	"fmt"
	"maps"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"go.etcd.io/raft/v3/raftpb"
)

// disk writes the metadata log and the hard state. After openDisk returns, it belongs to the append loop, or to an observer's
// fetch loop. While that loop runs, other goroutines only read the log, poll watch and call deleteBefore.
type disk struct {
	fs    vfs.FS // the same object as watch
	watch *vfs.Watch
	dir   string
	// unsynced lists the newly created parent directories of dir that are not synced yet. They are synced with the hard
	// state, which is always the first file written.
	unsynced []string
	log      *commitlog.Log
	saved    hardState // current content of the file
	hard     hardState // content to write at the next sync
	mark     flushMark
	markFile vfs.File // nil until the mark is first written
	// commit is raft's commit index. It is copied to the hard state only after the entries up to it are synced, because
	// until then the disk may hold conflicting entries at those indexes.
	commit uint64
	dirty  bool // the log has been written since the last sync
	// confWritten is set if a configuration change was written since the last sync.
	confWritten bool
	// syncedBytes is the size of an observer's log when appendFetched last synced it.
	syncedBytes int64
	buf         []byte // reused between appends
}

// execute performs one task without syncing the log.
func (d *disk) execute(task appendWork) error {
	switch {
	case task.update != nil:
		task.update(&d.hard)
		return nil
	case task.probe:
		// Unlike sync, saveHard writes even if nothing has changed.
		return d.saveHard()
	case task.bind != nil:
		// The map is shared with d.saved, where a change would go unnoticed by differs, and at first with Quorum.hard.
		d.hard.Bindings = maps.Clone(d.hard.Bindings)
		d.hard.Bindings[task.bind.raftID] = task.bind.dir
		return nil
	}

	msg := task.msg
	if msg.Term != nil { // raft's hard state has changed
		d.hard.Term, d.hard.Vote, d.commit = msg.GetTerm(), msg.GetVote(), msg.GetCommit()
	}

	if task.restore != nil {
		if err := d.restart(task.restore.ID); err != nil {
			return err
		}
	}
	return d.append(msg.GetEntries(), task.base)
}

// append writes entries at offset base, after truncating any conflicting suffix.
func (d *disk) append(entries []*raftpb.Entry, base int64) error {
	if len(entries) == 0 {
		return nil
	}

	// The term must be durable before any entry of that term, so save it first.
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
		d.confWritten = d.confWritten || e.GetType() == raftpb.EntryConfChangeV2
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

// maxKeptBuffer is the capacity of the largest buffer that is reused between appends.
const maxKeptBuffer = 256 << 10

// truncate removes a suffix that conflicts with the leader's log. It first lowers the flush mark and SyncedOffset, so that a
// crash does not make the truncation look like data loss.
func (d *disk) truncate(offset int64) error {
	if err := d.lowerMark(offset); err != nil {
		return err
	}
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
	// Usually it is enough to advance the flush mark, which is cheaper than replacing the hard state.
	synced := d.log.RecoveryPoint()
	if !d.confWritten && synced-d.saved.SyncedOffset < maxSyncedOffsetLag {
		if synced <= flushedOffset(&d.saved, d.mark) {
			return nil
		}
		return d.saveMark(synced)
	}

	// After a configuration change is stored, persist the commit index that covers the previous change. Otherwise,
	// after a crash, the node could start an election with a configuration that is two changes old, whose majority need
	// not overlap with that of the latest one.
	d.confWritten = false
	return d.saveHard()
}

// maxSyncedOffsetLag is the number of records by which SyncedOffset may trail the synced log. Only the flush mark covers
// those records.
const maxSyncedOffsetLag = 1000

// saveHard writes the hard state, with the offset up to which the log is synced.
func (d *disk) saveHard() error {
	return d.saveHardAt(min(d.log.RecoveryPoint(), d.log.EndOffset()))
}

// saveHardAt writes the hard state with the given SyncedOffset.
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

// differs reports whether any field that must be durable differs from saved.
func (h *hardState) differs(saved *hardState) bool {
	return h.Term != saved.Term || h.Vote != saved.Vote || h.Lost != saved.Lost || h.Replicated != saved.Replicated ||
		!maps.Equal(h.Bindings, saved.Bindings)
}

// restart resets the log to start at the end of a verified snapshot, which is still in its .part file. It first writes
// the hard state with a SyncedOffset of 0: segments are deleted one at a time, and a crash in between must not look
// like data loss at the next start.
func (d *disk) restart(id SnapshotID) error {
	d.hard.RestartOffset = id.EndOffset
	if err := d.saveHardAt(0); err != nil {
		return err
	}

	// The rename commits the installation: after a crash, finishRestart abandons it before this point and completes it
	// afterwards. The old log must stay intact until then.
	if err := publishPart(d.fs, d.dir, id); err != nil {
		return err
	}
	return d.beginAt(id.EndOffset)
}

// beginAt truncates the log fully, makes it start at offset, and marks the restart as complete.
func (d *disk) beginAt(offset int64) error {
	if err := d.lowerMark(0); err != nil {
		return err
	}
	if err := d.log.TruncateFullyAndStartAt(offset); err != nil {
		return err
	}

	if err := d.log.Sync(); err != nil {
		return err
	}

	// The marker is cleared only after the sync, so that a crash at any earlier point repeats the truncation.
	d.hard.RestartOffset = 0
	return d.saveHard()
}

// close closes the log. If clean is set, it first syncs the log and saves the hard state.
func (d *disk) close(clean bool) error {
	var err error
	if clean {
		if err = d.sync(); err == nil {
			err = d.saveHard()
		}
	}

	if closeErr := d.log.Close(clean && err == nil); err == nil {
		err = closeErr
	}
	if d.markFile != nil {
		err = errors.Join(err, d.markFile.Close())
	}
	return err
}
