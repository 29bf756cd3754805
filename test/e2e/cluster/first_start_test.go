//go:build integration

package cluster

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/brolga-io/brolga/test/framework/fleet"
)

// clusterIDOf returns the cluster ID in a node's data directory, or "".
func clusterIDOf(n *fleet.Node) string {
	text, _ := os.ReadFile(filepath.Join(n.Dir, "data", "meta.properties"))
	if m := regexp.MustCompile(`(?m)^cluster\.id=(\S+)`).FindSubmatch(text); m != nil {
		return string(m[1])
	}
	return ""
}

// mustAgree checks that all nodes have the same cluster ID.
func mustAgree(t *testing.T, f *fleet.Fleet) string {
	t.Helper()
	id := clusterIDOf(f.Nodes[0])
	for _, n := range f.Nodes {
		if got := clusterIDOf(n); got != id || got == "" {
			t.Errorf("node %d belongs to %q, node 1 to %q", n.ID, got, id)
		}
	}
	return id
}

// TestFirstStart verifies that three nodes with only a server.properties form a cluster without kafka-storage. Until
// all three are running, they log which nodes they are waiting for. If a majority later loses its data, it does not
// start a new cluster with the same ID.
func TestFirstStart(t *testing.T) {
	t.Parallel()
	f := fleet.New(t, 3)
	f.Nodes[0].Start(t)
	f.Nodes[1].Start(t)
	for _, n := range f.Nodes[:2] {
		mustLog(t, n, "is waiting to join a cluster: the controllers 3 ("+f.Nodes[2].Controller+
			") in controller.quorum.voters are not responding")
		if id := clusterIDOf(n); id != "" {
			t.Errorf("node %d has made up the id %s", n.ID, id)
		}
	}
	f.Nodes[0].Kill()
	f.Nodes[0].Start(t)
	f.Nodes[2].Start(t)
	f.AwaitBrokers(t, 3)
	id := mustAgree(t, f)
	mustLog(t, f.Nodes[0], "none has existing data clusterId="+id)
	mustLog(t, f.Nodes[1], "Learned the cluster ID from a controller clusterId="+id)

	oneTopic(t, f, "t")
	for _, n := range f.Nodes {
		n.Stop(t)
	}
	for _, n := range f.Nodes[:2] {
		if err := os.Rename(filepath.Join(n.Dir, "data"), filepath.Join(n.Dir, "lost")); err != nil {
			t.Fatal(err)
		}
	}
	f.Nodes[2].Start(t)
	for _, n := range f.Nodes[:2] {
		n.Start(t)
	}
	mustExit(t, f.Nodes[2], "brolga quorum recover")
	for _, n := range f.Nodes[:2] {
		mustLog(t, n, "brolga quorum recover")
		if got := clusterIDOf(n); got != "" {
			t.Errorf("node %d started a new cluster with ID %s", n.ID, got)
		}
		n.Kill()
		if err := os.Rename(filepath.Join(n.Dir, "lost"), filepath.Join(n.Dir, "data")); err != nil {
			t.Fatal(err)
		}
	}
	for _, n := range f.Nodes { // restore the data, as if the disks had only been unmounted
		n.Start(t)
	}
	f.AwaitBrokers(t, 3)
	leaderOf(t, f, "t", 3)
}

// TestFirstStartWithOneFormattedNode verifies that unformatted nodes adopt the cluster ID of a formatted one.
func TestFirstStartWithOneFormattedNode(t *testing.T) {
	t.Parallel()
	f := fleet.New(t, 3)
	f.Format(t, f.Nodes[1])
	for _, n := range f.Nodes {
		n.Start(t)
	}
	f.AwaitBrokers(t, 3)
	if id := mustAgree(t, f); id != f.ClusterID {
		t.Errorf("they belong to %s, the formatted one to %s", id, f.ClusterID)
	}
}

// TestFirstStartOfOtherVoters verifies that a node with a different controller.quorum.voters does not join the new
// cluster.
func TestFirstStartOfOtherVoters(t *testing.T) {
	t.Parallel()
	f := fleet.New(t, 3)
	third := f.Nodes[2]
	third.Set("controller.quorum.voters=1@" + f.Nodes[0].Controller + ",3@" + third.Controller)
	for _, n := range f.Nodes {
		n.Start(t)
	}
	mustLog(t, third,
		"controller.quorum.voters lists the controllers [1 3] on this node but [1 2 3] on controller 1; it must be the same on all controllers")
	for _, n := range f.Nodes {
		if id := clusterIDOf(n); id != "" {
			t.Errorf("node %d has the id %s", n.ID, id)
		}
		n.Kill()
	}
}
