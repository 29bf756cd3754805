//go:build integration

package ephemeral

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/brolga-io/brolga/test/harness"
)

// TestExamples runs each example with its own test runner, in a copy of its directory. It then runs it with a broker that
// fails to start, which the fixture must report instead of hanging.
func TestExamples(t *testing.T) {
	t.Parallel()
	compat := filepath.Join(harness.Root(t), "test", "compat")
	for _, e := range []struct {
		name, needs, passed string
		command             []string
	}{
		{"pytest", "python/venv/bin/pytest", `\b2 passed`, []string{compat + "/python/venv/bin/python", "-m", "pytest"}},
		{"node", "kafkajs/node_modules", `\bpass 1\b`, []string{"npm", "test"}},
		{"junit", "java/target/junit.stamp", `Tests run: 1, Failures: 0, Errors: 0, Skipped: 0`, []string{"mvn", "--offline", "-B", "test"}},
	} {
		t.Run(e.name, func(t *testing.T) {
			t.Parallel()
			needs := filepath.Join(compat, e.needs)
			if _, err := os.Stat(needs); err != nil {
				harness.FailMissing(t, e.needs)
			}
			dir, tmp := t.TempDir(), t.TempDir()
			for _, pattern := range []string{"*.*", "src"} { // not the output of a run in the checkout
				files, _ := filepath.Glob(filepath.Join(harness.Root(t), "examples", e.name, pattern))
				for _, file := range files {
					check(t, exec.Command("cp", "-R", file, dir).Run())
				}
			}
			if e.name == "node" {
				check(t, os.Symlink(needs, filepath.Join(dir, "node_modules")))
			}
			run := func(brolga string) ([]byte, error) {
				ctx, cancel := context.WithTimeout(t.Context(), 3*patience)
				defer cancel()
				cmd := exec.CommandContext(ctx, e.command[0], e.command[1:]...)
				cmd.Dir, cmd.WaitDelay = dir, time.Second
				cmd.Env = append(os.Environ(), "BROLGA="+brolga, "TMPDIR="+tmp, "JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC")
				return cmd.CombinedOutput()
			}
			if out, err := run(harness.Binary(t)); err != nil || !regexp.MustCompile(e.passed).Match(out) {
				t.Errorf("%v\n%s", err, out)
			}
			if left, _ := filepath.Glob(filepath.Join(tmp, "brolga-*")); len(left) > 0 {
				t.Errorf("left behind: %v", left)
			}
			if e.name == "junit" && !harness.Full() {
				return // Maven is slow
			}
			if out, err := run("false"); err == nil || !regexp.MustCompile(`brolga exited with code 1`).Match(out) {
				t.Errorf("with a broker that fails: %v\n%s", err, out)
			}
		})
	}
}
