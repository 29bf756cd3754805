package commitlog

import (
	"math"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// Commit writes all staged batches, from any caller, with a single vectored write and makes them readable. An error
// fails the log permanently, and no staged batch may be acknowledged.
func (l *Log) Commit() error {
	l.mu.Lock()
	err := l.commitLocked()
	syncNow := err == nil && l.loadedState != nil && l.flush.records >= l.Config().FlushMessages
	l.mu.Unlock()

	// The fsync runs without mu, so that other producers can append meanwhile.
	if syncNow {
		return l.Sync()
	}
	return err
}

// Append calls Stage and then Commit.
func (l *Log) Append(epoch int32, b []byte, check AppendCheck) (AppendInfo, error) {
	info, err := l.Stage(epoch, b, check)
	if err != nil {
		return info, err
	}
	return info, l.Commit()
}

// commitLocked writes the staged batches to the active segment and publishes them. An error fails the log.
func (l *Log) commitLocked() error {
	// Another caller may have taken this caller's batches into its own write. An empty queue therefore means success only if
	// the log has not failed.
	switch {
	case l.failed != nil:
		return l.failed
	case l.loadedState == nil || len(l.staged.bufs) == 0:
		return nil
	}

	list := l.segmentList()
	active := list[len(list)-1]
	handle, err := l.openLog(active)
	if err != nil {
		return l.failLocked("open segment in", err)
	}

	size := active.size.Load()
	_, err = vfs.WriteAtv(handle.file, l.staged.bufs, size)
	handle.release()
	if err != nil {
		return l.failLocked("append to", err)
	}

	// Readers at the end of the log copy small batches from the tail cache, which saves each a system call. The cache is nil until
	// there is such a reader, and is only memory, so it needs no reference to the file.
	handle.tail.Load().add(l.staged.bufs, size, l.staged.bytes)

	// Update the transaction index before advancing the log end, so that a read_committed reader that sees the marker
	// also finds the aborted transaction.
	if len(l.staged.aborted) > 0 {
		// The lock covers publish too, because a rebuild of the index sees only published markers.
		l.txnMu.Lock()
		defer l.txnMu.Unlock()
	}
	for i := range l.staged.aborted {
		if err := l.appendTxnLocked(active, &l.staged.aborted[i]); err != nil {
			return err
		}
	}

	// The first write since the last Sync began puts the log on the owner's list of logs to flush. Later writes need not repeat that.
	if l.flush.bytes == 0 && l.env.Dirty != nil {
		l.env.Dirty(l)
	}
	l.flush.bytes += l.staged.bytes
	l.flush.sinceSnapshot += l.staged.bytes
	l.unwritten.Add(l.staged.bytes)

	active.trusted.add(trustedRange{from: size, to: size + l.staged.bytes, next: l.next, atMs: l.env.Now()})
	size += l.staged.bytes
	l.staged.reset()
	l.publish(l.next, active, size)

	// Readers also search the pending entries, so publishing the batches need not wait for this write.
	if index := active.index.Load(); index.shouldFlush() {
		if err := l.writeIndexes(active, index, false); err != nil {
			return l.failLocked("write index in", err)
		}
	}
	return nil
}

// maxSegmentBytes is the largest segment that 32-bit positions can address.
const maxSegmentBytes = math.MaxInt32

// maybeRollLocked rolls the active segment if it cannot take the batch, whose last offset will be lastOffset.
func (l *Log) maybeRollLocked(cfg *Config, header *batch.Header, lastOffset int64) error {
	active, err := l.activeLocked()
	if err != nil {
		return err
	}

	// The indexes store offsets in 32 bits, relative to the segment's base offset.
	_, offsetFits := relativeOffset(active.base, lastOffset)
	full := l.isFullLocked(active, cfg, header)
	if offsetFits && !full {
		return nil
	}

	base := l.next
	if _, ok := relativeOffset(base, lastOffset); !ok {
		base = lastOffset - int64(header.LastOffsetDelta) // compaction left a gap in the follower's log
	}
	return l.rollLocked(base)
}

// isFullLocked reports whether the active segment is too large or too old for the batch, or has a full index.
func (l *Log) isFullLocked(active *segment, cfg *Config, header *batch.Header) bool {
	index := active.index.Load()
	size := active.size.Load() + l.staged.bytes
	if size == 0 {
		return false // a new segment would do no better
	}

	if tooLarge := size+int64(header.Size()) > min(cfg.SegmentBytes, maxSegmentBytes); tooLarge {
		return true
	}
	if tooOld := l.segmentAge(index, cfg, header.MaxTimestamp) > l.segmentMs(active.base, cfg); tooOld {
		return true
	}
	return index.fullLocked(cfg.SegmentIndexBytes)
}

// segmentAge returns the age of the segment when a batch with the given timestamp arrives. It uses record timestamps if
// the segment has any.
func (l *Log) segmentAge(index *indexes, cfg *Config, timestampMs int64) int64 {
	if cfg.LogAppendTime {
		timestampMs = l.env.Now()
	}
	if index.firstMs >= 0 {
		return timestampMs - index.firstMs
	}
	return l.env.Now() - index.createdMs
}

// segmentMs returns segment.ms minus a per-segment fraction of segment.jitter.ms, so that logs created together do not
// all roll at the same time.
func (l *Log) segmentMs(base int64, cfg *Config) int64 {
	segmentMs := cfg.maxSegmentMs()
	jitter := min(cfg.SegmentJitterMs, segmentMs)
	if jitter <= 0 {
		return segmentMs
	}

	// The fraction is an FNV-1a hash of the directory, seeded with the base offset, so it is the same for every append.
	const goldenRatio, fnvPrime = 0x9e3779b97f4a7c15, 0x100000001b3
	hash := uint64(base) * goldenRatio
	for _, c := range []byte(l.Dir()) {
		hash = (hash ^ uint64(c)) * fnvPrime
	}
	return segmentMs - int64(hash>>1)%jitter // the shift keeps it non-negative
}
