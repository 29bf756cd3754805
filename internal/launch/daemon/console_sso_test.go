package daemon

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/console"
	"github.com/brolga-io/brolga/internal/service/console/sso"
	"github.com/brolga-io/brolga/internal/service/console/sso/ssotest"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// ssoSettings configures single sign-on and three listeners: PLAINTEXT, on which every client is a super user, TOKENS for
// OAUTHBEARER, and PASSWORDS for the user carol.
func ssoSettings(idp *ssotest.Provider, more ...string) []string {
	return append([]string{
		withConsole, withAuthorizer, "super.users=User:ANONYMOUS",
		"listeners=PLAINTEXT://127.0.0.1:0,TOKENS://127.0.0.1:0,PASSWORDS://127.0.0.1:0",
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,TOKENS:SASL_PLAINTEXT,PASSWORDS:SASL_PLAINTEXT",
		"sasl.enabled.mechanisms=PLAIN", "listener.name.tokens.sasl.enabled.mechanisms=OAUTHBEARER",
		"listener.name.passwords.plain.sasl.jaas.config=" + auth.PlainModule + ` required user_carol="pw";`,
		"sasl.oauthbearer.jwks.endpoint.url=file:" + idp.KeysFile, "sasl.oauthbearer.expected.issuer=" + idp.URL,
		"sasl.oauthbearer.expected.audience=" + ssotest.Audience,
		"console.oidc.issuer.url=" + idp.URL, "console.oidc.ca.file=" + idp.CAFile,
		"console.oidc.client.id=" + ssotest.ClientID, "console.oidc.client.secret=" + ssotest.ClientSecret,
	}, more...)
}

func decodeJSON[T any](t *testing.T, text string) (value T) {
	t.Helper()
	check(t, json.Unmarshal([]byte(text), &value))
	return value
}

func mustContain(t *testing.T, text, part string) {
	t.Helper()
	if !strings.Contains(text, part) {
		t.Errorf("%q does not contain %q", text, part)
	}
}

func (b *browser) beginSSO(next string) string {
	b.t.Helper()
	return decodeJSON[view.SSORedirect](b.t, b.expect(http.StatusOK, "POST", "/api/v1/login/sso", `{"next":"`+next+`"}`)).URL
}

// callback follows the provider's redirect. It returns the console's redirect and what the page then learns.
func (b *browser) callback(to *url.URL) (location string, m view.Meta) {
	b.t.Helper()
	b.http.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		location = r.Response.Header.Get("Location")
		return http.ErrUseLastResponse
	}
	b.expect(http.StatusSeeOther, "GET", to.RequestURI(), "")
	return location, decodeJSON[view.Meta](b.t, b.expect(http.StatusOK, "GET", "/api/v1/meta", ""))
}

// signOn logs in with the provider, and returns the user's name or the error.
func (b *browser) signOn(idp *ssotest.Provider, user string) string {
	b.t.Helper()
	idp.Set(func(p *ssotest.Behavior) { p.User = user })
	_, m := b.callback(idp.Authorize(b.beginSSO("/")))
	if m.LoginError != nil {
		b.expect(http.StatusUnauthorized, "GET", payroll, "")
		return m.LoginError.Message
	}
	return m.User
}

func TestSingleSignOnAppliesTheUsersACLs(t *testing.T) {
	t.Parallel()
	idp := ssotest.Start(t, time.Now)
	n := start(t, t.TempDir(), ssoSettings(idp)...)
	t.Cleanup(n.stop)
	setACL(t, producePayroll(t, n), "alice", "*", kmsg.ACLOperationRead, allow)
	alice, bob := newBrowser(t, n, "127.0.0.1"), newBrowser(t, n, "127.0.0.1")
	back := idp.Authorize(alice.beginSSO("//evil.example.com"))
	_, m := bob.callback(back)
	mustEqual(t, m.User, "")
	location, m := alice.callback(back)
	mustEqual(t, location+" "+m.User, "/ alice")
	mustEqual(t, bob.signOn(idp, "bob,a=b"), "bob,a=b")
	mustContain(t, alice.expect(http.StatusOK, "GET", payroll+"/messages", ""), "confidential")
	alice.expect(http.StatusForbidden, "DELETE", payroll, "")
	bob.expect(http.StatusNotFound, "GET", payroll+"/messages", "")
	newBrowser(t, n, "127.0.0.1").login("carol").expect(http.StatusNotFound, "GET", payroll, "")

	stolen := newBrowser(t, n, "127.0.0.1")
	stolen.http.Jar.SetCookies(must(url.Parse(stolen.url))(t), alice.http.Jar.Cookies(back))
	stolen.expect(http.StatusOK, "GET", payroll, "")
	mustContain(t, decodeJSON[view.LoggedOut](t, alice.expect(http.StatusOK, "POST", "/api/v1/logout", "")).URL, idp.URL+"/logout?")
	stolen.expect(http.StatusUnauthorized, "GET", payroll, "")

	// The console does not verify access tokens. The cluster must reject these.
	for _, tamper := range []ssotest.Behavior{
		{Claims: func(_, access map[string]any) { access["aud"] = "other" }},
		{Claims: func(_, access map[string]any) { access["iss"] = "https://other.example.com" }},
		{Response: func(r map[string]any) { r["access_token"] = r["access_token"].(string) + "AAAA" }},
		{Response: func(r map[string]any) { r["access_token"] = r["id_token"] }},
	} {
		idp.Set(func(p *ssotest.Behavior) { p.Claims, p.Response = tamper.Claims, tamper.Response })
		mustContain(t, alice.signOn(idp, "alice"), "The cluster rejected your token, which has iss")
	}
	if log := n.text.String(); strings.Contains(log, "eyJ") || strings.Contains(log, ssotest.ClientSecret) {
		t.Errorf("the log contains a secret:\n%s", log)
	}
}

