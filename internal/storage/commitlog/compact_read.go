package commitlog

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// eachBatch verifies the order and CRC of each batch in s from position pos, and calls visit for it. The arguments to
// visit are valid only during the call.
func (p *compactionPass) eachBatch(src source, pos int64, visit func(h *batch.Header, raw []byte) error) error {
	s := src.segment
	f, err := p.l.openLog(s)
	if err != nil {
		return p.l.storage("open segment in", err)
	}
	defer f.release()

	size := s.size.Load()
	next := s.base
	want := p.chunk // size of the next read
	for pos < size {
		b := p.buffer(min(want, size-pos))
		if err := vfs.ReadFull(f.f, b, pos); err != nil {
			return p.l.storage("read segment in", err)
		}
		if err := p.pace(len(b)); err != nil {
			return err
		}

		want = p.chunk
		start := pos
		for len(b) >= batch.HeaderSize {
			h, err := batch.ParseHeader(b)
			if err != nil || checkOrder(s.base, next, &h) != nil || h.NextOffset() > src.next || int64(h.Size()) > size-pos {
				return p.l.corrupt(s, pos, next, "invalid batch header")
			}
			if h.Size() > len(b) {
				// The next read starts at this batch, and must hold all of it.
				want = max(want, int64(h.Size()))
				break
			}

			raw := b[:h.Size()]
			if !batch.CheckCRC(raw) {
				return p.l.corrupt(s, pos, next, "CRC mismatch")
			}
			if err := visit(&h, raw); err != nil {
				return p.decodeError(s, pos, h.BaseOffset, err)
			}

			b = b[h.Size():]
			pos += int64(h.Size())
			next = h.NextOffset()
		}

		// The read yielded no batch and no reason for a larger read, so the file ends in less than a header.
		if pos == start && want == p.chunk {
			return p.l.corrupt(s, pos, next, "incomplete batch")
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
func (p *compactionPass) decodeError(s *segment, pos, offset int64, err error) error {
	if e := (*batch.Error)(nil); errors.As(err, &e) {
		if e.Kind == batch.TooLarge {
			return fmt.Errorf("failed to read the batch at offset %d: %w", offset, err)
		}
		// The CRC is valid, so every replica has the same batch. Leave seg unset, so that MarkCorrupt does not start a
		// repair.
		return &CorruptError{File: p.l.path(s.base, logSuffix), Position: pos, Offset: offset, Reason: e.Message}
	}
	return err
}

// errMapFull ends the first pass when the key map is full.
var errMapFull = errors.New("key map full")

// mapKeys builds the key map from the dirty records. It stops early if the map fills up; the next compaction continues
// from there.
func (p *compactionPass) mapKeys(sources []source) error {
	d := &p.cleanable
	aborted, err := p.l.AbortedTxns(d.From, d.To)
	if err != nil {
		return err
	}
	txns := newCleanedTxns(aborted)

	p.keys.reset(d.To - d.From)
	p.latest = d.From - 1
	visit := func(h *batch.Header, raw []byte) error {
		p.done.MapBytes += int64(len(raw))
		if h.LastOffset() < d.From {
			return nil
		}
		if err := p.mapBatch(txns, h, raw); err != nil {
			return err
		}
		// This is reached only if all keys of the batch fit, so a batch that filled the map counts as unmapped.
		p.latest = h.LastOffset()
		return nil
	}

	for _, s := range sources {
		if s.next <= d.From {
			continue
		}
		pos, err := p.l.scanStart(s.segment, d.From)
		if err != nil {
			return err
		}
		if err := p.eachBatch(s, pos, visit); errors.Is(err, errMapFull) {
			break
		} else if err != nil {
			return err
		}
		p.latest = s.next - 1 // skip any gap that compaction left at the end of the segment
	}

	p.done.MapUsed = float64(p.keys.n) / float64(max(len(p.keys.slots), 1))
	return nil
}

// mapBatch adds the keys of a batch to the map.
func (p *compactionPass) mapBatch(txns *cleanedTxns, h *batch.Header, raw []byte) error {
	if h.IsControl() {
		_, _, err := txns.control(h, raw)
		return err
	}
	// Aborted records stay out of the map, because they must not supersede committed ones.
	if txns.data(h) || h.Count == 0 {
		return nil
	}

	w := &p.walker
	if err := w.OpenStored(h, raw); err != nil {
		return err
	}
	defer w.Close()

	for records := p.ahead.next(w, h, p.keys); len(records) > 0; records = p.ahead.next(w, h, p.keys) {
		for i := range records {
			r := &records[i]
			offset := h.BaseOffset + int64(r.OffsetDelta)
			if r.Key != nil && offset >= p.cleanable.From && !p.keys.put(p.ahead.keys[i], offset) {
				return errMapFull
			}
		}
	}
	return w.Err()
}
