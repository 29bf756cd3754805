package logdir

import (
	"errors"
	"io/fs"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// beginRebuild returns a replacement with n records for partition t-0.
func (w *testEnv) beginRebuild(d *Dirs, n int) *commitlog.Log {
	w.t.Helper()
	l, err := d.BeginRebuild(tp("t", 0))
	if err != nil {
		w.t.Fatal(err)
	}
	w.fill(l, n)
	return l
}

// TestRebuildSurvivesCrashes verifies that after a power failure at any file operation, the partition has the complete
// old log or the complete new one, and that the new log never inherits the old cleaner checkpoint.
func TestRebuildSurvivesCrashes(t *testing.T) {
	w := newTestEnv(t)
	var crashes []*vfstest.Mem
	recording := false
	w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, _ string) error {
		if recording && op.Changes() {
			crashes = append(crashes, w.mem.CrashClone(vfstest.CrashOptions{}), w.mem.CrashClone(vfstest.RandomCrash(uint64(len(crashes)))))
		}
		return nil
	})
	w.cfg.Stepped = true
	d := w.open()
	w.fill(w.create(d, tp("t", 0), id(1)), 5)
	d.Flush()
	d.setCleaned(d.partitions[tp("t", 0)], 3)
	recording = true
	if err := d.FinishRebuild(tp("t", 0), w.beginRebuild(d, 8)); err != nil {
		t.Fatal(err)
	}
	recording = false
	w.end(d, tp("t", 0), 8)
	crashes = append(crashes, w.mem.CrashClone(vfstest.CrashOptions{}))
	w.abandon(d)

	var end int64
	for i, mem := range crashes {
		w.mem, w.fs = mem, mem
		d := w.open()
		end = w.get(d, tp("t", 0)).EndOffset()
		topicID, err := d.TopicID(tp("t", 0))
		cleaned := d.partitions[tp("t", 0)].cleanedTo()
		if end != 5 && end != 8 {
			t.Fatalf("crash %d: the end offset is %d, want 5 or 8", i, end)
		}
		if end == 8 && cleaned != commitlog.Unknown {
			t.Fatalf("crash %d: the rebuilt log is cleaned to %d, want that to be unknown", i, cleaned)
		}
		if err != nil || topicID != id(1) {
			t.Fatalf("crash %d: the topic ID is %v, %v; want %v", i, topicID, err, id(1))
		}
		w.end(d, tp("t", 0), end)
		d.StepHousekeeper()
		entries, _ := mem.ReadDir("data")
		for _, e := range entries {
			if e.IsDir() && e.Name() != "t-0" {
				t.Errorf("crash %d leaves %s", i, e.Name())
			}
		}
		w.abandon(d)
	}
	if end != 8 {
		t.Error("the finished rebuild is not durable")
	}
}

// TestRebuildAndDirectoryMove verifies that a pending move continues with the rebuilt log, and that a completed move
// aborts the rebuild.
func TestRebuildAndDirectoryMove(t *testing.T) {
	for _, moved := range []bool{false, true} {
		w := newTestEnv(t, "a", "b")
		w.cfg.Stepped = true
		d := w.open()
		w.fill(w.create(d, tp("t", 0), id(1)), 5)
		replacement := w.beginRebuild(d, 8)
		move := func() {
			if err := d.move(d.futures.claim()); err != nil {
				t.Fatal(err)
			}
		}
		if err := d.MoveTo(tp("t", 0), "b"); err != nil {
			t.Fatal(err)
		}
		if moved {
			move()
		}
		err := d.FinishRebuild(tp("t", 0), replacement)
		if moved && errors.Is(err, ErrMoved) {
			w.end(d, tp("t", 0), 5)
		} else if !moved && err == nil {
			move()
			w.end(d, tp("t", 0), 8)
		} else {
			t.Errorf("moved=%v: %v", moved, err)
		}
		if dir := w.get(d, tp("t", 0)).Dir(); !strings.HasPrefix(dir, "b/") {
			t.Errorf("moved=%v: the log is in %s", moved, dir)
		}
		w.close(d, true)
	}
}

// TestBackgroundWorkDuringRebuild runs the cleaner, retention and the scrubber on the old log while its directory is
// being swapped. The missing directory must not be treated as a disk failure.
func TestBackgroundWorkDuringRebuild(t *testing.T) {
	w := newTestEnv(t)
	w.cfg.Stepped, w.cfg.Cleaner, w.cfg.Log.Compact = true, DefaultCleanerConfig(), true
	var during func()
	w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
		if during != nil && op == vfstest.OpSyncDir && name == "data" && w.exists("data/"+replacedName) && !w.exists("data/t-0") {
			during()
		}
		return nil
	})
	d := w.open()
	d.SetHighWatermarks(func(commitlog.TopicPartition) (int64, bool) { return 5, true })
	old := w.create(d, tp("t", 0), id(1))
	w.fill(old, 5)
	during = func() {
		during = nil
		d.StepCleaner()
		d.EnforceRetention(w.now())
		d.Report(old, errors.Join(commitlog.ErrStorage, fs.ErrNotExist)) // as an in-flight reader would
		d.Report(old, old.Verify(func(int) bool { return true }))
	}
	if err := d.FinishRebuild(tp("t", 0), w.beginRebuild(d, 8)); err != nil {
		t.Fatal(err)
	}
	if during != nil {
		t.Fatal("the concurrent work did not run during the rebuild")
	}
	if len(w.fails) > 0 {
		t.Fatalf("directories have failed: %v", w.fails)
	}
	w.end(d, tp("t", 0), 8)
	w.close(d, true)
}
