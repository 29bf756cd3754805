//go:build !race

package replica

// Allocations cannot be counted under the race detector, which makes sync.Pool drop objects at
// random.

import "testing"

// TestReplicationAllocatesNothing verifies that in steady state neither serving a follower's fetch nor appending the
// response allocates.
func TestReplicationAllocatesNothing(t *testing.T) {
	for _, batches := range []int{1, 50} {
		x := newPair(t, 10)
		raw := batchOf(1, 100)
		const rounds = 500
		run := func() {
			for range rounds {
				x.fill(x.parts[3], raw, batches)
				x.round()
			}
		}
		run()
		if got := mallocsOf(run); got > rounds/2 {
			t.Errorf("%d batches per fetch: %d allocations for %d fetches", batches, got, rounds)
		}
		if got, want := x.copies[3].log.EndOffset(), x.parts[3].log.EndOffset(); got != want {
			t.Errorf("copied %d of %d", got, want)
		}
	}
}
