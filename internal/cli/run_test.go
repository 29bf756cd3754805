package cli

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/clitest"
)

func TestRunUnknown(t *testing.T) {
	env, stdout, stderr := clitest.Env("")
	if code := Run(env, "brolga", []string{"nonsense"}); code != 2 || !strings.Contains(stderr.String(), `unknown command "nonsense"`) {
		t.Errorf("exit %d, %q", code, stderr)
	}
	if code := Run(env, "/usr/bin/brolga", []string{}); code != 0 {
		t.Errorf("exit %d", code)
	}
	for _, tool := range tools() {
		if !strings.Contains(stdout.String(), "\n  "+tool.name+" ") { // scripts/link-tools.sh depends on this format
			t.Errorf("the help does not list %s", tool.name)
		}
	}
}

// TestRunByName verifies that a tool can be selected by the program name or by a subcommand.
func TestRunByName(t *testing.T) {
	for _, call := range [][]string{{"/opt/kafka/bin/kafka-storage.sh", "random-uuid"}, {"kafka-storage", "random-uuid"},
		{"brolga", "storage", "random-uuid"}, {"brolga", "kafka-storage.sh", "random-uuid"}} {
		env, stdout, stderr := clitest.Env("")
		if code := Run(env, call[0], call[1:]); code != 0 || len(stdout.String()) != 23 {
			t.Errorf("%v: exit %d, %q%q", call, code, stdout, stderr)
		}
	}
}

func TestRunClassKnowsEveryTool(t *testing.T) {
	withClass := slices.Collect(maps.Values(toolOfClass))
	for _, tool := range tools() {
		// The schema tools are a producer or consumer with other defaults, and the other two are only scripts.
		isScript := tool.name == "kafka-run-class" || tool.name == "kafka-server-stop" ||
			strings.Contains(strings.TrimPrefix(tool.name, "kafka-"), "-console-")
		if strings.HasPrefix(tool.name, "kafka-") && !isScript && !slices.Contains(withClass, tool.name) {
			t.Errorf("kafka-run-class cannot run %s", tool.name)
		}
	}
}

func TestRunClassWithoutAClassPrintsTheUsage(t *testing.T) {
	for _, args := range [][]string{nil, {"-name", "broker"}} {
		env, _, stderr := clitest.Env("")
		if code := runClass(env, args); code != 1 {
			t.Errorf("%q: exit code %d, want 1", args, code)
		}
		if !strings.HasPrefix(stderr.String(), "USAGE: ") {
			t.Errorf("%q: printed %q, want the usage", args, stderr)
		}
	}
}

func TestFind(t *testing.T) {
	for _, name := range []string{"kafka-topics", "kafka-topics.sh", "topics", filepath.Join("/usr/bin", "kafka-topics.sh")} {
		if tool, ok := find(name); !ok || tool.name != "kafka-topics" {
			t.Errorf("find(%q) = %q, %v", name, tool.name, ok)
		}
	}
	for _, name := range []string{"run-class", "brolga", "kafka", "nonsense", ""} {
		if tool, ok := find(name); ok {
			t.Errorf("find(%q) = %q", name, tool.name)
		}
	}
}
