package security_test

import (
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/broker/server/security"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/oauth"
	"github.com/brolga-io/brolga/internal/model/auth/oauth/oauthtest"
	"github.com/brolga-io/brolga/internal/model/config"
)

// TestNodesAuthenticateWithTokens verifies that a node authenticates to an inter-node listener with a token and learns the
// session lifetime, and that a token without the required scope is rejected.
func TestNodesAuthenticateWithTokens(t *testing.T) {
	t.Parallel()
	const jaas = "listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config=" + auth.OAuthModule +
		` required unsecuredLoginStringClaim_sub="node"`
	for more, right := range map[string]bool{"": true, ` unsecuredValidatorRequiredScope="x"`: false} {
		n := start(t, "listeners=SASL_PLAINTEXT://127.0.0.1:0", "security.inter.broker.protocol=SASL_PLAINTEXT",
			"sasl.enabled.mechanisms=OAUTHBEARER",
			"sasl.mechanism.inter.broker.protocol=OAUTHBEARER", "connection.failed.authentication.delay.ms=20", jaas+more+";")
		nc := must(net.Dial("tcp", n.Address("SASL_PLAINTEXT")))(t)
		life, err := n.Security().LogIn("SASL_PLAINTEXT", nc)
		nc.Close()
		if (err == nil) != right {
			t.Errorf("%q: got the error %v, want success: %t", more, err, right)
		}
		if right && (life < 50*time.Minute || life > time.Hour) {
			t.Errorf("%q: the session lasts %v, want 50 to 60 minutes", more, life)
		}
	}
}

// open loads the security settings of a node without starting it.
func open(t *testing.T, settings ...string) (*security.Listeners, error) {
	t.Helper()
	effective := &config.Effective{Static: must(config.Load(config.Standalone(), settings))(t)}
	s, err := security.Open(func() *config.Effective { return effective }, slog.New(slog.DiscardHandler))
	if err == nil {
		t.Cleanup(s.Close)
	}
	return s, err
}

// withOAuth returns the settings of a node whose clients authenticate with tokens.
func withOAuth(more ...string) []string {
	const listeners = "listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0"
	return append([]string{listeners, "sasl.enabled.mechanisms=OAUTHBEARER"}, more...)
}

// TestOAuthKeysReachPackageOAuth verifies that every key is passed on with each possible prefix. Package oauth tests
// their effects.
func TestOAuthKeysReachPackageOAuth(t *testing.T) {
	t.Parallel()
	for _, d := range config.BrokerDefs() {
		if (!strings.HasPrefix(d.Name, "sasl.oauthbearer.") && !strings.HasPrefix(d.Name, "sasl.login.")) || d.Type == config.Class {
			continue
		}
		want := "7"
		switch {
		case d.Type == config.Boolean:
			want = "true"
		case d.Type == config.Double:
			want = "0.25"
		case d.Name == "sasl.oauthbearer.assertion.algorithm":
			want = "ES256"
		}
		for _, prefix := range []string{"", "listener.name.a.", "listener.name.a.oauthbearer."} {
			if got := must(open(t, prefix+d.Name+"="+want))(t).TokenSetting("a", d.Name); got != want {
				t.Errorf("%s%s = %q, want %q", prefix, d.Name, got, want)
			}
		}
	}
}

func TestNodeAuthenticatesWithTokenFromProvider(t *testing.T) {
	t.Parallel()
	p := oauthtest.Start(t, time.Hour)
	const key = "sasl.oauthbearer."
	for audience, accepted := range map[string]bool{oauthtest.Audience: true, "other": false} {
		n := start(t, withOAuth("security.inter.broker.protocol=SASL_PLAINTEXT", "sasl.mechanism.inter.broker.protocol=OAUTHBEARER",
			key+"token.endpoint.url="+p.TokenURL(), key+"client.credentials.client.id=node", key+"client.credentials.client.secret=node",
			key+"jwks.endpoint.url="+p.KeysURL(), key+"expected.issuer="+p.URL, key+"expected.audience="+audience)...)
		nc := must(net.Dial("tcp", n.Address("SASL_PLAINTEXT")))(t)
		_, err := n.Security().LogIn("SASL_PLAINTEXT", nc)
		nc.Close()
		if (err == nil) != accepted {
			t.Errorf("expected audience %s: got %v, want success: %t", audience, err, accepted)
		}
	}
}

