package quorum

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// scanBytes is the size of one read when scanning the log.
const scanBytes = 1 << 20

// buildTable builds the entry table from a position to the end of the log, with one entry per batch. It validates every
// batch, because log recovery only validates those above the recovery point and raft may request any entry.
func (l *loader) buildTable(from position) (*entryTable, error) {
	t := newEntryTable(from)
	for end := l.d.log.EndOffset(); t.end < end; {
		raw, err := l.d.readBatches(t.end, scanBytes, end)
		if errors.Is(err, commitlog.ErrCorrupt) || errors.Is(err, commitlog.ErrOffsetOutOfRange) {
			return nil, fmt.Errorf("%w: %w", ErrLostEntries, err)
		}
		if err != nil {
			return nil, err
		}

		if err := l.addBatches(t, raw); err != nil {
			return nil, err
		}
	}
	return t, nil
}

// addBatches adds complete batches to the table and records the latest configuration change.
func (l *loader) addBatches(t *entryTable, raw []byte) error {
	err := batch.ForEach(raw, func(h batch.Header, b []byte) error {
		lastTerm, _ := t.term(t.lastIndex())
		if h.BaseOffset != t.end || h.PartitionLeaderEpoch < 1 || uint64(h.PartitionLeaderEpoch) < lastTerm {
			return fmt.Errorf("%w: a batch at offset %d of epoch %d follows offset %d of epoch %d",
				ErrLostEntries, h.BaseOffset, h.PartitionLeaderEpoch, t.end, lastTerm)
		}
		if !batch.CheckCRC(b) {
			return fmt.Errorf("%w: the batch at offset %d is corrupt", ErrLostEntries, h.BaseOffset)
		}

		// The CRC does not cover the epoch, but every leader begins with an empty entry.
		if lastTerm > 0 && uint64(h.PartitionLeaderEpoch) > lastTerm && !isNoOp(b) {
			return fmt.Errorf("%w: epoch %d cannot begin at offset %d", ErrLostEntries, h.PartitionLeaderEpoch, h.BaseOffset)
		}

		t.add(entryRef{base: h.BaseOffset, size: int32(len(b)), term: h.PartitionLeaderEpoch, crc: h.CRC}, h.NextOffset())
		// The only control batches in this log are configuration changes.
		if !h.IsControl() {
			return nil
		}

		data, err := confChangeData(b)
		if err == nil {
			l.recorded, err = parseConfChange(data)
		}
		return err
	})

	// A batch that cannot be decoded is damage too, unless a newer release wrote it.
	if err != nil && !errors.Is(err, ErrLostEntries) && !errors.Is(err, ErrNewerFormat) {
		return fmt.Errorf("%w: at offset %d: %w", ErrLostEntries, t.end, err)
	}
	return err
}

// readBatches returns complete batches from offset up to maxOffset (exclusive). The result is limited to maxBytes, but
// always contains at least one batch.
func (d *disk) readBatches(offset int64, maxBytes int, maxOffset int64) ([]byte, error) {
	s, err := d.log.Read(offset, maxBytes, maxOffset, true)
	if err != nil {
		return nil, err
	}
	defer s.Release()

	if s.Len() == 0 {
		return nil, fmt.Errorf("%w: no batch at offset %d", commitlog.ErrOffsetOutOfRange, offset)
	}

	b := make([]byte, s.Len())
	if _, err := s.ReadAt(b, 0); err != nil {
		return nil, err
	}
	return b, nil
}

// deleteBefore deletes whole segments below an offset that a snapshot covers.
func (d *disk) deleteBefore(offset, nowMs int64) error {
	if offset <= d.log.StartOffset() {
		return nil
	}

	if err := d.log.AdvanceStartOffset(offset); err != nil {
		return err
	}
	// The retention limits of this log are disabled, so only the new start offset deletes segments.
	if _, err := d.log.EnforceRetention(nowMs, offset); err != nil {
		return err
	}
	return d.log.RemoveDeleted(nowMs)
}
