package quorum

import (
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"go.etcd.io/raft/v3/raftpb"
)

// joined returns the options of a controller that has joined a quorum of two.
func joined(t *testing.T, fs vfs.FS, net *network) Options {
	dir := testDir(9)
	o := Options{FS: fs, Dir: metadataDir, NodeID: 9, DirectoryID: dir, RaftID: JoinedRaftID(dir), Logger: quiet(t)}
	o.Voters = append(testMembers(2), Member{RaftID: o.RaftID, NodeID: 9, DirectoryID: dir})
	o.Transport = &link{net: net, self: o.RaftID, dir: dir}
	return o
}

// voteTarget is a controller to which the test sends vote requests.
type voteTarget struct {
	t   *testing.T
	net *network
	fs  vfs.FS
}

// vote starts the controller, requests its vote, and stops it. The candidate's log is ahead of
// all others.
func (b voteTarget) vote(candidate, term uint64) bool {
	n := mustOpen(b.t, joined(b.t, b.fs, b.net))
	b.net.put(n.opts.RaftID, n)
	var responded, yes atomic.Bool // responses are delivered by a separate goroutine
	b.net.mu.Lock()
	b.net.spy = func(m *raftpb.Message) {
		if m.GetType() == raftpb.MsgVoteResp && m.GetTo() == candidate {
			yes.Store(!m.GetReject())
			responded.Store(true)
		}
	}
	b.net.mu.Unlock()
	err := n.q.Step(testDir(byte(candidate-1)), &raftpb.Message{Type: raftpb.MsgVote.Enum(), From: new(candidate), To: new(n.opts.RaftID),
		Term: new(term), LogTerm: new(term - 1), Index: new(uint64(100))})
	time.Sleep(100 * time.Millisecond)
	n.close()
	if err != nil || !responded.Load() {
		b.t.Fatalf("controller %d got no response in term %d: %v", candidate-1, term, err)
	}
	return yes.Load()
}

// A removed controller that is added again is the same member to raft, so it must not vote twice in a term although its
// log was deleted.
func TestVoteSurvivesDiscard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := voteTarget{t: t, net: newNetwork(1), fs: vfstest.NewMem()}
		one, two := InitialRaftID(1), InitialRaftID(2)
		if !b.vote(one, 5) {
			t.Fatal("no vote in a new term")
		}
		if err := discard(b.fs, metadataDir, 0); err != nil {
			t.Fatal(err)
		}
		if b.vote(two, 5) {
			t.Error("a second vote in term 5")
		}
		if !b.vote(one, 5) || !b.vote(two, 6) {
			t.Error("it no longer votes")
		}
	})
}

// After a crash at any point of Discard, the next start must find the log deleted and the vote preserved.
func TestDiscardIsKilledAtEveryOperation(t *testing.T) {
	operations := 0
	for at := 1; ; at++ {
		for kind, crash := range crashKinds(uint64(at)) {
			synctest.Test(t, func(t *testing.T) {
				disk := vfstest.NewMem()
				b := voteTarget{t: t, net: newNetwork(1), fs: disk}
				if !b.vote(InitialRaftID(1), 5) {
					t.Fatal("no vote in a new term")
				}
				for _, end := range []int64{3, 4} {
					if err := vfs.WriteFileAtomic(disk, filepath.Join(metadataDir, SnapshotID{EndOffset: end, Epoch: 1}.String()),
						[]byte("old")); err != nil {
						t.Fatal(err)
					}
				}
				f := &failingFS{armed: true, left: at}
				if err := discard(vfstest.NewErrorFS(disk, f.inject), metadataDir, 0); err == nil {
					return
				}
				operations = at
				b.fs = disk.CrashClone(crash)
				began := isDiscarding(t, b.fs)
				if err := FinishDiscard(b.fs, metadataDir); err != nil {
					t.Fatal(err)
				}
				left, err := b.fs.ReadDir(metadataDir)
				if err != nil {
					t.Errorf("killed at operation %d, %s: %v", at, kind, err)
				} else if began && len(left) != 1 {
					t.Errorf("killed at operation %d, %s: %v are left, want one file", at, kind, left)
				}
				if len(left) > 1 { // Discard had not started, or had already finished
					return
				}
				if b.vote(InitialRaftID(2), 5) {
					t.Errorf("killed at operation %d, %s: a second vote in term 5", at, kind)
				}
			})
		}
		if operations < at || t.Failed() {
			break
		}
	}
	if operations < 10 {
		t.Errorf("only %d operations", operations)
	}
}

// isDiscarding reports whether the log in a directory is being deleted.
func isDiscarding(t *testing.T, fsys vfs.FS) bool {
	h, found, err := loadHardState(fsys, metadataDir)
	if err != nil {
		t.Fatal(err)
	}
	if !found {
		t.Fatal("the hard state is missing")
	}
	if h.Term != 5 {
		t.Fatalf("the term is %d, want 5", h.Term)
	}
	if h.Vote != InitialRaftID(1) {
		t.Fatalf("the vote is for %d, want %d", h.Vote, InitialRaftID(1))
	}
	return h.RestartOffset == discarding
}

// An initial voter's hard state is deleted too, because it gets a new raft ID if it is added again.
func TestDiscardDeletesInitialVoterState(t *testing.T) {
	fs := vfstest.NewMem()
	writeFive(t, fs, mismatchedSnapshots["other epoch"], 0)
	if err := discard(fs, metadataDir, 0); err != nil {
		t.Fatal(err)
	}
	if left, err := fs.ReadDir(metadataDir); err != nil || len(left) > 0 {
		t.Errorf("%v are left, %v", left, err)
	}
	dir := testDir(1)
	o := Options{FS: fs, Dir: metadataDir, NodeID: 1, DirectoryID: dir, RaftID: JoinedRaftID(dir),
		Source: &linkSource{closed: make(chan struct{})}, Logger: quiet(t)}
	q, err := Open(o)
	if err != nil {
		t.Fatal(err)
	}
	if err := q.Close(); err != nil {
		t.Error(err)
	}
}

