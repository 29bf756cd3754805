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
	l     *Log // nil if the state is detached
	state *producers
}

// EmptyProducerSnapshot returns the contents of a snapshot file without producers.
func EmptyProducerSnapshot() []byte { return newProducers(0).encode() }

// ResumeReplay returns the state in a result of ProducerReplay.Snapshot.
func (l *Log) ResumeReplay(snapshot []byte) (*ProducerReplay, error) {
	ps, err := decodeProducers(snapshot, l.env.maxProducers())
	if err != nil {
		return nil, err
	}
	return &ProducerReplay{l: l, state: ps}, nil
}

// ReplayAt returns the state before the batch that contains offset, including the transactions that are open there.
func (l *Log) ReplayAt(offset int64) (*ProducerReplay, error) {
	// The segments between the snapshot and offset must not be removed during the replay. Appends do not affect them.
	l.layoutMu.RLock()
	defer l.layoutMu.RUnlock()
	if err := l.Load(); err != nil {
		return nil, err
	}

	state, from, err := l.producersBefore(offset)
	if err != nil {
		return nil, err
	}

	list := l.segmentList()
	r := replay{l: l, state: state, from: from}
	for i := max(segmentFor(list, from), 0); i < len(list) && max(list[i].base, from) < offset; i++ {
		if err := r.replaySegmentBefore(list[i], offset); err != nil {
			return nil, err
		}
	}
	return &ProducerReplay{l: l, state: state}, nil
}

// replaySegmentBefore replays the batches of seg that end at or below offset.
func (r *replay) replaySegmentBefore(seg *segment, offset int64) error {
	handle, err := r.l.openLog(seg)
	if err != nil {
		return r.l.storageErr("open segment in", err)
	}
	defer handle.release()

	scanner := newHeaderScanner(handle.file, 0, seg.size.Load())
	defer scanner.free()
	for {
		at := scanner.pos
		header, err := scanner.next()
		switch {
		case errors.Is(err, io.EOF), err == nil && header.NextOffset() > offset:
			return nil
		case errors.Is(err, errBadHeader):
			return r.l.corruptErr(seg, at, seg.base, "invalid batch header")
		case err != nil:
			return r.l.storageErr("read segment in", err)
		case header.BaseOffset >= r.from && header.HasProducerID():
			if err := r.replayBatch(seg, handle.file, &header, at); err != nil {
				return err
			}
		}
	}
}

// Apply applies the next batch b, which has the given header. If b is a marker that aborts a transaction, Apply returns it.
func (r *ProducerReplay) Apply(header *batch.Header, b []byte) (txn AbortedTxn, aborted bool, err error) {
	if !header.HasProducerID() {
		return txn, false, nil
	}
	if !header.IsControl() {
		r.state.update(header)
		return txn, false, nil
	}

	marker, timestampMs, ok, err := batch.ParseMarker(b)
	if err != nil || !ok {
		return txn, false, err
	}
	completed, ok := r.state.complete(header, marker, timestampMs)
	return completed.indexEntry(), ok && completed.aborted, nil
}

// FirstUnstable returns the first offset of the oldest open transaction, or math.MaxInt64.
func (r *ProducerReplay) FirstUnstable() int64 { return r.state.firstUnstable() }

// Snapshot returns the state as the contents of a snapshot file. It first removes the producers that have since expired
// in the log, unless they have an open transaction.
func (r *ProducerReplay) Snapshot() ([]byte, error) {
	if r.l == nil {
		return r.state.encode(), nil
	}

	r.l.mu.Lock()
	err := r.l.loadProducersLocked()
	if err == nil {
		maps.DeleteFunc(r.state.byID, func(id int64, p *producer) bool {
			return p.txnFirstOffset == Unknown && r.l.producers.byID[id] == nil
		})
	}
	r.l.mu.Unlock()
	if err != nil {
		return nil, err
	}
	return r.state.encode(), nil
}
