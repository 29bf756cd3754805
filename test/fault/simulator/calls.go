package simulator

import (
	"iter"
	"runtime/debug"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// call is an invocation of production code that may block. It runs as a coroutine: the simulation continues while it
// waits, and resumes it once its condition is met.
type call struct {
	of       *process
	next     func() (struct{}, bool)
	stop     func()
	yield    func(struct{}) bool
	ready    func() bool
	ended    bool
	acquired map[sharedPartition]acquisition // records acquired by a share fetch in this call
}

// processEnded is the panic value that unwinds a coroutine after its process has died.
const processEnded = "call aborted because its process died"

// call runs fn, which may call Park.
func (p *process) call(fn func()) {
	c := &call{of: p}
	c.next, c.stop = iter.Pull(func(yield func(struct{}) bool) {
		defer func() {
			c.ended = true
			if r := recover(); r != nil && r != "BUG: "+processEnded {
				p.w.fail("panic: %v\n%s", r, debug.Stack())
			}
		}()
		c.yield = yield
		fn()
	})
	p.w.parked = append(p.w.parked, c)
	p.run(c)
}

func (p *process) run(c *call) {
	before := p.calling
	p.calling = c
	c.next()
	p.calling = before
}

// resume resumes runnable coroutines until none is left.
func (w *simulation) resume() {
	for again := true; again; {
		again = false
		for i := 0; i < len(w.parked); i++ {
			c := w.parked[i]
			switch {
			case c.ended:
			case c.of.dead:
				c.stop()
				c.ended = true
			case c.ready != nil && c.ready():
				c.ready = nil
				c.of.run(c)
				again = true
			}
		}
		w.parked = slices.DeleteFunc(w.parked, func(c *call) bool { return c.ended })
	}
}

// stepper runs the shards of a process.
type stepper struct{ p *process }

// Go implements sched.Stepper.
func (s stepper) Go(run func()) {
	s.p.w.after(s.p.shortDelay(), s.p, "loop", run)
}

// Call implements sched.Stepper.
func (s stepper) Call(run func()) {
	s.p.w.after(s.p.shortDelay(), s.p, "call", func() { s.p.call(run) })
}

// Park implements sched.Stepper.
func (s stepper) Park(ready func() bool) {
	if ready() {
		return
	}
	c := s.p.calling
	if c == nil {
		panic("BUG: blocking call outside a coroutine")
	}
	c.ready = ready
	if !c.yield(struct{}{}) {
		panic("BUG: " + processEnded)
	}
}

// clock is the clock for a process's shards.
type clock struct{ p *process }

// Now implements sched.Clock.
func (c clock) Now() time.Time { return time.Now() }

// AfterFunc implements sched.Clock.
func (c clock) AfterFunc(d time.Duration, f func()) sched.Timer {
	t := &timer{p: c.p, f: f}
	t.Reset(d)
	return t
}

// timer is an event that can be rescheduled.
type timer struct {
	p *process
	f func()
	e *event
}

// Reset implements sched.Timer.
func (t *timer) Reset(d time.Duration) bool {
	pending := t.Stop()
	t.e = t.p.w.after(d, t.p, "timer", t.f)
	return pending
}

// Stop implements sched.Timer.
func (t *timer) Stop() bool {
	pending := t.e != nil && t.e.index >= 0
	t.p.w.cancel(t.e)
	t.e = nil
	return pending
}

// checkerScheduler lets a checker read the store without adding events to the simulation.
func checkerScheduler() sched.Scheduler {
	return sched.Scheduler{Clock: timerlessClock{}, Stepper: sched.Inline{}}
}

type timerlessClock struct{ sched.SystemClock }

// AfterFunc returns a timer that has been stopped.
func (timerlessClock) AfterFunc(_ time.Duration, f func()) sched.Timer {
	t := time.AfterFunc(time.Hour, f)
	t.Stop()
	return t
}
