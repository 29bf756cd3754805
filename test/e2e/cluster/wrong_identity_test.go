//go:build integration

package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
)

// TestWrongIdentitiesAreExplained verifies that a node that does not belong to the cluster reports the cause and a
// remedy.
func TestWrongIdentitiesAreExplained(t *testing.T) {
	t.Parallel()
	f := fleet.Start(t, 3)
	away := f.Nodes[2]
	away.Stop(t)
	other := fleet.New(t, 1)
	other.ClusterID = "J8qXRwI-Qyi2G0guFTiuYw"
	foreignNode := other.Nodes[0]
	foreignNode.Set("node.id=3", "controller.quorum.voters="+strings.Join([]string{
		"1@" + f.Nodes[0].Controller, "2@" + f.Nodes[1].Controller, "3@" + foreignNode.Controller}, ","))
	other.Format(t, foreignNode)
	foreignNode.Start(t)
	mustLog(t, foreignNode, "belongs to cluster "+f.ClusterID)
	foreignNode.Kill()

	f.Nodes[2].Set("node.id=4", "controller.quorum.voters="+strings.Join([]string{
		"1@" + f.Nodes[0].Controller, "2@" + f.Nodes[1].Controller, "4@" + away.Controller}, ","))
	away.Start(t)
	if code := away.Wait(t, 10*time.Second); code != 1 || !strings.Contains(away.Log(), "set node.id=3") {
		t.Errorf("code %d, told\n%s", code, away.Log())
	}
}

// mustLog waits until a node has logged a text.
func mustLog(t *testing.T, n *fleet.Node, text string) {
	t.Helper()
	waittest.Eventually(t, func() error {
		if !strings.Contains(n.Log(), text) {
			return fmt.Errorf("node %d did not say %q", n.ID, text)
		}
		return nil
	})
}
