package commitlog

import (
	"errors"

	"github.com/brolga-io/brolga/internal/batch"
	"github.com/brolga-io/brolga/internal/vfs"
)

// eachBatch checks order and CRC of the batches of s from a position on, and calls visit for
// each. Its arguments are valid during the call only.
func (p *pass) eachBatch(s *segment, pos int64, visit func(h *batch.Header, raw []byte) error) error {
	f, err := p.l.openLog(s)
	if err != nil {
		return p.l.storage("open segment in", err)
	}
	defer f.release()
	size := s.size.Load()
	next := s.base
	want := p.chunk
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
			if err != nil || checkOrder(s.base, next, &h) != nil || int64(h.Size()) > size-pos {
				return p.l.corrupt(s, pos, next, "no valid batch follows")
			}
			if h.Size() > len(b) {
				want = max(want, int64(h.Size()))
				break
			}
			raw := b[:h.Size()]
			if !batch.CheckCRC(raw) {
				return p.l.corrupt(s, pos, next, "CRC mismatch")
			}
			if err := visit(&h, raw); err != nil {
				return p.damage(s, pos, err)
			}
			b, pos, next = b[h.Size():], pos+int64(h.Size()), h.NextOffset()
		}
		if pos == start && want == p.chunk {
			return p.l.corrupt(s, pos, next, "incomplete batch")
		}
	}
	return nil
}

// buffer returns the read buffer with n bytes.
func (p *pass) buffer(n int64) []byte {
	if int64(cap(p.read)) < n {
		p.read = make([]byte, max(n, p.chunk))
	}
	return p.read[:n]
}

// damage adds the position to the error of a batch that cannot be decoded.
func (p *pass) damage(s *segment, pos int64, err error) error {
	if e := (*batch.Error)(nil); errors.As(err, &e) {
		// Its CRC is valid, so every replica has the same batch: MarkCorrupt must not start a repair.
		return &CorruptError{File: p.l.path(s.base, logSuffix), Position: pos, Offset: s.base, Reason: e.Message}
	}
	return err
}

// errMapFull ends the first pass when the map has no room for another key.
var errMapFull = errors.New("key map full")

// mapKeys reads the keys of the dirty records. It ends early when the map is full; the next
// compaction continues from there.
func (p *pass) mapKeys(sources []source) error {
	d := &p.dirt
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
		p.latest = h.LastOffset()
		return nil
	}
	for _, s := range sources {
		if s.next <= d.From {
			continue
		}
		pos, err := p.l.indexedPosition(s.segment, d.From)
		if err != nil {
			return err
		}
		if err := p.eachBatch(s.segment, pos, visit); errors.Is(err, errMapFull) {
			break
		} else if err != nil {
			return err
		}
		p.latest = s.next - 1 // also if compaction left a gap before it
	}
	p.done.MapUsed = float64(p.keys.n) / float64(max(len(p.keys.slots), 1))
	return nil
}

// mapBatch adds the keys of a batch to the map.
func (p *pass) mapBatch(txns *cleanedTxns, h *batch.Header, raw []byte) error {
	if h.IsControl() {
		_, _, err := txns.control(h, raw)
		return err
	}
	if txns.data(h) || h.Count == 0 {
		return nil
	}
	w := &p.walker
	if err := w.Open(h, raw); err != nil {
		return err
	}
	defer w.Close()
	for records := p.ahead.next(w, h, p.keys); len(records) > 0; records = p.ahead.next(w, h, p.keys) {
		for i := range records {
			r := &records[i]
			offset := h.BaseOffset + int64(r.OffsetDelta)
			if r.Key != nil && offset >= p.dirt.From && !p.keys.put(p.ahead.keys[i], offset) {
				return errMapFull
			}
		}
	}
	return w.Err()
}
