//go:build integration

package console

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestConnectWorker creates, validates, edits and deletes a connector on a real Kafka Connect worker.
func TestConnectWorker(t *testing.T) {
	t.Parallel()
	dir, rest := t.TempDir(), "http://"+freeAddress(t)
	w := newWorld(t, "console.connect.urls=files="+rest)
	for name, lines := range map[string][]string{
		"lines.txt": {"first line", "second line"},
		"worker.properties": {
			"bootstrap.servers=" + w.broker.Address, "group.id=connect", "listeners=" + rest, "plugin.discovery=service_load",
			"key.converter=org.apache.kafka.connect.storage.StringConverter", "value.converter=org.apache.kafka.connect.storage.StringConverter",
			"config.storage.topic=connect-configs", "config.storage.replication.factor=1",
			"offset.storage.topic=connect-offsets", "offset.storage.replication.factor=1", "offset.storage.partitions=1",
			"status.storage.topic=connect-status", "status.storage.replication.factor=1", "status.storage.partitions=1",
		},
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	harness.ConnectDistributed(t, filepath.Join(dir, "worker.properties"))
	client := http.Client{Timeout: 30 * time.Second}
	waittest.Within(t, 3*time.Minute, func() error {
		resp, err := client.Get(rest + "/health")
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			return fmt.Errorf("the worker's health is %s", resp.Status)
		}
		return nil
	})
	runBrowser(t, "connect_worker.test.mjs", w.env("CONNECT_URL="+rest, "LINES_FILE="+filepath.Join(dir, "lines.txt"))...)
}
