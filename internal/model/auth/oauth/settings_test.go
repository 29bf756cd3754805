package oauth

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/model/config"
)

func withDefaults(values map[string]string) Settings {
	all := map[string]string{
		"sasl.oauthbearer.jwks.endpoint.url": "file:///dev/null", "sasl.oauthbearer.token.endpoint.url": "https://provider/token",
		"sasl.oauthbearer.expected.audience": "kafka", "sasl.oauthbearer.expected.issuer": "https://provider",
		"sasl.oauthbearer.client.credentials.client.id": "a", "sasl.oauthbearer.client.credentials.client.secret": "b",
		"sasl.oauthbearer.assertion.claim.iss": "a",
	}
	maps.Copy(all, values)
	return Settings{Get: func(key string) string { return all[key] }, Now: time.Now}
}

// TestConfiguredValuesReachOptions verifies that each property is passed to its option in the right unit.
func TestConfiguredValuesReachOptions(t *testing.T) {
	const oauth, login, claim = "sasl.oauthbearer.", "sasl.login.", assertionKeys + "claim."
	props := config.Standalone()
	maps.Copy(props, map[string]string{
		oauth + "clock.skew.seconds": "1", oauth + "expected.audience": "a, b", oauth + "expected.issuer": "issuer",
		oauth + "scope.claim.name": "scp", oauth + "sub.claim.name": "client_id", GroupsClaimKey: "teams",
		oauth + "jwks.endpoint.refresh.ms": "2", oauth + "jwks.endpoint.retry.backoff.ms": "3",
		oauth + "jwks.endpoint.retry.backoff.max.ms": "4",
		oauth + "token.endpoint.url":                 "https://provider/token", oauth + "scope": "kafka",
		oauth + "jwt.retriever.class":          jwtBearerRetriever,
		oauth + "client.credentials.client.id": "id", oauth + "client.credentials.client.secret": "secret",
		login + "connect.timeout.ms": "5", login + "read.timeout.ms": "6",
		login + "retry.backoff.ms": "7", login + "retry.backoff.max.ms": "8",
		login + "refresh.buffer.seconds": "9", login + "refresh.min.period.seconds": "10",
		login + "refresh.window.factor": "0.7", login + "refresh.window.jitter": "0.07",
		assertionKeys + "algorithm": "ES256", assertionKeys + "file": "assertion", assertionKeys + "template.file": "template",
		assertionKeys + "private.key.file": "key", assertionKeys + "private.key.passphrase": "passphrase",
		claim + "aud": "A", claim + "iss": "I", claim + "sub": "S",
		claim + "exp.seconds": "11", claim + "nbf.seconds": "12", claim + "jti.include": "true",
	})
	cfg, err := config.Load(props, nil)
	if err != nil {
		t.Fatal(err)
	}
	s := Settings{Get: func(key string) string {
		if key == oauth+"header.urlencode" {
			return "true" // a client-only key
		}
		return cfg.String(key)
	}}
	log := slog.New(slog.DiscardHandler)
	at, err := ParseURL("url", s.Get(oauth+"token.endpoint.url"))
	if err != nil {
		t.Fatal(err)
	}
	tokens, err1 := s.tokens(at)
	keys, err2 := s.keys(at, log)
	rules, err3 := s.rules(log)
	if err := errors.Join(err1, err2, err3); err != nil {
		t.Fatal(err)
	}
	equal := func(what string, got, want any) {
		t.Helper()
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s:\n got %+v\nwant %+v", what, got, want)
		}
	}
	const ms = time.Millisecond
	transport := tokens.Client.http.Transport.(web.LimitedTransport).Next.(*http.Transport)
	equal("connect timeout", transport.TLSHandshakeTimeout, 5*ms)
	equal("read timeout", transport.ResponseHeaderTimeout, 6*ms)
	equal("total timeout", tokens.Client.http.Timeout, 11*ms)
	equal("tokens", tokens, TokensConfig{
		URL: at, ClientID: "id", ClientSecret: "secret", Scope: "kafka", EncodeHeader: true, Bearer: true, Client: tokens.Client,
		RetryBackoff: 7 * ms, RetryBackoffMax: 8 * ms,
		Refresh: Refresh{WindowFactor: 0.7, WindowJitter: 0.07, MinPeriod: 10 * time.Second, Buffer: 9 * time.Second},
		Assertion: assertion{
			File: "assertion", Algorithm: "ES256", Key: "key", Passphrase: "passphrase", Template: "template",
			Claims: map[string]string{"aud": "A", "iss": "I", "sub": "S"}, Expires: 11 * time.Second, NotBefore: 12 * time.Second, ID: true,
		},
	})
	keys.Read = nil
	equal("keys", keys, KeysConfig{Name: at.String(), Refresh: 2 * ms, RetryBackoff: 3 * ms, RetryBackoffMax: 4 * ms, Log: log})
	equal("rules", rules, Rules{
		ExpectedAudience: []string{"a", "b"}, ExpectedIssuer: "issuer", ScopeClaim: "scp", SubClaim: "client_id", ClockSkew: time.Second,
		GroupsClaim: "teams",
	})
}

