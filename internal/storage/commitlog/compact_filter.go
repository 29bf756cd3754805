package commitlog

import (
	"math"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// filterBatch filters one batch (Kafka's checkBatchRetention and MemoryRecords.filterTo).
func (o *cleanedSegment) filterBatch(header *batch.Header, raw []byte) error {
	pass := o.pass
	pass.remainingBytes -= int64(len(raw))
	pass.result.ReadBytes += int64(len(raw))
	pass.result.Records += int64(header.Count)

	// Always retain the header of a segment's last batch, so that the end of the segment can be distinguished from a
	// lost tail.
	endsSegment := pass.remainingBytes == 0
	keepEmpty := endsSegment || (header.HasProducerID() && o.isProducerTail(header)) || pass.atEpochBoundary(header)

	if header.IsControl() {
		return o.filterControlBatch(header, raw, keepEmpty)
	}
	switch aborted := pass.txns.onDataBatch(header); {
	case aborted, header.Count == 0:
		return o.dropRecords(header, raw, keepEmpty)
	case header.BaseOffset > pass.lastMapped:
		return o.keepBatch(header, raw) // the key map does not reach this far
	}
	return o.filterRecords(header, raw, keepEmpty)
}

// atEpochBoundary reports whether h is the first or last batch of a leader epoch, other than at the start of the log. A replica
// derives its epochs from the batches that it copies. Without these two, it would misplace the boundary, and as the leader it would
// tell other replicas to truncate committed records.
func (p *compactionPass) atEpochBoundary(h *batch.Header) bool {
	return p.epochStarts[h.BaseOffset] || p.epochStarts[h.NextOffset()]
}

// isProducerTail reports whether h is the batch that preserves the state of an active producer.
func (o *cleanedSegment) isProducerTail(h *batch.Header) bool {
	last, ok := o.pass.producerTails[h.ProducerID]
	return ok && last.needs(h)
}

// filterControlBatch copies a control batch, unless it is a marker whose records were all removed at least delete.retention.ms
// ago.
func (o *cleanedSegment) filterControlBatch(header *batch.Header, raw []byte, keepEmpty bool) error {
	pass := o.pass
	noRecords, abortedTxn, err := pass.txns.onControlBatch(header, raw)
	if err != nil {
		return err
	}
	if abortedTxn != nil {
		o.aborted = append(o.aborted, *abortedTxn)
	}

	switch {
	case header.Count == 0, noRecords && pass.purge(header):
		return o.dropRecords(header, raw, keepEmpty)
	case noRecords && !pass.hasHorizon(header):
		// A marker without records first gets a delete horizon. A compaction after that time purges it.
		return o.rewriteBatch(header, raw, *header, true, func(int) bool { return true })
	}
	return o.keepBatch(header, raw)
}

// filterRecords copies the records of a batch that are not superseded by a later record.
func (o *cleanedSegment) filterRecords(header *batch.Header, raw []byte, keepEmpty bool) error {
	pass := o.pass
	filtered, tombstones, err := pass.selectRecords(header, raw)
	if err != nil {
		return err
	}
	if filtered.Count == 0 {
		return o.dropRecords(header, raw, keepEmpty)
	}

	// A batch that extends beyond the key map gets its delete horizon in the next compaction.
	setHorizon := tombstones && !pass.hasHorizon(header) && header.LastOffset() <= pass.lastMapped
	if filtered.Count == header.Count && !setHorizon {
		return o.keepBatch(header, raw)
	}
	isKept := func(index int) bool { return pass.kept[index/8]&(1<<(index%8)) != 0 }
	return o.rewriteBatch(header, raw, filtered, setHorizon, isKept)
}

// selectRecords marks the retained records of a batch in p.kept, and returns their header and whether any is a tombstone. It does not
// copy them, because they can be thousands of times larger than the batch.
func (p *compactionPass) selectRecords(header *batch.Header, raw []byte) (filtered batch.Header, tombstones bool, err error) {
	walker := &p.walker
	if err := walker.OpenStored(header, raw); err != nil {
		return filtered, false, err
	}
	defer walker.Close()

	filtered = *header
	filtered.Count = 0
	p.kept = p.kept[:0]
	latest := batch.NoTimestamp
	index := 0
	for records := p.prefetcher.next(walker, header, p.keys); len(records) > 0; records = p.prefetcher.next(walker, header, p.keys) {
		for i := range records {
			if index%8 == 0 {
				p.kept = append(p.kept, 0)
			}
			if r := &records[i]; p.keep(header, r, p.prefetcher.keys[i]) {
				p.kept[index/8] |= 1 << (index % 8)
				filtered.Count++
				latest = max(latest, header.BaseTimestamp+r.TimestampDelta)
				tombstones = tombstones || !r.HasValue
			}
			index++
		}
	}

	// With LogAppendTime, MaxTimestamp is the timestamp of every record, and must stay.
	if !header.LogAppendTime() {
		filtered.MaxTimestamp = latest
	}
	return filtered, tombstones, walker.Err()
}

// keep reports whether record r of a batch is retained.
func (p *compactionPass) keep(header *batch.Header, r *batch.RecordSummary, key keyHash) bool {
	offset := header.BaseOffset + int64(r.OffsetDelta)
	switch {
	case offset > p.lastMapped:
		return true // the key map does not reach this far
	case r.Key == nil:
		p.result.Keyless++
		return false
	case offset < p.keys.last(key):
		return false // superseded
	}
	return r.HasValue || !p.purge(header)
}

// hasHorizon reports whether a batch has a delete horizon that applies. One from a mirror's source does not, because it may pass before
// this log's consumers have stopped seeing the deleted records.
func (p *compactionPass) hasHorizon(h *batch.Header) bool {
	return h.HasDeleteHorizon() && (!p.cfg.Mirrored || h.LastOffset() < p.cleanable.From)
}

// purge reports whether a tombstone or marker in the batch is due for removal and, if so, records the purged offset.
func (p *compactionPass) purge(header *batch.Header) bool {
	// In a batch with a delete horizon, BaseTimestamp holds that horizon (KIP-534).
	if p.cleanable.NoPurge || !p.hasHorizon(header) || p.nowMs < header.BaseTimestamp {
		return false
	}
	p.purgedTo = header.NextOffset()
	return true
}

// keepBatch copies a batch unchanged.
func (o *cleanedSegment) keepBatch(h *batch.Header, raw []byte) error {
	o.pass.result.Kept += int64(h.Count)
	return o.add(h, raw)
}

// dropRecords removes a batch, or keeps only its header.
func (o *cleanedSegment) dropRecords(header *batch.Header, raw []byte, keep bool) error {
	if keep && header.Count == 0 {
		return o.add(header, raw) // it is only a header already
	}
	if err := o.startWriting(); err != nil || !keep {
		return err
	}
	o.pass.built = batch.AppendEmpty(o.pass.built[:0], *header)
	return o.addBuilt()
}

// rewriteBatch replaces raw with a batch built from the filtered header and the records that keep selects. If setHorizon is set,
// the batch gets a delete horizon of delete.retention.ms from now.
func (o *cleanedSegment) rewriteBatch(
	header *batch.Header, raw []byte, filtered batch.Header, setHorizon bool, keep func(index int) bool,
) (err error) {
	pass := o.pass
	if setHorizon {
		filtered.SetDeleteHorizon(saturatingAdd(pass.nowMs, pass.cfg.DeleteRetentionMs))
	}

	if pass.built, err = batch.Rewrite(pass.built, header, raw, filtered, keep); err != nil {
		return err
	}

	if len(pass.built) > len(raw) && o.size+int64(len(pass.built))+pass.remainingBytes > maxSegmentBytes {
		// Positions are 32 bits wide, so keep the original batch rather than overflow the segment.
		return o.keepBatch(header, raw)
	}

	if err := o.startWriting(); err != nil {
		return err
	}
	pass.result.Kept += int64(filtered.Count)
	return o.addBuilt()
}

// addBuilt adds the batch in o.pass.built.
func (o *cleanedSegment) addBuilt() error {
	h, err := batch.ParseHeader(o.pass.built)
	if err != nil {
		panic("BUG: compaction built an unparsable batch: " + err.Error())
	}
	return o.add(&h, o.pass.built)
}

// saturatingAdd returns a+b, or math.MaxInt64 if that overflows upward.
func saturatingAdd(a, b int64) int64 {
	if s := a + b; b < 0 || s >= a {
		return s
	}
	return math.MaxInt64
}
