package logdir

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

const many = 3 * syncCreatesPerSecond

// TestDirectoriesAreCreatedInBackground verifies that the directories of many new partitions are created in the background, with their
// topic IDs, and that a partition that is used earlier gets its directory immediately.
func TestDirectoriesAreCreatedInBackground(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestEnv(t)
		var hold atomic.Bool
		hold.Store(true)
		gate := make(chan struct{})
		w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
			if op == vfstest.OpMkdir && hold.Load() && strings.HasSuffix(name, fmt.Sprint("a-", syncCreatesPerSecond)) {
				hold.Store(false)
				<-gate
			}
			return nil
		})
		d := w.open()
		for i := range int32(many) {
			w.create(d, tp("a", i), id(1))
		}
		synctest.Wait() // the background goroutine has reached its first directory
		if w.exists(fmt.Sprint("data/a-", syncCreatesPerSecond)) || !w.exists(fmt.Sprint("data/a-", syncCreatesPerSecond-1)) {
			t.Error("unexpected directories remain")
		}
		close(gate)
		w.fill(w.get(d, tp("a", many-1)), 1)
		synctest.Wait()
		for i := range int32(many) {
			if got := w.readFile(fmt.Sprintf("data/a-%d/partition.metadata", i)); !strings.HasSuffix(got, FormatID(id(1))+"\n") {
				t.Fatalf("a-%d: %q", i, got)
			}
		}
		w.close(d, true)
		d = w.open()
		w.end(d, tp("a", many-1), 1)
		if n := len(d.All()); n != many {
			t.Errorf("%d partitions", n)
		}
		w.close(d, true)
	})
}

// blocked returns a test environment in which background directory creation is blocked.
func blocked(t *testing.T) (*testEnv, *Dirs, []commitlog.TopicPartition) {
	w := newTestEnv(t)
	d := w.open()
	d.createQueue.wake = nil // the goroutine is never notified of new partitions
	var unmade []commitlog.TopicPartition
	for i := range int32(many) {
		w.create(d, tp("a", i), id(1))
		if i >= syncCreatesPerSecond {
			unmade = append(unmade, tp("a", i))
		}
	}
	return w, d, unmade
}

// TestDeletedBeforeDirectoryExists verifies that a partition deleted before its directory was created leaves no files, and
// can be recreated with another topic ID.
func TestDeletedBeforeDirectoryExists(t *testing.T) {
	w, d, unmade := blocked(t)
	old := w.get(d, unmade[0])
	for _, p := range unmade[:2] {
		if err := d.Delete(p, id(1)); err != nil {
			t.Fatal(err)
		}
	}
	if err := old.Load(); !errors.Is(err, commitlog.ErrClosed) {
		t.Error(err)
	}
	again := w.create(d, unmade[0], id(2))
	for d.createNextDir() {
	}
	if got := w.readFile("data/" + unmade[0].String() + "/partition.metadata"); !strings.Contains(got, FormatID(id(2))) {
		t.Errorf("%q", got)
	}
	if w.exists("data/" + unmade[1].String()) {
		t.Error("deleted partition was created")
	}
	w.fill(again, 1)
	w.close(d, true)
}

// TestKilledBeforeDirectoryExists verifies that partitions whose directories were never created can be recreated from the
// metadata after a kill.
func TestKilledBeforeDirectoryExists(t *testing.T) {
	w, d, unmade := blocked(t)
	w.fill(w.get(d, unmade[1]), 3)
	w.abandon(d)
	d = w.open()
	if _, err := d.Get(unmade[0]); !errors.Is(err, ErrUnknownPartition) {
		t.Error(err)
	}
	w.create(d, unmade[0], id(1))
	w.end(d, unmade[0], 0)
	w.end(d, unmade[1], 3)
	w.close(d, true)
}

// TestDirectoryCreationFails verifies that a failure to create a partition directory takes the data directory offline, on every
// code path.
func TestDirectoryCreationFails(t *testing.T) {
	for _, byUse := range []bool{true, false} {
		w := newTestEnv(t)
		var broken atomic.Bool
		w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, _ string) error {
			if broken.Load() && op == vfstest.OpMkdir {
				return errDisk
			}
			return nil
		})
		d := w.open()
		d.createQueue.wake = nil
		for i := range int32(many) {
			w.create(d, tp("a", i), id(1))
		}
		broken.Store(true)
		if byUse {
			l := w.get(d, tp("a", many-1))
			err := l.Load()
			if !errors.Is(err, commitlog.ErrStorage) {
				t.Errorf("use: %v", err)
			}
			d.Report(l, err)
		} else {
			d.createNextDir()
		}
		if len(w.fails) != 1 || !errors.Is(w.fails[0].Err, errDisk) {
			t.Errorf("%+v", w.fails)
		}
		w.close(d, true)
	}
}
