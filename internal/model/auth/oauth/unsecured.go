package oauth

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/model/auth"
)

// Kafka's unsecured tokens (RFC 7515, appendix A.5) have no signature, so any client can claim any identity. They are
// for development only. These options of OAuthBearerLoginModule set their claims and how they are validated.
const (
	unsecuredOption    = "unsecured"
	stringClaim        = unsecuredOption + "LoginStringClaim_"
	numberClaim        = unsecuredOption + "LoginNumberClaim_"
	listClaim          = unsecuredOption + "LoginListClaim_"
	lifetimeSeconds    = unsecuredOption + "LoginLifetimeSeconds"
	loginPrincipal     = unsecuredOption + "LoginPrincipalClaimName"
	validatorPrincipal = unsecuredOption + "ValidatorPrincipalClaimName"
	validatorScope     = unsecuredOption + "ValidatorScopeClaimName"
	requiredScope      = unsecuredOption + "ValidatorRequiredScope"
	validatorSkewMs    = unsecuredOption + "ValidatorAllowableClockSkewMs"
)

// WantsUnsecured reports whether any option of OAuthBearerLoginModule configures unsecured tokens.
func WantsUnsecured(options map[string]string) bool {
	for key := range options {
		if strings.HasPrefix(key, unsecuredOption) {
			return true
		}
	}
	return false
}

// UnsecuredToken creates an unsecured token. An error names the invalid option.
func UnsecuredToken(options map[string]string, now time.Time) (string, error) {
	claims := map[string]any{}
	for key, value := range options {
		if name, ok := strings.CutPrefix(key, stringClaim); ok {
			claims[name] = value
		} else if name, ok := strings.CutPrefix(key, numberClaim); ok {
			n, err := strconv.ParseFloat(value, 64)
			if err != nil {
				return "", fmt.Errorf("%s: %s is not a number", key, value)
			}
			claims[name] = n
		} else if name, ok := strings.CutPrefix(key, listClaim); ok && value != "" {
			claims[name] = strings.Split(value[1:], value[:1]) // the first character is the separator
		}
	}

	principal := orElse(options[loginPrincipal], "sub")
	if name, _ := claims[principal].(string); strings.TrimSpace(name) == "" {
		return "", fmt.Errorf("an unsecured token requires a principal: set %s%s", stringClaim, principal)
	}

	life, err := strconv.ParseInt(orElse(options[lifetimeSeconds], "3600"), 10, 32)
	if err != nil || life <= 0 {
		return "", fmt.Errorf("%s: %s is not a positive number", lifetimeSeconds, options[lifetimeSeconds])
	}
	claims["iat"], claims["exp"] = now.Unix(), now.Unix()+life

	content, err := json.Marshal(claims)
	if err != nil {
		return "", err
	}
	encode := base64.RawURLEncoding.EncodeToString
	return encode([]byte(`{"alg":"none"}`)) + "." + encode(content) + ".", nil
}

// Unsecured validates unsecured tokens.
type Unsecured struct {
	principal, scope string
	groups           string // the claim in GroupsClaimKey
	required         []string
	skew             time.Duration
	now              func() time.Time
}

// NewUnsecured returns a validator for the given options. An error names the invalid option.
func NewUnsecured(options map[string]string, now func() time.Time) (*Unsecured, error) {
	skew, err := strconv.ParseInt(orElse(options[validatorSkewMs], "0"), 10, 32)
	if err != nil || skew < 0 {
		return nil, fmt.Errorf("%s: %s is not a valid number of milliseconds", validatorSkewMs, options[validatorSkewMs])
	}
	return &Unsecured{
		principal: orElse(options[validatorPrincipal], "sub"),
		scope:     orElse(options[validatorScope], "scope"),
		required:  strings.Fields(options[requiredScope]),
		skew:      time.Duration(skew) * time.Millisecond,
		now:       now,
	}, nil
}

// Check implements auth.TokenCheck.
func (u *Unsecured) Check(token string) (user auth.Principal, untilMs int64, err error) {
	// The token is header.payload. with nothing after the second dot, where the signature would be.
	header, rest, _ := strings.Cut(token, ".")
	content, unsigned := strings.CutSuffix(rest, ".")
	var fields struct{ Alg string }
	claims := map[string]any{}
	if !unsigned || decodePart(header, &fields) != nil || fields.Alg != "none" || decodePart(content, &claims) != nil {
		return auth.Principal{}, 0, errors.New("not an unsecured token")
	}

	seconds := func(claim string) (at float64, set bool, err error) {
		value, set := claims[claim]
		at, number := value.(float64)
		if set && (!number || at < 0 || at > maxSeconds) {
			return 0, true, fmt.Errorf("the token's %s claim is not a valid time", claim)
		}
		return at, set, nil
	}
	exp, hasExp, expErr := seconds("exp")
	iat, _, iatErr := seconds("iat")
	nbf, _, nbfErr := seconds("nbf")
	if err := errors.Join(expErr, iatErr, nbfErr); err != nil {
		return auth.Principal{}, 0, err
	}

	now := float64(u.now().UnixMilli()) / 1000
	skew := u.skew.Seconds()
	hasValidExpiry := hasExp && exp > iat && exp > nbf
	switch {
	case !hasValidExpiry || now-skew >= exp:
		return auth.Principal{}, 0, errors.New("the token has expired or has no valid expiration time")
	case now+skew < max(iat, nbf):
		return auth.Principal{}, 0, errors.New("the token is not valid yet")
	}

	if has := scopes(claims[u.scope]); slices.ContainsFunc(u.required, func(s string) bool { return !slices.Contains(has, s) }) {
		return auth.Principal{}, 0, fmt.Errorf("the token does not have all required scopes %v", u.required)
	}

	user, err = principalOf(claims, u.principal, u.groups)
	if err != nil {
		return auth.Principal{}, 0, err
	}
	return user, int64((exp + skew) * 1000), nil
}

// maxSeconds bounds timestamps, so that converting them to milliseconds cannot overflow.
const maxSeconds = 1 << 40

// decodePart decodes the header or the payload of a JWT.
func decodePart(text string, into any) error {
	b, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		return err
	}
	return json.Unmarshal(b, into)
}

// scopes returns the scopes in a claim, which is a space-separated string or a list.
func scopes(value any) []string {
	if text, ok := value.(string); ok {
		return strings.Fields(text)
	}
	var all []string
	list, _ := value.([]any)
	for _, v := range list {
		if s, ok := v.(string); ok {
			all = append(all, s)
		}
	}
	return all
}

// orElse returns value without surrounding white space, or the default if nothing is left.
func orElse(value, fallback string) string {
	if value = strings.TrimSpace(value); value == "" {
		return fallback
	}
	return value
}
