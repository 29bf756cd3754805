package quorum

import (
	"errors"
	"fmt"
	"log/slog"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/vfs"
)

// Stored describes the metadata log in a directory. It is the zero value if there is none.
type Stored struct {
	// RaftID is the raft ID of the node that wrote the log, and Term is the highest term that it had seen.
	RaftID, Term uint64
	// Rejoining means that the node had not caught up yet after losing its log.
	Rejoining bool
	// Members and Mode are the latest configuration, committed or not. Members is nil if the log contains no
	// configuration, as on a standalone node or shortly after the first start.
	Members []Member
	Mode    Mode
	// HadPeers means that the node has exchanged raft messages with another controller.
	HadPeers bool
	// EndOffset is exclusive. CommittedOffset is a lower bound on the committed offset.
	EndOffset, CommittedOffset int64
	LastEpoch                  int32
	// Damage is the error that prevented Salvage from reading the whole log, or nil.
	Damage error
	// LostEndOffset is the offset that a damaged log is known to have reached. The records from EndOffset up to it are lost.
	LostEndOffset int64

	lastIndex uint64
}

// Fresh reports whether the node has no log and has never taken part in an election.
func (s Stored) Fresh() bool { return s.Term == 0 && !s.Rejoining }

// Inspect reads the metadata log in dir without modifying any file. It returns the same errors as Open.
func Inspect(fsys vfs.FS, dir string) (Stored, error) { return inspect(vfs.NewOverlay(fsys), dir, nil) }

// inspect loads the log in dir, with the loader's repairs confined to the overlay, and replays it to the Subscriber, if any.
func inspect(overlay *vfs.Overlay, dir string, observer Subscriber) (Stored, error) {
	if err := FinishDiscard(overlay, dir); err != nil {
		return Stored{}, err
	}
	hard, _, err := loadHardState(overlay, dir)
	if err != nil {
		return Stored{}, err
	}

	// The loader rejects the log of a rejoining voter unless Peers is set. It never calls it, so a typed nil is enough.
	opts := &Options{
		FS: overlay, Dir: dir, RaftID: hard.RaftID, DirectoryID: hard.DirectoryID, Peers: (*Network)(nil),
		Clock: sched.SystemClock{}, Logger: slog.New(slog.DiscardHandler),
	}
	disk, state, err := tryDisk(opts)
	if err != nil {
		return Stored{}, err
	}

	last := state.table.at(state.table.lastIndex())
	stored := Stored{
		RaftID:          hard.RaftID,
		Term:            hard.Term,
		Rejoining:       hard.Lost,
		Members:         state.recorded.members,
		Mode:            state.recorded.mode,
		HadPeers:        len(hard.Bindings) > 0,
		EndOffset:       last.endOffset,
		CommittedOffset: state.table.endOffset(state.hard.Commit),
		LastEpoch:       int32(last.term),
		lastIndex:       last.index,
	}
	stored.Mode.Dynamic = stored.Mode.Dynamic || state.recorded.members.hasJoined()

	if observer != nil {
		err = (&Quorum{opts: *opts, disk: disk, snapshots: state.snapshots}).ReplayStored(observer)
	}
	if err = errors.Join(err, disk.close(false)); err != nil {
		return Stored{}, fmt.Errorf("failed to read the metadata log: %w", err)
	}
	return stored, nil
}
