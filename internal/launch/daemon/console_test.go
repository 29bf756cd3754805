package daemon

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/crypto/bcrypt"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
)

// consoleAddress returns the address of the console from the log.
func consoleAddress(t *testing.T, log string) string {
	t.Helper()
	m := regexp.MustCompile(`The console is available at (http://\S+)`).FindStringSubmatch(log)
	if m == nil {
		t.Fatalf("no console:\n%s", log)
	}
	return m[1]
}

// TestConsole verifies that the console shows the node's own cluster, regardless of the advertised address.
func TestConsole(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := start(t, dir, "console.listener=http://127.0.0.1:0", "advertised.listeners=PLAINTEXT://kafka.example.invalid:9092")
	defer n.stop()
	url := consoleAddress(t, n.text.String())
	for _, page := range []struct{ path, want string }{
		{"/", `<base href="/">`},
		{"/readyz", "ok"},
		{"/actuator/health", `{"status":"UP"}`},
		{"/api/v1/clusters/brolga/brokers", `"host":"kafka.example.invalid","port":9092,"online":true`},
		// The cluster list does not wait for a cluster's first response, but the previous request already did.
		{"/api/v1/clusters", `"source":"builtin","bootstrapServers":["kafka.example.invalid:9092"],"status":"online"`},
	} {
		if text := fetchText(t, url+page.path); !strings.Contains(text, page.want) {
			t.Errorf("%s: %s", page.path, text)
		}
	}
	if left, err := filepath.Glob(filepath.Join(dir, "console-clusters*")); err != nil || len(left) != 0 {
		t.Errorf("found %v (%v), want no state file before a cluster is added", left, err)
	}
}

func fetchText(t *testing.T, url string) string {
	t.Helper()
	resp, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// TestConsoleListener verifies that a port in use causes a warning, "none" disables the console, and an invalid value
// is an error.
func TestConsoleListener(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	n := start(t, t.TempDir(), "console.listener=http://"+taken.Addr().String())
	n.stop()
	if !strings.Contains(n.text.String(), "WARN The console is not listening: failed to open the port") {
		t.Errorf("no warning:\n%s", n.text)
	}
	n = start(t, t.TempDir())
	n.stop()
	if strings.Contains(n.text.String(), "console") {
		t.Errorf("none is not silent:\n%s", n.text)
	}
	for _, where := range []string{"nonsense", "https://localhost:1", "http://localhost", "http://localhost:1/a?b"} {
		_, err := tryStart(t, t.TempDir(), "console.listener="+where)
		if err == nil {
			t.Errorf("%s is accepted", where)
			continue
		}
		mustBeOneLine(t, err.Error(), "console.listener")
	}
	if _, err := tryStart(t, t.TempDir(), "console.listener=http://127.0.0.1:0", "console.users.file=/does/not/exist"); err == nil {
		t.Error("a users file that is not there is accepted")
	}
}

// TestConsoleLogins verifies that the console requires a login if any listener uses SASL, even if another one is open.
// The console connects as the user, with TLS if the listener uses it.
func TestConsoleLogins(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	a := authtest.NewAuthority(t)
	a.Store(filepath.Join(dir, "node.pem"), "node", "localhost")
	a.Trust(filepath.Join(dir, "trust.pem"))
	const at = "listener.name.sasl_ssl."
	n := start(t, t.TempDir(), authtest.TLSSettings(dir, "listeners=PLAINTEXT://127.0.0.1:0,SASL_SSL://127.0.0.1:0",
		"security.inter.broker.protocol=SASL_SSL",
		"sasl.enabled.mechanisms=PLAIN", "sasl.mechanism.inter.broker.protocol=PLAIN", "console.listener=http://127.0.0.1:0",
		at+"plain.sasl.jaas.config="+auth.PlainModule+` required username="node" password="secret" user_node="secret" user_alice="pw";`,
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:node;User:ANONYMOUS")...)
	defer n.stop()
	client := must(kgo.NewClient(kgo.SeedBrokers(n.address())))(t)
	defer client.Close()
	must(kadm.NewClient(client).CreateTopic(t.Context(), 1, 1, nil, "orders"))(t)
	url := consoleAddress(t, n.text.String())
	const topics = "/api/v1/clusters/brolga/topics"
	if text := fetchText(t, url+topics); !strings.Contains(text, "UNAUTHENTICATED") {
		t.Errorf("without a login: %s", text)
	}
	for principal, want := range map[string]string{"alice:wrong": "", "alice:pw": `"total":0`, "node:secret": `"name":"orders"`} {
		user, password, _ := strings.Cut(principal, ":")
		resp, err := http.Post(url+"/api/v1/login", "application/json", strings.NewReader(`{"user":"`+user+`","password":"`+password+`"}`))
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		mustEqual(t, resp.StatusCode == http.StatusOK, want != "")
		if want == "" {
			continue
		}
		req := must(http.NewRequestWithContext(t.Context(), http.MethodGet, url+topics, nil))(t)
		req.AddCookie(resp.Cookies()[0])
		response := must(http.DefaultClient.Do(req))(t)
		text := must(io.ReadAll(response.Body))(t)
		response.Body.Close()
		if !strings.Contains(string(text), want) {
			t.Errorf("%s sees %s", user, text)
		}
	}
}

// TestConsoleDeletesUsers verifies that the console can delete a user with credentials for both SCRAM mechanisms,
// although Kafka rejects two changes to the same user in one request.
func TestConsoleDeletesUsers(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "listeners=PLAINTEXT://127.0.0.1:0", "console.listener=http://127.0.0.1:0")
	defer n.stop()
	users := consoleAddress(t, n.text.String()) + "/api/v1/clusters/brolga/users"
	send := func(method, url, body string) {
		t.Helper()
		req := must(http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body)))(t)
		req.Header.Set("Content-Type", "application/json")
		resp := must(http.DefaultClient.Do(req))(t)
		text := must(io.ReadAll(resp.Body))(t)
		resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			t.Fatalf("%s: %s", method, text)
		}
	}
	send(http.MethodPost, users, `{"name":"ada","mechanism":"SCRAM-SHA-256","password":"pw"}`)
	send(http.MethodPatch, users, `{"name":"ada","mechanism":"SCRAM-SHA-512","password":"pw"}`)
	send(http.MethodDelete, users+"/ada", "")
	if text := fetchText(t, users); strings.Contains(text, "ada") {
		t.Errorf("still there: %s", text)
	}
}

