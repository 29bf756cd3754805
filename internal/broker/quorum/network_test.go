package quorum

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/wire"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

var errUnreachable = errors.New("unreachable")

// network connects a test's controllers. It delays messages and, if configured, loses, repeats
// and reorders them. It uses simulated time.
type network struct {
	mu    sync.Mutex
	rand  *rand.Rand
	nodes map[uint64]*node
	cut   map[[2]uint64]bool // from, to
	loss  float64
	extra float64       // probability of a repeated message
	delay time.Duration // maximum delay; the minimum is a tenth of it
	// spy is called with every message that is delivered.
	spy func(m *raftpb.Message)
	// drop selects messages that are lost.
	drop func(m *raftpb.Message) bool
}

func newNetwork(seed uint64) *network {
	return &network{rand: rand.New(rand.NewPCG(seed, 1)), nodes: map[uint64]*node{}, cut: map[[2]uint64]bool{}, delay: time.Millisecond}
}

// link is a controller's connection to the network.
type link struct {
	net  *network
	self uint64
	dir  wire.UUID
	dead atomic.Bool // set after a crash; suppresses all messages
}

// Send implements Transport.
func (l *link) Send(msgs []*raftpb.Message) {
	if l.dead.Load() {
		return
	}
	for _, m := range msgs {
		// As with a real transport, the receiver gets a copy.
		m = proto.Clone(m).(*raftpb.Message)
		for range l.net.copies(m) {
			time.AfterFunc(l.net.latency(), func() { l.net.deliver(l.dir, m) })
		}
	}
}

// FetchSnapshot implements Transport.
func (l *link) FetchSnapshot(from uint64, id SnapshotID, position int64, maxBytes int) ([]byte, int64, error) {
	time.Sleep(l.net.latency())
	l.net.mu.Lock()
	n := l.net.nodes[from]
	down := l.dead.Load() || l.net.cut[[2]uint64{l.self, from}] || l.net.cut[[2]uint64{from, l.self}]
	l.net.mu.Unlock()
	if n == nil || down {
		return nil, 0, errUnreachable
	}
	// The parts are small, so that a snapshot needs several.
	return n.q.ReadSnapshot(id, position, min(maxBytes, 1000))
}

// Query implements Peers.
func (l *link) Query(to uint64, query Query) (PeerState, error) {
	time.Sleep(l.net.latency())
	l.net.mu.Lock()
	self, n := l.net.nodes[l.self], l.net.nodes[to]
	down := l.dead.Load() || l.net.cut[[2]uint64{l.self, to}] || l.net.cut[[2]uint64{to, l.self}]
	l.net.mu.Unlock()
	if self == nil || n == nil || down {
		return PeerState{}, errUnreachable
	}
	state, err := n.q.HandleQuery(&wire.RaftMessagesRequest{NodeId: self.opts.NodeID, DirectoryId: l.dir, Context: query.encode()})
	if err != nil {
		return PeerState{}, err
	}
	return decodePeerState(state)
}

// CloseQueries implements Peers.
func (l *link) CloseQueries() {}

func (w *network) latency() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.delay/10 + time.Duration(w.rand.Int64N(int64(w.delay)))
}

func (w *network) copies(m *raftpb.Message) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch p := w.rand.Float64(); {
	case w.cut[[2]uint64{m.GetFrom(), m.GetTo()}], p < w.loss, w.drop != nil && w.drop(m):
		return 0
	case p < w.loss+w.extra:
		return 2
	}
	return 1
}

func (w *network) deliver(from wire.UUID, m *raftpb.Message) {
	w.mu.Lock()
	sender, n, spy := w.nodes[m.GetFrom()], w.nodes[m.GetTo()], w.spy
	w.mu.Unlock()
	if spy != nil {
		spy(m)
	}
	if n == nil {
		return
	}
	encoded, _ := proto.Marshal(m)
	req := &wire.RaftMessagesRequest{DirectoryId: from, Messages: [][]byte{encoded}}
	if sender != nil && sender.opts.DirectoryID == from {
		req.Context = sender.q.Envelope(m.GetTo()).encode()
	}
	if err := n.q.Receive(req); err != nil && sender != nil && !errors.Is(err, ErrStarting) { // rejected messages are lost
		sender.q.RequestSurvey()
	}
}

// isolate disconnects a controller in both directions, or reconnects it.
func (w *network) isolate(id uint64, others []uint64, cut bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, other := range others {
		if other != id {
			w.cut[[2]uint64{id, other}] = cut
			w.cut[[2]uint64{other, id}] = cut
		}
	}
}

// running returns a controller, or nil if it is stopped. Unlike cluster.nodes, it is safe for concurrent use.
func (w *network) running(id uint64) *node {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.nodes[id]
}

func (w *network) put(id uint64, n *node) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if n == nil {
		delete(w.nodes, id)
	} else {
		w.nodes[id] = n
	}
}

// cluster is a quorum of several controllers, each with its own file system.
type cluster struct {
	t     testing.TB
	net   *network
	ids   []uint64
	disks map[uint64]*vfstest.Mem
	nodes map[uint64]*node // running controllers only
	// tune changes the options of every controller that is started.
	tune func(o *Options)
	// dirs are the directory IDs of controllers whose disk was replaced.
	dirs map[uint64]wire.UUID
}

