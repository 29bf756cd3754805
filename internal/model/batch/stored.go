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
	// There is no window if the batch is uncompressed or empty, or if open failed.
	if w.window != nil {
		w.window.stored = true
		w.window.decoder.zstd.stored = true
	}
	return err
}

// FindRecord returns the offset and timestamp of the first record at or after offset from whose timestamp satisfies match. b is a stored
// batch with the given header; see OpenStored. A decompressed record that exceeds the window is streamed through it.
//
// If the records cannot be read, any of them may be the right one. They then count as one record with the first possible offset and the
// batch's largest timestamp, so that a consumer reads some records that it did not ask for instead of missing any.
func FindRecord(header *Header, b []byte, from int64, match func(timestamp int64) bool) (offset, timestamp int64, found bool) {
	var walker Walker
	opened := walker.OpenStored(header, b) == nil
	defer walker.Close()

	var info recordInfo
	for opened && walker.left > 0 && walker.skip(&info) {
		offset = header.BaseOffset + int64(info.offsetDelta)
		timestamp = header.BaseTimestamp + info.timestampDelta
		if header.LogAppendTime() {
			timestamp = header.MaxTimestamp
		}
		if offset >= from && match(timestamp) {
			return offset, timestamp, true
		}
	}
	if opened && walker.left == 0 && walker.finish() == nil {
		return 0, 0, false // all records were readable, and none matches
	}

	found = from <= header.LastOffset() && match(header.MaxTimestamp)
	return max(header.BaseOffset, from), header.MaxTimestamp, found
}
