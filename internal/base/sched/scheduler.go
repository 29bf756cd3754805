package sched

import (
	"cmp"
	"context"
	"sync"
	"time"
)

// Stepper replaces goroutines, so that a simulation can run everything on one goroutine in a deterministic order.
type Stepper interface {
	// Go schedules run, which does not block.
	Go(run func())
	// Call is like Go, for functions that may call Park.
	Call(run func())
	// Park lets other functions run until ready returns true.
	Park(ready func() bool)
}

// Inline is a Stepper that runs each function at once, on the caller's goroutine. It suits only components that hold no lock
// while they start a function.
type Inline struct{}

// Go calls run.
func (Inline) Go(run func()) { run() }

// Call calls run.
func (Inline) Call(run func()) { run() }

// Park does nothing, because no function is waiting to run.
func (Inline) Park(func() bool) {}

// Scheduler is a component's access to time and goroutines. The zero value uses the system clock and the Go runtime. A
// component must hold no mutex while it blocks in a method, because with a Stepper that would deadlock.
type Scheduler struct {
	Clock   Clock   // nil means SystemClock
	Stepper Stepper // nil means goroutines
}

func (s Scheduler) clock() Clock {
	if s.Clock == nil {
		return SystemClock{}
	}
	return s.Clock
}

// Now returns the clock's time, for measuring durations.
func (s Scheduler) Now() time.Time { return s.clock().Now() }

// Since returns the time that has elapsed on the clock since t.
func (s Scheduler) Since(t time.Time) time.Duration { return s.Now().Sub(t) }

// WallMs returns the wall time in Unix milliseconds, for timestamps.
func (s Scheduler) WallMs() int64 { return WallMs(s.clock()) }

// AfterFunc calls f, which must not block, after d.
func (s Scheduler) AfterFunc(d time.Duration, f func()) Timer { return s.clock().AfterFunc(d, f) }

// After returns a channel that receives one value after d. Its length tells Park whether the value has arrived.
func (s Scheduler) After(d time.Duration) (over <-chan struct{}, t Timer) {
	ch := make(chan struct{}, 1)
	return ch, s.AfterFunc(d, func() { ch <- struct{}{} })
}

// Go calls run on a new goroutine. run may block in the methods of s.
func (s Scheduler) Go(run func()) {
	if s.Stepper != nil {
		s.Stepper.Call(run)
		return
	}
	go run()
}

// Park must be called before a blocking select statement. With a Stepper, it waits until ready reports that a case can proceed;
// otherwise it does nothing.
func (s Scheduler) Park(ready func() bool) {
	if s.Stepper != nil {
		s.Stepper.Park(ready)
	}
}

// Await is Park for a receive from the buffered channel ch.
func Await[T any](s Scheduler, ch <-chan T) {
	if s.Stepper != nil {
		s.Stepper.Park(func() bool { return len(ch) > 0 })
	}
}

// Wait blocks until done is closed or ctx ends, and reports whether done is closed.
func (s Scheduler) Wait(ctx context.Context, done <-chan struct{}) bool {
	return s.wait(ctx.Done(), done)
}

// wait blocks until done or stop is closed, and reports whether done is. stop may be nil.
func (s Scheduler) wait(stop, done <-chan struct{}) bool {
	s.Park(func() bool { return Closed(done) || Closed(stop) })
	select {
	case <-done:
		return true
	case <-stop:
		return Closed(done) // select chooses at random if both are closed, which a simulation could not replay
	}
}

// Sleep waits for d, or until ctx ends. It returns false if ctx has ended.
func (s Scheduler) Sleep(ctx context.Context, d time.Duration) bool {
	return s.SleepUnless(ctx.Done(), d)
}

// SleepUnless waits for d, or until stop is closed. It returns false if stop is closed. stop may be nil, and must not be used
// to send values.
func (s Scheduler) SleepUnless(stop <-chan struct{}, d time.Duration) bool {
	over := make(chan struct{})
	timer := s.AfterFunc(d, func() { close(over) })
	defer timer.Stop()
	s.wait(stop, over)
	return !Closed(stop)
}

// Sleep waits for d on the system clock, or until ctx ends, and returns ctx.Err().
func Sleep(ctx context.Context, d time.Duration) error {
	SleepUnless(ctx.Done(), d)
	return ctx.Err()
}

// Poll waits on the system clock until done returns true, the limit has passed or ctx ends.
func Poll(ctx context.Context, limit time.Duration, done func() bool) {
	const step = 20 * time.Millisecond
	for end := time.Now().Add(limit); !done() && time.Now().Before(end); {
		if Sleep(ctx, step) != nil {
			return
		}
	}
}

// SleepUnless is Scheduler.SleepUnless on the system clock. It returns at once unless d is positive.
func SleepUnless(stop <-chan struct{}, d time.Duration) bool {
	if d <= 0 {
		return !Closed(stop)
	}
	return Scheduler{}.SleepUnless(stop, d)
}

// Closed reports whether ch is closed. ch must not be used to send values.
func Closed(ch <-chan struct{}) bool {
	select {
	case <-ch:
		return true
	default:
		return false
	}
}

// Notify wakes the receiver of ch, which must be buffered, without blocking. If a signal is already pending, the two are merged.
func Notify(ch chan<- struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}

// Parallel calls fn(0) to fn(n-1) on up to workers goroutines, and waits for them. After an error, it starts no further
// calls and returns the first error.
func (s Scheduler) Parallel(n, workers int, fn func(i int) error) error {
	workers = max(min(n, workers), 1) // even if n is 0, one worker has to close done
	var (
		mu      sync.Mutex
		next    int
		failure error
		running = workers
		done    = make(chan struct{})
	)

	// claim records the result of a worker's last call, and returns its next argument.
	claim := func(err error) (int, bool) {
		mu.Lock()
		defer mu.Unlock()

		failure = cmp.Or(failure, err)
		if failure == nil && next < n {
			next++
			return next - 1, true
		}

		running--
		if running == 0 {
			close(done)
		}
		return 0, false
	}

	for range workers {
		s.Go(func() {
			for i, ok := claim(nil); ok; {
				i, ok = claim(fn(i))
			}
		})
	}

	// Waiting for a sync.WaitGroup instead would not let a Stepper run the workers.
	s.wait(nil, done)
	return failure
}
