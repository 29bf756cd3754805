//go:build integration

package docker

import (
	"fmt"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// useLocalS3Image builds the image of the examples' S3 server from a local SeaweedFS binary.
func useLocalS3Image(t *testing.T) {
	const tools, image = "bin/tools/seaweedfs/bin", "brolga-test/seaweedfs"
	needFile(t, tools+"/weed")
	const dockerfile = "FROM brolga/brolga\nUSER root\nHEALTHCHECK NONE\nCOPY weed /usr/bin/\n"
	if r := run(t, dockerfile, "docker", "build", "-t", image, "-f", "-", tools); r.code != 0 {
		t.Fatal(r.stdout, r.stderr)
	}
	t.Setenv("S3_IMAGE", image)
}

// TestTieredStorageExample runs deploy/tiered-storage.yml.
func TestTieredStorageExample(t *testing.T) {
	useLocalS3Image(t)
	p := up(t, "docker-compose.yml", "deploy/tiered-storage.yml")
	awaitHealthy(t, "kafka1")
	l := lab{t, "kafka1"}
	await := func(want string, words ...string) {
		t.Helper()
		waittest.Eventually(t, func() error {
			if r := runInContainer(t, "kafka1", "", append(words, "--bootstrap-server", inside)...); !strings.Contains(r.stdout, want) {
				return fmt.Errorf("%v printed %s%s", words, r.stdout, r.stderr)
			}
			return nil
		})
	}
	await(": OK", "brolga", "storage", "check")
	l.prints("Created", "kafka-topics", "--create", "--topic", "events", "--config", "remote.storage.enable=true",
		"--config", "segment.ms=1000", "--config", "local.retention.ms=1000")
	l.tool("first\nsecond\n", "kafka-console-producer", "--topic", "events")
	await("events:0:2", "kafka-get-offsets", "--topic", "events", "--time", "earliest-local")

	p.do("down")
	p.do("up", "--detach")
	awaitHealthy(t, "kafka1")
	l.prints(`^first\nsecond$`, "kafka-console-consumer", "--topic", "events", "--from-beginning",
		"--max-messages", "2", "--timeout-ms", "60000")
}
