package commitlog

import (
	"sync"
	"testing"
)

// TestCheckpointsWhileALogLoads verifies, under the race detector, that Checkpoints can be called while another
// goroutine loads the log.
func TestCheckpointsWhileALogLoads(t *testing.T) {
	for range 20 {
		l, err := newTestEnv(t).tryOpen(cleanAt(0))
		if err != nil {
			t.Fatal(err)
		}
		var callers sync.WaitGroup
		callers.Go(func() {
			for range 100 {
				l.Checkpoints()
			}
		})
		if err := l.Load(); err != nil {
			t.Error(err)
		}
		callers.Wait()
		if _, start := l.Checkpoints(); start != 0 {
			t.Errorf("begins at %d", start)
		}
		if err := l.Close(true); err != nil {
			t.Error(err)
		}
	}
}
