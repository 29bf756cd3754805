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
func Recover(fsys vfs.FS, dir string, recovery Recovery) (SnapshotID, error) {
	term := skipTerms(recovery.Old.Term, 100)
	if term > maxTerm-termGap {
		return SnapshotID{}, fmt.Errorf("epoch %d is too high for another recovery", recovery.Old.Term)
	}

	recovery.Self.RaftID, recovery.Self.Learner = InitialRaftID(recovery.Self.NodeID), false
	ms := members{recovery.Self}
	for _, m := range recovery.Vacant {
		ms = append(ms, Member{RaftID: InitialRaftID(m.NodeID), NodeID: m.NodeID, Learner: true, Endpoints: m.Endpoints})
	}
	slices.SortFunc(ms, byRaftID)

	header := snapshotHeader{
		ID:              SnapshotID{EndOffset: max(recovery.Old.EndOffset, recovery.Old.LostEndOffset) + RecoveryOffsetGap, Epoch: int32(term)},
		Index:           recovery.Old.lastIndex + RecoveryOffsetGap,
		LastTimestampMs: sched.WallMs(sched.SystemClock{}),
		Members:         ms,
		Mode:            Mode{Dynamic: recovery.Dynamic, Recoveries: recovery.Old.Mode.Recoveries + 1},
	}

	if err := writePart(fsys, filepath.Join(dir, header.ID.String()+partSuffix), header, recovery.Records); err != nil {
		return SnapshotID{}, err
	}
	if _, err := walkSnapshot(fsys, dir, header.ID, partSuffix, nil); err != nil {
		return SnapshotID{}, err
	}

	// The remaining steps are the same as for installing a fetched snapshot, and the loader completes them.
	hard := hardState{RaftID: recovery.Self.RaftID, DirectoryID: recovery.Self.DirectoryID, Term: term, RestartOffset: header.ID.EndOffset}
	if err := hard.save(fsys, dir); err != nil {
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
		FS: fsys, Dir: dir, RaftID: hard.RaftID, DirectoryID: hard.DirectoryID,
		Clock: sched.SystemClock{}, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return SnapshotID{}, err
	}
	return header.ID, errors.Join(d.close(true), fsys.SyncDir(dir))
}
