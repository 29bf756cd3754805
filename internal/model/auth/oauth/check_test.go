package oauth

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

// signed returns a signed token. header holds any fields in addition to alg.
func signed(t testing.TB, alg jose.SignatureAlgorithm, key any, header, claims map[string]any) string {
	t.Helper()
	o := &jose.SignerOptions{}
	for name, value := range header {
		o.WithHeader(jose.HeaderKey(name), value)
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: alg, Key: key}, o)
	if err != nil {
		t.Fatal(err)
	}
	token, err := jwt.Signed(signer).Claims(claims).Serialize()
	if err != nil {
		t.Fatal(err)
	}
	return token
}

// raw returns a token with an arbitrary header and signature.
func raw(t testing.TB, header string, claims map[string]any, signature string) string {
	t.Helper()
	body, err := json.Marshal(claims)
	if err != nil {
		t.Fatal(err)
	}
	encode := base64.RawURLEncoding.EncodeToString
	return encode([]byte(header)) + "." + encode(body) + "." + signature
}

var at = time.Unix(1_800_000_000, 0)

func claims(changes ...any) map[string]any {
	all := map[string]any{
		"sub": "alice", "iss": "https://provider", "aud": []string{"other", "kafka"}, "iat": at.Unix() - 10, "exp": at.Unix() + 300,
	}
	for i := 0; i < len(changes); i += 2 {
		all[changes[i].(string)] = changes[i+1]
		if changes[i+1] == nil {
			delete(all, changes[i].(string))
		}
	}
	return all
}

// provided returns a provider's private keys and a Checker for its tokens.
func provided(t testing.TB) (rsaKey *rsa.PrivateKey, ecKey *ecdsa.PrivateKey, c *Checker) {
	t.Helper()
	rsaKey, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	if ecKey, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
		t.Fatal(err)
	}
	content, err := json.Marshal(map[string]any{"keys": []any{
		jose.JSONWebKey{Key: rsaKey.Public(), KeyID: "r"}, jose.JSONWebKey{Key: ecKey.Public(), KeyID: "e", Algorithm: "ES256"},
		jose.JSONWebKey{Key: []byte("a secret that should not be here"), KeyID: "s"},
		jose.JSONWebKey{Key: rsaKey.Public(), KeyID: "enc", Use: "enc"},
		map[string]string{"kty": "OKP", "crv": "X448", "kid": "new"},
	}})
	if err != nil {
		t.Fatal(err)
	}
	keys, err := parseKeys(content, func(string, error) {})
	if err != nil || len(keys) != 2 {
		t.Fatalf("%d keys, %v", len(keys), err)
	}
	k := &Keys{refreshNow: make(chan struct{}, 1)}
	k.current.Store(&keys)
	return rsaKey, ecKey, &Checker{
		Rules: Rules{
			ExpectedAudience: []string{"kafka"}, ExpectedIssuer: "https://provider", ScopeClaim: "scope", SubClaim: "sub",
			ClockSkew: 30 * time.Second,
		},
		Keys: k.Find, Now: func() time.Time { return at },
	}
}

