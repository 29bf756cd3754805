package sso

import (
	"cmp"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
)

// Provider is the client of one identity provider. Its methods are safe for concurrent use, and their errors are
// *failure.Error values that may be shown to the user.
type Provider struct {
	config    Config
	ctx       context.Context // carries the HTTP client, and is canceled when the console stops
	now       func() time.Time
	cookies   cipher.AEAD   // for Seal and Open
	exchanges chan struct{} // limits the concurrent code exchanges

	// discovery guards the three fields below, and is held during the request, so that concurrent logins share it.
	discovery    sync.Mutex
	discovered   *endpoints
	discoveryErr error
	discoveredAt time.Time

	mu        sync.Mutex
	completed []completedLogin // oldest first
}

// endpoints is the result of discovery.
type endpoints struct {
	client     oauth2.Config // without RedirectURL
	verifier   *oidc.IDTokenVerifier
	endSession string // "" if the provider does not support RP-initiated logout
}

const (
	// discoveryAge is how long the provider's metadata and keys are cached for new logins.
	discoveryAge = 5 * time.Minute
	// retryInterval is the minimum time between attempts after discovery or a refresh has failed.
	retryInterval = 3 * time.Second
	// maxRetryInterval is how far the time between failed refreshes grows.
	maxRetryInterval = 2 * time.Minute
	// maxExchanges is the maximum number of concurrent code exchanges.
	maxExchanges = 16
)

// New validates the configuration and returns a provider. It sends no requests. Canceling ctx aborts those in progress.
func New(ctx context.Context, config Config, now func() time.Time) (*Provider, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	client, err := config.httpClient()
	if err != nil {
		return nil, err
	}

	key := make([]byte, 32)
	_, _ = rand.Read(key) // never fails
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}

	config.UserClaim = cmp.Or(config.UserClaim, "sub")
	p := &Provider{config: config, ctx: oidc.ClientContext(ctx, client), now: now, exchanges: make(chan struct{}, maxExchanges)}
	p.cookies, err = cipher.NewGCMWithRandomNonce(block)
	return p, err
}

// Check reports whether the provider is reachable and its metadata is usable.
func (p *Provider) Check() error {
	_, err := p.discover()
	return err
}

// discover returns the provider's endpoints. Failures are cached too, so that visitors cannot flood the provider.
func (p *Provider) discover() (*endpoints, error) {
	p.discovery.Lock()
	defer p.discovery.Unlock()
	if age := p.now().Sub(p.discoveredAt); age >= discoveryAge || (p.discoveryErr != nil && age >= retryInterval) {
		p.discovered, p.discoveryErr = p.fetchEndpoints()
		p.discoveredAt = p.now()
	}
	return p.discovered, p.discoveryErr
}

func (p *Provider) fetchEndpoints() (*endpoints, error) {
	var mismatch *oidc.IssuerMismatchError
	var untrusted *tls.CertificateVerificationError
	found, err := oidc.NewProvider(p.ctx, p.config.Issuer)
	switch {
	case errors.As(err, &mismatch):
		return nil, unavailable(fmt.Sprintf("The identity provider's issuer is %q, but the console is configured with %q.",
			wording.Clip(mismatch.Discovered, 200), p.config.Issuer), "The issuer URL must match exactly, including any trailing slash.")
	case errors.As(err, &untrusted):
		return nil, unavailable("The identity provider's certificate is not trusted: "+wording.Clip(untrusted.Err.Error(), 200)+".",
			"Set console.oidc.ca.file or --oidc-ca-file.")
	case err != nil:
		return nil, unavailable("Failed to fetch the identity provider's configuration: "+wording.Clip(err.Error(), 300)+".",
			"Check the issuer URL, and that the console can reach it.")
	}

	var metadata struct {
		EndSession  string   `json:"end_session_endpoint"`
		AuthMethods []string `json:"token_endpoint_auth_methods_supported"`
	}
	endpoint := found.Endpoint()
	if found.Claims(&metadata) != nil || !isWebURL(endpoint.AuthURL) || !isWebURL(endpoint.TokenURL) {
		return nil, unavailable("The identity provider's configuration has no valid authorization and token endpoints.", "")
	}

	// The library's automatic detection would send a rejected code twice and report only the second error.
	endpoint.AuthStyle = oauth2.AuthStyleInHeader
	acceptsBasic := len(metadata.AuthMethods) == 0 || slices.Contains(metadata.AuthMethods, "client_secret_basic")
	if p.config.ClientSecret == "" || !acceptsBasic {
		endpoint.AuthStyle = oauth2.AuthStyleInParams
	}

	// The scope openid comes first, and only once.
	scopes := slices.DeleteFunc(slices.Clone(p.config.Scopes), func(s string) bool { return s == oidc.ScopeOpenID })
	discovered := &endpoints{
		client: oauth2.Config{
			ClientID:     p.config.ClientID,
			ClientSecret: p.config.ClientSecret,
			Endpoint:     endpoint,
			Scopes:       slices.Insert(scopes, 0, oidc.ScopeOpenID),
		},
		verifier: found.Verifier(&oidc.Config{ClientID: p.config.ClientID, Now: p.now}),
	}
	if isWebURL(metadata.EndSession) {
		discovered.endSession = metadata.EndSession
	}
	return discovered, nil
}

// Seal encrypts and authenticates a value for a cookie. purpose keeps one kind of value from being used as another.
func (p *Provider) Seal(purpose string, value any) string {
	plain, err := json.Marshal(value)
	if err != nil {
		panic("BUG: a cookie value cannot be encoded: " + err.Error())
	}
	return base64.RawURLEncoding.EncodeToString(p.cookies.Seal(nil, nil, plain, []byte(purpose)))
}

// Open decodes the result of Seal. It reports false if this process did not seal the value for the same purpose.
func (p *Provider) Open(purpose, sealed string, into any) bool {
	b, err := base64.RawURLEncoding.DecodeString(sealed)
	if err == nil {
		b, err = p.cookies.Open(nil, nil, b, []byte(purpose))
	}
	return err == nil && json.Unmarshal(b, into) == nil
}

// unavailable returns the error for a provider that cannot be reached or used. hint may be "".
func unavailable(message, hint string) error {
	return &failure.Error{Status: http.StatusBadGateway, Code: failure.CodeNotAvailable, Message: message, Hint: hint}
}

// rejected returns the error for a login that is not accepted. hint may be "".
func rejected(message, hint string) error {
	return &failure.Error{Status: http.StatusUnauthorized, Code: failure.CodeUnauthenticated, Message: message, Hint: hint}
}
