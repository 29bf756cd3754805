package replica

import (
	"context"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// Special timestamps of ListOffsets.
const (
	LatestTimestamp                int64 = -1
	EarliestTimestamp              int64 = -2
	MaxTimestamp                   int64 = -3 // KIP-734
	EarliestLocalTimestamp         int64 = -4 // KIP-405
	LatestTieredTimestamp          int64 = -5 // KIP-1005
	EarliestPendingUploadTimestamp int64 = -6 // KIP-1023
)

// OffsetQuery is a request to look up an offset by timestamp.
type OffsetQuery struct {
	Timestamp     int64 // milliseconds, or one of the constants above
	LeaderEpoch   int32 // the client's current leader epoch, or -1
	CommittedOnly bool  // up to the last stable offset
	ToLogEnd      bool  // up to the end of the log, for other brokers
}

// FoundOffset is the result of an OffsetQuery. All fields are -1 if no record matches.
type FoundOffset struct {
	Offset      int64
	Timestamp   int64
	LeaderEpoch int32
}

var offsetNotFound = FoundOffset{Offset: unknownOffset, Timestamp: batch.NoTimestamp, LeaderEpoch: batch.NoLeaderEpoch}

// OffsetFor handles one partition of a ListOffsets request. It may wait for the object store; see NeedsStore.
func (p *Partition) OffsetFor(query OffsetQuery) (FoundOffset, error) {
	return p.OffsetForContext(p.topic.set.ctx, query)
}

// OffsetForContext is like OffsetFor, but returns wire.RequestTimedOut if ctx ends while it waits for the store.
func (p *Partition) OffsetForContext(ctx context.Context, query OffsetQuery) (FoundOffset, error) {
	leader, err := p.leaderFor(query.LeaderEpoch)
	if err == nil && !query.ToLogEnd && !p.serves(leader) {
		err = ErrNotLeader
	}
	if err != nil {
		return offsetNotFound, err
	}
	if err := p.load(); err != nil {
		return offsetNotFound, err
	}

	watermark := p.HighWatermark() // read once, because it can change concurrently
	end, err := p.fetchableEnd(query, watermark)
	if err != nil {
		return offsetNotFound, err
	}

	// A new leader's high watermark may be lower than one that consumers have already seen.
	behind := !query.ToLogEnd && leader.epochStart > watermark
	switch query.Timestamp {
	case LatestTimestamp:
		if behind {
			return offsetNotFound, ErrOffsetNotAvailable
		}
		return FoundOffset{Offset: end, Timestamp: batch.NoTimestamp, LeaderEpoch: leader.epoch}, nil
	case EarliestTimestamp, EarliestLocalTimestamp:
		start := p.log.StartOffset()
		if query.Timestamp == EarliestLocalTimestamp {
			start = p.log.LocalStartOffset()
		}
		epoch := p.log.EpochAt(start)
		if epoch == batch.NoLeaderEpoch && start == p.log.EndOffset() { // the log is empty, and its first record will have this epoch
			epoch = leader.epoch
		}
		return FoundOffset{Offset: start, Timestamp: batch.NoTimestamp, LeaderEpoch: epoch}, nil
	case LatestTieredTimestamp, EarliestPendingUploadTimestamp:
		return p.tieredOffset(query.Timestamp, end), nil
	}

	found, ok, err := p.lookUpTiered(ctx, query.Timestamp)
	switch {
	case err != nil:
		return offsetNotFound, err
	case ok && found.Offset < end:
		return found, nil
	case behind:
		return offsetNotFound, ErrOffsetNotAvailable // a match may be among the committed records that the high watermark has yet to cover
	}
	return offsetNotFound, nil
}

// fetchableEnd returns the exclusive offset up to which the client may read.
func (p *Partition) fetchableEnd(query OffsetQuery, watermark int64) (int64, error) {
	switch {
	case query.ToLogEnd:
		return p.log.EndOffset(), nil
	case query.CommittedOnly:
		stable, err := p.log.LastStableOffset(watermark)
		return stable, p.report(err)
	}
	return watermark, nil
}

// lookUp searches the local log.
func (p *Partition) lookUp(timestamp int64) (FoundOffset, bool, error) {
	if timestamp == MaxTimestamp {
		found, ok, err := p.log.MaxTimestamp()
		return FoundOffset(found), ok, p.report(err)
	}
	found, ok, err := p.log.OffsetForTime(timestamp)
	return FoundOffset(found), ok, p.report(err)
}

// EndOfEpoch handles one partition of an OffsetForLeaderEpoch request. It returns the largest leader epoch in the log
// that is at most epoch, and its end offset, or -1 for both if there is none. clientEpoch is the client's current
// leader epoch, or -1.
func (p *Partition) EndOfEpoch(clientEpoch, epoch int32) (found int32, endOffset int64, err error) {
	leader, err := p.leaderFor(clientEpoch)
	if err != nil {
		return batch.NoLeaderEpoch, unknownOffset, err
	}
	if err := p.load(); err != nil {
		return batch.NoLeaderEpoch, unknownOffset, err
	}

	if epoch == leader.epoch {
		return epoch, p.log.EndOffset(), nil
	}
	// An epoch from before the copy began is one of the source's.
	if m := leader.mirror; m != nil && epoch >= 0 && epoch < m.BaseEpoch {
		return epoch, m.sourceEnd(p.log.EndOffset()), nil
	}

	found, endOffset = p.log.EndOffsetForEpoch(epoch)
	return found, endOffset, nil
}

// EndOfEpochForConsumer is like EndOfEpoch, but also knows the earlier epochs of a log that has never held a record. A consumer would
// take an unknown epoch for truncation, and reset its position.
func (p *Partition) EndOfEpochForConsumer(clientEpoch, epoch int32) (found int32, endOffset int64, err error) {
	found, endOffset, err = p.EndOfEpoch(clientEpoch, epoch)
	if err != nil || found >= 0 || epoch < 0 {
		return found, endOffset, err
	}

	leader, err := p.leaderFor(clientEpoch)
	if err == nil && epoch < leader.epoch && p.log.EndOffset() == 0 {
		return epoch, 0, nil
	}
	return found, endOffset, err
}
