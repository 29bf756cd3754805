package quorum

import (
	"errors"
	"fmt"
	"syscall"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// Files can also be damaged while the node is running. It then stops, so that the nodes that depend on it turn to another voter
// instead of retrying forever or copying the damage.

// readCommitted is disk.readBatches for the committed log, and verifies the batches. The caller must hold a pin, but not mu.
func (q *Quorum) readCommitted(offset int64, maxBytes int, maxOffset int64) ([]byte, error) {
	raw, err := q.disk.readBatches(offset, maxBytes, maxOffset)
	if err == nil {
		next := offset
		err = batch.ForEach(raw, func(h batch.Header, b []byte) error {
			if h.BaseOffset > next || !batch.CheckCRC(b) || !q.hasEntry(h) {
				return fmt.Errorf("the batch at offset %d is corrupt", next)
			}
			next = h.NextOffset()
			return nil
		})
	}

	switch {
	case err == nil:
		return raw, nil
	case q.supersededBySnapshot(offset):
		return nil, err // a snapshot has replaced the log, so the files are not damaged
	}
	return nil, q.failRead(err)
}

// hasEntry reports whether the table has an entry with the offset, epoch and CRC of a batch.
func (q *Quorum) hasEntry(h batch.Header) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	p, ok := q.table.find(h.NextOffset())
	if !ok || p.index < q.table.firstIndex() {
		return false
	}
	return q.table.fingerprint(p.index) == uint64(h.PartitionLeaderEpoch)<<32|uint64(h.CRC)
}

// verifySnapshot reads a whole snapshot before it is sent to another node.
func (q *Quorum) verifySnapshot(id SnapshotID) error {
	_, err := walkSnapshot(q.opts.FS, q.opts.Dir, id, "", nil)
	switch {
	case err == nil:
		return nil
	case !q.hasSnapshot(id):
		return ErrSnapshotNotFound // a newer one has replaced it
	}
	return q.failRead(err)
}

// failRead stops the quorum after a failed read, unless the files are not the cause. It returns the error for the reader.
func (q *Quorum) failRead(err error) error {
	if q.isClosing() || q.copyDeleted.Load() || errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
		return err
	}

	err = fmt.Errorf("%w: %w", ErrLostEntries, err)
	q.fail(err)
	return err
}
