package harness

import (
	"bytes"
	"io"
	"os/exec"
	"sync"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// Process is a running program with its input and output.
type Process struct {
	*proctest.Process
	Stdin          io.WriteCloser
	Stdout, Stderr *Output
}

// start starts a program. It is killed at the end of the test.
func start(t testing.TB, cmd *exec.Cmd) *Process {
	t.Helper()
	p := &Process{Stdout: &Output{}, Stderr: &Output{}}
	cmd.Stdout, cmd.Stderr = p.Stdout, p.Stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	p.Stdin = stdin
	p.Process = launch(t, cmd)
	t.Cleanup(p.Kill)
	return p
}

// StartProgram starts any program. It is killed at the end of the test.
func StartProgram(t testing.TB, cmd *exec.Cmd) *Process {
	t.Helper()
	return start(t, cmd)
}

func launch(t testing.TB, cmd *exec.Cmd) *proctest.Process {
	t.Helper()
	p, err := proctest.Start(cmd)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// Wait waits for the program to exit and returns its exit code, or -1 if it was killed by a signal. It fails the test
// if that takes longer than limit.
func (p *Process) Wait(t testing.TB, limit time.Duration) int {
	t.Helper()
	if !p.AwaitExit(limit) {
		p.Kill()
		t.Fatalf("%s did not exit within %s; output:\n%s%s", p.Path(), limit, p.Stdout, p.Stderr)
	}
	return p.ExitState().ExitCode()
}

// Output collects the output of a program.
type Output struct {
	mu      sync.Mutex
	text    bytes.Buffer
	changed chan struct{} // closed at the next write
}

// Write implements io.Writer.
func (o *Output) Write(b []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.changed != nil {
		close(o.changed)
		o.changed = nil
	}
	return o.text.Write(b)
}

// String returns the output so far.
func (o *Output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}

// change returns a channel that is closed when there is more output.
func (o *Output) change() <-chan struct{} {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.changed == nil {
		o.changed = make(chan struct{})
	}
	return o.changed
}

// Until waits until the output satisfies cond. It fails the test if that takes longer than limit.
func (o *Output) Until(t testing.TB, limit time.Duration, what string, cond func(text string) bool) {
	t.Helper()
	end := time.After(limit)
	for {
		more := o.change()
		if cond(o.String()) {
			return
		}
		select {
		case <-more:
		case <-end:
			t.Fatalf("timed out waiting for %s after %s; output:\n%s", what, limit, o)
		}
	}
}
