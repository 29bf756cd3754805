package commitlog

import (
	"cmp"
	"slices"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// cleanedTxns tracks transactions while a compaction reads batches in order (Kafka's CleanedTransactionMetadata). It
// determines which batches were aborted and which markers have no records left.
type cleanedTxns struct {
	aborted   []AbortedTxn                // not yet reached, sorted by first offset
	open      map[int64]*activeAbortedTxn // keyed by producer ID
	committed map[int64]struct{}          // producers with records since their last marker
}

// activeAbortedTxn is an aborted transaction that began before the current offset.
type activeAbortedTxn struct {
	txn        AbortedTxn
	hasBatches bool // whether any of its batches has been seen
}

func newCleanedTxns(aborted []AbortedTxn) *cleanedTxns {
	slices.SortStableFunc(aborted, func(a, b AbortedTxn) int { return cmp.Compare(a.FirstOffset, b.FirstOffset) })
	return &cleanedTxns{aborted: aborted, open: map[int64]*activeAbortedTxn{}, committed: map[int64]struct{}{}}
}

// advanceTo opens the aborted transactions that begin at or before offset.
func (c *cleanedTxns) advanceTo(offset int64) {
	for len(c.aborted) > 0 && c.aborted[0].FirstOffset <= offset {
		t := c.aborted[0]
		c.aborted = c.aborted[1:]
		if c.open[t.ProducerID] == nil {
			c.open[t.ProducerID] = &activeAbortedTxn{txn: t}
		}
	}
}

// onDataBatch processes a data batch and reports whether it was aborted.
func (c *cleanedTxns) onDataBatch(header *batch.Header) (aborted bool) {
	c.advanceTo(header.LastOffset())
	if !header.IsTransactional() {
		return false
	}
	if t := c.open[header.ProducerID]; t != nil {
		t.hasBatches = true
		return true
	}
	c.committed[header.ProducerID] = struct{}{}
	return false
}

// onControlBatch processes control batch b. discard is true if the transaction has no records left. Otherwise, if the
// transaction was aborted, kept is its transaction index entry.
func (c *cleanedTxns) onControlBatch(header *batch.Header, b []byte) (discard bool, kept *AbortedTxn, err error) {
	c.advanceTo(header.LastOffset())
	if header.Count == 0 {
		return true, nil, nil // an earlier compaction retained the header to preserve the producer epoch
	}

	marker, _, ok, err := batch.ParseMarker(b)
	switch {
	case err != nil || !ok:
		return false, nil, err // other control records are retained
	case header.ProducerID == ResetProducerID:
		return false, nil, nil // see ResetProducerID
	case marker.Commit:
		_, hasRecords := c.committed[header.ProducerID]
		delete(c.committed, header.ProducerID)
		return !hasRecords, nil, nil
	}

	// The marker is an abort.
	t := c.open[header.ProducerID]
	delete(c.open, header.ProducerID)
	if t != nil && t.hasBatches {
		return false, &t.txn, nil
	}
	return true, nil, nil
}

// producerTail identifies the batch that compaction must retain for a producer: its last data batch or, if it has
// none, its last marker.
type producerTail struct {
	dataOffset int64 // Unknown if there is no data batch
	epoch      int16
}

// producerTails returns a producerTail for every active producer.
func (l *Log) producerTails() (map[int64]producerTail, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.loadProducersLocked(); err != nil {
		return nil, err
	}

	out := make(map[int64]producerTail, len(l.producers.byID))
	for id, p := range l.producers.byID {
		last := producerTail{dataOffset: Unknown, epoch: p.epoch}
		if m := p.last(); m != nil {
			last.dataOffset = m.lastOffset
		}
		out[id] = last
	}
	return out, nil
}

// needs reports whether batch h must be retained to preserve the state of an active producer.
func (p producerTail) needs(h *batch.Header) bool {
	if p.dataOffset != Unknown {
		return h.LastOffset() == p.dataOffset
	}
	return h.IsControl() && h.ProducerEpoch == p.epoch
}
