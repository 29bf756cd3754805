package shard

import "time"

// Stepper replaces the goroutines of a Runtime, so that a single goroutine can run all its shards in a deterministic
// order. It is only used by seeded simulations.
type Stepper interface {
	// Go schedules run, which must not start before Go returns.
	Go(run func())
	// Call is like Go, for functions that may call Park.
	Call(run func())
	// Park blocks until ready returns true. The Stepper decides what runs in the meantime.
	Park(ready func() bool)
}

// NewSteppedRuntime returns a Runtime that starts no goroutines. The clock must schedule AfterFunc callbacks in the
// same way as Stepper.Go.
func NewSteppedRuntime(clock Clock, stepper Stepper) *Runtime {
	rt := NewRuntime(clock)
	rt.stepper = stepper
	return rt
}

// Await must be called before a blocking receive from ch. With a Stepper, it parks until a value is available;
// otherwise it does nothing.
func Await[T any](rt *Runtime, ch <-chan T) {
	if rt.stepper != nil {
		rt.stepper.Park(func() bool { return len(ch) > 0 })
	}
}

// Park is like Await, for a select statement. With a Stepper, it parks until ready reports that a channel is ready.
func (rt *Runtime) Park(ready func() bool) {
	if rt.stepper != nil {
		rt.stepper.Park(ready)
	}
}

// AfterFunc calls f, which must not block, after d has elapsed on the runtime's clock.
func (rt *Runtime) AfterFunc(d time.Duration, f func()) Timer { return rt.clock.AfterFunc(d, f) }

// After returns a channel that receives a value after d has elapsed on the runtime's clock.
func (rt *Runtime) After(d time.Duration) (over <-chan struct{}, t Timer) {
	ch := make(chan struct{}, 1)
	return ch, rt.AfterFunc(d, func() { ch <- struct{}{} })
}

// Go calls run on a new goroutine. run may block in Await, Park or Sleep.
func (rt *Runtime) Go(run func()) {
	if rt.stepper != nil {
		rt.stepper.Call(run)
		return
	}
	go run()
}

// Sleep blocks until d has elapsed on the runtime's clock.
func (rt *Runtime) Sleep(d time.Duration) {
	over, _ := rt.After(d)
	Await(rt, over)
	<-over
}
