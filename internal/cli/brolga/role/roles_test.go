package role

import (
	"regexp"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/launch/proctest"
)

func TestMain(m *testing.M) { proctest.Main(m) }

func TestRoleCommand(t *testing.T) {
	broker := clitest.StartBroker(t, 1, "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users=User:ANONYMOUS")
	clitest.RunBrolga(t, "acls", "--bootstrap-server", broker.Bootstrap, "--add", "--allow-principal", "Role:r", "--operation", "Read",
		"--topic", "t")
	for _, step := range []struct {
		command string
		code    int
		output  string
	}{
		{"list", 0, "r +1 +0 +none"},
		{"add r alice", 1, "a member is User:NAME or Group:NAME"},
		{"add Role:r User:bob Group:g", 0, "Added Group:g, User:bob to role r"},
		{"add r User:bob", 0, "already has"},
		{"explain alice --operation read --topic t", native.ExitDenied, "(?s)denied READ.*can change the result.*Role:r"},
		{"explain alice --member-of g --operation Describe --topic t", 0, "Role:r through Group:g"},
		{"explain --operation AlterConfigs --cluster", 0, "super.users"},
		{"explain bob --operation Read", 2, "required"},
		{"remove r User:alice --dry-run", 1, "not a member"},
		{"remove r User:bob --dry-run", 0, "Would remove User:bob"},
		{"remove r User:alice -y", 1, "not a member"},
		{"remove r User:bob -y", 0, "Removed User:bob"},
		{"delete r", 1, "--yes"},
		{"delete r --yes", 0, "Removed Group:g"},
	} {
		env, stdout, stderr := clitest.Env("")
		args := append(strings.Fields(step.command), "--bootstrap-server", broker.Bootstrap)
		code := native.Run(env, Command(env), args)
		if output := stdout.String() + stderr.String(); code != step.code || !regexp.MustCompile(step.output).MatchString(output) {
			t.Errorf("%s exited with %d, want %d and %q:\n%s", step.command, code, step.code, step.output, output)
		}
	}
}
