//go:build integration

package compat

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/auth/oauth/oauthtest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

const oauthPackage = "org.apache.kafka.common.security.oauthbearer."

// checked returns the settings of a broker that accepts the provider's tokens.
func checked(p *oauthtest.Provider) []string {
	return []string{
		"listener.name.sasl_plaintext.oauthbearer.sasl.server.callback.handler.class=" + oauthPackage + "OAuthBearerValidatorCallbackHandler",
		"sasl.oauthbearer.jwks.endpoint.url=" + p.KeysURL(), "sasl.oauthbearer.expected.audience=" + oauthtest.Audience,
		"sasl.oauthbearer.expected.issuer=" + p.URL, "sasl.oauthbearer.clock.skew.seconds=4",
	}
}

// tokenOf returns the client settings for authenticating with a token from the provider. Each user's secret is the same
// as the user name.
func tokenOf(p *oauthtest.Provider, client, user, secret string) []string {
	all := []string{"security.protocol=SASL_PLAINTEXT", "sasl.mechanism=OAUTHBEARER"}
	if !strings.HasPrefix(client, "java") {
		return append(all, "sasl.oauthbearer.method=oidc", "sasl.oauthbearer.client.id="+user, "sasl.oauthbearer.client.secret="+secret,
			"sasl.oauthbearer.token.endpoint.url="+p.TokenURL())
	}
	return append(all, "sasl.oauthbearer.token.endpoint.url="+p.TokenURL(),
		"sasl.login.callback.handler.class="+oauthPackage+"OAuthBearerLoginCallbackHandler",
		fmt.Sprintf("sasl.jaas.config=%sOAuthBearerLoginModule required clientId=%q clientSecret=%q;", oauthPackage, user, secret))
}

// allowTokenURL returns the environment variable that lets a JVM request tokens from the provider.
func allowTokenURL(p *oauthtest.Provider) string {
	return "JAVA_TOOL_OPTIONS=-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=" + p.TokenURL()
}

// franzToken returns a franz-go SASL mechanism that uses tokens from the provider.
func franzToken(p *oauthtest.Provider, user string) sasl.Mechanism {
	return oauth.Oauth(func(ctx context.Context) (oauth.Auth, error) {
		token, err := p.Sign(p.Claims(user))
		return oauth.Auth{Token: token}, err
	})
}

// TestClientsWithTokens verifies that tools and clients can authenticate with tokens from an identity provider, and
// that a missing token or one for another cluster is rejected.
func TestClientsWithTokens(t *testing.T) {
	t.Parallel()
	p := oauthtest.Start(t, time.Hour)
	b, at := secured(t, []string{"SASL_PLAINTEXT"}, append(checked(p), "inter.broker.listener.name=SASL_PLAINTEXT",
		"sasl.enabled.mechanisms=OAUTHBEARER", "sasl.mechanism.inter.broker.protocol=OAUTHBEARER",
		"sasl.oauthbearer.token.endpoint.url="+p.TokenURL(),
		"listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config="+oauthPackage+
			`OAuthBearerLoginModule required clientId="node" clientSecret="node";`)...)
	address := at["SASL_PLAINTEXT"]
	harness.CreateTopic(t, b.Address, "t", 1)
	list := func(tools harness.Tools, secret string) harness.Result {
		config := commandConfig(t, tokenOf(p, "java", "alice", secret)...)
		return tools.WithEnv(allowTokenURL(p)).Run(t, "", "kafka-topics", "--bootstrap-server", address, "--command-config", config, "--list")
	}
	for _, tools := range []harness.Tools{harness.BrolgaTools(), harness.JavaTools()} {
		if r := list(tools, "alice"); r.Code != 0 || r.Stdout != "t\n" {
			t.Errorf("tools of %s: %+v", tools.Name, r)
		}
	}
	if r := list(harness.BrolgaTools(), "wrong"); r.Code == 0 ||
		!strings.Contains(r.Stdout+r.Stderr, "HTTP status 401 Unauthorized (invalid_client)") {
		t.Errorf("a wrong secret: %+v", r)
	}
	for audience, right := range map[string]bool{oauthtest.Audience: true, "other": false} {
		client := harness.NewFranz(t, address, kgo.SASL(oauth.Oauth(func(context.Context) (oauth.Auth, error) {
			claims := p.Claims("bob")
			claims["aud"] = audience
			token, err := p.Sign(claims)
			return oauth.Auth{Token: token}, err
		})), kgo.RequestRetries(0))
		if err := client.Ping(t.Context()); (err == nil) != right {
			t.Errorf("audience %s: %v", audience, err)
		}
	}
	if log := b.Log(); !strings.Contains(log, `Failed authentication: {"status":"invalid_token"}`) ||
		!strings.Contains(log, "invalid audience") {
		t.Error("the log lacks the reason why the token was rejected")
	}
}

