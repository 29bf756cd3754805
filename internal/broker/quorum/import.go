package quorum

import (
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/vfs"
)

// KafkaStateName is the file in which Apache Kafka stores its election state. Kafka creates it before it appends to the
// metadata log and Import removes it, so it exists if Kafka was the last to run on the directory.
const KafkaStateName = "quorum-state"

// Imported describes the single-voter quorum that Import creates.
type Imported struct {
	// After is the end of Kafka's log, with the highest epoch that Kafka has seen.
	After SnapshotID
	// Self is the only voter. Its raft ID is ignored.
	Self Member
	// Dynamic means that kraft.version is 1.
	Dynamic bool
	// Records calls add with the value of each record of the imported metadata.
	Records func(add func(value []byte) error) error
}

// Import replaces the files of Apache Kafka's metadata log in dir with a snapshot that follows the end of that log.
// Subdirectories are kept. No node may be using the directory.
//
// Kafka discards a log that ends before its latest snapshot, so after a crash at any point it still starts with the
// same metadata. Import must be run again for as long as KafkaStateName exists.
func Import(fsys vfs.FS, dir string, imported Imported) error {
	if imported.After.Epoch > maxTerm-termGap || imported.After.EndOffset >= maxIndex/2 {
		return fmt.Errorf("epoch %d or offset %d is too high", imported.After.Epoch, imported.After.EndOffset)
	}

	imported.Self.RaftID, imported.Self.Learner = InitialRaftID(imported.Self.NodeID), false
	id := SnapshotID{EndOffset: imported.After.EndOffset + 1, Epoch: imported.After.Epoch + 1}
	header := snapshotHeader{
		ID:              id,
		Index:           uint64(id.EndOffset),
		LastTimestampMs: sched.WallMs(sched.SystemClock{}),
		Members:         members{imported.Self},
		Mode:            Mode{Dynamic: imported.Dynamic},
	}

	// The snapshot must be durable before Kafka's files, the only other copy of the metadata, are removed.
	if err := writeSnapshot(fsys, dir, header, imported.Records); err != nil {
		return err
	}
	if err := errors.Join(removeFilesExcept(fsys, dir, id.String(), KafkaStateName), removeFlushMark(fsys, dir)); err != nil {
		return err
	}

	// The loader starts the log at the snapshot, as it does after fetching one.
	hard := hardState{
		RaftID:        imported.Self.RaftID,
		DirectoryID:   imported.Self.DirectoryID,
		Term:          uint64(id.Epoch),
		RestartOffset: id.EndOffset,
	}
	if err := hard.save(fsys, dir); err != nil {
		return err
	}
	d, _, err := tryDisk(&Options{
		FS: fsys, Dir: dir, RaftID: hard.RaftID, DirectoryID: hard.DirectoryID,
		Clock: sched.SystemClock{}, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return err
	}
	if err := errors.Join(d.close(true), fsys.SyncDir(dir)); err != nil {
		return err
	}

	// This removal commits the import, so everything else has been synced before it.
	if err := fsys.Remove(filepath.Join(dir, KafkaStateName)); err != nil {
		return err
	}
	return fsys.SyncDir(dir)
}

// HasOwnState reports whether brolga has run on the metadata log in dir.
func HasOwnState(fsys vfs.FS, dir string) bool {
	_, err := fsys.Stat(filepath.Join(dir, hardStateName))
	return err == nil
}

// IsOwnSnapshot reports whether a snapshot in dir was written by brolga rather than by Kafka.
func IsOwnSnapshot(fsys vfs.FS, dir string, id SnapshotID) bool {
	r, err := openSnapshot(fsys, filepath.Join(dir, id.String()), id)
	if err != nil {
		return false
	}
	defer r.close()
	_, err = r.header()
	return err == nil
}
