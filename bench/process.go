package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/bench/load"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// partitions is the partition count of the benchmark topic.
const partitions = 4

// broker is a running single-node broker or cluster. The first node leads all partitions of the topic.
type broker struct {
	kind      kind
	at        []nodeConfig
	processes []*proctest.Process
	addr      string // address of the first node
	dir       string
	ports     *proctest.Ports
	started   time.Time
}

// nodeConfig holds the addresses and the directory of a process.
type nodeConfig struct {
	addr, controller, dir string
	tls                   string // TLS listener address, or "" if there is none
}

// log returns the path of the process's log file.
func (p nodeConfig) log() string { return p.dir + ".log" }

// logTail returns the tail of the first process's log.
func (b *broker) logTail() string {
	const maxBytes = 2000
	text, err := os.ReadFile(b.at[0].log())
	if err != nil {
		return err.Error()
	}
	return string(text[max(0, len(text)-maxBytes):])
}

// newNodeConfigs allocates free addresses, and directories under dir, for count processes.
func newNodeConfigs(ports *proctest.Ports, dir string, count int) ([]nodeConfig, error) {
	var at []nodeConfig
	for i := range count {
		var addr, controller string
		if err := ports.Assign(&addr, &controller); err != nil {
			return nil, err
		}
		name := "data"
		if i > 0 {
			name += strconv.Itoa(i + 1)
		}
		at = append(at, nodeConfig{addr: addr, controller: controller, dir: filepath.Join(dir, name)})
	}
	return at, nil
}

// start starts the processes with an empty directory, without waiting for them.
func (k kind) start(parent string) (*broker, error) {
	dir, err := os.MkdirTemp(parent, k.name)
	if err != nil {
		return nil, err
	}
	b, err := k.startIn(dir)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return b, nil
}

// startIn starts the processes with an existing directory, without waiting for them.
func (k kind) startIn(dir string) (*broker, error) {
	ports := &proctest.Ports{}
	at, err := newNodeConfigs(ports, dir, k.nodes)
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
	b := &broker{kind: k, at: at, processes: make([]*proctest.Process, k.nodes), addr: at[0].addr, dir: dir, ports: ports}
	b.started = time.Now()
	for i := range at {
		if err := b.run(i); err != nil {
			return nil, b.killAndJoin(err)
		}
	}
	return b, nil
}

// run starts process i.
func (b *broker) run(i int) error {
	args := b.kind.args(b.at, i)
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stderr = os.Stderr
	p, err := proctest.StartLogged(cmd, b.at[i].log())
	b.processes[i] = p
	return err
}

// ready waits until all partitions of the topic accept records.
func (b *broker) ready() error {
	if err := b.awaitListening(); err != nil {
		return err
	}
	if b.kind.auto {
		return load.Create(b.addr, partitions, len(b.at))
	}
	return load.Await(b.addr, partitions)
}

// listenTimeout is the startup timeout. It is long because Kafka is slow to recover 10,000 partitions after kill -9.
const listenTimeout = 5 * time.Minute

func (b *broker) awaitListening() error {
	// The interval is the resolution of the startup benchmarks.
	return waittest.Poll(context.Background(), listenTimeout, time.Millisecond, func() error { return proctest.Connect(b.addr) })
}

// stop kills the processes and removes their directory.
func (b *broker) stop() error {
	defer b.ports.Release()
	return errors.Join(b.terminate(syscall.SIGKILL), os.RemoveAll(b.dir))
}

// cpu returns the CPU time of all processes.
func (b *broker) cpu() (sum time.Duration, err error) {
	for _, p := range b.processes {
		d, err := cpuOfProcess(p.Pid())
		if err != nil {
			return 0, err
		}
		sum += d
	}
	return sum, nil
}

// cpuOfProcess reads the process's CPU clock, which includes threads that have exited.
func cpuOfProcess(pid int) (time.Duration, error) {
	const scheduler = 2 // CPUCLOCK_SCHED in the kernel's clock ID encoding
	var t unix.Timespec
	if err := unix.ClockGettime(int32(^pid)<<3|scheduler, &t); err != nil {
		return 0, fmt.Errorf("failed to read the CPU clock of process %d: %w", pid, err)
	}
	return time.Duration(t.Nano()), nil
}

// rss returns the resident memory of the first process in bytes.
func (b *broker) rss() (int, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", b.pid()))
	if err != nil {
		return 0, err
	}
	fields := strings.Fields(string(text))
	if len(fields) < 2 {
		return 0, fmt.Errorf("unexpected statm content: %q", text)
	}
	pages, err := strconv.Atoi(fields[1])
	return pages * os.Getpagesize(), err
}

func (b *broker) pid() int { return b.processes[0].Pid() }
