package replica

import "github.com/brolga-io/brolga/internal/wire"

// Completer is notified of the outcome of a waiting produce, for example a connection of the
// server. Complete is called without a lock of this package.
type Completer interface {
	Complete(ticket uint64, code int16)
}

// produceWait is an append that waits for the high watermark to reach required.
type produceWait struct {
	required int64
	untilMs  int64 // when its client stops waiting
	to       Completer
	ticket   uint64
}

// produceWaits are the waiting produces of one partition, sorted by required offset.
type produceWaits struct {
	list []produceWait
}

// add inserts w. Except for races between connections, appends come in offset order, so that
// is nearly always at the end.
func (q *produceWaits) add(w produceWait, nowMs int64) {
	if len(q.list) == cap(q.list) {
		q.dropExpired(nowMs)
	}
	q.list = append(q.list, w)
	for i := len(q.list) - 1; i > 0 && q.list[i-1].required > q.list[i].required; i-- {
		q.list[i-1], q.list[i] = q.list[i], q.list[i-1]
	}
}

// dropExpired drops waits whose clients have timed out, so that they do not pile up while the
// high watermark stands still.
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

// waitBatch is how many produces are notified at a time, without the lock.
const waitBatch = 32

// removeUpTo moves the waits whose offset is reached to dst and returns their number.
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

// finishProduces notifies the waiting produces up to an offset.
func (p *Partition) finishProduces(upTo int64, code wire.ErrorCode) {
	var done [waitBatch]produceWait
	for n := waitBatch; n == waitBatch; {
		p.mu.Lock()
		n = p.produces.removeUpTo(upTo, &done)
		p.mu.Unlock()
		for i := range done[:n] {
			done[i].to.Complete(done[i].ticket, int16(code))
		}
	}
}

// Await notifies to when everything below required is committed, or when that can no longer
// happen under this leadership. If the outcome is already known, it notifies before it
// returns. epoch is the leader epoch of the append. The client waits until untilMs, wall clock
// in milliseconds.
func (p *Partition) Await(required int64, epoch int32, to Completer, ticket uint64, nowMs, untilMs int64) {
	p.mu.Lock()
	l := p.lead.Load()
	var code wire.ErrorCode
	switch {
	case l == nil || l.epoch != epoch:
		code = ErrNotLeader
	case p.watermark.Load() < required:
		p.produces.add(produceWait{required: required, untilMs: untilMs, to: to, ticket: ticket}, nowMs)
		p.mu.Unlock()
		return
	default:
		code = l.afterAppend()
	}
	p.mu.Unlock()
	to.Complete(ticket, int16(code))
}
