package auth

import (
	"crypto/x509"
	"sync"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// PublicRoots returns the certificates of public authorities if the operating system has none, as in
// a small container image. Otherwise it returns nil, which stands for those of the system.
var PublicRoots = sync.OnceValue(func() *x509.CertPool { return fallbackRoots(x509.SystemCertPool()) })

func fallbackRoots(system *x509.CertPool, err error) *x509.CertPool {
	if err == nil && !system.Equal(x509.NewCertPool()) {
		return nil
	}
	pool := x509.NewCertPool()
	for root := range bundle.Roots() {
		c, err := x509.ParseCertificate(root.Certificate)
		switch {
		case err != nil: // newer Go versions may reject certificates in the bundle
		case root.Constraint == nil:
			pool.AddCert(c)
		default:
			pool.AddCertWithConstraint(c, root.Constraint)
		}
	}
	return pool
}
