package serviceaccess

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/cookiejar"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/service/console/sso/ssotest"
)

// password is that of every user.
const password = "secret"

// deniedAddress is the address from which an ACL denies alice everything.
const deniedAddress = "127.0.0.9"

// caller describes how a client identifies itself.
type caller struct {
	user, password string
	token          string // the subject of a bearer token
	audience       string // of that token, if it is not the cluster's
	certificate    string // a key of site.certificates
	signOn         string // the user at the identity provider
	from           string // the client's address, if it is not 127.0.0.1
	host, origin   string // HTTP headers
	only           string // a path to get instead of the service's requests
}

// callers are the rows of a grid. grant describes the permissions of the cluster's users; editor and viewer are in the users file.
var callers = map[string]caller{
	"anonymous":           {},
	"wrong password":      {user: "alice", password: "wrong"},
	"bob":                 {user: "bob", password: password},
	"alice":               {user: "alice", password: password},
	"alice, denied host":  {user: "alice", password: password, from: deniedAddress},
	"carol, by SCRAM":     {user: "carol", password: password},
	"admin":               {user: "admin", password: password},
	"editor":              {user: "editor", password: password},
	"editor, wrong":       {user: "editor", password: "wrong"},
	"viewer":              {user: "viewer", password: password},
	"bob's token":         {token: "bob"},
	"alice's token":       {token: "alice"},
	"foreign token":       {token: "alice", audience: "mail"},
	"bob's certificate":   {certificate: "bob"},
	"alice's certificate": {certificate: "alice"},
	"admin's certificate": {certificate: "admin"},
	"forged certificate":  {certificate: "forged"},
	"bob signs on":        {signOn: "bob"},
	"alice signs on":      {signOn: "alice"},
	"foreign Host":        {host: "evil.example"},
	"allowed Host":        {host: "kafka.example"},
	"foreign Origin":      {origin: "https://evil.example"},
	"allowed Origin":      {origin: "https://app.example"},
	"GET /readyz":         {only: "/readyz"},
	"GET /metrics":        {only: "/metrics"},
}

type request struct{ method, path, body string }

// requestsFor returns a read and a write of the topic payroll. The console is also asked to add a cluster.
func requestsFor(service string) []request {
	const messages = "/api/v1/clusters/brolga/topics/payroll/messages"
	return map[string][]request{
		"console": {
			{"GET", messages, ""},
			{"POST", messages, `{"messages":[{"value":"AAAAAAEC","encoding":"base64"}]}`},
			{"POST", "/api/v1/clusters", `{"name":"` + strings.ToLower(rand.Text()) + `","bootstrapServers":["127.0.0.1:1"]}`},
		},
		"registry": {
			{"GET", "/config/payroll-value?defaultToGlobal=true", ""},
			{"POST", "/subjects/payroll-value/versions", `{"schema":"\"int\""}`},
		},
		"proxy":   {{"GET", "/topics/payroll/records?follow=false", ""}, {"POST", "/topics/payroll/records?raw=true", "1"}},
		"catalog": {{"GET", "/v1/namespaces/kafka/tables/payroll", ""}, {"DELETE", "/v1/namespaces/kafka/tables/payroll", ""}},
	}[service]
}

// endpoints are the URLs and the output of a running service.
type endpoints struct {
	api, metrics string
	output       func() string
}

// checkGrid compares the responses of services with a grid, which has a column for each of them and a row for each caller.
func (s *site) checkGrid(t *testing.T, grid string, services map[string]endpoints) {
	ctx, cancel := context.WithTimeout(t.Context(), waittest.Timeout)
	defer cancel()

	lines := strings.Split(strings.TrimSpace(grid), "\n")
	columns := cells(lines[0])[1:]
	if !slices.Equal(slices.Sorted(slices.Values(columns)), slices.Sorted(maps.Keys(services))) {
		t.Fatalf("the grid has the columns %v, but the services are %v", columns, services)
	}

	reads := map[string]map[string]string{}
	for _, service := range columns {
		reads[service] = map[string]string{}
	}
	for _, line := range lines[1:] {
		row := cells(line)
		who, known := callers[row[0]]
		if !known || len(row) != 1+len(columns) {
			t.Fatalf("invalid row %q: expected a caller and a cell for each of %v", line, columns)
		}
		for i, service := range columns {
			got, responses := s.visit(ctx, t, who, service, services[service])
			if want := row[1+i]; got != want {
				t.Errorf("row %q, column %q: got %q, want %q\n%s", row[0], service, got, want, responses)
			}
			reads[service][row[0]], _, _ = strings.Cut(got, " ")
		}
	}

	for _, service := range columns {
		checkAudience(t, service, services[service].output, reads[service])
	}
}

