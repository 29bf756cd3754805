package auth

import (
	"bytes"
	"crypto"
	"crypto/sha1"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"
)

// The format of a store is determined by its first bytes, because file names are often wrong.
const (
	jksMagic       = 0xfeedfeed
	derSequenceTag = 0x30 // first byte of a PKCS12 store
)

// errNoKey is returned for a key store that only contains certificates.
var errNoKey = errors.New("no private key found")

// ParseKeyStore returns the private key and the certificate chain in a key store. The format
// is PEM, PKCS12 or JKS. If keyPassword is empty, storePassword is used for the key.
func ParseKeyStore(store []byte, storePassword, keyPassword string) (tls.Certificate, error) {
	if keyPassword == "" {
		keyPassword = storePassword
	}

	var key any
	var chain []*x509.Certificate
	var err error
	switch {
	case isJKS(store):
		key, chain, err = jksKey(store, storePassword, keyPassword)
	case len(store) > 0 && store[0] == derSequenceTag:
		var leaf *x509.Certificate
		key, leaf, chain, err = pkcs12.DecodeChain(store, storePassword)
		chain = append([]*x509.Certificate{leaf}, chain...)
	default:
		key, chain, err = pemKey(store, keyPassword)
	}
	if err != nil {
		return tls.Certificate{}, err
	}
	return keyWithChain(key, chain)
}

// keyWithChain builds the certificate chain of a key: its own certificate, followed by the issuers.
func keyWithChain(key any, certs []*x509.Certificate) (tls.Certificate, error) {
	signer, ok := key.(crypto.Signer)
	if !ok {
		return tls.Certificate{}, fmt.Errorf("unsupported private key type %T", key)
	}

	own := tls.Certificate{PrivateKey: key}
	public, ok := signer.Public().(interface{ Equal(crypto.PublicKey) bool })
	// The certificates may be in any order. Each one that is used is removed from a copy of the list, so that none is used twice.
	for i, c := range certs {
		if ok && public.Equal(c.PublicKey) {
			own.Leaf = c
			certs = append(certs[:i:i], certs[i+1:]...)
			break
		}
	}
	if own.Leaf == nil {
		return tls.Certificate{}, errors.New("the private key does not match any of the certificates")
	}

	// The chain ends at a self-signed certificate, or at one whose issuer is not in the store.
	own.Certificate = [][]byte{own.Leaf.Raw}
	for last := own.Leaf; !bytes.Equal(last.RawIssuer, last.RawSubject); {
		i := slices.IndexFunc(certs, func(c *x509.Certificate) bool { return bytes.Equal(c.RawSubject, last.RawIssuer) })
		if i < 0 {
			break
		}
		last = certs[i]
		certs = append(certs[:i:i], certs[i+1:]...)
		own.Certificate = append(own.Certificate, last.Raw)
	}
	return own, nil
}

// parseTrustStore returns the trusted certificates in a store. The format is PEM, PKCS12 or
// JKS. As in Java, the certificate of a private key in the store is trusted, but not its issuers. Certificates that
// cannot be parsed are skipped; it is an error if none is left.
func parseTrustStore(store []byte, password string, skipped func(error)) ([]*x509.Certificate, error) {
	var encoded [][]byte
	var err error
	switch {
	case isJKS(store):
		encoded, err = jksTrusted(store, password)
	case len(store) > 0 && store[0] == derSequenceTag:
		encoded, err = pkcs12Trusted(store, password)
	default:
		encoded = pemCertificates(store)
	}
	if err != nil {
		return nil, err
	}

	var trusted []*x509.Certificate
	errNone := errors.New("no trusted certificate found")
	for _, der := range encoded {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			skipped(err)
			errNone = fmt.Errorf("no usable certificate found: %w", err)
			continue
		}
		trusted = append(trusted, c)
	}
	if trusted == nil {
		return nil, errNone
	}
	return trusted, nil
}

// javaTrustAttribute is the object identifier with which keytool marks trusted certificates in PKCS12.
const javaTrustAttribute = "2.16.840.1.113894.746875.1.1"

// pkcs12Trusted returns the DER encodings of the trusted certificates in a PKCS12 store.
func pkcs12Trusted(store []byte, password string) (encoded [][]byte, err error) {
	trusted, err := pkcs12.DecodeTrustStore(store, password)
	if err != nil {
		// DecodeTrustStore does not accept a store that has a private key. If this is no key store either, the first error is reported.
		key, first, rest, keyErr := pkcs12.DecodeChain(store, password)
		if keyErr != nil {
			return nil, err
		}

		all := append([]*x509.Certificate{first}, rest...)
		own, err := keyWithChain(key, all)
		if err != nil {
			return nil, err
		}
		trusted = []*x509.Certificate{own.Leaf}
		// The library exposes the trust attribute only through this error. keytool writes the key's chain first,
		// followed by the trusted entries.
		_, err = pkcs12.ToPEM(store, password) //nolint:staticcheck // the deprecation concerns the blocks, which are not used
		if err != nil && strings.Contains(err.Error(), javaTrustAttribute) {
			trusted = append(trusted, all[min(len(own.Certificate), len(all)-1):]...)
		}
	}

	for _, c := range trusted {
		encoded = append(encoded, c.Raw)
	}
	return encoded, nil
}

