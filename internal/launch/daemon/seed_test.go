package daemon

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/launch/services"
)

func seedFile(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "seed.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestSeedingOnlyAddsWhatIsMissing(t *testing.T) {
	dir := t.TempDir()
	for _, c := range []struct {
		file, want string
		code       int
	}{
		{"topics: [{nam: t}]", "seed.yaml:1: unknown field", 1},
		{"{topics: [{name: t, partitions: 2}], configs: {log.retention.ms: 9000}}", "Applied: create configs", 0},
		{"topics: [{name: t, partitions: 1, configs: {retention.ms: 1}}]", "Left the existing topic t unchanged", 0},
		{"configs: {log.retention.ms: 1}", "would change log.retention.ms: 9000 -> 1", 0},
		{"configs: {log.retention.ms: 1} # again", "has not changed since", 0},
		{"configs: {log.retention.bytes: 1, message.max.bytes: 9000}", "Applied: create configs", 0},
		{`schemas: [{subject: s, type: avro, schema: '"int"'}]`, "Applied: create schema s", 0},
		{"topics: [{name: u, replicationFactor: 3}]", "seed.yaml:1: cannot create topic u", 1},
	} {
		signals, out := make(chan os.Signal, 2), &logText{}
		args := append(override(dir, services.RegistryKey+"=http://127.0.0.1:0"), applyFlag, seedFile(t, c.file))
		code := RunWith(args, Options{Signals: signals, Started: func() { signals <- syscall.SIGTERM }}, out, out)
		if code != c.code || !strings.Contains(out.String(), c.want) {
			t.Fatalf("%s: got exit code %d, want %d and %q:\n%s", c.file, code, c.code, c.want, out)
		}
	}
}

func TestNodeIsNotReadyWhileSeedingWaitsForBrokers(t *testing.T) {
	metrics, controller := "http://127.0.0.1:"+clitest.ClosedPort(t), "127.0.0.1:"+clitest.ClosedPort(t)
	t.Setenv("CLUSTER_ID", "4L6g3nShT-eMCtK--X86sw")
	args := override(t.TempDir(), "metrics.listener="+metrics, services.RegistryKey+"=none",
		"controller.listener.names=CONTROLLER", "node.id=1",
		"controller.quorum.voters=1@"+controller, "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://"+controller)
	args = append(args, applyFlag, seedFile(t, "topics: [{name: t, replicationFactor: 2}]"))
	signals, out, exited := make(chan os.Signal, 2), &logText{}, make(chan int, 1)
	go func() { exited <- RunWith(args, Options{Signals: signals}, out, out) }()
	waittest.Until(t, "seeding waits", func() bool { return len(exited) > 0 || strings.Contains(out.String(), "cannot be applied yet") })
	if len(exited) > 0 {
		t.Fatal(out)
	}
	resp := must(http.Get(metrics + "/readyz"))(t)
	resp.Body.Close()
	mustEqual(t, resp.StatusCode, http.StatusServiceUnavailable)
	signals <- syscall.SIGTERM
	mustEqual(t, <-exited, 0)
}
