package sso

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/wording"
)

// Session holds the tokens of one login. Its methods are safe for concurrent use.
type Session struct {
	// User is the name in the token's user claim. It can be trusted only after the cluster has accepted the token for it.
	User string
	// Subject is the sub claim of the ID token, which a refresh must not change. Unlike a name, a provider never assigns it again.
	Subject string

	provider    *Provider
	endpoints   *endpoints // as discovered at the login
	redirectURL string

	refreshing sync.Mutex // held during a refresh, because a refresh token may be valid only once

	mu      sync.Mutex
	current tokens
	ended   error // why the session is over, or nil
}

// tokens is the content of a token response.
type tokens struct {
	bearer    string // presented to the brokers: the access token, or the ID token with Config.UseIDToken
	id        string
	refresh   string
	user      string
	expires   time.Time // of bearer
	refreshAt time.Time // when the next refresh is due
	scopes    []string  // to send with a refresh; nil if the provider has refused them
	failures  int       // of refreshes since these tokens were issued
}

// Limits on what a session stores, in bytes.
const (
	maxTokenBytes = 64 << 10
	maxUserBytes  = 512
)

// readTokens extracts the tokens from a response. For a refresh, idToken may be nil and previous holds the tokens in use.
func (p *Provider) readTokens(response *oauth2.Token, idToken *oidc.IDToken, previous tokens) (tokens, error) {
	issued := tokens{
		bearer:  response.AccessToken,
		id:      cmp.Or(rawIDToken(response), previous.id),
		refresh: cmp.Or(response.RefreshToken, previous.refresh),
		scopes:  previous.scopes,
	}
	if p.config.UseIDToken {
		issued.bearer = issued.id
	}
	if max(len(issued.bearer), len(issued.id), len(issued.refresh)) > maxTokenBytes {
		return issued, rejected("The identity provider returned a token that is larger than 64 KiB.", "")
	}

	// The claims, which give the expiry and the user's name, are not verified here. The brokers verify the token.
	now := p.now()
	claims := unverifiedClaims(issued.bearer)
	seconds, _ := claims["exp"].(float64)
	switch {
	case seconds > 0:
		issued.expires = time.Unix(int64(seconds), 0)
	case !response.Expiry.IsZero(): // by the library's clock
		issued.expires = now.Add(time.Until(response.Expiry).Round(time.Second))
	case idToken != nil:
		issued.expires = idToken.Expiry
	}
	if !issued.expires.After(now) {
		return issued, rejected("The token has expired or has no expiry time.", "Check the clocks of the console and the identity provider.")
	}
	issued.refreshAt = now.Add(max(issued.expires.Sub(now)/4*3, time.Second))

	if claims == nil { // an opaque token, which only brokers that use token introspection accept
		claims = unverifiedClaims(issued.id)
	}
	issued.user, _ = claims[p.config.UserClaim].(string)
	if strings.TrimSpace(issued.user) == "" || len(issued.user) > maxUserBytes {
		return issued, rejected(fmt.Sprintf("The token has no user name in its %s claim.", p.config.UserClaim),
			"Request the scope that provides the claim, or configure the identity provider to add it.")
	}
	return issued, nil
}

// unverifiedClaims returns the claims of a JWT without checking its signature, or nil if token is not a JWT.
func unverifiedClaims(token string) map[string]any {
	parts := strings.SplitN(token, ".", 4)
	if len(parts) != 3 {
		return nil
	}

	var claims map[string]any
	if payload, err := base64.RawURLEncoding.DecodeString(parts[1]); err != nil || json.Unmarshal(payload, &claims) != nil {
		return nil
	}
	return claims
}

// state returns the latest tokens, even if the session is over, and the reason why it is over or nil.
func (s *Session) state() (tokens, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.current, s.ended
}

// Token returns the token for the brokers. It blocks only if the token has expired and must be refreshed. After an
// error, the session is over.
func (s *Session) Token() (string, error) {
	t, err := s.state()
	if err == nil && !s.provider.now().Before(t.expires) {
		_, _ = s.Refresh() // state reports the error
		t, err = s.state()
	}
	if err != nil {
		return "", err
	}
	return t.bearer, nil
}

// Refresh renews the token once three quarters of its lifetime have passed, and returns the time until it should be
// called again. An error ends the session: the provider has revoked the login, or the token has expired and could not be
// renewed. An outage of the provider is tolerated while the token is valid.
func (s *Session) Refresh() (next time.Duration, err error) {
	s.refreshing.Lock()
	defer s.refreshing.Unlock()

	current, err := s.state()
	if err != nil {
		return 0, err
	}
	if now := s.provider.now(); !now.Before(current.refreshAt) || !now.Before(current.expires) {
		current, err = s.renew(current)
		s.mu.Lock()
		s.current, s.ended = current, err
		s.mu.Unlock()
	}
	return min(current.refreshAt.Sub(s.provider.now()), current.expires.Sub(s.provider.now())), err
}

