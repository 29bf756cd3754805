package httpproxy_test

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/weblogin"
	"github.com/brolga-io/brolga/internal/service/httpproxy"
)

// withCaller starts a proxy without logins that passes each caller through change.
func (f *fixture) withCaller(change func(*httpproxy.Caller) error) *fixture {
	return f.another(httpproxy.Timing{}, func(o *httpproxy.Options) {
		o.Anonymous = func(context.Context, netip.Addr) (httpproxy.Caller, error) {
			caller := f.caller()
			err := change(&caller)
			return caller, err
		}
	})
}

// accounts accepts the password pw and all tokens, unless the user or the token is revoked.
type accounts struct {
	revoked sync.Map
	skew    atomic.Int64
}

func (f *fixture) withLogins(change func(*httpproxy.Options)) (*fixture, *accounts) {
	a := &accounts{}
	verify := func(user string, ok bool) (httpproxy.Caller, error) {
		caller := f.caller()
		caller.User, caller.ReadOnly = user, user == "viewer"
		if _, revoked := a.revoked.Load(user); revoked || !ok {
			return caller, weblogin.ErrCredentials
		}
		return caller, nil
	}
	return f.another(httpproxy.Timing{}, func(o *httpproxy.Options) {
		o.Anonymous = nil
		o.Now = func() time.Time { return time.Now().Add(time.Duration(a.skew.Load())) }
		o.Password = func(_ context.Context, user, password string, _ netip.Addr) (httpproxy.Caller, error) {
			return verify(user, password == "pw")
		}
		o.Token = func(_ context.Context, token string, _ netip.Addr) (httpproxy.Caller, error) {
			return verify(token, true)
		}
		if change != nil {
			change(o)
		}
	}), a
}

func as(login string) string {
	return "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(login))
}

func TestOtherSitesAreRejected(t *testing.T) {
	const app, evil = "https://app.example.com", "Origin: https://evil.example.com"
	const browser = "User-Agent: Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko)"
	f := start(t).another(httpproxy.Timing{}, func(o *httpproxy.Options) {
		o.Origins, o.Hosts = []string{app}, []string{"proxy.example.com"}
	})
	f.write("t", 0, "1")
	c := f.instance("g").assign("t")
	for _, headers := range [][]string{
		{evil}, {"Origin: null"}, {"Origin: " + app + ".evil.example.com"}, {"Sec-Fetch-Site: cross-site"}, {"Sec-Fetch-Site: same-site"},
		{"Host: rebound.example.com", "Sec-Fetch-Site: same-origin"},
		{browser}, // an image, at an address to which browsers send no Sec-Fetch-Site
		{browser, "Referer: " + app + "/style.css"}, {browser, "Referer: " + f.url + "/style.css"},
		{browser, "Sec-Fetch-Site: none", "Sec-Purpose: prefetch"},
	} {
		for _, request := range []string{"POST /topics/t/records", "GET /topics/t/records", "GET " + c.path + "/records", "OPTIONS /topics/t"} {
			equal(t, f.expect(40301, request, "", headers...).Header.Get("Access-Control-Allow-Origin"), "")
		}
	}
	f.expect(40301, "GET "+c.path+"/records", "", browser, "Sec-Fetch-Site: none", "Sec-Fetch-Mode: navigate")
	equal(t, c.poll(""), "1")

	for _, headers := range [][]string{
		{"Host: proxy.example.com"}, {browser, "Sec-Fetch-Site: none"}, {"Origin: " + f.url},
	} {
		f.expect(200, "GET "+c.path+"/assignments", "", headers...)
	}
	r := f.expect(204, "OPTIONS "+c.path+"/subscription", "", "Origin: "+app, "Access-Control-Request-Headers: authorization")
	equal(t, r.Header.Get("Access-Control-Allow-Methods")+" "+r.Header.Get("Access-Control-Allow-Headers"), "DELETE, GET, POST authorization")
	equal(t, f.expect(200, "GET /topics", "", "Origin: "+app, "Sec-Fetch-Site: cross-site").Header.Get("Access-Control-Allow-Origin"), app)

	anyOrigin := func(o *httpproxy.Options) { o.Origins = []string{"*"} }
	r = f.another(httpproxy.Timing{}, anyOrigin).expect(200, "GET /topics", "", evil)
	equal(t, r.Header.Get("Access-Control-Allow-Origin")+r.Header.Get("Access-Control-Allow-Credentials"), "*")
	secured, _ := f.withLogins(anyOrigin)
	secured.expect(40301, "GET /topics", "", evil, as("alice:pw"))
}

