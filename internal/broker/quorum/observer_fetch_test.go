package quorum

import (
	"errors"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// linkSource is a Source that fetches from the test's controllers, trying each in turn.
type linkSource struct {
	c      *cluster
	closed chan struct{}
	next   int
	from   *node
}

func (s *linkSource) Fetch(offset int64, lastEpoch int32) (Fetched, error) {
	if s.from == nil || s.c.net.running(s.from.id()) != s.from {
		id := s.c.ids[s.next%len(s.c.ids)]
		s.next++
		if s.from = s.c.net.running(id); s.from == nil {
			return Fetched{}, errUnreachable
		}
	}
	c, err := s.from.q.FetchCommitted(offset, lastEpoch, 2000)
	if err == nil && len(c.Batches) == 0 && c.Snapshot == nil && !c.Diverged {
		s.from.q.AwaitCommitted(offset, 500*time.Millisecond, s.closed)
	}
	f := Fetched{FetchResult: c}
	f.LeaderID, f.LeaderEpoch = s.from.q.Leader()
	return f, err
}

func (s *linkSource) FetchSnapshot(id SnapshotID, position int64, maxBytes int) ([]byte, int64, error) {
	return s.from.q.ReadSnapshot(id, position, min(maxBytes, 1000))
}

// Verify checks only the leader and applies the result to all controllers.
func (s *linkSource) Verify(query Query, check func(PeerState) error) error {
	s.c.net.mu.Lock()
	nodes := slices.Collect(maps.Values(s.c.net.nodes))
	s.c.net.mu.Unlock()
	for _, n := range nodes {
		encoded, err := n.q.HandleQuery(&wire.RaftMessagesRequest{NodeId: 20, Context: query.encode()})
		if err != nil { // the node has stopped
			continue
		}
		if state, _ := decodePeerState(encoded); state.Active {
			if err := check(state); errors.Is(err, ErrDiverged) {
				return errors.Join(ErrNoSource, err)
			}
		}
	}
	return nil
}

func (s *linkSource) Close() { close(s.closed) }

// observer starts an observer of the cluster on the given file system.
func (c *cluster) observer(fs vfs.FS) *node {
	c.t.Helper()
	dir := testDir(20)
	return mustOpen(c.t, Options{FS: fs, Dir: metadataDir, NodeID: 20, DirectoryID: dir, RaftID: JoinedRaftID(dir),
		Source: &linkSource{c: c, closed: make(chan struct{})}, Disposable: true, Logger: quiet(c.t)})
}

// awaitObserver waits until an observer has caught up with a controller.
func (c *cluster) awaitObserver(ob, of *node) {
	c.t.Helper()
	ob.q.AwaitCommitted(of.q.HighWatermark()-1, testTimeout, nil)
	if got, want := ob.q.HighWatermark(), of.q.HighWatermark(); got != want {
		c.t.Fatalf("the observer has %d of %d, failed: %v", got, want, ob.failure())
	}
	if !slices.Equal(ob.values(), of.values()) {
		c.t.Errorf("the observer has %d values of %d", len(ob.values()), len(of.values()))
	}
	if len(ob.q.Members()) != len(of.q.Members()) {
		c.t.Errorf("the observer knows %+v", ob.q.Members())
	}
}

func TestObserverFollows(t *testing.T) {
	withThreeVoters(t, func(t *testing.T, c *cluster) {
		leader, epoch := c.leader()
		leader.fill(epoch, 0, 20)
		ob := c.observer(vfstest.NewMem())
		c.awaitObserver(ob, leader)
		leader.fill(epoch, 20, 20)
		c.awaitObserver(ob, leader)
		if id, e := ob.q.Leader(); id != leader.opts.NodeID || e != epoch {
			t.Errorf("leader %d in epoch %d", id, e)
		}
		c.crash(leader.id(), vfstest.CrashOptions{})
		next, newer := c.leader()
		next.fill(newer, 40, 5)
		c.awaitObserver(ob, next)
	})
}

// failedFeed is a Subscriber that reports the error that ended its feed.
type failedFeed struct {
	collector
	err chan error
}

func (f *failedFeed) Failed(err error) { f.err <- err }

// A broker that starts after a quorum recovery may still be replaying its old copy of the log when the copy is deleted.
// It must restart instead of exiting.
func TestFeedOfADeletedCopyRequestsARestart(t *testing.T) {
	withThreeVoters(t, func(t *testing.T, c *cluster) {
		leader, epoch := c.leader()
		leader.fill(epoch, 0, 20)
		ob := c.observer(vfstest.NewMem())
		c.awaitObserver(ob, leader)
		synctest.Wait()
		if err := ob.q.deleteCopy(); err != nil {
			t.Fatal(err)
		}
		feed := &failedFeed{err: make(chan error, 1)}
		defer ob.q.Subscribe(0, feed)()
		select {
		case err := <-feed.err:
			if !errors.Is(err, ErrCopyDeleted) {
				t.Errorf("the feed ended with %v", err)
			}
		case <-time.After(testTimeout):
			t.Error("the feed has not ended")
		}
		ob.q.fail(ErrCopyDeleted)
	})
}

// TestObserverRestarts verifies that an observer reuses its copy of the log after a clean stop and after a crash.
func TestObserverRestarts(t *testing.T) {
	withThreeVoters(t, func(t *testing.T, c *cluster) {
		leader, epoch := c.leader()
		leader.fill(epoch, 0, 20)
		disk := vfstest.NewMem()
		ob := c.observer(disk)
		c.awaitObserver(ob, leader)
		ob.close()
		leader.fill(epoch, 20, 5)
		ob = c.observer(disk)
		if ob.q.HighWatermark() < 20 {
			t.Errorf("only %d after a clean restart", ob.q.HighWatermark())
		}
		c.awaitObserver(ob, leader)
		disk = disk.CrashClone(vfstest.CrashOptions{})
		ob.close()
		c.awaitObserver(c.observer(disk), leader)
	})
}

func TestObserverBeginsWithASnapshot(t *testing.T) {
	withThreeVoters(t, func(t *testing.T, c *cluster) {
		leader, epoch := c.leader()
		for i := range 3 {
			leader.fill(epoch, i*50, 50)
			// The observer may fetch from any controller, so none of them may retain the start of the log.
			c.converge()
			for _, n := range c.nodes {
				n.snapshot()
			}
		}
		leader.fill(epoch, 150, 5)
		disk := vfstest.NewMem()
		ob := c.observer(disk)
		c.awaitObserver(ob, leader)
		if len(ob.q.Snapshots()) != 1 {
			t.Errorf("snapshots %v", ob.q.Snapshots())
		}
		ob.close()
		c.awaitObserver(c.observer(disk), leader)
	})
}

// TestObserverTakesSnapshots verifies that an observer writes its own snapshots, like any other node.
func TestObserverTakesSnapshots(t *testing.T) {
	withThreeVoters(t, func(t *testing.T, c *cluster) {
		leader, epoch := c.leader()
		disk := vfstest.NewMem()
		ob := c.observer(disk)
		for i := range 3 {
			leader.fill(epoch, i*50, 50)
			c.awaitObserver(ob, leader)
			ob.snapshot()
		}
		ob.close()
		c.awaitObserver(c.observer(disk), leader)
	})
}

// An observer stops instead of replicating a different log, because its copy may be the only one left.
func TestObserverOfAnotherLogStops(t *testing.T) {
	for name, entries := range map[string]int{"shorter": 0, "longer": 60} {
		t.Run(name, func(t *testing.T) {
			withThreeVoters(t, func(t *testing.T, c *cluster) {
				leader, epoch := c.leader()
				leader.fill(epoch, 0, 40)
				disk := vfstest.NewMem()
				ob := c.observer(disk)
				c.awaitObserver(ob, leader)
				want := ob.values()
				ob.close()
				for _, id := range c.ids { // wipe the disks of all controllers
					c.stop(id)
					c.disks[id] = vfstest.NewMem()
				}
				for _, id := range c.ids {
					c.start(id)
				}
				leader, epoch = c.leader()
				for range entries {
					leader.fill(epoch, 2000, 1)
				}
				ob = c.observer(disk)
				time.Sleep(5 * time.Second)
				if !errors.Is(ob.failure(), ErrDiverged) {
					t.Fatalf("the observer ended with %v", ob.failure())
				}
				expect(t, ob.values(), want)
			})
		})
	}
}

// badSource returns invalid data.
type badSource struct {
	linkSource
	corrupt func(f *Fetched)
}

func (s *badSource) Fetch(offset int64, lastEpoch int32) (Fetched, error) {
	f, err := s.linkSource.Fetch(offset, lastEpoch)
	f.Batches = slices.Clone(f.Batches)
	if len(f.Batches) > 0 {
		s.corrupt(&f)
	}
	return f, err
}

func TestObserverRejectsInvalidBatches(t *testing.T) {
	for name, corrupt := range map[string]func(f *Fetched){
		"half a batch": func(f *Fetched) { f.Batches = f.Batches[:len(f.Batches)/3] },
		"flipped bit":  func(f *Fetched) { f.Batches[len(f.Batches)-1] ^= 1 },
		"offset":       func(f *Fetched) { f.Batches[7]++ },
		"epoch":        func(f *Fetched) { copy(f.Batches[12:16], []byte{0xff, 0xff, 0xff, 0xff}) },
		"no batch":     func(f *Fetched) { f.Batches = make([]byte, 100) },
	} {
		t.Run(name, func(t *testing.T) {
			withThreeVoters(t, func(t *testing.T, c *cluster) {
				leader, epoch := c.leader()
				leader.write(epoch, "a")
				dir := testDir(20)
				ob := mustOpen(t, Options{FS: vfstest.NewMem(), Dir: metadataDir, NodeID: 20, DirectoryID: dir, RaftID: JoinedRaftID(dir),
					Source: &badSource{linkSource{c: c, closed: make(chan struct{})}, corrupt}, Logger: quiet(t)})
				time.Sleep(3 * time.Second)
				if got := ob.q.HighWatermark(); name != "half a batch" && got != 0 {
					t.Errorf("the observer's high watermark is %d, want 0", got)
				}
				if err := ob.failure(); err != nil {
					t.Errorf("the observer failed: %v", err)
				}
			})
		})
	}
}

// Only an observer may delete its copy of the log, and only if Options.Disposable is set.
func TestLostVoterIsNotWiped(t *testing.T) {
	disk := vfstest.NewMem()
	n := mustOpen(t, aloneOptions(t, disk))
	n.write(n.role.wait(), "a")
	n.close()
	o := aloneOptions(t, disk)
	o.Source, o.RaftID = &linkSource{closed: make(chan struct{})}, JoinedRaftID(o.DirectoryID)
	o.Disposable = true
	if q, err := Open(o); err == nil || errors.Is(err, ErrLostEntries) {
		t.Errorf("a voter's log was opened as an observer's: %v, %v", q, err)
	}
}
