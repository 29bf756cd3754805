package process

import (
	"bufio"
	"io"
	"time"
)

// outputBuffer buffers a tool's output. It is safe for concurrent use, because client libraries run callbacks on their
// own goroutines.
type outputBuffer struct {
	sem            chan struct{} // used as a lock; blocking on a mutex would stop synctest's clock
	buf            *bufio.Writer
	flushScheduled bool // a delayed flush is scheduled
	direct         bool // every write is flushed
}

// flushAfter is the longest time that output stays buffered, for example while a tool waits for the cluster.
const flushAfter = 100 * time.Millisecond

func newOutputBuffer(w io.Writer) *outputBuffer {
	return &outputBuffer{sem: make(chan struct{}, 1), buf: bufio.NewWriterSize(w, 32<<10)}
}

func (o *outputBuffer) lock()   { o.sem <- struct{}{} }
func (o *outputBuffer) unlock() { <-o.sem }

func (o *outputBuffer) Write(p []byte) (int, error) {
	o.lock()
	defer o.unlock()

	n, err := o.buf.Write(p)
	if o.direct && err == nil {
		return n, o.buf.Flush()
	}

	if !o.flushScheduled && o.buf.Buffered() > 0 {
		o.flushScheduled = true
		time.AfterFunc(flushAfter, func() {
			o.lock()
			defer o.unlock()
			o.flushScheduled = false
			_ = o.buf.Flush() // bufio.Writer retains the error for the next write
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
	out    *outputBuffer
	stderr io.Writer
}

func (f flushFirst) Write(p []byte) (int, error) {
	f.out.lock()
	defer f.out.unlock()
	_ = f.out.buf.Flush() // bufio.Writer retains the error for the next write to stdout
	return f.stderr.Write(p)
}

// Flush flushes the stdout buffer. It returns an error if the pipe has been closed.
func (e *Env) Flush() error {
	if b, ok := e.RawStdout().(*outputBuffer); ok {
		return b.Flush()
	}
	return nil
}

// UnbufferedStdout returns a writer that flushes stdout after every write, and escapes nothing.
func (e *Env) UnbufferedStdout() io.Writer { return flushEach{e} }

type flushEach struct{ env *Env }

func (f flushEach) Write(p []byte) (int, error) {
	n, err := f.env.RawStdout().Write(p)
	if err == nil {
		err = f.env.Flush()
	}
	return n, err
}

// Run runs a tool with buffered output and returns its exit code.
func Run(env *Env, run func(*Env) int) int {
	out := newOutputBuffer(env.Stdout)
	inner := *env
	inner.Stdout = out
	inner.Stderr = flushFirst{out: out, stderr: env.Stderr}

	code, ended := runStoppable(&inner, run)

	flushed := make(chan error, 1)
	go func() { flushed <- out.Flush() }()
	if !ended { // the tool may be blocked writing to a full pipe
		select {
		case <-flushed: //nolint:errcheck // the tool was interrupted, and its exit code says so
		case <-time.After(closePeriod / 2):
		}
		return code
	}

	// A tool whose output was lost has not succeeded.
	if err := <-flushed; err != nil && code == 0 {
		return 1
	}
	return code
}
