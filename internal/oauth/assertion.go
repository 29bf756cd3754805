package oauth

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/brolga-io/brolga/internal/auth"
)

// assertion says how to make the signed statement that tells an identity provider who this process
// is (RFC 7523). Its fields are sasl.oauthbearer.assertion.…; the zero value stands for none.
type assertion struct {
	File              string            // has a finished one; then the others do not matter
	Algorithm         string            // RS256 or ES256
	Key, Passphrase   string            // private.key.file and ….passphrase
	Template          string            // template.file
	Claims            map[string]string // claim.aud, iss and sub
	Expires, NotSince time.Duration     // claim.exp.seconds, from now on, and claim.nbf.seconds, before now
	ID                bool              // claim.jti.include
}

const assertionKeys = "sasl.oauthbearer.assertion."

// assertion reads the settings.
func (s Settings) assertion(errs *[]error) assertion {
	get := func(key string) string { return s.Get(assertionKeys + key) }
	seconds := func(key string, orElse float64) time.Duration {
		return time.Duration(s.number(assertionKeys+key, orElse, errs)) * time.Second
	}
	a := assertion{
		File: get("file"), Algorithm: strings.ToUpper(orElse(get("algorithm"), "RS256")), Key: get("private.key.file"),
		Passphrase: get("private.key.passphrase"),
		Template:   get("template.file"), Claims: map[string]string{},
		Expires: seconds("claim.exp.seconds", 300), NotSince: seconds("claim.nbf.seconds", 60), ID: get("claim.jti.include") == "true",
	}
	for _, claim := range []string{"aud", "iss", "sub"} {
		if value := get("claim." + claim); value != "" {
			a.Claims[claim] = value
		}
	}
	return a
}

// make returns an assertion. The files are read each time, for they may be replaced.
func (a *assertion) make(now time.Time) (string, error) {
	if a.File != "" {
		text, err := os.ReadFile(a.File)
		return strings.TrimSpace(string(text)), err
	}
	if a.Key == "" {
		return "", errors.New("an assertion needs a key that signs it: set " + assertionKeys + "private.key.file")
	}
	text, err := os.ReadFile(a.Key)
	if err != nil {
		return "", err
	}
	if a.Passphrase == "" && bytes.Contains(text, []byte("BEGIN ENCRYPTED PRIVATE KEY")) {
		return "", fmt.Errorf("the key in %sprivate.key.file has a password: set %[1]sprivate.key.passphrase", assertionKeys)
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
		if text, err = os.ReadFile(a.Template); err != nil {
			return "", err
		}
		if err := json.Unmarshal(text, &template); err != nil {
			return "", fmt.Errorf("%stemplate.file is not JSON with header and payload: %w", assertionKeys, err)
		}
	}
	maps.Copy(claims, template.Payload)
	claims["iat"], claims["exp"], claims["nbf"] = now.Unix(), now.Add(a.Expires).Unix(), now.Add(-a.NotSince).Unix()
	if a.ID {
		claims["jti"] = rand.Text()
	}
	options := new(jose.SignerOptions)
	for name, value := range template.Header {
		options.WithHeader(jose.HeaderKey(name), value)
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.SignatureAlgorithm(a.Algorithm), Key: key}, options.WithType("JWT"))
	if err != nil {
		return "", fmt.Errorf("the key of %sprivate.key.file does not sign with %s: %w", assertionKeys, a.Algorithm, err)
	}
	return jwt.Signed(signer).Claims(claims).Serialize()
}