// TestOnlyValidSignedTokensAreAccepted verifies that a token must be signed by the provider, issued for this cluster
// and currently valid.
func TestOnlyValidSignedTokensAreAccepted(t *testing.T) {
	r, e, c := provided(t)
	untrustedKey, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	kid := func(id string) map[string]any { return map[string]any{"kid": id} }
	for what, token := range map[string]string{
		"RS256": signed(t, jose.RS256, r, kid("r"), claims()), "PS512": signed(t, jose.PS512, r, kid("r"), claims()),
		"ES256": signed(t, jose.ES256, e, kid("e"), claims()), "no kid": signed(t, jose.RS256, r, nil, claims()),
		"ended within the skew": signed(t, jose.RS256, r, kid("r"), claims("exp", at.Unix()-29)),
		"one audience":          signed(t, jose.RS256, r, kid("r"), claims("aud", "kafka", "scope", "a b")),
	} {
		if user, untilMs, err := c.Check(token); err != nil {
			t.Errorf("%s: %v", what, err)
		} else if user.Name != "alice" {
			t.Errorf("%s: got user %q, want alice", what, user.Name)
		} else if untilMs <= at.UnixMilli() {
			t.Errorf("%s: the login ends at %d, want after %d", what, untilMs, at.UnixMilli())
		}
	}
	public := x509.MarshalPKCS1PublicKey(&r.PublicKey)
	asPEM := pem.EncodeToMemory(&pem.Block{Type: "RSA PUBLIC KEY", Bytes: public})
	good := signed(t, jose.RS256, r, kid("r"), claims())
	parts := strings.Split(good, ".")
	for what, token := range map[string]string{
		"alg none":                  raw(t, `{"alg":"none"}`, claims(), ""),
		"alg None with a signature": raw(t, `{"alg":"None","kid":"r"}`, claims(), parts[2]),
		"no alg":                    raw(t, `{"kid":"r"}`, claims(), parts[2]),
		"two algs":                  raw(t, `{"alg":"RS256","alg":"none","kid":"r"}`, claims(), ""),
		"HMAC with the public key":  signed(t, jose.HS256, public, kid("r"), claims()),
		"HMAC with its PEM":         signed(t, jose.HS256, asPEM, kid("r"), claims()),
		"HMAC with the secret key":  signed(t, jose.HS256, []byte("a secret that should not be here"), kid("s"), claims()),
		"an unknown kid":            signed(t, jose.RS256, r, kid("x"), claims()),
		"another key's kid":         signed(t, jose.RS256, r, kid("e"), claims()),
		"a path as kid":             signed(t, jose.RS256, untrustedKey, kid("../../../../dev/null"), claims()),
		"an encryption key":         signed(t, jose.RS256, r, kid("enc"), claims()),
		"a stranger's key":          signed(t, jose.RS256, untrustedKey, kid("r"), claims()),
		"a stranger without kid":    signed(t, jose.RS256, untrustedKey, nil, claims()),
		"its own key in it": signed(t, jose.RS256, untrustedKey, map[string]any{
			"kid": "r", "jwk": jose.JSONWebKey{Key: untrustedKey.Public()},
		}, claims()),
		"an address for keys": signed(t, jose.RS256, untrustedKey, map[string]any{"kid": "r", "jku": "http://127.0.0.1:1/"}, claims()),
		"an unknown crit":     signed(t, jose.RS256, r, map[string]any{"kid": "r", "crit": []string{"x"}, "x": 1}, claims()),
		"other claims": parts[0] + "." +
			strings.Split(signed(t, jose.RS256, r, nil, claims("sub", "admin")), ".")[1] + "." + parts[2],
		"no signature":     parts[0] + "." + parts[1] + ".",
		"half a signature": good[:len(good)-100],
		"four parts":       good + ".",
		"expired":          signed(t, jose.RS256, r, kid("r"), claims("exp", at.Unix()-31)),
		"not valid yet":    signed(t, jose.RS256, r, kid("r"), claims("nbf", at.Unix()+31)),
		"from the future":  signed(t, jose.RS256, r, kid("r"), claims("iat", at.Unix()+31)),
		"valid for ever":   signed(t, jose.RS256, r, kid("r"), claims("exp", nil)),
		"without iat":      signed(t, jose.RS256, r, kid("r"), claims("iat", nil)),
		"exp as a text":    signed(t, jose.RS256, r, kid("r"), claims("exp", "tomorrow")),
		"another audience": signed(t, jose.RS256, r, kid("r"), claims("aud", "kafka2")),
		"no audience":      signed(t, jose.RS256, r, kid("r"), claims("aud", nil)),
		"another issuer":   signed(t, jose.RS256, r, kid("r"), claims("iss", "https://provider/")),
		"no user":          signed(t, jose.RS256, r, kid("r"), claims("sub", nil)),
		"a blank user":     signed(t, jose.RS256, r, kid("r"), claims("sub", " ")),
		"users":            signed(t, jose.RS256, r, kid("r"), claims("sub", []string{"alice"})),
		"a scope twice":    signed(t, jose.RS256, r, kid("r"), claims("scope", []string{"a", "a"})),
		"a huge header":    signed(t, jose.RS256, r, map[string]any{"kid": "r", "x": strings.Repeat("x", 10_000)}, claims()),
		"nested deeply":    raw(t, strings.Repeat(`{"alg":`, 1000), claims(), parts[2]),
		"encrypted":        good + "." + parts[1] + "." + parts[2],
		"nothing":          "", "dots": "..",
	} {
		if user, _, err := c.Check(token); user.Name != "" || err == nil {
			t.Errorf("%s: %q gets in", what, user.Name)
		}
	}
}

// TestClaimNames verifies sub.claim.name and the disabling of validation rules.
func TestClaimNames(t *testing.T) {
	_, e, c := provided(t)
	c.Rules = Rules{SubClaim: "client_id", ScopeClaim: "scp"}
	token := signed(t, jose.ES256, e, map[string]any{"kid": "e"}, claims("client_id", "app", "aud", nil, "iss", nil, "scope", ""))
	user, untilMs, err := c.Check(token)
	if err != nil {
		t.Fatal(err)
	}
	if user.Name != "app" {
		t.Errorf("got user %q, want app", user.Name)
	}
	if want := (at.Unix() + 300) * 1000; untilMs != want {
		t.Errorf("the login ends at %d, want %d", untilMs, want)
	}
}

