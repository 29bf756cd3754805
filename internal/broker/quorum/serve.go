package quorum

import (
	"time"
)

// FetchResult is the result of an observer's fetch from the committed log.
type FetchResult struct {
	// Batches holds complete batches, starting at the requested offset. It is empty if there are no new records.
	Batches []byte
	// LogStartOffset and HighWatermark (exclusive) bound the offsets that can be fetched.
	HighWatermark, LogStartOffset int64
	// Snapshot, if set, is the snapshot that the observer must load first, because the log no longer contains the
	// requested offset.
	Snapshot *SnapshotID
	// Diverged is set if the observer has records that were never committed here. Diverging is then the end offset and the
	// epoch of this log's batch that contains the last offset before the requested one.
	Diverged  bool
	Diverging SnapshotID
}

// FetchCommitted returns up to approximately maxBytes of the committed log, starting at offset. lastEpoch is the epoch
// of the batch that ends at offset; it is ignored for offset 0.
func (q *Quorum) FetchCommitted(offset int64, lastEpoch int32, maxBytes int) (FetchResult, error) {
	q.mu.Lock()
	result := FetchResult{HighWatermark: q.highWatermark, LogStartOffset: q.table.anchor.endOffset}
	if snapshot := q.snapshotForLocked(offset); snapshot != nil && snapshot.ID.EndOffset > offset {
		result.Snapshot = &snapshot.ID
		q.mu.Unlock()
		return result, nil
	}

	// An offset above the high watermark proves nothing: this controller may be behind the one that the observer used before.
	// Nor does one below the start of the log, which gets here while a snapshot from the leader is being installed.
	if offset > 0 && offset >= result.LogStartOffset && offset <= q.highWatermark {
		pos, ok := q.table.find(offset)
		if !ok || pos.term != uint64(lastEpoch) {
			result.Diverged = true
			result.Diverging = SnapshotID{EndOffset: pos.endOffset, Epoch: int32(pos.term)}
		}
	}

	nothingToRead := result.Diverged || offset >= q.highWatermark || offset < result.LogStartOffset
	q.pins++
	q.mu.Unlock()
	defer q.unpin()
	if nothingToRead {
		return result, nil
	}

	var err error
	result.Batches, err = q.readCommitted(offset, maxBytes, result.HighWatermark)
	return result, err
}

// AwaitCommitted blocks until the high watermark exceeds offset, maxWait elapses, or stop is closed. While a snapshot is being
// installed, the log cannot be read, so it also waits for the end of the installation.
func (q *Quorum) AwaitCommitted(offset int64, maxWait time.Duration, stop <-chan struct{}) {
	timeout := time.NewTimer(maxWait)
	defer timeout.Stop()
	for {
		q.mu.Lock()
		restoring := q.highWatermark < q.table.anchor.endOffset
		if (q.highWatermark > offset && !restoring) || q.stopped || q.failed != nil {
			q.mu.Unlock()
			return
		}

		// The channel is taken in the same critical section as the check, so a commit after the unlock closes it.
		if q.commits == nil {
			q.commits = make(chan struct{})
		}
		commits := q.commits
		q.mu.Unlock()

		select {
		case <-commits:
		case <-timeout.C:
			return
		case <-stop:
			return
		}
	}
}
