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
		if used := s.Used(); used != 2 {
			t.Fatalf("the first owner uses %d units, want 2", used)
		}
		if !s.TryAcquire("alice", 2) {
			t.Fatal("the second owner did not get the 2 free units")
		}
		if s.TryAcquire("bob", 1) {
			t.Fatal("the third owner got a unit although all are used")
		}
		cancel()
		synctest.Wait()
		s.Release("mallory", 2)
		s.Release("alice", 1)
		s.Release("alice", 1)
		if used := s.Used(); used != 0 {
			t.Errorf("%d units are still used, want 0", used)
		}
		if len(s.shares) != 0 {
			t.Errorf("%d shares remain, want 0", len(s.shares))
		}
		if !s.total.TryAcquire(4) {
			t.Error("not all 4 units can be acquired again")
		}
	})
}
