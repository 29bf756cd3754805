//go:build integration

package docker

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// TestMountedProperties verifies that a server.properties mounted at any path used by Kafka images is picked up,
// whether the file or its directory is mounted.
func TestMountedProperties(t *testing.T) {
	dir := t.TempDir()
	const text = "process.roles=broker,controller\nnode.id=7\ncontroller.quorum.voters=7@localhost:9093\n" +
		"controller.listener.names=CONTROLLER\n" +
		"listeners=PLAINTEXT://:9092,CONTROLLER://:9093\nadvertised.listeners=PLAINTEXT://localhost:9092\nnum.partitions=4\n"
	file := filepath.Join(dir, "server.properties")
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(dir, 0o755); err != nil { // the container runs as a different user
		t.Fatal(err)
	}
	containers := map[string]string{}
	for _, mount := range []string{
		file + ":/opt/kafka/config/server.properties:ro", file + ":/opt/bitnami/kafka/config/server.properties:ro",
		dir + ":/bitnami/kafka/config", dir + ":/mnt/shared/config",
	} {
		id := strings.TrimSpace(must(t, "docker", "run", "--detach", "--volume", mount, "brolga/brolga"))
		t.Cleanup(func() {
			if out, err := exec.Command("docker", "rm", "--force", "--volumes", id).CombinedOutput(); err != nil {
				t.Errorf("docker rm: %v: %s", err, out)
			}
		})
		containers[mount] = id
	}
	for mount, id := range containers {
		waittest.Eventually(t, func() error {
			r := runInContainer(t, id, "", "kafka-topics", "--create", "--if-not-exists", "--topic", "a", "--bootstrap-server", "localhost:9092")
			if r.code != 0 {
				return fmt.Errorf("%s: %s%s", mount, r.stderr, must(t, "docker", "logs", "--tail", "5", id))
			}
			return nil
		})
		r := runInContainer(t, id, "", "/opt/bitnami/kafka/bin/kafka-topics.sh", "--describe", "--topic", "a",
			"--bootstrap-server", "localhost:9092")
		if !strings.Contains(r.stdout, "PartitionCount: 4\t") || !strings.Contains(r.stdout, "Leader: 7\t") {
			t.Errorf("%s: %q %q", mount, r.stdout, r.stderr)
		}
	}
}
