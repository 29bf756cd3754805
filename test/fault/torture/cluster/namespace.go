package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
)

// namespaceEnvVar is the environment variable that marks a process started by Enter in new namespaces.
const namespaceEnvVar = "BROLGA_TORTURE_WORLD"

// InWorld reports whether this process runs in its own network, mount and PID namespaces.
func InWorld() bool { return os.Getenv(namespaceEnvVar) != "" }

// Isolation returns an error if this process cannot create namespaces.
func Isolation() error {
	if os.Geteuid() != 0 {
		return errors.New("network namespaces require root")
	}
	for _, tool := range []string{"ip", "nft", "tc", "nsenter"} {
		if _, err := exec.LookPath(tool); err != nil {
			return err
		}
	}
	return nil
}

// Enter re-executes this program with additional environment variables, in new namespaces if possible, and returns its
// exit code. The child is PID 1 in its namespace, so when it exits the kernel kills all other processes there and
// removes the interfaces, mounts and loop devices. The child is killed when ctx is canceled.
func Enter(ctx context.Context, args []string, env ...string) (int, error) {
	self, err := os.Executable()
	if err != nil {
		return 0, err
	}
	runtime.LockOSThread() // Pdeathsig refers to the parent's thread
	defer runtime.UnlockOSThread()
	cmd := exec.CommandContext(ctx, self, args...)
	cmd.Env = append(os.Environ(), env...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
	if Isolation() == nil {
		cmd.Env = append(cmd.Env, namespaceEnvVar+"=1")
		cmd.SysProcAttr.Cloneflags = syscall.CLONE_NEWNET | syscall.CLONE_NEWNS | syscall.CLONE_NEWPID
	}
	// Without namespaces, kill the round's process group, which includes the nodes.
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	err = cmd.Run()
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
		return exit.ExitCode(), nil
	}
	return 0, err
}

// SetUpNamespace sets up the namespaces that Enter has created: private mounts, a new /proc,
// and a directory for the names of network namespaces.
func SetUpNamespace() error {
	if err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("failed to make mounts private: %w", err)
	}
	if err := syscall.Mount("proc", "/proc", "proc", 0, ""); err != nil {
		return fmt.Errorf("failed to mount /proc: %w", err)
	}
	if err := syscall.Mount("tmpfs", "/run", "tmpfs", 0, "mode=755"); err != nil {
		return fmt.Errorf("failed to mount /run: %w", err)
	}
	return command("ip", "link", "set", "lo", "up")
}

// command runs a program. If it fails, the error includes its output.
func command(name string, args ...string) error {
	_, err := output(name, args...)
	return err
}

func output(name string, args ...string) (string, error) {
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s %v: %w: %s", name, args, err, out)
	}
	return string(out), nil
}
