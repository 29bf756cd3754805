package node

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/brolga-io/brolga/internal/model/auth"
)

// TestConfigsCannotReadSecrets verifies that a client that alters configs cannot make the broker read files or
// environment variables, with or without naming a config provider (CVE-2024-31141, CVE-2026-112375).
func TestConfigsCannotReadSecrets(t *testing.T) {
	t.Setenv("BROLGA_TEST_SECRET", "7654321")
	n := start(t, t.TempDir())
	defer n.stop()
	admin := n.client()
	set := func(name, value string) kadm.AlterConfig {
		return kadm.AlterConfig{Op: kadm.SetConfig, Name: name, Value: &value}
	}
	provider := []kadm.AlterConfig{
		set("config.providers", "env"), set("config.providers.env.class", "org.apache.kafka.common.config.provider.EnvVarConfigProvider"),
	}
	for _, name := range []string{"log.retention.ms", "ssl.keystore.location", "listener.name.x.ssl.keystore.location"} {
		reference := set(name, "${env:BROLGA_TEST_SECRET}")
		for _, change := range [][]kadm.AlterConfig{{reference}, append(provider, reference)} {
			for _, brokers := range [][]int32{nil, {1}} {
				for _, r := range must(admin.AlterBrokerConfigs(limit(t), change, brokers...))(t) {
					if strings.Contains(r.ErrMessage, "7654321") {
						t.Errorf("%s: the answer tells the secret: %s", name, r.ErrMessage)
					}
				}
			}
		}
	}
	for _, r := range must(admin.DescribeBrokerConfigs(limit(t), 1))(t) {
		if r.Err != nil || len(r.Configs) == 0 {
			t.Fatalf("got %d configs and error %v, want the broker's configs", len(r.Configs), r.Err)
		}
		for _, c := range r.Configs {
			if c.Value != nil && strings.Contains(*c.Value, "7654321") {
				t.Errorf("%s is the secret", c.Key)
			}
		}
	}
	if strings.Contains(n.text.String(), "7654321") {
		t.Error("the log tells the secret")
	}
}

// TestConfigsCannotLoadModules verifies that a JAAS entry can only name a built-in module and never loads code
// (CVE-2023-25194, CVE-2025-27818, CVE-2025-27819). Existing credentials keep working, also after a restart.
func TestConfigsCannotLoadModules(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := start(t, dir, withLogins()...)
	defer func() { n.stop() }()
	alice := kgo.SASL(plain.Auth{User: "alice", Pass: "pw"}.AsMechanism())
	for _, module := range []string{"com.sun.security.auth.module.JndiLoginModule", "com.sun.security.auth.module.LdapLoginModule"} {
		entry := module + ` required user.provider.url="ldap://127.0.0.1:1/x" user_alice="other";`
		change := []kadm.AlterConfig{{Op: kadm.SetConfig, Name: "listener.name.sasl_plaintext.plain.sasl.jaas.config", Value: &entry}}
		rejected := false
		for _, r := range must(n.client(alice).AlterBrokerConfigs(limit(t), change, 1))(t) {
			rejected = rejected || r.Err != nil
		}
		n.security.Reload()
		if !rejected && !strings.Contains(n.text.String(), "the login module "+module+" is not supported") {
			t.Errorf("%s was taken:\n%s", module, n.text)
		}
		must(n.client(alice).ListBrokers(limit(t)))(t)
	}
	n.stop()
	n = start(t, dir, withLogins()...)
	must(n.client(alice).ListBrokers(limit(t)))(t)
}

// TestConfigsCannotFetchURLs verifies that a client that alters configs cannot make the broker fetch a URL or a
// file as an identity provider's JWKS (CVE-2025-27817).
func TestConfigsCannotFetchURLs(t *testing.T) {
	t.Parallel()
	var fetches atomic.Int32
	provider := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { fetches.Add(1) }))
	defer provider.Close()
	dir := t.TempDir()
	const at = "listener.name.sasl_plaintext.oauthbearer."
	with := func(line string) []string {
		return withLogins("sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,OAUTHBEARER", line)
	}
	tokens := with(at + "sasl.jaas.config=" + auth.OAuthModule + ` required unsecuredLoginStringClaim_sub="x";`)
	n := start(t, dir, tokens...)
	defer func() { n.stop() }()
	alice := kgo.SASL(plain.Auth{User: "alice", Pass: "pw"}.AsMechanism())
	for _, key := range []string{"sasl.oauthbearer.jwks.endpoint.url", "sasl.oauthbearer.token.endpoint.url"} {
		for _, name := range []string{key, "listener.name.sasl_plaintext." + key, "listener.name.sasl_plaintext.oauthbearer." + key} {
			_, err := n.client(alice).AlterBrokerConfigs(limit(t), []kadm.AlterConfig{{Op: kadm.SetConfig, Name: name, Value: &provider.URL}}, 1)
			if err != nil {
				t.Fatal(err)
			}
			n.security.Reload()
		}
	}
	n.stop()
	n = start(t, dir, tokens...)
	must(n.client(alice).ListBrokers(limit(t)))(t)
	if fetches.Load() > 0 {
		t.Errorf("the address was asked %d times", fetches.Load())
	}
	n.stop()
	n = start(t, dir, append(with(at+"sasl.oauthbearer.jwks.endpoint.url="+provider.URL),
		at+"sasl.oauthbearer.expected.audience=brolga", at+"sasl.oauthbearer.expected.issuer=me")...)
	if fetches.Load() == 0 {
		t.Error("nor is it asked when the file names it: this test shows nothing")
	}
}