// slowSource returns only part of the log.
type slowSource struct {
	linkSource
	limit atomic.Int64
}

func (s *slowSource) Fetch(offset int64, lastEpoch int32) (Fetched, error) {
	f, err := s.linkSource.Fetch(offset, lastEpoch)
	if err != nil {
		return f, err
	}
	var some []byte
	err = batch.ForEach(f.Batches, func(h batch.Header, raw []byte) error {
		if h.NextOffset() <= s.limit.Load() {
			some = append(some, raw...)
		}
		return nil
	})
	if f.Batches = some; err == nil && len(some) == 0 {
		err = errUnreachable
	}
	return f, err
}

// A controller that was added and then removed replays the entry that added it. It must become a member only if it is
// added again.
func TestPastMembershipDoesNotCount(t *testing.T) {
	withThreeVoters(t, func(t *testing.T, c *cluster) {
		leader, epoch := c.leader()
		n, m := c.newcomer(9)
		mustChange(t, func(done func(error)) { leader.q.AddLearner(m, done) })
		past := leader.q.HighWatermark()
		time.Sleep(time.Second)
		// The leader announces the commit of the removal only once. Delay the commit, so that this message cannot
		// overtake the entry in the test network.
		c.net.isolate(leader.id(), c.ids, true)
		time.AfterFunc(10*time.Millisecond, func() { c.net.isolate(leader.id(), c.ids, false) })
		mustChange(t, func(done func(error)) { leader.q.Remove(m.RaftID, done) })
		leader.write(epoch, "a")
		time.Sleep(time.Second)
		c.net.put(m.RaftID, nil)
		n.close()
		if err := n.q.Discard(); err != nil {
			t.Fatal(err)
		}
		source := &slowSource{linkSource: linkSource{c: c, closed: make(chan struct{})}}
		source.limit.Store(past)
		o := n.opts
		o.Source, o.Transport, o.Role = source, nil, nil
		ob := mustOpen(t, o)
		time.Sleep(5 * time.Second)
		if got := ob.q.HighWatermark(); got != past {
			t.Errorf("the observer's high watermark is %d, want %d", got, past)
		}
		if members(ob.q.Members()).find(m.RaftID) == nil {
			t.Errorf("the members are %+v, want %d among them", ob.q.Members(), m.RaftID)
		}
		if ob.memberSince() {
			t.Error("the observer takes its earlier membership for a current one")
		}
		source.limit.Store(1 << 40)
		c.awaitObserver(ob, leader)
		if ob.memberSince() {
			t.Error("taken in although removed")
		}
		mustChange(t, func(done func(error)) { leader.q.AddLearner(m, done) })
		c.awaitObserver(ob, leader)
		if !ob.memberSince() {
			t.Error("not taken in")
		}
	})
}

// memberSince calls MemberSince with the node's high watermark.
func (n *node) memberSince() bool { return n.q.MemberSince(n.q.HighWatermark()) }

// An observer publishes its metadata images one at a time, even if its log is complete. It must be able to snapshot the
// first image in which it is a member, and restart from that snapshot as a member.
func TestObserverBecomesMemberAtImageOffset(t *testing.T) {
	withThreeVoters(t, func(t *testing.T, c *cluster) {
		leader, epoch := c.leader()
		leader.fill(epoch, 0, 3)
		n, m := c.newcomer(9)
		mustChange(t, func(done func(error)) { leader.q.AddLearner(m, done) })
		n.close()
		o := n.opts
		o.Source, o.Transport, o.Role, o.FS = &linkSource{c: c, closed: make(chan struct{})}, nil, nil, vfstest.NewMem()
		ob := mustOpen(t, o)
		c.awaitObserver(ob, leader)
		var first int64
		for at := int64(1); at <= ob.q.HighWatermark() && first == 0; at++ {
			if ob.q.MemberSince(at) {
				first = at
			}
		}
		p, ok := ob.q.table.find(first)
		if !ok {
			t.Fatalf("taken in at %d of %d, which is not in the log", first, ob.q.HighWatermark())
		}
		if ob.q.confAtLocked(p.index).members.find(m.RaftID) == nil {
			t.Fatalf("taken in at %d, where it is not a member", first)
		}
		if first <= 3 {
			t.Fatalf("taken in at %d, want after 3", first)
		}
		for _, at := range []int64{0, 1 << 40} {
			if ob.q.MemberSince(at) {
				t.Fatalf("MemberSince(%d) = true, want false", at)
			}
		}
		// After a second removal, earlier images no longer make the node a member.
		mustChange(t, func(done func(error)) { leader.q.Remove(m.RaftID, done) })
		leader.write(epoch, "b")
		c.awaitObserver(ob, leader)
		for at := first; at <= ob.q.HighWatermark(); at++ {
			if ob.q.MemberSince(at) {
				t.Errorf("taken in at %d although removed", at)
			}
		}
		if err := ob.q.WriteSnapshot(first, int32(p.term), func(func([]byte) error) error { return nil }); err != nil {
			t.Error(err)
		}
	})
}

func mustChange(t *testing.T, start func(done func(err error))) {
	t.Helper()
	if err := runChange(start); err != nil {
		t.Fatal(err)
	}
}
