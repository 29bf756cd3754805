package commitlog

import (
	"errors"
	"io"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// Kafka's snapshot format stores only the last batch of each producer, but duplicates of the last five batches must
// also be detected after a restart. The other four are read from the log on demand, when a producer sends a batch that
// does not follow its last one, as a retry after a restart does.

// The search for a producer's earlier batches ends once it has covered this many segments and this many bytes.
const (
	lookbackSegments = 2
	lookbackBytes    = 64 << 20
)

// loadRecentBatchesLocked loads the earlier batches of h's producer if its state came from a snapshot and h may be a duplicate of
// one of them.
func (l *Log) loadRecentBatchesLocked(h *batch.Header, origin Origin) error {
	p := l.producers.byID[h.ProducerID]
	if p == nil || !p.partial || origin != Client || h.IsControl() || p.epoch != h.ProducerEpoch {
		return nil
	}
	if p.n == 0 || p.n == keptBatches || p.checkSequence(h) == nil || p.duplicate(h) != nil {
		return nil
	}

	p.partial = false // search only once, even if no batches are found
	before, missing := p.batches[0].firstOffset(), keptBatches-int(p.n)
	var found []batchMeta // ascending
	list := l.segmentList()
	i, bytes := len(list)-1, int64(0)
	for ; i >= 0 && len(found) < missing && (i >= len(list)-lookbackSegments || bytes < lookbackBytes); i-- {
		earlier, reset, err := l.batchesOf(list[i], p, before)
		if err != nil {
			return err
		}
		found = append(earlier, found...)
		if reset {
			break
		}
		bytes += list[i].size.Load()
	}

	// If the search has passed the first segment, the remaining batches may have been evicted.
	if i < 0 && len(found) < missing && l.tier != nil {
		earlier, err := l.evictedBatchesOf(p, min(before, l.localStart()))
		if err != nil {
			return err
		}
		found = append(earlier, found...)
	}

	found = found[max(0, len(found)-missing):]
	known := append(found, p.batches[:p.n]...)
	p.n = int8(copy(p.batches[:], known))
	return nil
}

// batchesOf returns up to keptBatches of the last batches of p in s that end below offset before. If a ResetMarker
// precedes that offset in s, it sets reset and omits the batches before the marker.
func (l *Log) batchesOf(s *segment, p *producer, before int64) (found []batchMeta, reset bool, _ error) {
	f, err := l.openLog(s)
	if errors.Is(err, ErrCorrupt) {
		return nil, true, nil // the batches before a damaged segment are not the latest
	}
	if err != nil {
		return nil, false, l.storage("open segment in", err)
	}
	defer f.release()

	scanner := newHeaderScanner(f.f, 0, s.size.Load())
	defer scanner.free()
	for {
		h, err := scanner.next()
		if errors.Is(err, io.EOF) || errors.Is(err, errBadHeader) {
			return found, reset, nil // other code paths report the corruption
		}
		if err != nil {
			return nil, false, l.storage("read segment in", err)
		}

		if h.LastOffset() >= before {
			return found, reset, nil
		}
		if h.ProducerID == ResetProducerID {
			found, reset = nil, true
		}
		if h.ProducerID != p.id || h.ProducerEpoch != p.epoch || h.IsControl() {
			continue
		}
		if len(found) == keptBatches {
			found = append(found[:0], found[1:]...)
		}
		found = append(found, metaOf(&h))
	}
}

// metaOf returns the batchMeta for a batch header.
func metaOf(h *batch.Header) batchMeta {
	return batchMeta{lastOffset: h.LastOffset(), timestamp: h.MaxTimestamp, lastSeq: h.LastSequence(), offsetDelta: h.LastOffsetDelta}
}
