package worker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

// The exit codes with a meaning: two of sysexits.h, and those with which a shell or env fails to start a program.
const (
	exitRejected, exitTryLater      = 65, 75
	exitNotExecutable, exitNotFound = 126, 127
)

const scriptAdvice = "a script must start with #! and an installed interpreter, and must not have CRLF line endings"

// Command returns a handler that runs a command for each job, with the job as its input. guard is from StartGuard. The outputs are files,
// because a pipe would stay open as long as any child of the command.
func Command(args []string, guard io.Writer, stdout, stderr *os.File) Handler {
	return func(ctx context.Context, job []byte) error {
		cmd := exec.CommandContext(ctx, args[0], args[1:]...)
		cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(job), stdout, stderr
		// A session has its own process group, which Ctrl-C does not reach, and no terminal, whose use would stop that group.
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
		cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
		cmd.WaitDelay = time.Second // until SIGKILL follows, or until a child that holds the unread input is no longer waited for

		err := cmd.Start()
		if errors.Is(err, syscall.ENOENT) || errors.Is(err, syscall.ENOEXEC) {
			err = fmt.Errorf("%w; %s", err, scriptAdvice)
		}
		if err != nil { // exiting would use an attempt of the job each time that a supervisor starts this process again
			return &fault{error: err, blame: unavailable, reason: "the command could not start"}
		}

		// The writes fail only if somebody has killed the guard, which is no reason to stop working.
		group := cmd.Process.Pid
		fmt.Fprintln(guard, group, true)
		defer fmt.Fprintln(guard, group, false)

		err = cmd.Wait()
		if err == nil || errors.Is(err, exec.ErrWaitDelay) {
			return nil // what the command has left running is spared
		}
		_ = syscall.Kill(-group, syscall.SIGKILL) // a child must not run alongside the next attempt
		return commandFault(err, cmd.ProcessState)
	}
}

func commandFault(err error, state *os.ProcessState) *fault {
	f := &fault{error: fmt.Errorf("the command failed: %w", err), reason: strings.Replace(state.String(), "status", "code", 1)}
	switch state.ExitCode() {
	case exitRejected:
		f.blame = jobRejected
	case exitTryLater:
		f.blame = unavailable
	case exitNotExecutable, exitNotFound:
		f.blame, f.error = unavailable, fmt.Errorf("%w, so a program could not be started; %s", f.error, scriptAdvice)
	}
	return f
}
