package quorum

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"go.etcd.io/raft/v3/raftpb"
)

// The tests in this file are named after the bugs, in Kafka and other systems, that they guard against.

// In KAFKA-12460, a follower could truncate committed entries. They must be preserved regardless of what a newer leader
// sends.
func TestKAFKA12460CommittedEntriesAreNotTruncated(t *testing.T) {
	withThreeVoters(t, func(t *testing.T, c *cluster) {
		leader, epoch := c.leader()
		want := leader.fill(epoch, 0, 5)
		c.converge()
		victim := c.followers(leader)[0]
		before := victim.batches()
		c.net.isolate(victim.id(), c.ids, true)
		from := leader.opts.Transport.(*link).dir
		victim.q.mu.Lock()
		committed, newer := victim.q.applied, victim.q.hard.Term+1
		victim.q.mu.Unlock()
		if committed < 5 {
			t.Fatalf("%d entries are committed", committed)
		}
		for index := range committed {
			term, ok := uint64(0), true
			victim.q.mu.Lock()
			if index > 0 {
				term, ok = victim.q.table.term(index)
			}
			victim.q.mu.Unlock()
			if !ok {
				t.Fatalf("entry %d is missing", index)
			}
			victim.q.Step(from, &raftpb.Message{Type: raftpb.MsgApp.Enum(), From: new(leader.id()), To: new(victim.id()),
				Term: new(newer), LogTerm: new(term), Index: new(index), Commit: new(index),
				Entries: []*raftpb.Entry{{Type: raftpb.EntryNormal.Enum(), Term: new(newer), Index: new(index + 1)}}})
			time.Sleep(100 * time.Millisecond)
		}
		expect(t, victim.values(), want)
		for base, raw := range before {
			if victim.batches()[base] != raw {
				t.Errorf("the committed record at offset %d has changed", base)
			}
		}
		c.net.isolate(victim.id(), c.ids, false)
		c.converge()
	})
}

// A voter that is unaware of its removal must neither count toward a majority nor disrupt the remaining voters.
func TestRaft477RemovedVoterHasNoVote(t *testing.T) {
	withThreeVoters(t, func(t *testing.T, c *cluster) {
		leader, epoch := c.leader()
		want := leader.fill(epoch, 0, 2)
		c.converge()
		removed := c.followers(leader)[0]
		c.net.isolate(removed.id(), c.ids, true)
		if err := runChange(func(done func(error)) { leader.q.Remove(removed.id(), done) }); err != nil {
			t.Fatal(err)
		}
		want = append(want, leader.fill(epoch, 2, 1)...)
		c.net.isolate(removed.id(), c.ids, false)
		time.Sleep(10 * time.Second)
		if e, _ := leader.role.leads(); e != epoch {
			t.Errorf("the leader of epoch %d now leads %d", epoch, e)
		}
		id := leader.id()
		c.crash(id, vfstest.CrashOptions{})
		time.Sleep(10 * time.Second)
		for _, n := range c.nodes {
			if e, _ := n.role.leads(); e != 0 {
				t.Errorf("controller %d leads with the vote of a removed voter", n.opts.NodeID)
			}
		}
		c.start(id)
		delete(c.nodes, removed.id())
		next, _ := c.leader()
		time.Sleep(time.Second)
		expect(t, next.values(), want)
	})
}

// A learner must count neither toward the leader's lease nor toward commits.
func TestRaft308LearnerIsNoMajority(t *testing.T) {
	withThreeVoters(t, func(t *testing.T, c *cluster) {
		leader, epoch := c.leader()
		leader.write(epoch, "a")
		n, m := c.newcomer(9)
		if err := runChange(func(done func(error)) { leader.q.AddLearner(m, done) }); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		expect(t, n.values(), []string{"a"})
		for _, f := range c.followers(leader) {
			c.net.isolate(f.id(), c.ids, true)
			c.net.isolate(f.id(), []uint64{m.RaftID}, true)
		}
		end, err := leader.q.Append(epoch, records("b"))
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		if e, _ := leader.role.leads(); e != 0 || leader.q.Committed(epoch) >= end {
			t.Errorf("with only a learner it leads epoch %d, and %d is committed", e, leader.q.Committed(epoch))
		}
		expect(t, n.values(), []string{"a"})
	})
}

