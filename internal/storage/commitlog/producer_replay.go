package commitlog

import (
	"errors"
	"io"
	"maps"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// ProducerReplay is the producer state of a log at an earlier offset. Tiered storage advances it batch by batch to
// derive the snapshot and the aborted transactions of a remote segment. It is not safe for concurrent use.
type ProducerReplay struct {
	l  *Log // nil if the state is detached
	ps *producers
}

// EmptyProducerSnapshot returns the contents of a snapshot file without producers.
func EmptyProducerSnapshot() []byte { return newProducers(0).encode() }

// ResumeReplay returns the state in a result of ProducerReplay.Snapshot.
func (l *Log) ResumeReplay(snapshot []byte) (*ProducerReplay, error) {
	ps, err := decodeProducers(snapshot, l.env.maxProducers())
	if err != nil {
		return nil, err
	}
	return &ProducerReplay{l, ps}, nil
}

// ReplayAt returns the state before the batch that contains offset, including the transactions that are open there.
func (l *Log) ReplayAt(offset int64) (*ProducerReplay, error) {
	// The segments between the snapshot and offset must not be removed during the replay. Appends do not affect them.
	l.layoutMu.RLock()
	defer l.layoutMu.RUnlock()
	if err := l.Load(); err != nil {
		return nil, err
	}

	ps, from, err := l.producersBefore(offset)
	if err != nil {
		return nil, err
	}

	list := l.segmentList()
	r := replay{l: l, ps: ps, from: from}
	for i := max(segmentFor(list, from), 0); i < len(list) && max(list[i].base, from) < offset; i++ {
		if err := r.segmentBefore(list[i], offset); err != nil {
			return nil, err
		}
	}
	return &ProducerReplay{l, ps}, nil
}

// segmentBefore replays the batches of s that end at or below offset.
func (r *replay) segmentBefore(s *segment, offset int64) error {
	f, err := r.l.openLog(s)
	if err != nil {
		return r.l.storage("open segment in", err)
	}
	defer f.release()

	p := newHeaderScanner(f.f, 0, s.size.Load())
	defer p.free()
	for {
		at := p.pos
		h, err := p.next()
		switch {
		case errors.Is(err, io.EOF), err == nil && h.NextOffset() > offset:
			return nil
		case errors.Is(err, errBadHeader):
			return r.l.corrupt(s, at, s.base, "invalid batch header")
		case err != nil:
			return r.l.storage("read segment in", err)
		case h.BaseOffset >= r.from && h.HasProducerID():
			if err := r.batch(s, f.f, &h, at); err != nil {
				return err
			}
		}
	}
}

// Apply applies the next batch b, whose header is h. If b is a marker that aborts a transaction, Apply returns it.
func (r *ProducerReplay) Apply(h *batch.Header, b []byte) (t AbortedTxn, aborted bool, err error) {
	if !h.HasProducerID() {
		return t, false, nil
	}
	if !h.IsControl() {
		r.ps.update(h)
		return t, false, nil
	}

	m, timestampMs, ok, err := batch.ParseMarker(b)
	if err != nil || !ok {
		return t, false, err
	}
	c, ok := r.ps.complete(h, m, timestampMs)
	return AbortedTxn{c.producerID, c.firstOffset, c.lastOffset, c.lastStable}, ok && c.aborted, nil
}

// FirstUnstable returns the first offset of the oldest open transaction, or math.MaxInt64.
func (r *ProducerReplay) FirstUnstable() int64 { return r.ps.firstUnstable() }

// Snapshot returns the state as the contents of a snapshot file. It first removes the producers that have since expired
// in the log, unless they have an open transaction.
func (r *ProducerReplay) Snapshot() ([]byte, error) {
	if r.l == nil {
		return r.ps.encode(), nil
	}

	r.l.mu.Lock()
	err := r.l.loadProducersLocked()
	if err == nil {
		maps.DeleteFunc(r.ps.byID, func(id int64, p *producer) bool {
			return p.txnFirstOffset == Unknown && r.l.producers.byID[id] == nil
		})
	}
	r.l.mu.Unlock()
	if err != nil {
		return nil, err
	}
	return r.ps.encode(), nil
}
