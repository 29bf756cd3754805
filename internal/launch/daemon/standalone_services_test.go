package daemon

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/internal/launch/services"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/console/sso/ssotest"
)

// startService runs brolga console or brolga schema-registry as a process, and waits until it listens.
func startService(t *testing.T, args ...string) (*running, *proctest.Process) {
	t.Helper()
	r := registryAt(t, "")
	cmd := exec.Command(must(proctest.Binary())(t), append(args, "--listener=http://127.0.0.1:0")...)
	cmd.Stdout, cmd.Stderr, cmd.Env = r.text, r.text, append(os.Environ(), "BROLGA_OIDC_CLIENT_SECRET="+ssotest.ClientSecret)
	p := must(proctest.Start(cmd))(t)
	t.Cleanup(p.Kill)
	waittest.Eventually(t, func() error {
		m := regexp.MustCompile(`is available at (\S+)`).FindStringSubmatch(r.text.String())
		if m == nil {
			return errors.New(r.text.String())
		}
		r.URLs[services.RegistryKey] = m[1]
		return nil
	})
	return r, p
}

func TestStandaloneServicesUseEachUsersLoginAndCanBeKilled(t *testing.T) {
	t.Parallel()
	idp, dir := ssotest.Start(t, time.Now), t.TempDir()
	n, client, props := startForRegistry(t, "sasl.enabled.mechanisms=PLAIN,OAUTHBEARER",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config="+auth.PlainModule+` required user_alice="pw" user_registry="pw" user_console="pw";`,
		"sasl.oauthbearer.jwks.endpoint.url=file:"+idp.KeysFile, "sasl.oauthbearer.expected.issuer="+idp.URL,
		"sasl.oauthbearer.expected.audience="+ssotest.Audience)
	defer n.stop()
	must(kadm.NewClient(client).CreateACLs(t.Context(), kadm.NewACLs().Topics("*").Groups("*").Clusters().Allow("User:console").
		Operations(kadm.OpDescribe).ResourcePatternType(kadm.ACLPatternLiteral)))(t)
	setACL(t, client, "alice", "*", kmsg.ACLOperationAll, allow)

	registryArgs := []string{"schema-registry", "--override=audit.log.file=" + dir + "/registry.log"}
	for key, value := range props {
		registryArgs = append(registryArgs, "--override="+key+"="+value)
	}
	registry, registryProcess := startService(t, registryArgs...)
	registry.expectRegistry("alice:pw", registerPayroll, 200, `"id":1`)
	history := "sasl.mechanism=PLAIN\nsasl.jaas.config=" + auth.PlainModule + ` required username="console" password="pw";`
	check(t, os.WriteFile(dir+"/history", []byte(history), 0o600))
	console, consoleProcess := startService(t, "console", "--bootstrap-server="+n.Address("SASL_PLAINTEXT"), "--name=brolga",
		"--property=security.protocol=SASL_PLAINTEXT", "--history-config="+dir+"/history", "--state-file="+dir+"/state",
		"--schema-registry="+registry.registryURL(), "--schema-registry-login", "--audit-log-file="+dir+"/console.log",
		"--oidc-issuer="+idp.URL, "--oidc-ca-file="+idp.CAFile, "--oidc-client-id="+ssotest.ClientID)

	b := newBrowser(t, console, "127.0.0.1")
	b.expect(http.StatusUnauthorized, "GET", payroll, "")
	b.login("alice").await(ownCluster+"/subjects", containing("payroll-value"))
	b.await(ownCluster+"/history", func(text string) bool { return slices.Contains(lagChart(text), 0) })
	b.expect(http.StatusOK, "POST", payroll+"/partitions", `{"total":2}`)
	mustEqual(t, b.signOn(idp, "alice"), "alice")
	b.await(ownCluster+"/events", containing("Topic payroll was expanded"))
	b.await(ownCluster+"/subjects", containing("payroll-value"))
	mustEqual(t, b.signOn(idp, "mallory"), "mallory")
	for _, path := range []string{"/events", "/subjects"} {
		mustEqual(t, strings.Contains(b.expect(http.StatusOK, "GET", ownCluster+path, ""), "payroll"), false)
	}

	for _, file := range []string{"/console.log", "/registry.log"} {
		waittest.Eventually(t, func() error {
			if events := must(os.ReadFile(dir + file))(t); !regexp.MustCompile(`alice.*Succeeded.*payroll`).Match(events) {
				return fmt.Errorf("%s lacks the change:\n%s", file, events)
			}
			return nil
		})
	}
	for _, path := range []string{"", "?permanent=true"} {
		registry.expectRegistry("alice:pw", "DELETE /subjects/payroll-value"+path, 200, "")
	}
	consumer := must(kgo.NewClient(kgo.SeedBrokers(n.address()), kgo.ConsumeTopics("payroll")))(t)
	defer consumer.Close()
	consumeOne := func() {
		for records := 0; records == 0; { // a poll can be empty
			fetches := consumer.PollFetches(t.Context())
			check(t, fetches.Err())
			records = fetches.NumRecords()
		}
	}
	consumeOne()
	for _, p := range []*proctest.Process{registryProcess, consoleProcess} {
		b.expect(http.StatusOK, "GET", ownCluster+"/topics", "")
		p.Kill()
		check(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: "payroll"}).FirstErr())
		consumeOne()
	}
	registry, _ = startService(t, registryArgs...)
	registry.expectRegistry("alice:pw", registerPayroll, 200, `"id":2`)
}
