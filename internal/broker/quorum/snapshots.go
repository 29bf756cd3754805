package quorum

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
	"go.etcd.io/raft/v3/raftpb"
)

// keptSnapshots is the number of snapshots to retain. The log is retained from the oldest of them.
const keptSnapshots = 2

var (
	// ErrSnapshotPosition means that the offset is not the end of a committed batch that is still in the log, or that
	// the epoch does not match that batch.
	ErrSnapshotPosition = errors.New("invalid snapshot offset or epoch")
	// ErrSnapshotNotFound means that the snapshot does not exist on this node or has been deleted.
	ErrSnapshotNotFound = errors.New("snapshot not found")
)

// raftSnapshot returns the representation of a snapshot in raft messages: its ID and metadata, without the content.
func raftSnapshot(h *snapshotHeader, ms members) *raftpb.Snapshot {
	data := binary.BigEndian.AppendUint64(nil, uint64(h.ID.EndOffset))
	data = binary.BigEndian.AppendUint32(data, uint32(h.ID.Epoch))
	return &raftpb.Snapshot{
		Data: data,
		Metadata: &raftpb.SnapshotMetadata{
			Index:     new(h.Index),
			Term:      new(uint64(h.ID.Epoch)),
			ConfState: ms.confState(),
		},
	}
}

// snapshotIDOf returns the ID of raft's snapshot.
func snapshotIDOf(s *raftpb.Snapshot) (SnapshotID, error) {
	b := s.GetData()
	if len(b) != 12 { // an end offset and an epoch
		return SnapshotID{}, fmt.Errorf("invalid snapshot ID length %d", len(b))
	}

	id := SnapshotID{EndOffset: int64(binary.BigEndian.Uint64(b)), Epoch: int32(binary.BigEndian.Uint32(b[8:]))}
	if id.EndOffset <= 0 || id.Epoch <= 0 || uint64(id.Epoch) != s.GetMetadata().GetTerm() {
		return SnapshotID{}, fmt.Errorf("invalid snapshot ID: end offset %d, epoch %d, term %d",
			id.EndOffset, id.Epoch, s.GetMetadata().GetTerm())
	}
	return id, nil
}

// WriteSnapshot writes a snapshot of the state at endOffset, where epoch is the epoch of the last batch included. write
// must call add with the value of each record. The snapshot is read back and verified before use. Snapshots beyond the
// retention limit are then deleted, as is the log below the oldest remaining one.
//
// WriteSnapshot does nothing if an existing snapshot covers endOffset, and returns ErrSnapshotPosition if endOffset and
// epoch are not a committed position. It must not be called concurrently.
func (q *Quorum) WriteSnapshot(endOffset int64, epoch int32, write func(add func(value []byte) error) error) error {
	header, err := q.snapshotHeaderAt(SnapshotID{EndOffset: endOffset, Epoch: epoch})
	// A fetched snapshot can replace the log at any time, and the lookup of the position or the read of its batch then fails.
	if err != nil && endOffset > 0 && q.supersededBySnapshot(endOffset) {
		return nil
	}
	if err != nil || header == nil {
		return err
	}

	if err := writeSnapshot(q.opts.FS, q.opts.Dir, *header, write); err != nil {
		return fmt.Errorf("failed to write metadata snapshot: %w", err)
	}
	return q.adoptSnapshot(header)
}

// snapshotHeaderAt returns the header for a new snapshot. It returns nil if an existing snapshot already covers the
// position, or if this node is an observer that does not know the membership at that position.
func (q *Quorum) snapshotHeaderAt(id SnapshotID) (*snapshotHeader, error) {
	q.mu.Lock()
	pos, ok := q.table.find(id.EndOffset)
	if !ok || pos.index == 0 || pos.index > q.applied || pos.term != uint64(id.Epoch) {
		q.mu.Unlock()
		return nil, fmt.Errorf("%w: %v", ErrSnapshotPosition, id)
	}

	conf := q.confAtLocked(pos.index)
	covered := len(q.snapshots) > 0 && q.snapshots[len(q.snapshots)-1].Index >= pos.index
	if covered || len(conf.members) == 0 {
		q.mu.Unlock()
		return nil, nil
	}

	header := &snapshotHeader{ID: id, Index: pos.index, Members: conf.members, Mode: conf.mode}
	from := q.table.endOffset(pos.index - 1)
	q.pins++
	q.mu.Unlock()
	defer q.unpin()

	// The header needs the timestamp of the last batch. However low the limit, the read returns one whole batch.
	raw, err := q.readCommitted(from, batch.HeaderSize, pos.endOffset)
	if err != nil {
		return nil, err
	}
	lastBatch, err := batch.ParseHeader(raw)
	header.LastTimestampMs = lastBatch.MaxTimestamp
	return header, err
}

