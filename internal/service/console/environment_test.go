package console

import (
	"cmp"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/oauth/oauthtest"
	"github.com/brolga-io/brolga/internal/model/config/kafkaui"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func environmentClusters(environ []string) ([]ClusterOptions, error) {
	settings, err := kafkaui.Load(environ)
	if err != nil {
		return nil, err
	}

	opts := Options{Log: slog.New(slog.DiscardHandler)}
	err = opts.ApplyKafkaUI(settings)
	return opts.Clusters, err
}

// newKafkaUI starts a console whose fake cluster is configured with Kafka UI's variables.
func newKafkaUI(t *testing.T, variables ...string) *testEnv {
	t.Helper()
	return newTestEnv(t, func(o *Options) {
		servers := "KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=PLAINTEXT://" + o.Clusters[0].Bootstrap[0]
		s, err := kafkaui.Load(append(variables, servers, "KAFKA_CLUSTERS_0_NAME=fake"))
		o.Clusters, o.BasePath = nil, s.BasePath()
		if err := cmp.Or(err, o.ApplyKafkaUI(s)); err != nil {
			t.Fatal(err)
		}
	})
}

func TestLoginFormOfKafkaUI(t *testing.T) {
	t.Parallel()
	w := newKafkaUI(t, "AUTH_TYPE=LOGIN_FORM", "SPRING_SECURITY_USER_PASSWORD=pw", "SERVER_SERVLET_CONTEXT_PATH=ui",
		"KAFKA_CLUSTERS_0_PROPERTIES_CLIENT_DNS_LOOKUP=use_all_dns_ips")
	if status, _ := w.send("GET", "topics", nil); status != http.StatusUnauthorized {
		t.Errorf("without a login: %d", status)
	}
	w.extra.Set("Host", "ui.example.com")
	for _, path := range []string{"/ui/actuator/health", "/actuator/health/liveness", "/ui/actuator/health/readiness"} {
		if status, _, _ := w.raw("HEAD", path, ""); status != http.StatusOK {
			t.Errorf("%s: %d", path, status)
		}
	}
	w.extra.Del("Host")
	w.login("user", "pw")
	get[any](w, "GET", "topics", nil)
	get[any](w, "GET", "connectors", nil)
}

func TestAddingClustersBesideReadOnlyOne(t *testing.T) {
	t.Parallel()
	for variables, want := range map[string]int{
		"":                               http.StatusOK,
		"KAFKA_CLUSTERS_0_READONLY=true": http.StatusForbidden,
		"KAFKA_CLUSTERS_0_READONLY=true DYNAMIC_CONFIG_ENABLED=true": http.StatusOK,
		"DYNAMIC_CONFIG_ENABLED=false":                               http.StatusForbidden,
	} {
		w := newKafkaUI(t, strings.Fields(variables)...)
		if got, text := w.send("POST", "/api/v1/clusters", view.NewCluster{Name: "again", BootstrapServers: w.fake.ListenAddrs()}); got != want {
			t.Errorf("%s: %d %s", variables, got, text)
		}
	}
}

func TestConnectUsesTheTrustStore(t *testing.T) {
	t.Parallel()
	connect := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{}`) }))
	defer connect.Close()
	file := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: connect.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	const k = "KAFKA_CLUSTERS_0_"
	for store, trusted := range map[string]bool{"SSL_": true, "PROPERTIES_SSL_": true, "SCHEMAREGISTRYSSL_": false} {
		w := newKafkaUI(t, k+"KAFKACONNECT_0_ADDRESS="+connect.URL, k+store+"TRUSTSTORE_LOCATION="+file, k+store+"TRUSTSTORE_TYPE=PEM")
		if _, err := w.s.clusters.find("fake").Connect[0].List(t.Context()); (err == nil) != trusted {
			t.Errorf("%s: %v", store, err)
		}
	}
}

func TestJAASQuotes(t *testing.T) {
	const p = "KAFKA_CLUSTERS_0_PROPERTIES_"
	for _, user := range []string{`"a"`, `'a'`, `a`} {
		newKafkaUI(t, p+"SECURITY_PROTOCOL=SASL_PLAINTEXT", p+"SASL_MECHANISM=PLAIN",
			p+"SASL_JAAS_CONFIG="+auth.PlainModule+" required password=b username="+user+";")
	}
}

func TestKafkaUIVariablesForHostedClusters(t *testing.T) {
	const k, handler = "KAFKA_CLUSTERS_0_PROPERTIES_", "software.amazon.msk.auth.iam.IAMClientCallbackHandler"
	t.Setenv("AWS_ACCESS_KEY_ID", "KEY")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	t.Setenv("AWS_REGION", "eu-west-1")
	for want, variables := range map[string][]string{
		"/eu-west-1/kafka-cluster/": {
			k + "SASL_MECHANISM=AWS_MSK_IAM", k + "SASL_JAAS_CONFIG=" + auth.IAMModule + " required;",
			k + "SASL_CLIENT_CALLBACK_HANDLER_CLASS=" + handler,
		},
		"pool=p": {
			k + "SASL_MECHANISM=OAUTHBEARER", k + "SASL_JAAS_CONFIG=" + auth.OAuthModule + " required clientId=a clientSecret=a extension_pool=p;",
			k + "SASL_OAUTHBEARER_TOKEN_ENDPOINT_URL=" + oauthtest.Start(t, time.Hour).TokenURL(),
		},
	} {
		addresses, logins := startHostileBroker(t)
		clusters, err := environmentClusters(append(variables,
			"KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS="+addresses[0], k+"SECURITY_PROTOCOL=SASL_PLAINTEXT"))
		if err != nil {
			t.Fatal(err)
		}
		err = connpool.CheckLogin(t.Context(), clusters[0].Connection())
		if got := strings.Join(logins(), " "); !strings.Contains(got, want) {
			t.Errorf("sent %q, %v, want %s", got, err, want)
		}
	}
}
