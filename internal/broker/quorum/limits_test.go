package quorum

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// The number of uncommitted records is limited, and appends beyond the limit fail immediately.
func TestUncommittedRecordsAreBounded(t *testing.T) {
	withThreeVoters(t, func(t *testing.T, c *cluster) {
		leader, epoch := c.leader()
		leader.write(epoch, "a")
		c.net.isolate(leader.id(), c.ids, true)
		big := strings.Repeat("x", maxEntryBytes-1000)
		for i := 0; ; i++ {
			_, err := leader.q.Append(epoch, records(big))
			if errors.Is(err, shard.ErrOverloaded) {
				break
			}
			if err != nil || i > 10 {
				t.Fatalf("append %d: %v", i, err)
			}
		}
	})
}

// stallInjector is a file system that can block certain operations.
type stallInjector struct {
	only string // block only files with this suffix
	ops  []vfstest.Op

	mu   sync.Mutex
	held chan struct{}
}

func (s *stallInjector) inject(op vfstest.Op, name string) error {
	s.mu.Lock()
	held := s.held
	s.mu.Unlock()
	if held != nil && strings.HasSuffix(name, s.only) && (slices.Contains(s.ops, op) || (s.ops == nil && op == vfstest.OpSync)) {
		<-held
	}
	return nil
}

func (s *stallInjector) hold(on bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if on {
		s.held = make(chan struct{})
	} else {
		close(s.held)
		s.held = nil
	}
}

// stallable starts controllers whose disks can be blocked.
func stallable(t *testing.T, size int, ops ...vfstest.Op) (*cluster, map[uint64]*stallInjector) {
	cryptotest.SetGlobalRandom(t, 7)
	c := newCluster(t, size, 7)
	stalls := map[uint64]*stallInjector{}
	c.tune = func(o *Options) {
		id := InitialRaftID(o.NodeID)
		stalls[id] = &stallInjector{ops: ops}
		o.FS = vfstest.NewErrorFS(c.disks[id], stalls[id].inject)
	}
	for _, id := range c.ids {
		c.start(id)
	}
	return c, stalls
}

// hangs lists the types of operations that can hang.
var hangs = map[string][]vfstest.Op{
	"fsync": {vfstest.OpSync},
	"write": {vfstest.OpWrite},
	"all": {vfstest.OpOpen, vfstest.OpRead, vfstest.OpWrite, vfstest.OpSync, vfstest.OpRename, vfstest.OpSyncDir,
		vfstest.OpStat, vfstest.OpSize},
}

// A follower with a hung disk does not delay commits. A leader with a hung disk resigns within five seconds; the others
// commit its pending write, and it continues as a follower once its disk recovers.
func TestStalledDisk(t *testing.T) {
	for name, ops := range hangs {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, stalls := stallable(t, 3, ops...)
				leader, epoch := c.leader()
				leader.write(epoch, "a")
				c.converge()

				slow := c.followers(leader)[0]
				stalls[slow.id()].hold(true)
				leader.write(epoch, "b")
				time.Sleep(10 * time.Second)
				leader.write(epoch, "c")
				stalls[slow.id()].hold(false)
				c.converge()
				if still, _ := leader.role.leads(); still != epoch {
					t.Errorf("leads epoch %d after a follower's disk hung in epoch %d", still, epoch)
				}

				stalls[leader.id()].hold(true)
				began := time.Now()
				end, err := leader.q.Append(epoch, records("d"))
				if err != nil {
					t.Fatal(err)
				}
				for still := epoch; still != 0; still, _ = leader.role.leads() {
					time.Sleep(10 * time.Millisecond)
				}
				if leader.q.Committed(epoch) >= end {
					t.Error("a record that is not on the leader's disk is readable there")
				}
				next, newer := c.leader()
				next.write(newer, "e")
				if next == leader {
					t.Error("the stalled leader still leads")
				}
				if took := time.Since(began); took < stallLimit || took > 5*time.Second {
					t.Errorf("the next change came after %v, want %v to 5s", took, stallLimit)
				}
				time.Sleep(10 * time.Second)
				if now, _ := next.role.leads(); now != newer {
					t.Errorf("leads epoch %d after epoch %d, although only another node's disk is hung", now, newer)
				}
				if id, _ := leader.q.Leader(); id != next.opts.NodeID {
					t.Errorf("with a disk that hangs, %d is taken for the leader", id)
				}
				stalls[leader.id()].hold(false)
				c.converge()
				expect(t, leader.values(), []string{"a", "b", "c", "d", "e"})
			})
		})
	}
}

