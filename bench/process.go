package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/bench/load"
)

// partitions is the partition count of the benchmark topic.
const partitions = 4

// broker is a running single-node broker or cluster. The first node leads all partitions of the topic.
type broker struct {
	kind    kind
	at      []nodeConfig
	cmds    []*exec.Cmd
	addr    string // address of the first node
	dir     string
	started time.Time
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
func newNodeConfigs(dir string, count int) ([]nodeConfig, error) {
	var at []nodeConfig
	for i := range count {
		addr, err := freeAddr()
		if err != nil {
			return nil, err
		}
		controller, err := freeAddr()
		if err != nil {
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

func freeAddr() (string, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	return l.Addr().String(), l.Close()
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
	at, err := newNodeConfigs(dir, k.nodes)
	if err != nil {
		return nil, err
	}
	for i := range at {
		if k.tls {
			if err := at[i].secure(); err != nil {
				return nil, err
			}
		}
	}
	if k.prepare != nil {
		if err := k.prepare(at); err != nil {
			return nil, err
		}
	}
	b := &broker{kind: k, at: at, cmds: make([]*exec.Cmd, k.nodes), addr: at[0].addr, dir: dir, started: time.Now()}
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
	log, err := os.OpenFile(b.at[i].log(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd.Stdout = log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} // do not outlive the benchmark
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("failed to start %s: %w", b.kind.name, err)
	}
	b.cmds[i] = cmd
	return nil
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
	for deadline := time.Now().Add(listenTimeout); ; time.Sleep(time.Millisecond) {
		c, err := net.Dial("tcp", b.addr)
		if err == nil {
			return c.Close()
		}
		if time.Now().After(deadline) {
			return err
		}
	}
}

// stop kills the processes and removes their directory.
func (b *broker) stop() error {
	return errors.Join(b.terminate(syscall.SIGKILL), os.RemoveAll(b.dir))
}

// cpu returns the CPU time of all processes.
func (b *broker) cpu() (sum time.Duration, err error) {
	for _, cmd := range b.cmds {
		d, err := cpuOfProcess(cmd.Process.Pid)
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

func (b *broker) pid() int { return b.cmds[0].Process.Pid }