func TestConsoleAcceptsOnlyAllowedHosts(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "console.listener=http://127.0.0.1:0", "console.allowed.hosts=kafka.example")
	defer n.stop()
	mustEqual(t, requestClusters(t, n, http.MethodGet, "kafka.example"), http.StatusOK)
	mustEqual(t, requestClusters(t, n, http.MethodGet, "other.example") == http.StatusOK, false)
}

func TestReadOnlyConsoleRejectsChanges(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "console.listener=http://127.0.0.1:0", "console.read.only=true")
	defer n.stop()
	mustEqual(t, requestClusters(t, n, http.MethodPost, "localhost"), http.StatusForbidden)
}

// requestClusters lists the clusters or adds one, and returns the HTTP status.
func requestClusters(t *testing.T, n *running, method, host string) int {
	t.Helper()
	url := consoleAddress(t, n.text.String())
	req := must(http.NewRequestWithContext(t.Context(), method, url+"/api/v1/clusters",
		strings.NewReader(`{"name":"a","bootstrapServers":["localhost:1"]}`)))(t)
	req.Header.Set("Content-Type", "application/json")
	req.Host = host
	resp := must(http.DefaultClient.Do(req))(t)
	resp.Body.Close()
	return resp.StatusCode
}

func TestConsoleQueriesConfiguredConnectClusters(t *testing.T) {
	t.Parallel()
	worker := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/" {
			io.WriteString(w, `{"version":"7.7.7"}`)
		} else {
			io.WriteString(w, `{}`)
		}
	}))
	defer worker.Close()
	n := start(t, t.TempDir(), "console.listener=http://127.0.0.1:0", "console.connect.urls=etl="+worker.URL)
	defer n.stop()
	got := fetchText(t, consoleAddress(t, n.text.String())+"/api/v1/clusters/brolga/connectors")
	if !strings.Contains(got, `"etl"`) || !strings.Contains(got, `"7.7.7"`) {
		t.Errorf("connectors = %s, want the cluster etl with version 7.7.7", got)
	}
}

func TestConsoleAuthenticatesUsersFromFile(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "users")
	hash := must(bcrypt.GenerateFromPassword([]byte("pw"), bcrypt.MinCost))(t)
	if err := os.WriteFile(path, []byte("alice:"+string(hash)+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	n := start(t, t.TempDir(), "console.listener=http://127.0.0.1:0", "console.users.file="+path)
	defer n.stop()
	mustEqual(t, requestClusters(t, n, http.MethodGet, "localhost"), http.StatusUnauthorized)
	for password, want := range map[string]int{"pw": http.StatusOK, "wrong": http.StatusUnauthorized} {
		body := strings.NewReader(`{"user":"alice","password":"` + password + `"}`)
		resp := must(http.Post(consoleAddress(t, n.text.String())+"/api/v1/login", "application/json", body))(t)
		resp.Body.Close()
		mustEqual(t, resp.StatusCode, want)
	}
}
