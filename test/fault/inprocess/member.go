package inprocess

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/node"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// dataDir is the data directory in each member's file system.
const dataDir = "/data"

// metadataLogDir is the default location of the metadata log.
const metadataLogDir = dataDir + "/__cluster_metadata-0"

// metaDir is a separate directory for metadata.log.dir.
const metaDir = "/meta"

// Member is a machine in a cluster, with the process that runs on it.
type Member struct {
	ID   int32
	Host string

	// Overrides are key=value for this member's next start, and ClusterID is its CLUSTER_ID.
	Overrides []string
	ClusterID string
	// WasFormatted stands for a state directory that remembers the member's data directories.
	WasFormatted bool
	// DescriptorLimit, unless 0, is the limit with which the next process plans. It is not enforced; see disk.mostOpen.
	DescriptorLimit int

	c          *Cluster
	files      *vfstest.Mem
	disks      byte         // number of disks that were replaced
	boots      int          // number of boots of the machine
	generation atomic.Int64 // changes whenever a process starts or ends; odd while one is running
	proc       *process     // nil if no process is running
	resume     func()       // ends a stalled disk; nil if it is not stalled
	// inject, if set, can fail the file operations of this and later processes.
	inject atomic.Pointer[vfstest.Injector]
}

// process is one process of a node.
type process struct {
	m         *Member
	files     *vfstest.Mem
	settings  []string
	clusterID string
	limit     int  // see Member.DescriptorLimit
	formatted bool // see Member.WasFormatted
	disk      *disk
	ctx       context.Context // canceled when the process is asked to stop
	cancel    context.CancelFunc
	started   chan struct{} // closed when node or err is set
	ended     chan struct{} // closed when the process has exited
	mayExit   bool          // the test allows the process to exit on its own

	mu   sync.Mutex
	dead bool // the process was killed, and its remaining goroutines have no effect
	done bool // the process was asked to stop
	node *node.Node

	err error // the error with which it exited on its own
}

// Address is the member's address for clients.
func (m *Member) Address() string { return fmt.Sprintf("%s:9092", m.Host) }

func (m *Member) controllerAddress() string { return fmt.Sprintf("%s:%d", m.Host, controllerPort) }

// format creates the member's directories: the data directory and a separate one for the
// metadata.
func (m *Member) format() error {
	for i, dir := range []string{dataDir, metaDir} {
		if err := m.files.MkdirAll(dir, 0o755); err != nil {
			return err
		}
		if err := m.files.SyncDir("/"); err != nil {
			return err
		}
		id := m.directoryID(i)
		err := logdir.WriteMetaProperties(m.files, dir, logdir.MetaProperties{NodeID: m.ID, ClusterID: clusterID, DirectoryID: id})
		if err != nil {
			return err
		}
	}
	if m.c.dynamic && m.isController() {
		return m.formatVoters(m.c.controllers())
	}
	return nil
}

// formatVoters simulates `kafka-storage format --initial-controllers`.
func (m *Member) formatVoters(voters []*Member) error {
	var record wire.VotersRecord
	for _, v := range voters {
		record.Voters = append(record.Voters, wire.VotersRecordVoter{
			VoterId: v.ID, VoterDirectoryId: wire.UUID(v.directoryID(0)),
			Endpoints: []wire.VotersRecordEndpoint{{Name: "CONTROLLER", Host: v.Host, Port: 9093}},
		})
	}
	if err := m.files.MkdirAll(metadataLogDir, 0o755); err != nil {
		return err
	}
	snapshot := batch.BuildControl(batch.ControlKRaftVoters, record.Append(nil, 0), batch.NoTimestamp)
	return errors.Join(vfs.WriteFileAtomic(m.files, metadataLogDir+"/"+quorum.SnapshotID{}.String(), snapshot), m.files.SyncDir(dataDir))
}

// directoryID returns the ID with which format creates the member's ith directory.
func (m *Member) directoryID(i int) logdir.UUID {
	return logdir.UUID{15: byte(m.ID), 14: m.disks, 13: byte(i), 0: 1, 6: 0x40, 8: 0x80}
}

func (m *Member) isController() bool { return int(m.ID) <= len(m.c.controllers()) }

// bootID returns an ID that changes when the machine is rebooted.
func (m *Member) bootID(string) string { return fmt.Sprint("boot-", m.boots) }

// Start starts a new process on the member's files without waiting for it.
func (m *Member) Start() { m.start(false) }

func (m *Member) start(mayExit bool) {
	if m.proc != nil {
		panic("BUG: the member is already running")
	}
	p := &process{m: m, files: m.files, disk: newDisk(m.files),
		started: make(chan struct{}), ended: make(chan struct{}), mayExit: mayExit}
	p.disk.FS = vfstest.NewErrorFS(p.disk.FS, func(op vfstest.Op, name string) error {
		if inject := m.inject.Load(); inject != nil {
			return (*inject)(op, name)
		}
		return nil
	})
	p.settings, p.clusterID = m.settings(), m.ClusterID
	p.limit, p.formatted = m.DescriptorLimit, m.WasFormatted
	p.ctx, p.cancel = context.WithCancel(context.Background())
	m.proc = p
	m.generation.Add(1)
	m.c.Net.PowerOn(m.Host)
	m.c.running.Go(p.run)
}

