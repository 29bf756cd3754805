package auth

import (
	"bytes"
	"crypto/x509"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func testFile(t testing.TB, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// TestStores verifies that the same key is loaded from each of the stores created with keytool and openssl.
func TestStores(t *testing.T) {
	want, err := trustedIn(testFile(t, "trust.pem"), "")
	if err != nil || len(want) != 1 {
		t.Fatal(want, err)
	}
	for _, tc := range []struct{ file, password, keyPassword string }{
		{"node.pem", "", "secret"}, {"node.p12", "secret", ""}, {"node.jks", "secret", "other1"},
	} {
		own, err := ParseKeyStore(testFile(t, tc.file), tc.password, tc.keyPassword)
		if err != nil {
			t.Errorf("%s: %v", tc.file, err)
			continue
		}
		if len(own.Certificate) != 1 || !own.Leaf.Equal(want[0]) {
			t.Errorf("%s: another certificate", tc.file)
		}
		if _, err := ParseKeyStore(testFile(t, tc.file), tc.password+"x", "wrong"); err == nil {
			t.Errorf("%s opens with a wrong password", tc.file)
		}
	}
	for _, tc := range []struct{ file, password string }{{"trust.p12", "secret"}, {"trust.jks", "secret"}, {"trust.jks", ""}} {
		if trusted, err := trustedIn(testFile(t, tc.file), tc.password); err != nil {
			t.Errorf("%s with %q: %v", tc.file, tc.password, err)
		} else if len(trusted) != 1 {
			t.Errorf("%s with %q: got %d certificates, want 1", tc.file, tc.password, len(trusted))
		} else if !trusted[0].Equal(want[0]) {
			t.Errorf("%s with %q: got another certificate (%v), want %v", tc.file, tc.password, trusted[0].Subject, want[0].Subject)
		}
	}
	if _, err := trustedIn(testFile(t, "trust.jks"), "wrong"); err == nil {
		t.Error("a trust store opens with a wrong password")
	}
	for _, b := range [][]byte{nil, []byte("nothing"), testFile(t, "trust.pem"), testFile(t, "trust.jks")} {
		if _, err := ParseKeyStore(b, "secret", ""); err == nil {
			t.Errorf("a key was found in %d bytes without one", len(b))
		}
	}
}

func TestKeyNeedsItsCertificate(t *testing.T) {
	key, _, _ := bytes.Cut(testFile(t, "node.pem"), []byte("-----BEGIN CERT"))
	if _, err := ParseKeyStore(key, "", "secret"); err == nil || !strings.Contains(err.Error(), "does not match any of the certificates") {
		t.Error(err)
	}
}

func FuzzStores(f *testing.F) {
	for _, name := range []string{"node.pem", "node.jks", "trust.pem", "trust.jks"} {
		f.Add(testFile(f, name), "secret")
	}
	f.Fuzz(func(t *testing.T, store []byte, password string) {
		if len(store) > 0 && store[0] == derSequenceTag {
			t.Skip("the library hashes as often as a PKCS12 file says: it hangs, and is the owner's own")
		}
		if own, err := ParseKeyStore(store, password, ""); err == nil && (own.Leaf == nil || own.PrivateKey == nil) {
			t.Error("a key store without key or certificate")
		}
		if trusted, err := trustedIn(store, password); err == nil && len(trusted) == 0 {
			t.Error("an empty trust store")
		}
	})
}

func FuzzDistinguishedName(f *testing.F) {
	block, err := trustedIn(testFile(f, "trust.pem"), "")
	if err != nil {
		f.Fatal(err)
	}
	f.Add(block[0].RawSubject, "RULE:^CN=(.*?),.*$/$1/L,DEFAULT")
	f.Fuzz(func(t *testing.T, subject []byte, rules string) {
		parsed, err := ParseNameRules(rules)
		text, err2 := DistinguishedName(subject)
		if err != nil || err2 != nil {
			return
		}
		if name, err := parsed.Name(text); err == nil && name == "" && text != "" {
			t.Errorf("%q makes an empty name of %q", rules, text)
		}
	})
}

func TestCertificateNameCannotInjectAnotherName(t *testing.T) {
	rules, err := ParseNameRules("RULE:^CN=([^,]*),.*$/$1/,RULE:^CN=([^,]*)$/$1/")
	if err != nil {
		t.Fatal(err)
	}
	own, err := x509.ParseCertificate(must(trustedIn(testFile(t, "trust.pem"), ""))(t)[0].Raw)
	if err != nil {
		t.Fatal(err)
	}
	name := must(DistinguishedName(own.RawSubject))(t)
	if got := must(rules.Name(name))(t); name != "CN=node,OU=Tests,O=brolga" || got != "node" {
		t.Errorf("%s is %s", name, got)
	}
	var b strings.Builder
	escapeName(&b, "admin,O=x\x00")
	if got := must(rules.Name("CN=" + b.String()))(t); got == "admin" {
		t.Error("a comma in a name ends it")
	}
}

func must[T any](v T, err error) func(testing.TB) T {
	return func(t testing.TB) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

func trustedIn(store []byte, password string) ([]*x509.Certificate, error) {
	return parseTrustStore(store, password, func(error) {})
}