func newCluster(t testing.TB, size int, seed uint64) *cluster {
	c := &cluster{t: t, net: newNetwork(seed), disks: map[uint64]*vfstest.Mem{}, nodes: map[uint64]*node{},
		dirs: map[uint64]wire.UUID{}}
	for i := 1; i <= size; i++ {
		id := InitialRaftID(int32(i))
		c.ids = append(c.ids, id)
		c.disks[id] = vfstest.NewMem()
	}
	return c
}

// startCluster starts all controllers and waits for the first leader.
func startCluster(t testing.TB, size int, seed uint64) *cluster {
	c := newCluster(t, size, seed)
	for _, id := range c.ids {
		c.start(id)
	}
	c.leader()
	return c
}

func (c *cluster) options(id uint64) Options {
	nodeID := int32(id - 1)
	voters := testMembers(len(c.disks))
	for i := range voters {
		voters[i].DirectoryID = wire.ZeroUUID // unknown until first contact
	}
	o := Options{FS: c.disks[id], Dir: metadataDir, NodeID: nodeID, DirectoryID: testDir(byte(nodeID)),
		Voters: voters, Logger: quiet(c.t).With("node", nodeID)}
	if dir, ok := c.dirs[id]; ok {
		o.DirectoryID = dir
	}
	l := &link{net: c.net, self: id, dir: o.DirectoryID}
	o.Transport, o.Peers = l, l
	if c.tune != nil {
		c.tune(&o)
	}
	return o
}

// start starts a controller on its existing file system.
func (c *cluster) start(id uint64) *node {
	c.t.Helper()
	n := mustOpen(c.t, c.options(id))
	c.nodes[id] = n
	c.net.put(id, n)
	return n
}

// stop stops a controller cleanly.
func (c *cluster) stop(id uint64) {
	c.t.Helper()
	n := c.nodes[id]
	delete(c.nodes, id)
	if err := n.q.Close(); err != nil {
		c.t.Error(err)
	}
	c.net.put(id, nil)
}

// crash kills a controller. Any remaining goroutines of the old instance can use only the old file system and cannot
// send messages.
func (c *cluster) crash(id uint64, o vfstest.CrashOptions) {
	n := c.nodes[id]
	c.net.put(id, nil)
	c.disks[id] = c.disks[id].CrashClone(o)
	delete(c.nodes, id)
	n.opts.Transport.(*link).dead.Store(true)
	n.q.Close()
}

// leader waits until exactly one controller leads in the latest epoch, and returns it.
func (c *cluster) leader() (*node, int32) {
	c.t.Helper()
	for range 2000 {
		var best *node
		var bestEpoch int32
		for _, n := range c.nodes {
			if epoch, _ := n.role.leads(); epoch > bestEpoch {
				best, bestEpoch = n, epoch
			}
		}
		if best != nil && bestEpoch >= c.newestEpoch() {
			return best, bestEpoch
		}
		time.Sleep(10 * time.Millisecond)
	}
	c.t.Fatal("no leader within 20 s")
	return nil, 0
}

func (c *cluster) newestEpoch() (epoch int32) {
	for _, n := range c.nodes {
		epoch = max(epoch, n.q.Status().LeaderEpoch)
	}
	return epoch
}

// id returns the raft ID of a running controller.
func (n *node) id() uint64 { return InitialRaftID(n.opts.NodeID) }

// followers returns all running controllers except the given one.
func (c *cluster) followers(of *node) []*node {
	var out []*node
	for _, id := range c.ids {
		if n := c.nodes[id]; n != nil && n != of {
			out = append(out, n)
		}
	}
	return out
}

// converge waits until every running controller has applied everything, and checks that their
// logs are identical.
func (c *cluster) converge() {
	c.t.Helper()
	leader, _ := c.leader()
	for range 2000 {
		same := true
		want := leader.q.Status().LogEndOffset
		for _, n := range c.nodes {
			st := n.q.Status()
			same = same && st.HighWatermark == want && st.LogEndOffset == want
		}
		if same {
			c.compareLogs()
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	c.t.Fatalf("not the same within 20 s:\n%s", strings.Join(c.states(), "\n"))
}

func (c *cluster) states() (out []string) {
	for _, n := range c.nodes {
		st := n.q.Status()
		out = append(out, fmt.Sprintf("controller %d: leader %d, epoch %d, committed %d of %d, failed: %v",
			n.opts.NodeID, st.LeaderID, st.LeaderEpoch, st.HighWatermark, st.LogEndOffset, n.failure()))
	}
	return out
}

// compareLogs checks that logs are identical where they overlap.
func (c *cluster) compareLogs() {
	c.t.Helper()
	known := map[int64]string{} // by base offset
	for _, n := range c.nodes {
		for base, raw := range n.batches() {
			if other, ok := known[base]; ok && other != raw {
				c.t.Fatalf("offset %d holds %x here and %x there", base, raw, other)
			}
			known[base] = raw
		}
	}
}

// batches returns all committed batches by their base offset.
func (n *node) batches() map[int64]string {
	n.t.Helper()
	n.q.mu.Lock()
	table, high := n.q.table, n.q.highWatermark
	refs, from := append([]entryRef(nil), table.refs...), table.anchor.endOffset
	n.q.mu.Unlock()
	out := map[int64]string{}
	for i, r := range refs {
		end := high
		if i+1 < len(refs) {
			end = refs[i+1].base
		}
		if r.base < from || r.base >= high || end > high {
			continue
		}
		raw, err := n.q.disk.readBatches(r.base, int(r.size), end)
		if err != nil {
			n.t.Fatalf("offset %d: %v", r.base, err)
		}
		out[r.base] = string(raw)
	}
	return out
}
