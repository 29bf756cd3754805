package cli

import (
	"io"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/brolga/acl"
	"github.com/brolga-io/brolga/internal/cli/brolga/group"
	"github.com/brolga-io/brolga/internal/cli/brolga/records"
	"github.com/brolga-io/brolga/internal/cli/brolga/topic"
	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/native"
)

// The commands are tested against brokers in test/e2e/commands.

func TestMistakesAreRejectedBeforeConnecting(t *testing.T) {
	t.Parallel()
	address := "127.0.0.1:" + clitest.ClosedPort(t)
	for line, want := range map[string]string{
		"topic create t -p 0": "minimum is 1", "topic create t -c retention.ms": "name=value", "topic alter t": "one of --set",
		"topic delete-records t --all=false": "is required", "topic delete-records t --all --partition=": "partition numbers",
		"topic delete-records t --before-time 1700000000": "milliseconds", "topic delete-records t --before-time=-1h": "expected an age",
		"group reset-offsets g --to-earliest --to-latest": "cannot be combined", "group delete-offsets g --topic t:": "partition numbers",
		"group reset-offsets g --topic t --skip-through 1": "one partition",
		"acl delete -y": "is required", "acl delete --topic t --principal=": "is empty", "acl delete --topic t --host=": "is empty",
		"acl create --principal a --producer --topic t --deny": "cannot be combined", "acl list --principal user:a": "case-sensitive",
		"produce t --value v --tombstone": "cannot be combined", "produce t --input json --key-separator :": "cannot be combined",
		"produce t --value-schema 0": "start at 1", "consume t --filter key==": "--filter", "consume t -g g -o 1": "cannot be combined",
		"consume t --format json": "--json", "redrive t --search=": "is empty", "redrive t --filter=": "--filter",
		"work g t": "either --post or a command", "work g --post http://h": "a group, a topic", "work g t --post h:80": "expected a URL",
		"work g t --post http://h --workers 0": "from 1 to", "work g t --post http://h --timeout 0s": "positive",
		"work g t --post http://h --header x": "invalid header", "work g t --post http://h --from-beginning --from-latest": "cannot be combined",
	} {
		env, _, stderr := clitest.Env("")
		root := native.Family("brolga", "",
			topic.Command(env), group.Command(env), acl.Command(env),
			records.ProduceCommand(env), records.ConsumeCommand(env), records.RedriveCommand(env), records.WorkCommand(env))
		code := native.Execute(env, root, append(strings.Fields(line), "-b", address))
		if code != native.ExitUsage || !strings.Contains(stderr.String(), want) {
			t.Errorf("%s: exit code %d, want 2 and %q:\n%s", line, code, want, stderr)
		}
	}
}

// typist answers a prompt after doing something else.
type typist func()

func (f typist) Read(p []byte) (int, error) {
	f()
	return copy(p, "y\n"), io.EOF
}

func TestRecordsThatArriveDuringThePromptAreSpared(t *testing.T) {
	t.Parallel()
	address := clitest.StartFake(t)
	var run func(line string) string
	run = func(line string) string {
		env, stdout, stderr := clitest.Env("")
		env.Console, env.Stdin = true, typist(func() { run("produce t --value late") })
		root := native.Family("brolga", "", topic.Command(env), group.Command(env), records.ProduceCommand(env), records.ConsumeCommand(env))
		if code := native.Execute(env, root, append(strings.Fields(line), "-b", address)); code != 0 {
			t.Errorf("%s: exit code %d: %s", line, code, stderr)
		}
		return stdout.String()
	}
	run("topic create t -p 1")
	run("produce t --value early")
	for _, line := range []string{"topic delete-records t --all", "group reset-offsets g --topic t --to-latest"} {
		run(line)
		if got := run("consume t -g g"); got != "late\n" {
			t.Errorf("after %s: got %q", line, got)
		}
	}
}
