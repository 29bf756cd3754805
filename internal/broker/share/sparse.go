package share

import (
	"hash/maphash"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// With small polls, or the scattered heads of an ordered group, whole batches would reach the members many times over. They get sparse
// batches instead. Like those that compaction leaves, these have the original header and only some of the records.

// maxSparseBytes limits the uncompressed records that one fetch of an ordered group copies from a partition.
const maxSparseBytes = 1 << 20

// thin replaces records with sparse batches of the acquisition's copies. It leaves them as they are if that saves nothing or is not
// possible, since whole batches are always a valid response.
func (f *fetchState) thin(records *Records, acquisition *acquirer) (replaced bool) {
	copies := acquisition.copies
	size := int64(acquisition.copiedBytes + len(copies)*batch.HeaderSize)
	// A copy is missing if memory was short, compaction has removed the record, or key order ended during the acquisition.
	if int64(len(copies)) < acquisition.taken || !f.meter.TryOptional(size) {
		return false
	}

	sparse, scratch := make([]byte, 0, size), f.leader.buffer(acquisition.copiedBytes)
	defer f.leader.buffers.Put(scratch)
	batches := records.Batches()
	for len(copies) > 0 {
		header, _, err := batches.Next()
		if err != nil {
			break
		}

		// The new CRC must cover only the header that was verified with the records. Compaction or corruption may have changed it since.
		body := (*scratch)[:0]
		stored := headerHash(&header)
		header.Count = 0
		for len(copies) > 0 && copies[0].header == stored {
			body = append(body, copies[0].copy...)
			header.Count++
			copies = copies[1:]
		}
		if header.Count > 0 {
			f.leader.opts.WithDecoder(f.meter.Owner(), true, func() { sparse = batch.AppendBatch(sparse, header, body, batch.DefaultLevel) })
		}
	}
	batches.Close()

	meter := f.meter
	if len(copies) > 0 || len(sparse) >= records.Len() {
		meter.Release(size)
		return false
	}
	records.Release()
	*records = commitlog.MemorySlice(sparse, records.FirstOffset, records.NextOffset, func() { meter.Release(size) })
	return true
}

var headerSeed = maphash.MakeSeed()

// headerHash identifies a header in less memory than a copy of it would take.
func headerHash(header *batch.Header) uint64 { return maphash.Comparable(headerSeed, *header) }
