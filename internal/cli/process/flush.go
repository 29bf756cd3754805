package process

import (
	"bufio"
	"io"
	"time"
)

// outputBuffer buffers what a tool prints. Several goroutines may write to it, as client
// libraries use their own for callbacks.
type outputBuffer struct {
	turn   chan struct{} // holds an item during a write; with a mutex, synctest's clock would not advance
	buf    *bufio.Writer
	soon   bool // a flush is coming
	direct bool // every write is flushed
}

// flushAfter is how long a line stays in the buffer while a tool prints no more, because it waits
// for the cluster.
const flushAfter = 100 * time.Millisecond

func newOutputBuffer(w io.Writer) *outputBuffer {
	return &outputBuffer{turn: make(chan struct{}, 1), buf: bufio.NewWriterSize(w, 32<<10)}
}

func (o *outputBuffer) lock()   { o.turn <- struct{}{} }
func (o *outputBuffer) unlock() { <-o.turn }

func (o *outputBuffer) Write(p []byte) (int, error) {
	o.lock()
	defer o.unlock()
	n, err := o.buf.Write(p)
	if o.direct && err == nil {
		return n, o.buf.Flush()
	}
	if !o.soon && o.buf.Buffered() > 0 {
		o.soon = true
		time.AfterFunc(flushAfter, func() {
			o.lock()
			defer o.unlock()
			o.soon = false
			_ = o.buf.Flush() // the buffer keeps the error for the tool
		})
	}
	return n, err
}

// Flush writes out the buffer.
func (o *outputBuffer) Flush() error {
	o.lock()
	defer o.unlock()
	return o.buf.Flush()
}

// flushFirst writes to stderr after flushing stdout, so that a terminal shows the output of
// both in the right order.
type flushFirst struct {
	out *outputBuffer
	err io.Writer
}

func (f flushFirst) Write(p []byte) (int, error) {
	f.out.lock()
	defer f.out.unlock()
	_ = f.out.buf.Flush()
	return f.err.Write(p)
}

// Flush writes out the buffer of stdout. It returns an error if the reader has gone away.
func (e *Env) Flush() error {
	if b, ok := e.Stdout.(*outputBuffer); ok {
		return b.Flush()
	}
	return nil
}

// UnbufferedStdout returns a writer that flushes stdout after every write.
func (e *Env) UnbufferedStdout() io.Writer { return flushEach{e} }

type flushEach struct{ env *Env }

func (f flushEach) Write(p []byte) (int, error) {
	n, err := f.env.Stdout.Write(p)
	if err == nil {
		err = f.env.Flush()
	}
	return n, err
}

// Run runs a tool and buffers its output. Tools that run for long flush it themselves.
func Run(env *Env, run func(*Env) int) int {
	out := newOutputBuffer(env.Stdout)
	inner := *env
	inner.Stdout = out
	inner.Stderr = flushFirst{out, env.Stderr}
	code, ended := runStoppable(&inner, run)
	flushed := make(chan error, 1)
	go func() { flushed <- out.Flush() }()
	if !ended { // the tool may be blocked in a write that nobody reads
		select {
		case <-flushed: //nolint:errcheck // the tool was interrupted, and its exit code says so
		case <-time.After(closePeriod / 2):
		}
		return code
	}
	if err := <-flushed; err != nil && code == 0 {
		return 1
	}
	return code
}
