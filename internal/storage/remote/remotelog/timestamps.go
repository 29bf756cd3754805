package remotelog

import (
	"context"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// OffsetForTime returns the first record at or after the log start offset whose timestamp is at least ts; ok is false if
// the remote log has none.
func (l Log) OffsetForTime(ctx context.Context, ts int64) (found commitlog.TimestampedOffset, ok bool, err error) {
	if l.pointer.Empty() {
		return found, false, nil
	}

	reader := l.access(ctx, budgeted)
	root, err := reader.root()
	if err != nil {
		return found, false, err
	}

	for entry, err := range reader.entries(root, 0, func(s *span) bool { return s.maxTimestamp >= ts }) {
		if err != nil {
			return found, false, err
		}
		footer, err := reader.footer(entry)
		if err != nil {
			return found, false, err
		}

		for _, block := range footer.from(l.pointer.StartOffset) {
			if block.maxTimestamp < ts {
				continue
			}
			// The match may be among the block's deleted records, so the search may have to continue.
			found, ok, err = reader.search(entry, block, ts, func(t int64) bool { return t >= ts })
			if err != nil || ok {
				return found, ok, err
			}
		}
	}
	return found, false, nil
}

// MaxTimestamp returns the first record with the largest timestamp at or after the log start offset; ok is false if no
// record in the remote log has a timestamp.
func (l Log) MaxTimestamp(ctx context.Context) (found commitlog.TimestampedOffset, ok bool, err error) {
	if l.pointer.Empty() {
		return found, false, nil
	}

	reader := l.access(ctx, budgeted)
	root, err := reader.root()
	if err != nil {
		return found, false, err
	}

	// Only the page, segment and block that contain the log start offset must be opened: their maximum may be deleted.
	// straddles collects the maximum of all others as it skips them.
	largest := batch.NoTimestamp
	straddles := func(s *span) bool {
		if s.base >= l.pointer.StartOffset {
			largest = max(largest, s.maxTimestamp)
		}
		return s.base < l.pointer.StartOffset
	}

	for entry, err := range reader.entries(root, 0, straddles) {
		if err != nil {
			return found, false, err
		}
		footer, err := reader.footer(entry)
		if err != nil {
			return found, false, err
		}

		for i, block := range footer.from(l.pointer.StartOffset) {
			if i > 0 {
				largest = max(largest, block.maxTimestamp)
				continue
			}
			_, _, err := reader.search(entry, block, 0, func(t int64) bool {
				largest = max(largest, t)
				return false // to see all records
			})
			if err != nil {
				return found, false, err
			}
		}
	}

	if largest < 0 {
		return found, false, nil
	}
	return l.OffsetForTime(ctx, largest)
}

// search returns the first record of a block that is at or after the log start offset and whose timestamp satisfies match. It skips the
// batches that are older than ts. See batch.FindRecord for a batch that cannot be read.
func (a access) search(seg *entry, b block, ts int64, match func(int64) bool) (found commitlog.TimestampedOffset, ok bool, err error) {
	it, data, err := a.pinBlocks(seg, []block{b}, 0, false)
	if err != nil {
		return found, false, err
	}
	defer a.storage.cache.unpin(it, false)

	for len(data) > 0 {
		header, raw, rest, err := batch.Next(data)
		if err != nil {
			return found, false, damage(corrupt("invalid batch header"), seg.base, b.end)
		}
		data = rest

		if header.MaxTimestamp < ts || header.NextOffset() <= a.pointer.StartOffset {
			continue
		}
		if offset, timestamp, ok := batch.FindRecord(&header, raw, a.pointer.StartOffset, match); ok {
			return commitlog.TimestampedOffset{Offset: offset, Timestamp: timestamp, LeaderEpoch: header.PartitionLeaderEpoch}, true, nil
		}
	}
	return found, false, nil
}
