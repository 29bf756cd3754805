//go:build integration

package docker

import (
	"fmt"
	"path"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/sched/waittest"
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
	waittest.Eventually(t, limit, func() error {
		if list := page(t, clusters); strings.Count(list, `"status":"online"`) != 2 {
			return fmt.Errorf("after %s, the page has %s", added, list)
		}
		return nil
	})
}

// TestZooKeeperEraThreeBrokers verifies that no record is lost while two of three brokers fail in turn.
func TestZooKeeperEraThreeBrokers(t *testing.T) {
	upZooKeeper(t, multiple)
	failBrokers(lab{t, tutorialContainer("kafka1")})
}
