//go:build integration

package console

import (
	"context"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// startProvider starts node-oidc-provider and returns its issuer URL. Its host name differs from that of the consoles, so
// that the browser treats its redirects as cross-site.
func startProvider(t *testing.T, consoles ...string) string {
	t.Helper()
	issuer := strings.Replace("http://"+freeAddress(t), "127.0.0.1", "localhost", 1)
	cmd := exec.CommandContext(context.WithoutCancel(t.Context()), "node", append([]string{"provider.mjs", issuer}, consoles...)...)
	cmd.Dir = filepath.Join(harness.Root(t), "test/e2e/console/browser")
	var out harness.Output
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
	})
	out.Until(t, waittest.Timeout, "the identity provider", func(text string) bool { return strings.Contains(text, "listening") })
	return issuer
}

// TestSingleSignOn logs in to an embedded console with a confidential client and access tokens, and to a standalone
// console, below a base path, with a public client and ID tokens. root is a super user, and ada can read the topic orders.
// With Apache Kafka, only the standalone console is tested.
func TestSingleSignOn(t *testing.T) {
	chromium(t)
	embedded, standalone, tokens := "http://"+freeAddress(t), "http://"+freeAddress(t)+"/kafka", freeAddress(t)
	issuer := startProvider(t, embedded, standalone)
	if harness.Kafka() {
		t.Setenv("JAVA_TOOL_OPTIONS", "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls="+issuer+"/jwks")
	} else {
		t.Parallel()
	}
	const login, classes = "listener.name.sasl_plaintext.", "org.apache.kafka.common.security."
	w := &world{t: t, broker: harness.Start(t,
		"listeners=PLAINTEXT://"+freeAddress(t)+",SASL_PLAINTEXT://"+tokens, "inter.broker.listener.name=PLAINTEXT",
		"listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
		withAuthorizer, "super.users=User:ANONYMOUS;User:root", "sasl.enabled.mechanisms=OAUTHBEARER,SCRAM-SHA-256",
		"sasl.oauthbearer.jwks.endpoint.url="+issuer+"/jwks", "sasl.oauthbearer.expected.issuer="+issuer,
		"sasl.oauthbearer.expected.audience=urn:kafka,standalone", "sasl.oauthbearer.clock.skew.seconds=2",
		login+"oauthbearer.sasl.server.callback.handler.class="+classes+"oauthbearer.OAuthBearerValidatorCallbackHandler",
		login+"oauthbearer.sasl.jaas.config="+classes+`oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="unused";`,
		login+"scram-sha-256.sasl.jaas.config="+classes+"scram.ScramLoginModule required;", login+"connections.max.reauth.ms=3600000",
		"console.listener="+embedded, "console.oidc.issuer.url="+issuer, "console.oidc.client.id=embedded",
		"console.oidc.client.secret=client-secret", "console.oidc.scopes=openid,kafka", "console.oidc.parameters=resource=urn:kafka",
	)}
	w.fill()
	createACLs(t, harness.Admin(t, w.broker.Address), kadm.NewACLs().Allow("User:ada").AllowHosts().Topics("orders").Operations(kadm.OpRead))
	startConsoleAt(t, standalone, "--bootstrap", tokens, "--name", "brolga", "--property", "security.protocol=SASL_PLAINTEXT",
		"--oidc-issuer", issuer, "--oidc-client-id", "standalone", "--oidc-token", "id", "--oidc-scopes", "openid", "--oidc-required")
	if harness.Kafka() {
		embedded = standalone
	}
	runBrowser(t, "sso.test.mjs", append(envOf(t, embedded, w.broker.Address), "STANDALONE_URL="+standalone, "ISSUER="+issuer)...)
}
