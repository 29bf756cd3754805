package oauth

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// Settings is the configuration of OAUTHBEARER on a listener or of a client.
type Settings struct {
	// Get returns the value of a key such as sasl.oauthbearer.token.endpoint.url, or "".
	Get func(key string) string
	// Options are the options of OAuthBearerLoginModule. The ssl.* options apply to connections to the identity
	// provider.
	Options map[string]string
	Now     func() time.Time
}

// Names of Java classes that have built-in equivalents.
const (
	packageName        = "org.apache.kafka.common.security.oauthbearer."
	unsecuredHandler   = packageName + "internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler"
	jwtBearerRetriever = packageName + "JwtBearerJwtRetriever"
)

// Token returns a function that obtains access tokens for this process.
func (s Settings) Token() (func(context.Context) (string, error), error) {
	const key = "sasl.oauthbearer.token.endpoint.url"
	switch {
	case s.Get(key) == "" && WantsUnsecured(s.Options):
		if _, err := UnsecuredToken(s.Options, s.Now()); err != nil {
			return nil, err
		}
		return func(context.Context) (string, error) { return UnsecuredToken(s.Options, s.Now()) }, nil
	case s.Get(key) == "":
		return nil, errors.New("OAUTHBEARER requires a token endpoint: set " + key)
	}

	endpoint, err := ParseURL(key, s.Get(key))
	if err != nil {
		return nil, err
	}
	cfg, err := s.tokens(endpoint)
	if err == nil && cfg.Assertion.Claims != nil {
		_, err = cfg.Assertion.generate(s.Now()) // report an invalid key at startup
	}
	return NewTokens(cfg).Token, err
}

// tokens returns the configuration for obtaining tokens from a URL.
func (s Settings) tokens(endpoint *url.URL) (TokensConfig, error) {
	cfg := TokensConfig{
		URL:          endpoint,
		Now:          s.Now,
		ClientID:     orElse(s.Get("sasl.oauthbearer.client.credentials.client.id"), s.Options["clientId"]),
		ClientSecret: orElse(s.Get("sasl.oauthbearer.client.credentials.client.secret"), s.Options["clientSecret"]),
		Scope:        orElse(s.Get("sasl.oauthbearer.scope"), s.Options["scope"]),
		EncodeHeader: s.Get("sasl.oauthbearer.header.urlencode") == "true",
	}

	var errs []error
	cfg.Bearer = s.Get("sasl.oauthbearer.jwt.retriever.class") == jwtBearerRetriever
	switch {
	case endpoint.Scheme == "file" && cfg.Bearer:
		return cfg, errors.New("JwtBearerJwtRetriever requires an http or https URL in sasl.oauthbearer.token.endpoint.url")
	case endpoint.Scheme == "file": // the file holds the token, so no credentials are needed
	case cfg.Bearer, s.Get(assertionKeys+"file") != "", s.Get(assertionKeys+"claim.iss") != "":
		cfg.Assertion = s.assertion(&errs)
	case cfg.ClientID == "" || cfg.ClientSecret == "":
		return cfg, errors.New("the token endpoint requires sasl.oauthbearer.client.credentials.client.id and " +
			"sasl.oauthbearer.client.credentials.client.secret, or a signed assertion (sasl.oauthbearer.assertion.*)")
	}

	number := func(key string, fallback float64) float64 { return s.number(key, fallback, &errs) }
	cfg.RetryBackoff = time.Duration(number("sasl.login.retry.backoff.ms", 100)) * time.Millisecond
	cfg.RetryBackoffMax = time.Duration(number("sasl.login.retry.backoff.max.ms", 10_000)) * time.Millisecond
	cfg.Refresh = Refresh{
		WindowFactor: number("sasl.login.refresh.window.factor", 0.8),
		WindowJitter: number("sasl.login.refresh.window.jitter", 0.05),
		MinPeriod:    time.Duration(number("sasl.login.refresh.min.period.seconds", 60)) * time.Second,
		Buffer:       time.Duration(number("sasl.login.refresh.buffer.seconds", 300)) * time.Second,
	}

	cfg.Client = s.client(endpoint, &errs)
	return cfg, errors.Join(errs...)
}

// Check returns the function with which a broker validates tokens. closeKeys stops the background key refresh.
func (s Settings) Check(log *slog.Logger) (check auth.TokenCheck, closeKeys func(), err error) {
	const key = "sasl.oauthbearer.jwks.endpoint.url"
	unsecured := s.Get("sasl.server.callback.handler.class") == unsecuredHandler
	// Without the provider's keys, only unsecured tokens could be accepted. That must be requested explicitly, and must not result from
	// a missing or misspelled key.
	switch address := s.Get(key); {
	case address != "" && unsecured:
		return nil, nil, errors.New("unsecured tokens cannot be validated with keys: " +
			"remove " + key + " or sasl.server.callback.handler.class")
	case address == "" && !unsecured && s.validatorKey() != "":
		return nil, nil, fmt.Errorf("%s requires signed tokens, which cannot be validated without the identity provider's keys: set %s (a "+
			"listener prefix must be in lower case)", s.validatorKey(), key)
	case address == "" && !unsecured && !WantsUnsecured(s.Options):
		return nil, nil, errors.New("tokens cannot be validated without the identity provider's keys: set " + key +
			`. To accept unsigned tokens, for development only, add unsecuredLoginStringClaim_sub="…" to the OAuthBearerLoginModule, ` +
			"or set sasl.server.callback.handler.class=" + unsecuredHandler)
	case address == "":
		validator, err := NewUnsecured(s.Options, s.Now)
		if err != nil {
			return nil, nil, err
		}
		log.Warn("Unsecured tokens are accepted, so any client can authenticate as any user. Set " + key + " for production")
		validator.groups = strings.TrimSpace(s.Get(GroupsClaimKey))
		return validator.Check, func() {}, nil
	}

	rules, err := s.rules(log)
	if err != nil {
		return nil, nil, err
	}

	endpoint, err := ParseURL(key, s.Get(key))
	if err != nil {
		return nil, nil, err
	}
	if endpoint.Scheme == "http" && !slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, endpoint.Hostname()) {
		log.Warn("The identity provider's keys are fetched over unencrypted HTTP; an attacker on the network could replace them and "+
			"authenticate as any user. Use https",
			"url", endpoint.Redacted())
	}

	cfg, err := s.keys(endpoint, log)
	if err != nil {
		return nil, nil, err
	}
	keys := OpenKeys(cfg)
	checker := &Checker{Rules: rules, Keys: keys.Find, Now: s.Now}
	return checker.Check, keys.Close, nil
}

