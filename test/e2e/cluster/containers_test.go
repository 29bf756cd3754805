//go:build integration

package cluster

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestContainersFormOneDynamicQuorum starts the image's entry point with only controller.quorum.bootstrap.servers.
func TestContainersFormOneDynamicQuorum(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat("/etc/kafka"); err == nil {
		t.Skip("the entry point would write to /etc/kafka")
	}
	f, state := dynamic(t, 3), t.TempDir()
	for _, n := range f.Nodes {
		cmd := exec.Command(harness.Binary(t), "container", "run")
		listeners := "PLAINTEXT://" + n.Address + ",CONTROLLER://" + n.Controller
		cmd.Env = append(os.Environ(), "TMPDIR="+t.TempDir(), "XDG_STATE_HOME="+state, "CLUSTER_ID="+f.ClusterID,
			fmt.Sprint("KAFKA_NODE_ID=", n.ID), "KAFKA_PROCESS_ROLES=broker,controller", "KAFKA_LOG_DIRS="+filepath.Join(n.Dir, "data"),
			"KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS="+n.Get("controller.quorum.bootstrap.servers"),
			"KAFKA_LISTENERS="+listeners, "KAFKA_ADVERTISED_LISTENERS="+listeners, "KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER",
			"KAFKA_CONSOLE_LISTENER=none", "KAFKA_METRICS_LISTENER=none")
		harness.StartProgram(t, cmd)
	}
	mustVote(t, f, 1, 2, 3)

	if entries, err := os.ReadDir(state); err != nil || len(entries) > 0 {
		t.Errorf("the containers have recorded %v outside their volumes (error %v)", entries, err)
	}
}
