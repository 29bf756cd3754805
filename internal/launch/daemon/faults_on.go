//go:build faults

package daemon

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/node"
)

// faultsVariable is the environment variable that names the Unix socket for fault injection commands. Only test builds
// read it.
const faultsVariable = "BROLGA_FAULTS"

// faultyClock is a system clock with an offset on its wall clock. Timers and durations are unaffected, as on a machine
// whose date is changed.
type faultyClock struct {
	sched.SystemClock
	offset atomic.Int64 // in ns
}

// WallMs implements sched.WallClock.
func (c *faultyClock) WallMs() int64 {
	return time.Now().Add(time.Duration(c.offset.Load())).UnixMilli()
}

// faultServer accepts and executes fault injection commands.
type faultServer struct {
	clock faultyClock
	disk  faultyDisk

	listener net.Listener
	running  sync.WaitGroup

	mu    sync.Mutex
	conns map[net.Conn]struct{}
}

// enableFaults gives a node a clock and a file system that are controlled through the socket. If socket is empty, it does
// nothing. A command is one line: "clock-offset" with a Go duration, "disk" with a faultyDisk command, or "disk-right". The response
// is an error message or "ok", which for "disk-right" is followed by the number of affected operations.
func enableFaults(socket string, opts *node.Options) (func(), error) {
	if socket == "" {
		return func() {}, nil
	}

	// Remove the socket that a killed process may have left behind.
	if err := os.Remove(socket); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	l, err := net.Listen("unix", socket)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", faultsVariable, err)
	}

	server := &faultServer{listener: l, conns: map[net.Conn]struct{}{}}
	server.running.Go(server.runAccept)
	opts.Clock = &server.clock
	opts.FS = vfstest.NewErrorFS(vfs.OS, server.disk.before)
	opts.Machine = vfs.MachineOf
	return server.close, nil
}

func (m *faultServer) runAccept() {
	for {
		nc, err := m.listener.Accept()
		if err != nil {
			return // the listener was closed
		}

		m.mu.Lock()
		m.conns[nc] = struct{}{}
		m.mu.Unlock()
		m.running.Go(func() { m.runCommands(nc) })
	}
}

func (m *faultServer) runCommands(nc net.Conn) {
	defer nc.Close()
	for lines := bufio.NewScanner(nc); lines.Scan(); {
		response, err := m.execute(lines.Text())
		if err != nil {
			response = err.Error()
		}
		if _, err := fmt.Fprintln(nc, response); err != nil {
			return
		}
	}
}

// execute runs a command and returns its response, which is to be ignored if there is an error.
func (m *faultServer) execute(line string) (string, error) {
	command, rest, _ := strings.Cut(line, " ")
	switch command {
	case "clock-offset":
		d, err := time.ParseDuration(rest)
		if err == nil {
			m.clock.offset.Store(int64(d))
		}
		return "ok", err
	case "disk":
		return "ok", m.disk.inject(rest)
	case "disk-right": // ends the fault
		return fmt.Sprint("ok ", m.disk.clear()), nil
	}
	return "", fmt.Errorf("unknown command %q", line)
}

func (m *faultServer) close() {
	_ = m.listener.Close() // close errors are not actionable
	m.mu.Lock()
	for nc := range m.conns {
		_ = nc.Close() // close errors are not actionable
	}
	m.mu.Unlock()
	m.running.Wait()
}
