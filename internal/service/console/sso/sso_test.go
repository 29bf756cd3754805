package sso

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/base64"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/service/console/sso/ssotest"
)

// env is a client and its identity provider, which share a manual clock.
type env struct {
	*Provider
	t       *testing.T
	idp     *ssotest.Provider
	elapsed atomic.Int64
}

func newEnv(t *testing.T, change ...func(*Config)) *env {
	t.Helper()
	e := &env{t: t}
	now := func() time.Time { return time.Unix(1_800_000_000, 0).Add(time.Duration(e.elapsed.Load())) }
	e.idp = ssotest.Start(t, now)
	c := Config{Issuer: e.idp.URL, ClientID: ssotest.ClientID, ClientSecret: ssotest.ClientSecret, CAFile: e.idp.CAFile}
	for _, f := range change {
		f(&c)
	}
	var err error
	if e.Provider, err = New(t.Context(), c, now); err != nil {
		t.Fatal(err)
	}
	return e
}

func (e *env) advance(d time.Duration) { e.elapsed.Add(int64(d)) }

// begin starts a login and returns the browser's cookie and the query of the provider's redirect.
func (e *env) begin() (pending string, query url.Values) {
	e.t.Helper()
	to, pending, err := e.Begin("https://console.example.com/kafka", "/clusters?q=1")
	if err != nil {
		e.t.Fatal(err)
	}
	return pending, e.idp.Authorize(to).Query()
}

func (e *env) finish(pending string, query url.Values) (*Session, string, error) {
	return e.Finish(e.t.Context(), pending, query)
}

func (e *env) login() *Session {
	e.t.Helper()
	s, next, err := e.finish(e.begin())
	if err != nil || next != "/clusters?q=1" {
		e.t.Fatal(next, err)
	}
	return s
}

func mustFail(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil {
		t.Fatalf("no error, want %q", want)
	}
	if f, _ := failure.Explain(err); !strings.Contains(err.Error()+" "+f.Hint, want) {
		t.Errorf("%v (%s), want %q", err, f.Hint, want)
	}
}

