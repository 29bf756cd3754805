package mirror

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// splitAtGap returns the complete batches in records that lie between the offsets next and highWatermark. dense has every offset from
// next on, and sparse begins with the first batch that follows or contains a gap. An error is returned only for the first batch, so
// that everything before a problem is copied.
func splitAtGap(records []byte, next, highWatermark int64) (dense, sparse []byte, _ error) {
	// size is the length of the accepted batches, and gap the position of the first with a gap, or len(records) until there is one.
	size, gap := 0, len(records)
	for {
		header, raw, err := nextBatch(records[size:])
		// A batch with fewer records than offsets contains a gap.
		opensGap := raw != nil && gap > size && (header.BaseOffset > next || header.Count <= header.LastOffsetDelta)
		switch {
		case raw == nil:
		case header.BaseOffset < next:
			err = fmt.Errorf("%w: expected offset %d, but got a batch at %d", errMalformed, next, header.BaseOffset)
		case header.Count < 0 || header.Count-1 > header.LastOffsetDelta:
			err = fmt.Errorf("%w: the batch at offset %d has %d records", errMalformed, header.BaseOffset, header.Count)
		case opensGap: // corruption must not fail the topic; the append checks the other batches
			err = checkCRC(&header, raw)
		}
		if err != nil && size == 0 {
			return nil, nil, err
		}
		// Kafka reads its high watermark before the records, so the last ones may exceed it.
		if err != nil || raw == nil || header.NextOffset() > highWatermark {
			gap = min(gap, size)
			return records[:gap], records[gap:size], nil
		}

		if opensGap {
			gap = size
		}
		size += len(raw)
		next = header.NextOffset()
	}
}

// admitGap returns an error unless batches with gaps may be appended. A gap may hide a tombstone or an abort marker for records that
// earlier responses have delivered. wasEmpty is set if the log held none of those.
func (f *fetcher) admitGap(task *copyTask, sparse []byte, wasEmpty bool) error {
	end := task.local.Log().EndOffset()
	first, _ := batch.ParseHeader(sparse) // splitAtGap has parsed it
	if !compacted(task.configs) && first.BaseOffset > end {
		// The topic may once have been compacted. But the CRC does not cover offsets, so the gap must appear twice.
		again, err := f.client.header(task, max(end, task.start))
		if err != nil {
			return err
		}
		if again.BaseOffset != first.BaseOffset {
			return fmt.Errorf("%w: it skips offsets %d to %d", errMalformed, end, first.BaseOffset-1)
		}
	}

	if wasEmpty {
		return nil
	}

	// The source keeps tombstones and markers for delete.retention.ms, so the copy must have been complete more recently than that.
	// The stored time applies until this leader has caught up itself.
	image := f.m.image.Load()
	mirrored, _ := image.MirrorTopic(task.local.TopicID())
	state, _ := image.MirrorPartition(mirrored.ID, task.Partition)
	ageMs, initial := f.m.o.Sched.WallMs()-mirrored.CopiedMs, mirrored.IncompleteAt != 0
	if end < state.CopiedOffset { // an unclean election has lost records that CopiedMs relied on
		ageMs, initial = f.m.o.Sched.WallMs()-mirrored.StartedMs, true
	}

	limitMs := mirrored.DeleteRetentionMs
	var caughtUp time.Time
	f.update(task, func(p *partitionProgress) { caughtUp = p.caughtUp })
	if !caughtUp.IsZero() {
		ageMs, initial = f.m.o.Sched.Since(caughtUp).Milliseconds(), false
	}
	if atStart, err := strconv.ParseInt(task.configs["delete.retention.ms"], 10, 64); err == nil && caughtUp.Before(task.began) {
		limitMs = min(limitMs, atStart) // it may have been lowered during an outage or a pause
	}

	if ageMs > limitMs {
		return fatal("the source has compacted offsets from %d on, and the copy is %v behind, which exceeds delete.retention.ms=%d; "+
			"it may have missed tombstones or abort markers, so raise that config in the source", end, millis(ageMs), limitMs)
	}

	// That bound does not protect an initial copy from an old source or across a change of the source's leader.
	switch {
	case !initial:
		return nil
	case !f.link.serves(wire.APIKeyFetch, fetchVersion):
		return f.admitUnprotectedGap(task, &mirrored, "a source older than Kafka 3.1 may have removed tombstones during the initial copy")
	case task.source.epoch != state.BaseEpoch-metadata.MirrorEpochGap: // the source's epoch when the copy began
		return f.admitUnprotectedGap(task, &mirrored,
			"the source's leader changed during the initial copy, and may have removed other tombstones")
	}
	return nil
}

// admitUnprotectedGap rules out a missed abort marker, and leaves missed tombstones to brolga mirror verify. A marker outlives the
// batches of its transaction, so it was not in the gap if the first one still exists.
func (f *fetcher) admitUnprotectedGap(task *copyTask, mirrored *metadata.MirrorTopic, reason string) error {
	open, err := task.local.Log().OpenTransactions()
	if err != nil {
		return err
	}

	for _, producer := range sortedKeys(open) {
		header, err := f.client.header(task, max(open[producer], task.start))
		if err != nil {
			return err
		}
		if header.BaseOffset != open[producer] || header.ProducerID != producer {
			return fatal("the source has removed the transaction at offset %d before its outcome was copied", open[producer])
		}
	}

	if mirrored.Unverified != "" {
		return nil
	}
	return f.markUnverified(task, reason)
}

// header returns the header of the source's first batch that ends after offset. Its BaseOffset is -1 if there is none.
func (c *client) header(t *copyTask, offset int64) (batch.Header, error) {
	h := batch.Header{BaseOffset: -1}
	err := c.withLink(t.source.address, func(l *link) error { return l.scan([]*cursor{headerCursor(t, offset, &h)}) })
	return h, cmp.Or(err, t.err)
}