// run runs the process. Like daemon.Run, it restarts the node after errors that require it.
func (p *process) run() {
	defer close(p.ended)
	begun := sync.OnceFunc(func() { close(p.started) })
	for {
		err := p.runOnce(begun)
		if !node.Restarts(err) {
			if err != nil && !p.stopRequested() {
				p.recordExit(err)
			}
			begun()
			return
		}
	}
}

// recordExit records the error of a process that exited on its own.
func (p *process) recordExit(err error) {
	p.mu.Lock()
	p.err = err
	p.mu.Unlock()
	p.m.c.logf("node %d exited: %v", p.m.ID, err)
	if !p.mayExit {
		p.m.c.failf("node %d exited unexpectedly: %v", p.m.ID, err)
	}
}

func (p *process) runOnce(begun func()) error {
	cfg, err := config.Load(config.Standalone(), p.settings)
	if err != nil {
		return err
	}
	n, err := node.Start(p.ctx, cfg, node.Options{
		Log: slog.New(p.m.c.log.of(p.m.ID, p.killed)), FS: p.disk, DescriptorLimit: p.limit,
		Listen: p.listen, Dial: p.dial, Machine: p.m.bootID, ClusterID: p.clusterID, Space: p.files.Space, WasFormatted: p.formatted,
	})
	if err != nil {
		return err // Start has already closed everything
	}
	p.mu.Lock()
	p.node = n
	p.mu.Unlock()
	begun()
	select {
	case <-p.ctx.Done():
	case err = <-n.Failed():
	}
	if closeErr := n.Close(); closeErr != nil && err == nil && !p.killed() {
		return closeErr
	}
	return err
}

func (p *process) killed() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.dead
}

func (p *process) stopRequested() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.dead || p.done
}

// end stops the process. For a killed process, it only releases its goroutines.
func (p *process) end(dead bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.dead = p.dead || dead
	if !p.done {
		p.done = true
		p.cancel()
	}
}

func (p *process) listen(address string) (net.Listener, error) {
	if p.killed() {
		return nil, net.ErrClosed
	}
	return p.m.c.Net.Listen(p.m.Host, address)
}

func (p *process) dial(address string, timeout time.Duration) (net.Conn, error) {
	if p.killed() {
		return nil, net.ErrClosed
	}
	nc, err := p.m.c.Net.Dial(p.m.Host, address, timeout)
	if err == nil && p.killed() {
		nc.Close()
		return nil, net.ErrClosed
	}
	return nc, err
}

// Running reports whether a process is running.
func (m *Member) Running() bool { return m.proc != nil }

// Node returns the member's node, or nil before it has started.
func (m *Member) Node() *node.Node {
	if m.proc == nil {
		return nil
	}
	m.proc.mu.Lock()
	defer m.proc.mu.Unlock()
	return m.proc.node
}

// Stop stops the process like SIGTERM and waits for it.
func (m *Member) Stop() {
	p := m.proc
	p.end(false)
	<-p.ended
	m.proc = nil
	m.generation.Add(1)
}

// Kill ends the process like kill -9. All writes survive, even those that were not synced.
func (m *Member) Kill() {
	p := m.proc
	p.end(true)
	m.c.Net.Kill(m.Host)
	p.disk.die()
	m.releaseKilled()
}

// LosePower switches the machine off. Part of the unsynced data is lost, and other machines
// are not notified.
func (m *Member) LosePower() {
	p := m.proc
	p.end(true)
	m.c.Net.PowerOff(m.Host)
	p.disk.die()
	m.files = losePower(m.files, m.c.rng)
	m.boots++
	m.releaseKilled()
}

// releaseKilled lets the remaining goroutines of a dead process fail and exit.
func (m *Member) releaseKilled() {
	m.unstall()
	m.proc = nil
	m.generation.Add(1)
}

// Pause suspends the member as far as possible; see the package documentation.
func (m *Member) Pause() {
	m.c.Net.Pause(m.Host)
	m.HangDisk()
}

// HangDisk blocks every fsync until Resume.
func (m *Member) HangDisk() {
	if m.proc != nil {
		m.resume = m.proc.disk.stall()
	}
}

// Resume ends Pause and HangDisk.
func (m *Member) Resume() {
	m.c.Net.Resume(m.Host)
	m.unstall()
}

func (m *Member) unstall() {
	if m.resume != nil {
		m.resume()
		m.resume = nil
	}
}

// SlowDisk sets the duration of each sync.
func (m *Member) SlowDisk(wait time.Duration) {
	if m.proc != nil {
		m.proc.disk.setSlow(wait)
	}
}

// image returns the member's metadata image, or nil if no node is running.
func (m *Member) image() *metadata.Image {
	if n := m.Node(); n != nil {
		return n.Image()
	}
	return nil
}
