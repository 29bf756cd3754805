package shard

import (
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Reply passes the response to one request from the loop to the waiting goroutine. Only the first response has an
// effect. Reply implements Response; Send delivers Value.
type Reply[T any] struct {
	Value T

	ch        chan outcome[T]
	rt        *Runtime
	responded bool // owned by the loop, or by the caller's goroutine before Submit
}

type outcome[T any] struct {
	value T
	code  wire.ErrorCode
}

// NewReply returns a Reply that has not been sent.
func NewReply[T any](rt *Runtime) *Reply[T] {
	return &Reply[T]{ch: make(chan outcome[T], 1), rt: rt}
}

func (r *Reply[T]) complete(o outcome[T]) {
	if !r.responded {
		r.responded = true
		r.ch <- o
	}
}

// Send implements Response.
func (r *Reply[T]) Send() { r.complete(outcome[T]{value: r.Value}) }

// Fail implements Failer.
func (r *Reply[T]) Fail(code wire.ErrorCode) { r.complete(outcome[T]{code: code}) }

// Completed reports whether the reply has been sent or has failed. Call it on the loop only.
func (r *Reply[T]) Completed() bool { return r.responded }

// Wait blocks until the reply is complete and returns its value or error code.
func (r *Reply[T]) Wait() (T, wire.ErrorCode) {
	sched.Await(r.rt.Scheduler, r.ch)
	o := <-r.ch
	return o.value, o.code
}

// Start runs decide on the loop of the partition that id belongs to. decide must complete the reply, either immediately
// or later.
func Start[M CoordinatorMachine, T any](p *Partitions[M], id string, decide func(m M, op *Operation, r *Reply[T])) *Reply[T] {
	part, code := p.Lookup(id)
	r := NewReply[T](p.opts.Runtime)
	if code != wire.None {
		r.Fail(code)
		return r
	}

	part.Run(r, func(op *Operation) { decide(part.Machine, op, r) })
	return r
}

// Execute runs decide on the loop of the partition that id belongs to. It returns decide's result once all records that
// decide could see or has appended are committed.
func Execute[M CoordinatorMachine, T any](p *Partitions[M], id string, decide func(m M, op *Operation) T) (T, wire.ErrorCode) {
	return Start(p, id, func(m M, op *Operation, r *Reply[T]) {
		r.Value = decide(m, op)
		op.Respond(r)
	}).Wait()
}
