//go:build integration

package apps

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// connectStandalone stands in for the script of Kafka's download, which Maven does not have. Like that script, it leaves the file
// connectors off the class path, so that only plugin.path can provide them.
const connectStandalone = `#!/bin/sh
exec java -Xmx256m -XX:TieredStopAtLevel=1 -cp "$(ls libs/*.jar | grep -v connect-file | paste -sd:)" \
  org.apache.kafka.connect.cli.ConnectStandalone "$@"
`

// TestConnectorsGuide saves the files of each recipe, runs its command, and waits for the record in the connector's output.
func TestConnectorsGuide(t *testing.T) {
	blocks := harness.CodeBlocks(t, "docs/use/connectors.md")
	python := filepath.Join(harness.Root(t), "test/e2e/apps/python/venv/bin")
	if _, err := os.Stat(python); err != nil {
		harness.FailMissing(t, "Quix Streams")
	}
	for heading, recipe := range map[string]struct {
		files        []string
		output, want string
	}{
		"Run Kafka Connect":             {[]string{"worker.properties", "sink.properties"}, "receipts.txt", `{"item": "tea"}`},
		"Run a connector without a JVM": {[]string{"sink.py"}, "receipts.csv", `alice,"{""item"": ""tea""}"`},
	} {
		t.Run(heading, func(t *testing.T) {
			broker := harness.Start(t)
			addresses := strings.NewReplacer("localhost:9092", broker.Address, ":8083", fmt.Sprint(":", harness.FreePort(t)))
			var steps []string
			for _, block := range blocks {
				if block.Heading == heading {
					steps = append(steps, addresses.Replace(block.Text))
				}
			}
			if len(steps) != len(recipe.files)+1 {
				t.Fatalf("found %d blocks, want %v and a command", len(steps), recipe.files)
			}
			dir := kafkaDownload(t)
			for i, name := range recipe.files {
				if err := os.WriteFile(filepath.Join(dir, name), []byte(steps[i]), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			cmd := exec.CommandContext(t.Context(), "bash", "-ec", blocks[0].Text+"exec "+steps[len(steps)-1])
			cmd.Dir = dir
			cmd.Env = append(os.Environ(), "BROLGA_BOOTSTRAP_SERVER="+broker.Address,
				"PATH="+python+":"+filepath.Dir(harness.Binary(t))+":"+os.Getenv("PATH"))
			logOnFailure(t, harness.StartProgram(t, cmd))
			waittest.Within(t, 3*time.Minute, func() error {
				text, err := os.ReadFile(filepath.Join(dir, recipe.output))
				if err == nil && !strings.Contains(string(text), recipe.want) {
					return fmt.Errorf("%s contains %q, want %q", recipe.output, text, recipe.want)
				}
				return err
			})
		})
	}
}

// kafkaDownload returns a new directory with the parts of Kafka's download that Connect needs.
func kafkaDownload(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	err := errors.Join(
		os.Symlink(filepath.Join(harness.Root(t), "test/e2e/compat/java/target/connect"), filepath.Join(dir, "libs")),
		os.Mkdir(filepath.Join(dir, "bin"), 0o700),
		os.WriteFile(filepath.Join(dir, "bin/connect-standalone.sh"), []byte(connectStandalone), 0o700),
	)
	if err != nil {
		t.Fatal(err)
	}
	return dir
}
