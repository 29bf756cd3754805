//go:build integration

package console

import "testing"

// TestBalancing tests the Balancing page against a lab of three brokers.
func TestBalancing(t *testing.T) {
	t.Parallel()
	runBrowser(t, "balancing.test.mjs", startLab(t)...)
}
