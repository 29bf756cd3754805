package oauth

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/base/web"
)

// Client is an HTTP client for an identity provider. It does not retry, because Keys and Tokens do.
type Client struct{ http http.Client }

const defaultTimeout = 10 * time.Second

// Limit bounds the responses of an identity provider. The limit is below the 1 MiB at which package oauth2 silently truncates them.
func Limit(next http.RoundTripper) http.RoundTripper {
	return web.LimitedTransport{Next: next, MaxBytes: 1_000_000, System: "the identity provider", Advice: "check its URL"}
}

// NewClient returns a client. connect is sasl.login.connect.timeout.ms and read is sasl.login.read.timeout.ms, measured
// from the end of the request; both default to 10 s if 0. A nil conf trusts the certificates of the operating system.
func NewClient(connect, read time.Duration, conf *tls.Config) *Client {
	orDefault := func(d time.Duration) time.Duration {
		if d <= 0 {
			return defaultTimeout
		}
		return d
	}

	return &Client{http.Client{
		Timeout: orDefault(connect) + orDefault(read),
		Transport: Limit(&http.Transport{
			Proxy:                 http.ProxyFromEnvironment,
			DialContext:           (&net.Dialer{Timeout: orDefault(connect)}).DialContext,
			TLSHandshakeTimeout:   orDefault(connect),
			ResponseHeaderTimeout: orDefault(read),
			TLSClientConfig:       conf,
			ForceAttemptHTTP2:     true,
			DisableKeepAlives:     true, // requests are minutes apart
		}),
		// A redirect could lead to an address that was not configured.
		CheckRedirect: web.RefuseRedirects,
	}}
}

// statusError is an HTTP response with a status other than 200.
type statusError struct {
	code       int
	text       string
	retryAfter time.Duration
}

// retryAfter returns the pause that the provider has asked for with an error, if any.
func retryAfter(err error) time.Duration {
	if status, ok := errors.AsType[*statusError](err); ok {
		return status.retryAfter
	}
	return 0
}

func (e *statusError) Error() string {
	return strings.TrimSpace(fmt.Sprintf("unexpected HTTP status %d %s %s", e.code, http.StatusText(e.code), e.text))
}

// Get returns the content of an http, https or file URL.
func (c *Client) Get(ctx context.Context, from *url.URL) ([]byte, error) {
	if from.Scheme == "file" {
		return textfile.Read(from.Path)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, from.String(), nil)
	if err != nil {
		return nil, err
	}
	return c.do(req)
}

// do sends a request and returns the response body. Any status other than 200 is an error.
func (c *Client) do(req *http.Request) ([]byte, error) {
	req.Header.Set("Accept", "application/json")
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()

	body, err := io.ReadAll(resp.Body)
	switch {
	case err != nil:
		return nil, err
	case resp.StatusCode != http.StatusOK:
		return nil, &statusError{code: resp.StatusCode, text: oauthError(body), retryAfter: web.RetryAfter(resp)}
	}
	return body, nil
}

// ParseURL parses and validates the URL in the configuration key named key.
func ParseURL(key, value string) (*url.URL, error) {
	parsed, err := url.Parse(strings.TrimSpace(value))
	switch {
	case err != nil:
		return nil, fmt.Errorf("The OAuth configuration option %s contains a URL (%s) that is malformed: %w", key, value, err)
	case parsed.Scheme == "":
		return nil, fmt.Errorf("The OAuth configuration option %s contains a URL (%s) that is missing the protocol", key, value)
	case parsed.Scheme != "http" && parsed.Scheme != "https" && parsed.Scheme != "file":
		return nil, fmt.Errorf(`The OAuth configuration option %s contains a URL (%s) that contains an invalid protocol (%s); `+
			`only "http", "https", and "file" protocol are supported`, key, value, parsed.Scheme)
	case parsed.Scheme != "file" && parsed.Host == "", parsed.Scheme == "file" && parsed.Path == "":
		return nil, fmt.Errorf("The OAuth configuration option %s contains a URL (%s) that is missing the host or path", key, value)
	}
	return parsed, nil
}
