package auth

import (
	"crypto/x509"
	"errors"
	"testing"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// TestPublicRoots verifies that the system's roots are used if there are any, and the bundled public roots otherwise.
func TestPublicRoots(t *testing.T) {
	var one *x509.Certificate
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			one = must(x509.ParseCertificate(root.Certificate))(t)
			break
		}
	}
	own := x509.NewCertPool()
	own.AddCert(one)
	if fallbackRoots(own, nil) != nil {
		t.Error("the system's certificates are not used")
	}
	for _, err := range []error{nil, errors.New("no such file")} {
		if _, err := one.Verify(x509.VerifyOptions{Roots: fallbackRoots(x509.NewCertPool(), err), CurrentTime: one.NotBefore}); err != nil {
			t.Errorf("a public authority is not trusted: %v", err)
		}
	}
}