// TestClientsReauthenticate verifies that clients stay connected across session expiry by re-authenticating on the same
// connection (KIP-368). Only the sessions are short: a Java client whose first token expires during its startup never requests another.
// TestSessionEndsWithOAuthToken in package node covers the expiry of tokens, with an injected clock.
func TestClientsReauthenticate(t *testing.T) {
	t.Parallel()
	p := oauthtest.Start(t, time.Hour)
	b, at := secured(t, []string{"SASL_PLAINTEXT"}, append(checked(p), "sasl.enabled.mechanisms=OAUTHBEARER,PLAIN",
		"listener.name.sasl_plaintext.oauthbearer.connections.max.reauth.ms=8000",
		"listener.name.sasl_plaintext.plain.connections.max.reauth.ms=8000",
		`listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule `+
			`required user_plain-java="x" user_plain-librdkafka="x" user_plain-franz="x";`)...)
	address := at["SASL_PLAINTEXT"]
	if r := harness.BrolgaTools().Run(t, "", "kafka-configs", "--bootstrap-server", b.Address,
		"--alter", "--entity-type", "broker-loggers", "--entity-name", "1",
		"--add-config", "kafka.authorizer.logger=DEBUG"); r.Code != 0 {
		t.Fatalf("%+v", r)
	}
	harness.CreateTopic(t, b.Address, "t", 1)
	users := []string{"token-franz", "plain-franz"}
	var members []*harness.Member
	for _, c := range []harness.Client{harness.Java(allowTokenURL(p)), harness.Librdkafka()} {
		token, password := "token-"+c.Name(), "plain-"+c.Name()
		users = append(users, token, password)
		// A client that finds no connection ready, because they are re-authenticating, may discard its metadata and then rejoin (KIP-899).
		const keepMetadata = "metadata.recovery.strategy=none"
		withToken, withPassword := tokenOf(p, c.Name(), token, token), loginOf(c.Name(), "SASL_PLAINTEXT", "PLAIN", password, "x")
		members = append(members, harness.Join(t, c, address, token, []string{"t"}, append(withToken, keepMetadata)...),
			harness.Join(t, c, address, password, []string{"t"}, append(withPassword, keepMetadata)...))
	}
	var writers []*kgo.Client
	for _, mechanism := range []sasl.Mechanism{franzToken(p, "token-franz"), plain.Auth{User: "plain-franz", Pass: "x"}.AsMechanism()} {
		writers = append(writers, harness.NewFranz(t, address, kgo.SASL(mechanism), kgo.DefaultProduceTopic("t")))
	}
	sent := 0
	waittest.Eventually(t, func() error {
		for _, w := range writers {
			if err := w.ProduceSync(t.Context(), kgo.StringRecord("x")).FirstErr(); err != nil {
				t.Fatal(err)
			}
			sent++
		}
		log := b.Log()
		for _, user := range users {
			if !strings.Contains(log, "Principal = User:"+user+" logged in again from") {
				return fmt.Errorf("%s has not re-authenticated", user)
			}
		}
		return nil
	})
	waittest.Eventually(t, func() error {
		for _, m := range members {
			if n := len(m.Records(t)); n != sent {
				return fmt.Errorf("%s has read %d of %d records", m.Name, n, sent)
			}
		}
		return nil
	})
	for _, m := range members {
		if n := m.Events(); n != 1 {
			t.Errorf("%s was assigned its partition %d times", m.Name, n)
		}
		m.Leave(t)
	}
	if strings.Contains(b.Log(), "Failed authentication") {
		t.Error("a login has failed")
	}
}