func TestUnverifiedClaimsMustBeAllowed(t *testing.T) {
	t.Parallel()
	p := oauthtest.Start(t, time.Hour)
	const key = "sasl.oauthbearer."
	for _, c := range []struct{ name, claim, expected string }{
		{"audience", "aud", "issuer=" + p.URL},
		{"issuer", "iss", "audience=" + oauthtest.Audience},
	} {
		settings := withOAuth(key+"jwks.endpoint.url="+p.KeysURL(), key+"expected."+c.expected)
		allow := key + "allow.unverified." + c.name + "=true"
		if _, err := open(t, settings...); err == nil || !strings.Contains(err.Error(), allow) {
			t.Errorf("without an expected %s: got %v, want an error that suggests %s", c.name, err, allow)
		}
		claims := p.Claims("alice")
		claims[c.claim] = "anything"
		logins := must(open(t, slices.Concat(settings, []string{allow})...))(t).Logins("SASL_PLAINTEXT")
		if user, _, err := logins.Tokens(must(p.Sign(claims))(t)); user.Name != "alice" || err != nil {
			t.Errorf("with %s: got %q, %v, want alice", allow, user, err)
		}
	}
}

func TestUnsecuredHandlerClassAcceptsUnsignedTokens(t *testing.T) {
	t.Parallel()
	const class = "org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler"
	s := must(open(t, withOAuth("listener.name.sasl_plaintext.oauthbearer.sasl.server.callback.handler.class="+class)...))(t)
	token := must(oauth.UnsecuredToken(map[string]string{"unsecuredLoginStringClaim_sub": "alice"}, time.Now()))(t)
	if user, _, err := s.Logins("SASL_PLAINTEXT").Tokens(token); user.Name != "alice" || err != nil {
		t.Errorf("got %q, %v, want alice", user, err)
	}
}

func TestTokensCannotHaveTheNamesOfNodes(t *testing.T) {
	t.Parallel()
	const internal, unsecured = "listener.name.internal.", auth.OAuthModule + ` required unsecuredLoginStringClaim_sub="node";`
	for _, tc := range []struct {
		mechanism, jaas, issuer string
		acceptsNode             bool
	}{
		{"PLAIN", auth.PlainModule + ` required username="node" password="pw" user_node="pw";`, "", false},
		{"SCRAM-SHA-256", auth.ScramModule + ` required username="node" password="pw";`, "", false},
		{"OAUTHBEARER", unsecured, "", true},
		{"OAUTHBEARER", unsecured, "https://another.example.com", false},
	} {
		s := must(open(t, "listeners=INTERNAL://127.0.0.1:0,CLIENTS://127.0.0.1:0", "inter.broker.listener.name=INTERNAL",
			"listener.security.protocol.map=INTERNAL:SASL_PLAINTEXT,CLIENTS:SASL_PLAINTEXT", "sasl.enabled.mechanisms=OAUTHBEARER",
			"listener.name.clients.oauthbearer.sasl.server.callback.handler.class="+
				"org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler",
			"listener.name.clients.sasl.oauthbearer.expected.issuer="+tc.issuer, "sasl.oauthbearer.reserved.subjects=admin",
			"sasl.mechanism.inter.broker.protocol="+tc.mechanism, internal+"sasl.enabled.mechanisms="+tc.mechanism,
			internal+strings.ToLower(tc.mechanism)+".sasl.jaas.config="+tc.jaas))(t)
		for user, want := range map[string]bool{"alice": true, "node": tc.acceptsNode, "admin": false, "ANONYMOUS": false} {
			token := must(oauth.UnsecuredToken(map[string]string{"unsecuredLoginStringClaim_sub": user}, time.Now()))(t)
			if _, _, err := s.Logins("CLIENTS").Tokens(token); (err == nil) != want {
				t.Errorf("%s with nodes that use %s %s: got %v", user, tc.mechanism, tc.issuer, err)
			}
		}
	}
}

func TestTokensCannotHaveTheNamesOfOtherNodes(t *testing.T) {
	t.Parallel()
	s := must(open(t, "listeners=SASL_PLAINTEXT://127.0.0.1:0", "inter.broker.listener.name=SASL_PLAINTEXT",
		"sasl.enabled.mechanisms=PLAIN,OAUTHBEARER", "sasl.mechanism.inter.broker.protocol=PLAIN",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:n1;User:n2;User:n3;User:carol",
		"listener.name.sasl_plaintext.oauthbearer.sasl.server.callback.handler.class="+
			"org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config="+auth.PlainModule+
			` required username="n1" password="pw" user_n1="pw" user_n2="pw" user_alice="pw";`))(t)
	s.SetScramUsers(func(_ int8, user string) bool { return user == "n3" || user == "alice" })
	for user, want := range map[string]bool{"n1": false, "n2": false, "n3": false, "alice": true, "carol": true} {
		token := must(oauth.UnsecuredToken(map[string]string{"unsecuredLoginStringClaim_sub": user}, time.Now()))(t)
		if _, _, err := s.Logins("SASL_PLAINTEXT").Tokens(token); (err == nil) != want {
			t.Errorf("%s: got %v", user, err)
		}
	}
}
