package sso

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
)

const (
	// LoginTime is how long a user has to authenticate with the provider.
	LoginTime = 10 * time.Minute
	// maxNextBytes limits the page to return to, which must fit into a cookie of 4 KiB.
	maxNextBytes = 1500
	// maxCompleted is the number of recent logins that are remembered to detect replays. The provider also accepts each
	// code only once.
	maxCompleted = 1000

	loginPurpose = "login"
)

// pendingLogin is a login between Begin and Finish.
type pendingLogin struct {
	State, Nonce, Verifier string
	RedirectURL            string
	Next                   []byte
	Expires                time.Time
}

// completedLogin is a successful login. It is remembered until its cookie expires, or until there are more than maxCompleted.
type completedLogin struct {
	state   string
	expires time.Time
}

// Begin starts a login. It returns the provider's URL for the browser to visit, and a value that the same browser must
// present to Finish. consoleURL is the console's address as the browser sees it, without a trailing slash. next is the
// path below it to open afterwards; anything but a local path is replaced by "/".
func (p *Provider) Begin(consoleURL, next string) (authorizeURL, pending string, err error) {
	discovered, err := p.discover()
	if err != nil {
		return "", "", err
	}

	login := pendingLogin{
		State:       rand.Text(),
		Nonce:       rand.Text(),
		Verifier:    oauth2.GenerateVerifier(),
		Next:        []byte(localPath(next)),
		RedirectURL: cmp.Or(p.config.RedirectURL, consoleURL+CallbackPath),
		Expires:     p.now().Add(LoginTime),
	}
	options := []oauth2.AuthCodeOption{oidc.Nonce(login.Nonce), oauth2.S256ChallengeOption(login.Verifier)}
	for _, parameter := range p.config.Parameters {
		name, value, _ := strings.Cut(parameter, "=")
		options = append(options, oauth2.SetAuthURLParam(name, value))
	}

	client := discovered.client
	client.RedirectURL = login.RedirectURL
	return client.AuthCodeURL(login.State, options...), p.Seal(loginPurpose, login), nil
}

// localPath returns next if a browser resolves it to a path on the same host, and otherwise "/". Browsers treat a
// backslash as a slash, ignore tabs and line breaks, and remove dot segments.
func localPath(next string) string {
	path, _, _ := strings.Cut(next, "?")
	path = strings.ReplaceAll(strings.ToLower(path), "%2e", ".") + "/"

	isRooted := strings.HasPrefix(next, "/") && !strings.HasPrefix(next, "//")
	hasDotSegment := strings.Contains(path, "/./") || strings.Contains(path, "/../")
	hasUnsafeCharacter := strings.ContainsFunc(next, func(r rune) bool { return r <= ' ' || r > '~' || r == '\\' || r == '#' })
	if len(next) > maxNextBytes || !isRooted || hasDotSegment || hasUnsafeCharacter {
		return "/"
	}
	return next
}

// Finish completes a login with the value from Begin and the query of the provider's redirect. next is the path to open,
// and is valid even if there is an error. Canceling ctx ends the wait for other logins.
func (p *Provider) Finish(ctx context.Context, pending string, query url.Values) (session *Session, next string, err error) {
	var login pendingLogin
	switch {
	case !p.Open(loginPurpose, pending, &login):
		return nil, "/", rejected("The login has expired or was not started in this browser.",
			"Try again. If it fails again, check that cookies are enabled and that you use the host name of the redirect URL.")
	case subtle.ConstantTimeCompare([]byte(login.State), []byte(query.Get("state"))) != 1:
		return nil, "/", rejected("The identity provider's response belongs to a different login.", "Try again.")
	case p.now().After(login.Expires):
		err = rejected("The login has expired.", "Try again.")
	case query.Has("iss") && query.Get("iss") != p.config.Issuer: // RFC 9207
		err = rejected("The response came from a different identity provider.", "")
	case query.Has("error"):
		err = providerError(query.Get("error"), query.Get("error_description"))
	default:
		session, err = p.exchange(ctx, login, query.Get("code"))
	}
	return session, string(login.Next), err
}

