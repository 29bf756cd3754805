package brokers

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// Cluster is one or more running brokers of one kind. The first node leads all partitions of the topic.
type Cluster struct {
	kind      Kind
	Nodes     []Node
	processes []*proctest.Process
	Addr      string // address of the first node
	Dir       string
	ports     *proctest.Ports
	Started   time.Time
}

// Node holds the addresses and the directory of a process.
type Node struct {
	Addr, controller, Dir string
	TLS                   string // TLS listener address, or "" if there is none
}

// log returns the path of the process's log file.
func (p Node) log() string { return p.Dir + ".log" }

// Name returns the name of the brokers' kind, such as brolga or kafka.
func (b *Cluster) Name() string { return b.kind.Name }

// LogTail returns the tail of the first process's log.
func (b *Cluster) LogTail() string {
	const maxBytes = 2000
	text, err := os.ReadFile(b.Nodes[0].log())
	if err != nil {
		return err.Error()
	}
	return string(text[max(0, len(text)-maxBytes):])
}

// newNodes allocates free addresses, and directories under dir, for count processes.
func newNodes(ports *proctest.Ports, dir string, count int) ([]Node, error) {
	var at []Node
	for i := range count {
		var addr, controller string
		if err := ports.Assign(&addr, &controller); err != nil {
			return nil, err
		}
		name := "data"
		if i > 0 {
			name += strconv.Itoa(i + 1)
		}
		at = append(at, Node{Addr: addr, controller: controller, Dir: filepath.Join(dir, name)})
	}
	return at, nil
}

// Start starts the processes with an empty directory, without waiting for them.
func (k Kind) Start(parent string) (*Cluster, error) {
	dir, err := os.MkdirTemp(parent, k.Name)
	if err != nil {
		return nil, err
	}
	b, err := k.StartIn(dir)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return b, nil
}

// StartIn starts the processes with an existing directory, without waiting for them.
func (k Kind) StartIn(dir string) (*Cluster, error) {
	ports := &proctest.Ports{}
	at, err := newNodes(ports, dir, k.nodes)
	if err != nil {
		return nil, err
	}
	for i := range at {
		if k.tls {
			if err := at[i].secure(ports); err != nil {
				return nil, err
			}
		}
	}
	if k.prepare != nil {
		if err := k.prepare(at); err != nil {
			return nil, err
		}
	}
	b := &Cluster{kind: k, Nodes: at, processes: make([]*proctest.Process, k.nodes), Addr: at[0].Addr, Dir: dir, ports: ports}
	b.Started = time.Now()
	for i := range at {
		if err := b.StartNode(i); err != nil {
			return nil, b.KillAndJoin(err)
		}
	}
	return b, nil
}

// StartNode starts process i.
func (b *Cluster) StartNode(i int) error {
	args := b.kind.args(b.Nodes, i)
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stderr = os.Stderr
	p, err := proctest.StartLogged(cmd, b.Nodes[i].log())
	b.processes[i] = p
	return err
}

// listenTimeout is the startup timeout. It is long because several Kafka nodes may share one core.
const listenTimeout = 5 * time.Minute

// AwaitListening waits until the first node accepts connections.
func (b *Cluster) AwaitListening() error {
	return waittest.Poll(context.Background(), listenTimeout, time.Millisecond, func() error { return proctest.Connect(b.Addr) })
}

// Close kills the processes and removes their directory.
func (b *Cluster) Close() error {
	defer b.ports.Release()
	return errors.Join(b.Terminate(syscall.SIGKILL), os.RemoveAll(b.Dir))
}

// Use starts a broker, calls f when it is ready, and stops it.
func (k Kind) Use(dir string, f func(b *Cluster) error) error {
	b, err := k.Start(dir)
	if err != nil {
		return err
	}
	if err = b.AwaitReady(); err == nil {
		err = f(b)
	}
	return errors.Join(err, b.Close())
}

// Terminate signals the processes and waits for them to exit. It keeps their directory.
func (b *Cluster) Terminate(s syscall.Signal) error {
	var errs []error
	for i := range b.processes {
		errs = append(errs, b.TerminateNode(i, s))
	}
	return errors.Join(errs...)
}

// TerminateNode signals process i and waits for it to exit.
func (b *Cluster) TerminateNode(i int, s syscall.Signal) error {
	if b.processes[i] == nil {
		return nil
	}
	if err := b.processes[i].Signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	<-b.processes[i].Done()
	b.processes[i] = nil
	return nil
}

// KillAndJoin kills the processes and returns err joined with any resulting error.
func (b *Cluster) KillAndJoin(err error) error {
	return errors.Join(err, b.Terminate(syscall.SIGKILL))
}
