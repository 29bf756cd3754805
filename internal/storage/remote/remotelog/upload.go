package remotelog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

const (
	// maxSegmentAborts ends a segment early, so that its footer stays small compared to the memory budget.
	maxSegmentAborts = 8192
	// sectionsBytes is the initial capacity for the sections in the buffer of an upload.
	sectionsBytes = 64 << 10
)

// Source is the local log of an upload: a *commitlog.Log or a *commitlog.Pin.
type Source interface {
	Load() error
	Sync() error
	EndOffset() int64
	RecoveryPoint() int64
	Epochs() ([]commitlog.EpochEntry, error)
	Read(offset int64, maxBytes int, maxOffset int64, minOneBatch bool) (commitlog.Slice, error)
	CopyVerified(s *commitlog.Slice, dst []byte, verified func(n int) (more bool, err error)) error
	ReplayAt(offset int64) (*commitlog.ProducerReplay, error)
	ResumeReplay(snapshot []byte) (*commitlog.ProducerReplay, error)
}

// SegmentBytes returns the limit on the batches of one upload.
func (s *Storage) SegmentBytes() int64 { return int64(s.opts.SegmentBytes) }

// Upload stores one segment with the batches of src from the remote end offset on, and returns the pointer that includes
// it. The pointer keeps the version of the one that it replaces. The segment ends at or below to, which must not exceed the
// high watermark, and is limited by Options.SegmentBytes. generation is the current garbage collection generation.
//
// Upload syncs src if necessary and verifies the CRC of every batch. It returns ErrNoBatches, errors of the store, a
// *DamageError, or errors of src, which alone may match commitlog.ErrStorage or commitlog.ErrCorrupt. The object of a failed
// or uncommitted upload is left to garbage collection.
func (l Log) Upload(ctx context.Context, src Source, to int64, generation int32) (metadata.RemoteLog, error) {
	return l.upload(ctx, src, to, generation, false)
}

// upload implements Upload and, if merge is set, UploadMerging.
func (l Log) upload(ctx context.Context, src Source, to int64, generation int32, merge bool) (metadata.RemoteLog, error) {
	if err := src.Load(); err != nil {
		return l.pointer, err
	}
	switch {
	case l.storageID.IsZero():
		return l.pointer, errors.New("the cluster has no storage ID yet")
	case to <= l.pointer.EndOffset || to > src.EndOffset():
		return l.pointer, fmt.Errorf("offsets %d to %d: %w", l.pointer.EndOffset, to, ErrNoBatches)
	case src.RecoveryPoint() < to:
		// After a power failure, the remote log must not be ahead of this replica.
		if err := src.Sync(); err != nil {
			return l.pointer, err
		}
	}

	manifest, producers, err := l.access(ctx, direct).resume(src)
	if err != nil {
		return l.pointer, err
	}

	buffer, _ := l.storage.buffers.Get().(*[]byte)
	buffer = cmp.Or(buffer, new([]byte))
	b := builder{data: (*buffer)[:0], producers: producers, footer: footer{base: l.pointer.EndOffset, end: l.pointer.EndOffset}}
	if err := b.read(src, to, l.storage.opts.SegmentBytes); err != nil {
		return l.pointer, err
	}

	added := int64(len(b.data)) // the batches that a merge adds are already counted in the pointer
	if merge {
		if err := l.access(ctx, direct).merge(manifest, &b); err != nil {
			return l.pointer, err
		}
	}

	epochs, err := src.Epochs()
	if err != nil {
		return l.pointer, err
	}
	object, err := l.storage.newObject(manifest, generation)
	if err != nil {
		return l.pointer, err
	}
	snapshot, err := b.finish(manifest, epochs, identity{l.key, object.ID}, generation, l.storage.opts.Now().UnixMilli())
	if err != nil {
		return l.pointer, err
	}

	if err := l.storage.store.Put(ctx, object.Name(l.storageID), b.data); err != nil {
		return l.pointer, advise(err)
	}
	// The buffer is not recycled after an error, because the store may still be using it.
	*buffer = b.data
	l.storage.buffers.Put(buffer)

	// The next upload needs the manifest and the snapshot.
	entry := manifest.last()
	at := entry.manifest()
	l.storage.cache.offer(l.itemKey(object, at.position), manifest, sectionCost(at))
	if entry.snapshotLength > 0 {
		l.storage.cache.offer(l.itemKey(object, entry.snapshot().position), snapshot, sectionCost(entry.snapshot()))
	}

	next := manifest.pointer(at, l.pointer.StartOffset)
	next.Bytes = l.pointer.Bytes + added
	next.Version = l.pointer.Version
	return next, nil
}