// renew returns the tokens that replace current. If the session must end, it returns current and an error.
func (s *Session) renew(current tokens) (tokens, error) {
	p := s.provider
	if current.refresh == "" {
		current.refreshAt = current.expires
		return current, s.endIfExpired(current, errors.New("the identity provider issued no refresh token"))
	}

	response, err := s.requestRefresh(current)
	if isRefusal(err, "invalid_scope") && current.scopes != nil {
		current.scopes = nil
		response, err = s.requestRefresh(current)
	}

	// invalid_grant means that the provider no longer accepts the refresh token. If the request fails in another way, it is tried again
	// until the bearer token expires.
	if isRefusal(err, "invalid_grant") {
		return current, tokenError(err)
	} else if err != nil {
		current.refreshAt = p.now().Add(sched.Backoff{Min: retryInterval, Max: maxRetryInterval}.Delay(current.failures))
		current.failures++
		return current, s.endIfExpired(current, tokenError(err))
	}

	idToken, err := p.verify(s.endpoints, response)
	if err != nil {
		return current, err
	}
	renewed, err := p.readTokens(response, idToken, current)
	if err != nil {
		return current, err
	}

	subjectChanged := idToken != nil && idToken.Subject != s.Subject
	if renewed.user != s.User || subjectChanged {
		return current, errors.New("the refreshed token belongs to a different user")
	}
	return renewed, nil
}

// requestRefresh redeems a refresh token. The library's own request for that has no scopes, which Entra ID requires.
func (s *Session) requestRefresh(current tokens) (*oauth2.Token, error) {
	client := s.endpoints.client
	request := clientcredentials.Config{
		ClientID: client.ClientID, ClientSecret: client.ClientSecret, TokenURL: client.Endpoint.TokenURL, AuthStyle: client.Endpoint.AuthStyle,
		Scopes: current.scopes, EndpointParams: url.Values{"grant_type": {"refresh_token"}, "refresh_token": {current.refresh}},
	}
	return request.Token(s.provider.ctx)
}

// isRefusal reports whether the provider has answered a token request with an error code.
func isRefusal(err error, code string) bool {
	problem, ok := errors.AsType[*oauth2.RetrieveError](err)
	return ok && problem.ErrorCode == code
}

// endIfExpired returns an error, which ends the session, if the token has expired. cause is why it has not been renewed.
func (s *Session) endIfExpired(t tokens, cause error) error {
	if s.provider.now().Before(t.expires) {
		return nil
	}
	return fmt.Errorf("the token has expired: %w", cause)
}

// Logout returns the page that ends the user's session with the provider, or "" if the provider has none. Unless form is nil, the
// browser must post it to that page.
func (s *Session) Logout() (page string, form map[string]string) {
	u, err := url.Parse(s.endpoints.endSession)
	if err != nil || s.endpoints.endSession == "" {
		return "", nil
	}

	t, _ := s.state()
	form = map[string]string{
		"client_id": s.provider.config.ClientID, "id_token_hint": t.id,
		"post_logout_redirect_uri": strings.TrimSuffix(s.redirectURL, CallbackPath) + "/",
	}
	if s.provider.config.UseIDToken { // a credential for the cluster must not end up in the browser's history
		return u.String(), form
	}

	query := u.Query()
	for name, value := range form {
		query.Set(name, value)
	}
	u.RawQuery = query.Encode()
	return u.String(), nil
}

// Rejected returns the error to show if the cluster rejects the session's token. Brokers do not report the reason, so it
// lists the claims to compare with their configuration.
func (s *Session) Rejected() error {
	t, _ := s.state()
	claims := unverifiedClaims(t.bearer)
	if claims == nil {
		return rejected("The cluster rejected your access token, which is not a JWT.",
			"Request a token for the cluster's audience, or set console.oidc.token or --oidc-token to id.")
	}

	claim := func(name string) string {
		text, _ := json.Marshal(claims[name]) // the value was decoded from JSON
		return name + " " + wording.Clip(string(text), 200)
	}
	return rejected(fmt.Sprintf("The cluster rejected your token, which has %s, %s and %s.",
		claim("iss"), claim("aud"), claim(s.provider.config.UserClaim)),
		"Check the brokers' sasl.oauthbearer settings: expected.issuer, expected.audience, sub.claim.name and jwks.endpoint.url. "+
			"Their log has the reason.")
}
