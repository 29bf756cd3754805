package quorum

import (
	"errors"
	"math"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// discarding is the RestartOffset in the hard state while the whole log is being deleted.
const discarding = math.MaxInt64

// Discard deletes the metadata log of a closed controller that was removed from the quorum. The hard state is
// preserved: if the controller is added again with the same directory, raft treats it as the same member, which must
// not vote twice in a term. See MemberSince.
func (q *Quorum) Discard() error {
	q.mu.Lock()
	applied := q.applied
	q.mu.Unlock()
	return discard(q.opts.FS, q.opts.Dir, applied)
}

// MemberSince reports whether this observer is a member of the quorum both now and at endOffset. The offset is needed
// because a removed controller also replays the entries of its former membership.
func (q *Quorum) MemberSince(endOffset int64) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.members.find(q.opts.RaftID) == nil {
		return false
	}

	// The hard state keeps the commit index across a Discard, so positions before it may belong to the former membership.
	pos, ok := q.table.find(endOffset)
	if !ok || pos.index < max(q.hard.Commit, q.confHistory[0].index) || pos.index > q.applied {
		return false
	}
	return q.confAtLocked(pos.index).members.find(q.opts.RaftID) != nil
}

// discard deletes a closed log. applied is the highest index known to be committed.
func discard(fsys vfs.FS, dir string, applied uint64) error {
	hard, found, err := loadHardState(fsys, dir)
	if err != nil {
		return err
	}
	if !found {
		return fsys.RemoveAll(dir)
	}

	hard.Commit = max(hard.Commit, applied)
	hard.SyncedOffset = 0
	hard.RestartOffset = discarding
	hard.Bindings = nil // the bound directories may have been replaced by the time this controller is added again
	// A controller catches up as an observer before it is added again, so it does not need to rejoin.
	hard.Lost, hard.Replicated = false, 0

	// The intent is saved before any file is deleted, so that a restart finishes the deletion instead of reporting lost
	// entries.
	if err := hard.save(fsys, dir); err != nil {
		return err
	}
	return hard.finishDiscard(fsys, dir)
}

// FinishDiscard completes a Discard that a crash interrupted. Until then the directory may
// contain any part of the deleted log.
func FinishDiscard(fsys vfs.FS, dir string) error {
	h, found, err := loadHardState(fsys, dir)
	if err != nil || !found || h.RestartOffset != discarding {
		return err
	}
	return h.finishDiscard(fsys, dir)
}

// finishDiscard deletes all files except the hard state. The hard state of an initial voter is deleted too, because the
// controller gets a new JoinedRaftID if it is added again.
func (h *hardState) finishDiscard(fsys vfs.FS, dir string) error {
	entries, err := fsys.ReadDir(dir)
	if err != nil {
		return err
	}

	for _, e := range entries {
		if e.Name() == hardStateName {
			continue
		}
		if err := fsys.RemoveAll(filepath.Join(dir, e.Name())); err != nil {
			return err
		}
	}

	// The deletions must be durable before the record of the intent is removed.
	if err := errors.Join(fsys.SyncDir(dir), removeFlushMark(fsys, dir)); err != nil {
		return err
	}

	if h.RaftID != JoinedRaftID(h.DirectoryID) {
		return errors.Join(fsys.Remove(filepath.Join(dir, hardStateName)), fsys.SyncDir(dir))
	}
	h.RestartOffset = 0
	return h.save(fsys, dir)
}

// advanceTerm raises the term and clears the vote. It does nothing if term is not higher than the current term.
func (h *hardState) advanceTerm(term uint64) {
	if term > h.Term {
		h.Term, h.Vote = term, 0
	}
}
