package worker

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
)

// GuardName is the name under which this program must run RunGuard.
const GuardName = "brolga-work-guard"

// StartGuard starts a copy of this program that outlives it. The result is the input of RunGuard, which ends with this process.
func StartGuard() (io.Writer, error) {
	self, err := os.Executable()
	if err != nil { // there is no /proc
		self = os.Args[0]
	}

	guard := exec.Command(self)
	guard.Args[0] = GuardName
	guard.Stdout, guard.Stderr = os.Stderr, os.Stderr
	guard.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // out of reach of the signals for this process group
	input, err := guard.StdinPipe()
	if err == nil {
		err = guard.Start()
	}
	return input, err
}

// RunGuard reads a line for each command that starts or ends, with its process group and whether it is running. At the end of the input,
// it kills those that still are.
func RunGuard(input io.Reader) {
	groups := map[int]bool{}
	for {
		var group int
		var running bool
		if _, err := fmt.Fscanln(input, &group, &running); err != nil {
			break
		}
		groups[group] = true
		if !running {
			delete(groups, group)
		}
	}

	for group := range groups {
		if group > 1 { // kill takes -1 for all processes
			_ = syscall.Kill(-group, syscall.SIGKILL) // it may have ended
		}
	}
}
