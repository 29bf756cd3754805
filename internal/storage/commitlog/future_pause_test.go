package commitlog

import (
	"bytes"
	"path/filepath"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// appendSegments appends one batch of a producer to each of n new segments, which gives each a producer snapshot.
func (w *testEnv) appendSegments(l *Log, producerID int64, n int) {
	w.t.Helper()
	for sequence := range int32(n) {
		w.append(l, 0, produced(producerID, 0, sequence, 1, w.nowMs))
		if err := l.Roll(); err != nil {
			w.t.Fatal(err)
		}
	}
}

func TestPauseOfAMoveDoesNotGrowWithItsSegments(t *testing.T) {
	t.Parallel()
	syncsOfTakeOver := func(segments int) (syncs int) {
		w := newTestEnv(t)
		w.env.FS = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, _ string) error {
			if op == vfstest.OpSync || op == vfstest.OpSyncDir {
				syncs++
			}
			return nil
		})
		l := w.open()
		w.appendSegments(l, 1, segments)
		future := w.future(l)
		if err := future.Copy(); err != nil {
			t.Fatal(err)
		}

		syncs = 0
		if err := future.TakeOver(movedDir, func() (bool, error) { return true, w.mem.Rename(futureDir, movedDir) }); err != nil {
			t.Fatal(err)
		}
		return syncs
	}

	if few, many := syncsOfTakeOver(2), syncsOfTakeOver(50); many > few {
		t.Errorf("appends wait for %d syncs with 50 segments, and for %d with 2", many, few)
	}
}

func TestMoveCopiesASnapshotAgainThatWasReplaced(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	l := w.open()
	w.appendSegments(l, 1, 5)
	future := w.future(l)
	if err := future.Copy(); err != nil {
		t.Fatal(err)
	}
	if err := l.TruncateTo(2); err != nil {
		t.Fatal(err)
	}
	w.appendSegments(l, 2, 2)

	name := offsetName(4, snapshotSuffix)
	want, err := vfs.ReadFile(w.mem, filepath.Join(testDir, name), maxSnapshotFile)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.takeOver(future); err != nil {
		t.Fatal(err)
	}
	if got, err := vfs.ReadFile(w.mem, filepath.Join(movedDir, name), maxSnapshotFile); !bytes.Equal(got, want) {
		t.Errorf("the copy has the snapshot %x, want %x: %v", got, want, err)
	}
	if _, err := w.mem.Stat(filepath.Join(movedDir, offsetName(5, snapshotSuffix))); err == nil {
		t.Error("the copy has kept a snapshot of truncated records")
	}
}
