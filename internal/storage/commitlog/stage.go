package commitlog

import (
	"fmt"
	"math"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// AppendCheck specifies how Stage validates a batch.
type AppendCheck struct {
	Origin Origin
	// Header is the decoded batch header. If it is nil, Stage decodes the header.
	Header *batch.Header
	// NotFirst is set if the batch is known not to be its producer's first. It is rejected if the log has no state for
	// the producer.
	NotFirst bool
	// FromZero requires an unknown producer to start at sequence 0 (KIP-890).
	FromZero bool
	// Guarded requires a batch that begins a transaction to be verified; see BeginVerification.
	Guarded bool
	// Bumped is set if a marker's epoch is higher than that of the records it ends. Open records
	// with the marker's own epoch belong to the next transaction (KIP-1228).
	Bumped bool
}

// AppendInfo is the result of an append.
type AppendInfo struct {
	BaseOffset      int64
	LastOffset      int64
	LogAppendTimeMs int64 // batch.NoTimestamp unless the topic uses LogAppendTime
	LogStartOffset  int64
	// Duplicate is set if the batch was already in the log, in which case the offsets are those of the original. The
	// original may be staged but not yet committed.
	Duplicate bool
}

// staged holds batches that have been assigned offsets but not yet written.
type staged struct {
	bufs  [][]byte
	bytes int64
	// aborted holds the transactions aborted by staged markers.
	aborted []completedTxn
}

// add stages a batch. If it is contiguous in memory with the previous one, as in a fetch response, the two share one
// buffer.
func (s *staged) add(b []byte) {
	s.bytes += int64(len(b))
	if n := len(s.bufs); n > 0 {
		last := s.bufs[n-1]
		end := len(last)
		contiguous := cap(last)-end >= len(b) && &last[:end+1][end] == &b[0]
		if contiguous {
			s.bufs[n-1] = last[:end+len(b)]
			return
		}
	}
	s.bufs = append(s.bufs, b)
}

func (s *staged) reset() {
	clear(s.bufs)
	*s = staged{bufs: s.bufs[:0], aborted: s.aborted[:0]}
}

// Stage assigns offsets to batch b and queues it for the next Commit.
//
// b must be a single batch that passed batch.Validate or was built by the broker. Its base offset, leader epoch and,
// for LogAppendTime topics, timestamp are modified in place. The log retains b, so the caller must not modify it until
// Commit has returned, with or without an error.
//
// epoch is the caller's leader epoch. Stage returns ErrStaleEpoch, a producer state error, ErrMessageTooLarge,
// ErrRecordListTooLarge, ErrInvalidBatch, ErrStorage or ErrClosed. On error, nothing is staged.
func (l *Log) Stage(epoch int32, b []byte, check AppendCheck) (AppendInfo, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if err := l.checkWritableLocked(); err != nil {
		return AppendInfo{}, err
	}
	if err := l.checkEpochLocked(epoch); err != nil {
		return AppendInfo{}, err
	}

	header, err := check.header(b)
	if err != nil {
		return AppendInfo{}, fmt.Errorf("%w: %w", ErrInvalidBatch, err)
	}
	if header.Size() != len(b) {
		return AppendInfo{}, fmt.Errorf("%w: %w", ErrInvalidBatch, errWrongSize)
	}
	cfg := l.Config()
	if err := checkSize(cfg, len(b), check.Origin); err != nil {
		return AppendInfo{}, err
	}

	if err := l.loadProducersLocked(); err != nil {
		return AppendInfo{}, err
	}

	var marker *markerInfo // nil unless the batch is a transaction marker
	if header.HasProducerID() {
		if err := l.loadRecentBatchesLocked(&header, check.Origin); err != nil {
			return AppendInfo{}, err
		}

		// Duplicates are detected before the sequence check, which would reject a retry as out of order.
		if dup := l.duplicateLocked(&header, check.Origin); dup != nil {
			return l.duplicateInfo(dup), nil
		}

		mustBeKnown := check.NotFirst || (check.FromZero && header.BaseSequence > 0)
		if mustBeKnown && l.producers.byID[header.ProducerID] == nil {
			return AppendInfo{}, fmt.Errorf("unknown producer %d cannot start at sequence %d: %w",
				header.ProducerID, header.BaseSequence, ErrOutOfOrderSequence)
		}
		if marker, err = l.checkProducerLocked(&header, b, &check); err != nil {
			return AppendInfo{}, err
		}
		if check.Origin == Client && !l.admitsProducerLocked(header.ProducerID) {
			return AppendInfo{}, ErrTooManyProducers
		}
		if check.Origin == Client && header.IsTransactional() {
			if err := l.checkBeginLocked(epoch, &header, check.Guarded); err != nil {
				return AppendInfo{}, err
			}
		}
	}

	// The roll precedes the update of the producer state, because the snapshot that it writes must not include this batch.
	if err := l.maybeRollLocked(cfg, &header, l.next+int64(header.LastOffsetDelta)); err != nil {
		return AppendInfo{}, err
	}
	return l.assignLocked(cfg, epoch, b, &header, marker)
}

// header returns the header of b, and decodes it unless the caller has done so.
func (c *AppendCheck) header(b []byte) (batch.Header, error) {
	if c.Header != nil {
		return *c.Header, nil
	}
	return batch.ParseHeader(b)
}

var errWrongSize = &batch.Error{Kind: batch.Corrupt, Message: "Record batch is corrupt (its length field does not match its size)"}

// checkEpochLocked returns ErrStaleEpoch if epoch is older than the newest epoch in the log, or has been fenced.
func (l *Log) checkEpochLocked(epoch int32) error {
	if err := l.loadEpochsLocked(); err != nil {
		return err
	}

	latest, _ := l.epochs.latest()
	latest = max(latest, l.fence.Load())
	if epoch < latest {
		return fmt.Errorf("leader epoch %d is older than the current epoch %d: %w", epoch, latest, ErrStaleEpoch)
	}
	return nil
}

// checkSize returns an error if a batch of size bytes exceeds a limit that applies to its origin.
func checkSize(cfg *Config, size int, origin Origin) error {
	if origin == Client && int64(size) > cfg.MaxMessageBytes { // coordinators enforce their own limit
		return fmt.Errorf("batch of %d bytes, max.message.bytes is %d: %w", size, cfg.MaxMessageBytes, ErrMessageTooLarge)
	}
	if int64(size) > cfg.SegmentBytes && origin != RaftLeader {
		return fmt.Errorf("batch of %d bytes, segment.bytes is %d: %w", size, cfg.SegmentBytes, ErrRecordListTooLarge)
	}
	return nil
}

// markerInfo is the content of a transaction marker.
type markerInfo struct {
	batch.EndTxnMarker
	timestampMs int64
}

// duplicateLocked returns the recent batch of which the given one is a retry, or nil. Only the data batches of clients
// have sequence numbers.
func (l *Log) duplicateLocked(header *batch.Header, origin Origin) *batchMeta {
	if origin != Client || header.IsControl() {
		return nil
	}
	if p := l.producers.byID[header.ProducerID]; p != nil {
		return p.duplicate(header)
	}
	return nil
}

// duplicateInfo returns the result of the original append for a retried batch.
func (l *Log) duplicateInfo(m *batchMeta) AppendInfo {
	info := AppendInfo{
		BaseOffset:      m.firstOffset(),
		LastOffset:      m.lastOffset,
		LogAppendTimeMs: batch.NoTimestamp,
		LogStartOffset:  l.start.Load(),
		Duplicate:       true,
	}
	if l.Config().LogAppendTime {
		info.LogAppendTimeMs = m.timestamp
	}
	return info
}

// checkProducerLocked checks a batch against its producer's state, and returns its content if it is a transaction marker.
// On the leader, a marker also drops the verification guard of the transaction that it ends; see dropGuardLocked.
func (l *Log) checkProducerLocked(header *batch.Header, b []byte, check *AppendCheck) (*markerInfo, error) {
	// A follower accepts what its leader has already checked.
	needsCheck := check.Origin == Client || check.Origin == Coordinator
	if needsCheck {
		if err := l.producers.check(header, check.Origin); err != nil {
			return nil, err
		}
	}

	if !header.IsControl() {
		return nil, nil
	}
	marker, timestampMs, isMarker, err := batch.ParseMarker(b)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalidBatch, err)
	}
	if !isMarker {
		return nil, nil
	}

	if needsCheck {
		l.dropGuardLocked(header, check.Bumped)
		if err := l.producers.checkMarker(header, marker, check.Bumped); err != nil {
			return nil, err
		}
	}
	return &markerInfo{marker, timestampMs}, nil
}

