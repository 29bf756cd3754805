package quorum

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// snapshotFetch tracks the download of a snapshot that the leader has instructed this node to install.
type snapshotFetch struct {
	id SnapshotID
	// These fields are guarded by Quorum.mu. msg is replaced if the leader repeats it during the download.
	msg    *raftpb.Message // raft's message, to be processed when the file is complete
	header *snapshotHeader // set when the file is complete and verified
	done   bool            // the download has succeeded or failed
}

// fetchedHeaderLocked returns the header of the downloaded snapshot that corresponds to s, or nil if there is none.
func (q *Quorum) fetchedHeaderLocked(s *raftpb.Snapshot) *snapshotHeader {
	id, err := snapshotIDOf(s)
	if err != nil || q.fetching == nil || q.fetching.header == nil || q.fetching.id != id {
		return nil
	}
	return q.fetching.header
}

// ensureSnapshotLocked reports whether the snapshot named in raft's message is on disk or outdated. If not, it starts
// fetching it, unless another fetch is in progress.
func (q *Quorum) ensureSnapshotLocked(msg *raftpb.Message) bool {
	id, err := snapshotIDOf(msg.GetSnapshot())
	if err != nil || q.opts.Transport == nil {
		return false
	}

	fetch := q.fetching
	switch {
	case msg.GetSnapshot().GetMetadata().GetIndex() <= q.applied:
		return true // raft ignores an outdated snapshot and responds with its commit index
	case fetch != nil && fetch.id == id && fetch.header != nil:
		return true
	case fetch != nil && !fetch.done:
		if fetch.id == id {
			fetch.msg = msg
		}
		return false
	}

	// Raft discards its log as soon as it accepts the message, so the message is held back until the file has been verified.
	fetch = &snapshotFetch{id: id, msg: msg}
	q.fetching = fetch
	q.running.Add(1)
	go q.runSnapshotFetch(fetch, msg.GetFrom())
	return false
}

// runSnapshotFetch downloads a snapshot from the leader, verifies it, and passes the pending message to raft. The file is
// renamed to its final name once raft decides to restore it.
func (q *Quorum) runSnapshotFetch(fetch *snapshotFetch, from uint64) {
	defer q.running.Done()
	header, err := q.fetchSnapshot(fetch, from)
	if err != nil {
		q.log.Warn("Failed to fetch a metadata snapshot", "snapshot", fetch.id.String(), "from", q.Name(from), "err", err)
	}

	// If raft does not get the message, the leader sends another after snapshotTimeoutTicks.
	_ = q.drive(func() error {
		fetch.done = true
		if err != nil || q.fetching != fetch {
			return nil
		}
		fetch.header = header
		return q.rn.Step(fetch.msg)
	})
}

// fetchSnapshot downloads a snapshot into its .part file, and verifies the file and that it matches raft's message.
func (q *Quorum) fetchSnapshot(fetch *snapshotFetch, from uint64) (*snapshotHeader, error) {
	err := q.copySnapshot(fetch.id, func(position int64) ([]byte, int64, error) {
		return q.opts.Transport.FetchSnapshot(from, fetch.id, position, q.opts.MaxSnapshotPart)
	})
	if err != nil {
		return nil, err
	}

	header, err := walkSnapshot(q.opts.FS, q.opts.Dir, fetch.id, partSuffix, nil)
	if err != nil {
		return &header, err
	}

	q.mu.Lock()
	metadata := fetch.msg.GetSnapshot().GetMetadata()
	q.mu.Unlock()
	return &header, checkFetchedSnapshot(&header, q.opts.effective(header.Members, header.Mode), metadata)
}

// checkFetchedSnapshot verifies that the snapshot header matches the metadata in raft's message.
func checkFetchedSnapshot(header *snapshotHeader, ms members, metadata *raftpb.SnapshotMetadata) error {
	want := sortedConf(ms.confState())
	got := sortedConf(proto.Clone(raftpb.EnsureConfState(metadata.GetConfState())).(*raftpb.ConfState))
	switch {
	case metadata.GetIndex() != header.Index:
		return fmt.Errorf("snapshot index %d does not match index %d in the raft message", header.Index, metadata.GetIndex())
	case !proto.Equal(got, want):
		return fmt.Errorf("snapshot membership %v does not match membership %v in the raft message", want, got)
	}
	return nil
}

// copySnapshot writes the snapshot into a .part file and syncs it.
func (q *Quorum) copySnapshot(id SnapshotID, fetch fetchPart) error {
	part := filepath.Join(q.opts.Dir, id.String()+partSuffix)
	file, err := q.opts.FS.Open(part, os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o644)
	if err != nil {
		return err
	}

	err = q.copyParts(file, fetch)
	if err == nil {
		err = file.Sync()
	}
	if closeErr := file.Close(); err == nil {
		err = closeErr
	}
	return err
}

// fetchPart reads a chunk of a snapshot, starting at position, and returns it with the total file size.
type fetchPart func(position int64) (part []byte, size int64, err error)

// snapshotTries is the number of attempts per chunk. Retrying avoids restarting the download after a connection
// failure.
const snapshotTries = 3

// copyParts fetches a snapshot chunk by chunk and writes it to the file.
func (q *Quorum) copyParts(file vfs.File, fetch fetchPart) error {
	failed := 0
	for pos := int64(0); ; {
		part, size, err := fetch(pos)
		if err != nil {
			failed++
			if failed < snapshotTries && !q.isClosing() {
				continue
			}
			return err
		}
		failed = 0

		if _, err := file.WriteAt(part, pos); err != nil {
			return err
		}
		pos += int64(len(part))

		q.catchUp.record(q.log, "snapshot", len(part), pos, size)
		switch {
		case pos == size:
			return nil
		case len(part) == 0 || pos > size:
			return fmt.Errorf("%w: transfer ended at %d of %d bytes", errSnapshot, pos, size)
		case q.isClosing():
			return ErrClosed
		}
	}
}