// exchange redeems an authorization code and verifies the tokens.
func (p *Provider) exchange(ctx context.Context, login pendingLogin, code string) (*Session, error) {
	// Anyone can keep all slots busy with invalid codes, so logins wait in order instead of failing.
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	select {
	case p.exchanges <- struct{}{}:
		defer func() { <-p.exchanges }()
	case <-ctx.Done():
		return nil, failure.TooMany("Too many logins are in progress. Try again in a moment.")
	}

	discovered, err := p.discover()
	if err != nil {
		return nil, err
	}
	client := discovered.client
	client.RedirectURL = login.RedirectURL
	response, err := client.Exchange(p.ctx, code, oauth2.VerifierOption(login.Verifier))
	if err != nil {
		return nil, tokenError(err)
	}

	idToken, err := p.verify(discovered, response)
	switch {
	case err != nil:
		return nil, err
	case idToken == nil:
		return nil, rejected("The identity provider returned no ID token.", "Allow the openid scope for the console's client.")
	case idToken.Nonce != login.Nonce:
		return nil, rejected("The ID token was issued for a different login.", "Try again.")
	}

	issued, err := p.readTokens(response, idToken, tokens{scopes: p.grantedScopes(response, client.Scopes)})
	if err != nil {
		return nil, err
	}
	if !p.complete(login) {
		return nil, rejected("This login has already been used.", "Try again.")
	}
	return &Session{
		User:        issued.user,
		provider:    p,
		endpoints:   discovered,
		Subject:     idToken.Subject,
		redirectURL: login.RedirectURL,
		current:     issued,
	}, nil
}

// grantedScopes returns the scopes that a token response names, or the requested ones if it names none.
func (p *Provider) grantedScopes(response *oauth2.Token, requested []string) []string {
	named, _ := response.Extra("scope").(string)
	granted := strings.Fields(named)
	switch {
	case len(granted) == 0:
		return requested
	case p.config.UseIDToken && !slices.Contains(granted, oidc.ScopeOpenID): // without it, a refresh would bring no ID token
		return append(granted, oidc.ScopeOpenID)
	}
	return granted
}

// complete records a successful login. It reports false if the login was already completed.
func (p *Provider) complete(login pendingLogin) bool {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.completed = slices.DeleteFunc(p.completed, func(c completedLogin) bool { return p.now().After(c.expires) })
	if slices.ContainsFunc(p.completed, func(c completedLogin) bool { return c.state == login.State }) {
		return false
	}

	if len(p.completed) == maxCompleted {
		p.completed = slices.Delete(p.completed, 0, 1)
	}
	p.completed = append(p.completed, completedLogin{state: login.State, expires: login.Expires})
	return true
}

// verify checks the signature, issuer, audience and expiry of the ID token in a response. It returns nil if there is none.
func (p *Provider) verify(discovered *endpoints, response *oauth2.Token) (*oidc.IDToken, error) {
	raw := rawIDToken(response)
	if raw == "" {
		return nil, nil //nolint:nilnil // a refresh response need not contain an ID token
	}

	var expired *oidc.TokenExpiredError
	var claims struct {
		AuthorizedParty string `json:"azp"`
	}
	idToken, err := discovered.verifier.Verify(p.ctx, raw)
	switch {
	case errors.As(err, &expired):
		return nil, rejected("The ID token has expired.", "Check the clocks of the console and the identity provider.")
	case err != nil:
		return nil, rejected("Invalid ID token: "+wording.Clip(strings.TrimPrefix(err.Error(), "oidc: "), 300)+".", "")
	case idToken.Subject == "" || idToken.Claims(&claims) != nil:
		return nil, rejected("Invalid ID token: the sub or azp claim is missing or malformed.", "")
	case claims.AuthorizedParty != "" && claims.AuthorizedParty != p.config.ClientID:
		return nil, rejected("Invalid ID token: it was issued to a different client.", "")
	}
	return idToken, nil
}

func rawIDToken(response *oauth2.Token) string {
	raw, _ := response.Extra("id_token").(string)
	return raw
}

// tokenError explains a failed token request. It never includes the response body, which may contain tokens.
func tokenError(err error) error {
	var response *oauth2.RetrieveError
	switch {
	case !errors.As(err, &response):
		return unavailable("The token request to the identity provider failed: "+wording.Clip(err.Error(), 300)+".", "")
	case response.ErrorCode == "":
		return unavailable("The identity provider responded to the token request with status "+wording.Clip(response.Response.Status, 50)+".", "")
	}
	return providerError(response.ErrorCode, response.ErrorDescription)
}

// providerError explains an OAuth error code (RFC 6749, sections 4.1.2.1 and 5.2).
func providerError(code, description string) error {
	message := "The identity provider rejected the request: " + wording.Clip(code, 50)
	if description != "" {
		message += " (" + wording.Clip(description, 300) + ")"
	}
	return rejected(message+".", map[string]string{
		"invalid_client":      "Check the console's client ID and client secret.",
		"unauthorized_client": "Check the client secret, and allow the authorization code grant for the console's client.",
		"invalid_scope":       "Check the scopes that the console requests.",
		"invalid_grant":       "Try again.",
	}[code])
}