// resume returns the manifest to extend and the producer state at the remote end offset.
func (a access) resume(src Source) (*manifest, *commitlog.ProducerReplay, error) {
	if a.pointer.Empty() {
		producers, err := src.ReplayAt(a.pointer.EndOffset)
		return new(manifest), producers, err
	}

	root, err := a.root()
	if err != nil {
		return nil, nil, err
	}
	snapshot, err := a.snapshot(root.last())
	if err != nil {
		return nil, nil, err
	}
	producers, err := src.ResumeReplay(snapshot)
	if err != nil {
		return nil, nil, damage(corrupt(err.Error()), root.last().base, root.last().end)
	}
	return root.successor(a.pointer.StartOffset), producers, nil
}

// builder builds the object of a segment.
type builder struct {
	data      []byte
	position  int32 // of the batches in data
	merged    int64 // number of offsets that come from earlier segments instead of the source log
	footer    footer
	producers *commitlog.ProducerReplay
}

// eachSlice calls fn for consecutive slices of src in [from, to), up to limit bytes but at least one batch, until fn
// returns false.
func eachSlice(src Source, from, to int64, limit int, fn func(*commitlog.Slice) (bool, error)) error {
	for size := 0; from < to; {
		slice, err := src.Read(from, limit-size, to, size == 0)
		if err != nil || slice.Len() == 0 {
			return err
		}

		more, err := fn(&slice)
		slice.Release()
		if err != nil || !more {
			return err
		}
		from, size = slice.NextOffset, size+slice.Len()
	}
	return nil
}

// read adds the batches of src below to.
func (b *builder) read(src Source, to int64, limit int) error {
	// The first pass only measures the batches, so that the buffer is allocated once.
	size := 0
	err := eachSlice(src, b.footer.base, to, limit, func(slice *commitlog.Slice) (bool, error) {
		size += slice.Len()
		return true, nil
	})
	if err != nil {
		return err
	}
	if need := size + sectionsBytes; cap(b.data) < need {
		// Unlike slices.Grow, make can be preempted while it clears the memory. The margin lets the next segment fit too.
		b.data = make([]byte, 0, need+need/16)
	}

	err = eachSlice(src, b.footer.base, to, limit, func(slice *commitlog.Slice) (bool, error) {
		start := len(b.data)
		b.data = slices.Grow(b.data, slice.Len())
		// CopyVerified fills the spare capacity. Each chunk becomes part of b.data, and is indexed, once it has been verified.
		err := src.CopyVerified(slice, b.data[start:start+slice.Len()], func(n int) (bool, error) {
			at := len(b.data)
			b.data = b.data[:start+n]
			return b.index(at, to)
		})
		return len(b.footer.aborted) < maxSegmentAborts, err
	})
	if err != nil {
		return err
	}

	if b.footer.end < to {
		// If the topic used to be compacted, the remaining offsets may have no batches. The segment still covers them.
		next, err := src.Read(b.footer.end, 0, math.MaxInt64, true)
		if err != nil {
			return err
		}
		next.Release()
		if next.Len() == 0 || next.FirstOffset >= to {
			b.footer.end = to
		}
	}
	if b.footer.end == b.footer.base {
		return fmt.Errorf("offsets %d to %d: %w", b.footer.base, to, ErrNoBatches)
	}
	return nil
}

