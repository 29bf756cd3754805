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

// loadRecentBatchesLocked loads the earlier batches of a batch's producer if its state came from a snapshot and the batch may be a
// duplicate of one of them.
func (l *Log) loadRecentBatchesLocked(header *batch.Header, origin Origin) error {
	known := l.producers.byID[header.ProducerID]
	if known == nil || !known.partial {
		return nil
	}
	if origin != Client || header.IsControl() || known.epoch != header.ProducerEpoch {
		return nil // such a batch is never treated as a duplicate
	}
	if known.n == 0 || known.n == keptBatches {
		return nil // the epoch has no batches, or none is missing
	}
	if known.checkSequence(header) == nil || known.duplicate(header) != nil {
		return nil // the known batches are enough to decide
	}

	known.partial = false // search only once, even if no batches are found
	before := known.batches[0].firstOffset()
	missing := keptBatches - int(known.n)
	var found []batchMeta // ascending
	var bytes int64
	list := l.segmentList()
	i := len(list) - 1
	for ; i >= 0 && len(found) < missing; i-- {
		if i < len(list)-lookbackSegments && bytes >= lookbackBytes {
			break
		}
		earlier, reset, err := l.batchesOf(list[i], known, before)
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
		earlier, err := l.evictedBatchesOf(known, min(before, l.localStart()))
		if err != nil {
			return err
		}
		found = append(earlier, found...)
	}

	found = found[max(0, len(found)-missing):]
	merged := append(found, known.batches[:known.n]...)
	known.n = int8(copy(known.batches[:], merged))
	return nil
}

// batchesOf returns up to keptBatches of a producer's last batches in seg that end below offset before. If a ResetMarker
// precedes that offset in seg, it sets reset and omits the batches before the marker.
func (l *Log) batchesOf(seg *segment, known *producer, before int64) (found []batchMeta, reset bool, _ error) {
	handle, err := l.openLog(seg)
	if errors.Is(err, ErrCorrupt) {
		return nil, true, nil // the batches before a damaged segment are not the latest
	}
	if err != nil {
		return nil, false, l.storageErr("open segment in", err)
	}
	defer handle.release()

	scanner := newHeaderScanner(handle.file, 0, seg.size.Load())
	defer scanner.free()
	for {
		header, err := scanner.next()
		if errors.Is(err, io.EOF) || errors.Is(err, errBadHeader) {
			return found, reset, nil // other code paths report the corruption
		}
		if err != nil {
			return nil, false, l.storageErr("read segment in", err)
		}

		if header.LastOffset() >= before {
			return found, reset, nil
		}
		if header.ProducerID == ResetProducerID {
			found, reset = nil, true
		}
		if header.ProducerID != known.id || header.ProducerEpoch != known.epoch || header.IsControl() {
			continue
		}
		if len(found) == keptBatches {
			found = append(found[:0], found[1:]...)
		}
		found = append(found, metaOf(&header))
	}
}

// metaOf returns the batchMeta for a batch header.
func metaOf(h *batch.Header) batchMeta {
	return batchMeta{lastOffset: h.LastOffset(), timestamp: h.MaxTimestamp, lastSeq: h.LastSequence(), offsetDelta: h.LastOffsetDelta}
}
