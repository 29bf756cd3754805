package oauth_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/brolga-io/brolga/internal/model/auth/oauth"
	"github.com/brolga-io/brolga/internal/model/auth/oauth/oauthtest"
)

// settings returns the settings of a client. values are pairs of a key without the sasl.oauthbearer. prefix and its
// value.
func settings(now func() time.Time, values ...string) oauth.Settings {
	all := map[string]string{}
	for i := 0; i < len(values); i += 2 {
		all["sasl.oauthbearer."+values[i]] = values[i+1]
	}
	return oauth.Settings{Get: func(key string) string {
		return all[key]
	}, Options: map[string]string{"clientId": "app", "clientSecret": "app"}, Now: now}
}

// TestTokensAreCached verifies that all connections share one token request, and that the token is refreshed after 80 to
// 85% of its lifetime.
func TestTokensAreCached(t *testing.T) {
	p := oauthtest.Start(t, time.Minute)
	now := time.Now()
	token, err := settings(func() time.Time { return now }, "token.endpoint.url", p.TokenURL()).Token()
	if err != nil {
		t.Fatal(err)
	}
	first, err := token(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		after time.Duration
		same  bool
	}{{0, true}, {46 * time.Second, true}, {6 * time.Second, false}} {
		now = now.Add(step.after)
		if next, err := token(t.Context()); err != nil || (next == first) != step.same {
			t.Errorf("%v later: same token %v, %v", step.after, next == first, err)
		}
	}
	if _, issued := p.Counts(); issued != 2 {
		t.Errorf("%d tokens were issued", issued)
	}
}

// TestTokenEndpointErrors verifies that a rejection is reported immediately, other errors are retried, and redirects are
// not followed.
func TestTokenEndpointErrors(t *testing.T) {
	p := oauthtest.Start(t, time.Minute)
	var requests atomic.Int32
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch n := requests.Add(1); {
		case r.URL.Path == "/away":
			http.Redirect(w, r, p.TokenURL(), http.StatusTemporaryRedirect)
		case n < 3:
			w.WriteHeader(http.StatusServiceUnavailable)
		default:
			_, _ = w.Write([]byte(`{"access_token":"x"}`))
		}
	}))
	defer s.Close()
	for _, tc := range []struct {
		url, id, want string
		requests      int32
	}{
		{p.TokenURL(), "other", "HTTP status 401 Unauthorized (invalid_client)", 0},
		{s.URL, "app", "invalid JWT", 3},
		{s.URL + "/away", "app", "HTTP status 307", 1},
	} {
		requests.Store(0)
		token, err := settings(time.Now, "token.endpoint.url", tc.url, "client.credentials.client.id", tc.id).Token()
		if err != nil {
			t.Fatal(err)
		}
		if text, err := token(t.Context()); err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: got %q, %v, want the error %q", tc.url, text, err, tc.want)
		}
		if got := requests.Load(); got != tc.requests {
			t.Errorf("%s: got %d requests, want %d", tc.url, got, tc.requests)
		}
	}
}