// Learners and vacant members cannot be elected, so a sole voter must still lead when its disk recovers.
func TestSoleVoterKeepsLeadingAfterStalledDisk(t *testing.T) {
	for name, vacant := range map[string]bool{"learner": false, "vacant": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, stalls := stallable(t, 1)
				id := c.ids[0]
				if vacant {
					c.stop(id)
					old, err := Inspect(c.disks[id], metadataDir)
					if err != nil {
						t.Fatal(err)
					}
					recovery := Recovery{Old: old, Self: testMembers(1)[0], Vacant: testMembers(2)[1:], Records: adder()}
					if _, err := Recover(c.disks[id], metadataDir, recovery); err != nil {
						t.Fatal(err)
					}
					c.start(id)
				}
				leader, epoch := c.leader()
				leader.write(epoch, "a")
				if !vacant {
					c.tune = nil // it would replace the leader's entry in stalls
					_, learner := c.newcomer(9)
					if err := runChange(func(done func(error)) { leader.q.AddLearner(learner, done) }); err != nil {
						t.Fatal(err)
					}
				}

				stalls[id].hold(true)
				_, err := leader.q.Append(epoch, records("b"))
				time.Sleep(2 * maxStallLimit)
				stalls[id].hold(false)
				if err != nil {
					t.Fatal(err)
				}

				time.Sleep(time.Minute)
				if still, _ := leader.role.leads(); still != epoch {
					t.Fatalf("leads epoch %d after its disk hung in epoch %d", still, epoch)
				}
				leader.write(epoch, "c")
				expect(t, leader.values(), []string{"a", "b", "c"})
			})
		})
	}
}

// The quorum keeps a leader even if all disks are slow.
func TestSlowDisksOnAllVoters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cryptotest.SetGlobalRandom(t, 7)
		c := newCluster(t, 3, 7)
		var slow atomic.Bool
		c.tune = func(o *Options) {
			o.FS = vfstest.NewErrorFS(c.disks[InitialRaftID(o.NodeID)], func(op vfstest.Op, _ string) error {
				if slow.Load() && op == vfstest.OpSync {
					time.Sleep(2500 * time.Millisecond)
				}
				return nil
			})
		}
		for _, id := range c.ids {
			c.start(id)
		}
		c.leader()
		slow.Store(true)
		changes, last := 0, int32(0)
		for i := range 100 {
			leader, epoch := c.leader()
			if epoch != last && i > 50 {
				changes++
			}
			last = epoch
			if end, err := leader.q.Append(epoch, records("x")); err == nil {
				for deadline := time.Now().Add(20 * time.Second); leader.q.Committed(epoch) < end && time.Now().Before(deadline); {
					time.Sleep(100 * time.Millisecond)
				}
			}
		}
		if changes > 1 {
			t.Errorf("%d changes of the leader while no disk was any faster", changes)
		}
		slow.Store(false)
		c.converge()
	})
}

