package replica

import (
	"errors"
	"sync"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// A producer with several requests in flight may have its first batch rejected, for example because the ISR is too
// small or the leader was only just elected, and its second batch accepted. A log accepts any initial sequence from an
// unknown producer, so the first batch could then never be written (KAFKA-14359). To prevent this, a partition tracks
// rejected batches and rejects later ones from the same producer until the first is retried. As in Kafka 4.4, the
// race remains if the first batch arrives before the partition exists. Requiring sequence 0 in a new log would close it, but would also
// stop the running producers of a topic that is created again.

const (
	// maxRejected limits the producers that one partition tracks.
	maxRejected = 64
	// rejectedTTLMs is how long a rejected batch is tracked. It exceeds any client's retry period.
	rejectedTTLMs = 10 * 60 * 1000
)

// rejectedBatches tracks the batches of idempotent producers that were rejected with a retriable error.
type rejectedBatches struct {
	notEmpty atomic.Bool // whether the map has entries

	mu         sync.Mutex
	byProducer map[int64]rejection // lowest rejected sequence per producer ID
}

type rejection struct {
	epoch    int16
	sequence int32
	atMs     int64
}

// record records a rejected batch if err is one that the client will retry.
func (r *rejectedBatches) record(b []byte, nowMs int64, err error) {
	retriable := errors.Is(err, ErrNotLeader) || errors.Is(err, ErrNotEnoughReplicas) || errors.Is(err, ErrDiskFull)
	if !retriable {
		return
	}
	header, err := batch.ParseHeader(b)
	if err != nil || !header.HasProducerID() || header.BaseSequence < 0 {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	// Only the lowest rejected sequence of a producer is kept.
	if before, ok := r.byProducer[header.ProducerID]; ok && before.appliesTo(&header, nowMs) && before.sequence <= header.BaseSequence {
		return
	}

	if len(r.byProducer) >= maxRejected {
		r.forgetOldLocked(nowMs)
	}
	if len(r.byProducer) >= maxRejected {
		return // the producer goes unprotected, so that the map stays small
	}

	if r.byProducer == nil {
		r.byProducer = map[int64]rejection{}
	}
	r.byProducer[header.ProducerID] = rejection{epoch: header.ProducerEpoch, sequence: header.BaseSequence, atMs: nowMs}
	r.notEmpty.Store(true)
}

// RecordRejected records that a client's batch was rejected before it reached the log, so that later batches from its producer
// cannot overtake it.
func (p *Partition) RecordRejected(b []byte, nowMs int64) {
	p.rejected.record(b, nowMs, ErrNotEnoughReplicas)
}

// appliesTo reports whether the rejection still applies to a batch.
func (r *rejection) appliesTo(header *batch.Header, nowMs int64) bool {
	age := nowMs - r.atMs
	return r.epoch == header.ProducerEpoch && age >= 0 && age < rejectedTTLMs
}

// blocks reports whether a rejected batch from the same producer must be appended before this one.
func (r *rejectedBatches) blocks(header *batch.Header, nowMs int64) bool {
	if !r.notEmpty.Load() || !header.HasProducerID() {
		return false
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	rejected, ok := r.byProducer[header.ProducerID]
	return ok && rejected.appliesTo(header, nowMs) && rejected.sequence < header.BaseSequence
}

// forget stops tracking a producer once the log has accepted one of its batches.
func (r *rejectedBatches) forget(header *batch.Header) {
	if !r.notEmpty.Load() || !header.HasProducerID() {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.byProducer, header.ProducerID)
	r.notEmpty.Store(len(r.byProducer) > 0)
}

func (r *rejectedBatches) forgetOldLocked(nowMs int64) {
	for id, rejected := range r.byProducer {
		if age := nowMs - rejected.atMs; age < 0 || age >= rejectedTTLMs {
			delete(r.byProducer, id)
		}
	}
}
