package commitlog

import (
	"fmt"
	"math"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// maxGapFillers limits the empty batches that one AppendMirrored adds, because each takes a segment.
const maxGapFillers = 512

// AppendMirrored appends batches from another cluster at their own offsets, as the leader of the given epoch, and returns the log end
// offset. It overwrites the leader epochs in b, and otherwise behaves like Replicate. Gaps do not count as purges, because no replica of
// this log has had the missing records.
func (l *Log) AppendMirrored(epoch int32, b []byte) (end int64, err error) {
	l.mu.Lock()
	if err = l.enterEpochLocked(epoch); err == nil {
		b, err = l.adoptBatchesLocked(b, epoch)
	}
	if err == nil {
		_, err = l.appendFetchedLocked(b, 0, 0) // no gap is rejected, and none counts as a purge
	}
	l.mu.Unlock()

	if err == nil {
		err = l.Commit() // applies flush.messages
	}
	return l.end.Load(), err
}

// adoptBatchesLocked sets the leader epoch of the complete batches in b, and fills two kinds of gaps with empty batches.
//
// A gap normally lies inside a segment. One that exceeds the range of an index would lie between two, where recovery takes it for lost
// records. A gap at the start of an epoch would make the epoch start later on the followers, which then would not tell a deposed leader to
// truncate the records that it has there.
func (l *Log) adoptBatchesLocked(b []byte, epoch int32) ([]byte, error) {
	next := l.next
	previous, _ := l.epochs.at(next - 1)
	var filled []byte // b[:copied], with the empty batches inserted
	copied, fillers := 0, 0

	for at := 0; len(b)-at >= batch.HeaderSize; {
		header, err := batch.ParseHeader(b[at:])
		if err != nil || header.Size() > len(b)-at {
			break // checkFetchedLocked reports any error
		}
		if header.BaseOffset < 0 || header.NextOffset() <= header.BaseOffset {
			return nil, fmt.Errorf("%w: its offsets are %d to %d", ErrInvalidBatch, header.BaseOffset, header.LastOffset())
		}
		if header.ProducerID == ResetProducerID && !header.IsControl() {
			return nil, fmt.Errorf("%w at offset %d: its producer ID is reserved", ErrInvalidBatch, header.BaseOffset)
		}

		batch.SetLeaderEpoch(b[at:], epoch)
		startsEpoch := at == 0 && previous != epoch
		for next < header.BaseOffset && (header.LastOffset()-next > math.MaxInt32 || startsEpoch) {
			fillers++
			if fillers > maxGapFillers {
				return nil, fmt.Errorf("%w: offset %d is implausibly far beyond the previous batch", ErrInvalidBatch, header.BaseOffset)
			}
			to := next + min(header.BaseOffset-next, math.MaxInt32)
			filled = append(filled, b[copied:at]...)
			filled = batch.AppendEmpty(filled, batch.Header{
				BaseOffset:           next,
				LastOffsetDelta:      int32(to - next - 1),
				PartitionLeaderEpoch: epoch,
				MaxTimestamp:         header.MaxTimestamp,
				ProducerID:           batch.NoProducerID,
				ProducerEpoch:        batch.NoProducerEpoch,
				BaseSequence:         batch.NoSequence,
			})
			copied, next = at, to
		}

		next = header.NextOffset()
		at += header.Size()
	}

	if fillers == 0 {
		return b, nil
	}
	return append(filled, b[copied:]...), nil
}

// AppendReset appends an abort marker for each open transaction and then a ResetMarker, whose offset it returns.
func (l *Log) AppendReset(epoch int32) (offset int64, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.enterEpochLocked(epoch); err != nil {
		return Unknown, err
	}
	if err := l.loadProducersLocked(); err != nil {
		return Unknown, err
	}

	var markers []byte
	next := l.next
	nowMs := l.env.Now()
	add := func(marker []byte) {
		batch.SetBaseOffset(marker, next)
		batch.SetLeaderEpoch(marker, epoch)
		markers = append(markers, marker...)
		next++
	}

	for _, t := range l.producers.open {
		p := l.producers.byID[t.producerID]
		add(batch.BuildMarker(p.id, p.epoch, batch.EndTxnMarker{CoordinatorEpoch: p.coordinatorEpoch}, nowMs))
	}
	add(ResetMarker(nowMs))

	// Stage rejects ResetProducerID, so the markers take the path of fetched batches.
	_, err = l.appendFetchedLocked(markers, 0, 0)
	return next - 1, err
}

// BytesFrom returns the size of the log from the start of one of its slices on, or 0 for one that is empty or not from a segment. It
// performs no I/O.
func (l *Log) BytesFrom(s *Slice) int64 {
	if s.size == 0 || s.seg == nil {
		return 0
	}
	return s.seg.size.Load() - s.pos + l.BytesAfter(s.seg.base)
}

// BytesAfter returns the size of the segments that start after offset. It performs no I/O.
func (l *Log) BytesAfter(offset int64) (bytes int64) {
	list := l.segmentList()
	for _, seg := range list[segmentFor(list, offset)+1:] {
		bytes += seg.size.Load()
	}
	return bytes
}
