package provision

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"net"
	"os"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/textfile"
)

// Certificate lifetimes. Browsers reject server certificates that are valid for more than 825 days.
const (
	authorityLifetime = 10 * 365 * 24 * time.Hour
	nodeLifetime      = 397 * 24 * time.Hour
	clockSkew         = time.Hour // tolerance for clocks that are behind
)

// authority is a certificate authority.
type authority struct {
	cert *x509.Certificate
	key  crypto.Signer
	pem  []byte // the certificate, followed by any other that must be trusted during a rotation
}

// openAuthority reads the authority in a directory, or creates it.
func openAuthority(certFile, keyFile string, now time.Time) (*authority, error) {
	certText, err := textfile.Read(certFile)
	if errors.Is(err, fs.ErrNotExist) {
		return newAuthority(certFile, keyFile, now)
	}
	if err != nil {
		return nil, err
	}

	keyText, err := textfile.Read(keyFile)
	if err != nil {
		return nil, fmt.Errorf("Failed to read the certificate authority's key, which is needed to issue certificates: %w", err)
	}

	a, err := parseAuthority(certText, keyText)
	if err != nil {
		return nil, fmt.Errorf("%s must begin with the certificate of the authority whose key is in %s: %w", certFile, keyFile, err)
	}
	return a, nil
}

// parseAuthority parses PEM-encoded certificates, and the key of the first one.
func parseAuthority(certText, keyText []byte) (*authority, error) {
	pair, err := tls.X509KeyPair(certText, keyText)
	if err != nil {
		return nil, err
	}
	signer, ok := pair.PrivateKey.(crypto.Signer)
	if !ok || !pair.Leaf.IsCA {
		return nil, errors.New("the certificate is not that of a certificate authority")
	}
	return &authority{cert: pair.Leaf, key: signer, pem: certText}, nil
}

// newAuthority creates an authority and writes its files.
func newAuthority(certFile, keyFile string, now time.Time) (*authority, error) {
	key, keyText, err := newKey()
	if err != nil {
		return nil, err
	}

	host, _ := os.Hostname() // informational only
	template := &x509.Certificate{
		SerialNumber:          serialNumber(),
		Subject:               pkix.Name{CommonName: "brolga " + host + " " + now.Format(time.DateOnly)},
		NotBefore:             now.Add(-clockSkew),
		NotAfter:              now.Add(authorityLifetime),
		IsCA:                  true,
		BasicConstraintsValid: true,
		MaxPathLenZero:        true,
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	ca := &authority{key: key, pem: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})}
	if ca.cert, err = x509.ParseCertificate(der); err != nil {
		return nil, err
	}

	// Write the key first, because a later run cannot use the certificate without it.
	if err := replaceFile(keyFile, keyText, secret); err != nil {
		return nil, err
	}
	return ca, replaceFile(certFile, ca.pem, public)
}

// issue returns a node's PEM-encoded key and certificate chain, and the certificate's expiration time.
func (a *authority) issue(hosts []string, now time.Time) ([]byte, time.Time, error) {
	key, text, err := newKey()
	if err != nil {
		return nil, time.Time{}, err
	}

	template := &x509.Certificate{
		SerialNumber: serialNumber(),
		Subject:      pkix.Name{CommonName: NodeUser},
		NotBefore:    now.Add(-clockSkew),
		NotAfter:     now.Add(nodeLifetime),
		KeyUsage:     x509.KeyUsageDigitalSignature,
		ExtKeyUsage:  []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	if template.NotAfter.After(a.cert.NotAfter) {
		template.NotAfter = a.cert.NotAfter
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}

	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, key.Public(), a.key)
	certText := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	return slices.Concat(text, certText, a.pem), template.NotAfter, err
}

// Issue returns a new PEM-encoded key and certificate chain for a node with these names and addresses. caCert and caKey
// are the PEM-encoded certificate and key of the certificate authority. The certificate is valid for 397 days, but not
// longer than the authority.
func Issue(caCert, caKey []byte, hosts []string, now time.Time) ([]byte, error) {
	a, err := parseAuthority(caCert, caKey)
	if err != nil {
		return nil, err
	}
	if now.After(a.cert.NotAfter) {
		return nil, fmt.Errorf("the certificate authority expired on %s", a.cert.NotAfter.Format(time.DateOnly))
	}
	text, _, err := a.issue(hosts, now)
	return text, err
}

// newKey returns a new private key and its PEM encoding.
func newKey() (crypto.Signer, []byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key) // Java reads only PKCS #8 keys
	return key, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), err
}

// serialNumber returns a random number of 127 bits.
func serialNumber() *big.Int {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	b[0] &= 0x7f
	return new(big.Int).SetBytes(b[:])
}

// parseCertificate returns the first certificate in a PEM text.
func parseCertificate(text []byte) (*x509.Certificate, error) {
	for {
		block, rest := pem.Decode(text)
		switch {
		case block == nil:
			return nil, errors.New("no certificate found")
		case block.Type == "CERTIFICATE":
			return x509.ParseCertificate(block.Bytes)
		}
		text = rest
	}
}