func TestExpiredTokenIsAcceptedWithinClockSkew(t *testing.T) {
	_, e, c := provided(t)
	c.Rules.ClockSkew = 100 * time.Second
	for expired, accepted := range map[int64]bool{99: true, 101: false} {
		token := signed(t, jose.ES256, e, map[string]any{"kid": "e"}, claims("iat", at.Unix()-500, "exp", at.Unix()-expired))
		if _, _, err := c.Check(token); (err == nil) != accepted {
			t.Errorf("expired %d seconds ago: got %v, want success: %t", expired, err, accepted)
		}
	}
}

// verifies checks a signature independently of the package under test.
func verifies(key crypto.PublicKey, token string) bool {
	parsed, err := jose.ParseSignedCompact(token, algorithms)
	if err != nil {
		return false
	}
	_, err = parsed.Verify(key)
	return err == nil
}

// FuzzTokens mutates tokens and verifies that every accepted user is named in a token that the provider signed.
func FuzzTokens(f *testing.F) {
	r, e, c := provided(f)
	f.Add(signed(f, jose.RS256, r, map[string]any{"kid": "r"}, claims()))
	f.Add(signed(f, jose.ES256, e, map[string]any{"kid": "e"}, claims("aud", "x")))
	f.Add(signed(f, jose.HS256, x509.MarshalPKCS1PublicKey(&r.PublicKey), map[string]any{"kid": "r"}, claims()))
	f.Add(raw(f, `{"alg":"none"}`, claims(), ""))
	u, err := NewUnsecured(nil, c.Now)
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, token string) {
		if user, _, err := c.Check(token); err == nil && (user.Name == "" || (!verifies(r.Public(), token) && !verifies(e.Public(), token))) {
			t.Errorf("%q logs in as %q", token, user.Name)
		}
		if user, untilMs, err := u.Check(token); err == nil && (user.Name == "" || untilMs <= at.UnixMilli()) {
			t.Errorf("%q logs in as %q until %d", token, user.Name, untilMs)
		}
	})
}

// TestUnsecuredTokens verifies the login module's options for unsecured tokens.
func TestUnsecuredTokens(t *testing.T) {
	now := func() time.Time { return at }
	options := map[string]string{
		"unsecuredLoginStringClaim_sub": "alice", "unsecuredLoginListClaim_scope": ",a,b", "unsecuredLoginNumberClaim_n": "1.5",
		"unsecuredLoginLifetimeSeconds": "60",
	}
	token, err := UnsecuredToken(options, at)
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		change string
		value  string
		after  time.Duration
		user   string
	}{
		{"", "", 0, "alice"},
		{"unsecuredValidatorRequiredScope", "b a", 59 * time.Second, "alice"},
		{"unsecuredValidatorRequiredScope", "c", 0, ""},
		{"unsecuredValidatorPrincipalClaimName", "scope", 0, ""},
		{"", "", 60 * time.Second, ""},
		{"unsecuredValidatorAllowableClockSkewMs", "2000", 61 * time.Second, "alice"},
		{"unsecuredValidatorAllowableClockSkewMs", "2000", -3 * time.Second, ""},
	} {
		options := maps.Clone(options)
		options[tc.change] = tc.value
		u, err := NewUnsecured(options, func() time.Time { return now().Add(tc.after) })
		if err != nil {
			t.Fatal(err)
		}
		if user, _, err := u.Check(token); user.Name != tc.user || (err == nil) != (tc.user != "") {
			t.Errorf("%+v: %q, %v", tc, user.Name, err)
		}
	}
	for key, value := range map[string]string{
		"unsecuredLoginStringClaim_sub": " ", "unsecuredLoginNumberClaim_n": "x", "unsecuredLoginLifetimeSeconds": "-1",
	} {
		options := maps.Clone(options)
		options[key] = value
		if token, err := UnsecuredToken(options, at); err == nil {
			t.Errorf("%s=%s: %s", key, value, token)
		}
	}
	r, _, _ := provided(t)
	u, err := NewUnsecured(nil, now)
	if err != nil {
		t.Fatal(err)
	}
	if user, _, err := u.Check(signed(t, jose.RS256, r, nil, claims())); err == nil {
		t.Errorf("a signed token is not checked and logs in %q", user.Name)
	}
}
