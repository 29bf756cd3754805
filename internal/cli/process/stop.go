package process

import (
	"context"
	"errors"
	"os"
	"sync/atomic"
	"time"
)

// After SIGINT or SIGTERM a tool ends within two seconds, whatever state the cluster is in. It
// has gracePeriod to finish its work. Then its requests are cancelled, and after closePeriod
// more Run returns without waiting for it.
const (
	gracePeriod = time.Second
	closePeriod = 500 * time.Millisecond
	// sameSignal is the time within which a repeated signal counts as one, because timeout(1)
	// sends it to the tool and to its process group, which includes the tool.
	sameSignal = 200 * time.Millisecond
)

// stopping informs a tool that its process is about to end.
type stopping struct {
	// requested ends with the signal; cancelled ends when requests in progress must be given up.
	requested, cancelled context.Context
	mode                 atomic.Int32
}

// How a tool reacts to a signal: it can be ended at any point, it finishes its work first, or
// it is a server, which decides itself how long that takes.
const (
	stopsAtOnce int32 = iota
	stopsGracefully
	stopsAsServer
)

// SignalError is the cause of a context that a signal has ended.
type SignalError struct{ Signal os.Signal }

func (e *SignalError) Error() string { return e.Signal.String() }

// UntilStopped returns a context that ends with a signal. A tool that calls it must then
// return by itself; any other tool is ended at once. After the call, writing to an output
// whose reader has gone away returns an error instead of ending the process.
func (e *Env) UntilStopped() context.Context {
	if e.stopping == nil {
		return context.Background()
	}
	if e.stopping.mode.Swap(stopsGracefully) != stopsGracefully && e.KeepWithoutReader != nil {
		e.KeepWithoutReader()
	}
	return e.stopping.requested
}

// UntilCut returns a context that ends a little later than that of UntilStopped, for work that
// should still be finished.
func (e *Env) UntilCut() context.Context {
	if e.stopping == nil {
		return context.Background()
	}
	return e.stopping.cancelled
}

// RunsServer leaves the handling of signals to the server that the tool runs from now on.
func (e *Env) RunsServer() {
	if out, ok := e.Stdout.(*outputBuffer); ok { // a crash must not lose the last lines of the log
		out.lock()
		out.direct = true
		out.unlock()
	}
	if e.stopping != nil {
		e.stopping.mode.Store(stopsAsServer)
	}
}

// Stopped returns the exit code as an error if a signal has arrived, otherwise nil.
func (e *Env) Stopped() error {
	var s *SignalError
	if e.stopping != nil && errors.As(context.Cause(e.stopping.requested), &s) {
		return &ExitError{SignalExit(s.Signal)}
	}
	return nil
}

// runStoppable runs a tool until it returns or a signal ends it. ended is false if the tool is
// still running.
func runStoppable(env *Env, run func(*Env) int) (code int, ended bool) {
	signals, release := env.Interrupts()
	defer release()
	asked, ask := context.WithCancelCause(context.Background())
	cut, cutOff := context.WithCancelCause(context.Background())
	defer ask(nil)
	defer cutOff(nil)
	s := &stopping{requested: asked, cancelled: cut}
	inner := *env
	inner.stopping = s
	done := make(chan int, 1)
	go func() { done <- run(&inner) }()
	var told os.Signal
	select {
	case code = <-done:
		return code, true
	case told = <-signals:
	}
	switch s.mode.Load() {
	case stopsAtOnce:
		return SignalExit(told), false
	case stopsAsServer:
		return <-done, true
	}
	ask(&SignalError{told})
	begun, late, end := time.Now(), time.After(gracePeriod), time.After(gracePeriod+closePeriod)
	for {
		select {
		case code = <-done:
			return code, true
		case <-signals:
			if time.Since(begun) > sameSignal { // the user is impatient
				return SignalExit(told), false
			}
		case <-late:
			cutOff(&SignalError{told})
		case <-end:
			return SignalExit(told), false
		}
	}
}

// Sleep waits until the time is up or the context ends.
func Sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-timer.C:
		return nil
	}
}
