package oauth

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// TokensConfig configures Tokens. URL is sasl.oauthbearer.token.endpoint.url. With a file URL, only Client, Refresh and Now
// are used besides it.
type TokensConfig struct {
	URL                           *url.URL // http or https, or a file that contains the token
	ClientID, ClientSecret, Scope string
	EncodeHeader                  bool      // header.urlencode
	Assertion                     assertion // if not zero, used instead of the secret
	Bearer                        bool      // use the assertion as the grant, without a client ID
	Client                        *Client
	RetryBackoff, RetryBackoffMax time.Duration // sasl.login.retry.backoff.ms and sasl.login.retry.backoff.max.ms
	Refresh                       Refresh
	Now                           func() time.Time
}

// Refresh determines when a token is replaced (sasl.login.refresh.*): after a fraction of its lifetime, bounded by
// MinPeriod and Buffer if the lifetime is long enough for both.
type Refresh struct {
	WindowFactor, WindowJitter float64
	MinPeriod, Buffer          time.Duration
}

// Tokens obtains access tokens for this process with the client credentials grant (RFC 6749, section 4.4) or a signed
// assertion (RFC 7523), and caches each token until it is due for refresh.
type Tokens struct {
	cfg TokensConfig

	mu      sync.Mutex // held during a request, so that concurrent callers share it
	token   string
	renewAt time.Time
	expires time.Time
	failure error // of the last renewal
}

// failurePause is the time between failed renewals, so that a wrong secret does not cause a request for every connection attempt.
const failurePause = 5 * time.Second

// NewTokens returns a Tokens with an empty cache.
func NewTokens(cfg TokensConfig) *Tokens { return &Tokens{cfg: cfg} }

// Token returns a valid token. If a renewal fails, it returns the previous token until that expires.
func (t *Tokens) Token(ctx context.Context) (string, error) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if !t.cfg.Now().Before(t.renewAt) {
		t.failure = t.renew(ctx)
		// A canceled request says nothing about the provider, so the next caller may try at once.
		if t.failure != nil && !errors.Is(ctx.Err(), context.Canceled) {
			t.renewAt = t.cfg.Now().Add(max(failurePause, retryAfter(t.failure)))
		}
	}

	if t.failure != nil && !t.cfg.Now().Before(t.expires) {
		return "", fmt.Errorf("failed to obtain a token from %s: %w", t.cfg.URL.Redacted(), t.failure)
	}
	return t.token, nil
}

// renew replaces the cached token. On an error, it keeps the current one. The caller holds t.mu.
func (t *Tokens) renew(ctx context.Context) error {
	now := t.cfg.Now()
	// Waiting for the provider would withhold a token that is still valid, or an error that is already known.
	retry := t.failure == nil && !now.Before(t.expires)
	token, err := t.retrieve(ctx, retry)
	if err != nil {
		return err
	}

	until, err := expiry(token)
	if err != nil {
		return err
	}

	t.token, t.expires = token, until
	t.renewAt = t.cfg.Refresh.at(now, until, rand.Float64())
	return nil
}

// at returns when to replace a token, as Kafka's ExpiringCredentialRefreshingLogin does. random is
// in [0, 1).
func (r Refresh) at(from, until time.Time, random float64) time.Time {
	life := until.Sub(from)
	after := time.Duration(float64(life) * (r.WindowFactor + r.WindowJitter*random))
	if r.MinPeriod+r.Buffer < life {
		after = min(max(after, r.MinPeriod), life-r.Buffer)
	}
	return from.Add(after)
}

// retrieve obtains a token. If retry is true, it retries transient errors until ctx is done.
func (t *Tokens) retrieve(ctx context.Context, retry bool) (string, error) {
	if t.cfg.URL.Scheme == "file" {
		content, err := t.cfg.Client.Get(ctx, t.cfg.URL)
		return strings.TrimSpace(string(content)), err
	}

	backoff := sched.Backoff{Min: t.cfg.RetryBackoff, Max: t.cfg.RetryBackoffMax}
	for {
		token, err := t.request(ctx)
		var status *statusError
		rejected := errors.As(err, &status) && status.code < 500 &&
			status.code != http.StatusRequestTimeout && status.code != http.StatusTooManyRequests
		if err == nil || rejected {
			return token, err
		}

		pause := max(backoff.Next(), retryAfter(err))
		deadline, ok := ctx.Deadline()
		tooLate := ok && pause >= time.Until(deadline)
		if !retry || tooLate || sched.Sleep(ctx, pause) != nil {
			return "", err
		}
	}
}

// form returns the parameters of the token request, and whether the request needs the client secret.
func (t *Tokens) form() (form url.Values, needsSecret bool, err error) {
	form = url.Values{"grant_type": {"client_credentials"}}
	if t.cfg.Scope != "" {
		form.Set("scope", t.cfg.Scope)
	}

	if t.cfg.Assertion.Claims == nil { // no assertion is configured
		return form, true, nil
	}

	signed, err := t.cfg.Assertion.generate(t.cfg.Now())
	if t.cfg.Bearer {
		form.Set("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer")
		form.Set("assertion", signed)
		return form, false, err
	}
	form.Set("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer")
	form.Set("client_assertion", signed)
	if t.cfg.ClientID != "" {
		form.Set("client_id", t.cfg.ClientID)
	}
	return form, false, err
}

// request sends one token request.
func (t *Tokens) request(ctx context.Context) (string, error) {
	form, needsSecret, err := t.form()
	if err != nil {
		return "", err
	}

	req, err := http.NewRequestWithContext(ctx, http.MethodPost, t.cfg.URL.String(), strings.NewReader(form.Encode()))
	if err != nil {
		return "", err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	switch {
	case needsSecret && t.cfg.EncodeHeader:
		req.SetBasicAuth(url.QueryEscape(t.cfg.ClientID), url.QueryEscape(t.cfg.ClientSecret))
	case needsSecret:
		req.SetBasicAuth(t.cfg.ClientID, t.cfg.ClientSecret)
	}

	body, err := t.cfg.Client.do(req)
	if err != nil {
		return "", err
	}

	var result struct {
		AccessToken string `json:"access_token"`
	}
	if err := json.Unmarshal(body, &result); err != nil || result.AccessToken == "" {
		return "", errors.New("the response has no access_token")
	}
	return result.AccessToken, nil
}

// oauthError extracts the reason from a token endpoint's error response (RFC 6749, section 5.2).
func oauthError(body []byte) string {
	var result struct {
		Error       string `json:"error"`
		Description string `json:"error_description"`
	}
	if json.Unmarshal(body, &result) != nil || result.Error == "" {
		return ""
	}
	return strings.TrimSpace("(" + strings.TrimSpace(result.Error+" "+result.Description) + ")")
}

// expiry returns the expiration time of this process's own token. It does not verify the signature; the broker does.
func expiry(token string) (time.Time, error) {
	parsed, err := jwt.ParseSigned(token, append([]jose.SignatureAlgorithm{jose.HS256, jose.HS384, jose.HS512}, algorithms...))
	if err != nil {
		return time.Time{}, fmt.Errorf("invalid JWT: %w", err)
	}
	var claims jwt.Claims
	if err := parsed.UnsafeClaimsWithoutVerification(&claims); err != nil {
		return time.Time{}, fmt.Errorf("invalid JWT: %w", err)
	}
	if claims.Expiry == nil {
		return time.Time{}, errors.New("the token has no exp claim")
	}
	return claims.Expiry.Time(), nil
}
