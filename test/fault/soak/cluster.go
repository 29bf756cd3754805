package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// nodeCount is the number of nodes in the cluster. Each is both broker and controller.
const nodeCount = 3

// node is a node of the cluster. It keeps its ports and data when it restarts.
type node struct {
	id                                 int
	addr, controller, metrics, console string
	dir                                string

	mu         sync.Mutex
	process    *proctest.Process // nil before the first start
	generation int               // number of times that the node has been started
	stopping   bool              // the process was signaled to exit

	errors []string // ERROR lines from the node's log; set by readLog
}

// cluster is the cluster under test.
type cluster struct {
	binary string
	nodes  []*node
	ports  proctest.Ports
}

// newCluster configures and formats the nodes under dir.
func newCluster(binary, dir string) (*cluster, error) {
	f := &cluster{binary: binary}
	for id := 1; id <= nodeCount; id++ {
		n := &node{id: id, dir: filepath.Join(dir, fmt.Sprint("node", id))}
		if err := f.ports.Assign(&n.addr, &n.controller, &n.metrics, &n.console); err != nil {
			return nil, err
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
	var controllers []string
	for _, v := range f.nodes {
		controllers = append(controllers, v.controller)
	}
	return append(proctest.CombinedNode(n.id, controllers, "PLAINTEXT://"+n.addr),
		"log.dirs="+filepath.Join(n.dir, "data"),
		"metrics.listener=http://"+n.metrics,
		"console.listener=http://"+n.console,
		"min.insync.replicas=2",
		"offsets.topic.num.partitions=5",
		"offsets.topic.segment.bytes=1048576",
		"metadata.max.retention.bytes=4194304",
		"group.initial.rebalance.delay.ms=0",
		"leader.imbalance.check.interval.seconds=30",
		"log.retention.check.interval.ms=10000",
		"log.cleaner.backoff.ms=5000",
		"metadata.log.max.record.bytes.between.snapshots=1048576",
	)
}

func (n *node) file() string { return filepath.Join(n.dir, "server.properties") }

func (f *cluster) format(n *node) error {
	if err := os.MkdirAll(n.dir, 0o755); err != nil {
		return err
	}
	if err := proctest.WriteConfig(n.file(), f.properties(n)); err != nil {
		return err
	}
	return proctest.Format(f.binary, n.file())
}

// start starts the node's process and appends to its log.
func (f *cluster) start(n *node) error {
	p, err := proctest.StartLogged(exec.Command(f.binary, "server", n.file()), n.log())
	if err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.process, n.stopping = p, false
	n.generation++
	return nil
}

func (n *node) log() string { return filepath.Join(n.dir, "log") }

// stopTimeout is the timeout for a shutdown after SIGTERM.
const stopTimeout = 30 * time.Second

// terminate signals the process and waits for it to exit.
func (n *node) terminate(s syscall.Signal) error {
	n.mu.Lock()
	p := n.process
	n.stopping = true
	n.mu.Unlock()
	if p == nil {
		return nil
	}
	if err := p.Stop(s, stopTimeout); err != nil {
		return fmt.Errorf("failed to stop node %d: %w", n.id, err)
	}
	return nil
}

// running returns the process ID, which is 0 while the node is stopped, and the number of starts so far. It returns an
// error if the process exited unexpectedly.
func (n *node) running() (pid, generation int, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case n.process.Running():
		return n.process.Pid(), n.generation, nil
	case n.process == nil || n.stopping:
		return 0, n.generation, nil
	}
	return 0, n.generation, fmt.Errorf("node %d exited unexpectedly: %v", n.id, n.process.ExitState())
}

// kill kills all processes.
func (f *cluster) kill() {
	for _, n := range f.nodes {
		_ = n.terminate(syscall.SIGKILL)
	}
}

func (f *cluster) seeds() []string {
	var all []string
	for _, n := range f.nodes {
		all = append(all, n.addr)
	}
	return all
}
