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

	"github.com/brolga-io/brolga/internal/node"
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/vfs"
)

// faultsVariable names a unix socket on which a process accepts orders to misbehave. Only test
// builds have it.
const faultsVariable = "BROLGA_FAULTS"

// wrongClock is a system clock with an offset on its wall clock. Timers and durations stay
// right, as on a machine whose date is changed.
type wrongClock struct {
	shard.SystemClock
	offset atomic.Int64 // in ns
}

// WallMs implements shard.WallClock.
func (c *wrongClock) WallMs() int64 {
	return time.Now().Add(time.Duration(c.offset.Load())).UnixMilli()
}

// misbehaviour accepts and executes orders.
type misbehaviour struct {
	clock wrongClock
	disk  wrongDisk

	listener net.Listener
	running  sync.WaitGroup

	mu    sync.Mutex
	conns map[net.Conn]struct{}
}

// misbehave gives a node a clock and files that can be controlled through the socket; without
// a socket they are the real ones. An order is one line, "clock-offset " with a Go duration or
// an order for wrongDisk. The response is "ok" or an error message.
func misbehave(socket string, o *node.Options) (func(), error) {
	if socket == "" {
		return func() {}, nil
	}
	// A killed process has left its socket.
	if err := os.Remove(socket); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	l, err := net.Listen("unix", socket)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", faultsVariable, err)
	}
	m := &misbehaviour{listener: l, conns: map[net.Conn]struct{}{}}
	m.running.Go(m.runAccept)
	o.Clock, o.FS, o.Machine, o.Space = &m.clock, vfs.NewErrorFS(vfs.OS, m.disk.before), vfs.MachineOf, vfs.Space
	return m.close, nil
}

func (m *misbehaviour) runAccept() {
	for {
		nc, err := m.listener.Accept()
		if err != nil {
			return // closed
		}
		m.mu.Lock()
		m.conns[nc] = struct{}{}
		m.mu.Unlock()
		m.running.Go(func() { m.runOrders(nc) })
	}
}

func (m *misbehaviour) runOrders(nc net.Conn) {
	defer nc.Close()
	for lines := bufio.NewScanner(nc); lines.Scan(); {
		answer, err := m.obey(lines.Text())
		if err != nil {
			answer = err.Error()
		}
		if _, err := fmt.Fprintln(nc, answer); err != nil {
			return
		}
	}
}

func (m *misbehaviour) obey(line string) (string, error) {
	order, rest, _ := strings.Cut(line, " ")
	switch order {
	case "clock-offset":
		d, err := time.ParseDuration(rest)
		if err == nil {
			m.clock.offset.Store(int64(d))
		}
		return "ok", err
	case "disk":
		return "ok", m.disk.spoil(rest)
	case "disk-right":
		return fmt.Sprint("ok ", m.disk.mend()), nil
	}
	return "", fmt.Errorf("no order: %q", line)
}

func (m *misbehaviour) close() {
	_ = m.listener.Close() // nobody comes any more, whatever it says
	m.mu.Lock()
	for nc := range m.conns {
		_ = nc.Close() // the same
	}
	m.mu.Unlock()
	m.running.Wait()
}