func TestTokenIsRenewedWithinRefreshWindow(t *testing.T) {
	now, path := time.Unix(1_000_000, 0), filepath.Join(t.TempDir(), "token")
	b64 := base64.RawURLEncoding.EncodeToString
	token := b64([]byte(`{"alg":"HS256"}`)) + "." + b64([]byte(`{"exp":1001000}`)) + ".AAAA" // valid for 1000 seconds
	if err := os.WriteFile(path, []byte(token), 0o600); err != nil {
		t.Fatal(err)
	}
	clock := func() time.Time { return now }
	const s = time.Second
	for _, c := range []struct {
		refresh  Refresh
		from, to time.Duration
	}{
		{Refresh{WindowFactor: 0.5}, 500 * s, 500 * s},
		{Refresh{WindowFactor: 0.5, WindowJitter: 0.25}, 500 * s, 750 * s},
		{Refresh{WindowFactor: 0.5, MinPeriod: 700 * s}, 700 * s, 700 * s},
		{Refresh{WindowFactor: 0.5, Buffer: 600 * s}, 400 * s, 400 * s},
	} {
		tokens := NewTokens(TokensConfig{URL: &url.URL{Scheme: "file", Path: path}, Refresh: c.refresh, Now: clock})
		if _, err := tokens.Token(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := tokens.renewAt.Sub(now); got < c.from || got > c.to {
			t.Errorf("%+v: renewal after %v, want between %v and %v", c.refresh, got, c.from, c.to)
		}
		if got := c.refresh.at(now, now.Add(1000*s), 1).Sub(now); got != c.to {
			t.Errorf("%+v: latest renewal after %v, want %v", c.refresh, got, c.to)
		}
	}
}

func TestAssertionHasConfiguredClaims(t *testing.T) {
	for _, withID := range []bool{false, true} {
		a := assertion{
			Algorithm: "ES256", Key: "../testdata/node.pem", Passphrase: "secret",
			Claims: map[string]string{"aud": "A", "iss": "I", "sub": "S"}, Expires: 11 * time.Second, NotBefore: 12 * time.Second, ID: withID,
		}
		text, err := a.generate(time.Unix(100, 0))
		if err != nil {
			t.Fatal(err)
		}
		var got map[string]any
		payload, err := base64.RawURLEncoding.DecodeString(strings.Split(text, ".")[1])
		if err := errors.Join(err, json.Unmarshal(payload, &got)); err != nil {
			t.Fatal(err)
		}
		if _, hasID := got["jti"]; hasID != withID {
			t.Errorf("has jti = %t, want %t", hasID, withID)
		}
		delete(got, "jti")
		if want := (map[string]any{"aud": "A", "iss": "I", "sub": "S", "iat": 100.0, "exp": 111.0, "nbf": 88.0}); !maps.Equal(got, want) {
			t.Errorf("claims = %v, want %v", got, want)
		}
	}
}

// failingTransport records when it receives a request, and fails it.
type failingTransport struct {
	scopes []string
	times  []time.Time
}

func (f *failingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	f.scopes, f.times = append(f.scopes, r.FormValue("scope")), append(f.times, time.Now())
	return nil, errors.New("unreachable")
}

func TestTokenRequestsCarryScopeAndBackOffUpToMaximum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		transport := &failingTransport{}
		tokens := NewTokens(TokensConfig{
			URL: &url.URL{Scheme: "http", Host: "provider"}, Scope: "kafka", Client: &Client{http.Client{Transport: transport}},
			RetryBackoff: time.Second, RetryBackoffMax: 3 * time.Second, Now: time.Now,
		})
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		if _, err := tokens.Token(ctx); err == nil {
			t.Fatal("Token() = nil, want an error")
		}
		var got []string
		for i, at := range transport.times {
			got = append(got, fmt.Sprint(transport.scopes[i], "@", at.Sub(transport.times[0])))
		}
		if want := []string{"kafka@0s", "kafka@1s", "kafka@3s", "kafka@6s", "kafka@9s"}; !slices.Equal(got, want) {
			t.Errorf("requests = %v, want %v", got, want)
		}
	})
}

