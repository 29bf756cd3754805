package validation

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/brolga-io/brolga/internal/model/auth/authtest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
)

// serveAnyID is a registry in which every ID is registered for topic healthy.
func serveAnyID(w http.ResponseWriter, r *http.Request) {
	if strings.HasSuffix(r.URL.Path, "/subjects") {
		fmt.Fprint(w, `["healthy-value"]`)
		return
	}
	fmt.Fprint(w, `{"schema":"\"string\""}`)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (f *fixture) useRemote(url string, settings ...string) error {
	cfg, err := config.Load(config.Standalone(), append(settings, "confluent.schema.registry.url="+url))
	if err != nil {
		return err
	}
	r, err := NewRemote(cfg, os.ReadFile, func() time.Time { return f.now })
	f.SetRegistry(r)
	return err
}

func (f *fixture) produce(topic string, id int) string {
	return outcome(f.Validate(topic, values(config.TopicNameStrategy), build(batch.None, batch.Record{Value: avro(id)})))
}

func TestErrorForOneSchemaDoesNotFailOtherTopics(t *testing.T) {
	const unparsable, disconnect = 200, 0
	for status, others := range map[int]string{
		401: "retry", 403: "valid", 422: "valid", 500: "valid", unparsable: "valid", 429: "retry", 503: "retry", disconnect: "retry",
	} {
		t.Run(strconv.Itoa(status), func(t *testing.T) {
			var repaired atomic.Bool
			registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch {
				case repaired.Load(), !strings.Contains(r.URL.Path, "/99"), status == unparsable && strings.HasSuffix(r.URL.Path, "/subjects"):
					serveAnyID(w, r)
				case status == disconnect:
					conn, _, _ := http.NewResponseController(w).Hijack()
					conn.Close()
				default:
					w.Header().Set("Retry-After", "600") // too long to wait for
					w.WriteHeader(status)
					fmt.Fprint(w, `{"schema":"{"}`)
				}
			}))
			defer registry.Close()
			f := newFixture()
			must(t, f.useRemote(registry.URL))
			got := []string{f.produce("faulty", 99), f.produce("healthy", 1)}
			repaired.Store(true)
			got = append(got, f.produce("healthy", 99))
			f.now = f.now.Add(remoteTTL)
			got = append(got, f.produce("healthy", 99))
			if want := []string{"retry", others, "retry", "valid"}; !slices.Equal(got, want) {
				t.Errorf("results %v, want %v", got, want)
			}
		})
	}
}

func TestExternalRegistryWithTLS(t *testing.T) {
	dir, ca := t.TempDir(), authtest.NewAuthority(t)
	own := ca.Store(dir+"/own.pem", "own")
	registry := httptest.NewUnstartedServer(http.HandlerFunc(serveAnyID))
	registry.TLS = &tls.Config{
		Certificates: []tls.Certificate{own}, ClientCAs: ca.Trust(dir + "/ca.pem"), ClientAuth: tls.RequireAndVerifyClientCert,
	}
	registry.StartTLS()
	defer registry.Close()

	trusted, err := pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{ca.Cert}, "trust-secret")
	must(t, err)
	must(t, os.WriteFile(dir+"/trust.p12", trusted, 0o600))
	key, err := x509.MarshalPKCS8PrivateKey(own.PrivateKey)
	must(t, err)
	store, encoded := keystore.New(), new(bytes.Buffer)
	chain := []keystore.Certificate{{Type: "X509", Content: own.Certificate[0]}}
	must(t, store.SetPrivateKeyEntry("own", keystore.PrivateKeyEntry{PrivateKey: key, CertificateChain: chain}, []byte("key-secret")))
	must(t, store.Store(encoded, []byte("store-secret")))
	must(t, os.WriteFile(dir+"/own.jks", encoded.Bytes(), 0o600))

	for change, want := range map[string]string{
		"truststore.type=PKCS12": "valid", "truststore.location=": "retry", "keystore.location=": "retry",
		"truststore.password=x": "rejected", "keystore.password=x": "rejected", "key.password=x": "rejected",
		"truststore.type=x": "rejected", "keystore.type=x": "rejected",
	} {
		f, got := newFixture(), "rejected"
		err := f.useRemote(strings.ToUpper(registry.URL),
			"confluent.ssl.truststore.location="+dir+"/trust.p12", "confluent.ssl.truststore.password=trust-secret",
			"confluent.ssl.keystore.location="+dir+"/own.jks", "confluent.ssl.keystore.password=store-secret",
			"confluent.ssl.key.password=key-secret", "confluent.ssl."+change)
		if err == nil {
			got = f.produce("healthy", 1)
		}
		if got != want {
			t.Errorf("%s: %s (%v), want %s", change, got, err, want)
		}
	}
}

func TestExternalRegistryResolvesAliases(t *testing.T) {
	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/config/renamed-value":
			fmt.Fprint(w, `{"alias":"healthy-value"}`)
		case "/config/other-value":
			w.WriteHeader(http.StatusNotFound)
		case "/config/unknown-value":
			w.WriteHeader(http.StatusInternalServerError)
		default:
			serveAnyID(w, r)
		}
	}))
	defer registry.Close()
	for topic, want := range map[string]string{"renamed": "valid", "other": "[0]", "configured": "[0]", "unknown": "retry"} {
		f := newFixture()
		must(t, f.useRemote(registry.URL))
		if got := f.produce(topic, 1); got != want {
			t.Errorf("%s: got %s, want %s", topic, got, want)
		}
	}
}
