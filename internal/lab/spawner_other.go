//go:build !linux

package lab

import (
	"os/exec"
	"syscall"
)

// endWithParent ensures that Ctrl-C reaches only the lab. These systems cannot terminate a process when its parent
// exits.
func endWithParent(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
}
