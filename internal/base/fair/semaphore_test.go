package fair

import (
	"context"
	"testing"
	"testing/synctest"
)

func TestBacklogOfOneOwnerDoesNotDelayAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewSemaphore[string](4, 2)
		ctx, cancel := context.WithCancel(t.Context())
		for range 10 {
			go s.Acquire(ctx, "mallory", 1)
		}
		synctest.Wait()
		if s.Used() != 2 || !s.TryAcquire("alice", 2) || s.TryAcquire("bob", 1) {
			t.Fatalf("%d units are used, want 2 for each of the first two owners", s.Used())
		}
		cancel()
		synctest.Wait()
		s.Release("mallory", 2)
		s.Release("alice", 1)
		s.Release("alice", 1)
		if s.Used() != 0 || len(s.shares) != 0 || !s.total.TryAcquire(4) {
			t.Errorf("%d units and %d shares remain", s.Used(), len(s.shares))
		}
	})
}
