package quorum

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/model/batch"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// storage implements raft.Storage. Its methods are only called by raft, so the quorum's mutex is held.
//
// The table includes entries that are not on disk yet. This is safe because raft only requests entries that were
// reported as stored, and entries that are not on disk are always cached.
type storage Quorum

var _ raft.Storage = (*storage)(nil)

// InitialState implements raft.Storage.
func (s *storage) InitialState() (*raftpb.HardState, *raftpb.ConfState, error) {
	hs := &raftpb.HardState{Term: new(s.hard.Term), Vote: new(s.hard.Vote), Commit: new(s.hard.Commit)}
	return hs, s.members.confState(), nil
}

// FirstIndex implements raft.Storage.
func (s *storage) FirstIndex() (uint64, error) { return s.table.firstIndex(), nil }

// LastIndex implements raft.Storage.
func (s *storage) LastIndex() (uint64, error) { return s.table.lastIndex(), nil }

// Term implements raft.Storage.
func (s *storage) Term(index uint64) (uint64, error) {
	term, ok := s.table.term(index)
	switch {
	case ok:
		return term, nil
	case index < s.table.anchor.index:
		return 0, raft.ErrCompacted
	}
	return 0, raft.ErrUnavailable
}

// Entries implements raft.Storage. Recent entries are cached. Older ones are read from the
// log, for a follower that is far behind or after a restart.
func (s *storage) Entries(lo, hi, maxSize uint64) ([]*raftpb.Entry, error) {
	switch {
	case lo < s.table.firstIndex():
		return nil, raft.ErrCompacted
	case hi > s.table.lastIndex()+1:
		return nil, raft.ErrUnavailable
	}

	hi = s.fit(lo, hi, maxSize)
	out := make([]*raftpb.Entry, 0, hi-lo)
	for i := lo; i < hi; i = lo + uint64(len(out)) {
		if e := s.table.cachedEntry(i); e != nil {
			out = append(out, e)
			continue
		}

		// The cache is a suffix of the log, so the read stops where it begins.
		end := min(hi, max(s.table.cacheFirst, i+1))
		var err error
		if out, err = s.readEntries(out, i, end); err != nil {
			if !errors.Is(err, raft.ErrCompacted) {
				err = fmt.Errorf("%w: %w", ErrLostEntries, err) // raft panics with it, and drive stops the quorum
			}
			return nil, err
		}
	}
	return out, nil
}

// fit lowers hi so that the entries do not exceed maxSize, except for the first.
func (s *storage) fit(lo, hi, maxSize uint64) uint64 {
	var size uint64
	for i := lo; i < hi; i++ {
		size += uint64(s.table.bytes(i, i))
		if size > maxSize && i > lo {
			return i
		}
	}
	return hi
}

// readEntries performs one read of the log and appends the entries it returns, at least one, from the range [first,
// end).
func (s *storage) readEntries(out []*raftpb.Entry, first, end uint64) ([]*raftpb.Entry, error) {
	index := first
	from := s.table.refs[first-s.table.firstIndex()].base
	maxOffset := s.table.endOffset(end - 1)
	raw, err := s.readCold(first, from, maxOffset)
	if err != nil {
		return nil, err
	}

	err = batch.ForEach(raw, func(header batch.Header, b []byte) error {
		ref := s.table.refs[index-s.table.firstIndex()]
		if header.BaseOffset != ref.base || int32(len(b)) != ref.size || header.PartitionLeaderEpoch != ref.term || !batch.CheckCRC(b) {
			return fmt.Errorf("the batch at offset %d does not match raft entry %d", ref.base, index)
		}
		entry, err := storedEntry(index, header, b)
		out = append(out, entry)
		index++
		return err
	})
	return out, err
}

// Snapshot implements raft.Storage. The raft message only carries the snapshot's ID; the follower fetches the file
// separately.
func (s *storage) Snapshot() (*raftpb.Snapshot, error) {
	if s.stall.readTimedOut {
		s.stall.readTimedOut = false // the ErrCompacted came from a read timeout; see readCold
		return nil, raft.ErrSnapshotTemporarilyUnavailable
	}

	if len(s.snapshots) == 0 {
		return nil, raft.ErrSnapshotTemporarilyUnavailable
	}
	newest := &s.snapshots[len(s.snapshots)-1]
	return raftSnapshot(newest, s.opts.effective(newest.Members, newest.Mode)), nil
}
