package quorum

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// beginRestore puts the node into the state in which raft has accepted a later snapshot, but the append loop has not
// installed it yet.
func (n *node) beginRestore() {
	q := n.q
	q.mu.Lock()
	defer q.mu.Unlock()
	header := &snapshotHeader{
		ID:      SnapshotID{EndOffset: q.table.end + 100, Epoch: int32(q.hard.Term)},
		Index:   q.table.lastIndex() + 100,
		Members: q.members,
	}
	q.fetching = &snapshotFetch{id: header.ID, header: header, done: true}
	q.beginRestoreLocked(raftSnapshot(header, q.members))
}

// An observer stops when a controller reports that it has diverged, so that must not happen only because the
// controller has just dropped its own log.
func TestFetchDuringRestoreIsNotDiverged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := mustOpen(t, aloneOptions(t, vfstest.NewMem()))
		epoch := n.role.wait()
		end := n.write(epoch, "a")
		n.beginRestore()

		result, err := n.q.FetchCommitted(end, epoch, 1000)
		if err != nil {
			t.Fatal(err)
		}
		if result.Diverged {
			t.Errorf("offset %d of epoch %d is reported as diverged", end, epoch)
		}
	})
}

// The leader's snapshot can arrive while the node is writing one of its own, whose position is then no longer in the table.
func TestSnapshotWrittenDuringRestoreIsIgnored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := mustOpen(t, aloneOptions(t, vfstest.NewMem()))
		epoch := n.role.wait()
		end := n.write(epoch, "a")
		n.write(epoch, "b")

		err := n.q.WriteSnapshot(end, epoch, func(add func(value []byte) error) error {
			n.beginRestore()
			return add([]byte("a"))
		})
		if err != nil {
			t.Fatal(err)
		}
		if got := n.q.Snapshots(); len(got) != 0 {
			t.Errorf("snapshots %v were registered below the start of the log", got)
		}
	})
}

// A fetch below the old high watermark has no records during a restore. If it did not wait, the observer would repeat it at once.
func TestFetchDuringRestoreWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := mustOpen(t, aloneOptions(t, vfstest.NewMem()))
		epoch := n.role.wait()
		end := n.write(epoch, "a")
		n.write(epoch, "b")
		n.beginRestore()

		began := time.Now()
		n.q.AwaitCommitted(end, time.Second, nil)
		if waited := time.Since(began); waited != time.Second {
			t.Fatalf("waited for %v", waited)
		}

		time.AfterFunc(time.Millisecond, func() {
			n.q.mu.Lock()
			defer n.q.mu.Unlock()
			n.q.finishRestoreLocked(n.q.fetching.header)
		})
		began = time.Now()
		n.q.AwaitCommitted(end, time.Second, nil)
		if waited := time.Since(began); waited != time.Millisecond {
			t.Errorf("waited for %v although the restore has finished", waited)
		}
		if result, err := n.q.FetchCommitted(end, epoch, 1000); err != nil || result.Snapshot == nil {
			t.Errorf("got %+v and error %v, want the snapshot", result, err)
		}
	})
}

// The node stops if WriteSnapshot fails, and it cannot know that a snapshot from the leader has just overtaken its image.
func TestSnapshotRequestedDuringRestoreIsIgnored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := mustOpen(t, aloneOptions(t, vfstest.NewMem()))
		epoch := n.role.wait()
		end := n.write(epoch, "a")
		n.beginRestore()

		err := n.q.WriteSnapshot(end, epoch, func(func(value []byte) error) error {
			t.Error("a snapshot was written below the start of the log")
			return nil
		})
		if err != nil {
			t.Error(err)
		}
	})
}
