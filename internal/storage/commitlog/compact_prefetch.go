package commitlog

import "github.com/brolga-io/brolga/internal/model/batch"

// lookahead is how many records of a batch are processed together.
const lookahead = 64

// prefetchReader returns the records of a batch in groups and prefetches the map slots of their keys. The CPU then stalls on
// memory once per group instead of once per record; with a large map, these stalls dominate the cost.
type prefetchReader struct {
	records    [lookahead]batch.RecordSummary
	keys       [lookahead]keyHash // hashes of the records that have a key
	prefetched int64              // sum of the results of keyMap.prefetch; never read
}

// next returns the next group of records, or none at the end of the batch. The records are valid until the next call.
func (a *prefetchReader) next(walker *batch.Walker, header *batch.Header, keys *keyMap) []batch.RecordSummary {
	limit := lookahead
	if header.Codec() != batch.None {
		limit = 1 // decompressing the next record may overwrite the current one
	}

	n := 0
	for n < limit && walker.Next(&a.records[n]) {
		if key := a.records[n].Key; key != nil {
			a.keys[n] = keys.hash(key)
		}
		n++
	}

	if n > 1 {
		a.prefetched += keys.prefetch(a.keys[:n])
	}
	return a.records[:n]
}
