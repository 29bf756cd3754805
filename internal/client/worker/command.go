package worker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// exitRejected is EX_DATAERR of sysexits.h.
const exitRejected = 65

// guardScript kills its process group when its input ends, which also happens if this process is killed.
const guardScript = `trap '' TERM; read line; kill -s KILL 0`

// Command returns a handler that runs a command for each job, with the job as its input. It fails if the command does not exist.
// The outputs are files, because a pipe would stay open as long as any child of the command.
func Command(args []string, stdout, stderr *os.File) (Handler, error) {
	_, err := exec.LookPath(args[0])

	return func(ctx context.Context, job []byte) error {
		// The guard leads a process group for the command and its children, which a terminal's Ctrl-C does not reach.
		guard := exec.Command("/bin/sh", "-c", guardScript)
		guard.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		lifeline, err := guard.StdinPipe()
		if err == nil {
			err = guard.Start()
		}
		if err != nil {
			return outage{err}
		}
		group := guard.Process.Pid
		defer guard.Wait() //nolint:errcheck // it is always killed
		defer lifeline.Close()

		cmd := exec.CommandContext(ctx, args[0], args[1:]...)
		cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(job), stdout, stderr
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: group}
		cmd.Cancel = func() error { return syscall.Kill(-group, syscall.SIGTERM) }
		cmd.WaitDelay = time.Second // until SIGKILL follows, or until a child that holds the unread input is no longer waited for
		if err := cmd.Start(); err != nil {
			if errors.Is(err, syscall.ENOENT) || errors.Is(err, syscall.ENOEXEC) {
				err = fmt.Errorf("%w; a script must start with #! and an installed interpreter, and must not have CRLF line endings", err)
			}
			// Exiting would use an attempt of the job each time that a supervisor starts this process again.
			return outage{err}
		}

		err = cmd.Wait()
		if err == nil || errors.Is(err, exec.ErrWaitDelay) {
			_ = guard.Process.Kill() // spares what the command has left running
			return nil
		}

		_ = syscall.Kill(-group, syscall.SIGKILL) // a child must not run alongside the next attempt
		err = fmt.Errorf("the command failed: %w", err)
		if cmd.ProcessState.ExitCode() == exitRejected {
			return rejection{err}
		}
		return err
	}, err
}
