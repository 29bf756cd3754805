package shard

import (
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// Runtime runs any number of shards. It keeps their timers in a single heap, driven by one clock timer, and provides
// goroutines for loops that are not run by a caller.
type Runtime struct {
	sched.Scheduler
	begin time.Time
	// beginMs is the wall-clock time at begin.
	beginMs int64
	runs    sync.WaitGroup

	mu     sync.Mutex
	timers timerHeap
	alarm  sched.Timer
	// alarmMs is when the alarm fires, or noAlarm if it is not set.
	alarmMs  int64
	armCount uint64 // how often a timer has been armed
	closed   bool
}

// NewRuntime returns a Runtime that uses clock, or the system clock if clock is nil.
func NewRuntime(clock sched.Clock) *Runtime { return NewSteppedRuntime(clock, nil) }

// NewSteppedRuntime returns a Runtime that starts no goroutines. The stepper must not run a function before its Go method has
// returned, and the clock must schedule AfterFunc callbacks in the same way.
func NewSteppedRuntime(clock sched.Clock, stepper sched.Stepper) *Runtime {
	s := sched.Scheduler{Clock: clock, Stepper: stepper}
	return &Runtime{Scheduler: s, begin: s.Now(), beginMs: s.WallMs(), alarmMs: noAlarm}
}

// Close stops the timers and waits for all loops on Runtime goroutines to finish. Close the shards first.
func (rt *Runtime) Close() {
	rt.mu.Lock()
	rt.closed = true
	rt.timers = nil
	if rt.alarm != nil {
		rt.alarm.Stop()
	}
	rt.mu.Unlock()
	rt.runs.Wait()
}

// MonotonicMs returns the milliseconds since the runtime was created. It is unaffected by wall clock jumps, so use it
// to measure durations.
func (rt *Runtime) MonotonicMs() int64 { return rt.Monotonic().Milliseconds() }

// SteadyMs returns the wall-clock time at which the runtime was created plus the monotonic time since. Check it in
// addition to the wall clock before deleting expired data, so that a forward jump of the wall clock does not expire
// everything at once.
func (rt *Runtime) SteadyMs() int64 { return rt.beginMs + rt.MonotonicMs() }

// Monotonic is like MonotonicMs, but with the clock's full resolution.
func (rt *Runtime) Monotonic() time.Duration { return rt.Now().Sub(rt.begin) }

// spawn continues the shard's loop on a goroutine of the runtime.
func (rt *Runtime) spawn(s *Shard) {
	if rt.Stepper != nil {
		rt.Stepper.Go(func() { s.runLoop(unlimited) })
		return
	}
	rt.runs.Go(func() {
		s.runLoop(unlimited)
	})
}
