package quorum

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"sync/atomic"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/wire"
	"go.etcd.io/raft/v3/raftpb"
)

// staticQuorum runs a test with a static quorum of n voters that has committed "a".
func staticQuorum(t *testing.T, n int, fn func(c *cluster)) {
	synctest.Test(t, func(t *testing.T) {
		cryptotest.SetGlobalRandom(t, 7)
		c := newCluster(t, n, 7)
		c.tune = func(o *Options) { o.Static = true }
		c.startAll(c.ids...)
		c.commit("a")
		fn(c)
	})
}

func (c *cluster) startAll(ids ...uint64) {
	for _, id := range ids {
		c.start(id)
	}
}

func (c *cluster) stopAll(ids ...uint64) {
	for _, id := range ids {
		c.stop(id)
	}
}

// commit writes values and waits until every running controller has stored them and learned that they are fully
// replicated.
func (c *cluster) commit(values ...string) {
	c.t.Helper()
	leader, epoch := c.leader()
	leader.write(epoch, values...)
	c.converge()
	time.Sleep(2 * replicatedInterval)
}

// wipe gives a stopped controller an empty disk with a new directory ID.
func (c *cluster) wipe(id uint64) {
	c.disks[id], c.dirs[id] = vfstest.NewMem(), wire.UUID{0: 0x77, 1: byte(id), 2: c.dirs[id][2] + 1}
}

// mustHaveRejoined checks that all controllers are voters with their current directories and contain the given values.
func (c *cluster) mustHaveRejoined(values ...string) {
	c.t.Helper()
	time.Sleep(10 * time.Second)
	c.converge()
	for id, n := range c.nodes {
		expect(c.t, n.values(), values)
		if n.failure() != nil || n.q.Rejoining() {
			c.t.Errorf("controller %d: failure %v, rejoining %t", n.opts.NodeID, n.failure(), n.q.Rejoining())
		}
		for _, other := range c.nodes {
			m := members(other.q.Members()).find(id)
			who := fmt.Sprintf("controller %d knows controller %d", other.opts.NodeID, n.opts.NodeID)
			if m.Learner {
				c.t.Errorf("%s as a learner", who)
			}
			if m.DirectoryID != n.opts.DirectoryID {
				c.t.Errorf("%s with the directory %v, want %v", who, m.DirectoryID, n.opts.DirectoryID)
			}
			if bound, ok := other.q.hard.Bindings[id]; ok && bound != m.DirectoryID {
				c.t.Errorf("%s as bound to %v, want %v", who, bound, m.DirectoryID)
			}
		}
	}
}

func (c *cluster) mustHaveNoLeader() {
	c.t.Helper()
	time.Sleep(time.Minute)
	for _, n := range c.nodes {
		if epoch, _ := n.role.leads(); epoch != 0 {
			c.t.Fatalf("controller %d leads", n.opts.NodeID)
		}
	}
}

func (c *cluster) mustFail(id uint64, want error) {
	c.t.Helper()
	time.Sleep(10 * time.Second)
	if err := c.nodes[id].failure(); !errors.Is(err, want) {
		c.t.Fatalf("controller %d ended with %v, want %v", id-1, err, want)
	}
}

// The disk of each voter is replaced in turn, until no original directory remains.
func TestWipedVotersRejoin(t *testing.T) {
	staticQuorum(t, 3, func(c *cluster) {
		for _, id := range c.ids {
			c.stop(id)
			c.wipe(id)
			c.start(id)
			c.mustHaveRejoined("a")
		}
		if mode := c.nodes[c.ids[0]].q.Mode(); mode.Explicit() {
			t.Errorf("the mode is %+v, which overrides controller.quorum.voters", mode)
		}
	})
}

// A voter that was down while the disks of a majority were replaced accepts messages from the readmitted voters.
func TestLaggingVoterAcceptsReadmittedLeader(t *testing.T) {
	staticQuorum(t, 5, func(c *cluster) {
		c.stop(c.ids[4])
		for _, id := range c.ids[:4] {
			c.stop(id)
			c.wipe(id)
			c.start(id)
			time.Sleep(10 * time.Second)
		}
		c.start(c.ids[4])
		c.mustHaveRejoined("a")
	})
}

// A voter that has lost committed entry "b" must not vote while the only other voter with that entry is down.
func TestVoterWithLostStateDoesNotVote(t *testing.T) {
	for name, forget := range map[string]func(c *cluster, id uint64, old *vfstest.Mem){
		"new disk":                 func(c *cluster, id uint64, _ *vfstest.Mem) { c.wipe(id) },
		"new disk with the old id": func(c *cluster, id uint64, _ *vfstest.Mem) { c.disks[id] = vfstest.NewMem() },
		"old copy":                 func(c *cluster, id uint64, old *vfstest.Mem) { c.disks[id] = old },
	} {
		t.Run(name, func(t *testing.T) {
			staticQuorum(t, 3, func(c *cluster) {
				complete, behind, victim := c.ids[0], c.ids[1], c.ids[2]
				old := c.disks[victim].CrashClone(vfstest.CrashOptions{})
				c.commit("all have it")
				c.crash(behind, vfstest.CrashOptions{})
				c.commit("b")
				c.stopAll(complete, victim)
				forget(c, victim, old)
				c.startAll(victim, behind)
				c.mustHaveNoLeader()
				c.stop(victim) // the ban on voting must survive a restart
				c.start(victim)
				c.mustHaveNoLeader()
				c.start(complete)
				c.mustHaveRejoined("a", "all have it", "b")
			})
		})
	}
}

