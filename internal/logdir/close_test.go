package logdir

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/brolga-io/brolga/internal/vfs"
)

// TestCloseUntil verifies that after the deadline, Close stops syncing and does not mark the shutdown as clean, but
// loses nothing in the page cache. Unloaded partitions do not count as unsynced.
func TestCloseUntil(t *testing.T) {
	const partitions = 6
	for _, c := range []struct {
		name   string
		checks int64 // number of syncs before the deadline expires
		clean  bool
	}{
		{"zero timeout", 0, false},
		{"timeout expires during close", 5, false},
		{"time enough", 1000, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newTestEnv(t)
			d := w.open()
			for i := range int32(partitions) {
				w.fill(w.create(d, tp("a", i), id(1)), 3)
			}
			var checks atomic.Int64
			if err := d.CloseUntil(func() bool { return checks.Add(1) > c.checks }); err != nil {
				t.Fatal(err)
			}
			if w.exists("data/"+cleanShutdownName) != c.clean {
				t.Errorf("clean shutdown file exists: %v", !c.clean)
			}
			d = w.open()
			for i := range int32(partitions) {
				w.end(d, tp("a", i), 3)
			}
			w.close(d, true)
		})
	}
}

// TestFlusherStopsOnClose verifies that the flusher stops on shutdown and that Close syncs the remaining logs.
func TestFlusherStopsOnClose(t *testing.T) {
	w := newTestEnv(t)
	var syncs atomic.Int64
	var d *Dirs
	w.fs = vfs.NewErrorFS(w.mem, func(op vfs.Op, name string) error {
		if op == vfs.OpSync && strings.HasPrefix(name, "data/a-") && strings.HasSuffix(name, ".log") && syncs.Add(1) == 1 {
			close(d.stop)
		}
		return nil
	})
	w.cfg.Stepped = true // disables background goroutines
	d = w.open()
	for i := range int32(3) {
		w.fill(w.create(d, tp("a", i), id(1)), 3)
	}
	d.Flush()
	if n := syncs.Load(); n != 1 {
		t.Errorf("%d logs were synced", n)
	}
	d.stop = make(chan struct{})
	w.close(d, true)
	if n := syncs.Load(); n < 3 {
		t.Errorf("%d logs were eventually synced", n)
	}
	w.loseUnsynced()
	d = w.open()
	for i := range int32(3) {
		w.end(d, tp("a", i), 3)
	}
	w.close(d, true)
}
