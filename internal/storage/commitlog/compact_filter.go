package commitlog

import (
	"math"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// batch filters one batch (Kafka's checkBatchRetention and MemoryRecords.filterTo).
func (o *cleanedSegment) batch(h *batch.Header, raw []byte) error {
	p := o.p
	p.remainingBytes -= int64(len(raw))
	p.done.ReadBytes += int64(len(raw))
	p.done.Records += int64(h.Count)

	// Always retain the header of a segment's last batch, so that the end of the segment can be distinguished from a
	// lost tail.
	keepEmpty := p.remainingBytes == 0 || (h.HasProducerID() && o.isProducerTail(h)) || p.atEpochBoundary(h)

	if h.IsControl() {
		return o.control(h, raw, keepEmpty)
	}
	switch aborted := p.txns.data(h); {
	case aborted, h.Count == 0:
		return o.empty(h, raw, keepEmpty)
	case h.BaseOffset > p.latest:
		return o.verbatim(h, raw) // the key map does not reach this far
	}
	return o.filter(h, raw, keepEmpty)
}

// atEpochBoundary reports whether h is the first or last batch of a leader epoch, other than at the start of the log. A replica
// derives its epochs from the batches that it copies. Without these two, it would misplace the boundary, and as the leader it would
// tell other replicas to truncate committed records.
func (p *compactionPass) atEpochBoundary(h *batch.Header) bool {
	return p.epochStarts[h.BaseOffset] || p.epochStarts[h.NextOffset()]
}

// isProducerTail reports whether h is the batch that preserves the state of an active producer.
func (o *cleanedSegment) isProducerTail(h *batch.Header) bool {
	last, ok := o.p.last[h.ProducerID]
	return ok && last.needs(h)
}

// control copies a control batch, unless it is a marker whose records were all removed at least delete.retention.ms
// ago.
func (o *cleanedSegment) control(h *batch.Header, raw []byte, keepEmpty bool) error {
	p := o.p
	idle, marked, err := p.txns.control(h, raw)
	if err != nil {
		return err
	}
	if marked != nil {
		o.aborted = append(o.aborted, *marked)
	}

	switch {
	case h.Count == 0, idle && p.purge(h):
		return o.empty(h, raw, keepEmpty)
	case idle && !p.hasHorizon(h):
		// A marker without records first gets a delete horizon. A compaction after that time purges it.
		return o.rewritten(h, raw, *h, true, func(int) bool { return true })
	}
	return o.verbatim(h, raw)
}

// filter copies the records of a batch that are not superseded by a later record.
func (o *cleanedSegment) filter(h *batch.Header, raw []byte, keepEmpty bool) error {
	p := o.p
	to, tombstones, err := p.selectRecords(h, raw)
	if err != nil {
		return err
	}
	if to.Count == 0 {
		return o.empty(h, raw, keepEmpty)
	}

	// A batch that extends beyond the key map gets its delete horizon in the next compaction.
	horizon := tombstones && !p.hasHorizon(h) && h.LastOffset() <= p.latest
	if to.Count == h.Count && !horizon {
		return o.verbatim(h, raw)
	}
	return o.rewritten(h, raw, to, horizon, func(index int) bool { return p.kept[index/8]&(1<<(index%8)) != 0 })
}

// selectRecords marks the retained records of a batch in p.kept, and returns their header and whether any is a tombstone. It does not
// copy them, because they can be thousands of times larger than the batch.
func (p *compactionPass) selectRecords(h *batch.Header, raw []byte) (to batch.Header, tombstones bool, err error) {
	w := &p.walker
	if err := w.OpenStored(h, raw); err != nil {
		return to, false, err
	}
	defer w.Close()

	to = *h
	to.Count, p.kept = 0, p.kept[:0]
	index, latest := 0, batch.NoTimestamp
	for records := p.ahead.next(w, h, p.keys); len(records) > 0; records = p.ahead.next(w, h, p.keys) {
		for i := range records {
			if index%8 == 0 {
				p.kept = append(p.kept, 0)
			}
			if r := &records[i]; p.keep(h, r, p.ahead.keys[i]) {
				p.kept[index/8] |= 1 << (index % 8)
				to.Count++
				latest = max(latest, h.BaseTimestamp+r.TimestampDelta)
				tombstones = tombstones || !r.HasValue
			}
			index++
		}
	}

	// With LogAppendTime, MaxTimestamp is the timestamp of every record, and must stay.
	if !h.LogAppendTime() {
		to.MaxTimestamp = latest
	}
	return to, tombstones, w.Err()
}

// keep reports whether record r of batch h is retained.
func (p *compactionPass) keep(h *batch.Header, r *batch.RecordSummary, key keyHash) bool {
	offset := h.BaseOffset + int64(r.OffsetDelta)
	switch {
	case offset > p.latest:
		return true // the key map does not reach this far
	case r.Key == nil:
		p.done.Keyless++
		return false
	case offset < p.keys.last(key):
		return false // superseded
	}
	return r.HasValue || !p.purge(h)
}

// hasHorizon reports whether a batch has a delete horizon that applies. One from a mirror's source does not, because it may pass before
// this log's consumers have stopped seeing the deleted records.
func (p *compactionPass) hasHorizon(h *batch.Header) bool {
	return h.HasDeleteHorizon() && (!p.cfg.Mirrored || h.LastOffset() < p.cleanable.From)
}

// purge reports whether a tombstone or marker in batch h is due for removal and, if so, records the purged offset.
func (p *compactionPass) purge(h *batch.Header) bool {
	// In a batch with a delete horizon, BaseTimestamp holds that horizon (KIP-534).
	if p.cleanable.NoPurge || !p.hasHorizon(h) || p.nowMs < h.BaseTimestamp {
		return false
	}
	p.purged = h.NextOffset()
	return true
}

// verbatim copies a batch unchanged.
func (o *cleanedSegment) verbatim(h *batch.Header, raw []byte) error {
	o.p.done.Kept += int64(h.Count)
	return o.add(h, raw)
}

// empty removes a batch, or keeps only its header.
func (o *cleanedSegment) empty(h *batch.Header, raw []byte, keep bool) error {
	if keep && h.Count == 0 {
		return o.add(h, raw) // it is only a header already
	}
	if err := o.change(); err != nil || !keep {
		return err
	}
	o.p.built = batch.AppendEmpty(o.p.built[:0], *h)
	return o.addBuilt()
}

// rewritten replaces raw with a batch built from the header to and the records that keep selects. If horizon is set, the batch
// gets a delete horizon of delete.retention.ms from now.
func (o *cleanedSegment) rewritten(h *batch.Header, raw []byte, to batch.Header, horizon bool, keep func(index int) bool) (err error) {
	p := o.p
	if horizon {
		to.SetDeleteHorizon(saturatingAdd(p.nowMs, p.cfg.DeleteRetentionMs))
	}

	if p.built, err = batch.Rewrite(p.built, h, raw, to, keep); err != nil {
		return err
	}

	if len(p.built) > len(raw) && o.size+int64(len(p.built))+p.remainingBytes > maxSegmentBytes {
		// Positions are 32 bits wide, so keep the original batch rather than overflow the segment.
		return o.verbatim(h, raw)
	}

	if err := o.change(); err != nil {
		return err
	}
	p.done.Kept += int64(to.Count)
	return o.addBuilt()
}

// addBuilt adds the batch in p.built.
func (o *cleanedSegment) addBuilt() error {
	h, err := batch.ParseHeader(o.p.built)
	if err != nil {
		panic("BUG: compaction built an unparsable batch: " + err.Error())
	}
	return o.add(&h, o.p.built)
}

// saturatingAdd returns a+b, or math.MaxInt64 if that overflows upward.
func saturatingAdd(a, b int64) int64 {
	if s := a + b; b < 0 || s >= a {
		return s
	}
	return math.MaxInt64
}
