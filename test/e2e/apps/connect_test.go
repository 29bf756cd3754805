//go:build integration

package apps

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// worker writes the properties of a distributed worker with exactly-once sources. It returns
// the file and the address of the worker's REST API.
func worker(t *testing.T, f *fleet.Fleet, more ...string) (properties, rest string) {
	t.Helper()
	rest = fmt.Sprintf("http://127.0.0.1:%d", harness.FreePort(t))
	lines := append([]string{
		"bootstrap.servers=" + f.Bootstrap(),
		"group.id=connect",
		"exactly.once.source.support=enabled",
		"config.storage.topic=connect-configs",
		"offset.storage.topic=connect-offsets",
		"offset.storage.partitions=5",
		"status.storage.topic=connect-status",
		"key.converter=org.apache.kafka.connect.storage.StringConverter",
		"value.converter=org.apache.kafka.connect.storage.StringConverter",
		"plugin.discovery=service_load",
		"scheduled.rebalance.max.delay.ms=0", // so that a restarted worker does not wait for the old one
		"session.timeout.ms=6000",
		"heartbeat.interval.ms=1000",
		"listeners=" + rest,
	}, more...)
	properties = filepath.Join(t.TempDir(), "worker.properties")
	if err := os.WriteFile(properties, []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return properties, rest
}

// configure creates a connector, retrying until the worker accepts it.
func configure(t *testing.T, rest, name, config string) {
	t.Helper()
	client := http.Client{Timeout: 30 * time.Second}
	waittest.Eventually(t, func() error {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPut, rest+"/connectors/"+name+"/config", strings.NewReader(config))
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Content-Type", "application/json")
		resp, err := client.Do(r)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		if err == nil && resp.StatusCode/100 != 2 {
			err = fmt.Errorf("%s: %s", resp.Status, text)
		}
		return err
	})
}

// TestConnect verifies that a distributed worker with exactly.once.source.support copies each line of a file to a topic
// once, with its offset in the same transaction. When the worker is killed, its successor resumes after the last
// committed transaction.
func TestConnect(t *testing.T) {
	f := startThree(t)
	createTopics(t, f, 3, "lines")
	properties, rest := worker(t, f)
	p := logOnFailure(t, harness.ConnectDistributed(t, properties))
	lines, err := os.Create(filepath.Join(t.TempDir(), "lines"))
	if err != nil {
		t.Fatal(err)
	}
	defer lines.Close()
	configure(t, rest, "file", fmt.Sprintf(`{"connector.class": "FileStreamSource", "tasks.max": "1", "file": %q, "topic": "lines",
		"exactly.once.support": "required", "transaction.boundary": "interval", "transaction.boundary.interval.ms": "300"}`, lines.Name()))
	stop := repeatCalls(func(i int) {
		if _, err := fmt.Fprintln(lines, i); err != nil {
			t.Error(err)
		}
	})
	killEach(t, f, "lines")
	p.Kill()
	p = logOnFailure(t, harness.ConnectDistributed(t, properties))
	awaitGrowth(t, f, "lines", "after the worker was killed")
	n := stop()
	waittest.Eventually(t, func() error {
		if _, err := fmt.Fprintln(lines, end); err != nil { // a transaction that is due is committed only with the next batch
			t.Fatal(err)
		}
		return checkOnceEach(t, f, "lines", n)
	})
	p.Kill() // no more records are expected
	if err := checkOnceEach(t, f, "lines", n); err != nil {
		t.Error(err)
	}
}
