package logdir

import (
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// TestRolledSegmentsAreSyncedEarly verifies that a rolled segment is synced before the periodic flush, without
// blocking the append that rolled it.
func TestRolledSegmentsAreSyncedEarly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestEnv(t) // the ticker never fires
		d := w.open()
		compacted := commitlog.DefaultConfig()
		compacted.Compact, compacted.SegmentBytes = true, 1000
		deleted := compacted
		deleted.Compact = false
		l, err := d.Create(tp("compacted", 0), id(1), DirAssignment{}, &compacted)
		if err != nil {
			t.Fatal(err)
		}
		other, err := d.Create(tp("deleted", 0), id(2), DirAssignment{}, &deleted)
		if err != nil {
			t.Fatal(err)
		}
		w.fill(l, 5)
		w.fill(other, 20)
		synctest.Wait()
		if l.RecoveryPoint() != 0 || other.RecoveryPoint() != 0 {
			t.Fatalf("unnecessarily synced up to %d and %d", l.RecoveryPoint(), other.RecoveryPoint())
		}
		w.fill(l, 5)
		synctest.Wait()
		dirt, err := l.CleanableRange(commitlog.Unknown, l.EndOffset(), w.now())
		if err != nil || dirt.DirtyBytes == 0 {
			t.Fatalf("%+v %v", dirt, err)
		}
		if len(d.dirs[0].flusher.rolledLogs()) != 0 {
			t.Error("the log would be synced again")
		}
		d.flush(d.dirs[0], nil)
		if got := w.readFile("data/recovery-point-offset-checkpoint"); got == "0\n0\n" {
			t.Error("recovery point was lost")
		}
		w.close(d, true)
	})
}
