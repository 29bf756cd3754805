//go:build integration

package console

import (
	"bufio"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// chromium returns the browser's path.
func chromium(t *testing.T) string {
	t.Helper()
	for _, name := range []string{"chromium", "chromium-headless-shell"} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	harness.FailMissing(t, "Chromium")
	return ""
}

// event is a line of output from report.mjs: a test result or a diagnostic.
type event struct {
	Note   string `json:"note"`
	Name   string `json:"name"`
	Passed bool   `json:"passed"`
	Detail string `json:"detail"`
}

// runBrowser runs a file of browser tests and reports each as a subtest.
func runBrowser(t *testing.T, file string, env ...string) {
	t.Helper()
	dir := filepath.Join(harness.Root(t), "test/e2e/console/browser")
	if _, err := os.Stat(filepath.Join(dir, "node_modules/playwright-core")); err != nil {
		harness.FailMissing(t, "playwright-core")
	}
	cmd := exec.CommandContext(t.Context(), "node", "--test", "--test-reporter", "./report.mjs", file)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), append(env, "CHROMIUM="+chromium(t))...)
	out, err := cmd.Output()
	n := 0
	for lines := bufio.NewScanner(strings.NewReader(string(out))); lines.Scan(); {
		var e event
		if json.Unmarshal(lines.Bytes(), &e) != nil || e.Name == "" {
			if e.Note != "" {
				t.Log(e.Note)
			}
			continue
		}
		n++
		t.Run(e.Name, func(t *testing.T) {
			if !e.Passed {
				t.Error(e.Detail)
			}
		})
	}
	if n == 0 {
		t.Errorf("the browser's tests did not run: %v\n%s", err, out)
	} else if err != nil && !t.Failed() {
		t.Errorf("the browser's run failed although its %d tests passed: %v\n%s", n, err, out)
	}
}
