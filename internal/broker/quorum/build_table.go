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
	table := newEntryTable(from)
	for end := l.disk.log.EndOffset(); table.end < end; {
		raw, err := l.disk.readBatches(table.end, scanBytes, end)
		if errors.Is(err, commitlog.ErrCorrupt) || errors.Is(err, commitlog.ErrOffsetOutOfRange) {
			return nil, fmt.Errorf("%w: %w", ErrLostEntries, err)
		}
		if err != nil {
			return nil, err
		}

		if err := l.addBatches(table, raw); err != nil {
			return nil, err
		}
	}
	return table, nil
}

// addBatches adds complete batches to the table and records the latest configuration change.
func (l *loader) addBatches(table *entryTable, raw []byte) error {
	err := batch.ForEach(raw, func(header batch.Header, b []byte) error {
		lastTerm, _ := table.term(table.lastIndex())
		if header.BaseOffset != table.end || header.PartitionLeaderEpoch < 1 || uint64(header.PartitionLeaderEpoch) < lastTerm {
			return fmt.Errorf("%w: a batch at offset %d of epoch %d follows offset %d of epoch %d",
				ErrLostEntries, header.BaseOffset, header.PartitionLeaderEpoch, table.end, lastTerm)
		}
		if !batch.CheckCRC(b) {
			return fmt.Errorf("%w: the batch at offset %d is corrupt", ErrLostEntries, header.BaseOffset)
		}

		// The CRC does not cover the epoch, but every leader begins with an empty entry.
		if lastTerm > 0 && uint64(header.PartitionLeaderEpoch) > lastTerm && !isNoOp(b) {
			return fmt.Errorf("%w: epoch %d cannot begin at offset %d", ErrLostEntries, header.PartitionLeaderEpoch, header.BaseOffset)
		}

		table.add(entryRef{base: header.BaseOffset, size: int32(len(b)), term: header.PartitionLeaderEpoch, crc: header.CRC}, header.NextOffset())
		// The only control batches in this log are configuration changes.
		if !header.IsControl() {
			return nil
		}

		data, err := confChangeData(b)
		if err != nil {
			return err
		}
		l.recorded, err = parseConfChange(data)
		return err
	})

	// A batch that cannot be decoded is damage too, unless a newer release wrote it.
	if err != nil && !errors.Is(err, ErrLostEntries) && !errors.Is(err, ErrNewerFormat) {
		return fmt.Errorf("%w: at offset %d: %w", ErrLostEntries, table.end, err)
	}
	return err
}

// readBatches returns complete batches from offset up to maxOffset (exclusive). The result is limited to maxBytes, but
// always contains at least one batch.
func (d *disk) readBatches(offset int64, maxBytes int, maxOffset int64) ([]byte, error) {
	slice, err := d.log.Read(offset, maxBytes, maxOffset, true)
	if err != nil {
		return nil, err
	}
	defer slice.Release()

	if slice.Len() == 0 {
		return nil, fmt.Errorf("%w: no batch at offset %d", commitlog.ErrOffsetOutOfRange, offset)
	}

	b := make([]byte, slice.Len())
	if _, err := slice.ReadAt(b, 0); err != nil {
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