// index adds the batches in data from position at to the footer and the producer state. If the segment becomes full, it
// drops the rest and returns false.
func (b *builder) index(at int, to int64) (more bool, err error) {
	footer := &b.footer
	for at < len(b.data) {
		header, raw, _, err := batch.Next(b.data[at:])
		// The CRC does not cover offsets. Only the first batch may start early, after DeleteRecords.
		overlaps := header.BaseOffset < footer.end && at > 0
		if err != nil || overlaps || header.NextOffset() <= footer.end || header.NextOffset() > to {
			return false, fmt.Errorf("%w: invalid batch header after offset %d", commitlog.ErrCorrupt, footer.end)
		}

		txn, aborted, err := b.producers.Apply(&header, raw)
		if err != nil {
			return false, fmt.Errorf("%w: invalid marker at offset %d: %w", commitlog.ErrCorrupt, header.BaseOffset, err)
		}

		if n := len(footer.blocks); n == 0 || int(footer.blocks[n-1].length)+len(raw) > maxBlockBytes {
			footer.blocks = append(footer.blocks, block{position: int32(at), maxTimestamp: batch.NoTimestamp})
		}
		last := &footer.blocks[len(footer.blocks)-1]
		last.length += int32(len(raw))
		last.crc = extendChecksum(last.crc, raw)
		last.end = header.NextOffset()
		footer.end = last.end
		if header.Count > 0 { // the timestamp of an empty batch belongs to no record
			last.maxTimestamp = max(last.maxTimestamp, header.MaxTimestamp)
		}

		at += len(raw)
		if aborted {
			footer.aborted = append(footer.aborted, txn)
		}
		if len(footer.aborted) == maxSegmentAborts {
			b.data = b.data[:at]
			return false, nil
		}
	}
	return true, nil
}

// finish adds the segment to next and appends the sections. epochs is the history of the source log. It returns the producer
// snapshot.
func (b *builder) finish(next *manifest, epochs []commitlog.EpochEntry, id identity, generation int32, nowMs int64) ([]byte, error) {
	footer := &b.footer
	added := entry{
		Object:     Object{id.object, generation},
		position:   b.position,
		uploadedMs: nowMs,
		span: span{
			base: footer.base, end: footer.end, bytes: int64(len(b.data)) - int64(b.position),
			maxTimestamp: batch.NoTimestamp, firstAborted: noAborts,
		},
	}
	for _, block := range footer.blocks {
		added.maxTimestamp = max(added.maxTimestamp, block.maxTimestamp)
	}
	for _, t := range footer.aborted {
		added.firstAborted = min(added.firstAborted, t.FirstOffset)
	}

	snapshot, err := b.producers.Snapshot()
	if err != nil {
		return nil, err
	}
	if len(snapshot) > len(commitlog.EmptyProducerSnapshot()) {
		b.data = appendSnapshot(b.data, id, snapshot)
		added.snapshotLength = int32(len(b.data)) - added.snapshot().position
	}
	at := len(b.data)
	b.data = footer.append(b.data, id)
	added.footerLength = int32(len(b.data) - at)

	// The manifest already has the epochs of the merged offsets, which the source log may no longer have.
	for _, epoch := range epochsIn(epochs, footer.base+b.merged, footer.end) {
		if n := len(next.epochs); n == 0 || epoch.Epoch > next.epochs[n-1].Epoch {
			next.epochs = append(next.epochs, epoch)
		}
	}

	next.firstUnstable = min(b.producers.FirstUnstable(), footer.end)
	next.entries = append(next.entries, added)
	next.last().manifestLength = int32(next.size()) // the size includes this entry
	if !next.valid() || max(next.size(), len(snapshot)+sectionOverhead) > maxSectionBytes {
		return nil, fmt.Errorf("failed to build the segment for offsets %d to %d: it exceeds the limits of the format", footer.base, footer.end)
	}
	b.data = next.append(b.data, id)
	return snapshot, nil
}
