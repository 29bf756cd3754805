package quorum

import (
	"errors"
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// An observer is a Quorum without a raft state machine. It fetches a copy of the committed log from the controllers
// (KIP-595). Its log contains only committed entries, so it never has a conflicting suffix to truncate.

const (
	minFetchBackoff = 20 * time.Millisecond
	maxFetchBackoff = 500 * time.Millisecond
	// observerSyncBytes is the number of bytes that an observer writes between syncs. Unsynced data lost in a crash is
	// fetched again.
	observerSyncBytes = 1 << 20
)

// isObserver reports whether this node is an observer.
func (q *Quorum) isObserver() bool { return q.opts.Source != nil }

// applyStoredBatches applies all batches in an observer's log at startup.
func (q *Quorum) applyStoredBatches() error {
	for at, end := q.table.endOffset(q.applied), q.table.end; at < end; {
		raw, err := q.disk.readBatches(at, scanBytes, end)
		if err != nil {
			return err
		}

		err = batch.ForEach(raw, func(h batch.Header, b []byte) error {
			at = h.NextOffset()
			return q.applyBatchLocked(h, b)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// applyBatchLocked applies the next batch in the table, which makes it visible to readers.
func (q *Quorum) applyBatchLocked(header batch.Header, raw []byte) error {
	index := q.applied + 1
	entry, err := storedEntry(index, header, raw)
	if err != nil {
		return err
	}

	if header.IsControl() {
		change, err := parseConfChange(entry.GetData())
		if err != nil {
			return err
		}
		q.setConfLocked(index, change.members, change.mode)
	}

	q.applied, q.highWatermark = index, header.NextOffset()
	q.bytesSinceSnapshot += int64(len(raw))
	return nil
}

// runFetchLoop fetches the committed log until the quorum is closed or a fetch ends with a fatalError.
func (q *Quorum) runFetchLoop() {
	defer q.running.Done()
	backoff := sched.Backoff{Min: q.opts.RetryBackoff, Max: max(maxFetchBackoff, q.opts.RetryBackoff)}
	for !q.isClosing() {
		err := q.fetchOnce()
		if err == nil {
			backoff.Reset()
			continue
		}

		if q.stopIfFatal(err) {
			return
		}
		q.log.Debug("Failed to fetch the metadata log", "err", err)
		if !sched.SleepUnless(q.stop, backoff.Next()) {
			return
		}
	}
}

// stopIfFatal reports whether err is fatal to the observer and, if so, stops the quorum with it unless it is being closed.
func (q *Quorum) stopIfFatal(err error) bool {
	var fatal fatalError
	if !errors.As(err, &fatal) {
		return false
	}

	if q.isClosing() {
		return true
	}
	q.fail(fmt.Errorf("metadata log: %w", err))
	return true
}

// fatalError is an error that stops the observer.
type fatalError struct{ error }

func (e fatalError) Unwrap() error { return e.error }

// fetchOnce sends one fetch and processes the response.
func (q *Quorum) fetchOnce() error {
	if err := q.verifySource(); err != nil {
		q.recordLeader(-1, 0)
		return err
	}

	q.mu.Lock()
	offset := q.table.end
	term, _ := q.table.term(q.table.lastIndex())
	q.mu.Unlock()
	fetched, err := q.opts.Source.Fetch(offset, int32(term))
	if err != nil {
		q.recordLeader(-1, 0)
		return err
	}
	if fetched.Diverged {
		return fatalError{fmt.Errorf("%w: the controllers have not committed this node's record at offset %d", ErrDiverged, offset-1)}
	}

	q.recordLeader(fetched.LeaderID, fetched.LeaderEpoch)
	switch {
	case fetched.Snapshot != nil:
		return q.installSourceSnapshot(*fetched.Snapshot)
	case len(fetched.Batches) > 0:
		if err := q.storeFetchedBatches(fetched.Batches); err != nil {
			return err
		}
		q.catchUp.record(q.log, "log", len(fetched.Batches), q.endOffset(), fetched.HighWatermark)
	case fetched.LeaderID < 0:
		return errNoLeader
	}
	return nil
}

// verifySource compares this observer's log with that of the controller it is about to fetch from. If the quorum has
// been recovered, the observer deletes its copy of the old log.
func (q *Quorum) verifySource() error {
	q.mu.Lock()
	query := q.queryLocked()
	q.mu.Unlock()

	err := q.opts.Source.Verify(query, func(peer PeerState) error {
		q.mu.Lock()
		defer q.mu.Unlock()
		if err := q.compareHistoryLocked(&peer); err != nil {
			return err
		}
		if peer.LastIndex < max(q.table.lastIndex(), 1) {
			return errBehind // the controller's log is too short to be compared with this one
		}
		if q.hard.Term > 0 {
			return nil // this node has already been part of the cluster, so an outdated voter list is harmless
		}
		return q.compareVotersLocked(&peer)
	})

	switch {
	case errors.Is(err, ErrSuperseded):
		if err := q.deleteCopy(); err != nil {
			return fatalError{err}
		}
		return fatalError{ErrCopyDeleted}
	case errors.Is(err, ErrNoSource):
		return fatalError{err}
	}
	return err
}

// endOffset returns the log end offset.
func (q *Quorum) endOffset() int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.table.end
}

var (
	// ErrCopyDeleted means that an observer has deleted its copy of the log because the quorum was recovered. The node has
	// to restart, and then fetches the recovered log.
	ErrCopyDeleted = errors.New("the quorum has been recovered, so the local copy of its old log was deleted")
	errNoLeader    = errors.New("no active controller is known")
	errBehind      = errors.New("the controller's log is behind this node's")
)

// recordLeader records the leader, as reported to this observer, unless it is from an earlier epoch. A nodeID of -1 means that
// no leader is known, which applies whatever the epoch.
func (q *Quorum) recordLeader(nodeID, epoch int32) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if nodeID >= 0 {
		q.countLeaderLocked(fmt.Sprint(nodeID), epoch)
	}

	if epoch >= q.leaderEpoch {
		q.leaderNode, q.leaderEpoch = nodeID, epoch
	} else if nodeID < 0 {
		q.leaderNode = -1
	}
}

// storeFetchedBatches checks fetched batches, writes them and makes them visible.
func (q *Quorum) storeFetchedBatches(raw []byte) error {
	defer q.recordBusyTime(q.opts.Clock.Now())
	refs, end, err := q.checkFetchedBatches(raw)
	if err != nil {
		return err
	}
	lastEpoch := refs[len(refs)-1].term

	// Readers take the batches from the file, so they are written before the high watermark advances. Only this goroutine
	// extends an observer's log, so the check above remains valid without the mutex.
	if err := q.disk.appendFetched(raw, lastEpoch); err != nil {
		return fatalError{err}
	}

	q.mu.Lock()
	defer q.mu.Unlock()
	q.hard.advanceTerm(uint64(lastEpoch))
	q.countRecordsLocked(end - refs[0].base)

	for i, r := range refs {
		next := end
		if i+1 < len(refs) {
			next = refs[i+1].base
		}
		q.table.add(r, next)
	}

	at := 0
	for _, r := range refs {
		b := raw[at : at+int(r.size)]
		at += int(r.size)
		h, err := batch.ParseHeader(b)
		if err == nil {
			err = q.applyBatchLocked(h, b)
		}
		if err != nil {
			return fatalError{err} // unreachable: checkFetchedBatches has validated the batch
		}
	}

	q.wakeReadersLocked()
	return nil
}

// checkFetchedBatches checks that batches continue the log and can be stored. It returns their locations and their end offset.
func (q *Quorum) checkFetchedBatches(raw []byte) (refs []entryRef, end int64, err error) {
	q.mu.Lock()
	end = q.table.end
	term, _ := q.table.term(q.table.lastIndex())
	q.mu.Unlock()

	err = batch.ForEach(raw, func(header batch.Header, b []byte) error {
		continuesLog := header.BaseOffset == end && header.PartitionLeaderEpoch >= 1 && uint64(header.PartitionLeaderEpoch) >= term
		if !continuesLog || header.LastOffsetDelta != header.Count-1 || !batch.CheckCRC(b) {
			return fmt.Errorf("%w: a batch at offset %d of epoch %d after offset %d of epoch %d",
				errEntry, header.BaseOffset, header.PartitionLeaderEpoch, end, term)
		}
		// Only the decoding matters here, so any index will do.
		if _, err := storedEntry(1, header, b); err != nil {
			return err
		}
		refs = append(refs, entryRef{base: header.BaseOffset, size: int32(len(b)), term: header.PartitionLeaderEpoch, crc: header.CRC})
		end, term = header.NextOffset(), uint64(header.PartitionLeaderEpoch)
		return nil
	})

	if err == nil && len(refs) == 0 {
		err = fmt.Errorf("%w: no complete batch", errEntry)
	}
	return refs, end, err
}

// installSourceSnapshot fetches a snapshot and restarts the log at its end.
func (q *Quorum) installSourceSnapshot(id SnapshotID) error {
	err := q.copySnapshot(id, func(position int64) ([]byte, int64, error) {
		return q.opts.Source.FetchSnapshot(id, position, q.opts.MaxSnapshotPart)
	})
	if err != nil {
		return err
	}

	header, err := walkSnapshot(q.opts.FS, q.opts.Dir, id, partSuffix, nil)
	if err != nil {
		return err
	}

	// Reset the table first, so that concurrent readers see that the log is being restarted.
	q.mu.Lock()
	q.hard.advanceTerm(uint64(id.Epoch))
	q.table = newEntryTable(header.position())
	q.confHistory = nil
	q.setConfLocked(header.Index, header.Members, header.Mode)
	q.mu.Unlock()

	q.disk.hard.advanceTerm(uint64(id.Epoch))
	if err := q.disk.restart(id); err != nil {
		return fatalError{err}
	}

	q.mu.Lock()
	defer q.mu.Unlock()
	q.finishRestoreLocked(&header)
	return nil
}

// deleteCopy closes an observer's copy of the log and deletes it.
func (q *Quorum) deleteCopy() error {
	q.copyDeleted.Store(true)
	return errors.Join(q.disk.log.Close(false), discard(q.opts.FS, q.opts.Dir, 0))
}

// appendFetched writes complete batches to an observer's log, and syncs it now and then. epoch is the epoch of the last batch.
func (d *disk) appendFetched(raw []byte, epoch int32) error {
	// The term is saved first, because the loader rejects a log whose last epoch exceeds it.
	if d.hard.Term < uint64(epoch) {
		d.hard.advanceTerm(uint64(epoch))
		if err := d.saveHard(); err != nil {
			return err
		}
	}

	d.dirty = true
	if _, err := d.log.AppendAsFollower(raw); err != nil {
		return err
	}

	if d.log.EndOffset() == 0 || d.log.Size()-d.syncedBytes < observerSyncBytes {
		return nil
	}
	d.syncedBytes = d.log.Size()
	return d.sync()
}