// A readmitted controller that has not received the log yet does not respond to a candidate.
func TestReadmittedVoterDoesNotVoteBeforeCatchingUp(t *testing.T) {
	staticQuorum(t, 3, func(c *cluster) {
		leader, epoch := c.leader()
		victim, candidate := c.followers(leader)[0].id(), c.followers(leader)[1]
		c.stop(victim)
		c.wipe(victim)
		var responses atomic.Int32
		c.net.mu.Lock()
		c.net.spy = func(m *raftpb.Message) {
			if m.GetTo() == victim && m.GetType() == raftpb.MsgApp {
				m.To = new(uint64(99)) // drops the message
			}
			if m.GetFrom() == victim && m.GetType() == raftpb.MsgVoteResp {
				responses.Add(1)
			}
		}
		c.net.mu.Unlock()
		n := c.start(victim)
		time.Sleep(5 * time.Second)
		if len(leader.q.Status().Learners) != 1 {
			t.Fatalf("it was not readmitted: %+v", leader.q.Status())
		}
		vote := &raftpb.Message{Type: raftpb.MsgVote.Enum(), From: new(candidate.id()), To: new(victim), Term: new(uint64(epoch + 1)),
			LogTerm: new(uint64(1)), Index: new(uint64(1)), Context: []byte("CampaignTransfer")}
		if err := n.q.Step(candidate.opts.DirectoryID, vote); err != nil {
			t.Fatal(err)
		}
		if time.Sleep(time.Second); responses.Load() != 0 {
			t.Error("it responded to a candidate")
		}
	})
}

// A heartbeat reveals that a follower has lost an acknowledged entry, even if no other voter can detect the loss.
func TestHeartbeatRevealsLostEntries(t *testing.T) {
	staticQuorum(t, 3, func(c *cluster) {
		leader, _ := c.leader()
		victim, down := c.followers(leader)[0].id(), c.followers(leader)[1].id()
		c.stop(down)
		old := c.disks[victim].CrashClone(vfstest.CrashOptions{})
		c.commit("forgotten")
		c.crash(victim, vfstest.CrashOptions{})
		c.disks[victim] = old
		n := c.start(victim)
		if time.Sleep(400 * time.Millisecond); !n.q.Rejoining() {
			t.Error("it did not notice the loss")
		}
		c.start(down)
		c.mustHaveRejoined("a", "forgotten")
	})
}

func TestTwoWipedVotersNeverOverwriteTheThird(t *testing.T) {
	for name, c := range map[string]struct{ sameDirectories, thirdIsLate bool }{
		"together": {}, "late": {thirdIsLate: true}, "late, same directory ids": {true, true},
	} {
		t.Run(name, func(t *testing.T) {
			staticQuorum(t, 3, func(q *cluster) {
				q.stopAll(q.ids...)
				third := q.ids[2]
				for _, id := range q.ids[:2] {
					if q.wipe(id); c.sameDirectories {
						delete(q.dirs, id)
					}
					q.start(id)
				}
				if c.thirdIsLate {
					for range 10 {
						q.commit("other")
					}
				}
				q.start(third)
				q.mustFail(third, ErrMajorityLost)
				q.stop(third)
				if !c.thirdIsLate {
					q.mustHaveNoLeader()
				}
				var got collector
				if _, err := Salvage(q.disks[third], metadataDir, &got); err != nil {
					t.Fatal(err)
				}
				expect(t, got.values, []string{"a"})
			})
		})
	}
}

// Two voters are restored from backups and then reuse terms that also occur in the third voter's history.
func TestHistoriesWithEqualTermsAreNotMerged(t *testing.T) {
	staticQuorum(t, 3, func(c *cluster) {
		c.stopAll(c.ids...)
		copies := []*vfstest.Mem{c.disks[c.ids[0]].CrashClone(vfstest.CrashOptions{}), c.disks[c.ids[1]].CrashClone(vfstest.CrashOptions{})}
		c.startAll(c.ids...)
		c.commit("first history")
		_, epoch := c.leader()
		for _, id := range c.ids {
			c.crash(id, vfstest.CrashOptions{})
		}
		c.disks[c.ids[0]], c.disks[c.ids[1]] = copies[0], copies[1]
		c.startAll(c.ids[:2]...)
		c.commit("second history")
		if _, again := c.leader(); again != epoch {
			t.Fatalf("inconclusive: epochs %d and %d", epoch, again)
		}
		c.start(c.ids[2])
		c.mustFail(c.ids[2], ErrDiverged)
	})
}

