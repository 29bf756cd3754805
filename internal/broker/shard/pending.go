package shard

import (
	"sync"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Pending is the outcome of a decision whose caller does not wait for the commit. It implements Response.
type Pending struct {
	mu    sync.Mutex
	known bool
	code  wire.ErrorCode
	then  func(code wire.ErrorCode)

	resume chan struct{} // notifies Begin that the decision has been applied or has failed
}

// Begin is like Execute, but returns as soon as later decisions can see this one. The result must not reach a client unless the
// outcome is wire.None.
func Begin[M CoordinatorMachine, T any](p *Partitions[M], id string, decide func(m M, op *Operation) T) (result T, outcome *Pending) {
	outcome = &Pending{resume: make(chan struct{}, 1)}
	part, code := p.Lookup(id)
	if code != wire.None {
		outcome.Fail(code)
		return result, outcome
	}

	part.Run(outcome, func(op *Operation) {
		result = decide(part.Machine, op)
		op.Respond(outcome)
		op.applied = outcome.wake
	})
	sched.Await(p.opts.Runtime.Scheduler, outcome.resume)
	<-outcome.resume
	return result, outcome
}

func (p *Pending) wake() { sched.Notify(p.resume) }

// Send implements Response.
func (p *Pending) Send() { p.Fail(wire.None) }

// Fail implements Failer.
func (p *Pending) Fail(code wire.ErrorCode) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.known {
		return
	}

	p.known, p.code = true, code
	p.wake()
	if p.then != nil {
		p.then(code)
	}
}

// Code returns the outcome, if it is known.
func (p *Pending) Code() (code wire.ErrorCode, known bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.code, p.known
}

// Then passes the outcome to fn, on the loop unless it is known already. fn must neither block nor use p.
func (p *Pending) Then(fn func(code wire.ErrorCode)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.known {
		fn(p.code)
	} else {
		p.then = fn
	}
}
