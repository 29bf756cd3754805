package daemon

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
)

// TestServicesRejectADeletedUserAtOnce verifies that a remembered login does not outlast its user.
func TestServicesRejectADeletedUserAtOnce(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), anyProxyPort, anyRegistryPort, "connection.failed.authentication.delay.ms=0",
		"listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0", "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config="+auth.PlainModule+` required user_admin="pw";`,
		"listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config="+auth.ScramModule+" required;")
	t.Cleanup(n.stop)
	admin := kadm.NewClient(producePayroll(t, n))
	proxies := []proxyClient{{t, n.proxyURL()}, startStandaloneProxy(t, config.Properties{
		"bootstrap.servers": n.Address("SASL_PLAINTEXT"), "client.security.protocol": "SASL_PLAINTEXT",
	})}
	const read = "GET /topics/payroll/records?follow=false"

	var deletions []kadm.DeleteSCRAM
	for _, user := range []string{"alice", "admin"} {
		credential := kadm.UpsertSCRAM{User: user, Mechanism: kadm.ScramSha256, Iterations: 4096, Password: "pw"}
		must(admin.AlterUserSCRAMs(t.Context(), nil, []kadm.UpsertSCRAM{credential}))(t)
		n.expectRegistry(user+":pw", "GET /subjects", 200, "[]")
		deletions = append(deletions, kadm.DeleteSCRAM{User: user, Mechanism: kadm.ScramSha256})
	}
	for _, proxy := range proxies {
		proxy.expect("alice:pw", read, "", 200, "")
	}

	must(admin.AlterUserSCRAMs(t.Context(), deletions, nil))(t)
	n.expectRegistry("alice:pw", "GET /subjects", 401, "40101")
	n.expectRegistry("admin:pw", "GET /subjects", 200, "[]") // the password in the configuration is still valid
	for _, proxy := range proxies {
		proxy.expect("alice:pw", read, "", 401, "40101")
	}
}
