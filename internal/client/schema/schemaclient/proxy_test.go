package schemaclient

import (
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"github.com/brolga-io/brolga/internal/model/auth"
)

// The certificate of package httptest is valid for 127.0.0.1, and the proxy connects every address to that server.
func TestAddressIsVerifiedThroughAProxy(t *testing.T) {
	registry := httptest.NewTLSServer(http.NotFoundHandler())
	defer registry.Close()
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		to, err := net.Dial("tcp", registry.Listener.Addr().String())
		if err != nil {
			t.Error(err)
			return
		}
		defer to.Close()
		from, _, _ := http.NewResponseController(w).Hijack()
		defer from.Close()
		io.WriteString(from, "HTTP/1.1 200 OK\r\n\r\n")
		go io.Copy(to, from)
		io.Copy(from, to)
	}))
	defer proxy.Close()
	props := map[string]string{
		"ssl.truststore.type":         "PEM",
		"ssl.truststore.certificates": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: registry.Certificate().Raw})),
	}
	settings, err := auth.LoadTLS(func(key string) (string, bool) { return props[key], props[key] != "" }, nil)
	if err != nil {
		t.Fatal(err)
	}
	transport := tlsTransport{settings, map[string]*http.Transport{}}
	for host, valid := range map[string]bool{"127.0.0.1": true, "127.0.0.2": false} {
		transport.byHost[host] = transport.forHost(host)
		transport.byHost[host].Proxy = func(*http.Request) (*url.URL, error) { return url.Parse(proxy.URL) }
		resp, err := (&http.Client{Transport: transport}).Get("https://" + host)
		if err == nil {
			resp.Body.Close()
		}
		if (err == nil) != valid {
			t.Errorf("%s: got the error %v, want success: %t", host, err, valid)
		}
	}
}
