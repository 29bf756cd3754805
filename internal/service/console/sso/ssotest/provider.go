package ssotest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"golang.org/x/oauth2"
)

// The only client of the provider, and the audience of its access tokens.
const (
	ClientID     = "console"
	ClientSecret = "client-secret"
	Audience     = "kafka"
)

// Behavior determines the provider's responses.
type Behavior struct {
	User string
	// Life is the lifetime of tokens.
	Life time.Duration
	// Down makes every request fail with status 503.
	Down bool
	// Revoked rejects refresh tokens.
	Revoked bool
	// ReuseCodes accepts an authorization code more than once.
	ReuseCodes bool
	// Refuse, if set, returns the error code for a refresh with a scope, or "".
	Refuse func(scope string) string
	// Claims, if set, changes the claims of the ID token and the access token before they are signed.
	Claims func(id, access map[string]any)
	// Response, if set, changes a token response.
	Response func(response map[string]any)
}

// Provider is a running identity provider.
type Provider struct {
	// URL is the issuer, and uses https.
	URL string
	// CAFile contains the provider's certificate.
	CAFile string
	// KeysFile contains the provider's JWKS.
	KeysFile string

	t      testing.TB
	server *httptest.Server
	now    func() time.Time
	key    *ecdsa.PrivateKey

	mu       sync.Mutex
	behavior Behavior
	grants   map[string]url.Values // the authorization request of each code and refresh token
	requests int
}

// Start starts a provider that logs in the user alice, with tokens that are valid for an hour.
func Start(t testing.TB, now func() time.Time) *Provider {
	t.Helper()
	p := &Provider{t: t, now: now, grants: map[string]url.Values{}, behavior: Behavior{User: "alice", Life: time.Hour}}
	var err error
	p.key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	p.check(err)

	p.server = httptest.NewTLSServer(http.HandlerFunc(p.serve))
	t.Cleanup(p.server.Close)

	dir := t.TempDir()
	p.URL = p.server.URL
	p.CAFile = filepath.Join(dir, "ca.pem")
	p.KeysFile = filepath.Join(dir, "keys.json")
	p.check(os.WriteFile(p.CAFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.server.Certificate().Raw}), 0o600))
	keys, err := json.Marshal(p.keys())
	p.check(err)
	p.check(os.WriteFile(p.KeysFile, keys, 0o600))
	return p
}

// check fails the test without stopping it.
func (p *Provider) check(err error) {
	if err != nil {
		p.t.Error(err)
	}
}

// Set changes the provider's behavior.
func (p *Provider) Set(change func(*Behavior)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change(&p.behavior)
}

// Requests returns the number of requests that the provider has received.
func (p *Provider) Requests() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.requests
}

// Authorize acts as a browser that opens the authorization URL. It returns the URL to which the provider redirects.
func (p *Provider) Authorize(authorizeURL string) *url.URL {
	p.t.Helper()
	at, err := url.Parse(authorizeURL)
	if err != nil {
		p.t.Fatal(err)
	}

	request := at.Query()
	back, err := url.Parse(request.Get("redirect_uri"))
	if err != nil {
		p.t.Fatalf("authorization request %s: redirect_uri: %v", authorizeURL, err)
	}
	for name, want := range map[string]string{"client_id": ClientID, "response_type": "code", "code_challenge_method": "S256"} {
		if got := request.Get(name); got != want {
			p.t.Fatalf("authorization request %s: %s is %q, want %q", authorizeURL, name, got, want)
		}
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	code := rand.Text()
	request.Set("user", p.behavior.User)
	p.grants[code] = request
	back.RawQuery = url.Values{"code": {code}, "state": {request.Get("state")}, "iss": {p.URL}}.Encode()
	return back
}

func (p *Provider) keys() jose.JSONWebKeySet {
	return jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: p.key.Public(), KeyID: "key", Algorithm: string(jose.ES256), Use: "sig"}}}
}

func (p *Provider) serve(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.requests++

	status, body := http.StatusOK, any(nil)
	switch {
	case p.behavior.Down:
		status = http.StatusServiceUnavailable
	case r.URL.Path == "/.well-known/openid-configuration":
		body = map[string]any{
			"issuer": p.URL, "authorization_endpoint": p.URL + "/authorize", "token_endpoint": p.URL + "/token", "jwks_uri": p.URL + "/keys",
			"end_session_endpoint": p.URL + "/logout", "id_token_signing_alg_values_supported": []string{"ES256", "HS256", "none"},
		}
	case r.URL.Path == "/keys":
		body = p.keys()
	case r.URL.Path == "/token":
		status, body = p.token(r)
	default:
		status = http.StatusNotFound
	}

	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // fails only if the client has disconnected
}

// token redeems an authorization code or a refresh token. The caller holds p.mu.
func (p *Provider) token(r *http.Request) (status int, body map[string]any) {
	if id, secret, _ := r.BasicAuth(); id != ClientID || secret != ClientSecret {
		return http.StatusUnauthorized, map[string]any{"error": "invalid_client"}
	}

	grant := r.FormValue("code") + r.FormValue("refresh_token") // a request has one of them
	request, valid := p.grants[grant]
	if r.FormValue("grant_type") == "refresh_token" {
		valid = valid && !p.behavior.Revoked
		if p.behavior.Refuse != nil {
			if code := p.behavior.Refuse(r.FormValue("scope")); code != "" {
				return http.StatusBadRequest, map[string]any{"error": code}
			}
		}
	} else {
		valid = valid && oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier")) == request.Get("code_challenge") &&
			r.FormValue("redirect_uri") == request.Get("redirect_uri")
	}
	if !valid {
		return http.StatusBadRequest, map[string]any{"error": "invalid_grant"}
	}
	if !p.behavior.ReuseCodes {
		delete(p.grants, grant)
	}

	claims := func(audience string) map[string]any {
		return map[string]any{
			"iss": p.URL, "sub": request.Get("user"), "email": request.Get("user") + "@example.com", "aud": audience,
			"iat": p.now().Unix(), "exp": p.now().Add(p.behavior.Life).Unix(), "jti": rand.Text(),
		}
	}
	id, access := claims(ClientID), claims(Audience)
	id["nonce"] = request.Get("nonce")
	if p.behavior.Claims != nil {
		p.behavior.Claims(id, access)
	}

	refresh := rand.Text()
	p.grants[refresh] = request
	body = map[string]any{
		"id_token": Sign(p.t, jose.ES256, p.key, id), "access_token": Sign(p.t, jose.ES256, p.key, access), "refresh_token": refresh,
		"token_type": "Bearer", "expires_in": int(p.behavior.Life.Seconds()),
	}
	if p.behavior.Response != nil {
		p.behavior.Response(body)
	}
	return http.StatusOK, body
}

// Sign returns a JWT that has the key ID of a provider's key.
func Sign(t testing.TB, algorithm jose.SignatureAlgorithm, key any, claims map[string]any) string {
	t.Helper()
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: algorithm, Key: jose.JSONWebKey{Key: key, KeyID: "key"}}, nil)
	if err != nil {
		t.Error(err)
		return ""
	}
	token, err := jwt.Signed(signer).Claims(claims).Serialize()
	if err != nil {
		t.Error(err)
	}
	return token
}
