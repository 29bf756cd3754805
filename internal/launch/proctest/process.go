// Package proctest runs brokers as processes for tests, benchmarks and torture runs. It builds the binary, reserves
// ports, formats data directories, and starts and stops processes. It returns errors, so it needs no testing.T.
package proctest

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"
)

// Process is a started program. It is killed when the calling process exits, and is safe for concurrent use.
type Process struct {
	cmd  *exec.Cmd
	done chan struct{}
}

// Start starts cmd and does not wait for it to become ready.
func Start(cmd *exec.Cmd) (*Process, error) {
	preventCaching()
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL

	p := &Process{cmd: cmd, done: make(chan struct{})}
	started := make(chan error)
	go func() {
		// The kernel sends Pdeathsig when the starting thread exits, so keep that thread until the program has exited.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			_ = cmd.Wait() // the outcome is in cmd.ProcessState
			close(p.done)
		}
	}()

	if err := <-started; err != nil {
		return nil, fmt.Errorf("failed to start %s: %w", cmd.Path, err)
	}
	return p, nil
}

// StartLogged is like Start, and appends the standard output to a file. So does standard error, unless cmd redirects it.
func StartLogged(cmd *exec.Cmd, file string) (*Process, error) {
	log, err := os.OpenFile(file, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	defer log.Close() // the program has its own descriptor

	cmd.Stdout = log
	if cmd.Stderr == nil {
		cmd.Stderr = log
	}
	return Start(cmd)
}

// Path returns the path of the program.
func (p *Process) Path() string { return p.cmd.Path }

// Pid returns the process ID.
func (p *Process) Pid() int { return p.cmd.Process.Pid }

// Signal sends a signal. It fails if the process has exited.
func (p *Process) Signal(s os.Signal) error { return p.cmd.Process.Signal(s) }

// Done returns a channel that is closed when the process has exited.
func (p *Process) Done() <-chan struct{} { return p.done }

// Running reports whether the process has not exited. A suspended process is running, and a nil Process is not.
func (p *Process) Running() bool {
	if p == nil {
		return false
	}
	select {
	case <-p.done:
		return false
	default:
		return true
	}
}

// ExitState waits for the process to exit, and returns its exit code and resource usage.
func (p *Process) ExitState() *os.ProcessState {
	<-p.done
	return p.cmd.ProcessState
}

// AwaitExit waits up to limit for the process to exit, and reports whether it did.
func (p *Process) AwaitExit(limit time.Duration) bool {
	select {
	case <-p.done:
		return true
	case <-time.After(limit):
		return false
	}
}

// Kill sends SIGKILL and waits for the process to exit.
func (p *Process) Kill() {
	_ = p.Signal(syscall.SIGKILL) // it may have exited already
	<-p.done
}

// Stop sends a signal and waits for the process to exit. After limit, it kills the process and returns an error.
func (p *Process) Stop(s os.Signal, limit time.Duration) error {
	_ = p.Signal(s) // it may have exited already
	if p.AwaitExit(limit) {
		return nil
	}
	p.Kill()
	return fmt.Errorf("the process did not exit within %v of signal %d", limit, s)
}
