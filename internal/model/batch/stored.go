package batch

import (
	"cmp"

	"github.com/brolga-io/brolga/internal/base/fair"
)

// A takeover or a mirror brings in batches that Kafka accepted and Validate would reject: they exceed OutputCap, or have padding after
// their compressed stream. Compaction and searches by time must still read them, and can afford to, because they stream the records.

// maxStoredOutput is the decompressed size in bytes up to which such a batch is streamed. It limits time, not memory.
const maxStoredOutput = 1 << 30

// storedBudget returns the most bytes for each part of a stored batch that cannot be streamed: a record, the window of zstd, and the
// result of Rewrite. It is a quarter of the heap target, or of 1 GiB if there is none.
func storedBudget() int64 { return cmp.Or(fair.HeapTarget(), 1<<30) / 4 }

// checkBudget returns an error if a buffer of size bytes is too large for a stored batch of batchSize bytes. Even a small node allows
// 64 MiB more than the batch itself, because it accepts that from any producer.
func checkBudget(what string, size, batchSize int) error {
	if size <= batchSize+minOutputCap || int64(size) <= storedBudget() {
		return nil
	}
	return errorf(TooLarge, "%s of %d bytes exceeds the memory budget", what, size)
}

// OpenStored is like Open for a batch that is already in a log. It allows up to 1 GiB of records, or OutputCap if that is more, and
// ignores bytes after the compressed stream. A record or a zstd window that exceeds the memory budget is an error.
func (w *Walker) OpenStored(h *Header, b []byte) error {
	err := w.open(h, b, max(OutputCap(len(b)), maxStoredOutput))
	// Only a compressed batch has a window.
	if w.win != nil {
		w.win.stored, w.win.d.zstd.stored = true, true
	}
	return err
}

// FindRecord returns the offset and timestamp of the first record at or after offset from whose timestamp satisfies match. b is a stored
// batch with header h; see OpenStored. Not even one whole record is kept in memory.
//
// If the records cannot be read, any of them may be the right one. They then count as one record with the first possible offset and the
// batch's largest timestamp, so that a consumer reads some records that it did not ask for instead of missing any.
func FindRecord(h *Header, b []byte, from int64, match func(timestamp int64) bool) (offset, timestamp int64, found bool) {
	var w Walker
	opened := w.OpenStored(h, b) == nil
	defer w.Close()

	var r recordInfo
	for opened && w.left > 0 && w.skip(&r) {
		offset, timestamp = h.BaseOffset+int64(r.offsetDelta), h.BaseTimestamp+r.timestampDelta
		if h.LogAppendTime() {
			timestamp = h.MaxTimestamp
		}
		if offset >= from && match(timestamp) {
			return offset, timestamp, true
		}
	}
	if opened && w.left == 0 && w.finish() == nil {
		return 0, 0, false
	}

	return max(h.BaseOffset, from), h.MaxTimestamp, from <= h.LastOffset() && match(h.MaxTimestamp)
}
