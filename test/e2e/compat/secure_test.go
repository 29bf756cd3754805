//go:build integration

package compat

import (
	"crypto/tls"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestSecureCommand verifies that after `brolga secure` and starting the node, every generated client file works
// unmodified, and that the certificate can be renewed while the node runs.
func TestSecureCommand(t *testing.T) {
	t.Parallel()
	dir, port := t.TempDir(), harness.FreePort(t)
	address := fmt.Sprintf("localhost:%d", port)
	brolga := func(args ...string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), harness.Binary(t), args...)
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("brolga %s: %v\n%s", strings.Join(args, " "), err, out)
		}
		return string(out)
	}
	brolga("secure", "--port", fmt.Sprint(port))
	server := harness.RunServer(t, dir, "brolga-secure/server.properties", "--override", "console.listener=none",
		"--override", "metrics.listener=none",
		"--override", "group.initial.rebalance.delay.ms=0")
	server.Stdout.Until(t, waittest.Timeout, "start", func(log string) bool { return strings.Contains(log, "Kafka Server started") })
	clients := filepath.Join(dir, "brolga-secure", "clients")

	serial := func() string {
		conn, err := tls.Dial("tcp", address, &tls.Config{InsecureSkipVerify: true})
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		return conn.ConnectionState().PeerCertificates[0].SerialNumber.String()
	}
	before := serial()
	if out := brolga("secure", "--port", fmt.Sprint(port)); !strings.Contains(out, "Renewed the certificate") {
		t.Errorf("renewed: %s", out)
	}

	for _, tools := range []harness.Tools{harness.BrolgaTools(), harness.JavaTools()} {
		topic := "by-" + tools.Name
		if r := tools.Run(t, "", "kafka-topics", "--bootstrap-server", address, "--command-config", clients+"/client.properties",
			"--create", "--topic", topic); r.Code != 0 {
			t.Errorf("tools of %s: %+v", tools.Name, r)
		}
	}
	if r := harness.Kcat(t, "", "-F", clients+"/kcat.conf", "-L"); r.Code != 0 || !strings.Contains(r.Stdout, `topic "by-java"`) {
		t.Errorf("kcat: %+v", r)
	}
	for file, want := range map[string]string{"client.py": "from Python\n", "client.js": "from Node\n", "client.go": "from Go\n"} {
		if r := harness.RunScript(t, filepath.Join(clients, file)); r.Code != 0 || !strings.HasSuffix(r.Stdout, want) {
			t.Errorf("%s: %+v", file, r)
		}
	}
	if r := harness.Kcat(t, "", "-b", address, "-L", "-m", "2"); r.Code == 0 {
		t.Errorf("the broker responded to a client without TLS or SASL: %+v", r)
	}

	server.Stdout.Until(t, waittest.Timeout, "reload", func(log string) bool {
		return strings.Contains(log, "Reloaded the TLS certificates and settings of listener SASL_SSL")
	})
	if serial() == before {
		t.Error("the node still presents the old certificate")
	}
	if r := harness.Kcat(t, "", "-F", clients+"/kcat.conf", "-L"); r.Code != 0 {
		t.Errorf("kcat with the new certificate: %+v", r)
	}
	out := brolga("secure", "--check", "--bootstrap-server", address, "--command-config", clients+"/client.properties")
	for _, want := range []string{"SASL_SSL", "users with a password", "No unprotected endpoints are exposed"} {
		if !strings.Contains(out, want) {
			t.Errorf("--check lacks %q:\n%s", want, out)
		}
	}
}
