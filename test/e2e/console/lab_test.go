//go:build integration

package console

import (
	"context"
	"net"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// labBrokers is the default number of brokers in a lab.
const labBrokers = 3

// startLab runs "brolga lab" with flags until the test ends and returns the environment variables for the browser tests.
func startLab(t *testing.T, flags ...string) []string {
	t.Helper()
	chromium(t)
	port := harness.FreePorts(t, labBrokers)
	url := "http://" + net.JoinHostPort("127.0.0.1", strconv.Itoa(harness.FreePort(t)))
	cmd := exec.CommandContext(context.WithoutCancel(t.Context()), harness.Binary(t), "lab", "--registry-port", "0", "--http-proxy-port", "0",
		"--catalog-port", "0",
		"--port", strconv.Itoa(port), "--controller-port", strconv.Itoa(harness.FreePorts(t, labBrokers)), "--console", url, "--dir", t.TempDir())
	cmd.Args = append(cmd.Args, flags...)
	var out harness.Output
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	t.Cleanup(func() {
		cmd.Process.Signal(syscall.SIGTERM)
		select {
		case <-ended:
		case <-time.After(20 * time.Second):
			cmd.Process.Kill()
			t.Error("the lab did not end")
		}
		if t.Failed() {
			t.Logf("the lab's log:\n%s", out.String())
		}
	})
	out.Until(t, waittest.Timeout, "the lab's console", func(text string) bool { return strings.Contains(text, url) })
	return envOf(t, url, net.JoinHostPort("localhost", strconv.Itoa(port)))
}

// startDemo is startLab with the demo shop, which is the sample data of all tests that need no exact values.
func startDemo(t *testing.T, brokers int) []string {
	t.Helper()
	registry := harness.FreePorts(t, 10*(brokers-1)+1) // the brokers' registries are ten ports apart
	return startLab(t, "--demo", "--brokers", strconv.Itoa(brokers), "--registry-port", strconv.Itoa(registry))
}

// TestScreenshots takes the pictures of the documentation for scripts/screenshots.sh.
func TestScreenshots(t *testing.T) {
	if screenshots(t) == "" {
		t.Skip("CONSOLE_SCREENSHOTS is not set")
	}
	runBrowser(t, "screenshots.test.mjs", startDemo(t, labBrokers)...)
}
