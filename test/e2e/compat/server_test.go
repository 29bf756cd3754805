//go:build integration

package compat

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// onlyBrolga skips cases for which Kafka prints a stack trace.
func onlyBrolga(t *testing.T) {
	t.Helper()
	if harness.Kafka() {
		t.Skip("tests brolga's own command line")
	}
}

// server runs `brolga server` with arguments in an empty directory.
func server(t *testing.T, args ...string) *harness.Process {
	t.Helper()
	return harness.RunServer(t, t.TempDir(), append(args, "--override", "console.listener=none", "--override", "metrics.listener=none")...)
}

// TestServerRejectsInvalidConfig verifies that a configuration error is reported in one line, with exit code 1.
func TestServerRejectsInvalidConfig(t *testing.T) {
	t.Parallel()
	onlyBrolga(t)
	file := filepath.Join(t.TempDir(), "server.properties")
	if err := os.WriteFile(file, []byte("process.roles=broker\nnode.id=1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct{ name, want, arg, value string }{
		{"bad number", "Invalid value many for configuration num.partitions: Not a number of type INT", "--override", "num.partitions=many"},
		{"out of range", "Invalid value 0 for configuration num.partitions: Value must be at least 1", "--override", "num.partitions=0"},
		{"listener without protocol", "Error creating broker listeners from '[FOO://127.0.0.1:0]': No security protocol defined for listener FOO",
			"--override", "listeners=FOO://127.0.0.1:0"},
		{"unroutable", "advertised.listeners cannot use the nonroutable meta-address 0.0.0.0. Use a routable IP address.",
			"--override", "advertised.listeners=PLAINTEXT://0.0.0.0:9092"},
		{"no quorum", `Missing required configuration "controller.listener.names" which has no default value.`, file, ""},
		{"no file", "no such file or directory", "missing.properties", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			args := []string{tt.arg}
			if tt.value != "" {
				args = append(args, tt.value)
			}
			p := server(t, args...)
			if code := p.Wait(t, waittest.Timeout); code != 1 {
				t.Errorf("exit code %d", code)
			}
			output := strings.TrimSpace(p.Stderr.String())
			if !strings.Contains(output, tt.want) || strings.Contains(output, "\n") {
				t.Errorf("said %q, want %q", output, tt.want)
			}
		})
	}
}

// TestServerToleratesUnknownKeys verifies that unknown keys are logged in one line and otherwise ignored.
func TestServerToleratesUnknownKeys(t *testing.T) {
	t.Parallel()
	onlyBrolga(t)
	b := harness.Start(t, "jmx.port=9999", "confluent.support.customer.id=anonymous", "zookeeper.connect=zoo1:2181")
	lines := 0
	for line := range strings.Lines(b.Log()) {
		if strings.Contains(line, "jmx.port") {
			lines++
			if !strings.Contains(line, "confluent.support.customer.id") || !strings.Contains(line, "INFO") {
				t.Errorf("unknown keys are reported as %q", line)
			}
		}
	}
	if starts := strings.Count(b.Log(), "Starting brolga"); lines != starts { // a restored cluster has started twice
		t.Errorf("%d lines about unknown keys in\n%s", lines, b.Log())
	}
}

// TestServerLogsReadiness verifies the startup log lines that scripts and containers wait for.
func TestServerLogsReadiness(t *testing.T) {
	t.Parallel()
	onlyBrolga(t)
	b := harness.Start(t)
	waittest.Eventually(t, func() error { // the server is ready before it logs this
		if !strings.Contains(b.Log(), "Kafka Server started") {
			return errors.New("the log does not say that the server has started")
		}
		return nil
	})
	for _, line := range []string{
		`\[KafkaServer id=1\] started`,
		`Transitioning from RECOVERY to RUNNING`,
		`Kafka Server started \(kafka\.server\.KafkaRaftServer\)`,
	} {
		if !regexp.MustCompile(line).MatchString(b.Log()) {
			t.Errorf("no line like %s in\n%s", line, b.Log())
		}
	}
	if !strings.Contains(b.Log(), b.Address) {
		t.Errorf("the log lacks the advertised listeners: %s", b.Address)
	}
	if !regexp.MustCompile(`(?m)^\[\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}\] INFO `).MatchString(b.Log()) {
		t.Errorf("lines are not in Kafka's form:\n%s", b.Log())
	}
}

// TestServerLocksItsData verifies that two processes cannot use the same data directory.
func TestServerLocksItsData(t *testing.T) {
	t.Parallel()
	onlyBrolga(t)
	b := harness.Start(t)
	dir := filepath.Join(b.Dir, "data")
	p := server(t, "--override", "log.dirs="+dir, "--override", fmt.Sprintf("listeners=PLAINTEXT://127.0.0.1:%d", harness.FreePort(t)))
	if code := p.Wait(t, waittest.Timeout); code != 1 {
		t.Errorf("exit code %d", code)
	}
	want := "the data directory " + dir + " is used by another process"
	if output := strings.TrimSpace(p.Stderr.String()); !strings.Contains(output, want) || strings.Contains(output, "\n") {
		t.Errorf("said %q, want %q", output, want)
	}
	harness.CreateTopic(t, b.Address, "undisturbed", 1)
}

// TestServerKeepsItsIdentity verifies that a node does not start with the data directory of another node.
func TestServerKeepsItsIdentity(t *testing.T) {
	t.Parallel()
	onlyBrolga(t)
	b := harness.Start(t)
	b.Stop(t)
	p := server(t, "--override", "log.dirs="+filepath.Join(b.Dir, "data"), "--override", "node.id=7",
		"--override", "listeners=PLAINTEXT://127.0.0.1:0")
	if code := p.Wait(t, waittest.Timeout); code != 1 {
		t.Errorf("exit code %d", code)
	}
	if output := strings.TrimSpace(p.Stderr.String()); !strings.Contains(output, "belongs to node 1, but this node is 7") ||
		strings.Contains(output, "\n") {
		t.Errorf("said %q", output)
	}
}
