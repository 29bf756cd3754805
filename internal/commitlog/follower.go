package commitlog

import (
	"fmt"

	"github.com/brolga-io/brolga/internal/batch"
)

// AppendAsFollower appends the batches in b, which have their offsets and epochs from the
// leader, and commits them. An incomplete last batch is left out. Nothing is appended if one
// of the others is malformed or fails its CRC (ErrInvalidBatch), or does not continue the log
// (ErrUnexpectedOffset); gaps are allowed, because the leader's compaction leaves them.
//
// b is not kept. The result is how many bytes of b were appended.
func (l *Log) AppendAsFollower(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.changeableLocked(); err != nil {
		return 0, err
	}
	return l.appendFetchedLocked(b, 0)
}

func (l *Log) appendFetchedLocked(b []byte, gapsFrom int64) (int, error) {
	if err := l.commitLocked(); err != nil {
		return 0, err
	}
	if err := l.loadEpochsLocked(); err != nil {
		return 0, err
	}
	if err := l.loadProducersLocked(); err != nil {
		return 0, err
	}
	start := l.start.Load()
	if err := l.alignToFirstBatchLocked(b); err != nil {
		return 0, err
	}
	n, err := l.checkFetchedLocked(b, gapsFrom)
	if err != nil {
		return 0, err
	}
	if err := l.stageFetchedLocked(b[:n]); err != nil {
		l.staged.reset()
		return 0, err
	}
	if err := l.commitLocked(); err != nil {
		return 0, err
	}
	if start > l.start.Load() {
		return n, l.moveStartLocked(start)
	}
	return n, nil
}

// stageFetchedLocked stages batches that checkFetchedLocked has checked.
func (l *Log) stageFetchedLocked(b []byte) error {
	cfg := l.Config()
	for len(b) > 0 {
		h, err := batch.ParseHeader(b)
		if err != nil {
			return fmt.Errorf("%w: %w", ErrInvalidBatch, err)
		}
		raw := b[:h.Size()]
		b = b[h.Size():]
		marker, err := l.checkProducerLocked(&h, raw, &AppendCheck{Origin: Replication})
		if err != nil {
			return err
		}
		if err := l.makeRoomLocked(cfg, &h, h.LastOffset()); err != nil {
			return err
		}
		l.addLocked(raw, &h, marker)
	}
	return nil
}

// alignToFirstBatchLocked moves an empty log back to the start of the first batch of b if its end
// is inside that batch: the leader's log may start in the middle of a batch.
func (l *Log) alignToFirstBatchLocked(b []byte) error {
	h, err := batch.ParseHeader(b)
	if err != nil || h.BaseOffset >= l.next || h.LastOffset() < l.next {
		return nil // checkFetchedLocked reports it
	}
	for _, s := range l.segmentList() {
		if s.size.Load() > 0 {
			return nil
		}
	}
	return l.truncateFullyLocked(h.BaseOffset)
}

// checkFetchedLocked checks all complete batches in b and returns their
// length. No offset below gapsFrom may be missing.
func (l *Log) checkFetchedLocked(b []byte, gapsFrom int64) (int, error) {
	next := l.next
	epoch, _ := l.epochs.latest()
	at := 0
	for at < len(b) {
		if len(b)-at < batch.HeaderSize {
			break
		}
		h, err := batch.ParseHeader(b[at:])
		if err != nil {
			return 0, fmt.Errorf("%w at offset %d: %w", ErrInvalidBatch, next, err)
		}
		if h.Size() > len(b)-at {
			break
		}
		raw := b[at : at+h.Size()]
		switch {
		case !batch.CheckCRC(raw):
			return 0, fmt.Errorf("%w at offset %d: CRC mismatch", ErrInvalidBatch, h.BaseOffset)
		case h.BaseOffset < next:
			return 0, fmt.Errorf("batch at offset %d, log end %d: %w", h.BaseOffset, next, ErrUnexpectedOffset)
		case h.PartitionLeaderEpoch >= 0 && h.PartitionLeaderEpoch < epoch:
			return 0, fmt.Errorf("%w at offset %d: leader epoch %d after %d", ErrInvalidBatch, h.BaseOffset, h.PartitionLeaderEpoch, epoch)
		case h.IsControl() && h.HasProducerID():
			if _, _, _, err := batch.ParseMarker(raw); err != nil {
				return 0, fmt.Errorf("%w at offset %d: %w", ErrInvalidBatch, h.BaseOffset, err)
			}
		}
		if h.BaseOffset > next || h.Count != h.LastOffsetDelta+1 {
			if next < gapsFrom {
				return 0, fmt.Errorf("offsets %d to %d: %w", next, h.LastOffset(), ErrGap)
			}
			l.notePurgedLocked(h.NextOffset()) // the leader may have purged what is missing
		}
		next, epoch = h.NextOffset(), max(epoch, h.PartitionLeaderEpoch)
		at += h.Size()
	}
	return at, nil
}
