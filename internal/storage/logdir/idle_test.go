package logdir

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Limits on the cost of an idle partition, set slightly above the measured values.
const (
	restPartitions = 5000
	restBytes      = 800 // heap per partition
)

// TestIdlePartitionCost verifies that idle partitions use little memory, no file descriptors and no disk I/O, during
// periodic maintenance and after a clean restart. After kill -9, each is read once.
func TestIdlePartitionCost(t *testing.T) {
	w := newTestEnv(t)
	var ops atomic.Int64
	w.fs = vfstest.NewErrorFS(w.mem, func(_ vfstest.Op, name string) error {
		if strings.HasPrefix(name, "data/a-") {
			ops.Add(1)
		}
		return nil
	})
	d := w.open()
	d.createQueue.wake = nil
	before := heap()
	for i := range int32(restPartitions) {
		w.create(d, tp("a", i), id(1))
	}
	ops.Store(0)
	w.runMaintenance(d)
	w.costs(d, "created", before, &ops, 0)
	for d.createNextDir() {
	}
	w.close(d, true)

	before = heap()
	ops.Store(0)
	d = w.open()
	w.runMaintenance(d)
	w.costs(d, "after a clean shutdown", before, &ops, 0)
	w.abandon(d)

	before = heap()
	ops.Store(0)
	d = w.open()
	w.runMaintenance(d)
	w.costs(d, "after kill -9", before, &ops, restPartitions)
	w.close(d, true)
}

// runMaintenance runs the periodic maintenance on all logs.
func (w *testEnv) runMaintenance(d *Dirs) {
	d.SetHighWatermarks(func(p commitlog.TopicPartition) (int64, bool) {
		return w.get(d, p).EndOffset(), true // loads the log, as its owner would
	})
	h := housekeeper{d: d}
	h.runOnce(w.now())
	h.runOnce(w.now() + 10_000_000) // retention is due
	d.Flush()
	for _, p := range d.All() {
		if n := w.get(d, p).Size(); n != 0 {
			w.t.Errorf("%s has %d bytes", p, n)
		}
	}
}

func (w *testEnv) costs(d *Dirs, when string, before uint64, ops *atomic.Int64, mostOps int64) {
	w.t.Helper()
	if n := ops.Load(); n > mostOps {
		w.t.Errorf("%s: %d file operations", when, n)
	}
	if each := int64(heap()-before) / restPartitions; each > restBytes {
		w.t.Errorf("%s: %d bytes per partition", when, each)
	} else {
		w.t.Logf("%s: %d bytes per partition", when, each)
	}
	if n := d.env.FDs.Len(); n > 0 {
		w.t.Errorf("%s: %d descriptors", when, n)
	}
	for _, p := range d.All() {
		if w.get(d, p).Loaded() {
			w.t.Fatalf("%s: %s is loaded", when, p)
		}
	}
}
