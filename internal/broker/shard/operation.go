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
	begunMs   int64 // on the runtime's monotonic clock
	responded bool  // the responses were sent or have failed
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
func (t *Operation) Append(r Record) { t.Records = append(t.Records, r) }

// Respond queues a response, which is sent once all records visible to the operation are committed.
func (t *Operation) Respond(a Response) { t.responses = append(t.responses, a) }

// RespondDespite is like Respond, for records that may already be in the log. If the append fails with the given error,
// the response is still sent, after the existing records are committed.
func (t *Operation) RespondDespite(a Response, done error) {
	ts := t.operations
	t.Then(func(err error) {
		switch {
		case err == nil:
			t.Respond(a)
		case errors.Is(err, done):
			// The new operation has no records, so it waits like a read for all that are in the log.
			ts.Submit(a, func(t *Operation) { t.Respond(a) })
		default:
			a.Fail(CodeOf(err))
		}
	})
}

// Then registers fn to run on the loop once the result of the append is known. It receives nil if the records are
// committed.
func (t *Operation) Then(fn func(err error)) { t.after = append(t.after, fn) }

// fail fails every request of the operation with code.
func (t *Operation) fail(code wire.ErrorCode) {
	if t.responded {
		return
	}

	t.responded = true
	for _, a := range t.responses {
		a.Fail(code)
	}
	if t.Waiting != nil {
		t.Waiting.Fail(code)
	}
}

// done is the Done callback of the operation's Result.
func (t *Operation) done(err error) {
	t.finished = true
	t.operations.uncommitted--
	if err != nil {
		t.fail(CodeOf(err))
	}

	// The requests may have failed already, just now or at their timeout. Responses that the callbacks add are sent in any case.
	own := t.responses
	if t.responded {
		own = nil // these responses have already failed
	}
	t.responded, t.responses = true, nil

	for _, fn := range t.after {
		fn(err)
	}
	for _, a := range slices.Concat(own, t.responses) {
		a.Send()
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
func (ts *Operations) OwnOperations() *Operations { return ts }

// Attach sets the machine's runtime, shard and commit timeout.
func (ts *Operations) Attach(rt *Runtime, s *Shard, commitTimeoutMs int64) {
	ts.Runtime, ts.Shard, ts.timeoutMs = rt, s, commitTimeoutMs
}

// Uncommitted returns the number of operations that are waiting for their commit.
func (ts *Operations) Uncommitted() int { return ts.uncommitted }

// Pending returns the number of operations that may still time out.
func (ts *Operations) Pending() int { return len(ts.pending.operations) }

// ForgetOperations drops the pending operations. It is called when the partition is unloaded.
func (ts *Operations) ForgetOperations() { ts.pending = pendingOperations{} }

// maxUncommitted limits the number of operations waiting for a commit. If commits stall, clients time out and retry, and
// each retry would add another operation.
const maxUncommitted = 1 << 16

// Decision converts fn to a Decide for Submit and Schedule. f, if not nil, is the request that fn responds to; it fails
// with COORDINATOR_NOT_AVAILABLE if too many operations are waiting.
func (ts *Operations) Decision(f Failer, fn func(t *Operation)) Decide {
	return func(nowMs int64) Result {
		if f != nil && ts.uncommitted >= maxUncommitted {
			f.Fail(wire.CoordinatorNotAvailable)
			return Result{}
		}

		t := &Operation{operations: ts, NowMs: nowMs, begunMs: ts.Runtime.MonotonicMs()}
		fn(t)
		if len(t.Records) == 0 && len(t.responses) == 0 && len(t.after) == 0 && t.Waiting == nil {
			return Result{}
		}

		ts.uncommitted++
		// Only requests are limited. Timers and other internal operations have no request to fail.
		if f != nil && !t.Copied && !ts.metered.admits(t.Records) {
			t.done(ErrFull) // like a rejected append
			return Result{}
		}

		ts.pending.push(ts, t)
		return Result{Records: t.Records, Done: t.done}
	}
}

// Submit queues a decision from the loop itself.
func (ts *Operations) Submit(f Failer, fn func(t *Operation)) {
	ts.Shard.Submit(ts.Decision(f, fn), func(err error) {
		if f != nil {
			f.Fail(CodeOf(err))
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
func (p *pendingOperations) push(ts *Operations, t *Operation) {
	p.drop(func(t *Operation) bool { return t.finished })
	p.operations = append(p.operations, t)
	p.arm(ts, ts.timeoutMs)
}

// drop removes the oldest operations while over returns true. With one replica an operation is committed
// before the next one is pushed, so the slice does not grow.
func (p *pendingOperations) drop(over func(t *Operation) bool) {
	n := 0
	for n < len(p.operations) && over(p.operations[n]) {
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
func (p *pendingOperations) arm(ts *Operations, delayMs int64) {
	if p.armed {
		return
	}
	p.armed = true
	ts.Shard.Schedule(timeoutKey{}, delayMs, func(int64) Result {
		p.expire(ts)
		return Result{}
	})
}

// expire fails the operations that have timed out and schedules the next check.
func (p *pendingOperations) expire(ts *Operations) {
	p.armed = false
	nowMs := ts.Runtime.MonotonicMs()

	p.drop(func(t *Operation) bool {
		late := nowMs-t.begunMs >= ts.timeoutMs
		if late {
			t.fail(CodeOf(errTimedOut))
		}
		return late || t.finished
	})

	if len(p.operations) > 0 {
		p.arm(ts, p.operations[0].begunMs+ts.timeoutMs-nowMs)
	}
}
