package shard

import (
	"errors"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// errTimedOut is the error for an operation that has waited too long for its commit.
var errTimedOut = errors.New("timed out waiting for the commit")

// Operation is one decision of a coordinator: its records, its responses, and the callbacks to run once all records visible
// to it are committed.
type Operation struct {
	// NowMs is the wall-clock time of the operation.
	NowMs int64
	// Records are appended as one batch.
	Records []Record
	// Waiting is a request that a Then callback will respond to. The operation itself only reports failures to it.
	Waiting Failer
	// Copied exempts the records from the Ledger's limit because, like replicated ones, they have been accepted elsewhere.
	Copied bool

	operations *Operations
	responses  []Response
	// after holds the callbacks that run once the result of the append is known, before the responses are sent. They
	// may add responses.
	after     []func(err error)
	applied   func() // see Result.Applied
	begunMs   int64  // on the runtime's monotonic clock
	responded bool   // the responses were sent or have failed
	finished  bool
}

// Response is a pending response, which is sent when its operation is committed.
type Response interface {
	Failer
	Send()
}

// Failer is a request that can be failed with an error code. Calls after its first response are ignored.
type Failer interface {
	Fail(code wire.ErrorCode)
}

// Append adds a record to the operation's batch.
func (op *Operation) Append(r Record) { op.Records = append(op.Records, r) }

// Respond queues a response, which is sent once all records visible to the operation are committed.
func (op *Operation) Respond(resp Response) { op.responses = append(op.responses, resp) }

// RespondDespite is like Respond, for records that may already be in the log. If the append fails with the error harmless,
// the response is still sent, after the existing records are committed.
func (op *Operation) RespondDespite(resp Response, harmless error) {
	ops := op.operations
	op.Then(func(err error) {
		switch {
		case err == nil:
			op.Respond(resp)
		case errors.Is(err, harmless):
			// The new operation has no records, so it waits like a read for all that are in the log.
			ops.Submit(resp, func(op *Operation) { op.Respond(resp) })
		default:
			resp.Fail(CodeOf(err))
		}
	})
}

// Then registers fn to run on the loop once the result of the append is known. It receives nil if the records are
// committed.
func (op *Operation) Then(fn func(err error)) { op.after = append(op.after, fn) }

// fail fails every request of the operation with code.
func (op *Operation) fail(code wire.ErrorCode) {
	if op.responded {
		return
	}

	op.responded = true
	for _, resp := range op.responses {
		resp.Fail(code)
	}
	if op.Waiting != nil {
		op.Waiting.Fail(code)
	}
}

// done is the Done callback of the operation's Result.
func (op *Operation) done(err error) {
	op.finished = true
	op.operations.uncommitted--
	if err != nil {
		op.fail(CodeOf(err))
	}

	// The requests may have failed already, just now or at their timeout. Responses that the callbacks add are sent in any case.
	queued := op.responses
	if op.responded {
		queued = nil // these responses have already failed
	}
	op.responded, op.responses = true, nil

	for _, fn := range op.after {
		fn(err)
	}
	for _, resp := range slices.Concat(queued, op.responses) {
		resp.Send()
	}
}

// Operations runs the decisions of one partition of a coordinator's topic. It is part of the
// partition's machine and belongs to the loop of its shard.
type Operations struct {
	Runtime *Runtime
	Shard   *Shard

	timeoutMs   int64
	pending     pendingOperations
	uncommitted int
	metered     *metered // nil without a Ledger
}

// OwnOperations returns the operations of the machine that embeds them.
func (ops *Operations) OwnOperations() *Operations { return ops }

// Attach sets the machine's runtime, shard and commit timeout.
func (ops *Operations) Attach(rt *Runtime, s *Shard, commitTimeoutMs int64) {
	ops.Runtime, ops.Shard, ops.timeoutMs = rt, s, commitTimeoutMs
}

// Uncommitted returns the number of operations that are waiting for their commit.
func (ops *Operations) Uncommitted() int { return ops.uncommitted }

// Pending returns the number of operations that may still time out.
func (ops *Operations) Pending() int { return len(ops.pending.operations) }

// ForgetOperations drops the pending operations. It is called when the partition is unloaded.
func (ops *Operations) ForgetOperations() { ops.pending = pendingOperations{} }

// maxUncommitted limits the number of operations waiting for a commit. If commits stall, clients time out and retry, and
// each retry would add another operation.
const maxUncommitted = 1 << 16

// Decision converts fn to a Decide for Submit and Schedule. req, if not nil, is the request that fn responds to; it fails
// with COORDINATOR_NOT_AVAILABLE if too many operations are waiting.
func (ops *Operations) Decision(req Failer, fn func(op *Operation)) Decide {
	return func(nowMs int64) Result {
		if req != nil && ops.uncommitted >= maxUncommitted {
			req.Fail(wire.CoordinatorNotAvailable)
			return Result{}
		}

		op := &Operation{operations: ops, NowMs: nowMs, begunMs: ops.Runtime.MonotonicMs()}
		fn(op)
		if len(op.Records) == 0 && len(op.responses) == 0 && len(op.after) == 0 && op.Waiting == nil {
			return Result{}
		}

		ops.uncommitted++
		// Only requests are limited. Timers and other internal operations have no request to fail.
		if req != nil && !op.Copied && !ops.metered.admits(op.Records) {
			op.done(ErrFull) // like a rejected append
			return Result{}
		}

		ops.pending.push(ops, op)
		result := Result{Records: op.Records, Done: op.done, Applied: op.applied}
		op.Records = nil // the operation waits for the commit, and need not keep them in memory
		return result
	}
}

// Submit queues a decision from the loop itself.
func (ops *Operations) Submit(req Failer, fn func(op *Operation)) {
	ops.Shard.Submit(ops.Decision(req, fn), func(err error) {
		if req != nil {
			req.Fail(CodeOf(err))
		}
	})
}

// pendingOperations holds the operations that are waiting for a commit, oldest first. All have the same timeout, so a single
// timer for the oldest is enough.
type pendingOperations struct {
	operations []*Operation
	armed      bool
}

// timeoutKey is the timer key of the pending operations.
type timeoutKey struct{}

// push adds an operation that is about to wait for its commit.
func (p *pendingOperations) push(ops *Operations, op *Operation) {
	p.drop(func(op *Operation) bool { return op.finished })
	p.operations = append(p.operations, op)
	p.arm(ops, ops.timeoutMs)
}

// drop removes the oldest operations while ended returns true. With one replica an operation is committed
// before the next one is pushed, so the slice does not grow.
func (p *pendingOperations) drop(ended func(op *Operation) bool) {
	n := 0
	for n < len(p.operations) && ended(p.operations[n]) {
		p.operations[n] = nil
		n++
	}

	if n == len(p.operations) {
		p.operations = p.operations[:0]
		return
	}
	p.operations = p.operations[n:]
}

// arm schedules expire, unless it is scheduled already.
func (p *pendingOperations) arm(ops *Operations, delayMs int64) {
	if p.armed {
		return
	}
	p.armed = true
	ops.Shard.Schedule(timeoutKey{}, delayMs, func(int64) Result {
		p.expire(ops)
		return Result{}
	})
}

// expire fails the operations that have timed out and schedules the next check.
func (p *pendingOperations) expire(ops *Operations) {
	p.armed = false
	nowMs := ops.Runtime.MonotonicMs()

	p.drop(func(op *Operation) bool {
		late := nowMs-op.begunMs >= ops.timeoutMs
		if late {
			op.fail(CodeOf(errTimedOut))
		}
		return late || op.finished
	})

	if len(p.operations) > 0 {
		p.arm(ops, p.operations[0].begunMs+ops.timeoutMs-nowMs)
	}
}
