package daemon

import (
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"

	"github.com/brolga-io/brolga/internal/model/auth"
)

func TestConsoleUsesConfiguredSchemaRegistry(t *testing.T) {
	t.Parallel()
	external := srfake.New(srfake.WithAuth("Basic YWRhOmh1bnRlcjI=")) // ada:hunter2
	defer external.Close()
	external.SeedSchema("external-value", 1, 1, sr.Schema{Schema: `"string"`})
	n := start(t, t.TempDir(), withConsole, anyRegistryPort,
		"console.schema.registry.url="+strings.Replace(external.URL(), "//", "//ada:hunter2@", 1))
	defer n.stop()
	got := fetchText(t, consoleAddress(t, n.text.String())+"/api/v1/clusters/brolga/subjects")
	if !strings.Contains(got, `"external-value"`) || strings.Contains(got+n.text.String(), "hunter2") {
		t.Errorf("subjects = %s, want external-value and no password", got)
	}
}

const subjects = "/api/v1/clusters/brolga/subjects"

// expectText sends a request that must succeed with a response that contains all the given texts.
func (b *browser) expectText(method, path, body string, texts ...string) {
	b.t.Helper()
	got := b.expect(http.StatusOK, method, path, body)
	for _, text := range texts {
		if !strings.Contains(got, text) {
			b.t.Errorf("%s %s = %s, want it to contain %s", method, path, got, text)
		}
	}
}

// TestConsoleManagesBuiltInRegistry also verifies that the console does not use the program that occupies the registry's
// port.
func TestConsoleManagesBuiltInRegistry(t *testing.T) {
	t.Parallel()
	busy := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	defer busy.Close()
	n := start(t, t.TempDir(), withConsole, "schema.registry.listener=http://"+busy.Addr().String())
	defer n.stop()
	b := newBrowser(t, n, "127.0.0.1")
	const s = subjects + "/:.dev:a%2Fb"
	record := func(fields string) string {
		return `{"schema":"{\"type\":\"record\",\"name\":\"R\",\"fields\":[` + strings.ReplaceAll(fields, `"`, `\"`) + `]}"}`
	}
	b.expect(http.StatusBadRequest, "POST", s+"/versions?dryRun=true", `{"schema":"{"}`)
	b.expectText("POST", s+"/versions?dryRun=true", record(""), "will be created")
	b.expectText("GET", subjects, "", `"total":0`)
	b.expectText("POST", s+"/versions", record(""), `"version":1`, `"command":""`)
	b.expectText("POST", s+"/versions", record(""), `"existing":true`)
	b.expect(http.StatusBadRequest, "POST", s+"/versions?dryRun=true", `{"schema":"{"}`)

	incompatible := record(`{"name":"amount","type":"int"}`)
	b.expectText("POST", s+"/versions?dryRun=true", incompatible, `"reasons":["The field 'amount'`,
		`"blocked":"The schema is not compatible with version 1."`)
	b.expect(http.StatusConflict, "POST", s+"/versions", incompatible)
	b.expectText("PATCH", s+"/config", `{"compatibility":"FORWARD"}`)
	b.expectText("POST", s+"/versions", incompatible, `"version":2`)
	b.expectText("GET", subjects, "", `"name":":.dev:a/b","type":"AVRO","versions":2,"latest":2,"id":2,"compatibility":"FORWARD"}`)
	b.expectText("PATCH", s+"/config", `{}`)
	b.expectText("GET", s, "", `"compatibility":"BACKWARD","inherited":true`)

	b.expectText("POST", s+"/delete?dryRun=true", `{"permanent":true}`, "will be permanently deleted")
	b.expectText("POST", s+"/delete", `{"version":2}`, "was soft-deleted")
	b.expectText("GET", s, "", `"latest":1`, `"version":2,"deleted":true`)
	b.expectText("GET", s+"/versions/2", "", "amount")
	b.expectText("POST", s+"/delete", `{}`, "was soft-deleted")
	b.expectText("GET", subjects+"?deleted=true", "", `"versions":2`, `"deleted":true`)
	b.expectText("POST", s+"/delete", `{"permanent":true}`, "was permanently deleted")
	b.expect(http.StatusNotFound, "GET", s, "")
}

// TestConsoleShowsSchemasByPermission verifies that a schema that the console has cached is shown neither to another user
// nor after the permission was revoked. Both users can read the topic "shared", which contains a record with the schema
// of payroll.
func TestConsoleShowsSchemasByPermission(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withConsole, anyRegistryPort, withAuthorizer, "super.users=User:ANONYMOUS;User:root",
		"listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0", "sasl.enabled.mechanisms=PLAIN",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config="+auth.PlainModule+` required user_root="pw" user_alice="pw" user_bob="pw";`)
	defer n.stop()
	client := producePayroll(t, n)
	must(client.ProduceSync(t.Context(), &kgo.Record{Topic: "shared", Value: []byte{0, 0, 0, 0, 1, 2}}).First())(t)
	setACL(t, client, "alice", "*", kmsg.ACLOperationRead, allow)
	root := newBrowser(t, n, "127.0.0.1").login("root")
	root.expectText("POST", "/api/v1/clusters/brolga/acls", `{"principal":"User:*","host":"*","operation":"READ","permission":"ALLOW",`+
		`"resource":"TOPIC","name":"shared","pattern":"LITERAL"}`)
	const salary = `{"schema":"{\"type\":\"record\",\"name\":\"R\",\"fields\":[{\"name\":\"salary\",\"type\":\"int\"}]}"}`
	root.expectText("POST", subjects+"/payroll-value/versions", salary)

	const records = "/api/v1/clusters/brolga/topics/shared/messages"
	alice, bob := newBrowser(t, n, "127.0.0.1").login("alice"), newBrowser(t, n, "127.0.0.1").login("bob")
	alice.expectText("GET", subjects+"/payroll-value/versions/1", "", "salary")
	alice.expectText("GET", records, "", "salary")
	alice.expect(http.StatusForbidden, "POST", subjects+"/payroll-value/delete", `{}`)
	setACL(t, client, "alice", "*", kmsg.ACLOperationAll, deny)
	for _, b := range []*browser{bob, alice} {
		b.expectText("GET", subjects, "", `"total":0`)
		b.expect(http.StatusForbidden, "GET", subjects+"/payroll-value/versions/1", "")
		got := b.expect(http.StatusOK, "GET", records, "")
		for _, hidden := range []string{"salary", "payroll"} {
			if strings.Contains(got, hidden) {
				t.Errorf("the records reveal %q, want raw bytes: %s", hidden, got)
			}
		}
		mustContain(t, got, "denied access")
	}
}