func TestInvalidTokensAreRejected(t *testing.T) {
	t.Parallel()
	other, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	claim := func(name string, value any) ssotest.Behavior {
		return ssotest.Behavior{Claims: func(id, _ map[string]any) { id[name] = value }}
	}
	replace := func(f func(token string) string) ssotest.Behavior {
		return ssotest.Behavior{Response: func(r map[string]any) { r["id_token"] = f(r["id_token"].(string)) }}
	}
	e := newEnv(t)
	for name, c := range map[string]struct {
		ssotest.Behavior
		want string
	}{
		"another key": {replace(func(s string) string { return ssotest.Sign(t, jose.ES256, other, unverifiedClaims(s)) }), "signature"},
		"HMAC": {replace(func(s string) string {
			return ssotest.Sign(t, jose.HS256, make([]byte, 32), unverifiedClaims(s))
		}), "malformed"},
		"unsigned": {replace(func(s string) string {
			return base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"none"}`)) + "." + strings.Split(s, ".")[1] + "."
		}), "malformed"},
		"missing":              {replace(func(string) string { return "" }), "no ID token"},
		"expired":              {claim("exp", e.now().Unix()-1), "ID token has expired"},
		"wrong audience":       {claim("aud", "other"), "expected audience"},
		"wrong issuer":         {claim("iss", "https://other.example.com"), "different provider"},
		"wrong party":          {claim("azp", "other"), "different client"},
		"replayed":             {claim("nonce", "nonce of an earlier login"), "different login"},
		"no nonce":             {claim("nonce", nil), "different login"},
		"no subject":           {claim("sub", ""), "sub or azp"},
		"expired access token": {ssotest.Behavior{Claims: func(_, a map[string]any) { a["exp"] = e.now().Unix() }}, "token has expired"},
		"no user":              {ssotest.Behavior{Claims: func(_, a map[string]any) { a["sub"] = 7 }}, "no user name in its sub claim"},
		"huge":                 {claim("groups", strings.Repeat("x", maxTokenBytes)), "larger than"},
	} {
		t.Run(name, func(t *testing.T) {
			e.idp.Set(func(b *ssotest.Behavior) { b.Claims, b.Response = c.Claims, c.Response })
			_, _, err := e.finish(e.begin())
			mustFail(t, err, c.want)
		})
	}
}

func TestLoginIsBoundToTheBrowser(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	victim, victimQuery := e.begin()
	_, attackerQuery := e.begin()
	finish := func(pending string, query url.Values, want string) {
		t.Helper()
		_, _, err := e.finish(pending, query)
		mustFail(t, err, want)
	}
	finish("", attackerQuery, "not started in this browser")
	finish(victim, attackerQuery, "belongs to a different login")
	finish(victim[1:], victimQuery, "not started in this browser")
	finish(e.Seal("other", pendingLogin{Expires: e.now()}), url.Values{}, "not started in this browser")
	with := func(name, value string) url.Values { return url.Values{"state": victimQuery["state"], name: {value}} }
	finish(victim, with("code", attackerQuery.Get("code")), "invalid_grant") // PKCE
	finish(victim, with("iss", "https://other.example.com"), "different identity provider")
	finish(victim, with("error", "access_denied"), "access_denied")

	e.idp.Set(func(b *ssotest.Behavior) { b.ReuseCodes = true })
	if _, _, err := e.finish(victim, victimQuery); err != nil {
		t.Fatal(err)
	}
	finish(victim, victimQuery, "already been used")
	e.advance(LoginTime + time.Second)
	finish(victim, victimQuery, "login has expired")
}

func TestCompletedLoginsAreBounded(t *testing.T) {
	t.Parallel()
	p := &Provider{now: func() time.Time { return time.Time{} }}
	for range maxCompleted + 10 {
		p.complete(pendingLogin{State: rand.Text()})
	}
	if len(p.completed) != maxCompleted {
		t.Errorf("%d logins are remembered", len(p.completed))
	}
}

func FuzzLocalPath(f *testing.F) {
	for _, s := range []string{
		"/clusters/a?q=b", "", "//evil.com", `/\evil.com`, "/\t/evil.com", "https://evil.com", "@evil.com", "/.//evil.com", "/a/../../other",
		"/%2e%2E/other", "/..", "/a\r\nSet-Cookie: x",
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, next string) {
		path := localPath(next)
		unverifiedClaims(next) // must not panic
		if strings.ContainsAny(path, "\\\t\r\n") || strings.HasPrefix(strings.ToLower(path), "/%2e%2e/") {
			t.Fatalf("%q is accepted", path)
		}
		for _, base := range []string{"", "/kafka"} {
			u, err := (&url.URL{Scheme: "https", Host: "console"}).Parse(base + path)
			if err == nil && (u.Host != "console" || !strings.HasPrefix(u.Path, base+"/")) {
				t.Errorf("%q leads to %s", next, u)
			}
		}
	})
}

func TestMisconfigurationIsExplained(t *testing.T) {
	t.Parallel()
	mustFail(t, newEnv(t, func(c *Config) { c.Issuer += "/" }).Check(), "including any trailing slash")
	mustFail(t, newEnv(t, func(c *Config) { c.Issuer += "/realm" }).Check(), "404")
	mustFail(t, newEnv(t, func(c *Config) { c.CAFile = "" }).Check(), "certificate is not trusted")
	e := newEnv(t, func(c *Config) { c.ClientSecret = "wrong" })
	_, _, err := e.finish(e.begin())
	mustFail(t, err, "Check the console's client ID and client secret")
	for want, c := range map[string]Config{
		"issuer URL is not set": {ClientID: "a"},
		"must have the form":    {Issuer: "login.example.com", ClientID: "a"},
		"must not include":      {Issuer: "https://a/.well-known/openid-configuration", ClientID: "a"},
		"client ID":             {Issuer: "https://a"},
		"followed by":           {Issuer: "https://a", ClientID: "a", RedirectURL: "https://console/"},
		"cannot be overridden":  {Issuer: "https://a", ClientID: "a", Parameters: []string{"code_challenge_method=plain"}},
	} {
		mustFail(t, c.Validate(), want)
	}
}

func TestDiscoveryRecoversAndIsRateLimited(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.idp.Set(func(b *ssotest.Behavior) { b.Down = true })
	for range 10 {
		_, _, err := e.Begin("https://console", "/")
		mustFail(t, err, "503")
	}
	if n := e.idp.Requests(); n != 1 {
		t.Errorf("%d requests", n)
	}
	e.idp.Set(func(b *ssotest.Behavior) { b.Down = false })
	e.advance(retryInterval)
	e.login()
}

func (e *env) token(s *Session) string {
	e.t.Helper()
	token, err := s.Token()
	if err != nil {
		e.t.Fatal(err)
	}
	return token
}

func TestRefresh(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	s := e.login()
	first := e.token(s)
	if next, err := s.Refresh(); err != nil {
		t.Fatalf("early refresh: %v", err)
	} else if next != 45*time.Minute {
		t.Fatalf("the next refresh is in %v, want 45m", next)
	}
	if e.token(s) != first {
		t.Fatal("an early refresh replaced the token")
	}
	e.advance(45 * time.Minute)
	e.idp.Set(func(b *ssotest.Behavior) { b.Down = true })
	if next, err := s.Refresh(); err != nil {
		t.Fatalf("refresh during an outage: %v", err)
	} else if next != retryInterval {
		t.Fatalf("during an outage: the next refresh is in %v, want %v", next, retryInterval)
	}
	if e.token(s) != first {
		t.Fatal("during an outage: the token was replaced")
	}
	e.idp.Set(func(b *ssotest.Behavior) { b.Down = false })
	for range 2 { // each refresh token is valid once
		e.advance(time.Hour)
		var all sync.WaitGroup
		for range 4 {
			all.Go(func() {
				if token, err := s.Token(); err != nil || token == first {
					t.Error("an expired token was not refreshed:", err)
				}
			})
		}
		all.Wait()
	}
}

func TestSessionEnds(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		after  time.Duration
		change func(*ssotest.Behavior)
		want   string
	}{
		"revoked": {45 * time.Minute, func(b *ssotest.Behavior) { b.Revoked = true }, "invalid_grant"},
		"outage":  {time.Hour, func(b *ssotest.Behavior) { b.Down = true }, "has expired"},
		"other principal": {45 * time.Minute, func(b *ssotest.Behavior) {
			b.Claims = func(_, access map[string]any) { access["sub"] = "root" }
		}, "different user"},
		"other subject": {45 * time.Minute, func(b *ssotest.Behavior) {
			b.Claims = func(id, _ map[string]any) { id["sub"] = "root" }
		}, "different user"},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			s := e.login()
			e.idp.Set(c.change)
			e.advance(c.after)
			_, err := s.Refresh()
			mustFail(t, err, c.want)
			e.idp.Set(func(b *ssotest.Behavior) { *b = ssotest.Behavior{Life: time.Hour} })
			_, err = s.Token()
			mustFail(t, err, c.want)
		})
	}
}

func TestSessionWithoutRefreshTokenEndsWithItsToken(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.idp.Set(func(b *ssotest.Behavior) {
		b.Response = func(r map[string]any) { r["refresh_token"], r["access_token"], r["expires_in"] = "", "opaque", 60 }
	})
	s := e.login()
	mustFail(t, s.Rejected(), "not a JWT")
	e.advance(59 * time.Second)
	if next, err := s.Refresh(); err != nil {
		t.Fatalf("refresh before the expiry: %v", err)
	} else if next != time.Second {
		t.Fatalf("the next refresh is in %v, want 1s", next)
	}
	if s.User != "alice" {
		t.Fatalf("user is %q, want alice", s.User)
	}
	if got := e.token(s); got != "opaque" {
		t.Fatalf("token is %q, want opaque", got)
	}
	e.advance(time.Second)
	_, err := s.Token()
	mustFail(t, err, "no refresh token")
}

func TestLogoutHasAHintButNoURLWithTheClusterCredential(t *testing.T) {
	t.Parallel()
	for _, useID := range []bool{false, true} {
		e := newEnv(t, func(c *Config) { c.UseIDToken = useID })
		s := e.login()
		to, form := s.Logout()
		if strings.Contains(to, e.token(s)) {
			t.Errorf("UseIDToken %v: %s contains the cluster credential", useID, to)
		}

		const back = "https://console.example.com/kafka/"
		inForm := form["id_token_hint"] == e.token(s) && form["post_logout_redirect_uri"] == back
		inURL := strings.Contains(to, "id_token_hint=ey") && strings.Contains(to, "post_logout_redirect_uri="+url.QueryEscape(back))
		if inForm != useID || inURL == useID {
			t.Errorf("UseIDToken %v: got %s and the form %v", useID, to, form)
		}
	}
}

func TestRefreshSendsScopes(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		granted, refusal string
		want             []string // of two refreshes
	}{
		"granted":   {"api://kafka", "", []string{"api://kafka", "api://kafka"}},
		"requested": {"", "", []string{"openid kafka", "openid kafka"}},
		"refused":   {"kafka", "invalid_scope", []string{"kafka", "", ""}},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, func(c *Config) { c.Scopes = []string{"kafka"} })
			var got []string
			e.idp.Set(func(b *ssotest.Behavior) {
				b.Response = func(r map[string]any) { r["scope"] = c.granted }
				b.Refuse = func(scope string) string {
					got = append(got, scope)
					if scope == "" {
						return ""
					}
					return c.refusal
				}
			})

			s := e.login()
			for range 2 {
				e.advance(time.Hour)
				e.token(s)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("the refreshes had the scopes %q, want %q", got, c.want)
			}
		})
	}
}

func TestRefusedRefreshesBackOff(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	s := e.login()
	e.idp.Set(func(b *ssotest.Behavior) { b.Refuse = func(string) string { return "invalid_request" } })
	e.advance(45 * time.Minute)
	for _, want := range []time.Duration{retryInterval, 2 * retryInterval, 4 * retryInterval} {
		next, err := s.Refresh()
		if err != nil || next != want {
			t.Fatalf("the next refresh is in %v (%v), want %v", next, err, want)
		}
		e.advance(next)
	}
}

func TestLoginWaitsWhileAllExchangesAreBusy(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		// The cached discovery error shows that the exchange has started.
		p := &Provider{
			now: time.Now, exchanges: make(chan struct{}, 1), discoveredAt: time.Now(), discoveryErr: unavailable("Started.", ""),
		}
		p.exchanges <- struct{}{}
		time.AfterFunc(time.Second, func() { <-p.exchanges })
		_, err := p.exchange(t.Context(), pendingLogin{}, "code")
		mustFail(t, err, "Started.")

		p.exchanges <- struct{}{}
		disconnected, cancel := context.WithCancel(t.Context())
		cancel()
		for _, ctx := range []context.Context{disconnected, t.Context()} {
			_, err = p.exchange(ctx, pendingLogin{}, "code")
			mustFail(t, err, "Too many logins")
		}
	})
}
