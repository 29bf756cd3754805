package shard

import (
	"sync"
	"time"
)

// Clock is the time source of a Runtime. Timers use the monotonic reading of Now; the wall clock is only used for the
// nowMs argument of decisions.
type Clock interface {
	Now() time.Time
	// AfterFunc calls f on its own goroutine after d.
	AfterFunc(d time.Duration, f func()) Timer
}

// WallClock is a Clock with a separate wall clock, which may jump without moving the timers.
type WallClock interface {
	Clock
	WallMs() int64
}

// WallMs returns the clock's wall time in Unix milliseconds.
func WallMs(c Clock) int64 {
	if w, ok := c.(WallClock); ok {
		return w.WallMs()
	}
	return c.Now().UnixMilli()
}

// Timer is the result of Clock.AfterFunc. *time.Timer implements it.
type Timer interface {
	Reset(d time.Duration) bool
	Stop() bool
}

// SystemClock is the real clock, or the fake one of a testing/synctest bubble.
type SystemClock struct{}

// Now returns the current time.
func (SystemClock) Now() time.Time { return time.Now() }

// AfterFunc calls f in its own goroutine after d, like time.AfterFunc.
func (SystemClock) AfterFunc(d time.Duration, f func()) Timer { return time.AfterFunc(d, f) }

// Runtime runs any number of shards. It keeps their timers in a single heap, driven by one clock timer, and provides
// goroutines for loops that are not run by a caller.
type Runtime struct {
	clock   Clock
	stepper Stepper // nil except in simulations
	begin   time.Time
	// beginMs is the wall-clock time at begin.
	beginMs int64
	runs    sync.WaitGroup

	mu     sync.Mutex
	timers timerHeap
	alarm  Timer
	// alarmMs is when the alarm fires, or noAlarm if it is not set.
	alarmMs  int64
	armCount uint64 // how often a timer has been armed
	closed   bool
}

// NewRuntime returns a Runtime that uses clock, or the system clock if clock is nil.
func NewRuntime(clock Clock) *Runtime {
	if clock == nil {
		clock = SystemClock{}
	}
	return &Runtime{clock: clock, begin: clock.Now(), beginMs: WallMs(clock), alarmMs: noAlarm}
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

// Now returns the time of the runtime's clock.
func (rt *Runtime) Now() time.Time { return rt.clock.Now() }

// wallMs returns the wall-clock time used for record timestamps.
func (rt *Runtime) wallMs() int64 { return WallMs(rt.clock) }

// MonotonicMs returns the milliseconds since the runtime was created. It is unaffected by wall clock jumps, so use it
// to measure durations.
func (rt *Runtime) MonotonicMs() int64 { return rt.monoMs() }

// SteadyMs returns the wall-clock time at which the runtime was created plus the monotonic time since. Check it in
// addition to the wall clock before deleting expired data, so that a forward jump of the wall clock does not expire
// everything at once.
func (rt *Runtime) SteadyMs() int64 { return rt.beginMs + rt.monoMs() }

// Monotonic is like MonotonicMs, but with the clock's full resolution.
func (rt *Runtime) Monotonic() time.Duration { return rt.clock.Now().Sub(rt.begin) }

// monoMs returns the time used for timers.
func (rt *Runtime) monoMs() int64 { return rt.clock.Now().Sub(rt.begin).Milliseconds() }

// spawn continues the shard's loop on a goroutine of the runtime.
func (rt *Runtime) spawn(s *Shard) {
	if rt.stepper != nil {
		rt.stepper.Go(func() { s.runLoop(unlimited) })
		return
	}
	rt.runs.Add(1)
	go func() {
		defer rt.runs.Done()
		s.runLoop(unlimited)
	}()
}
