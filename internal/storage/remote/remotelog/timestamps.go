package remotelog

import (
	"context"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// OffsetForTime returns the first record at or after the log start offset whose timestamp is at least ts; ok is false if
// the remote log has none.
func (l Log) OffsetForTime(ctx context.Context, ts int64) (found commitlog.TimestampedOffset, ok bool, err error) {
	if l.p.Empty() {
		return found, false, nil
	}
	a := l.access(ctx, budgeted)
	m, err := a.root()
	if err != nil {
		return found, false, err
	}
	for e, err := range a.entries(m, 0, func(s *span) bool { return s.maxTimestamp >= ts }) {
		if err != nil {
			return found, false, err
		}
		f, err := a.footer(e)
		if err != nil {
			return found, false, err
		}
		for _, b := range f.from(l.p.StartOffset) {
			if b.maxTimestamp < ts {
				continue
			}
			err := a.scan(e, b, ts, func(r commitlog.TimestampedOffset) bool {
				found, ok = r, true
				return false
			})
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
	if l.p.Empty() {
		return found, false, nil
	}
	a := l.access(ctx, budgeted)
	m, err := a.root()
	if err != nil {
		return found, false, err
	}
	// Only the page, segment and block that contain the log start offset must be opened: their maximum may be deleted.
	largest := batch.NoTimestamp
	straddles := func(s *span) bool {
		if s.base >= l.p.StartOffset {
			largest = max(largest, s.maxTimestamp)
		}
		return s.base < l.p.StartOffset
	}
	for e, err := range a.entries(m, 0, straddles) {
		if err != nil {
			return found, false, err
		}
		f, err := a.footer(e)
		if err != nil {
			return found, false, err
		}
		for i, b := range f.from(l.p.StartOffset) {
			if i > 0 {
				largest = max(largest, b.maxTimestamp)
			} else if err := a.scan(e, b, 0, func(r commitlog.TimestampedOffset) bool {
				largest = max(largest, r.Timestamp)
				return true
			}); err != nil {
				return found, false, err
			}
		}
	}
	if largest < 0 {
		return found, false, nil
	}
	return l.OffsetForTime(ctx, largest)
}

// scan calls fn for the records of a block that are at or after the log start offset and have a timestamp of at least ts,
// until it returns false. As in the local log, a batch that cannot be decompressed is skipped.
func (a access) scan(e *entry, b block, ts int64, fn func(commitlog.TimestampedOffset) bool) error {
	it, data, err := a.pinBlocks(e, []block{b}, 0, false)
	if err != nil {
		return err
	}
	defer a.s.cache.unpin(it, false)
	for len(data) > 0 {
		h, raw, rest, err := batch.Next(data)
		if err != nil {
			return damage(corrupt("invalid batch header"), e.base, b.end)
		}
		data = rest
		if h.MaxTimestamp < ts || h.NextOffset() <= a.p.StartOffset {
			continue
		}
		r, err := batch.NewReader(raw, batch.OutputCap(len(raw)))
		for err == nil && r.Next() {
			if rec := r.Record(); rec.Offset >= a.p.StartOffset && rec.Timestamp >= ts &&
				!fn(commitlog.TimestampedOffset{Offset: rec.Offset, Timestamp: rec.Timestamp, LeaderEpoch: h.PartitionLeaderEpoch}) {
				return nil
			}
		}
	}
	return nil
}
