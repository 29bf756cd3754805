package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/process"
)

func TestCommandLine(t *testing.T) {
	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{"", 0, "Everyday tasks:"}, {"--help", 0, "Everyday tasks:"}, {"help", 0, "Everyday tasks:"},
		{"help topics", 0, "--under-replicated-partitions"}, {"version", 0, "Kafka " + process.Version},
		{"--version", 0, "Kafka " + process.Version}, {"help storage check", 0, "brolga storage check"},
		{"cluster --help", 0, "cluster-id"}, {"storage format --help", 0, "--cluster-id"}, {"storage --version", 0, process.Version},
		{"help role lst", 2, "Did you mean list?"}, {"role --list", 2, "Did you mean list?"}, {"--json version", 0, `"kafkaVersion"`},
		{"bakup", 2, "Did you mean backup?"}, {"kafka-topics.sh --version", 0, process.Version}, {"completion tcsh", 2, "Unsupported shell tcsh"},
		{"topics list", 2, "Did you mean brolga topic list?"}, {"acls create", 2, "Did you mean brolga acl create?"},
		{"topics --version", 0, process.Version}, {"kafka-topics list --version", 0, process.Version}, {"completion", 2, "Specify a shell"},
		{"topic create t --partition 3", 2, "Did you mean --partitions?"}, {"consume --topic t", 2, "Give the topic as an argument"},
		{"topic purge t", 2, "delete-records TOPIC --all?"}, {"group lag g", 2, "Did you mean brolga group describe?"},
		{"consume t -o json", 2, "Did you mean --json?"},
		{"topic list -o json", 2, "Did you mean --json?"}, {"consume -t t", 2, "Give the topic as an argument"},
		{"consume t --from-beginning", 2, "oldest record by default"}, {"consume t --folow", 2, "Did you mean --follow?"},
		{"completion bash", 0, "complete -o default -o nospace -F __start_brolga kafka-topics\n"},
		{"completion zsh", 0, "compdef _brolga kafka-topics\n"}, {"completion fish", 0, "complete -c kafka-topics -n"},
	} {
		env, stdout, stderr := clitest.Env("")
		code := Run(env, "brolga", strings.Fields(c.args))
		if text := stdout.String() + stderr.String(); code != c.code || !strings.Contains(text, c.want) {
			t.Errorf("brolga %s: exit %d, want %d and %q:\n%s", c.args, code, c.code, c.want, text)
		}
	}
}

// TestCompletion verifies completion of a tool's options and subcommands under any of its names, and of a cluster's
// topics and groups.
func TestCompletion(t *testing.T) {
	bootstrap := clitest.StartFake(t)
	env, _, _ := clitest.Env("")
	if code := Run(env, "kafka-topics", []string{"--bootstrap-server", bootstrap, "--create", "--topic", "pizza"}); code != 0 {
		t.Fatalf("exit %d", code)
	}
	for _, c := range []struct {
		program string
		args    []string
		want    []string
	}{
		{"brolga", []string{"topi"}, []string{"topic", "topics"}},
		{"brolga", []string{"topics", "--al"}, []string{"--alter"}},
		{"kafka-topics.sh", []string{"--al"}, []string{"--alter"}},
		{"kafka-features", []string{"d"}, []string{"describe", "disable", "downgrade"}},
		{"kafka-features", []string{"describe", "--no"}, []string{"--node-id"}},
		{"kafka-topics", []string{"--bootstrap-server", bootstrap, "--topic", ""}, []string{"pizza"}},
	} {
		env, stdout, _ := clitest.Env("")
		Run(env, c.program, append([]string{cobra.ShellCompNoDescRequestCmd}, c.args...))
		lines := strings.Split(strings.TrimSpace(stdout.String()), "\n")
		if got := lines[:len(lines)-1]; !slices.Equal(got, c.want) {
			t.Errorf("%s %q: %q, want %q", c.program, c.args, got, c.want)
		}
	}
}
