package oauth

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/brolga-io/brolga/internal/model/auth"
)

// Rules defines which tokens are accepted. The fields are named after their sasl.oauthbearer.* keys.
type Rules struct {
	ExpectedAudience []string // a token must have one of these audiences; empty accepts any
	ExpectedIssuer   string   // "" accepts any issuer
	ScopeClaim       string   // scope.claim.name
	SubClaim         string   // sub.claim.name, the claim that holds the user name
	GroupsClaim      string   // groups.claim.name; "" ignores groups
	ClockSkew        time.Duration
}

// Checker validates tokens signed by an identity provider.
type Checker struct {
	Rules Rules
	// Keys returns the provider's keys with the given ID, or all keys for "".
	Keys func(id string) []jose.JSONWebKey
	Now  func() time.Time
}

// algorithms lists only asymmetric algorithms. With HMAC, anyone who knows the public key could forge a signature.
var algorithms = []jose.SignatureAlgorithm{
	jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512, jose.ES256, jose.ES384, jose.ES512, jose.EdDSA,
}

// Limits on unauthenticated work: the size of a token's header, which is parsed before the signature is verified, and
// the number of keys tried for a token without a key ID.
const (
	maxHeaderBytes = 8 << 10
	maxTriedKeys   = 16
)

var errSignature = errors.New("the token is not signed by any of the provider's keys")

// Check implements auth.TokenCheck.
func (c *Checker) Check(token string) (user auth.Principal, untilMs int64, err error) {
	if strings.IndexByte(token, '.') > maxHeaderBytes {
		return auth.Principal{}, 0, errors.New("the token's header is too long")
	}

	parsed, err := jwt.ParseSigned(token, algorithms)
	if err != nil {
		return auth.Principal{}, 0, fmt.Errorf("malformed token: %w", err)
	}

	// The claims are decoded only if the signature is valid. ErrCryptoFailure means that it is not for this key, so the next is tried.
	header := parsed.Headers[0]
	keys := c.Keys(header.KeyID)
	for i := range keys[:min(len(keys), maxTriedKeys)] {
		if keys[i].Algorithm != "" && keys[i].Algorithm != header.Algorithm {
			continue
		}

		var claims jwt.Claims
		all := map[string]any{}
		if err := parsed.Claims(keys[i].Key, &claims, &all); errors.Is(err, jose.ErrCryptoFailure) {
			continue
		} else if err != nil {
			return auth.Principal{}, 0, fmt.Errorf("malformed token: %w", err)
		}
		return c.Rules.check(&claims, all, c.Now())
	}
	return auth.Principal{}, 0, errSignature
}

// check validates the claims of a token whose signature has been verified.
func (r *Rules) check(claims *jwt.Claims, all map[string]any, now time.Time) (user auth.Principal, untilMs int64, err error) {
	if claims.Expiry == nil || claims.IssuedAt == nil {
		return auth.Principal{}, 0, errors.New("the token is missing the exp or iat claim")
	}

	expected := jwt.Expected{Issuer: r.ExpectedIssuer, AnyAudience: r.ExpectedAudience, Time: now}
	if err := claims.ValidateWithLeeway(expected, r.ClockSkew); err != nil {
		return auth.Principal{}, 0, err
	}
	if err := checkScope(r.ScopeClaim, all[r.ScopeClaim]); err != nil {
		return auth.Principal{}, 0, err
	}

	user, err = principalOf(all, r.SubClaim, r.GroupsClaim)
	if err != nil {
		return auth.Principal{}, 0, err
	}
	return user, claims.Expiry.Time().Add(r.ClockSkew).UnixMilli(), nil
}

// checkScope rejects empty and duplicate scopes, as Kafka does. Scopes are not used for authorization; ACLs are.
func checkScope(name string, value any) error {
	var scopes []string
	switch v := value.(type) {
	case string:
		scopes = []string{v}
	case []any:
		for _, s := range v {
			text, _ := s.(string) // anything else counts as an empty scope
			scopes = append(scopes, text)
		}
	}

	for i, s := range scopes {
		if s = strings.TrimSpace(s); s == "" || slices.Contains(scopes[:i], s) {
			return fmt.Errorf("the token's %s claim has an empty or duplicate scope", name)
		}
	}
	return nil
}