func TestSingleSignOnSettings(t *testing.T) {
	t.Parallel()
	idp := ssotest.Start(t, time.Now)
	const redirect = "https://console.example.com/oidc/callback"
	n := start(t, t.TempDir(), ssoSettings(idp, "console.oidc.required=true", "console.oidc.token=id",
		"console.oidc.scopes=email,offline_access", "console.oidc.parameters=prompt=consent", "console.oidc.redirect.url="+redirect,
		"sasl.oauthbearer.expected.audience="+ssotest.ClientID, "listener.name.tokens.oauthbearer.sasl.oauthbearer.sub.claim.name=email")...)
	t.Cleanup(n.stop)
	b := newBrowser(t, n, "127.0.0.1")
	q := must(url.Parse(b.beginSSO("/")))(t).Query()
	mustEqual(t, q.Get("scope")+" "+q.Get("prompt")+" "+q.Get("redirect_uri"), "openid email offline_access consent "+redirect)
	b.expect(http.StatusForbidden, "POST", "/api/v1/login", `{"user":"carol","password":"pw"}`)
	mustEqual(t, b.signOn(idp, "alice"), "alice@example.com")
	for range 5 {
		mustEqual(t, newBrowser(t, n, "127.0.0.1").signOn(idp, "alice"), "alice@example.com")
	}
	b.expect(http.StatusUnauthorized, "GET", "/api/v1/clusters", "") // one user cannot take all the slots
}

func TestNodeStartsWhileIdentityProviderIsDown(t *testing.T) {
	t.Parallel()
	idp := ssotest.Start(t, time.Now)
	idp.Set(func(p *ssotest.Behavior) { p.Down = true })
	n := start(t, t.TempDir(), ssoSettings(idp)...)
	t.Cleanup(n.stop)
	b := newBrowser(t, n, "127.0.0.1")
	mustContain(t, b.expect(http.StatusBadGateway, "POST", "/api/v1/login/sso", "{}"), "Failed to fetch the identity provider's")
	b.login("carol")
}

func TestSingleSignOnNeverUsesASharedIdentity(t *testing.T) {
	t.Parallel()
	idp := ssotest.Start(t, time.Now)
	for setting, want := range map[string]string{
		"listener.name.tokens.sasl.enabled.mechanisms=SCRAM-SHA-256": "requires a broker listener that has OAUTHBEARER",
		"console.allow.anonymous=true":                               "cannot be combined",
	} {
		n, err := tryStart(t, t.TempDir(), ssoSettings(idp, setting)...)
		if err == nil {
			n.stop()
			t.Fatalf("the node starts with %s", setting)
		}
		mustContain(t, err.Error(), want)
	}
	_, err := console.New(console.Options{
		Log: slog.New(slog.DiscardHandler), SSO: sso.Config{Issuer: idp.URL, ClientID: ssotest.ClientID},
		Clusters: []console.ClusterOptions{{Name: "open", Bootstrap: []string{"localhost:9092"}}},
	})
	if err == nil {
		t.Error("a standalone console accepts single sign-on for a cluster without authentication")
	}
}

func TestStandaloneConsoleSingleSignOn(t *testing.T) {
	t.Parallel()
	var ahead atomic.Int64
	now := func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	idp := ssotest.Start(t, now)
	idp.Set(func(p *ssotest.Behavior) { p.Life = 10 * time.Minute })
	n := start(t, t.TempDir(), ssoSettings(idp, "sasl.oauthbearer.clock.skew.seconds=3600")...)
	t.Cleanup(n.stop)
	setACL(t, producePayroll(t, n), "alice", "*", kmsg.ACLOperationRead, allow)
	open := func(listener, userClaim string) *browser {
		s, err := console.New(console.Options{
			Log: slog.New(slog.DiscardHandler), Now: now,
			SSO: sso.Config{
				Issuer: idp.URL, ClientID: ssotest.ClientID, ClientSecret: ssotest.ClientSecret, CAFile: idp.CAFile, UserClaim: userClaim,
			},
			Clusters: []console.ClusterOptions{
				{Name: "brolga", Bootstrap: []string{n.Address(listener)}, Mechanisms: []string{auth.OAuthBearer}},
				{Name: "shared", Bootstrap: []string{n.address()}},
			},
		})
		check(t, err)
		t.Cleanup(s.Close)
		at := must(s.Listen(web.Address{Host: "127.0.0.1", Port: "0"}))(t)
		return &browser{t, strings.TrimSuffix(at, "/"), &http.Client{Jar: must(cookiejar.New(nil))(t)}}
	}
	mustContain(t, open("PASSWORDS", "").signOn(idp, "alice"), "The cluster does not accept tokens")
	mustContain(t, open("TOKENS", "email").signOn(idp, "alice"), "The cluster rejected your token") // the brokers use sub

	b := open("TOKENS", "")
	mustEqual(t, b.signOn(idp, "alice"), "alice")
	b.expect(http.StatusForbidden, "DELETE", payroll, "")
	b.expect(http.StatusForbidden, "GET", "/api/v1/clusters/shared/topics/payroll", "")
	ahead.Add(int64(11 * time.Minute))
	mustContain(t, b.expect(http.StatusOK, "GET", payroll+"/messages", ""), "confidential")
	idp.Set(func(p *ssotest.Behavior) { p.Revoked = true })
	ahead.Add(int64(11 * time.Minute))
	b.expect(http.StatusUnauthorized, "GET", payroll, "")
}
