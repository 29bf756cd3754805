package simulator

import (
	"strings"
	"testing"
)

// TestStreamsOwnership reports only violations of exclusive task ownership, so that a mutant can show that this checker
// detects them. TestSeeds runs the same checker along with all others.
func TestStreamsOwnership(t *testing.T) {
	for seed := uint64(1); seed <= bySize(1, 1, 10); seed++ {
		for _, found := range Of(seed).Do(t, nil).Found {
			if strings.Contains(found, "was assigned the active task") {
				t.Fatalf("seed %d: %s", seed, found)
			}
		}
	}
}
