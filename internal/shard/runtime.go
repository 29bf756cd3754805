package shard

import (
	"sync"
	"time"
)

// Clock is the clock of a Runtime. Timers use the monotonic reading of Now; the wall clock is
// only used for the nowMs that decisions get.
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

// WallMs returns the wall clock's time in ms since 1970.
func WallMs(c Clock) int64 {
	if w, ok := c.(WallClock); ok {
		return w.WallMs()
	}
	return c.Now().UnixMilli()
}

// Timer is what Clock.AfterFunc returns, such as a *time.Timer.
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

// Runtime runs any number of shards. It owns their timers, in one heap behind one timer of the
// clock, and the goroutines on which their loops run if no caller runs them.
type Runtime struct {
	clock   Clock
	stepper Stepper // nil: goroutines
	begin   time.Time
	// beginMs is the wall clock's time at begin.
	beginMs int64
	runs    sync.WaitGroup

	mu     sync.Mutex
	timers timerHeap
	alarm  Timer
	// alarmMs is when the alarm goes off; noAlarm if it is not set.
	alarmMs int64
	closed  bool
}

// NewRuntime returns a Runtime on that clock; nil means the real one.
func NewRuntime(clock Clock) *Runtime {
	if clock == nil {
		clock = SystemClock{}
	}
	return &Runtime{clock: clock, begin: clock.Now(), beginMs: WallMs(clock), alarmMs: noAlarm}
}

// Close stops the timers and waits until no loop runs on a goroutine of the runtime. Close the
// shards first.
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

// wallMs is the time for records.
func (rt *Runtime) wallMs() int64 { return WallMs(rt.clock) }

// MonotonicMs is the time since the runtime was created. Use it to measure durations: jumps of
// the wall clock do not affect it.
func (rt *Runtime) MonotonicMs() int64 { return rt.monoMs() }

// SteadyMs is the wall-clock time at which the runtime was created plus the time since. Use it
// beside the wall clock to decide whether something is old enough to delete: a wall clock that
// jumps ahead makes everything old at once.
func (rt *Runtime) SteadyMs() int64 { return rt.beginMs + rt.monoMs() }

// Monotonic is MonotonicMs with the clock's full resolution.
func (rt *Runtime) Monotonic() time.Duration { return rt.clock.Now().Sub(rt.begin) }

// monoMs is the time of the timers.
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
