//go:build integration

package console

import (
	"net"
	"strconv"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestSecured tests a cluster with authentication. root is a super user, ada has READ on the topic orders, and bob has
// no permissions. All have the password pw. The test's own client uses a separate listener.
func TestSecured(t *testing.T) {
	t.Parallel()
	address := func() string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(harness.FreePort(t))) }
	sasl := address()
	w := newWorld(t, "listeners=PLAINTEXT://"+address()+",SASL_PLAINTEXT://"+sasl, "inter.broker.listener.name=PLAINTEXT",
		"sasl.enabled.mechanisms=SCRAM-SHA-256,PLAIN",
		`listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule `+
			`required user_root="pw" user_bob="pw";`,
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS;User:root")
	w.fill()
	admin := harness.Admin(t, w.broker.Address)
	users, err := admin.AlterUserSCRAMs(t.Context(), nil, []kadm.UpsertSCRAM{
		{User: "ada", Mechanism: kadm.ScramSha256, Iterations: 4096, Password: "pw"},
	})
	if err != nil || users.Error() != nil {
		t.Fatal(err, users.Error())
	}
	acl := kadm.NewACLs().Allow("User:ada").AllowHosts().Topics("orders").Operations(kadm.OpRead).ResourcePatternType(kadm.ACLPatternLiteral)
	if results, err := admin.CreateACLs(t.Context(), acl); err != nil || results[0].Err != nil {
		t.Fatal(err, results)
	}
	asBob := startConsoleAt(t, "http://"+address(), "--bootstrap-server", sasl,
		"--property", "security.protocol=SASL_PLAINTEXT", "--property", "sasl.mechanism=PLAIN", "--property",
		`sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="bob" password="pw";`)
	runBrowser(t, "secured.test.mjs", w.env("RESTRICTED_CONSOLE_URL="+asBob)...)
}
