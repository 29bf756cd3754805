package replica

import (
	"math"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// Completer is notified of the outcome of a waiting produce request. It is typically a server connection. Complete is
// called without Partition.mu held, but under Set.applyMu if the role has changed.
type Completer interface {
	Complete(ticket uint64, code int16)
}

// produceWait is an append that waits for the high watermark to reach required.
type produceWait struct {
	required int64
	untilMs  int64 // the request's deadline
	to       Completer
	ticket   uint64
}

// produceWaits holds the waiting produce requests of one partition, sorted by required offset.
type produceWaits struct {
	list []produceWait
}

// add inserts w in sorted order. This is nearly always an append, because offsets are out of order only if connections
// race.
func (q *produceWaits) add(w produceWait, nowMs int64) {
	if len(q.list) == cap(q.list) {
		q.dropExpired(nowMs)
	}
	q.list = append(q.list, w)
	for i := len(q.list) - 1; i > 0 && q.list[i-1].required > q.list[i].required; i-- {
		q.list[i-1], q.list[i] = q.list[i], q.list[i-1]
	}
}

// dropExpired drops the waits that have timed out, so that they do not accumulate while the high watermark is stalled.
func (q *produceWaits) dropExpired(nowMs int64) {
	kept := q.list[:0]
	for _, w := range q.list {
		if w.untilMs > nowMs {
			kept = append(kept, w)
		}
	}
	clear(q.list[len(kept):])
	q.list = kept
}

// waitBatch is the number of produce requests completed per release of the lock.
const waitBatch = 32

// removeUpTo moves waits whose offset has been reached into dst, and returns how many it moved.
func (q *produceWaits) removeUpTo(watermark int64, dst *[waitBatch]produceWait) int {
	n := 0
	for n < len(q.list) && n < len(dst) && q.list[n].required <= watermark {
		dst[n] = q.list[n]
		n++
	}

	rest := copy(q.list, q.list[n:])
	clear(q.list[rest:])
	q.list = q.list[:rest]
	return n
}

// rejectProduces completes all waiting produce requests with an error.
func (p *Partition) rejectProduces(code wire.ErrorCode) {
	p.finishWaits(&p.produces, math.MaxInt64, code)
	p.finishWaits(&p.handovers, math.MaxInt64, code)
}

// finishWaits completes the requests in one of the partition's queues that are waiting for offsets up to upTo.
func (p *Partition) finishWaits(queue *produceWaits, upTo int64, code wire.ErrorCode) {
	var done [waitBatch]produceWait
	// The requests are completed without the lock, a batch at a time. A full batch means that there may be more.
	for n := waitBatch; n == waitBatch; {
		p.mu.Lock()
		n = queue.removeUpTo(upTo, &done)
		p.mu.Unlock()
		for i := range done[:n] {
			done[i].to.Complete(done[i].ticket, int16(code))
		}
	}
}

// Await notifies the Completer when all offsets below required are committed, or when this broker loses leadership. If
// the outcome is already known, the notification is sent before Await returns. epoch is the leader epoch of the append,
// and untilMs is the request's deadline in Unix milliseconds.
func (p *Partition) Await(required int64, epoch int32, to Completer, ticket uint64, nowMs, untilMs int64) {
	// The checks and the registration share one critical section, so that neither advance nor endRole can miss the request.
	// The epoch is checked first, because in a later one the high watermark may cover other records at these offsets.
	p.mu.Lock()
	leader := p.lead.Load()
	var code wire.ErrorCode
	switch {
	case leader == nil || leader.epoch != epoch:
		code = ErrNotLeader
	case p.watermark.Load() < required:
		p.produces.add(produceWait{required: required, untilMs: untilMs, to: to, ticket: ticket}, nowMs)
		p.mu.Unlock()
		p.advance() // an earlier process may have written the records, so that nothing else would commit them
		return
	default:
		code = leader.commitErrorCode()
	}
	p.mu.Unlock()
	to.Complete(ticket, int16(code))
}