// adoptSnapshot registers a new snapshot and deletes obsolete snapshots and log segments.
func (q *Quorum) adoptSnapshot(header *snapshotHeader) error {
	q.mu.Lock()
	// A newer snapshot may have been fetched in the meantime. While it is being installed, only the table shows that.
	// The ignored file stays on disk. If the loader finds it, it does not start from it, because the log begins later.
	covered := len(q.snapshots) > 0 && q.snapshots[len(q.snapshots)-1].Index >= header.Index
	if covered || header.Index < q.table.anchor.index {
		q.mu.Unlock()
		return nil
	}

	q.snapshots = append(q.snapshots[:len(q.snapshots):len(q.snapshots)], *header)
	kept := q.snapshotsToRetainLocked()
	if n := len(q.snapshots) - kept; n > 0 {
		q.obsoleteSnapshots = append(q.obsoleteSnapshots, q.snapshots[:n]...)
		q.snapshots = q.snapshots[n:]
	}

	// A reader with a pin may have chosen a snapshot that it has not opened yet.
	var deletable []snapshotHeader
	if q.pins == 0 {
		deletable, q.obsoleteSnapshots = q.obsoleteSnapshots, nil
	}

	q.bytesSinceSnapshot = q.table.bytes(header.Index+1, q.applied)
	oldest := q.snapshots[0].position()

	// If a reader holds a pin, the log is left for the next snapshot to delete. Otherwise the table is shortened before the
	// mutex is released, so that later readers are directed to a snapshot instead of the segments that are deleted below.
	compact := len(q.snapshots) == kept && q.pins == 0
	if compact {
		q.table.compact(oldest)
		q.forgetConfLocked(oldest.index)
	}
	q.mu.Unlock()

	for _, h := range deletable {
		if err := q.opts.FS.Remove(filepath.Join(q.opts.Dir, h.ID.String())); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("failed to remove metadata snapshot: %w", err)
		}
	}

	if !compact {
		return nil
	}
	return q.disk.deleteBefore(oldest.endOffset, sched.WallMs(q.opts.Clock))
}

// forgetConfLocked drops configurations that were replaced before the given index.
func (q *Quorum) forgetConfLocked(index uint64) {
	for len(q.confHistory) > 1 && q.confHistory[1].index <= index {
		q.confHistory = q.confHistory[1:]
	}
}

// Snapshots returns the IDs of this node's snapshots, oldest first.
func (q *Quorum) Snapshots() []SnapshotID {
	q.mu.Lock()
	defer q.mu.Unlock()
	ids := make([]SnapshotID, len(q.snapshots))
	for i := range q.snapshots {
		ids[i] = q.snapshots[i].ID
	}
	return ids
}

// ReadSnapshot returns up to maxBytes of a snapshot file, starting at position, and the total file size (FetchSnapshot,
// KIP-630). The chunk is empty if position is at or past the end. It returns ErrSnapshotNotFound if the snapshot does
// not exist.
func (q *Quorum) ReadSnapshot(id SnapshotID, position int64, maxBytes int) (part []byte, size int64, err error) {
	if !q.hasSnapshot(id) {
		return nil, 0, ErrSnapshotNotFound
	}

	// The file is verified once per transfer, so that damage stops this node instead of failing every download.
	if position == 0 {
		if err := q.verifySnapshot(id); err != nil {
			return nil, 0, err
		}
	}

	reader, err := openSnapshot(q.opts.FS, filepath.Join(q.opts.Dir, id.String()), id)
	if err != nil {
		return nil, 0, fmt.Errorf("%w: %w", ErrSnapshotNotFound, err)
	}
	defer reader.close()

	if position < 0 || position >= reader.size || maxBytes <= 0 {
		return nil, reader.size, nil
	}
	part = make([]byte, min(int64(maxBytes), reader.size-position))
	return part, reader.size, vfs.ReadFull(reader.file, part, position)
}

func (q *Quorum) hasSnapshot(id SnapshotID) bool {
	return slices.Contains(q.Snapshots(), id)
}

// beginRestoreLocked resets the table to start at the end of a snapshot that raft has decided to restore. The append loop
// then resets the log on disk.
func (q *Quorum) beginRestoreLocked(s *raftpb.Snapshot) *snapshotHeader {
	header := q.fetchedHeaderLocked(s)
	if header == nil {
		panic(fmt.Sprintf("BUG: raft is restoring a snapshot at index %d that was not fetched", s.GetMetadata().GetIndex()))
	}

	q.table = newEntryTable(header.position())
	q.confHistory = nil
	q.setConfLocked(header.Index, header.Members, header.Mode)
	return header
}

// finishRestoreLocked publishes a restored snapshot once the log on disk has been reset, and marks the older snapshots for
// deletion.
func (q *Quorum) finishRestoreLocked(header *snapshotHeader) {
	q.applied, q.highWatermark = header.Index, header.ID.EndOffset
	q.advanceLeadershipsLocked(uint64(header.ID.Epoch))
	q.obsoleteSnapshots = append(q.obsoleteSnapshots, q.snapshots...)
	q.snapshots = []snapshotHeader{*header}
	q.bytesSinceSnapshot = 0
	q.effects.committed = true
	q.wakeReadersLocked()
}
