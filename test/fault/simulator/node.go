package simulator

import (
	"fmt"
	"math/rand/v2"
	"time"

	"go.etcd.io/raft/v3"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// dataDir is the data directory in each node's file system.
const dataDir = "/data"

const clusterID = "simulatedAAAAAAAAAAAAA"

// node is a simulated machine. It holds the state that survives a process restart.
type node struct {
	w            *simulation
	id           int32
	mem          *vfstest.Mem
	storage      *raft.MemoryStorage
	rng          *rand.Rand
	boots        int           // number of boots of the machine
	incarnations int           // number of processes started
	proc         *process      // nil if none is running
	skew         time.Duration // offset of the wall clock
	slow         time.Duration // maximum duration of a sync
	lostData     bool          // lost data and has not rejoined all its ISRs yet
	full         bool          // the disk has reached its reserve
	holdOff      bool          // a fault prevents it from being started
}

func (w *simulation) node(id int32) *node { return w.nodes[id-1] }

func (w *simulation) addNode(id int32, of int) {
	n := &node{w: w, id: id, storage: newStorage(of), rng: w.rng(fmt.Sprint("node ", id))}
	n.wipe()
	w.nodes = append(w.nodes, n)
}

// wipe replaces the node's data directory with an empty one.
func (n *node) wipe() {
	n.mem = vfstest.NewMem()
	n.boots++
	id := logdir.UUID{15: byte(n.id), 14: byte(n.boots), 0: 1, 6: 0x40, 8: 0x80}
	err := n.mem.MkdirAll(dataDir, 0o755)
	if err == nil {
		err = n.mem.SyncDir("/")
	}
	if err == nil {
		err = logdir.WriteMetaProperties(n.mem, dataDir, logdir.MetaProperties{NodeID: n.id, ClusterID: n.w.clusterID, DirectoryID: id})
	}
	must(err)
}

// must panics if err is not nil. It is for errors that cannot occur in the simulation.
func must(err error) {
	if err != nil {
		panic("BUG: " + err.Error())
	}
}

// bootID returns an ID that changes when the machine reboots.
func (n *node) bootID(string) string { return fmt.Sprint("boot-", n.boots) }

// kill kills the process. All its writes survive, synced or not.
func (n *node) kill(reason string) {
	if n.proc == nil {
		return
	}
	n.w.note("node %d is killed: %s", n.id, reason)
	n.w.seen.dump(n.proc, fmt.Sprintf("when killed at %v", n.w.now()), false)
	p := n.proc
	p.die()
	p.files.unlock()
	p.disconnectPeers()
	n.proc = nil
}

// losePower switches the machine off.
func (n *node) losePower(reason string) {
	n.w.note("node %d loses power: %s", n.id, reason)
	if p := n.proc; p != nil {
		n.w.seen.dump(p, fmt.Sprintf("before losing power at %v", n.w.now()), false)
		p.die()
		n.proc = nil
	}
	n.mem = losePower(n.mem, n.rng)
	n.boots++
	n.lostData = true
}

// startIn starts a process after the delay d, unless one is running by then.
func (n *node) startIn(d time.Duration) {
	n.w.after(d, nil, "start", func() {
		if n.proc == nil && !n.holdOff {
			n.start()
		}
	})
}

// die marks a process as dead, which drops all its future events.
func (p *process) die() {
	if !p.dead {
		p.dead = true
		p.w.after(0, nil, "dead", func() { p.cleanUpAfterDeath() })
	}
}

// cleanUpAfterDeath releases the resources of a process that died on its own, and schedules a restart.
func (p *process) cleanUpAfterDeath() {
	n := p.node
	if n.proc != p {
		return // a fault killed the process and handles the restart
	}
	n.proc = nil
	p.files.unlock()
	p.disconnectPeers()
	if p.failedIO && !p.files.failedSync { // after a failed sync, only the process restarts
		n.losePower("disk error")
	}
	n.startIn(time.Duration(10+n.rng.IntN(500)) * time.Millisecond)
}
