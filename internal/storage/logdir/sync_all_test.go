package logdir

import (
	"errors"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// TestSyncAll verifies that after SyncAll, everything written by a crashed process survives a power failure, including
// newly created files.
func TestSyncAll(t *testing.T) {
	w := newTestEnv(t)
	d := w.open()
	for i := range int32(20) {
		w.fill(w.create(d, tp("t", i), id(1)), 3)
	}
	w.create(d, tp("empty", 0), id(2))
	w.abandon(d)
	d = w.open()
	if err := d.SyncAll(); err != nil {
		t.Fatal(err)
	}
	w.abandon(d)
	w.loseUnsynced()
	d = w.open()
	for i := range int32(20) {
		w.end(d, tp("t", i), 3)
	}
	w.close(d, true)
}

func TestSyncAllFails(t *testing.T) {
	w := newTestEnv(t)
	d := w.open()
	w.fill(w.create(d, tp("t", 0), id(1)), 3)
	w.abandon(d)
	w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
		if op == vfstest.OpSync && parentOf(name) == "data/t-0" {
			return errDisk
		}
		return nil
	})
	d = w.open()
	if err := d.SyncAll(); !errors.Is(err, errDisk) || len(w.fails) != 1 {
		t.Errorf("%v, %d failures", err, len(w.fails))
	}
	_ = d.Close(false) // logs in a failed directory return errors when they are closed
}