func cells(line string) []string {
	all := strings.Split(line, "|")
	for i := range all {
		all[i] = strings.TrimSpace(all[i])
	}
	return all
}

// visit sends a service's requests as a caller. It returns the cell of the grid, and the responses for a failure message.
func (s *site) visit(ctx context.Context, t *testing.T, who caller, service string, at endpoints) (cell, responses string) {
	client := s.newClient(t, who, at.api)
	defer client.http.CloseIdleConnections()

	requests := requestsFor(service)
	if who.only != "" {
		requests = []request{{"GET", who.only, ""}}
	}
	if who.only == "/metrics" {
		client.url = at.metrics
	}

	// The requests that follow a login show whether it succeeded.
	if service == "console" && who.user != "" {
		client.send(ctx, request{"POST", "/api/v1/login", fmt.Sprintf(`{"user":%q,"password":%q}`, who.user, who.password)})
	}
	if service == "console" && who.signOn != "" {
		s.signOn(ctx, t, client)
	}

	var outcomes []string
	for _, req := range requests {
		outcome, body := client.send(ctx, req)
		outcomes = append(outcomes, outcome)
		responses += fmt.Sprintf("%s %s: %s %.300s\n", req.method, req.path, outcome, strings.Join(strings.Fields(body), " "))
	}
	return strings.Join(outcomes, " "), responses
}

// signOn takes a browser to the identity provider and back to the console.
func (s *site) signOn(ctx context.Context, t *testing.T, browser *client) {
	_, body := browser.send(ctx, request{"POST", "/api/v1/login/sso", `{}`})
	var begun struct{ URL string }
	if err := json.Unmarshal([]byte(body), &begun); err != nil || begun.URL == "" {
		t.Fatalf("failed to begin single sign-on: %s", body)
	}

	s.signOnMu.Lock()
	defer s.signOnMu.Unlock()
	s.openID.Set(func(b *ssotest.Behavior) { b.User = browser.signOn })
	browser.send(ctx, request{"GET", s.openID.Authorize(begun.URL).RequestURI(), ""})
}

// client is a caller with its own connections and cookies.
type client struct {
	caller
	url    string
	bearer string
	http   *http.Client
}

func (s *site) newClient(t *testing.T, who caller, url string) *client {
	// Unlike the field Certificates, this presents a certificate even if the server does not accept its issuer.
	certificate := s.certificates[who.certificate]
	present := func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &certificate, nil }
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(cmp.Or(who.from, "127.0.0.1"))}}
	// With TLS 1.3, a client learns that it was rejected only after the handshake, and possibly from a reset connection.
	settings := &tls.Config{RootCAs: s.roots, GetClientCertificate: present, MaxVersion: tls.VersionTLS12}
	jar, err := cookiejar.New(nil)
	check(t, err)

	transport := &http.Transport{DialContext: dialer.DialContext, TLSClientConfig: settings}
	c := &client{caller: who, url: url, http: &http.Client{Transport: transport, Jar: jar}}
	if who.token != "" {
		claims := s.oauth.Claims(who.token)
		if who.audience != "" {
			claims["aud"] = who.audience
		}
		c.bearer, err = s.oauth.Sign(claims)
		check(t, err)
	}
	return c
}

// send returns a status code, "TLS" if the server ends the handshake, or "error". It repeats the request while the status is 503,
// because a service listens before it has connected to its cluster.
func (c *client) send(ctx context.Context, req request) (outcome, body string) {
	waittest.Poll(ctx, waittest.Timeout, 20*time.Millisecond, func() error {
		status, text, err := c.sendOnce(ctx, req)
		switch {
		case err == nil:
			outcome, body = strconv.Itoa(status), text
		case strings.Contains(err.Error(), "remote error: tls:"):
			outcome, body = "TLS", err.Error()
		default:
			outcome, body = cmp.Or(outcome, "error"), cmp.Or(body, err.Error())
		}

		if status == http.StatusServiceUnavailable {
			return errors.New(text)
		}
		return nil
	})
	return outcome, body
}

func (c *client) sendOnce(ctx context.Context, r request) (status int, body string, _ error) {
	req, err := http.NewRequestWithContext(ctx, r.method, c.url+r.path, strings.NewReader(r.body))
	if err != nil {
		return 0, "", err
	}

	req.Host = c.host
	req.Header.Set("Content-Type", "application/json")
	if c.origin != "" {
		req.Header.Set("Origin", c.origin)
	}
	if c.user != "" {
		req.SetBasicAuth(c.user, c.password)
	}
	if c.bearer != "" {
		req.Header.Set("Authorization", "Bearer "+c.bearer)
	}

	resp, err := c.http.Do(req)
	if err != nil {
		return 0, "", err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	return resp.StatusCode, string(text), err
}
