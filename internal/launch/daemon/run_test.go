package daemon

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// TestRunReportsErrorsOnOneLine verifies that a user error causes exit code 1 and a single line on standard error.
func TestRunReportsErrorsOnOneLine(t *testing.T) {
	n := start(t, t.TempDir())
	defer n.stop()
	file := func(text string) string {
		path := filepath.Join(t.TempDir(), "server.properties")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for what, tc := range map[string]struct {
		args []string
		want string
	}{
		"taken port":       {override(t.TempDir(), "listeners=PLAINTEXT://"+n.address()), "Failed to listen on PLAINTEXT://" + n.address()},
		"bad value":        {override(t.TempDir(), "num.partitions=many"), "Invalid value many for configuration num.partitions"},
		"out of range":     {override(t.TempDir(), "num.partitions=0"), "Invalid value 0 for configuration num.partitions"},
		"unknown protocol": {override(t.TempDir(), "listeners=FOO://127.0.0.1:0"), "No security protocol defined for listener FOO"},
		"a super user": {override(t.TempDir(), "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
			"super.users=admin"), "Invalid value admin for configuration super.users: expected a string in format " +
			"principalType:principalName"},
		"a foreign class": {override(t.TempDir(), "authorizer.class.name=com.example.Mine", "allow.everyone.if.no.acl.found=true"),
			"Class com.example.Mine could not be found"},
		"not key=value": {[]string{"--override", "x"}, "Invalid command line properties: x"},
		"no file":       {[]string{"/nonexistent/server.properties"}, "Failed to read the configuration"},
		"no roles":      {[]string{file("broker.id=1\nlog.dirs=" + t.TempDir())}, `Missing required configuration "process.roles"`},
		"two ids":       {override(t.TempDir(), "broker.id=2"), "`node.id` and `broker.id` must be set to the same value"},
		"not formatted": {[]string{file("node.id=3\nprocess.roles=broker\nlisteners=PLAINTEXT://127.0.0.1:0\n" +
			"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,C:PLAINTEXT\n" +
			"controller.listener.names=C\ncontroller.quorum.voters=1@127.0.0.1:9093,2@127.0.0.1:9095\nlog.dirs=" + t.TempDir())},
			"format the data directory"},
	} {
		var stdout, stderr bytes.Buffer
		if code := Run(tc.args, &stdout, &stderr); code != 1 {
			t.Errorf("%s: code %d", what, code)
		}
		mustBeOneLine(t, stderr.String(), tc.want)
	}
}

// override converts settings to arguments.
func override(dir string, more ...string) []string {
	var args []string
	for _, s := range settings(dir, more...) {
		args = append(args, "--override", s)
	}
	return args
}

// TestLegacyNodeID verifies that ZooKeeper-era files, which set broker.id instead of node.id, are accepted.
func TestLegacyNodeID(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "server.properties")
	text := "broker.id=5\nprocess.roles=broker,controller\nlisteners=PLAINTEXT://127.0.0.1:0\n" +
		"zookeeper.connect=zoo:2181\nlog.dirs=" + dir + "/data\n"
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	cfg, err := Load([]string{path, "--override", "controller.listener.names=C", "--override=controller.quorum.voters=5@127.0.0.1:1",
		"--override", "listeners=PLAINTEXT://127.0.0.1:0,C://127.0.0.1:0", "--override",
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,C:PLAINTEXT"})
	if err != nil {
		t.Fatal(err)
	}
	if cfg.NodeID() != 5 || cfg.Int("broker.id") != 5 {
		t.Errorf("node %d", cfg.NodeID())
	}
}

// TestLogFormat verifies that log.format=json makes every line a JSON object, and that a signal causes exit code 0.
func TestLogFormat(t *testing.T) {
	for format, wantJSON := range map[string]bool{"text": false, "json": true} {
		signals, stdout, stderr := make(chan os.Signal, 2), &logText{}, &logText{}
		o := Options{Signals: signals, Started: func() { signals <- syscall.SIGTERM }}
		if code := RunWith(override(t.TempDir(), "log.format="+format), o, stdout, stderr); code != 0 {
			t.Fatalf("exit code = %d, want 0: %s", code, stderr)
		}
		if !strings.Contains(stdout.String(), "Terminating process due to signal SIGTERM") {
			t.Errorf("log = %q, want a line about SIGTERM", stdout)
		}
		for line := range strings.Lines(stdout.String()) {
			if got := json.Valid([]byte(line)); got != wantJSON {
				t.Errorf("log.format=%s: %q is JSON: got %t, want %t", format, line, got, wantJSON)
			}
		}
	}
}

func TestLoadResolvesConfigProviders(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "values.properties")
	if err := os.WriteFile(path, []byte("rack=r7\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	cfg := must(Load(override(t.TempDir(), "config.providers=vault", "broker.rack=${vault:"+path+":rack}",
		"config.providers.vault.class=org.apache.kafka.common.config.provider.FileConfigProvider")))(t)
	mustEqual(t, cfg.String("broker.rack"), "r7")
}
