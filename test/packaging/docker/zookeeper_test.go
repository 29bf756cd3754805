//go:build integration

package docker

import (
	"fmt"
	"path"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

const (
	zooKeeperDir = "deploy/zookeeper-era"
	// tutorialProject is the project name in its .env file.
	tutorialProject = "tp-docker-kafka"
)

// tutorialContainer returns the container name of a service in zooKeeperDir.
func tutorialContainer(service string) string { return tutorialProject + "-" + service + "-1" }

// upZooKeeper starts a Compose file in zooKeeperDir and waits until its containers are healthy.
func upZooKeeper(t *testing.T, file string) *project {
	t.Helper()
	p := upAs(t, tutorialProject, path.Join(zooKeeperDir, file))
	p.awaitAll()
	return p
}

// TestZooKeeperEra verifies that the lab works with a ZooKeeper-based Compose file that has one broker and Kafka UI.
func TestZooKeeperEra(t *testing.T) {
	upZooKeeper(t, "docker-compose.yml")
	for word, want := range map[string]string{"ruok": "imok", "srvr": "Mode: standalone"} {
		if r := runInContainer(t, tutorialContainer("zoo1"), word, "nc", "localhost", "2181"); !strings.Contains(r.stdout, want) {
			t.Errorf("%s: got %q %q, want %q", word, r.stdout, r.stderr, want)
		}
	}
	l := lab{t, tutorialContainer("kafka1")}
	commandLine(l)
	committedOffsets(l)
	nativeCommands(t, l.container)
	page(t, "http://127.0.0.1:8080/actuator/health")

	report := runInContainer(t, tutorialContainer("kafka1"), "", "brolga", "doctor").stdout
	if !strings.Contains(report, "Healthy: 1 broker") || strings.Contains(report, "REPLICATION_FACTOR=3") {
		t.Errorf("brolga doctor printed:\n%s", report)
	}
	awaitClusterPage(t)
	const clusters = "http://127.0.0.1:8080/api/v1/clusters"
	add := func(query, address string) string {
		return must(t, "curl", "-s", "-H", "Content-Type: application/json", clusters+query,
			"-d", `{"name":"mine","bootstrapServers":["`+address+`"]}`)
	}
	if text := add("?dryRun=true", "localhost:9099"); !strings.Contains(text, "localhost is that container") {
		t.Errorf("an address that no cluster advertises gets no hint: %s", text)
	}
	added := add("", "localhost:9092")
	waittest.Eventually(t, func() error {
		if list := page(t, clusters); strings.Count(list, `"status":"online"`) != 2 {
			return fmt.Errorf("after %s, the page has %s", added, list)
		}
		return nil
	})
}

// TestZooKeeperEraThreeBrokers verifies that no record is lost while two of three brokers fail in turn.
func TestZooKeeperEraThreeBrokers(t *testing.T) {
	upZooKeeper(t, multiple)
	nativeCommands(t, tutorialContainer("kafka1"), tutorialContainer("kafka2"), tutorialContainer("kafka3"))
	failBrokers(lab{t, tutorialContainer("kafka1")})
}

// nativeCommands verifies that brolga's own commands reach every broker from each broker's container, without connection flags.
func nativeCommands(t *testing.T, brokers ...string) {
	t.Helper()
	must(t, "docker", "exec", brokers[0], "brolga", "topic", "create", "native", "--partitions", "3")
	for i, container := range brokers {
		const script = `for p in 0 1 2; do brolga produce native --partition $p --value pizza; done
			brolga consume native
			brolga topic describe native
			brolga group list`
		if out := must(t, "docker", "exec", container, "sh", "-ec", script); strings.Count(out, "pizza") != 3*(i+1) {
			t.Errorf("%s: want %d records, got:\n%s", container, 3*(i+1), out)
		}
		waittest.Eventually(t, func() error {
			r := runInContainer(t, container, "", "brolga", "doctor")
			if !strings.Contains(r.stdout, fmt.Sprintf("Healthy: %d broker", len(brokers))) {
				return fmt.Errorf("brolga doctor in %s printed:\n%s%s", container, r.stdout, r.stderr)
			}
			return nil
		})
	}
	must(t, "docker", "exec", brokers[0], "brolga", "topic", "delete", "native", "--yes")
}
