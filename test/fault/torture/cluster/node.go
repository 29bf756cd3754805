package cluster

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// Node is a member of a cluster, with its directory, its properties and its current process.
type Node struct {
	ID         int
	Host       string
	Address    string // client listener address
	Controller string
	Metrics    string // metrics endpoint address
	Console    string // web console address, which serves only if Options.Console is set
	Home       string // directory of the properties file and the process log
	Data       string // log.dirs

	c     *Cluster
	props map[string]string

	mu            sync.Mutex
	binary        string
	limits        Limits
	process       *proctest.Process
	paused        bool
	starts        int
	expectRunning bool // the process should be running, so an exit is unexpected
	ends          []string
}

// Start starts the node's process without waiting for it. It first calls Options.Before.
func (n *Node) Start() error {
	if n.c.Before != nil && n.Starts() > 0 && !n.Running() {
		n.c.Before(n)
	}
	return n.StartDamaged()
}

// StartDamaged is like Start for a node whose files have been damaged. It does not call
// Options.Before.
func (n *Node) StartDamaged() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.process.Running() {
		return nil
	}
	return n.startLocked()
}

func (n *Node) startLocked() error {
	n.recordExitLocked()
	args := n.limits.command([]string{n.binary, "server", n.configFile()})
	if n.c.Isolated {
		args = append([]string{"nsenter", "--net=/run/netns/" + namespace(n.ID)}, args...)
	}
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = n.Home
	cmd.Env = append(append(os.Environ(), n.c.env(n.ID)...), n.limits.env()...)
	p, err := proctest.StartLogged(cmd, n.LogFile())
	if err != nil {
		return err
	}
	n.process, n.expectRunning = p, true
	n.paused = false
	n.starts++
	n.c.running.Go(func() {
		<-p.Done()
		n.mu.Lock()
		defer n.mu.Unlock()
		n.recordExitLocked()
	})
	return nil
}

// recordExitLocked records an unexpected exit, once. A caller may see the exit before the goroutine that waits for it does,
// so this must precede anything that replaces the process, stops watching it or reads the exits.
func (n *Node) recordExitLocked() {
	if !n.expectRunning || n.process.Running() {
		return
	}
	n.expectRunning = false
	end := fmt.Sprintf("node %d exited unexpectedly: %v", n.ID, n.process.ExitState())
	n.ends = append(n.ends, end)
	n.c.logf("%s", end)
}

// Running reports whether the node's process is alive. A paused process counts as running.
func (n *Node) Running() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.process.Running()
}

// signal sends a signal to the process and returns the process, or nil if there is none.
func (n *Node) signal(s syscall.Signal, expectRunning bool) *proctest.Process {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.process.Running() {
		return nil
	}
	n.expectRunning = expectRunning
	n.paused = s == syscall.SIGSTOP
	if n.process.Signal(s) != nil {
		return nil
	}
	return n.process
}

// Kill sends SIGKILL to the process and reports whether it was running.
func (n *Node) Kill() bool {
	p := n.signal(syscall.SIGKILL, false)
	if p != nil {
		<-p.Done()
	}
	return p != nil
}

// AwaitExit waits up to limit for the process to exit and reports whether it did.
func (n *Node) AwaitExit(limit time.Duration) bool {
	n.mu.Lock()
	p := n.process
	n.mu.Unlock()
	return p == nil || p.AwaitExit(limit)
}

// Stop stops the process with SIGTERM. If it does not exit within limit, it is killed and Stop
// returns an error.
func (n *Node) Stop(limit time.Duration) error {
	p := n.signal(syscall.SIGTERM, false)
	if p == nil {
		return nil
	}
	if !p.AwaitExit(limit) {
		n.Kill()
		return fmt.Errorf("node %d did not stop within %v", n.ID, limit)
	}
	if code := p.ExitState().ExitCode(); code != 0 {
		return fmt.Errorf("node %d exited with code %d", n.ID, code)
	}
	return nil
}

// Pause suspends the process with SIGSTOP and waits until all its threads are stopped.
func (n *Node) Pause() bool { return n.pause(true) }

func (n *Node) pause(expectRunning bool) bool {
	p := n.signal(syscall.SIGSTOP, expectRunning)
	if p == nil {
		return false
	}
	for deadline := time.Now().Add(5 * time.Second); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		if threadsStopped(p.Pid()) {
			return true
		}
	}
	return false
}

// threadsStopped reports whether all threads of a process are stopped.
func threadsStopped(pid int) bool {
	threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
	for _, name := range threads {
		stat, err := os.ReadFile(name)
		if err == nil && !strings.Contains(string(stat), ") T ") {
			return false
		}
	}
	return err == nil && len(threads) > 0
}

// Resume resumes a paused process.
func (n *Node) Resume() bool { return n.signal(syscall.SIGCONT, true) != nil }

// WhileSuspended calls f while the process is suspended and no system call is in progress. It
// does not change whether an exit counts as unexpected.
func (n *Node) WhileSuspended(f func() error) error {
	n.mu.Lock()
	expectRunning := n.expectRunning
	n.mu.Unlock()
	if !n.pause(expectRunning) {
		return fmt.Errorf("failed to suspend node %d", n.ID)
	}
	err := f()
	n.signal(syscall.SIGCONT, expectRunning)
	return err
}

// Paused reports whether the process is suspended.
func (n *Node) Paused() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.process.Running() && n.paused
}

// Unwatch allows the process to exit until the next Start or Watch. Call it before failing the node's disk or damaging
// its files.
func (n *Node) Unwatch() { n.watch(false) }

// Watch undoes Unwatch if the process is still running.
func (n *Node) Watch() { n.watch(true) }

func (n *Node) watch(on bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.recordExitLocked()
	n.expectRunning = on && n.process.Running()
}

// StartUnwatched starts a process that is allowed to exit.
func (n *Node) StartUnwatched() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.process.Running() {
		return nil
	}
	err := n.startLocked()
	n.expectRunning = false
	return err
}

// Pid returns the process ID, or 0 if the node is not running.
func (n *Node) Pid() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.process.Running() {
		return 0
	}
	return n.process.Pid()
}

// LogFile returns the path of the file that collects the node's output across restarts.
func (n *Node) LogFile() string { return filepath.Join(n.Home, "node.log") }

// UnexpectedExits returns a description of each unexpected exit.
func (n *Node) UnexpectedExits() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.recordExitLocked()
	return append([]string{}, n.ends...)
}

// Starts returns the number of times that the node has been started.
func (n *Node) Starts() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.starts
}
