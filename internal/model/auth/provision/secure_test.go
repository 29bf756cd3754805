package provision

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
)

func read(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// settings loads the TLS settings of the server.properties in a directory.
func settings(t *testing.T, dir string) *auth.TLS {
	t.Helper()
	props, err := config.Parse(strings.NewReader(read(t, dir, "server.properties")))
	if err != nil {
		t.Fatal(err)
	}
	found, err := auth.LoadTLS(func(key string) (string, bool) { v, ok := props[key]; return v, ok }, os.ReadFile)
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// TestSecondRunRenewsCertificates verifies that a second run issues a certificate that a running node accepts, and preserves
// everything else.
func TestSecondRunRenewsCertificates(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	o := Options{
		Dir: dir, Hosts: []string{"broker.example", "::2"}, Ports: []int{9092}, DataDir: "/data", Now: time.Now().Add(-100 * 24 * time.Hour),
	}
	first, err := Make(o)
	if err != nil {
		t.Fatal(err)
	}
	old := settings(t, dir)
	if !strings.Contains(read(t, dir, "clients/kcat.conf"), "bootstrap.servers=broker.example:9092,[::2]:9092\n") {
		t.Error("the clients do not know both names")
	}
	if read(t, dir, "clients/ca.pem") != read(t, dir, "ca.pem") {
		t.Error("the clients do not have the certificate authority")
	}
	kept := map[string]string{}
	for _, name := range []string{"ca.pem", "ca.key", "logins.properties", "server.properties", "clients/client.py", "node/jaas.conf"} {
		kept[name] = read(t, dir, name)
	}
	o.Hosts, o.Now = []string{"other.example", "10.0.0.1"}, o.Now.Add(100*24*time.Hour)
	second, err := Make(o)
	if err != nil {
		t.Fatal(err)
	}
	if first.Renewed {
		t.Error("the first run reports a renewal")
	}
	if !second.Renewed {
		t.Error("the second run reports no renewal")
	}
	if !second.Until.After(first.Until) {
		t.Errorf("the renewed certificate expires at %v, want after %v", second.Until, first.Until)
	}
	for name, text := range kept {
		if read(t, dir, name) != text {
			t.Errorf("%s has changed", name)
		}
	}
	renewed := settings(t, dir)
	if err := renewed.Replaces(old, false, false); err != nil {
		t.Error(err)
	}
	if err := renewed.CheckMutualTrust(); err != nil {
		t.Error(err)
	}
	for _, host := range []string{"broker.example", "other.example", "10.0.0.1", "localhost", "::1", "kafka3"} {
		if !slices.Contains(auth.CertificateHosts(renewed.Certificate()), host) {
			t.Errorf("the certificate is not for %s", host)
		}
	}
}

// TestSecretsArePrivate verifies that other users of the machine cannot read keys and passwords. The world-readable
// files for containers are inside a private directory.
func TestSecretsArePrivate(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	d, err := Make(Options{Dir: dir, Hosts: []string{"localhost"}, Ports: []int{9092}, DataDir: "/data", Now: time.Now()})
	if err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("%v %v", info.Mode(), err)
	}
	err = filepath.WalkDir(dir, func(path string, e os.DirEntry, err error) error {
		if err != nil || e.IsDir() || strings.HasPrefix(filepath.Base(filepath.Dir(path)), "node") {
			return err
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		text := []byte(read(t, path))
		secret := bytes.Contains(text, []byte("PRIVATE KEY")) || bytes.Contains(text, []byte(d.logins[AdminUser])) ||
			bytes.Contains(text, []byte(d.logins[NodeUser]))
		if secret && info.Mode().Perm() != 0o600 {
			t.Errorf("%s is %v", path, info.Mode())
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

// TestCertificateDoesNotOutliveAuthority verifies that a certificate does not outlive its certificate authority.
func TestCertificateDoesNotOutliveAuthority(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	now := time.Now()
	o := Options{Dir: dir, Hosts: []string{"localhost"}, Ports: []int{9092}, Now: now}
	if _, err := Make(o); err != nil {
		t.Fatal(err)
	}
	o.Now = now.Add(authorityLifetime - 24*time.Hour)
	d, err := Make(o)
	if err != nil {
		t.Fatal(err)
	}
	if d.Until.After(now.Add(authorityLifetime)) {
		t.Errorf("valid until %v", d.Until)
	}
}

func TestEachNodeHasItsOwnKey(t *testing.T) {
	o := Options{Dir: t.TempDir(), Hosts: []string{"localhost"}, Now: time.Now()}
	seen := map[string]bool{}
	for _, o.Nodes = range []int{4, 0} { // a later run renews all nodes
		d, err := Make(o)
		if err != nil {
			t.Fatal(err)
		}
		for node := 1; node <= 4; node++ {
			key, _, _ := strings.Cut(read(t, d.Certificate(node)), "-----END PRIVATE KEY")
			if seen[key] {
				t.Errorf("node %d has a key that was used before", node)
			}
			seen[key] = true
		}
	}
}

func TestAuthorityWithAnotherKeyChangesNothing(t *testing.T) {
	var o Options
	var authorities []string
	for range 2 {
		o = Options{Dir: t.TempDir(), Hosts: []string{"localhost"}, Ports: []int{9092}, Now: time.Now()}
		if _, err := Make(o); err != nil {
			t.Fatal(err)
		}
		authorities = append(authorities, read(t, o.Dir, "ca.pem"))
	}
	if err := os.WriteFile(filepath.Join(o.Dir, "ca.pem"), []byte(authorities[0]), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Make(o); err == nil || !strings.Contains(err.Error(), "ca.key") {
		t.Errorf("got %v, want an error that names the key", err)
	}
	for _, dir := range []string{"clients", "node"} {
		if read(t, o.Dir, dir, "ca.pem") != authorities[1] {
			t.Errorf("%s/ca.pem has an authority that has signed no certificate", dir)
		}
	}
}
