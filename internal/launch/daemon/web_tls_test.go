package daemon

import (
	"crypto/tls"
	"net/http"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/brolga-io/brolga/internal/model/auth/authtest"
)

// TestWebTLS verifies that the console and the metrics are served over HTTPS with the node's certificate or their own,
// and that a new certificate is picked up without a restart. Browsers need no client certificate.
func TestWebTLS(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	a := authtest.NewAuthority(t)
	first := a.Store(filepath.Join(dir, "node.pem"), "node", "localhost")
	other := a.Store(filepath.Join(dir, "console.pem"), "console", "localhost")
	pool := a.Trust(filepath.Join(dir, "trust.pem"))
	n := start(t, t.TempDir(), authtest.TLSSettings(dir, "ssl.client.auth=required", "console.listener=https://127.0.0.1:0",
		"metrics.listener=https://127.0.0.1:0",
		"listener.name.console.ssl.keystore.location="+filepath.Join(dir, "console.pem"))...)
	defer n.stop()
	get := func(what string, want tls.Certificate) {
		t.Helper()
		found := regexp.MustCompile(what + ` (https://[^/ ]+)`).FindStringSubmatch(n.text.String())
		if found == nil {
			t.Fatalf("no address in\n%s", n.text)
		}
		client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}, DisableKeepAlives: true}}
		resp, err := client.Get(found[1] + "/readyz")
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != http.StatusOK || !resp.TLS.PeerCertificates[0].Equal(want.Leaf) {
			t.Errorf("%s: %s by %s", what, resp.Status, resp.TLS.PeerCertificates[0].Subject)
		}
	}
	get("Metrics are available at", first)
	get("The console is available at", other)
	second := a.Store(filepath.Join(dir, "console.pem"), "console", "localhost")
	n.Security().Reload()
	get("The console is available at", second)
	mustEqual(t, n.Security().CertificateExpiry()["console"], second.Leaf.NotAfter.Unix())

	if _, err := tryStart(t, t.TempDir(), "console.listener=https://127.0.0.1:0"); err == nil {
		t.Error("a console with https needs no certificate")
	} else {
		mustBeOneLine(t, err.Error(), "for configuration console.listener: a TLS listener requires a certificate")
	}
}
