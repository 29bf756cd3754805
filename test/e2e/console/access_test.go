//go:build integration

package console

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/console/view"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

const withAuthorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"

func freeAddress(t *testing.T) string {
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(harness.FreePort(t)))
}

func createACLs(t *testing.T, admin *kadm.Client, acls *kadm.ACLBuilder) {
	t.Helper()
	if results, err := admin.CreateACLs(t.Context(), acls.ResourcePatternType(kadm.ACLPatternLiteral)); err != nil || results[0].Err != nil {
		t.Fatal(err, results)
	}
}

// TestDenialsAndPresets tests the Denials tab and the ACL presets on two brokers with a dedicated controller. root is a
// super user, auditor can describe the cluster, and app is denied by all three nodes.
func TestDenialsAndPresets(t *testing.T) {
	t.Parallel()
	chromium(t)
	f := fleet.New(t, 3, withAuthorizer, "super.users=User:ANONYMOUS;User:root",
		"listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT")
	url := "http://" + freeAddress(t)
	var clients []string
	for _, n := range f.Nodes {
		n.Set("controller.quorum.voters=1@" + f.Nodes[0].Controller)
		if n.ID == 1 {
			n.Set("process.roles=controller", "listeners=CONTROLLER://"+n.Controller, "inter.broker.listener.name=")
			n.Address = ""
			continue
		}
		clients = append(clients, freeAddress(t))
		n.Set("process.roles=broker", "listeners=PLAINTEXT://"+n.Address+",SASL_PLAINTEXT://"+clients[n.ID-2], "sasl.enabled.mechanisms=PLAIN",
			"listener.name.sasl_plaintext.plain.sasl.jaas.config="+auth.PlainModule+` required user_root="pw" user_auditor="pw" user_app="pw";`)
	}
	f.Node(2).Set("console.listener=" + url)
	for _, n := range f.Nodes {
		f.Format(t, n)
		n.Start(t)
	}
	f.AwaitBrokers(t, 2)
	harness.CreateTopic(t, f.Node(2).Address, "orders", 1)
	createACLs(t, f.Admin(t), kadm.NewACLs().Allow("User:auditor").AllowHosts().Clusters().Operations(kadm.OpDescribe))
	createACLs(t, f.Admin(t), kadm.NewACLs().Deny("User:*").DenyHosts().Topics("payroll").Operations(kadm.OpAll))
	app := harness.NewFranz(t, clients[0], kgo.ClientID("billing"), kgo.SASL(plain.Auth{User: "app", Pass: "pw"}.AsMechanism()))
	describe := kmsg.NewPtrMetadataRequest()
	describe.Topics = []kmsg.MetadataRequestTopic{{Topic: new("orders")}, {Topic: new("payroll")}, {Topic: new("*")}}
	for _, broker := range []int{2, 3} {
		waittest.Eventually(t, func() error {
			_, err := app.Broker(broker).Request(t.Context(), describe)
			return err
		})
	}
	if _, err := kadm.NewClient(app).CreateTopic(t.Context(), 1, 1, nil, "invoices"); err == nil {
		t.Fatal("app can create a topic")
	}
	runBrowser(t, "access.test.mjs", envOf(t, url, f.Bootstrap())...)
}

// TestPresetsEqualKafkaACLs runs Apache Kafka's tool for each preset, and verifies that it creates exactly
// the ACLs of the preview.
func TestPresetsEqualKafkaACLs(t *testing.T) {
	t.Parallel()
	w := newWorld(t, withAuthorizer, "super.users=User:ANONYMOUS", "console.allow.anonymous=true")
	var meta view.Meta
	call := func(method, path, body string, into any) {
		t.Helper()
		req, err := http.NewRequestWithContext(t.Context(), method, w.url+"/api/v1"+path, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Content-Type", "application/json")
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		if err != nil {
			t.Fatalf("%s %s: %v", method, path, err)
		}
		if resp.StatusCode != http.StatusOK {
			t.Fatalf("%s %s: got %s, want 200: %s", method, path, resp.Status, text)
		}
		if err := json.Unmarshal(text, into); err != nil {
			t.Fatalf("%s %s: decoding %s: %v", method, path, text, err)
		}
	}
	call("GET", "/meta", "", &meta)
	acls := "/clusters/" + meta.DefaultCluster + "/acls"
	for i, c := range []struct{ options, flags string }{
		{`"producer":true`, "--producer"},
		{`"consumer":true,"group":"g","host":"10.0.0.1"`, "--consumer --group g --allow-host 10.0.0.1"},
		{`"producer":true,"idempotent":true,"transactionalId":"tx"`, "--producer --idempotent --transactional-id tx"},
		{`"producer":true,"consumer":true,"group":"g","idempotent":true,"transactionalId":"tx","pattern":"PREFIXED"`,
			"--producer --consumer --group g --idempotent --transactional-id tx --resource-pattern-type prefixed"},
	} {
		preset := fmt.Sprintf(`{"principal":"User:app%d","topics":["a","b"],%s}`, i, c.options)
		var preview manage.ACLPresetResult
		flags := fmt.Sprintf("--bootstrap-server %s --add --allow-principal User:app%d --topic a --topic b %s", w.broker.Address, i, c.flags)
		if r := harness.JavaTools().Run(t, "", "kafka-acls", strings.Fields(flags)...); r.Code != 0 {
			t.Fatalf("%s: %+v", flags, r)
		}
		var created view.ACLPage
		call("POST", acls+"/preset?dryRun=true", preset, &preview)
		call("GET", fmt.Sprintf("%s?q=app%d", acls, i), "", &created)
		if preview.Message != "All of these ACLs already exist." || len(created.ACLs) != len(preview.ACLs) {
			t.Errorf("%s created %+v, but the preview has %+v", flags, created.ACLs, preview.ACLs)
		}
	}
}
