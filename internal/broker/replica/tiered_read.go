package replica

import (
	"context"
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// Errors of remote reads. They never wrap the store's error, so that they cannot be mistaken for a failure of the local
// disk or for an offset that is out of range.
const (
	// ErrRemoteStorage indicates that records exist but cannot be read from the remote log. Clients retry.
	ErrRemoteStorage = wire.KafkaStorageError
	// ErrDownloading indicates that Read has started a download. The partition's watchers are notified when it ends.
	ErrDownloading = wire.OffsetNotAvailable
)

var (
	errNoStore = errors.New("the partition has a remote log, but storage.url is not set on this broker")
	errGap     = errors.New("the records between the remote log and the local log are missing")
)

// maxPointerRetries limits how often a lookup that has failed is repeated because the pointer has changed.
const maxPointerRetries = 3

// readRemote serves a read below the local start offset. It does not block. On a cache miss it returns ErrDownloading and
// calls q.ready later. A failed read is repeated as long as the pointer changes during the attempt.
func (p *Partition) readRemote(q clientRead) (commitlog.Slice, []commitlog.AbortedTxn, error) {
	if q.ready == nil {
		q.ready = p.notifyReadable
	}
	for {
		r := p.remote.Load()
		if q.offset < p.log.StartOffset() || (r != nil && q.offset < r.StartOffset) {
			return commitlog.Slice{}, nil, ErrOffsetOutOfRange
		}
		if r == nil && q.offset >= p.log.LocalStartOffset() && !p.log.Corrupt() {
			return p.read(q) // a download has completed in the meantime
		}

		records, aborted, err := p.readThrough(r, q)
		switch {
		case err == nil && records.Len() == 0 && records.NextOffset > q.offset:
			// Compaction had removed the rest of the remote log's offsets (KAFKA-15388).
			q.offset = records.NextOffset
			if q.offset < q.end {
				return p.read(q)
			}
			return commitlog.Slice{}, nil, nil
		case err == nil:
			return records, aborted, nil
		case errors.Is(err, remotelog.ErrPending):
			return records, nil, ErrDownloading
		case p.remote.Load() == r: // otherwise the loop tries the new pointer
			p.topic.counts.Remote().FetchErrors.Inc()
			return records, nil, p.remoteFailure("Failed to read from remote storage", err)
		}
	}
}

// readThrough reads from the remote log that r refers to.
func (p *Partition) readThrough(r *pointer, q clientRead) (records commitlog.Slice, aborted []commitlog.AbortedTxn, err error) {
	if r == nil || q.offset >= r.EndOffset {
		return records, nil, errGap
	}
	log, err := p.remoteLog(r)
	if err != nil {
		return records, nil, err
	}
	if q.committedOnly && p.recovery.Load() != nil && p.log.NeedsRemoteState() {
		p.ResumeRecovery()
		return records, nil, errors.New("the local transaction indexes are being repaired")
	}

	got, err := log.Read(remotelog.Query{Offset: q.offset, MaxOffset: q.end, MaxBytes: q.maxBytes, MinOneBatch: q.minOne,
		Committed: q.committedOnly}, q.ready)
	if err != nil {
		return records, nil, err
	}
	records = commitlog.MemorySlice(got.Bytes, got.FirstOffset, got.NextOffset, got.Release)
	if records.Len() == 0 {
		records.Release()
		return records, nil, nil
	}

	if q.committedOnly {
		// A transaction may have been aborted after the remote end (KAFKA-17801).
		later, err := p.log.AbortedAfter(r.EndOffset, got.NextOffset)
		if err != nil {
			records.Release()
			return commitlog.Slice{}, nil, p.report(err)
		}
		// The capacity is clipped, so that append does not write to the reader's array.
		aborted = append(got.Aborted[:len(got.Aborted):len(got.Aborted)], later...)
	}

	counts := p.topic.counts.Remote()
	counts.FetchRequests.Inc()
	counts.FetchBytes.Add(int64(records.Len()))
	return records, aborted, nil
}

// remoteFailureLogMs is the minimum interval between log messages about failed remote reads.
const remoteFailureLogMs = 10_000

// remoteFailure logs the cause of a failed remote read and returns the error for the client.
func (p *Partition) remoteFailure(message string, cause error) error {
	s := p.topic.set
	nowMs, dueMs := s.monotonicMs(), s.remoteLogDueMs.Load()
	if nowMs >= dueMs && s.remoteLogDueMs.CompareAndSwap(dueMs, nowMs+remoteFailureLogMs) {
		s.log.Warn(message+"; clients will retry", "topic", p.topic.Name, "partition", p.number, "err", cause)
	}
	return ErrRemoteStorage
}

// NeedsStore reports whether OffsetFor may have to wait for the object store to look up a timestamp.
func (p *Partition) NeedsStore(timestamp int64) bool {
	return (timestamp >= 0 || timestamp == MaxTimestamp) && p.remote.Load() != nil && p.log.LocalStartOffset() > p.log.StartOffset()
}

// lookUpTiered searches the remote log and then the local one. If segments that it has searched in neither are evicted in
// between, it starts again.
func (p *Partition) lookUpTiered(ctx context.Context, timestamp int64) (FoundOffset, bool, error) {
	for attempt := 0; ; attempt++ {
		r := p.remote.Load()
		remote, inRemote, searchedTo, err := p.lookUpRemote(ctx, r, timestamp)
		// The remote log has the lower offsets, so its match is the first. The highest timestamp can be in either log.
		if err == nil && inRemote && timestamp != MaxTimestamp {
			return remote, true, nil
		}

		if err == nil {
			local, inLocal, err := p.lookUp(timestamp)
			switch {
			case err != nil:
				return local, false, err
			case p.log.LocalStartOffset() > max(searchedTo, p.log.StartOffset()):
			// On a tie for the highest timestamp, the lower offset wins.
			case inRemote && (!inLocal || local.Timestamp <= remote.Timestamp):
				return remote, true, nil
			default:
				return local, inLocal, nil
			}
		}

		// A search has failed, or there are offsets that neither has covered.
		switch changed := p.remote.Load() != r; {
		case ctx.Err() != nil:
			return offsetNotFound, false, wire.RequestTimedOut
		case changed && (err == nil || attempt < maxPointerRetries):
			continue
		case err == nil && r != nil && searchedTo < r.EndOffset:
			continue // the remote log was not searched, because nothing had been evicted yet
		case err == nil:
			err = errGap
		}
		return offsetNotFound, false, p.remoteFailure("Failed to look up a timestamp in remote storage", err)
	}
}

// lookUpRemote searches the remote log if it has records that are not local. It covers the offsets below searchedTo.
func (p *Partition) lookUpRemote(ctx context.Context, r *pointer, timestamp int64) (_ FoundOffset, ok bool, searchedTo int64, _ error) {
	start := p.log.StartOffset()
	if r == nil || start >= r.EndOffset || p.log.LocalStartOffset() == start {
		return offsetNotFound, false, start, nil
	}

	visible := *r
	visible.StartOffset = max(r.StartOffset, start)
	log, err := p.remoteLog(&visible)
	if err != nil {
		return offsetNotFound, false, start, err
	}

	var found commitlog.TimestampedOffset
	if timestamp == MaxTimestamp {
		found, ok, err = log.MaxTimestamp(ctx)
	} else {
		found, ok, err = log.OffsetForTime(ctx, timestamp)
	}
	if err != nil {
		return offsetNotFound, false, start, fmt.Errorf("timestamp %d: %w", timestamp, err)
	}
	return FoundOffset(found), ok, r.EndOffset, nil
}

// tieredOffset handles LatestTieredTimestamp and EarliestPendingUploadTimestamp. As in Kafka, the first offset to upload is
// the log start offset until something has been uploaded, and is reported only if the client may read it.
func (p *Partition) tieredOffset(timestamp, end int64) FoundOffset {
	r := p.remote.Load()
	offset := unknownOffset
	switch {
	case r == nil && !p.log.Config().Remote: // the partition is not tiered
	case timestamp == LatestTieredTimestamp && r != nil && !r.empty():
		return FoundOffset{Offset: r.EndOffset - 1, Timestamp: batch.NoTimestamp, LeaderEpoch: r.LastEpoch}
	case timestamp == LatestTieredTimestamp: // nothing has been uploaded
	case r == nil:
		offset = p.log.StartOffset()
	default:
		offset = max(r.EndOffset, p.log.StartOffset())
	}

	if offset == unknownOffset || offset >= end {
		return offsetNotFound
	}
	return FoundOffset{Offset: offset, Timestamp: batch.NoTimestamp, LeaderEpoch: p.log.EpochAt(offset)}
}
