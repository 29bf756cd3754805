//go:build integration

package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// unmount moves a stopped node's data directory away, and returns a function that moves it back.
func unmount(t *testing.T, n *fleet.Node) (mount func()) {
	t.Helper()
	move := func(from, to string) {
		if err := os.Rename(from, to); err != nil {
			t.Fatal(err)
		}
	}
	data, away := filepath.Join(n.Dir, "data"), filepath.Join(t.TempDir(), "volume")
	move(data, away)
	return func() { move(away, data) }
}

// runAndStop starts the only node of a fleet, waits until it is ready, and stops it. It returns the node's cluster ID.
func runAndStop(t *testing.T, f *fleet.Fleet) string {
	t.Helper()
	f.Nodes[0].Start(t)
	f.AwaitBrokers(t, 1)
	f.Nodes[0].Stop(t)
	return clusterIDOf(f.Nodes[0])
}

func TestMissingVolumeDoesNotBecomeANewCluster(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(*testing.T, *fleet.Fleet){
		"formatted":        func(t *testing.T, f *fleet.Fleet) { f.Format(t, f.Nodes[0]) },
		"packaged service": func(t *testing.T, f *fleet.Fleet) { f.Server.Env = []string{"BROLGA_STATE_DIR=" + t.TempDir()} },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := fleet.New(t, 1)
			n := f.Nodes[0]
			prepare(t, f)
			id := runAndStop(t, f)

			mount := unmount(t, n)
			n.Start(t)
			mustExit(t, n, "To start over with a new, empty cluster, run: kafka-storage format")
			mount() // fails if the node has written anything in its place
			if got := runAndStop(t, f); got != id {
				t.Errorf("with its volume, the node belongs to cluster %s, want %s", got, id)
			}

			unmount(t, n)
			f.ClusterID = "Zg7nR3vXQ0a5wBfK1mPd8A"
			f.Format(t, n)
			if got := runAndStop(t, f); got != f.ClusterID {
				t.Errorf("after formatting, the node belongs to cluster %s, want %s", got, f.ClusterID)
			}
		})
	}
}

func TestNodeThatIsNotRememberedStartsOver(t *testing.T) {
	t.Parallel()
	const unwritable = "BROLGA_STATE_DIR=" + os.DevNull
	for name, prepare := range map[string]func(*testing.T, *fleet.Fleet){
		"never formatted": func(*testing.T, *fleet.Fleet) {},
		"nothing else is writable": func(t *testing.T, f *fleet.Fleet) {
			f.Server.Env = []string{unwritable}
			r := harness.BrolgaTools().WithEnv(unwritable).Run(t, "", "kafka-storage", "format", "-t", f.ClusterID, "-c", f.Nodes[0].Config(t))
			if r.Code != 0 || !strings.Contains(r.Stderr, "may start a new cluster") {
				t.Fatalf("kafka-storage exited with %d, want 0 and a warning:\n%s", r.Code, r.Stderr)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := fleet.New(t, 1)
			prepare(t, f)
			id := runAndStop(t, f)
			unmount(t, f.Nodes[0])
			if runAndStop(t, f) == id {
				t.Errorf("the new cluster has the old ID %s", id)
			}
		})
	}
}