func TestEmptyVoterDoesNotJoinOtherVoters(t *testing.T) {
	staticQuorum(t, 3, func(c *cluster) {
		id := c.ids[2]
		c.stop(id)
		c.wipe(id)
		c.tune = func(o *Options) { o.Static, o.Voters = true, o.Voters[1:] }
		c.start(id)
		c.mustFail(id, ErrOtherVoters)
	})
}

// A wiped voter that is configured as the sole voter cannot detect the real quorum until its leader makes contact.
func TestQuorumOfOneStopsOnContact(t *testing.T) {
	staticQuorum(t, 3, func(c *cluster) {
		id := c.ids[2]
		c.stop(id)
		c.wipe(id)
		c.net.isolate(id, c.ids, true)
		c.tune = func(o *Options) { o.Static, o.Voters = true, o.Voters[2:] }
		n := c.start(id)
		n.write(n.role.wait(), "own")
		c.net.isolate(id, c.ids, false)
		c.mustFail(id, ErrDiverged)
	})
}

// collector is a Subscriber that keeps the values of all records.
type collector struct{ values []string }

func (c *collector) Snapshot(_ SnapshotID, read func(func([]byte) error) error) error {
	c.values = nil
	return read(func(value []byte) error {
		c.values = append(c.values, string(value))
		return nil
	})
}

func (c *collector) Batch(b Batch) error {
	for _, value := range b.Records {
		if string(value) != noOpValue {
			c.values = append(c.values, string(value))
		}
	}
	return nil
}

func (*collector) Failed(error) {}

// recoverDisk makes the controller with node ID 3 the only voter.
func recoverDisk(fsys vfs.FS) error {
	var log collector
	old, err := Salvage(fsys, metadataDir, &log)
	if err != nil {
		return err
	}
	_, err = Recover(fsys, metadataDir, Recovery{Old: old, Self: testMembers(3)[2], Vacant: testMembers(2),
		Records: func(add func([]byte) error) (err error) {
			for _, v := range log.values {
				err = errors.Join(err, add([]byte(v)))
			}
			return err
		}})
	return err
}

// If the old majority is still running when the recovered quorum starts, the old majority must stop.
func TestRecoveredQuorumSupersedesTheOldOne(t *testing.T) {
	staticQuorum(t, 3, func(c *cluster) {
		survivor := c.ids[2]
		c.stop(survivor)
		c.commit("lost")
		if err := recoverDisk(c.disks[survivor]); err != nil {
			t.Fatal(err)
		}
		c.start(survivor)
		for _, id := range c.ids[:2] {
			c.mustFail(id, ErrSuperseded)
			c.stop(id)
			c.wipe(id)
		}
		c.commit("b")
		c.startAll(c.ids[:2]...)
		c.mustHaveRejoined("a", "b")
	})
}

// A recovery can be repeated after a crash at any of its file operations.
func TestRecoveryIsRepeatableAfterACrash(t *testing.T) {
	staticQuorum(t, 3, func(c *cluster) {
		c.stopAll(c.ids...)
		survivor, original := c.ids[2], c.disks[c.ids[2]]
		for limit, crashed := 0, true; crashed; limit++ {
			disk, ops := original.CrashClone(vfstest.CrashOptions{}), 0
			crashed = recoverDisk(vfstest.NewErrorFS(disk, func(vfstest.Op, string) error {
				if ops++; ops > limit {
					return errUnreachable
				}
				return nil
			})) != nil
			c.disks[survivor] = disk.CrashClone(vfstest.RandomCrash(uint64(limit)))
			if crashed {
				if err := recoverDisk(c.disks[survivor]); err != nil {
					t.Fatalf("after %d operations: %v", limit, err)
				}
			}
			n := c.start(survivor)
			n.role.wait()
			expect(t, n.values(), []string{"a"})
			c.stop(survivor)
		}
	})
}

func FuzzDecodePeerState(f *testing.F) {
	s := PeerState{ClusterID: "c", Members: testMembers(3), Mode: Mode{Dynamic: true, Recoveries: 2}, First: 4, Fingerprints: []uint64{1, 2}}
	f.Add(s.Wire().Detail)
	f.Add(Query{ClusterID: "c", From: 3, Action: ActionReadmit}.encode())
	f.Add(Envelope{To: testDir(1), Replicated: 5}.encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		b = append([]byte{}, b...)
		if query, err := decodeQuery(b); err == nil {
			if again, err := decodeQuery(query.encode()); err != nil || again != query {
				t.Errorf("%+v became %+v, %v", query, again, err)
			}
		}
		if e, err := decodeEnvelope(b); err == nil && !bytes.HasPrefix(e.encode(), b[:min(len(b), 26)]) {
			t.Errorf("%x became %+v", b, e)
		}
		if s, err := decodePeerState(&wire.RaftMessagesResponse{State: &wire.RaftState{}, Detail: b}); err == nil {
			if again, err := decodePeerState(s.Wire()); err != nil || !reflect.DeepEqual(again, s) {
				t.Errorf("%+v became %+v, %v", s, again, err)
			}
		}
	})
}
