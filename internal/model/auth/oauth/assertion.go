package oauth

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// assertion configures the signed JWT with which this process authenticates to an identity provider (RFC 7523). Its
// fields correspond to sasl.oauthbearer.assertion.*; the zero value means no assertion.
type assertion struct {
	File               string            // a pre-generated assertion; overrides the other fields
	Algorithm          string            // RS256 or ES256
	Key, Passphrase    string            // private.key.file and private.key.passphrase
	Template           string            // template.file
	Claims             map[string]string // claim.aud, iss and sub
	Expires, NotBefore time.Duration     // claim.exp.seconds (after now) and claim.nbf.seconds (before now)
	ID                 bool              // claim.jti.include
}

const assertionKeys = "sasl.oauthbearer.assertion."

// assertion reads the sasl.oauthbearer.assertion.* settings.
func (s Settings) assertion(errs *[]error) assertion {
	get := func(key string) string { return s.Get(assertionKeys + key) }
	seconds := func(key string, fallback float64) time.Duration {
		return time.Duration(s.number(assertionKeys+key, fallback, errs)) * time.Second
	}
	a := assertion{
		File:       get("file"),
		Algorithm:  strings.ToUpper(orElse(get("algorithm"), "RS256")),
		Key:        get("private.key.file"),
		Passphrase: get("private.key.passphrase"),
		Template:   get("template.file"),
		Claims:     map[string]string{},
		Expires:    seconds("claim.exp.seconds", 300),
		NotBefore:  seconds("claim.nbf.seconds", 60),
		ID:         get("claim.jti.include") == "true",
	}
	for _, claim := range []string{"aud", "iss", "sub"} {
		if value := get("claim." + claim); value != "" {
			a.Claims[claim] = value
		}
	}
	return a
}

// generate returns a new assertion. The files are read on every call, because they may be rotated.
func (a *assertion) generate(now time.Time) (string, error) {
	if a.File != "" {
		text, err := textfile.Read(a.File)
		return strings.TrimSpace(string(text)), err
	}

	if a.Key == "" {
		return "", errors.New("an assertion requires a signing key: set " + assertionKeys + "private.key.file")
	}
	text, err := textfile.Read(a.Key)
	if err != nil {
		return "", err
	}

	if a.Passphrase == "" && bytes.Contains(text, []byte("BEGIN ENCRYPTED PRIVATE KEY")) {
		return "", fmt.Errorf("the key in %sprivate.key.file is encrypted: set %[1]sprivate.key.passphrase", assertionKeys)
	}
	key, err := auth.ParsePrivateKey(text, a.Passphrase)
	if err != nil {
		return "", fmt.Errorf("%sprivate.key.file: %w", assertionKeys, err)
	}

	claims := map[string]any{}
	for name, value := range a.Claims {
		claims[name] = value
	}

	var template struct{ Header, Payload map[string]any }
	if a.Template != "" {
		if text, err = textfile.Read(a.Template); err != nil {
			return "", err
		}
		if err := json.Unmarshal(text, &template); err != nil {
			return "", fmt.Errorf("%stemplate.file must be a JSON object with header and payload: %w", assertionKeys, err)
		}
	}

	// The template overrides the configured claims, but not the times or a generated ID.
	maps.Copy(claims, template.Payload)
	claims["iat"] = now.Unix()
	claims["exp"] = now.Add(a.Expires).Unix()
	claims["nbf"] = now.Add(-a.NotBefore).Unix()
	if a.ID {
		claims["jti"] = rand.Text()
	}

	options := new(jose.SignerOptions)
	for name, value := range template.Header {
		options.WithHeader(jose.HeaderKey(name), value)
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.SignatureAlgorithm(a.Algorithm), Key: key}, options.WithType("JWT"))
	if err != nil {
		return "", fmt.Errorf("the key in %sprivate.key.file cannot sign with %s: %w", assertionKeys, a.Algorithm, err)
	}
	return jwt.Signed(signer).Claims(claims).Serialize()
}
