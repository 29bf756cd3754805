package process

import (
	"context"
	"errors"
	"os"
	"sync/atomic"
	"syscall"
	"time"
)

// Unless it runs a server or has called WaitForSecondSignal, a tool exits within two seconds of a stop signal, whatever the state of
// the cluster. It has gracePeriod to finish its work. Its requests are then canceled, and after a further closePeriod, Run returns without
// waiting for it.
const (
	gracePeriod = time.Second
	closePeriod = 500 * time.Millisecond
	// patientClosePeriod is how long Run waits after the signal that WaitForSecondSignal refers to.
	patientClosePeriod = 5 * time.Second
	// duplicateSignalWindow is the interval within which a repeated signal counts as one. timeout(1) signals both the tool and its
	// process group, so the tool receives the signal twice.
	duplicateSignalWindow = 200 * time.Millisecond
)

// stopping notifies a tool that its process is shutting down.
type stopping struct {
	// requested is canceled when the signal arrives. The context named canceled is canceled later, when in-flight
	// requests must be abandoned.
	requested, canceled context.Context
	mode                atomic.Int32 // one of the shutdown modes
	patient             atomic.Bool  // see WaitForSecondSignal
}

// Shutdown modes. On a signal, a tool exits immediately, finishes its work within the grace period, or handles the
// signal itself as a server.
const (
	stopsImmediately int32 = iota
	stopsGracefully
	stopsAsServer
)

// SignalError is the cause of a context that was canceled by a signal.
type SignalError struct{ Signal os.Signal }

func (e *SignalError) Error() string { return e.Signal.String() }

// UntilStopped returns a context that is canceled by a signal. A tool that calls it must return when the context is
// canceled; other tools are terminated immediately. After the call, writing to a closed pipe returns an error instead
// of terminating the process.
func (e *Env) UntilStopped() context.Context {
	if e.stopping == nil {
		return context.Background()
	}
	if e.stopping.mode.Swap(stopsGracefully) != stopsGracefully && e.IgnoreSIGPIPE != nil {
		e.IgnoreSIGPIPE()
	}
	return e.stopping.requested
}

// UntilGraceExpires returns a context that is canceled one grace period after that of UntilStopped. It is for work that should
// complete during shutdown.
func (e *Env) UntilGraceExpires() context.Context {
	if e.stopping == nil {
		return context.Background()
	}
	return e.stopping.canceled
}

// WaitForSecondSignal makes the grace period last until a second signal, for a tool whose work takes long to finish.
func (e *Env) WaitForSecondSignal() {
	if e.stopping != nil {
		e.stopping.patient.Store(true)
	}
}

// RunsServer disables output buffering and leaves signal handling to the server that the tool is about to run.
func (e *Env) RunsServer() {
	if out, ok := e.RawStdout().(*outputBuffer); ok { // a crash must not lose the last lines of the log
		out.lock()
		out.direct = true
		out.unlock()
	}
	if e.stopping != nil {
		e.stopping.mode.Store(stopsAsServer)
	}
}

// Stopped returns an ExitError with the signal's exit code if a signal has arrived, and nil otherwise.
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

	requested, requestStop := context.WithCancelCause(context.Background())
	canceled, cancelRequests := context.WithCancelCause(context.Background())
	defer requestStop(nil)
	defer cancelRequests(nil)

	state := &stopping{requested: requested, canceled: canceled}
	inner := *env
	inner.stopping = state
	done := make(chan int, 1)
	go func() { done <- run(&inner) }()

	var received os.Signal
	select {
	case code = <-done:
		return code, true
	case received = <-signals:
	}

	switch state.mode.Load() {
	case stopsImmediately:
		return SignalExit(received), false
	case stopsAsServer:
		return <-done, true
	}

	requestStop(&SignalError{received})
	signaledAt := time.Now()
	limit := gracePeriod + closePeriod
	for state.patient.Load() && canceled.Err() == nil {
		select {
		case code = <-done:
			return code, true
		case second := <-signals:
			if time.Since(signaledAt) > duplicateSignalWindow && second != syscall.SIGHUP { // closing the terminal is no request to hurry
				cancelRequests(&SignalError{received})
				signaledAt, limit = time.Now(), patientClosePeriod
			}
		}
	}

	graceExpired := time.After(gracePeriod)
	closeExpired := time.After(limit)
	for {
		select {
		case code = <-done:
			return code, true
		case <-signals:
			if time.Since(signaledAt) > duplicateSignalWindow { // a second signal forces an immediate exit
				return SignalExit(received), false
			}
		case <-graceExpired:
			cancelRequests(&SignalError{received})
		case <-closeExpired:
			return SignalExit(received), false
		}
	}
}
