package commitlog

import (
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// Future is a copy of a log, in another directory, that will replace the original (the future replica of KIP-113). The
// log remains fully usable during the copy; segments that are replaced are copied again.
//
// Copy and TakeOver must be called from a single goroutine. End and Bytes are safe for concurrent use.
type Future struct {
	l    *Log
	dir  string
	pace func(bytes int) error

	copies    map[*segment]*segmentCopy
	snapshots map[int64]uint32 // checksums of the copied producer snapshots, by offset
	lost      []string         // names of the lost files that have been copied
	buf       []byte
	end       atomic.Int64
	bytes     atomic.Int64
}

// segmentCopy tracks the progress of copying one segment.
type segmentCopy struct {
	size     int64 // bytes copied
	next     int64 // position of the first unparsed batch
	end      int64 // offset at that position
	complete bool  // fully copied and synced, including indexes
}

// ErrBehind indicates that too much data remains to be copied while appends are blocked.
var ErrBehind = errors.New("future replica is too far behind")

// ErrTarget wraps errors in the directory of a Future.
var ErrTarget = errors.New("target directory")

const (
	futureChunk = 1 << 20
	// maxTakeOverBytes is the maximum number of bytes that TakeOver copies while appends are blocked.
	maxTakeOverBytes = 4 << 20
)

// NewFuture prepares a copy of l in dir, which must exist and contain only partition.metadata. pace is called after
// each chunk of a segment is copied, and with 0 after a producer snapshot. It may block, and an error aborts Copy.
func NewFuture(l *Log, dir string, pace func(bytes int) error) *Future {
	return &Future{l: l, dir: dir, pace: pace, copies: map[*segment]*segmentCopy{}, snapshots: map[int64]uint32{}}
}

// Dir returns the directory of the copy.
func (f *Future) Dir() string { return f.dir }

// End returns the offset up to which the log was copied.
func (f *Future) End() int64 { return f.end.Load() }

// Bytes returns the number of segment bytes copied.
func (f *Future) Bytes() int64 { return f.bytes.Load() }

// Copy copies the log until the copy has nearly caught up. It returns an error from the log or from pace, or one that
// wraps ErrTarget.
func (f *Future) Copy() error {
	if err := f.l.Load(); err != nil {
		return err
	}

	for {
		f.l.mu.Lock()
		snapshots := slices.Clone(f.l.snapshots)
		f.l.mu.Unlock()
		// A snapshot ends early if it is replaced meanwhile. TakeOver then copies it.
		if err := f.copySnapshots(snapshots); err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
			return err
		}

		// A round does not hold layoutMu, so a segment can vanish while it is copied. A read error counts only if the list is
		// unchanged.
		before := f.l.segments.Load()
		n, err := f.copyRound(f.l.segmentList())
		switch {
		case err != nil && (f.l.segments.Load() == before || errors.Is(err, ErrTarget)):
			return err
		case err == nil && n < futureChunk: // the round found little to copy
			return f.copyLostFiles()
		}
	}
}

// copySnapshots copies the producer snapshots at the given offsets, unless their copies are current. There is one for each segment, so
// TakeOver must not have to copy them all.
func (f *Future) copySnapshots(offsets []int64) error {
	for _, offset := range offsets {
		copied, ok := f.snapshots[offset]
		// A log that verifies its files knows the checksum of each snapshot that it has written.
		if sum, known := f.l.snapshotSum(offset); ok && f.l.env.VerifyFiles && (!known || sum == copied) {
			continue
		}

		delete(f.snapshots, offset)
		copied, err := f.copyFile(offsetName(offset, snapshotSuffix))
		if err != nil {
			return err
		}
		f.snapshots[offset] = copied
		if err := f.pace(0); err != nil {
			return err
		}
	}
	return nil
}

// copyRound copies the current contents of the segments and returns the number of bytes copied.
func (f *Future) copyRound(list []*segment) (copied int64, err error) {
	if err := f.removeStaleCopies(list); err != nil {
		return 0, err
	}

	for i, seg := range list {
		n, err := f.copySegment(seg, i < len(list)-1)
		copied += n
		if err != nil {
			return copied, err
		}
		if n > 0 { // the update visits every segment
			f.updateProgress(list)
		}
	}
	f.updateProgress(list)
	return copied, nil
}

