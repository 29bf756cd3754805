package harness

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// Tools is a set of kafka-* command line tools.
type Tools struct {
	Name string
	cmd  func(t testing.TB, tool string, args ...string) *exec.Cmd
}

// BrolgaTools returns brolga's tools, which are links next to the built executable.
func BrolgaTools() Tools {
	return Tools{"brolga", func(t testing.TB, tool string, args ...string) *exec.Cmd {
		path := filepath.Join(filepath.Dir(Binary(t)), tool)
		return exec.CommandContext(context.WithoutCancel(t.Context()), path, args...)
	}}
}

// JavaTools returns Apache Kafka's own tools.
func JavaTools() Tools {
	return Tools{"java", func(t testing.TB, tool string, args ...string) *exec.Cmd {
		class, ok := toolClasses[strings.TrimSuffix(tool, ".sh")]
		if !ok {
			t.Fatalf("no Java class for %s", tool)
		}
		return java(t, "tools", class, args...)
	}}
}

// WithEnv returns the same tools with additional environment variables, given as KEY=value.
func (s Tools) WithEnv(env ...string) Tools {
	return Tools{s.Name, func(t testing.TB, tool string, args ...string) *exec.Cmd {
		cmd := s.cmd(t, tool, args...)
		cmd.Env = append(cmd.Environ(), env...)
		return cmd
	}}
}

// toolClasses are the classes that Kafka's scripts run.
var toolClasses = map[string]string{
	"kafka-delegation-tokens": "org.apache.kafka.tools.DelegationTokenCommand",
	"kafka-client-metrics":    "org.apache.kafka.tools.ClientMetricsCommand",
	"kafka-topics":            "org.apache.kafka.tools.TopicCommand",
	"kafka-console-producer":  "org.apache.kafka.tools.ConsoleProducer",
	"kafka-console-consumer":  "org.apache.kafka.tools.consumer.ConsoleConsumer",
	"kafka-consumer-groups":   "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
	"kafka-get-offsets":       "org.apache.kafka.tools.GetOffsetShell",
	"kafka-configs":           "org.apache.kafka.tools.ConfigCommand",
	"kafka-delete-records":    "org.apache.kafka.tools.DeleteRecordsCommand",
	"kafka-dump-log":          "org.apache.kafka.tools.DumpLogSegments",
	"kafka-acls":              "org.apache.kafka.tools.AclCommand",
}

// Result is the output and exit code of a tool.
type Result struct {
	Stdout, Stderr string
	Code           int
}

// toolTimeout is the timeout for a tool. The slowest ones wait a minute for a broker.
const toolTimeout = 90 * time.Second

// Run runs a tool to completion.
func (s Tools) Run(t testing.TB, stdin, tool string, args ...string) Result {
	t.Helper()
	cmd := s.cmd(t, tool, args...)
	var out, err strings.Builder
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(stdin), &out, &err
	if e := cmd.Start(); e != nil {
		t.Fatalf("%s: %v", tool, e)
	}
	timer := time.AfterFunc(toolTimeout, func() { cmd.Process.Kill() })
	defer timer.Stop()
	cmd.Wait() // Wait's error is only the exit code
	return Result{out.String(), err.String(), cmd.ProcessState.ExitCode()}
}

// Start starts a tool that runs until it is stopped.
func (s Tools) Start(t testing.TB, tool string, args ...string) *Process {
	t.Helper()
	return start(t, s.cmd(t, tool, args...))
}

// Kcat runs kcat to completion.
func Kcat(t testing.TB, stdin string, args ...string) Result {
	t.Helper()
	return Tools{"kcat", func(t testing.TB, tool string, args ...string) *exec.Cmd {
		return exec.CommandContext(context.WithoutCancel(t.Context()), command(t, tool), args...)
	}}.Run(t, stdin, "kcat", args...)
}

// RunServer starts `brolga server` with these arguments in a directory. The process may exit immediately.
func RunServer(t testing.TB, dir string, args ...string) *Process {
	t.Helper()
	return Server{}.Run(t, dir, args...)
}

// Server describes how `brolga server` is run.
type Server struct {
	Binary string   // path of the executable; "" for the one under test
	Env    []string // KEY=value, added to the test's environment
}

// Run starts the server with these arguments in a directory. The process may exit immediately.
func (s Server) Run(t testing.TB, dir string, args ...string) *Process {
	t.Helper()
	if s.Binary == "" {
		s.Binary = Binary(t)
	}
	cmd := exec.CommandContext(context.WithoutCancel(t.Context()), s.Binary, append([]string{"server"}, args...)...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), s.Env...)
	return start(t, cmd)
}
