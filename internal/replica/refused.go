package replica

import (
	"errors"
	"sync"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/batch"
)

// A producer with several requests in flight may have its first batch refused, because too few
// replicas are in sync or the leader has only just been elected, and the next one accepted. A
// log that does not know the producer accepts any first sequence, and then the refused batch
// could never be written (KAFKA-14359). So a partition remembers refused batches and accepts
// no later ones of the same producer before them.

const (
	maxRefused = 64
	// refusedMs is longer than any client retries.
	refusedMs = 10 * 60 * 1000
)

// refused holds the batches of idempotent producers that a partition refused and that their
// clients will retry.
type refused struct {
	notEmpty atomic.Bool // by is not empty

	mu sync.Mutex
	by map[int64]refusal // the lowest one of each producer id
}

type refusal struct {
	epoch    int16
	sequence int32
	atMs     int64
}

// note records a batch that its client will retry after an error.
func (r *refused) note(b []byte, nowMs int64, err error) {
	if !errors.Is(err, ErrNotLeader) && !errors.Is(err, ErrNotEnoughReplicas) && !errors.Is(err, ErrDiskFull) {
		return
	}
	h, err := batch.ParseHeader(b)
	if err != nil || !h.HasProducerID() || h.BaseSequence < 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if before, ok := r.by[h.ProducerID]; ok && before.of(&h, nowMs) && before.sequence <= h.BaseSequence {
		return
	}
	if len(r.by) >= maxRefused {
		r.forgetOldLocked(nowMs)
	}
	if len(r.by) >= maxRefused {
		return
	}
	if r.by == nil {
		r.by = map[int64]refusal{}
	}
	r.by[h.ProducerID] = refusal{epoch: h.ProducerEpoch, sequence: h.BaseSequence, atMs: nowMs}
	r.notEmpty.Store(true)
}

// Refuse notes that a client's batch was refused before it reached the log, so that no later
// batch of its producer overtakes it.
func (p *Partition) Refuse(b []byte, nowMs int64) { p.refused.note(b, nowMs, ErrNotEnoughReplicas) }

// of reports whether the refusal still applies to a batch.
func (r *refusal) of(h *batch.Header, nowMs int64) bool {
	age := nowMs - r.atMs
	return r.epoch == h.ProducerEpoch && age >= 0 && age < refusedMs
}

// before reports whether a refused batch of the same producer has to come first.
func (r *refused) before(h *batch.Header, nowMs int64) bool {
	if !r.notEmpty.Load() || !h.HasProducerID() {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	one, ok := r.by[h.ProducerID]
	return ok && one.of(h, nowMs) && one.sequence < h.BaseSequence
}

// forget is called when the log has accepted a batch of a producer and so knows it.
func (r *refused) forget(h *batch.Header) {
	if !r.notEmpty.Load() || !h.HasProducerID() {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.by, h.ProducerID)
	r.notEmpty.Store(len(r.by) > 0)
}

func (r *refused) forgetOldLocked(nowMs int64) {
	for id, one := range r.by {
		if age := nowMs - one.atMs; age < 0 || age >= refusedMs {
			delete(r.by, id)
		}
	}
}
