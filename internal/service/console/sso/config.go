package sso

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/model/auth/oauth"
)

// CallbackPath is the path, below the console's base path, to which the identity provider redirects the browser.
const CallbackPath = "/oidc/callback"

// Config describes the identity provider and the console's registration with it.
type Config struct {
	// Issuer is the provider's issuer URL. Single sign-on is disabled if it is empty.
	Issuer   string
	ClientID string
	// ClientSecret is empty for a public client.
	ClientSecret string
	// RedirectURL ends in CallbackPath. If it is empty, it is derived from each login request.
	RedirectURL string
	// Scopes are requested in addition to openid.
	Scopes []string
	// Parameters are added to the authorization request. Each has the form name=value.
	Parameters []string
	// UseIDToken presents the ID token to the brokers instead of the access token.
	UseIDToken bool
	// UserClaim is the claim that the brokers use as the principal's name. The default is sub.
	UserClaim string
	// CAFile contains the PEM certificates that are trusted for the provider. The default is the system's roots.
	CAFile string
	// Required disables password logins.
	Required bool
}

// Enabled reports whether single sign-on is configured.
func (c Config) Enabled() bool { return c.Issuer != "" }

// reservedParameters are set by the flow itself.
var reservedParameters = []string{
	"client_id", "code_challenge", "code_challenge_method", "nonce", "redirect_uri", "response_mode", "response_type", "scope", "state",
}

// Validate checks the configuration without contacting the provider.
func (c Config) Validate() error {
	switch {
	case !c.Enabled() && (c.ClientID != "" || c.ClientSecret != "" || c.Required):
		return errors.New("the issuer URL is not set")
	case !c.Enabled():
		return nil
	case !isPlainURL(c.Issuer):
		return errors.New("the issuer URL must have the form https://host[:port][/path]")
	case strings.Contains(c.Issuer, "/.well-known/"):
		return errors.New("the issuer URL must not include /.well-known/openid-configuration")
	case c.ClientID == "":
		return errors.New("the client ID is not set")
	case c.RedirectURL != "" && (!isPlainURL(c.RedirectURL) || !strings.HasSuffix(c.RedirectURL, CallbackPath)):
		return errors.New("the redirect URL must be the console's address followed by " + CallbackPath)
	}

	for _, p := range c.Parameters {
		if name, _, ok := strings.Cut(p, "="); !ok || name == "" {
			return fmt.Errorf("parameter %q must have the form name=value", p)
		} else if slices.Contains(reservedParameters, name) {
			return fmt.Errorf("parameter %s is set by the console and cannot be overridden", name)
		}
	}
	return nil
}

// isWebURL reports whether s is an absolute http or https URL without credentials.
func isWebURL(s string) bool {
	u, ok := web.ParseURL(s)
	return ok && u.User == nil
}

// isPlainURL is like isWebURL, but also rejects a query or a fragment.
func isPlainURL(s string) bool { return isWebURL(s) && !strings.ContainsAny(s, "?#") }

// requestTimeout limits each request to the provider, and a login's wait for its turn.
const requestTimeout = 10 * time.Second

func (c Config) httpClient() (*http.Client, error) {
	secure := &tls.Config{MinVersion: tls.VersionTLS12}
	if c.CAFile != "" {
		pem, err := textfile.Read(c.CAFile)
		if err != nil {
			return nil, fmt.Errorf("failed to read the CA file: %w", err)
		}
		secure.RootCAs = x509.NewCertPool()
		if !secure.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("the CA file %s contains no PEM certificate", c.CAFile)
		}
	}

	transport := oauth.Limit(&http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: secure, DisableKeepAlives: true})
	// A redirect could send the client secret to another host.
	return web.NewClient(transport, requestTimeout, web.RefuseRedirects), nil
}
