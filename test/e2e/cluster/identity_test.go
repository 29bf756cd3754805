//go:build integration

package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestUnformattedNodes verifies that nodes that get the cluster ID from CLUSTER_ID format themselves. One that loses
// its directory learns the ID from the others. Old data with another ID is rejected with an error that names both.
func TestUnformattedNodes(t *testing.T) {
	t.Parallel()
	f := fleet.New(t, 3)
	f.ExportClusterID(f.ClusterID)
	for _, n := range f.Nodes {
		n.Start(t)
	}
	f.AwaitBrokers(t, 3)

	f.ExportClusterID("")
	broker := f.Nodes[2]
	broker.Stop(t)
	f.AwaitBrokers(t, 2)
	if err := os.RemoveAll(filepath.Join(broker.Dir, "data")); err != nil {
		t.Fatal(err)
	}
	broker.Set("node.id=4", "process.roles=broker", "listeners=PLAINTEXT://"+broker.Address)
	broker.Start(t)
	f.AwaitBrokers(t, 3)
	meta, err := os.ReadFile(filepath.Join(broker.Dir, "data", "meta.properties"))
	if err != nil || !strings.Contains(string(meta), "cluster.id="+f.ClusterID) {
		t.Errorf("a node without data formatted itself for %s, %v", meta, err)
	}

	f.ExportClusterID("other-cluster-id-0000A")
	broker.Stop(t)
	broker.Start(t)
	if code := broker.Wait(t, 20*time.Second); code != 1 {
		t.Errorf("code %d", code)
	}
	for _, part := range []string{
		"belongs to cluster " + f.ClusterID, "CLUSTER_ID is other-cluster-id-0000A", "set CLUSTER_ID=" + f.ClusterID,
	} {
		if !strings.Contains(broker.Log(), part) {
			t.Errorf("the refusal does not say %q:\n%s", part, broker.Log())
		}
	}
}

// TestUnregisteredWhileItRuns verifies that a broker that is unregistered while running exits with a clear error, and
// registers again after a restart.
func TestUnregisteredWhileItRuns(t *testing.T) {
	t.Parallel()
	f := fleet.Start(t, 3)
	r := harness.BrolgaTools().Run(t, "", "kafka-cluster", "unregister", "--bootstrap-server", f.Nodes[0].Address, "--id", "3")
	if r.Code != 0 {
		t.Fatalf("kafka-cluster: %s%s", r.Stdout, r.Stderr)
	}
	gone := f.Nodes[2]
	if code := gone.Wait(t, 20*time.Second); code != 1 {
		t.Errorf("code %d", code)
	}
	if !strings.Contains(gone.Log(), "broker 3 was unregistered") {
		t.Errorf("it does not say why it stopped:\n%s", gone.Log())
	}
	gone.Start(t)
	f.AwaitBrokers(t, 3)
}
