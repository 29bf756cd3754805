package daemon

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/launch/services"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
	"github.com/brolga-io/brolga/internal/model/config"
)

// webListenerKeys maps the names of HTTP listeners to the keys of their addresses.
var webListenerKeys = map[string]string{
	"console": services.ConsoleKey, "metrics": "metrics.listener", "schemaregistry": services.RegistryKey,
}

func TestUpperCaseHTTPSUsesTLSAndChecksClientCertificates(t *testing.T) {
	t.Parallel()
	dir, ca := t.TempDir(), authtest.NewAuthority(t)
	store, trust := filepath.Join(dir, "node.pem"), filepath.Join(dir, "trust.pem")
	own, roots := ca.Store(store, "node", "localhost"), ca.Trust(trust)
	foreign := authtest.NewAuthority(t).Store(filepath.Join(dir, "foreign.pem"), "foreign")
	more := []string{"ssl.keystore.type=PEM", "ssl.keystore.location=" + store, "ssl.truststore.type=PEM", "ssl.truststore.location=" + trust}
	for name, key := range webListenerKeys {
		more = append(more, key+"=HTTPS://127.0.0.1:0", "listener.name."+name+".ssl.client.auth=required")
	}
	n := start(t, t.TempDir(), more...)
	defer n.stop()
	served := func(url string, certificates ...tls.Certificate) bool {
		settings := &tls.Config{RootCAs: roots, ServerName: "localhost", Certificates: certificates}
		client := http.Client{Transport: &http.Transport{TLSClientConfig: settings, DisableKeepAlives: true}}
		resp, err := client.Get(url)
		if err != nil {
			return false
		}
		resp.Body.Close()
		return resp.StatusCode == http.StatusOK
	}
	for _, url := range []string{n.URLs[services.ConsoleKey], n.MetricsURL(), n.registryURL()} {
		_, rest, _ := strings.Cut(url, "://")
		if !served(url, own) {
			t.Errorf("%s rejects a trusted certificate", url)
		}
		if served(url) || served(url, foreign) {
			t.Errorf("%s serves a client without a trusted certificate", url)
		}
		if served("http://" + rest) {
			t.Errorf("%s serves plain HTTP", url)
		}
	}
}

func TestUnknownListenerSchemesAreRejected(t *testing.T) {
	t.Parallel()
	for _, key := range []string{services.ConsoleKey, "metrics.listener", services.RegistryKey} {
		_, err := tryStart(t, t.TempDir(), key+"=SSL://127.0.0.1:0")
		mustBeOneLine(t, fmt.Sprint(err), key+": expected http")
	}
}

func TestClientCertificatesCannotBeRequiredWithoutHTTPS(t *testing.T) {
	t.Parallel()
	for name, key := range webListenerKeys {
		_, err := tryStart(t, t.TempDir(), key+"=http://127.0.0.1:0", "listener.name."+name+".ssl.client.auth=required")
		mustBeOneLine(t, fmt.Sprint(err), "needs an https address in "+key)
	}
	props := config.Properties{"listeners": "https://127.0.0.1:0,http://127.0.0.1:0", "ssl.client.auth": "true"}
	_, err := tryStandalone(t, services.Registry(), props, io.Discard)
	mustBeOneLine(t, fmt.Sprint(err), "https in every address")
}

func TestMetricsRejectForeignHostNames(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "metrics.listener=http://127.0.0.1:0", "console.allowed.hosts=proxy.example.com")
	defer n.stop()
	for host, want := range map[string]int{"localhost:9404": 200, "proxy.example.com": 200, "rebound.example.com:9404": 403} {
		req := must(http.NewRequest(http.MethodGet, n.MetricsURL(), nil))(t)
		req.Host = host
		resp := must(http.DefaultClient.Do(req))(t)
		resp.Body.Close()
		mustEqual(t, resp.StatusCode, want)
	}
}
