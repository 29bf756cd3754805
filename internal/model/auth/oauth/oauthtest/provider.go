package oauthtest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

// Audience is the audience of the provider's tokens.
const Audience = "kafka"

// Provider is a running identity provider. URL is its issuer.
type Provider struct {
	URL string

	mu      sync.Mutex
	life    time.Duration
	keys    []*ecdsa.PrivateKey // the last key signs new tokens
	clients []any               // public keys that verify assertions
	fetches int
	issued  int
}

// Start starts a provider on loopback whose tokens are valid for life.
func Start(t testing.TB, life time.Duration) *Provider {
	t.Helper()
	p := &Provider{life: life}
	p.Rotate(t)

	mux := http.NewServeMux()
	mux.HandleFunc("GET /keys", p.serveKeys)
	mux.HandleFunc("POST /token", p.serveToken)

	s := httptest.NewServer(mux)
	t.Cleanup(s.Close)
	p.URL = s.URL
	return p
}

// KeysURL returns the value for sasl.oauthbearer.jwks.endpoint.url.
func (p *Provider) KeysURL() string { return p.URL + "/keys" }

// TokenURL returns the value for sasl.oauthbearer.token.endpoint.url.
func (p *Provider) TokenURL() string { return p.URL + "/token" }

// Rotate makes the provider sign with a new key. The old ones stay valid.
func (p *Provider) Rotate(t testing.TB) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.keys = append(p.keys, key)
}

// Counts returns how often the keys were fetched and how many tokens were issued.
func (p *Provider) Counts() (fetches, issued int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.fetches, p.issued
}

// Claims returns the claims of a token for a user.
func (p *Provider) Claims(user string) map[string]any {
	now := time.Now()
	return map[string]any{
		"sub": user, "iss": p.URL, "aud": Audience, "scope": "openid",
		"iat": now.Unix(), "exp": now.Add(p.life).Unix(), "jti": fmt.Sprint(now.UnixNano()),
	}
}

// Sign returns a token with these claims.
func (p *Provider) Sign(claims map[string]any) (string, error) {
	p.mu.Lock()
	id := len(p.keys) - 1
	key := jose.JSONWebKey{Key: p.keys[id], KeyID: keyID(id)}
	p.mu.Unlock()

	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: key}, nil)
	if err != nil {
		return "", err
	}
	return jwt.Signed(signer).Claims(claims).Serialize()
}

// Trust makes the provider accept assertions that verify with the given public key.
func (p *Provider) Trust(public any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clients = append(p.clients, public)
}

// assertionSubject returns the subject of an assertion (RFC 7523), or "" if the assertion is invalid.
func (p *Provider) assertionSubject(assertion string) string {
	parsed, err := jwt.ParseSigned(assertion, []jose.SignatureAlgorithm{jose.RS256, jose.ES256})
	if err != nil {
		return ""
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	for _, key := range p.clients {
		var claims jwt.Claims
		if parsed.Claims(key, &claims) == nil &&
			claims.ValidateWithLeeway(jwt.Expected{AnyAudience: jwt.Audience{p.TokenURL()}, Issuer: claims.Subject}, 0) == nil {
			return claims.Subject
		}
	}
	return ""
}

// client authenticates a token request by its secret, which must equal the client ID, or by its assertion. It returns the client ID,
// or "" on failure. errorCode is the OAuth error to report in that case.
func (p *Provider) client(r *http.Request) (id, errorCode string) {
	switch r.FormValue("grant_type") {
	case "urn:ietf:params:oauth:grant-type:jwt-bearer":
		return p.assertionSubject(r.FormValue("assertion")), "invalid_grant"
	case "client_credentials":
		if r.FormValue("client_assertion_type") == "urn:ietf:params:oauth:client-assertion-type:jwt-bearer" {
			return p.assertionSubject(r.FormValue("client_assertion")), "invalid_client"
		}
		if id, secret, _ := r.BasicAuth(); id == secret {
			return id, "invalid_client"
		}
		return "", "invalid_client"
	}
	return "", "unsupported_grant_type"
}

func keyID(i int) string { return fmt.Sprintf("key-%d", i) }

func (p *Provider) serveKeys(w http.ResponseWriter, _ *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.fetches++
	var set jose.JSONWebKeySet
	for i, key := range p.keys {
		set.Keys = append(set.Keys, jose.JSONWebKey{Key: key.Public(), KeyID: keyID(i), Algorithm: string(jose.ES256), Use: "sig"})
	}
	writeJSON(w, http.StatusOK, set)
}

func (p *Provider) serveToken(w http.ResponseWriter, r *http.Request) {
	id, errorCode := p.client(r)
	if id == "" {
		writeJSON(w, http.StatusUnauthorized, map[string]string{"error": errorCode})
		return
	}

	token, err := p.Sign(p.Claims(id))
	if err != nil {
		writeJSON(w, http.StatusInternalServerError, map[string]string{"error": err.Error()})
		return
	}

	p.mu.Lock()
	p.issued++
	p.mu.Unlock()
	writeJSON(w, http.StatusOK, map[string]any{"access_token": token, "token_type": "Bearer", "expires_in": int(p.life.Seconds())})
}

func writeJSON(w http.ResponseWriter, code int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(body) // fails only if the client has disconnected
}
