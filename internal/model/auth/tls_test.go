package auth

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"os"
	"strings"
	"testing"
	"time"
)

func settingsOf(pairs ...string) Settings {
	return func(key string) (string, bool) {
		for i := len(pairs) - 2; i >= 0; i -= 2 {
			if pairs[i] == key {
				return pairs[i+1], true
			}
		}
		return "", false
	}
}

func TestVersionsAndSuites(t *testing.T) {
	for _, tc := range []struct {
		versions, protocol, suites string
		min, max                   uint16
		wrong                      string
	}{
		{"", "", "", tls.VersionTLS12, tls.VersionTLS13, ""},
		{"TLSv1.2", "", "", tls.VersionTLS12, tls.VersionTLS12, ""},
		{"TLSv1.3", "", "", tls.VersionTLS13, tls.VersionTLS13, ""},
		{"TLSv1.2, TLSv1.3", "TLSv1.2", "", tls.VersionTLS12, tls.VersionTLS12, ""},
		{"TLSv1.3", "TLSv1.2", "", tls.VersionTLS13, tls.VersionTLS13, ""},
		{"TLSv1.2,TLSv1.1,TLSv1", "", "", tls.VersionTLS12, tls.VersionTLS12, ""},
		{"TLSv1.1,TLSv1", "", "", 0, 0, "only TLSv1.2 and TLSv1.3 are supported"},
		{"", "SSL", "", tls.VersionTLS12, tls.VersionTLS13, ""},
		{"", "", "TLS_DHE_RSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", tls.VersionTLS12, tls.VersionTLS12, ""},
		{"", "", "TLS_DHE_RSA_WITH_AES_256_GCM_SHA384,TLS_RSA_WITH_RC4_128_SHA", 0, 0, "unsupported or insecure"},
		{"", "", "TLS_AES_256_GCM_SHA384", tls.VersionTLS13, tls.VersionTLS13, ""},
		{"", "", "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", tls.VersionTLS12, tls.VersionTLS12, ""},
		{"TLSv1.3", "", "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", 0, 0, "has no suite for the versions"},
	} {
		got, err := LoadTLS(settingsOf("ssl.enabled.protocols", tc.versions, "ssl.protocol", tc.protocol, "ssl.cipher.suites", tc.suites),
			os.ReadFile)
		switch {
		case tc.wrong != "":
			if err == nil || !strings.Contains(err.Error(), tc.wrong) {
				t.Errorf("%+v: %v", tc, err)
			}
		case err != nil || got.min != tc.min || got.max != tc.max:
			t.Errorf("%+v: %+v, %v", tc, got, err)
		}
	}
}

// certified returns TLS settings with a certificate for the given names. The settings trust that certificate.
func certified(t *testing.T, name string, hosts ...string) *TLS {
	t.Helper()
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(t)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, DNSNames: hosts, NotAfter: time.Now().Add(time.Hour),
	}
	der := must(x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key))(t)
	leaf := must(x509.ParseCertificate(der))(t)
	x := &TLS{own: &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}, roots: x509.NewCertPool(), checkHost: true}
	x.roots.AddCert(leaf)
	return x
}

// TestReplacedCertificates verifies that ssl.allow.dn.changes and ssl.allow.san.changes allow a new certificate with
// different names.
func TestReplacedCertificates(t *testing.T) {
	old := certified(t, "node", "a", "b")
	for _, tc := range []struct {
		next         *TLS
		names, hosts bool
		want         string
	}{
		{certified(t, "node", "a", "b", "c"), false, false, ""},
		{certified(t, "other", "a", "b"), false, false, "ssl.allow.dn.changes"},
		{certified(t, "other", "a", "b"), true, false, ""},
		{certified(t, "node", "a"), false, false, "ssl.allow.san.changes"},
		{certified(t, "node", "a"), false, true, ""},
	} {
		if err := tc.next.Replaces(old, tc.names, tc.hosts); (err == nil) != (tc.want == "") ||
			(err != nil && !strings.Contains(err.Error(), tc.want)) {
			t.Errorf("%v, %v: %v, want %q", tc.names, tc.hosts, err, tc.want)
		}
	}
}

// TestHostsOfCertificates verifies that a certificate is valid for its alternative names or, if it has none, for its
// common name, as in Java.
func TestHostsOfCertificates(t *testing.T) {
	for _, tc := range []struct {
		cert *TLS
		host string
		want bool
	}{
		{certified(t, "x", "a"), "a", true}, {certified(t, "x", "a"), "x", false}, {certified(t, "x"), "X", true},
		{certified(t, "x"), "a", false},
	} {
		if err := tc.cert.verify([]*x509.Certificate{tc.cert.own.Leaf}, tc.host); (err == nil) != tc.want {
			t.Errorf("%s: %v", tc.host, err)
		}
		if err := certified(t, "x", "a").verify([]*x509.Certificate{tc.cert.own.Leaf}, tc.host); err == nil {
			t.Error("a certificate of nobody's is trusted")
		}
	}
}

func TestClientsAreNeverVerifiedWithPublicAuthorities(t *testing.T) {
	for clientAuth, rejected := range map[string]bool{"none": false, "requested": true, "required": true} {
		loaded, err := LoadTLS(settingsOf("ssl.keystore.location", "testdata/node.p12", "ssl.keystore.password", "secret",
			"ssl.client.auth", clientAuth), os.ReadFile)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := loaded.Server(); (err != nil) != rejected {
			t.Errorf("ssl.client.auth=%s: got error %v, want an error: %t", clientAuth, err, rejected)
		} else if rejected && !strings.Contains(err.Error(), "ssl.truststore.location") {
			t.Errorf("ssl.client.auth=%s: got error %q, want it to name ssl.truststore.location", clientAuth, err)
		}
	}
}
