package lab

import (
	"os/exec"
	"syscall"
)

// terminateWithParent makes the kernel terminate the process when the thread that started it exits. It also ensures that
// Ctrl-C reaches only the lab, which stops its brokers itself.
func terminateWithParent(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM, Setpgid: true}
}
