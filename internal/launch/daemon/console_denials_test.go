package daemon

import (
	"net/http"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func TestConsoleListsDenialsWithTheirACLs(t *testing.T) {
	t.Parallel()
	n, admin := startWithLogins(t)
	const cluster = "/api/v1/clusters/brolga"
	b := newBrowser(t, n, "127.0.0.1").login("alice")
	mustContain(t, b.expect(http.StatusForbidden, "GET", cluster+"/denials", ""), "You need DESCRIBE on the cluster.")

	setACL(t, admin, "alice", "*", kmsg.ACLOperationAlter, allow)
	setACL(t, admin, "alice", "*", kmsg.ACLOperationDescribe, allow)
	app := must(kgo.NewClient(kgo.SeedBrokers(n.Address("SASL_PLAINTEXT")), kgo.ClientID("billing"), kgo.DisableIdempotentWrite(),
		kgo.SASL(plain.Auth{User: "alice", Pass: "pw"}.AsMechanism())))(t)
	t.Cleanup(app.Close)
	produce := func(topic string) error { return app.ProduceSync(t.Context(), &kgo.Record{Topic: topic}).FirstErr() }
	for _, topic := range []string{"payroll", "payroll", "*"} {
		mustEqual[error](t, produce(topic), kerr.TopicAuthorizationFailed)
	}
	find := func(name string) view.Denial {
		t.Helper()
		list := decodeJSON[view.DenialList](t, b.expect(http.StatusOK, "GET", cluster+"/denials?hideConsole=true", ""))
		i := slices.IndexFunc(list.Denials, func(d view.Denial) bool { return d.Name == name })
		if i < 0 {
			t.Fatalf("%q is not among the denials %+v", name, list.Denials)
		}
		if len(list.Denials) != 2 {
			t.Fatalf("got denials %+v, want 2", list.Denials)
		}
		if len(list.Warnings) > 0 {
			t.Fatalf("got warnings %v, want none", list.Warnings)
		}
		return list.Denials[i]
	}
	mustEqual(t, find("*").ACL, nil) // it would grant access to every topic
	d := find("payroll")
	mustEqual(t, d.Count, 2)
	mustEqual(t, d.Request+" "+d.ClientID+" "+d.Host+" "+string(d.Status), "Produce billing 127.0.0.1 missingAcl")
	mustEqual(t, *d.ACL, manage.ACL{
		Resource: "TOPIC", Pattern: "LITERAL", Name: "payroll", Principal: "User:alice", Host: "*", Operation: "WRITE", Permission: "ALLOW",
	})

	const preset = `{"producer":true,"principal":"User:alice","topics":["payroll"]}`
	mustContain(t, b.expect(http.StatusOK, "POST", cluster+"/acls/preset?dryRun=true", preset), "2 ACLs will be added.")
	mustEqual(t, find("payroll").Status, view.DenialMissingACL)
	b.expect(http.StatusOK, "POST", cluster+"/acls/preset", preset)
	mustEqual(t, find("payroll").Status, view.DenialAllowed)
	check(t, produce("payroll"))

	setACL(t, admin, "*", "*", kmsg.ACLOperationWrite, deny)
	d = find("payroll")
	mustEqual(t, string(d.Status)+" "+d.ACL.Principal, "denyAcl User:*")
	mustContain(t, b.expect(http.StatusOK, "POST", cluster+"/acls/preset?dryRun=true", preset), "An existing DENY ACL takes precedence")
	for _, invalid := range []string{
		`{"principal":"User:a","topics":["a"]}`, `{"consumer":true,"principal":"User:a","topics":["a"]}`,
		`{"producer":true,"principal":"a","topics":["a"]}`, `{"producer":true,"principal":"User:a","topics":["*"],"pattern":"PREFIXED"}`,
	} {
		b.expect(http.StatusBadRequest, "POST", cluster+"/acls/preset", invalid)
	}
}
