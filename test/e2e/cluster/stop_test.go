//go:build integration

package cluster

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/test/framework/fleet"
)

// TestAllNodesStop verifies that three nodes that are stopped simultaneously wait for each other, so that the quorum lasts
// until each has completed its controlled shutdown.
func TestAllNodesStop(t *testing.T) {
	f := fleet.Start(t, 3)
	oneTopic(t, f, "t")
	leaderOf(t, f, "t", 3)
	var times []time.Duration
	for range 3 {
		begin := time.Now()
		for _, n := range f.Nodes {
			n.Signal(syscall.SIGTERM)
		}
		for _, n := range f.Nodes {
			if code := n.Wait(t, 20*time.Second); code != 0 {
				t.Errorf("node %d ended with %d", n.ID, code)
			}
		}
		times = append(times, time.Since(begin))
		for _, n := range f.Nodes {
			if strings.Contains(n.Log(), "Controlled shutdown did not complete") {
				t.Errorf("node %d was not let go", n.ID)
			}
			n.Start(t)
		}
		leaderOf(t, f, "t", 3)
	}
	report(t, "SIGTERM of all three until the last one ended", times, 3*time.Second)
}