func isJKS(store []byte) bool { return len(store) >= 4 && binary.BigEndian.Uint32(store) == jksMagic }

// openJKS verifies the store's digest with the password. Like Java, it skips verification if there is no password,
// which it does by substituting a matching digest.
func openJKS(store []byte, password string) (keystore.KeyStore, error) {
	ks := keystore.New(keystore.WithOrderedAliases())
	if password == "" && len(store) > sha1.Size {
		body := store[:len(store)-sha1.Size]
		digest := sha1.Sum(append([]byte("Mighty Aphrodite"), body...)) // a constant salt that the format defines
		store = append(body[:len(body):len(body)], digest[:]...)
	}
	if err := ks.Load(bytes.NewReader(store), []byte(password)); err != nil {
		return ks, fmt.Errorf("keystore was tampered with, or password was incorrect: %w", err)
	}
	return ks, nil
}

// jksKey returns the first private key in a JKS store, in the order of the aliases, and its certificates.
func jksKey(store []byte, storePassword, keyPassword string) (any, []*x509.Certificate, error) {
	ks, err := openJKS(store, storePassword)
	if err != nil {
		return nil, nil, err
	}

	for _, alias := range ks.Aliases() {
		if !ks.IsPrivateKeyEntry(alias) {
			continue
		}
		entry, err := ks.GetPrivateKeyEntry(alias, []byte(keyPassword))
		if err != nil {
			return nil, nil, fmt.Errorf("failed to read the private key %s: %w", alias, err)
		}
		key, err := x509.ParsePKCS8PrivateKey(entry.PrivateKey)
		if err != nil {
			return nil, nil, err
		}

		var chain []*x509.Certificate
		for _, c := range entry.CertificateChain {
			parsed, err := x509.ParseCertificate(c.Content)
			if err != nil {
				return nil, nil, err
			}
			chain = append(chain, parsed)
		}
		return key, chain, nil
	}
	return nil, nil, errNoKey
}

// jksTrusted returns the DER encodings of a JKS store's trusted certificates, and of the first certificate of each private key.
func jksTrusted(store []byte, password string) ([][]byte, error) {
	ks, err := openJKS(store, password)
	if err != nil {
		return nil, err
	}
	var trusted [][]byte
	for _, alias := range ks.Aliases() {
		if entry, err := ks.GetTrustedCertificateEntry(alias); err == nil {
			trusted = append(trusted, entry.Certificate.Content)
		} else if chain, err := ks.GetPrivateKeyEntryCertificateChain(alias); err == nil && len(chain) > 0 {
			trusted = append(trusted, chain[0].Content)
		}
	}
	return trusted, nil
}

// ParsePrivateKey returns the private key in a PEM text. password is used if the key is encrypted.
func ParsePrivateKey(text []byte, password string) (any, error) {
	key, _, err := pemKey(text, password)
	return key, err
}

// pemKey returns the key and all certificates in a PEM text, which may be in any order.
func pemKey(text []byte, password string) (any, []*x509.Certificate, error) {
	for _, block := range pemBlocks(text) {
		der := block.Bytes
		var key any
		var err error
		switch block.Type {
		case "ENCRYPTED PRIVATE KEY":
			if der, err = decryptPKCS8(der, password); err != nil {
				return nil, nil, err
			}
			key, err = x509.ParsePKCS8PrivateKey(der)
		case "PRIVATE KEY":
			key, err = x509.ParsePKCS8PrivateKey(der)
		case "RSA PRIVATE KEY":
			key, err = x509.ParsePKCS1PrivateKey(der)
		case "EC PRIVATE KEY":
			key, err = x509.ParseECPrivateKey(der)
		default:
			continue
		}
		if err != nil {
			return nil, nil, err
		}

		chain, err := x509.ParseCertificates(bytes.Join(pemCertificates(text), nil))
		return key, chain, err
	}
	return nil, nil, errNoKey
}

// pemCertificates returns the DER encodings of the certificates in a PEM text.
func pemCertificates(text []byte) (encoded [][]byte) {
	for _, block := range pemBlocks(text) {
		if block.Type == "CERTIFICATE" {
			encoded = append(encoded, block.Bytes)
		}
	}
	return encoded
}

// pemBlocks returns the valid blocks of a PEM text. Like Kafka, and unlike encoding/pem, it does not require line
// breaks, because continuation lines in a properties file remove them.
func pemBlocks(text []byte) (blocks []pem.Block) {
	for _, part := range strings.Split(string(text), "-----BEGIN ")[1:] {
		kind, rest, _ := strings.Cut(part, "-----")
		body, _, closed := strings.Cut(rest, "-----END "+kind+"-----")
		encoded := strings.Join(strings.Fields(body), "")
		if der, err := base64.StdEncoding.DecodeString(encoded); closed && err == nil {
			blocks = append(blocks, pem.Block{Type: kind, Bytes: der})
		}
	}
	return blocks
}