// TestUnsafeSettingsAreRejected verifies that a listener does not start with unvalidated tokens unless that is explicitly
// configured.
func TestUnsafeSettingsAreRejected(t *testing.T) {
	const handler = "sasl.server.callback.handler.class"
	for _, tc := range []struct {
		values  map[string]string
		options map[string]string
		want    string
	}{
		{map[string]string{"sasl.oauthbearer.jwks.endpoint.url": ""}, nil, "set sasl.oauthbearer.jwks.endpoint.url"},
		{map[string]string{"sasl.oauthbearer.jwks.endpoint.url": ""}, map[string]string{"unsecuredLoginStringClaim_sub": "a"}, "signed tokens"},
		{map[string]string{
			"sasl.oauthbearer.jwks.endpoint.url": "", "sasl.oauthbearer.expected.issuer": "", "sasl.oauthbearer.expected.audience": "",
		}, map[string]string{"unsecuredLoginStringClaim_sub": "a"}, ""},
		{map[string]string{"sasl.oauthbearer.jwks.endpoint.url": "", handler: unsecuredHandler}, nil, ""},
		{map[string]string{handler: unsecuredHandler}, nil, "unsecured tokens cannot be validated with keys"},
		{map[string]string{"sasl.oauthbearer.jwks.endpoint.url": "ldap://x/"}, nil, "invalid protocol (ldap)"},
		{map[string]string{"sasl.oauthbearer.jwks.endpoint.url": "/keys"}, nil, "missing the protocol"},
		{map[string]string{"sasl.oauthbearer.expected.audience": " "}, nil, "sasl.oauthbearer.allow.unverified.audience=true"},
		{map[string]string{"sasl.oauthbearer.expected.issuer": ""}, nil, "sasl.oauthbearer.allow.unverified.issuer=true"},
		{map[string]string{"sasl.oauthbearer.expected.issuer": "", "sasl.oauthbearer.allow.unverified.issuer": "true"}, nil, ""},
		{map[string]string{"sasl.oauthbearer.clock.skew.seconds": "-1"}, nil,
			"Invalid value -1 for configuration sasl.oauthbearer.clock.skew.seconds"},
		{nil, map[string]string{"ssl.truststore.location": "/no/such"}, "Failed to load ssl.truststore.location"},
	} {
		s := withDefaults(tc.values)
		s.Options = tc.options
		_, end, err := s.Check(slog.New(slog.DiscardHandler))
		if err == nil {
			end()
		}
		if (err == nil) != (tc.want == "") || (err != nil && !strings.Contains(err.Error(), tc.want)) {
			t.Errorf("%v %v: %v, want %q", tc.values, tc.options, err, tc.want)
		}
	}
}
