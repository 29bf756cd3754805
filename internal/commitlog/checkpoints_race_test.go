package commitlog

import (
	"sync"
	"testing"
)

// TestCheckpointsWhileALogLoads: the housekeeper may read the values for checkpoints at any
// time, while another goroutine loads the log. This is a test for the race detector.
func TestCheckpointsWhileALogLoads(t *testing.T) {
	for range 20 {
		l, err := newWorld(t).tryOpen(cleanAt(0))
		if err != nil {
			t.Fatal(err)
		}
		var asked sync.WaitGroup
		asked.Go(func() {
			for range 100 {
				l.Checkpoints()
			}
		})
		if err := l.Load(); err != nil {
			t.Error(err)
		}
		asked.Wait()
		if _, start, needed := l.Checkpoints(); start != 0 || needed {
			t.Errorf("begins at %d, %v", start, needed)
		}
		if err := l.Close(true); err != nil {
			t.Error(err)
		}
	}
}