func TestEveryRouteNeedsALogin(t *testing.T) {
	f, _ := start(t).withLogins(nil)
	for _, route := range httpproxy.Routes() {
		equal(t, len(f.expect(40101, route, "").Header.Values("WWW-Authenticate")), 2)
	}
	f.expect(200, "GET /healthz", "")
	f.expect(200, "GET /topics", "", as("viewer:pw"))
	f.expect(40301, "POST /topics/t/records", "", as("viewer:pw"))
}

func TestGuessingPasswordsIsThrottled(t *testing.T) {
	f, _ := start(t).withLogins(nil)
	s := f.stream("/topics/t/records", as("bob:pw"))
	for i := range auth.MaxLoginAttempts {
		f.expect(40101, "GET /topics", "", as(fmt.Sprint("alice:", i)))
	}
	f.expect(429, "GET /topics", "", as("alice:pw"))
	f.write("t", 0, "unaffected")
	equal(t, s.nextValues(1), "unaffected")
}

func TestOnlyItsCreatorCanUseAnInstance(t *testing.T) {
	f, _ := start(t).withLogins(nil)
	const path = "/consumers/g/instances/c"
	f.expect(200, "POST /consumers/g", `{"name":"c"}`, v2, as("alice:pw"))
	f.expect(40403, "GET "+path+"/records", "", as("bob:pw"))
	f.expect(40403, "DELETE "+path, "", as("bob:pw"))
	f.expect(200, "POST /consumers/g", `{"name":"c"}`, v2, as("bob:pw"))
	f.expect(204, "DELETE "+path, "", as("bob:pw"))
	f.expect(200, "GET "+path+"/assignments", "", "Authorization: Bearer alice")
}

func TestRevokedCredentialsEndStreamsAndInstances(t *testing.T) {
	f, accounts := start(t).withLogins(nil)
	logins := []string{as("alice:pw"), "Authorization: Bearer token"}
	var streams []*events
	for _, login := range logins {
		streams = append(streams, f.stream("/topics/t/records", login))
		f.expect(200, "POST /consumers/g", "", login)
	}
	accounts.revoked.Store("alice", true)
	accounts.revoked.Store("token", true)
	accounts.skew.Add(int64(weblogin.Lifetime))
	for i, s := range streams {
		equal(t, s.next().get("error_code"), "40101")
		f.expect(40101, "GET /topics/t/records", "", logins[i], asEvents, "Last-Event-ID: "+s.lastID)
	}
	waittest.Until(t, "the instances are gone", func() bool { return f.proxy.Counts().Instances == 0 })
}

func TestOneUserCannotUseUpTheLimits(t *testing.T) {
	f, _ := start(t).withLogins(func(o *httpproxy.Options) { o.MaxConns = 16 })
	for range 2 {
		f.stream("/topics/t/records", as("alice:pw"))
	}
	equal(t, f.expect(429, "GET /topics/t/records", "", as("alice:pw")).Header.Get("Retry-After"), "1")
	f.stream("/topics/t/records", as("bob:pw"))
	f.expect(200, "POST /consumers/g", "", as("alice:pw")) // so few connections also mean few instances
	f.expect(429, "POST /consumers/g", "", as("alice:pw"))
	f.expect(200, "POST /consumers/g", "", as("bob:pw"))
	equal(t, f.proxy.Counts().Rejected, 2)
}

func TestAnEventSourceIsToldToRetryATemporaryFailure(t *testing.T) {
	f := start(t).withCaller(func(*httpproxy.Caller) error { return errors.New("the brokers are down") })
	f.expect(http.StatusServiceUnavailable, "GET /topics/t/records", "")
	e := f.stream("/topics/t/records", asEvents).next()
	equal(t, e.name+" "+e.get("retriable")+" "+e.id, "error true ")
}
