//go:build integration

package compat

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestOrderedQueueTutorial follows the tutorial. A command that is followed by its output is repeated until it prints that.
func TestOrderedQueueTutorial(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka does not keep keys in order")
	}
	t.Parallel()
	page, err := os.ReadFile("../../../docs/tutorials/ordered-queue.md")
	if err != nil {
		t.Fatal(err)
	}
	b, dir := harness.Start(t, "share.coordinator.state.topic.num.partitions=1"), t.TempDir()
	python := filepath.Join(harness.Root(t), "test/e2e/compat/python/venv/bin")

	run := func(script string) string {
		cmd := exec.Command("bash", "-ec", `brolga() { "$BROLGA" "$@"; }; `+script)
		cmd.Dir, cmd.SysProcAttr = dir, &syscall.SysProcAttr{Setpgid: true}
		cmd.Env = append(os.Environ(), "PATH="+python+":"+os.Getenv("PATH"), "BROLGA="+harness.Binary(t),
			"BROLGA_BOOTSTRAP_SERVER="+b.Address, "BROLGA_CONFIG_DIR="+os.DevNull)
		output, err := cmd.CombinedOutput()
		if strings.Contains(script, "& done") {
			t.Cleanup(func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) })
		}
		notYet := strings.HasPrefix(script, "cat ") || strings.HasPrefix(script, "brolga group describe")
		if (err != nil && !notYet) || strings.Contains(string(output), "Warning") {
			t.Fatalf("%s: %v\n%s", script, err, output)
		}
		return string(output)
	}
	words := func(text string) string { return strings.Join(strings.Fields(text), " ") }

	var command string
	for _, block := range regexp.MustCompile("(?s)```(\\w+)\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		switch language, text := block[1], block[2]; language {
		case "python":
			text = strings.ReplaceAll(text, "localhost:9092", b.Address)
			if err := os.WriteFile(filepath.Join(dir, "worker.py"), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		case "sh":
			command = text
			run(command)
		default:
			waittest.Eventually(t, func() error {
				if got := run(command); !strings.Contains(words(got), words(text)) {
					return fmt.Errorf("%s printed:\n%swant:\n%s", command, got, text)
				}
				return nil
			})
		}
	}
}