// validatorKey returns a key that is set and only applies to signed tokens, or "".
func (s Settings) validatorKey() string {
	for _, key := range []string{
		"sasl.server.callback.handler.class", "sasl.oauthbearer.expected.issuer", "sasl.oauthbearer.expected.audience",
	} {
		if s.Get(key) != "" {
			return key
		}
	}
	if key := "sasl.oauthbearer.jwt.validator.class"; s.Get(key) == packageName+"BrokerJwtValidator" {
		return key
	}
	return ""
}

// keys returns the configuration for fetching the provider's keys from a URL.
func (s Settings) keys(endpoint *url.URL, log *slog.Logger) (KeysConfig, error) {
	var errs []error
	ms := func(key string, fallback float64) time.Duration {
		return time.Duration(s.number("sasl.oauthbearer.jwks.endpoint."+key, fallback, &errs)) * time.Millisecond
	}
	client := s.client(endpoint, &errs)
	return KeysConfig{
		Name:            endpoint.Redacted(),
		Read:            func(ctx context.Context) ([]byte, error) { return client.Get(ctx, endpoint) },
		Log:             log,
		Refresh:         ms("refresh.ms", 3_600_000),
		RetryBackoff:    ms("retry.backoff.ms", 100),
		RetryBackoffMax: ms("retry.backoff.max.ms", 10_000),
	}, errors.Join(errs...)
}

// rules returns the validation rules for tokens. As in Kafka 4.4, the issuer and the audience must be configured unless
// their verification is explicitly disabled.
func (s Settings) rules(log *slog.Logger) (Rules, error) {
	var errs []error
	rules := Rules{
		ExpectedIssuer: s.Get("sasl.oauthbearer.expected.issuer"),
		ScopeClaim:     orElse(s.Get("sasl.oauthbearer.scope.claim.name"), "scope"),
		SubClaim:       orElse(s.Get("sasl.oauthbearer.sub.claim.name"), "sub"),
		GroupsClaim:    strings.TrimSpace(s.Get(GroupsClaimKey)),
		ClockSkew:      time.Duration(s.number("sasl.oauthbearer.clock.skew.seconds", 30, &errs)) * time.Second,
	}

	for name := range strings.SplitSeq(s.Get("sasl.oauthbearer.expected.audience"), ",") {
		if name = strings.TrimSpace(name); name != "" {
			rules.ExpectedAudience = append(rules.ExpectedAudience, name)
		}
	}

	for what, set := range map[string]bool{"audience": len(rules.ExpectedAudience) > 0, "issuer": rules.ExpectedIssuer != ""} {
		allow := "sasl.oauthbearer.allow.unverified." + what
		switch {
		case set:
		case s.Get(allow) != "true":
			errs = append(errs, fmt.Errorf("set sasl.oauthbearer.expected.%s, or %s=true to accept tokens with any %[1]s", what, allow))
		default:
			log.Warn("Tokens with any " + what + " are accepted because " + allow + " is true")
		}
	}
	return rules, errors.Join(errs...)
}

// client returns an HTTP client for a URL. It trusts the operating system's certificates unless the options specify a
// trust store.
func (s Settings) client(endpoint *url.URL, errs *[]error) *Client {
	ms := func(key string) time.Duration { return time.Duration(s.number(key, 0, errs)) * time.Millisecond }
	option := func(key string) (string, bool) { v, set := s.Options[key]; return v, set }
	secure, err := auth.LoadTLS(option, textfile.Read)
	if err != nil {
		*errs = append(*errs, err)
		return nil
	}
	return NewClient(ms("sasl.login.connect.timeout.ms"), ms("sasl.login.read.timeout.ms"), secure.Client(endpoint.Hostname()))
}

// number parses a non-negative number. It returns the default if the key is not set, and appends to errs if the value is invalid.
func (s Settings) number(key string, fallback float64, errs *[]error) float64 {
	text := s.Get(key)
	if text == "" {
		return fallback
	}
	n, err := strconv.ParseFloat(text, 64)
	if err != nil || !(n >= 0) { // unlike n < 0, this also rejects NaN
		*errs = append(*errs, fmt.Errorf("Invalid value %s for configuration %s: expected a non-negative number", text, key))
	}
	return n
}