// NATS lost acknowledged and synced records when members were replaced while others were partitioned or killed. This
// test repeats that scenario.
func TestNATS7545ChangesUnderFaults(t *testing.T) {
	for seed := range uint64(4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cryptotest.SetGlobalRandom(t, seed)
				x := &exchange{cluster: startCluster(t, 3, seed), rand: rand.New(rand.NewPCG(seed, 9))}
				for i := range 5 {
					x.round(byte(20 + i))
				}
				x.finish()
				if x.changed < 2 {
					t.Errorf("only %d changes were made", x.changed)
				}
			})
		})
	}
}

// exchange replaces controllers while faults are injected.
type exchange struct {
	*cluster
	rand    *rand.Rand
	acked   []string
	written int
	changed int
}

// round adds a new controller and removes a voter. Meanwhile it disconnects one of the
// original voters and kills another.
func (x *exchange) round(nodeID byte) {
	n, m := x.newcomer(nodeID)
	x.ids = append(x.ids, m.RaftID)
	x.nodes[m.RaftID] = n
	leader, _ := x.leader()
	leader.q.AddLearner(m, func(error) {})
	x.fault()
	for i := 0; i < 20 && !x.votes(m.RaftID); i++ {
		x.write()
		leader, _ = x.leader()
		leader.q.Promote(m.RaftID, func(error) {})
		time.Sleep(300 * time.Millisecond)
	}
	x.fault()
	x.write()
	if !x.votes(m.RaftID) {
		return // the controller remains a learner, so the next addition is rejected
	}
	x.changed++
	leader, _ = x.leader()
	gone := x.ids[0]
	if x.nodes[gone] != nil && runChange(func(done func(error)) { leader.q.Remove(gone, done) }) == nil {
		x.changed++
		time.Sleep(time.Second) // a leader that has removed itself resigns
		x.stop(gone)
		x.ids = x.ids[1:]
	}
}

// votes reports whether the leader's configuration has a voter with this raft ID.
func (x *exchange) votes(raftID uint64) bool {
	leader, _ := x.leader()
	m := members(leader.q.Members()).find(raftID)
	return m != nil && !m.Learner
}

// fault disconnects one controller and crashes another, discarding its unsynced data. It restores both after a delay.
func (x *exchange) fault() {
	pause := func() { time.Sleep(time.Duration(x.rand.IntN(1500)) * time.Millisecond) }
	x.net.isolate(x.ids[x.rand.IntN(len(x.ids))], x.ids, true)
	x.write()
	pause()
	id := x.ids[x.rand.IntN(len(x.ids))]
	if x.disks[id] != nil {
		x.crash(id, vfstest.CrashOptions{})
		pause()
		x.start(id)
	}
	for _, id := range x.ids {
		x.net.isolate(id, x.ids, false)
	}
	pause()
}

// write appends through every node that considers itself the leader. Records that commit within a short wait count as
// acknowledged.
func (x *exchange) write() {
	for _, id := range slices.Clone(x.ids) {
		n := x.nodes[id]
		if n == nil {
			continue
		}
		epoch, _ := n.role.leads()
		value := fmt.Sprint(x.written)
		x.written++
		end, err := n.q.Append(epoch, records(value))
		if err != nil {
			continue
		}
		time.Sleep(50 * time.Millisecond)
		if n.q.Committed(epoch) >= end {
			x.acked = append(x.acked, value)
		}
	}
}

func (x *exchange) finish() {
	time.Sleep(5 * time.Second)
	x.write()
	leader, _ := x.leader()
	x.converge()
	got := leader.values()
	for _, v := range x.acked {
		if !slices.Contains(got, v) {
			x.t.Errorf("%q was acknowledged and lost", v)
		}
	}
	if len(x.acked) < 10 {
		x.t.Errorf("only %d of %d values were acknowledged", len(x.acked), x.written)
	}
}
