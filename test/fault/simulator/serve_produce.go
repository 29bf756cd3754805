package simulator

import (
	"time"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// produceRequest is a Produce request with one batch for one partition.
type produceRequest struct {
	topic  wire.UUID
	number int32
	batch  []byte
	all    bool // acks=all if true, otherwise acks=1
	waitMs int64

	transactional string // transactional ID
	adds          bool   // the request also adds the partition to the transaction, as in the new protocol
}

// serveProduce handles a Produce request as package api does: it stages the batch, commits it, and responds once the
// high watermark has passed it. No lock is held between these steps, so other events may interleave.
func (p *process) serveProduce(req *produceRequest, reply func(any)) {
	reject := func(err error) { reply(produced{code: codeOf(err), offset: -1}) }
	part, err := p.replicas.FindByID(p.feed.image, req.topic, req.number)
	if err != nil {
		reject(err)
		return
	}
	at := new(replica.Staged)
	b := append([]byte(nil), req.batch...)
	if err := part.Stage(b, replica.StageOptions{NowMs: p.wallMs(), AllAcks: req.all,
		Guarded: req.transactional != "", FromZero: req.adds}, at); err != nil {
		reject(err)
		return
	}
	if !p.registrar.alive() {
		respond := reply
		reply = func(response any) {
			r := response.(produced)
			r.durable = true
			respond(r)
		}
	}
	p.maybePreempt("commit", func() {
		if err := part.Commit(); err != nil {
			reject(err)
			return
		}
		p.wakeFetches()
		if !req.all && !at.MustReplicate {
			reply(produced{offset: at.BaseOffset})
			return
		}
		p.maybePreempt("committed?", func() { p.awaitProduce(part, at, req.waitMs, reply) })
	})
}

// awaitProduce responds once the batch is committed.
func (p *process) awaitProduce(part *replica.Partition, at *replica.Staged, waitMs int64, reply func(any)) {
	if code, known := part.Committed(at.Required(), at.Epoch); known {
		reply(produced{code: code, offset: at.BaseOffset})
		return
	}
	p.maybePreempt("await", func() {
		p.lastTicket++
		ticket := p.lastTicket
		late := p.w.after(time.Duration(waitMs)*time.Millisecond, p, "produce timed out", func() {
			p.Complete(ticket, int16(wire.RequestTimedOut))
		})
		p.tickets[ticket] = func(code int16) {
			p.w.cancel(late)
			reply(produced{code: wire.ErrorCode(code), offset: at.BaseOffset})
		}
		part.Await(at.Required(), at.Epoch, p, ticket, p.wallMs(), p.wallMs()+waitMs)
	})
}

// maybePreempt continues immediately or, like a goroutine that was preempted, a little later.
func (p *process) maybePreempt(what string, then func()) {
	if p.rng.IntN(12) > 0 {
		then()
		return
	}
	p.w.after(time.Duration(p.rng.IntN(3000))*time.Microsecond, p, what, then)
}

// Complete implements replica.Completer.
func (p *process) Complete(ticket uint64, code int16) {
	if done := p.tickets[ticket]; done != nil {
		delete(p.tickets, ticket)
		done(code)
	}
}
