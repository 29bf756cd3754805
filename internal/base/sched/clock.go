package sched

import "time"

// Clock is a source of time. Durations use the monotonic reading of Now; timestamps come from WallMs.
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

// Timer is the result of Clock.AfterFunc. *time.Timer implements it. Both methods report whether the timer had neither fired nor been
// stopped.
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
