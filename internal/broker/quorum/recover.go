package quorum

import (
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/vfs"
)

// RecoveryOffsetGap is the number of offsets that a recovery skips. Broker epochs are metadata log offsets, so the gap
// prevents reuse of an epoch that the lost voters assigned.
const RecoveryOffsetGap = 1_000_000_000

// Recovery describes the quorum that Recover creates.
type Recovery struct {
	// Old is the result of Salvage for the directory.
	Old Stored
	// Self becomes the only voter. Its raft ID is ignored.
	Self Member
	// Vacant lists lost voters that may rejoin when they start with an empty metadata log.
	Vacant []Member
	// Dynamic keeps kraft.version at 1.
	Dynamic bool
	// Records calls add with the value of each record of the recovered metadata.
	Records func(add func(value []byte) error) error
}

// Recover replaces the metadata log in dir with a snapshot that starts a new history, and returns the snapshot's ID. No
// node may be using the directory. After a crash the directory contains either the old or the recovered log, and
// Recover can be run again.
func Recover(fsys vfs.FS, dir string, r Recovery) (SnapshotID, error) {
	term := skipTerms(r.Old.Term, 100)
	if term > maxTerm-termGap {
		return SnapshotID{}, fmt.Errorf("epoch %d is too high for another recovery", r.Old.Term)
	}

	r.Self.RaftID, r.Self.Learner = InitialRaftID(r.Self.NodeID), false
	ms := members{r.Self}
	for _, m := range r.Vacant {
		ms = append(ms, Member{RaftID: InitialRaftID(m.NodeID), NodeID: m.NodeID, Learner: true, Endpoints: m.Endpoints})
	}
	slices.SortFunc(ms, byRaftID)

	header := snapshotHeader{
		ID:              SnapshotID{EndOffset: max(r.Old.EndOffset, r.Old.LostEndOffset) + RecoveryOffsetGap, Epoch: int32(term)},
		Index:           r.Old.lastIndex + RecoveryOffsetGap,
		LastTimestampMs: sched.WallMs(sched.SystemClock{}),
		Members:         ms,
		Mode:            Mode{Dynamic: r.Dynamic, Recoveries: r.Old.Mode.Recoveries + 1},
	}

	if err := writePart(fsys, filepath.Join(dir, header.ID.String()+partSuffix), header, r.Records); err != nil {
		return SnapshotID{}, err
	}
	if _, err := walkSnapshot(fsys, dir, header.ID, partSuffix, nil); err != nil {
		return SnapshotID{}, err
	}

	// The remaining steps are the same as for installing a fetched snapshot, and the loader completes them.
	h := hardState{RaftID: r.Self.RaftID, DirectoryID: r.Self.DirectoryID, Term: term, RestartOffset: header.ID.EndOffset}
	if err := h.save(fsys, dir); err != nil {
		return SnapshotID{}, err
	}
	if err := publishPart(fsys, dir, header.ID); err != nil {
		return SnapshotID{}, err
	}

	// The old segments may be too damaged to open, and the old snapshots must never serve as a fallback for the new one.
	// The snapshot with the zero ID is not one of them: formatting wrote it, and it covers no records.
	if err := removeFilesExcept(fsys, dir, header.ID.String(), SnapshotID{}.String(), hardStateName); err != nil {
		return SnapshotID{}, err
	}

	d, _, err := tryDisk(&Options{
		FS: fsys, Dir: dir, RaftID: h.RaftID, DirectoryID: h.DirectoryID,
		Clock: sched.SystemClock{}, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return SnapshotID{}, err
	}
	return header.ID, errors.Join(d.close(true), fsys.SyncDir(dir))
}