// assignLocked sets offset, epoch and timestamp in b and stages it.
func (l *Log) assignLocked(cfg *Config, epoch int32, b []byte, header *batch.Header, marker *markerInfo) (AppendInfo, error) {
	if l.next > math.MaxInt64-int64(header.LastOffsetDelta)-1 {
		return AppendInfo{}, fmt.Errorf("%w: offset overflow", ErrInvalidBatch)
	}

	info := AppendInfo{
		BaseOffset:      l.next,
		LastOffset:      l.next + int64(header.LastOffsetDelta),
		LogAppendTimeMs: batch.NoTimestamp,
		LogStartOffset:  l.start.Load(),
	}
	batch.SetBaseOffset(b, l.next)
	batch.SetLeaderEpoch(b, epoch)
	if cfg.LogAppendTime && !header.IsControl() {
		info.LogAppendTimeMs = l.env.Now()
		batch.SetLogAppendTime(b, info.LogAppendTimeMs)
		header.MaxTimestamp = info.LogAppendTimeMs
	}
	header.BaseOffset, header.PartitionLeaderEpoch = l.next, epoch

	l.addLocked(b, header, marker)
	return info, nil
}

// addLocked stages a batch whose offsets are already assigned. The batch must fit in the active segment.
func (l *Log) addLocked(b []byte, header *batch.Header, marker *markerInfo) {
	list := l.segmentList()
	active := list[len(list)-1]

	l.recordEpochLocked(header)
	if header.Count == 0 {
		active.hasEmptyBatch.Store(true)
	}
	active.index.Load().addBatch(active.base, header, active.size.Load()+l.staged.bytes, l.Config().IndexIntervalBytes)
	if header.HasProducerID() {
		l.updateProducersLocked(header, marker)
		l.chargeProducersLocked()
	}

	l.staged.add(b)
	l.next = header.NextOffset()
	l.flush.records += int64(header.LastOffsetDelta) + 1
}

// updateProducersLocked applies a staged batch to the producer state. Control batches other than markers change nothing.
func (l *Log) updateProducersLocked(header *batch.Header, marker *markerInfo) {
	switch {
	case !header.IsControl():
		l.producers.update(header)
		if header.IsTransactional() {
			l.updateTxnStateLocked()
		}
	case marker != nil:
		txn, endsTxn := l.producers.complete(header, marker.EndTxnMarker, marker.timestampMs)
		if !endsTxn {
			return // the producer had no open transaction in this log, or this is a reset marker
		}

		// The transaction holds back the last stable offset until the high watermark has passed its marker.
		l.unreplicatedTxns = append(l.unreplicatedTxns, txn)
		if txn.aborted {
			l.staged.aborted = append(l.staged.aborted, txn) // commitLocked adds it to the transaction index
		}
		l.updateTxnStateLocked()
	}
}