// A controller that cannot persist its own vote is not elected, regardless of how many other votes it receives.
func TestNoLeaderWithoutItsOwnVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, stalls := stallable(t, 5)
		leader, epoch := c.leader()
		leader.write(epoch, "a")
		c.converge()
		hung := c.followers(leader)[0]
		stalls[hung.id()].hold(true)
		c.net.isolate(leader.id(), c.ids, true)
		for _, n := range c.followers(leader) {
			_ = n.q.drive(n.q.rn.ForgetLeader) // allows the other voters to grant votes
		}
		if err := hung.q.drive(hung.q.rn.Campaign); err != nil {
			t.Fatal(err)
		}
		for range 500 {
			time.Sleep(10 * time.Millisecond)
			if st := hung.q.Status(); st.State == "leader" {
				t.Errorf("leads epoch %d with an unresponsive disk", st.LeaderEpoch)
				break
			}
		}
		next, newer := c.leader()
		next.write(newer, "b")
		c.net.isolate(leader.id(), c.ids, false)
		stalls[hung.id()].hold(false)
		c.converge()
	})
}

// Uncached entries are read with the mutex held. If such a read hangs, the node must still detect the stall, and its
// followers must still receive new entries.
func TestStalledRead(t *testing.T) {
	c, stalls := stallable(t, 3, vfstest.OpRead)
	defer func() {
		for _, n := range c.nodes {
			n.q.Close()
		}
	}()
	leader, epoch := c.leader()
	leader.write(epoch, "a")
	c.converge()
	timeout := c.followers(leader)[0].id()
	c.stop(timeout)
	big := strings.Repeat("x", cacheBytes/2)
	for range 5 {
		leader.write(epoch, big)
	}
	stalls[leader.id()].hold(true)
	began := time.Now()
	c.start(timeout) // requests entries that are not cached
	for still := epoch; still == epoch; still, _ = leader.role.leads() {
		if time.Since(began) > 20*time.Second {
			t.Fatal("still leads although its log is unreadable")
		}
		time.Sleep(10 * time.Millisecond)
	}
	next, newer := c.leader()
	next.write(newer, "b")
	stalls[leader.id()].hold(false)
	c.converge()
}

// FuzzStep sends arbitrary raft messages to a follower, which may reject them but must not panic or stop.
func FuzzStep(f *testing.F) {
	add := func(m *raftpb.Message) {
		b, err := proto.Marshal(m)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
	}
	base := func(typ raftpb.MessageType) *raftpb.Message {
		return &raftpb.Message{Type: typ.Enum(), From: new(uint64(3)), To: new(uint64(2)), Term: new(uint64(5)),
			Index: new(uint64(1)), LogTerm: new(uint64(1)), Commit: new(uint64(1))}
	}
	for typ := range raftpb.MessageType_name {
		add(base(raftpb.MessageType(typ)))
	}
	app := base(raftpb.MsgApp)
	app.Entries = []*raftpb.Entry{
		entryOf(2, 5, raftpb.EntryNormal, dataBatch("x")), entryOf(3, 5, raftpb.EntryNormal, nil),
		entryOf(4, 5, raftpb.EntryConfChangeV2, encodeChange(f, raftpb.ConfChangeUpdateNode, 3, testMembers(3))),
	}
	add(app)
	first := base(raftpb.MsgApp)
	first.Index, first.LogTerm, first.Commit = nil, nil, new(uint64(2))
	first.Entries = []*raftpb.Entry{
		entryOf(1, 5, raftpb.EntryNormal, dataBatch("x")), entryOf(2, 5, raftpb.EntryNormal, nil),
	}
	add(first)
	snap := base(raftpb.MsgSnap)
	snap.Snapshot = raftSnapshot(&snapshotHeader{ID: SnapshotID{EndOffset: 10, Epoch: 4}, Index: 9, Members: testMembers(3)}, testMembers(3))
	add(snap)
	f.Fuzz(func(t *testing.T, b []byte) {
		m := &raftpb.Message{}
		if proto.Unmarshal(b, m) != nil {
			return
		}
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, 3, 1)
			n := c.start(2)
			n.q.Step(testDir(2), m)
			synctest.Wait()
			n.q.Step(testDir(2), m)
			synctest.Wait()
			if err := n.failure(); err != nil && !errors.Is(err, ErrLostEntries) {
				t.Fatal(err)
			}
		})
	})
}
