package commitlog

import (
	"fmt"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// AppendAsFollower appends and commits the batches in b, which carry the offsets and epochs assigned by the leader. A
// partial batch at the end is ignored. Nothing is appended if any complete batch is malformed or fails its CRC check
// (ErrInvalidBatch), or starts below the log end offset (ErrUnexpectedOffset). Gaps are allowed, because compaction on
// the leader creates them.
//
// It returns the number of bytes appended and does not retain b.
func (l *Log) AppendAsFollower(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.checkWritableLocked(); err != nil {
		return 0, err
	}
	return l.appendFetchedLocked(b, 0, Unknown)
}

// appendFetchedLocked checks, stages and commits batches that already have their offsets, and returns their size. See
// checkFetchedLocked for gapsFrom and purgedTo.
func (l *Log) appendFetchedLocked(b []byte, gapsFrom, purgedTo int64) (int, error) {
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

	// Staging changes the producer state, epochs and indexes and cannot be undone, so all batches are checked before the first
	// is staged.
	size, purged, err := l.checkFetchedLocked(b, gapsFrom, purgedTo)
	if err != nil {
		return 0, err
	}
	if purged > l.purgedTo.Load() {
		l.recordPurgedLocked(purged)
		if err := l.saveManifestLocked(); err != nil { // the gaps must not reach the disk first
			return 0, err
		}
	}

	if err := l.stageFetchedLocked(b[:size]); err != nil {
		l.staged.reset()
		return 0, err
	}
	if err := l.commitLocked(); err != nil {
		return 0, err
	}

	// Aligning has lowered the log start offset. It is raised only now, because it must not exceed the log end offset.
	if start > l.start.Load() {
		return size, l.moveStartLocked(start)
	}
	return size, nil
}

// stageFetchedLocked stages batches that have passed checkFetchedLocked.
func (l *Log) stageFetchedLocked(b []byte) error {
	cfg := l.Config()
	for len(b) > 0 {
		header, err := batch.ParseHeader(b)
		if err != nil {
			return fmt.Errorf("%w: %w", ErrInvalidBatch, err)
		}
		raw := b[:header.Size()]
		b = b[header.Size():]

		// With this origin, the call skips the producer checks and only decodes a marker.
		marker, err := l.checkProducerLocked(&header, raw, &AppendCheck{Origin: Replication})
		if err != nil {
			return err
		}
		if err := l.maybeRollLocked(cfg, &header, header.LastOffset()); err != nil {
			return err
		}
		l.addLocked(raw, &header, marker)
	}
	return nil
}

// alignToFirstBatchLocked rewinds an empty log to the start of the first batch in b if the log end offset lies inside
// that batch. This happens when the leader's log starts in the middle of a batch.
func (l *Log) alignToFirstBatchLocked(b []byte) error {
	header, err := batch.ParseHeader(b)
	if err != nil {
		return nil // checkFetchedLocked rejects an invalid header, and ignores a partial one
	}
	if endsInsideBatch := header.BaseOffset < l.next && l.next <= header.LastOffset(); !endsInsideBatch {
		return nil
	}

	for _, seg := range l.segmentList() {
		if seg.size.Load() > 0 {
			return nil
		}
	}
	return l.truncateFullyLocked(header.BaseOffset)
}

// checkFetchedLocked validates all complete batches in b and returns their total size. Gaps below gapsFrom are
// rejected. Those below purgedTo may be purges, and purged is the PurgeState.End that covers them.
func (l *Log) checkFetchedLocked(b []byte, gapsFrom, purgedTo int64) (size int, purged int64, err error) {
	next := l.next
	epoch, _ := l.epochs.latest()
	at := 0
	for at < len(b) {
		if len(b)-at < batch.HeaderSize {
			break
		}
		header, err := batch.ParseHeader(b[at:])
		if err != nil {
			return 0, 0, fmt.Errorf("%w at offset %d: %w", ErrInvalidBatch, next, err)
		}
		if header.Size() > len(b)-at {
			break // a fetch response may end in a partial batch
		}

		raw := b[at : at+header.Size()]
		switch {
		case !batch.CheckCRC(raw):
			return 0, 0, fmt.Errorf("%w at offset %d: CRC mismatch", ErrInvalidBatch, header.BaseOffset)
		case header.BaseOffset < next:
			return 0, 0, fmt.Errorf("batch at offset %d, log end offset %d: %w", header.BaseOffset, next, ErrUnexpectedOffset)
		case header.PartitionLeaderEpoch >= 0 && header.PartitionLeaderEpoch < epoch:
			return 0, 0, fmt.Errorf("%w at offset %d: leader epoch %d follows epoch %d",
				ErrInvalidBatch, header.BaseOffset, header.PartitionLeaderEpoch, epoch)
		case header.IsControl():
			if _, _, _, err := batch.ParseMarker(raw); err != nil {
				return 0, 0, fmt.Errorf("%w at offset %d: %w", ErrInvalidBatch, header.BaseOffset, err)
			}
		}

		gapBefore := header.BaseOffset > next
		gapInside := header.Count != header.LastOffsetDelta+1
		if gapBefore || gapInside {
			if next < gapsFrom {
				return 0, 0, fmt.Errorf("offsets %d to %d: %w", next, header.LastOffset(), ErrGap)
			}
			if purgedTo == Unknown {
				purged = header.NextOffset()
			} else if next < purgedTo {
				purged = max(purged, purgedTo)
			}
		}

		next, epoch = header.NextOffset(), max(epoch, header.PartitionLeaderEpoch)
		at += header.Size()
	}
	return at, purged, nil
}
