package shard

import (
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
)

const (
	// inlineSteps limits how many decisions one Submit runs on its caller's goroutine before a
	// goroutine of the runtime takes over.
	inlineSteps = 64
	// maxIdleQueue is the largest queue capacity that an idle shard retains.
	maxIdleQueue = 16
)

// Options configures a Shard. Log and Machine are required.
type Options struct {
	Log     Log
	Machine Machine
	// LoadFailed, if not nil, is called on the loop if a load fails. The shard then rejects all decisions with
	// ErrLoadFailed until the next Lead, or until a retry succeeds (see LoadObserver).
	LoadFailed func(epoch int32, err error)
}

// Shard is one log with one machine and one event loop.
type Shard struct {
	rt         *Runtime
	log        Log
	confirmer  Confirmer   // nil if the log needs no confirmation
	lease      Leaseholder // nil if the log has no lease
	machine    Machine
	loadFailed func(epoch int32, err error)

	mu             sync.Mutex
	running        bool // the loop is running or scheduled to run
	queue          []task
	due            []*timer // timers that the runtime has passed to the loop
	commitAdvanced bool     // the log has reported a commit or the result of a confirmation
	target         target
	// readyGen is the generation of the target that the loop has reached.
	readyGen  uint64
	confirmed confirmation
	dead      error         // set by Close and after a panic on the loop
	closing   chan struct{} // closed by the loop when a closed shard is unloaded

	// Owned by the loop.
	leading    bool
	epoch      int32
	notLeading error // error returned while not leading
	head       int64 // exclusive end of the replayed records
	waiting    completionQueue
	confirm    confirmState
	timers     map[any]*timer
	todo       []task // tasks of the current round, starting with the running one
	spare      []task // an empty slice that becomes the next queue
	loadRetry  sched.Backoff
}

// task is a queued decision.
type task struct {
	decide   Decide
	rejected func(err error)
}

// target is the leadership state that the owner requested most recently.
type target struct {
	gen   uint64 // incremented for each new target, and to repeat a load
	lead  bool
	epoch int32
}

// New returns a shard that is not leading yet, and registers it for the log's commit notifications.
func New(rt *Runtime, o Options) *Shard {
	s := &Shard{rt: rt, log: o.Log, machine: o.Machine, loadFailed: o.LoadFailed, notLeading: ErrNotLeader}
	s.loadRetry = sched.Backoff{Min: time.Second, Max: time.Minute}
	s.confirmer, _ = o.Log.(Confirmer)
	s.lease, _ = o.Log.(Leaseholder)
	s.log.OnCommit(s.wakeCommit)
	return s
}

// Submit queues a decision, which runs once on the loop. If the shard is not leading, rejected (which may be nil) is
// called instead with ErrNotLeader, ErrLoading, ErrLoadFailed or ErrClosed. It runs on the loop or on the caller's
// goroutine and must not access the machine.
//
// Submit does not wait for the result, but it may run this and other decisions, and their Done callbacks, on the
// calling goroutine. Do not hold a lock that any of them needs.
func (s *Shard) Submit(decide Decide, rejected func(err error)) {
	s.mu.Lock()
	if err := s.unavailableLocked(); err != nil {
		s.mu.Unlock()
		if rejected != nil {
			rejected(err)
		}
		return
	}

	s.queue = append(s.queue, task{decide, rejected})
	start := !s.running
	s.running = true
	s.mu.Unlock()

	if start {
		s.runLoop(inlineSteps)
	}
}

// unavailableLocked returns the reason why the shard does not accept decisions, or nil.
func (s *Shard) unavailableLocked() error {
	switch {
	case s.dead != nil:
		return s.dead
	case !s.target.lead:
		return ErrNotLeader
	case s.readyGen != s.target.gen:
		return ErrLoading
	}
	return nil
}

// Call submits a decision and waits for its result. If fn returns an error, nothing is appended, and the error is
// returned once all records visible to fn are committed. If the shard or the log fails, Call returns the zero value. It
// must not be called on the loop.
func Call[T any](s *Shard, fn func(nowMs int64) ([]Record, T, error)) (T, error) {
	var value T
	var failure error
	result := make(chan error, 1)
	notify := func(err error) { result <- err }

	s.Submit(func(nowMs int64) Result {
		var records []Record
		records, value, failure = fn(nowMs)
		if failure != nil {
			records = nil
		}
		return Result{Records: records, Done: notify}
	}, notify)

	sched.Await(s.rt.Scheduler, result)
	if err := <-result; err != nil {
		var zero T
		return zero, err
	}
	return value, failure
}

// DeleteBefore deletes the records before offset, which must be committed and no longer needed. It does nothing if the
// log is not a PrefixDeleter. Call it on the loop only.
func (s *Shard) DeleteBefore(offset int64) error {
	if log, ok := s.log.(PrefixDeleter); ok && s.leading {
		return log.DeleteBefore(s.epoch, offset)
	}
	return nil
}

// Close resigns and waits until the machine is unloaded. All later decisions are rejected. It must not be called on the
// loop.
func (s *Shard) Close() {
	s.mu.Lock()
	if s.dead != nil {
		closing := s.closing
		// Another call of Close may still be waiting for the loop. After a panic there may be no channel, and nothing to wait for.
		s.mu.Unlock()
		if closing != nil {
			<-closing
		}
		return
	}

	s.dead = ErrClosed
	s.closing = make(chan struct{})
	s.target = target{gen: s.target.gen + 1}
	s.startLocked()
	s.mu.Unlock()

	// A stepper runs everything on this goroutine, so nothing else could run the loop while Close waits.
	if s.rt.Stepper != nil {
		s.runLoop(unlimited)
	}
	<-s.closing
}
