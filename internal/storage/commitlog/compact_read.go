package commitlog

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// eachBatch verifies the order and CRC of each batch in src from position pos, and calls visit for it. The arguments to
// visit are valid only during the call.
func (p *compactionPass) eachBatch(src source, pos int64, visit func(header *batch.Header, raw []byte) error) error {
	seg := src.segment
	handle, err := p.l.openLog(seg)
	if err != nil {
		return p.l.storageErr("open segment in", err)
	}
	defer handle.release()

	size := seg.size.Load()
	next := seg.base
	want := p.chunk // size of the next read
	for pos < size {
		b := p.buffer(min(want, size-pos))
		if err := vfs.ReadFull(handle.file, b, pos); err != nil {
			return p.l.storageErr("read segment in", err)
		}
		if err := p.pace(len(b)); err != nil {
			return err
		}

		want = p.chunk
		start := pos
		for len(b) >= batch.HeaderSize {
			header, err := batch.ParseHeader(b)
			if err != nil || checkOrder(seg.base, next, &header) != nil {
				return p.l.corruptErr(seg, pos, next, "invalid batch header")
			}
			if beyondSegment := header.NextOffset() > src.next || int64(header.Size()) > size-pos; beyondSegment {
				return p.l.corruptErr(seg, pos, next, "invalid batch header")
			}
			if header.Size() > len(b) {
				// The next read starts at this batch, and must hold all of it.
				want = max(want, int64(header.Size()))
				break
			}

			raw := b[:header.Size()]
			if !batch.CheckCRC(raw) {
				return p.l.corruptErr(seg, pos, next, "CRC mismatch")
			}
			if err := visit(&header, raw); err != nil {
				return p.decodeError(seg, pos, header.BaseOffset, err)
			}

			b = b[header.Size():]
			pos += int64(header.Size())
			next = header.NextOffset()
		}

		// If the read yielded no batch and no reason for a larger read, the file ends in less than a header.
		if pos == start && want == p.chunk {
			return p.l.corruptErr(seg, pos, next, "incomplete batch")
		}
	}
	return nil
}

// buffer returns the read buffer, resized to n bytes.
func (p *compactionPass) buffer(n int64) []byte {
	if int64(cap(p.read)) < n {
		p.read = make([]byte, max(n, p.chunk))
	}
	return p.read[:n]
}

// decodeError adds the file position and the offset of a batch to an error in decoding it. The error ends the compaction: if the
// batch were skipped, purging a later tombstone would bring back its keys.
func (p *compactionPass) decodeError(seg *segment, pos, offset int64, err error) error {
	if e := (*batch.Error)(nil); errors.As(err, &e) {
		if e.Kind == batch.TooLarge {
			return fmt.Errorf("failed to read the batch at offset %d: %w", offset, err)
		}
		// The CRC is valid, so every replica has the same batch. Leave seg unset, so that MarkCorrupt does not start a
		// repair.
		return &CorruptError{File: p.l.path(seg.base, logSuffix), Position: pos, Offset: offset, Reason: e.Message}
	}
	return err
}

// errMapFull ends the first pass when the key map is full.
var errMapFull = errors.New("key map full")

// mapKeys builds the key map from the dirty records. It stops early if the map fills up; the next compaction continues
// from there.
func (p *compactionPass) mapKeys(sources []source) error {
	cleanable := &p.cleanable
	aborted, err := p.l.AbortedTxns(cleanable.From, cleanable.To)
	if err != nil {
		return err
	}
	txns := newCleanedTxns(aborted)

	p.keys.reset(cleanable.To - cleanable.From)
	p.lastMapped = cleanable.From - 1
	visit := func(header *batch.Header, raw []byte) error {
		p.result.MapBytes += int64(len(raw))
		if header.LastOffset() < cleanable.From {
			return nil
		}
		if err := p.mapBatch(txns, header, raw); err != nil {
			return err
		}
		// This is reached only if all keys of the batch fit, so a batch that overflowed the map counts as unmapped.
		p.lastMapped = header.LastOffset()
		return nil
	}

	for _, src := range sources {
		if src.next <= cleanable.From {
			continue
		}
		pos, err := p.l.scanStart(src.segment, cleanable.From)
		if err != nil {
			return err
		}
		if err := p.eachBatch(src, pos, visit); errors.Is(err, errMapFull) {
			break
		} else if err != nil {
			return err
		}
		p.lastMapped = src.next - 1 // skip any gap that compaction left at the end of the segment
	}

	p.result.MapUsed = float64(p.keys.used) / float64(max(len(p.keys.slots), 1))
	return nil
}

// mapBatch adds the keys of a batch to the map.
func (p *compactionPass) mapBatch(txns *cleanedTxns, header *batch.Header, raw []byte) error {
	if header.IsControl() {
		_, _, err := txns.onControlBatch(header, raw)
		return err
	}
	// Aborted records stay out of the map, because they must not supersede committed ones.
	if txns.onDataBatch(header) || header.Count == 0 {
		return nil
	}

	walker := &p.walker
	if err := walker.OpenStored(header, raw); err != nil {
		return err
	}
	defer walker.Close()

	for records := p.prefetcher.next(walker, header, p.keys); len(records) > 0; records = p.prefetcher.next(walker, header, p.keys) {
		for i := range records {
			r := &records[i]
			offset := header.BaseOffset + int64(r.OffsetDelta)
			if r.Key != nil && offset >= p.cleanable.From && !p.keys.put(p.prefetcher.keys[i], offset) {
				return errMapFull
			}
		}
	}
	return walker.Err()
}