// updateProgress updates End and Bytes.
func (f *Future) updateProgress(list []*segment) {
	var bytes int64
	end := f.l.LocalStartOffset()
	contiguous := true // all earlier segments are fully copied
	for i, seg := range list {
		progress := f.copies[seg]
		if progress == nil {
			break
		}
		bytes += progress.size
		if contiguous {
			end = max(end, progress.end)
			if progress.size >= seg.size.Load() && i+1 < len(list) {
				end = max(end, list[i+1].base) // compaction leaves gaps
			}
		}
		contiguous = contiguous && progress.size >= seg.size.Load()
	}

	f.end.Store(end)
	f.bytes.Store(bytes)
}

// removeStaleCopies deletes the copies of segments that are no longer in the log.
func (f *Future) removeStaleCopies(list []*segment) error {
	have := make(map[*segment]bool, len(list))
	for _, seg := range list {
		have[seg] = true
	}

	for seg := range f.copies {
		if have[seg] {
			continue
		}
		delete(f.copies, seg)
		for _, suffix := range segmentSuffixes {
			if err := f.l.removeIfExists(f.path(offsetName(seg.base, suffix))); err != nil {
				return f.targetErr(err)
			}
		}
	}
	return nil
}

// targetErr marks err, unless it is nil, as an error in the directory of the copy.
func (f *Future) targetErr(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrTarget, err)
}

// copySegment copies the new bytes of seg. If seg is sealed, it also copies the indexes, which completes the segment.
func (f *Future) copySegment(seg *segment, sealed bool) (copied int64, err error) {
	progress := f.copies[seg]
	if progress == nil {
		progress = &segmentCopy{end: seg.base}
		f.copies[seg] = progress
	}

	if progress.complete {
		return 0, nil
	}

	size := seg.size.Load()
	if progress.size < size || progress.size == 0 { // an empty segment needs a file too
		if copied, err = f.copyBytes(seg, progress, size); err != nil {
			return copied, err
		}
	}
	if !sealed {
		return copied, nil
	}

	// The first read of a segment may truncate and rewrite its index files, which must not happen in the middle of the copy.
	f.l.indexMu.Lock()
	defer f.l.indexMu.Unlock()
	for _, suffix := range segmentSuffixes[1:] { // all but the .log file
		if _, err := f.copyFile(offsetName(seg.base, suffix)); err != nil {
			return copied, err
		}
	}
	progress.complete = true
	return copied, nil
}

// copyBytes copies the batches of seg up to size and syncs them.
func (f *Future) copyBytes(seg *segment, progress *segmentCopy, size int64) (copied int64, err error) {
	src, err := f.l.openLog(seg)
	if err != nil {
		return 0, f.l.storageErr("open segment in", err)
	}
	defer src.release()

	dst, err := f.create(offsetName(seg.base, logSuffix), progress.size == 0)
	if err != nil {
		return 0, err
	}
	defer dst.Close()

	if f.buf == nil {
		f.buf = make([]byte, futureChunk)
	}
	for progress.size < size {
		b := f.buf[:min(futureChunk, size-progress.size)]
		if err := vfs.ReadFull(src.file, b, progress.size); err != nil {
			return copied, f.l.storageErr("read segment in", err)
		}

		if err := progress.advance(b); err != nil {
			return copied, err
		}
		if cut := progress.next - progress.size; cut > 0 && cut < int64(len(b)) {
			b = b[:cut] // the chunk ends inside a header
		}

		if _, err := dst.WriteAt(b, progress.size); err != nil {
			return copied, f.targetErr(err)
		}

		progress.size += int64(len(b))
		copied += int64(len(b))
		if err := f.pace(len(b)); err != nil {
			return copied, err
		}
	}
	return copied, f.targetErr(dst.Datasync())
}

// advance parses the batch headers in b, the next chunk to be copied, and updates c.next and c.end. A header that is
// cut off at the end of b is left for the next chunk.
func (c *segmentCopy) advance(b []byte) error {
	for {
		at := c.next - c.size
		if at < 0 || at+batch.HeaderSize > int64(len(b)) {
			return nil
		}

		header, err := batch.ParseHeader(b[at:])
		mayOverflow := header.BaseOffset > math.MaxInt64-math.MaxInt32-1
		if err != nil || header.BaseOffset < c.end || mayOverflow {
			return fmt.Errorf("%w: invalid batch header at position %d", ErrCorrupt, c.next)
		}
		c.next += int64(header.Size())
		c.end = header.NextOffset()
	}
}
