//go:build !linux

package lab

import (
	"os/exec"
	"syscall"
)

// terminateWithParent ensures that Ctrl-C reaches only the lab. These systems cannot terminate a process when its parent
// exits.
func terminateWithParent(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
}
