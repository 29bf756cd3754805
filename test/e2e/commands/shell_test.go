//go:build integration

package commands

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// shell runs commands in a directory of its own. address accepts ANONYMOUS as a super user, and $SASL requires a login.
type shell struct {
	*testing.T
	address, dir string
	env          []string
}

const (
	authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
	superUser  = "super.users=User:ANONYMOUS"
)

func start(t *testing.T, launch func(testing.TB, ...string) *harness.Broker) shell {
	plain, sasl := freeAddress(t), freeAddress(t)
	launch(t, "listeners=PLAINTEXT://"+plain+",SASL_PLAINTEXT://"+sasl,
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
		"sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512", "share.coordinator.state.topic.num.partitions=1",
		"listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config="+auth.ScramModule+" required;",
		"listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config="+auth.ScramModule+" required;",
		"transaction.state.log.num.partitions=1", "log.retention.ms=604800000", "log.initial.task.delay.ms=3600000",
		authorizer, superUser)
	s := newShell(t, plain)
	s.env = append(s.env, "SASL="+sasl)
	return s
}

func newShell(t *testing.T, address string) shell {
	return shell{t, address, t.TempDir(), []string{
		"PATH=" + os.Getenv("PATH"), "BINARY=" + harness.Binary(t), "BROLGA_BOOTSTRAP_SERVER=" + address, "BROLGA_CONFIG_DIR=" + t.TempDir(),
		diskspace.FakeVariable + "=" + os.Getenv(diskspace.FakeVariable), // a nearly full disk would add a finding
	}}
}

func startWithRegistry(t *testing.T) shell {
	if harness.Kafka() {
		t.Skip("Kafka has no schema registry")
	}
	broker := harness.Start(t, authorizer, superUser, "console.allow.anonymous=true", "schema.registry.listener=http://"+freeAddress(t))
	return newShell(t, broker.Address)
}

func freeAddress(t *testing.T) string { return fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t)) }

const functions = `brolga() { "$BINARY" "$@"; }
as() { BROLGA_SASL_PASSWORD=${PASSWORD:-secret} brolga "${@:2}" -b $SASL --sasl-user $1; }
`

func (s shell) command(script string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(s.Context(), 2*time.Minute)
	s.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, "bash", "-eo", "pipefail", "-c", functions+script)
	cmd.Dir, cmd.Env, cmd.WaitDelay = s.dir, s.env, time.Second
	return cmd
}

// run returns the standard output of a script that must succeed.
func (s shell) run(script string) string {
	s.Helper()
	var stderr strings.Builder
	cmd := s.command(script)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		s.Fatalf("%s: %v\n%.2000s%.2000s", script, err, out, &stderr)
	}
	return string(out)
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// prints checks the whole standard output, apart from spacing.
func (s shell) prints(script, want string) {
	s.Helper()
	if got := oneLine(s.run(script)); got != want {
		s.Errorf("%s: got %.1000q, want %q", script, got, want)
	}
}

func (s shell) try(code int, script, pattern string) error {
	cmd := s.command(script)
	out, _ := cmd.CombinedOutput()
	if got := cmd.ProcessState.ExitCode(); got != code || !regexp.MustCompile(pattern).MatchString(oneLine(string(out))) {
		return fmt.Errorf("%s: exit code %d, want %d and %q:\n%.2000s", script, got, code, pattern, out)
	}
	return nil
}

// exits checks the exit code, and that the output of both streams matches a pattern.
func (s shell) exits(code int, script, pattern string) {
	s.Helper()
	if err := s.try(code, script, pattern); err != nil {
		s.Error(err)
	}
}

// soonExits is like exits for a change that takes effect after its response.
func (s shell) soonExits(code int, script, pattern string) {
	s.Helper()
	waittest.Eventually(s.T, func() error { return s.try(code, script, pattern) })
}

// background starts brolga with arguments.
func (s shell) background(arguments string) (*exec.Cmd, *clitest.Buffer) {
	cmd, out := s.command(`exec "$BINARY" `+arguments), &clitest.Buffer{}
	cmd.Stdout, cmd.Stderr = out, out
	s.check(cmd.Start())
	return cmd, out
}

func (s shell) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func TestBrolga(t *testing.T) {
	t.Parallel()
	s := start(t, harness.Start)
	s.exits(0, "brolga cluster info", `^Cluster ID: \S{22} Controller: 1 BROKER .* ADDRESS 1 .* `+s.address)
	s.exits(0, "brolga cluster status", `^BROKER RACK STATE REPLICAS LEADERS 1 `)
	runScenarios(s)
}

func TestKafka(t *testing.T) {
	harness.FullOnly(t)
	runScenarios(start(t, harness.StartKafka))
}

func runScenarios(s shell) {
	s.exits(1, "brolga group describe typo", "not found")
	s.exits(1, "brolga group describe 'the console'", "not found: the console")
	for _, command := range []string{"consume typo", "produce typo --value v", "redrive typo -y", "topic describe typo"} {
		s.exits(1, "brolga "+command, "Topic typo does not exist")
	}
	s.prints("brolga group list --json; brolga user list --json; brolga topic list --internal --json", "[] [] []")
	for name, scenario := range map[string]func(shell){
		"topics": topics, "groups": groups, "other group types": otherGroupTypes, "acls": acls, "users": users, "ranges": ranges,
		"least privilege": leastPrivilege, "round trip": roundTrip, "producing": producing, "following": following,
		"transactions": transactions, "redriving": redriving, "many groups": manyGroups, "units": units,
	} {
		s.Run(name, func(t *testing.T) {
			t.Parallel()
			scenario(shell{t, s.address, t.TempDir(), s.env})
		})
	}
}

// TestGuide runs each example, and compares its standard output if the guide shows any.
func TestGuide(t *testing.T) {
	t.Parallel()
	s := startWithRegistry(t)
	text, err := os.ReadFile(filepath.Join(harness.Root(t), "docs/use/cli.md"))
	s.check(err)
	blocks := regexp.MustCompile("(?s)```console(\n.*?)\n```").FindAllStringSubmatch(string(text), -1)
	if len(blocks) == 0 {
		t.Fatal("the guide has no examples")
	}
	for _, block := range blocks {
		for _, example := range strings.Split(block[1], "\n$ ")[1:] {
			script, want, shown := strings.Cut(example, "\n")
			if got := s.run(script); shown && got != want+"\n" {
				t.Errorf("%s printed\n%swant\n%s", script, got, want)
			}
		}
	}
}