// TestTokenFromFile verifies that tokens are read from file: URLs, which container platforms use for rotated tokens.
func TestTokenFromFile(t *testing.T) {
	p := oauthtest.Start(t, time.Minute)
	want, err := p.Sign(p.Claims("pod"))
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(path, []byte(want+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	token, err := settings(time.Now, "token.endpoint.url", "file://"+path).Token()
	if err != nil {
		t.Fatal(err)
	}
	if got, err := token(context.Background()); got != want || err != nil {
		t.Errorf("%q, %v", got, err)
	}
}

// privateKey writes a private key as openssl does, and returns its file.
func privateKey(t *testing.T, key any) string {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "key.pem")
	if err := os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// TestAssertions verifies that a signed assertion can replace the client secret or serve as the grant itself (KIP-1139,
// KIP-1258).
func TestAssertions(t *testing.T) {
	p := oauthtest.Start(t, time.Minute)
	trusted, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	other, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	p.Trust(trusted.Public())
	key, wrong := privateKey(t, trusted), privateKey(t, other)
	template := filepath.Join(t.TempDir(), "template.json")
	if err := os.WriteFile(template, []byte(`{"header":{"kid":"k"},"payload":{"sub":"from-template","iss":"from-template"}}`),
		0o600); err != nil {
		t.Fatal(err)
	}
	sealed := filepath.Join(t.TempDir(), "sealed.pem")
	if err := os.WriteFile(sealed, []byte("-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n"),
		0o600); err != nil {
		t.Fatal(err)
	}
	const bearer = "org.apache.kafka.common.security.oauthbearer.JwtBearerJwtRetriever"
	for _, tc := range []struct {
		values     string
		user, fail string
	}{
		{"assertion.claim.iss=svc assertion.claim.sub=svc assertion.algorithm=es256 assertion.private.key.file=" + key, "svc", ""},
		{
			"jwt.retriever.class=" + bearer + " assertion.claim.iss=svc assertion.claim.sub=svc assertion.algorithm=ES256 " +
				"assertion.claim.jti.include=true assertion.private.key.file=" + key, "svc", "",
		},
		{"jwt.retriever.class=" + bearer + " assertion.template.file=" + template + " assertion.algorithm=ES256 assertion.private.key.file=" +
			key, "from-template", ""},
		{"assertion.claim.iss=svc assertion.claim.sub=svc assertion.private.key.file=" + wrong, "", "401 Unauthorized (invalid_client)"},
		{"assertion.claim.iss=svc assertion.claim.sub=svc assertion.private.key.file=" + key, "", "cannot sign with RS256"},
		{"jwt.retriever.class=" + bearer, "", "set sasl.oauthbearer.assertion.private.key.file"},
		{"assertion.claim.iss=svc assertion.private.key.file=" + sealed, "", "set sasl.oauthbearer.assertion.private.key.passphrase"},
		{"assertion.file=/no/such", "", "no such file"},
	} {
		values := []string{"token.endpoint.url", p.TokenURL(), "assertion.claim.aud", p.TokenURL()}
		for pair := range strings.FieldsSeq(tc.values) {
			name, value, _ := strings.Cut(pair, "=")
			values = append(values, name, value)
		}
		token, err := settings(time.Now, values...).Token()
		var text string
		if err == nil {
			text, err = token(t.Context())
		}
		if tc.fail != "" {
			if err == nil || !strings.Contains(err.Error(), tc.fail) {
				t.Errorf("%s: %v, want %s", tc.values, err, tc.fail)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", tc.values, err)
			continue
		}
		parsed, err := jwt.ParseSigned(text, []jose.SignatureAlgorithm{jose.ES256})
		if err != nil {
			t.Fatal(err)
		}
		var claims jwt.Claims
		if err := parsed.UnsafeClaimsWithoutVerification(&claims); err != nil || claims.Subject != tc.user {
			t.Errorf("%s: a token for %q, %v", tc.values, claims.Subject, err)
		}
	}
}

// TestAssertionFile verifies that sasl.oauthbearer.assertion.file can be replaced while the process runs.
func TestAssertionFile(t *testing.T) {
	var got []string
	p := oauthtest.Start(t, time.Minute)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		got = append(got, r.FormValue("client_assertion")+" "+r.FormValue("client_id"))
		token, _ := p.Sign(p.Claims("a"))
		_, _ = fmt.Fprintf(w, `{"access_token":%q}`, token)
	}))
	defer s.Close()
	path, now := filepath.Join(t.TempDir(), "assertion"), time.Now()
	if err := os.WriteFile(path, []byte("first\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	token, err := settings(func() time.Time { return now }, "token.endpoint.url", s.URL, "assertion.file", path).Token()
	if err != nil {
		t.Fatal(err)
	}
	for _, next := range []string{"second", ""} {
		if _, err := token(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(next), 0o600); err != nil {
			t.Fatal(err)
		}
		now = now.Add(time.Hour)
	}
	if want := []string{"first app", "second app"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestFailedRenewalKeepsTheTokenAndSparesTheProvider(t *testing.T) {
	p := oauthtest.Start(t, time.Hour)
	var requests atomic.Int32
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if n := requests.Add(1); n == 2 || n == 3 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		token, _ := p.Sign(p.Claims("app"))
		fmt.Fprintf(w, `{"access_token":%q}`, token)
	}))
	defer s.Close()
	now := time.Now()
	token, err := settings(func() time.Time { return now }, "token.endpoint.url", s.URL).Token()
	if err != nil {
		t.Fatal(err)
	}
	for i, step := range []struct {
		after    time.Duration
		ok       bool
		requests int32
	}{{0, true, 1}, {55 * time.Minute, true, 2}, {time.Second, true, 2}, {time.Hour, false, 3}, {0, false, 3}, {time.Minute, true, 4}} {
		now = now.Add(step.after)
		if _, err := token(t.Context()); (err == nil) != step.ok || requests.Load() != step.requests {
			t.Errorf("step %d: %v after %d requests", i, err, requests.Load())
		}
	}
}
