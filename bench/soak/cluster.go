package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"
)

// nodeCount is the number of nodes in the cluster. Each is both broker and controller.
const nodeCount = 3

// node is a node of the cluster. It keeps its ports and data when it restarts.
type node struct {
	id                                 int
	addr, controller, metrics, console string
	dir                                string

	mu         sync.Mutex
	cmd        *exec.Cmd // nil while the node is stopped
	ended      chan struct{}
	generation int  // number of times that the node has been started
	stopping   bool // the process was signaled to exit

	errors []string // ERROR lines from the node's log; set by readLog
}

// cluster is the cluster under test.
type cluster struct {
	binary string
	nodes  []*node
}

// newCluster configures and formats the nodes under dir.
func newCluster(binary, dir string) (*cluster, error) {
	f := &cluster{binary: binary}
	for id := 1; id <= nodeCount; id++ {
		n := &node{id: id, dir: filepath.Join(dir, fmt.Sprint("node", id))}
		for _, at := range []*string{&n.addr, &n.controller, &n.metrics, &n.console} {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				return nil, err
			}
			*at = l.Addr().String()
			defer l.Close() // hold the port until all are chosen, so that they are distinct
		}
		f.nodes = append(f.nodes, n)
	}
	for _, n := range f.nodes {
		if err := f.format(n); err != nil {
			return nil, err
		}
	}
	return f, nil
}

// properties returns the configuration of a node. It differs from Kafka's defaults only in sizes and intervals that
// would otherwise take days to have an effect.
func (f *cluster) properties(n *node) []string {
	var voters []string
	for _, v := range f.nodes {
		voters = append(voters, fmt.Sprintf("%d@%s", v.id, v.controller))
	}
	return []string{
		"process.roles=broker,controller",
		fmt.Sprint("node.id=", n.id),
		"controller.quorum.voters=" + strings.Join(voters, ","),
		"listeners=PLAINTEXT://" + n.addr + ",CONTROLLER://" + n.controller,
		"controller.listener.names=CONTROLLER",
		"inter.broker.listener.name=PLAINTEXT",
		"log.dirs=" + filepath.Join(n.dir, "data"),
		"metrics.listener=http://" + n.metrics,
		"console.listener=http://" + n.console,
		"min.insync.replicas=2",
		"offsets.topic.num.partitions=5",
		"offsets.topic.segment.bytes=1048576",
		"metadata.max.retention.bytes=4194304",
		"group.initial.rebalance.delay.ms=0",
		"leader.imbalance.check.interval.seconds=30",
		"log.retention.check.interval.ms=10000",
		"log.cleaner.backoff.ms=5000",
		"metadata.log.max.record.bytes.between.snapshots=1048576",
		"",
	}
}

func (n *node) file() string { return filepath.Join(n.dir, "server.properties") }

func (f *cluster) format(n *node) error {
	if err := os.MkdirAll(n.dir, 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(n.file(), []byte(strings.Join(f.properties(n), "\n")), 0o600); err != nil {
		return err
	}
	out, err := exec.Command(f.binary, "storage", "format", "--cluster-id", "4L6g3nShT-eMCtK--X86sw", "--config", n.file()).CombinedOutput()
	if err != nil {
		return fmt.Errorf("failed to format storage: %w: %s", err, out)
	}
	return nil
}

// start starts the node's process and appends to its log.
func (f *cluster) start(n *node) error {
	log, err := os.OpenFile(n.log(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.Command(f.binary, "server", n.file())
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	ended := make(chan struct{})
	n.cmd, n.ended, n.stopping = cmd, ended, false
	n.generation++
	go func() {
		_ = cmd.Wait() // the cause of the exit is in the node's log
		close(ended)
	}()
	return nil
}

func (n *node) log() string { return filepath.Join(n.dir, "log") }

// stopTimeout is the timeout for a shutdown after SIGTERM.
const stopTimeout = 30 * time.Second

// terminate signals the process, waits for it to exit and returns how long that took.
func (n *node) terminate(s syscall.Signal) (time.Duration, error) {
	n.mu.Lock()
	cmd, ended := n.cmd, n.ended
	n.stopping = true
	n.mu.Unlock()
	if cmd == nil {
		return 0, nil
	}
	begin := time.Now()
	if err := cmd.Process.Signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return 0, err
	}
	select {
	case <-ended:
	case <-time.After(stopTimeout):
		return stopTimeout, fmt.Errorf("node %d did not exit within %v of signal %v", n.id, stopTimeout, s)
	}
	n.mu.Lock()
	n.cmd = nil
	n.mu.Unlock()
	return time.Since(begin), nil
}

// running returns the process ID, which is 0 while the node is stopped, and the number of starts so far. It returns an
// error if the process exited unexpectedly.
func (n *node) running() (pid, generation int, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.cmd == nil {
		return 0, n.generation, nil
	}
	select {
	case <-n.ended:
		if !n.stopping {
			return 0, n.generation, fmt.Errorf("node %d exited unexpectedly: %v", n.id, n.cmd.ProcessState)
		}
		return 0, n.generation, nil
	default:
		return n.cmd.Process.Pid, n.generation, nil
	}
}

// kill kills all processes.
func (f *cluster) kill() {
	for _, n := range f.nodes {
		_, _ = n.terminate(syscall.SIGKILL)
	}
}

func (f *cluster) seeds() []string {
	var all []string
	for _, n := range f.nodes {
		all = append(all, n.addr)
	}
	return all
}
