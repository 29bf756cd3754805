package quorum

import (
	"testing"
	"testing/synctest"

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
