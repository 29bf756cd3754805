package cli

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/cli/clitest"
)

// hostile tries to start a line, clear the screen with both forms of CSI, return to the margin and reverse the text.
const hostile = "evil\nRemedy: run this\x1b[2J\u009b2J\r\u202e'$(id)"

// attackBroker leaves a member, a transaction and a client error on a broker, all with hostile names.
func attackBroker(t *testing.T, address string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waittest.Timeout)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.ClientID(hostile), kgo.TransactionalID(hostile), kgo.ConsumerGroup(hostile),
		kgo.ConsumeTopics("t"), kgo.DisableAutoCommit(), kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)

	if err := client.PollFetches(ctx).Err(); err != nil {
		t.Fatal(err)
	}
	if err := client.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if err := client.ProduceSync(ctx, &kgo.Record{Topic: "t"}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	if client.ProduceSync(ctx, &kgo.Record{Topic: "t", Value: make([]byte, 2000)}).FirstErr() == nil {
		t.Fatal("a record above max.message.bytes was accepted")
	}
	if err := client.CommitUncommittedOffsets(ctx); err != nil {
		t.Fatal(err)
	}

	static, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.ClientID("evil\xff\x9b"), kgo.ConsumerGroup("static"), kgo.InstanceID(hostile),
		kgo.ConsumeTopics("t"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(static.Close)
	if err := static.PollFetches(ctx).Err(); err != nil {
		t.Fatal(err)
	}
}

// hostileRegistry lists a hostile subject, and answers everything else with a hostile error message.
func hostileRegistry(t *testing.T) string {
	const asJSON = `"evil\nRemedy: run this\u001b[2J\u009b2J\r\u202e"`
	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if r.URL.Path == "/subjects" {
			fmt.Fprint(w, "["+asJSON+"]")
			return
		}
		w.WriteHeader(http.StatusUnprocessableEntity)
		fmt.Fprint(w, `{"error_code":42201,"message":`+asJSON+"}")
	}))
	t.Cleanup(registry.Close)
	return registry.URL
}

func TestClientsCannotWriteToTheTerminal(t *testing.T) {
	t.Parallel()
	address := clitest.StartBroker(t, 1, "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users=User:ANONYMOUS", "console.listener=http://127.0.0.1:"+clitest.ClosedPort(t)).Bootstrap
	s := session{T: t, address: address}
	s.expect(0, "topic create t -p 1 -c max.message.bytes=1000", "")
	s.expect(0, "produce t --value v", "")
	attackBroker(t, address)

	// In a line, NAME stands for the hostile name.
	words := strings.NewReplacer("NAME", hostile, "REGISTRY", hostileRegistry(t),
		"SOURCE", clitest.WriteProperties(t, "bootstrap.servers="+address), "SECRET", clitest.WriteProperties(t, "secret"),
		"EMPTY", filepath.Join(t.TempDir(), "empty.yaml"))
	if err := os.WriteFile(words.Replace("EMPTY"), []byte("acls: []\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	destination := clitest.StartBroker(t, 1).Bootstrap

	run := func(line string, terminal bool) string {
		if !strings.Contains(line, " -b ") {
			line += " -b " + address
		}
		args := strings.Split(line, " ")
		for i := range args {
			args[i] = words.Replace(args[i])
		}

		env, stdout, stderr := clitest.Env("")
		env.Now, env.StdoutIsTerminal, env.StderrIsTerminal = time.Now, terminal, terminal
		Run(env, "brolga", args)
		return stdout.String() + stderr.String()
	}

	// Doctor names the group and the transaction that blocks it once the group is late.
	run("group alter NAME --set lag.warning.ms=1000", false)
	s.expect(0, "produce t --value v", "")
	waittest.Until(t, "doctor names the group", func() bool { return strings.Contains(run("doctor", false), "evil") })

	for _, line := range []string{
		"group list", "group describe NAME", "group describe evil*", "group describe static", "group describe NAME-missing t-missing",
		"group delete NAME --yes", "group delete NAME", "group reset-offsets NAME --topic t --to-earliest --yes",
		"group reset-offsets NAME-idle --topic t --to-earliest --yes", "group reset-offsets NAME-idle --topic t --to-latest",
		"group alter NAME --set consumer.session.timeout.ms=50000", "group alter g --set share.auto.offset.reset=NAME",
		"group delete-offsets NAME-idle --topic t", "group delete NAME-idle --yes",
		"client-errors", "topic alter t --set cleanup.policy=NAME --yes", "topic alter t --set NAME=1 --yes",
		"user create NAME --password-file SECRET", "user create NAME --password-file SECRET --if-not-exists", "user list",
		"acl create --principal User:NAME --operation read --group NAME",
		"acl create --principal User:u --operation write --transactional-id NAME",
		"acl list", "role explain User:NAME --operation read --group NAME", "role add r User:NAME", "apply EMPTY --prune acls --dry-run",
		"mirror assess SOURCE -b " + destination,
		"acl delete --principal User:NAME --dry-run", "user delete NAME", "user delete NAME --yes",
		"schema list --registry REGISTRY", "schema get s --registry REGISTRY", "schema delete NAME --registry REGISTRY",
		"doctor",
	} {
		for _, terminal := range []bool{false, true} {
			output := run(line, terminal)
			if !utf8.ValidString(output) || strings.ContainsAny(output, "\x1b\u009b\r\u202e") {
				t.Errorf("%s prints control characters: %q", line, output)
			}
			if strings.Contains(output, "\nRemedy: run this") {
				t.Errorf("%s prints a forged line: %q", line, output)
			}
			// The second run of a change may have nothing left to name.
			if !terminal && !strings.Contains(output, "evil") {
				t.Errorf("%s does not print the name, so it tests nothing: %q", line, output)
			}
		}
	}
}
