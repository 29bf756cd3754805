//go:build integration

package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/cli/clitest"
)

// toolsOfNewBroker starts a broker, and returns a function that runs a tool against it and returns the exit code and all output.
func toolsOfNewBroker(t *testing.T) (bootstrap string, run func(line string) (int, string)) {
	bootstrap = clitest.StartBroker(t, 1).Bootstrap
	return bootstrap, func(line string) (int, string) {
		env, stdout, stderr := clitest.Env("")
		words := append(strings.Fields(line), "--bootstrap-server", bootstrap)
		code := Run(env, words[0], words[1:])
		return code, stdout.String() + stderr.String()
	}
}

// TestResetDeletesOnlyItsOwnTopicsAndOnlyAfterSuccess is not a golden case, because Kafka's tools delete the topics.
func TestResetDeletesOnlyItsOwnTopicsAndOnlyAfterSuccess(t *testing.T) {
	t.Parallel()
	bootstrap, run := toolsOfNewBroker(t)
	const own, ownStoreEU, foreign = "orders-counts-changelog", "orders-eu-changelog", "orders-eu-counts-changelog"
	for _, topic := range []string{"in", "other", own, ownStoreEU, foreign} {
		if code, output := run("kafka-topics --create --topic " + topic); code != 0 {
			t.Fatal(output)
		}
	}
	clitest.StreamsMember{Group: "orders", Process: "a", Topology: clitest.CountingTopology("orders", "in")}.Join(t, bootstrap)()
	memberEU := clitest.StreamsMember{Group: "orders-eu", Process: "b", Topology: clitest.CountingTopology("orders-eu", "in")}
	leaveEU := memberEU.Join(t, bootstrap)

	const reset = "kafka-streams-application-reset --application-id orders "
	all := []string{own, ownStoreEU, foreign}
	for _, step := range []struct {
		line, output string
		code         int
		left         []string
	}{
		{reset + "--input-topics in,typo --dry-run", "no internal topics would be deleted", 1, all},
		{reset + "--input-topics in,typo", "No internal topics were deleted", 1, all},
		{
			"kafka-streams-groups --reset-offsets --group orders --input-topic other --to-earliest --execute --delete-all-internal-topics",
			"not part of the group", 0, all,
		},
		{reset + "--input-topics in --dry-run", "Keeping topic " + foreign, 0, all},
		{reset + "--input-topics in", "Keeping topic " + foreign, 0, []string{foreign}},
		{reset + "--internal-topics " + foreign, "Deleting specified internal topics [" + foreign, 0, nil},
	} {
		if step.left == nil {
			leaveEU() // the broker would create the changelog of a running application again
		}
		if code, output := run(step.line); code != step.code || !strings.Contains(output, step.output) {
			t.Errorf("%s: got exit code %d, want %d and %q:\n%s", step.line, code, step.code, step.output, output)
		}
		waittest.Until(t, "the topics after "+step.line, func() bool {
			_, topics := run("kafka-topics --list --topic .*-changelog")
			return slices.Equal(strings.Fields(topics), step.left)
		})
	}
}

// TestApplicationResetKeepsTheStateOfARunningApplication is not a golden case, because Kafka's tool deletes the topics.
func TestApplicationResetKeepsTheStateOfARunningApplication(t *testing.T) {
	t.Parallel()
	bootstrap := clitest.StartBroker(t, 1).Bootstrap
	run := func(tool string, args ...string) (int, string) {
		env, stdout, stderr := clitest.Env("")
		code := Run(env, tool, append(args, "--bootstrap-server", bootstrap))
		return code, stdout.String() + stderr.String()
	}
	const changelog = "app-counts-changelog"
	if code, output := run("kafka-topics", "--create", "--topic", changelog); code != 0 {
		t.Fatal(output)
	}
	leave := clitest.StreamsMember{Group: "app", Process: "instance-1", Topology: clitest.CountingTopology("app", "in")}.Join(t, bootstrap)
	code, output := run("kafka-streams-application-reset", "--application-id", "app", "--force")
	if code != 1 || !strings.Contains(output, "Streams group 'app' is still active") {
		t.Errorf("the reset of a running application exited with %d:\n%s", code, output)
	}
	if _, topics := run("kafka-topics", "--list"); !strings.Contains(topics, changelog) {
		t.Errorf("the changelog was deleted:\n%s", topics)
	}
	leave()
	if code, output := run("kafka-streams-application-reset", "--application-id", "app"); code != 0 {
		t.Errorf("the reset of a stopped application exited with %d:\n%s", code, output)
	}
}
