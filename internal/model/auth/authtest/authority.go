package authtest

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// Authority is a certificate authority that issues certificates for localhost.
type Authority struct {
	t    *testing.T
	Cert *x509.Certificate
	key  *ecdsa.PrivateKey
	next int64

	// NotAfter is the expiration time of certificates issued from now on. It defaults to 100 days from now.
	NotAfter time.Time
}

// NewAuthority returns a new certificate authority, which outlasts the certificates that it issues by default.
func NewAuthority(t *testing.T) *Authority { return NewAuthorityUntil(t, time.Now().AddDate(1, 0, 0)) }

// NewAuthorityUntil returns an authority whose own certificate expires at notAfter. Those that it issues may last longer.
func NewAuthorityUntil(t *testing.T, notAfter time.Time) *Authority {
	a := &Authority{t: t, NotAfter: notAfter}
	a.Cert, a.key = a.issue(pkix.Name{CommonName: "authority"}, nil)
	a.NotAfter = time.Time{}
	return a
}

// issue returns a new certificate and its key. The first one is self-signed, and is the authority's own.
func (a *Authority) issue(name pkix.Name, hosts []string) (*x509.Certificate, *ecdsa.PrivateKey) {
	a.t.Helper()
	a.next++
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(a.t)

	template := &x509.Certificate{
		SerialNumber:          big.NewInt(a.next),
		Subject:               name,
		NotBefore:             time.Now().Add(-time.Hour),
		NotAfter:              cmp.Or(a.NotAfter, time.Now().Add(100*24*time.Hour)),
		IPAddresses:           []net.IP{net.IPv4(127, 0, 0, 1)},
		DNSNames:              hosts,
		IsCA:                  a.Cert == nil,
		BasicConstraintsValid: true,
	}

	issuer, issuerKey := a.Cert, a.key
	if issuer == nil {
		issuer, issuerKey = template, key
	}
	der := must(x509.CreateCertificate(rand.Reader, template, issuer, &key.PublicKey, issuerKey))(a.t)
	return must(x509.ParseCertificate(der))(a.t), key
}

func pemOf(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

// Store writes a new key and its certificate to a file.
func (a *Authority) Store(path, name string, hosts ...string) tls.Certificate {
	a.t.Helper()
	cert, key := a.issue(pkix.Name{CommonName: name, Organization: []string{"brolga"}}, hosts)
	text := pemOf("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(key))(a.t)) + pemOf("CERTIFICATE", cert.Raw)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		a.t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{cert.Raw}, PrivateKey: key, Leaf: cert}
}

// Trust writes the authority's certificate to a file.
func (a *Authority) Trust(path string) *x509.CertPool {
	a.t.Helper()
	if err := os.WriteFile(path, []byte(pemOf("CERTIFICATE", a.Cert.Raw)), 0o600); err != nil {
		a.t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AddCert(a.Cert)
	return pool
}

// TLSSettings returns the configuration of a node whose only listener uses TLS with the files node.pem and
// trust.pem in dir, followed by more.
func TLSSettings(dir string, more ...string) []string {
	return append([]string{
		"listeners=SSL://127.0.0.1:0", "security.inter.broker.protocol=SSL", "ssl.keystore.type=PEM", "ssl.truststore.type=PEM",
		"ssl.keystore.location=" + filepath.Join(dir, "node.pem"), "ssl.truststore.location=" + filepath.Join(dir, "trust.pem"),
	}, more...)
}

func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}
