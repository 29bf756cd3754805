package logdir

import "testing"

// TestRecreatedPartitionAfterKill verifies that a recreated partition does not inherit its predecessor's checkpoint entries,
// whether they were written by this process or read at startup.
func TestRecreatedPartitionAfterKill(t *testing.T) {
	for name, restart := range map[string]bool{"the same process": false, "after a restart": true} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t)
			d := w.open()
			old := w.create(d, tp("a", 0), id(1))
			w.create(d, tp("b", 0), id(2))
			w.fill(old, 50)
			d.Flush()
			if err := old.AdvanceStartOffset(20); err != nil {
				t.Fatal(err)
			}
			if err := d.checkpointOffsets(d.dirs[0]); err != nil {
				t.Fatal(err)
			}
			if err := d.Delete(tp("a", 0), id(1)); err != nil {
				t.Fatal(err)
			}
			if restart {
				w.abandon(d)
				d = w.open()
			}
			again := w.create(d, tp("a", 0), id(3))
			w.fill(again, 3)
			w.abandon(d)

			d = w.open()
			w.end(d, tp("a", 0), 3)
			if start := w.get(d, tp("a", 0)).StartOffset(); start != 0 {
				t.Errorf("log start offset is %d", start)
			}
			w.close(d, true)
		})
	}
}
