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
// calls query.ready later. A failed read is repeated as long as the pointer changes during the attempt.
func (p *Partition) readRemote(query clientRead) (commitlog.Slice, []commitlog.AbortedTxn, error) {
	if query.ready == nil {
		query.ready = p.notifyReadable
	}
	for {
		remote := p.remote.Load()
		if query.offset < p.log.StartOffset() || (remote != nil && query.offset < remote.StartOffset) {
			return commitlog.Slice{}, nil, ErrOffsetOutOfRange
		}
		if remote == nil && query.offset >= p.log.LocalStartOffset() && !p.log.Corrupt() {
			return p.read(query) // a download has completed in the meantime
		}

		records, aborted, err := p.readThrough(remote, query)
		switch {
		case err == nil && records.Len() == 0 && records.NextOffset > query.offset:
			// Compaction had removed the rest of the remote log's offsets (KAFKA-15388).
			query.offset = records.NextOffset
			if query.offset < query.end {
				return p.read(query)
			}
			return commitlog.Slice{}, nil, nil
		case err == nil:
			return records, aborted, nil
		case errors.Is(err, remotelog.ErrPending):
			return records, nil, ErrDownloading
		case p.remote.Load() == remote: // otherwise the loop tries the new pointer
			p.topic.counts.Remote().FetchErrors.Inc()
			return records, nil, p.remoteFailure("Failed to read from remote storage", err)
		}
	}
}

// readThrough reads from the remote log that a pointer refers to.
func (p *Partition) readThrough(
	remote *manifestPointer, query clientRead,
) (records commitlog.Slice, aborted []commitlog.AbortedTxn, err error) {
	if remote == nil || query.offset >= remote.EndOffset {
		return records, nil, errGap
	}
	log, err := p.remoteLog(remote)
	if err != nil {
		return records, nil, err
	}
	if query.committedOnly && p.recovery.Load() != nil && p.log.NeedsRemoteState() {
		p.ResumeRecovery()
		return records, nil, errors.New("the local transaction indexes are being repaired")
	}

	chunk, err := log.Read(remotelog.Query{
		Offset:      query.offset,
		MaxOffset:   query.end,
		MaxBytes:    query.maxBytes,
		MinOneBatch: query.minOne,
		Committed:   query.committedOnly,
	}, query.ready)
	if err != nil {
		return records, nil, err
	}
	records = commitlog.MemorySlice(chunk.Bytes, chunk.FirstOffset, chunk.NextOffset, chunk.Release)
	if records.Len() == 0 {
		records.Release()
		return records, nil, nil
	}

	if query.committedOnly {
		// A transaction may have been aborted after the remote end (KAFKA-17801).
		later, err := p.log.AbortedAfter(remote.EndOffset, chunk.NextOffset)
		if err != nil {
			records.Release()
			return commitlog.Slice{}, nil, p.report(err)
		}
		// The capacity is clipped, so that append does not write to the reader's array.
		aborted = append(chunk.Aborted[:len(chunk.Aborted):len(chunk.Aborted)], later...)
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
	searches := timestamp >= 0 || timestamp == MaxTimestamp
	return searches && p.remote.Load() != nil && p.log.LocalStartOffset() > p.log.StartOffset()
}

// lookUpTiered searches the remote log and then the local one. If segments that it has searched in neither are evicted in
// between, it starts again.
func (p *Partition) lookUpTiered(ctx context.Context, timestamp int64) (FoundOffset, bool, error) {
	for attempt := 0; ; attempt++ {
		remote := p.remote.Load()
		remoteMatch, inRemote, searchedTo, err := p.lookUpRemote(ctx, remote, timestamp)
		// The remote log has the lower offsets, so its match is the first. The highest timestamp can be in either log.
		if err == nil && inRemote && timestamp != MaxTimestamp {
			return remoteMatch, true, nil
		}

		if err == nil {
			localMatch, inLocal, err := p.lookUp(timestamp)
			switch {
			case err != nil:
				return localMatch, false, err
			case p.log.LocalStartOffset() > max(searchedTo, p.log.StartOffset()):
				// Some offsets were in neither search, so neither result can be trusted.
			case inRemote && (!inLocal || localMatch.Timestamp <= remoteMatch.Timestamp):
				return remoteMatch, true, nil // on a tie for the highest timestamp, the lower offset wins
			default:
				return localMatch, inLocal, nil
			}
		}

		// The remote search has failed, or there are offsets that neither has covered.
		switch changed := p.remote.Load() != remote; {
		case ctx.Err() != nil:
			return offsetNotFound, false, wire.RequestTimedOut
		case changed && (err == nil || attempt < maxPointerRetries):
			continue
		case err == nil && remote != nil && searchedTo < remote.EndOffset:
			continue // the remote log was not searched, because nothing had been evicted yet
		case err == nil:
			err = errGap
		}
		return offsetNotFound, false, p.remoteFailure("Failed to look up a timestamp in remote storage", err)
	}
}

// lookUpRemote searches the remote log if it has records that are not local. It covers the offsets below searchedTo.
func (p *Partition) lookUpRemote(
	ctx context.Context, remote *manifestPointer, timestamp int64,
) (_ FoundOffset, ok bool, searchedTo int64, _ error) {
	start := p.log.StartOffset()
	if remote == nil || start >= remote.EndOffset || p.log.LocalStartOffset() == start {
		return offsetNotFound, false, start, nil
	}

	visible := *remote
	visible.StartOffset = max(remote.StartOffset, start)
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
	return FoundOffset(found), ok, remote.EndOffset, nil
}

// tieredOffset handles LatestTieredTimestamp and EarliestPendingUploadTimestamp. As in Kafka, the first offset to upload is
// the log start offset until something has been uploaded, and is reported only if the client may read it.
func (p *Partition) tieredOffset(timestamp, end int64) FoundOffset {
	remote := p.remote.Load()
	offset := unknownOffset
	switch {
	case remote == nil && !p.log.Config().Remote: // the partition is not tiered
	case timestamp == LatestTieredTimestamp && remote != nil && !remote.empty():
		return FoundOffset{Offset: remote.EndOffset - 1, Timestamp: batch.NoTimestamp, LeaderEpoch: remote.LastEpoch}
	case timestamp == LatestTieredTimestamp: // the remote log has no records
	case remote == nil:
		offset = p.log.StartOffset()
	default:
		offset = max(remote.EndOffset, p.log.StartOffset())
	}

	if offset == unknownOffset || offset >= end {
		return offsetNotFound
	}
	return FoundOffset{Offset: offset, Timestamp: batch.NoTimestamp, LeaderEpoch: p.log.EpochAt(offset)}
}
