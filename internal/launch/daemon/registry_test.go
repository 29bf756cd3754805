package daemon

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/crypto/bcrypt"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/launch/services"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
	"github.com/brolga-io/brolga/internal/model/config"
)

const anyRegistryPort = services.RegistryKey + "=http://127.0.0.1:0"

// callRegistry sends a request such as "GET /subjects" with user:password, a token or neither. The body is a schema.
func (r *running) callRegistry(login, request string) (status int, body string) {
	r.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	req := must(http.NewRequest(method, r.registryURL()+path, strings.NewReader(`{"schema":"\"int\""}`)))(r.t)
	if user, password, ok := strings.Cut(login, ":"); ok {
		req.SetBasicAuth(user, password)
	} else if login != "" {
		req.Header.Set("Authorization", "Bearer "+login)
	}
	resp := must(http.DefaultClient.Do(req))(r.t)
	defer resp.Body.Close()
	return resp.StatusCode, string(must(io.ReadAll(resp.Body))(r.t))
}

func (r *running) expectRegistry(login, request string, status int, part string) {
	r.t.Helper()
	if got, body := r.callRegistry(login, request); got != status || !strings.Contains(body, part) {
		r.t.Errorf("%s as %q: got %d %s, want %d with %s", request, login, got, body, status, part)
	}
}

func TestRegistryListener(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := start(t, dir, anyRegistryPort)
	n.expectRegistry("", "POST /subjects/s/versions", 200, `"id":1`)
	n.stop()
	n = start(t, dir, anyRegistryPort)
	n.expectRegistry("", "GET /subjects", 200, `["s"]`)
	n.stop()

	n = start(t, dir)
	mustEqual(t, n.Registry == nil, true)
	n.stop()
	_, err := tryStart(t, dir, services.RegistryKey+"=localhost:8081")
	mustBeOneLine(t, err.Error(), "expected http[s]://host:port or none")
}

func TestRegistryIsOnByDefaultOnlyWithoutAConfigurationFile(t *testing.T) {
	mustEqual(t, must(Load(nil))(t).String(services.RegistryKey), "http://localhost:8081")
	file := filepath.Join(t.TempDir(), "server.properties")
	must(0, os.WriteFile(file, []byte("process.roles=broker,controller\nnode.id=1\nlisteners=PLAINTEXT://:9092\n"), 0o600))(t)
	mustEqual(t, must(Load([]string{file}))(t).String(services.RegistryKey), "none")
}

func TestABusyRegistryPortIsAWarning(t *testing.T) {
	t.Parallel()
	busy := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	defer busy.Close()
	n := start(t, t.TempDir(), services.RegistryKey+"=http://"+busy.Addr().String())
	defer n.stop()
	mustEqual(t, strings.Contains(n.text.String(), "WARN The schema registry is not listening"), true)
}

func TestRegistryUsesTheClustersCredentialsAndACLs(t *testing.T) {
	t.Parallel()
	audit := filepath.Join(t.TempDir(), "audit.json")
	n := start(t, t.TempDir(), anyRegistryPort, withAuthorizer, "super.users=User:ANONYMOUS", "audit.log.file="+audit,
		"listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0", "sasl.enabled.mechanisms=PLAIN",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config="+auth.PlainModule+` required user_alice="pw";`)
	const register = "POST /subjects/payroll-value/versions"
	n.expectRegistry("", "GET /subjects", 401, "40101")
	n.expectRegistry("alice:wrong", register, 401, "40101")
	n.expectRegistry("alice:pw", register, 403, "WRITE on Topic payroll")
	client := producePayroll(t, n)
	setACL(t, client, "alice", "*", kmsg.ACLOperationWrite, allow)
	n.expectRegistry("alice:pw", register, 200, `"id":1`)
	n.expectRegistry("alice:pw", "GET /schemas/ids/1", 200, "int")
	n.expectRegistry("alice:pw", "DELETE /subjects/payroll-value", 403, "DELETE")
	setACL(t, client, "alice", "127.0.0.1", kmsg.ACLOperationAll, deny)
	n.expectRegistry("alice:pw", "GET /schemas/ids/1", 403, "40301")
	n.expectRegistry("alice:pw", "GET /subjects", 200, "[]")
	n.stop()
	mustEqual(t, strings.Contains(string(must(os.ReadFile(audit))(t)), `"request":"`+register), true)
}

func TestRegistryFollowsTheConsolesAccessRule(t *testing.T) {
	t.Parallel()
	secured := []string{anyRegistryPort, withAuthorizer, "super.users=User:ANONYMOUS"}
	n := start(t, t.TempDir(), secured...)
	n.expectRegistry("ANONYMOUS:x", "GET /subjects", 403, "locked")
	n.stop()
	n = start(t, t.TempDir(), append(secured, "console.allow.anonymous=true")...)
	n.expectRegistry("", "GET /subjects", 200, "[]")
	n.stop()
	n = start(t, t.TempDir(), append(secured, "console.users.file="+writeUsers(t))...)
	defer n.stop()
	n.expectRegistry("", "GET /subjects", 401, "")
	n.expectRegistry("viewer:pw", "POST /subjects/s/versions", 403, "read-only")
	n.expectRegistry("editor:pw", "POST /subjects/s/versions", 200, "")
}

func writeUsers(t *testing.T) string {
	file, hash := filepath.Join(t.TempDir(), "users"), string(must(bcrypt.GenerateFromPassword([]byte("pw"), bcrypt.MinCost))(t))
	must(0, os.WriteFile(file, []byte("editor:"+hash+"\nviewer:"+hash+":read-only\n"), 0o600))(t)
	return file
}

func TestRegistryOverHTTPS(t *testing.T) {
	t.Parallel()
	dir, a := t.TempDir(), authtest.NewAuthority(t)
	store := filepath.Join(dir, "node.pem")
	a.Store(store, "node", "localhost")
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{
		RootCAs: a.Trust(filepath.Join(dir, "trust.pem")), ServerName: "localhost",
	}}}
	n := start(t, t.TempDir(), services.RegistryKey+"=https://127.0.0.1:0", "listener.name.schemaregistry.ssl.keystore.type=PEM",
		"listener.name.schemaregistry.ssl.keystore.location="+store)
	defer n.stop()
	mustEqual(t, must(client.Get(n.registryURL()+"/subjects"))(t).StatusCode, 200)

	props := config.Properties{
		"kafkastore.bootstrap.servers": n.address(), "listeners": "https://127.0.0.1:0", "ssl.keystore.type": "PEM",
		"ssl.keystore.location": store, "ssl.truststore.type": "PEM", "ssl.truststore.location": filepath.Join(dir, "trust.pem"),
	}
	for clientAuth, accepted := range map[string]bool{"false": true, "true": false} {
		props["ssl.client.auth"] = clientAuth
		_, err := client.Get(startStandalone(t, props).registryURL() + "/subjects")
		mustEqual(t, err == nil, accepted)
	}
}

func startStandalone(t *testing.T, props config.Properties) *running {
	t.Helper()
	return registryAt(t, must(tryStandalone(t, services.Registry(), props, io.Discard))(t).URLs[0])
}

func TestStandaloneRegistry(t *testing.T) {
	t.Parallel()
	n, _ := startWithLogins(t)
	props := config.Properties{
		"kafkastore.bootstrap.servers": "SASL_PLAINTEXT://" + n.Address("SASL_PLAINTEXT"), "kafkastore.sasl.mechanism": "PLAIN",
		"kafkastore.sasl.jaas.config": auth.PlainModule + ` required username="alice" password="pw";`, "listeners": "http://127.0.0.1:0",
	}
	startStandalone(t, props).expectRegistry("alice:pw", "GET /subjects", 500, "TOPIC_AUTHORIZATION_FAILED")

	r := startStandalone(t, config.Properties{
		"kafkastore.bootstrap.servers": "PLAINTEXT://" + n.address(), "listeners": "http://127.0.0.1:0", "kafkastore.topic": "mine",
		"schema.compatibility.level": "full", "mode.mutability": "false", "users.file": writeUsers(t), "debug": "true",
		"schema.validate.fields": "true", "schema.validate.new.schemas": "false",
	})
	r.expectRegistry("", "GET /config", 401, "")
	r.expectRegistry("editor:pw", "GET /config", 200, "FULL")
	r.expectRegistry("editor:pw", "GET /config/s?defaultToGlobal=true", 200, `"validateFields":true,"validateNewSchemas":false`)
	r.expectRegistry("editor:pw", "PUT /mode", 422, "not allowed")
	r.expectRegistry("editor:pw", "POST /subjects/s/versions", 200, `"id":1`)
	mustEqual(t, n.Image().TopicByName("mine") != nil, true)
}

func TestStandaloneRegistryKeepsOrdinaryFilesWorking(t *testing.T) {
	r := startStandalone(t, config.Properties{
		"listeners": "http://127.0.0.1:0", "kafkastore.bootstrap.servers": "SASL_PLAINTEXT://localhost:1", "kafkastore.sasl.mechanism": "PLAIN",
		"kafkastore.sasl.jaas.config": `org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b";`,
		"authentication.method":       "NONE", "authentication.roles": "admin", "csrf.prevention.enable": "false", "basic.auth.user.info": "a:b",
	})
	for path, want := range map[string]int{"/": http.StatusOK, "/subjects": http.StatusUnauthorized} {
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodHead, r.registryURL()+path, nil)
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		mustEqual(t, resp.StatusCode, want)
	}
}

func TestStandaloneRegistryRejectsSettingsThatItCannotHonor(t *testing.T) {
	for setting, want := range map[string]string{
		"authentication.method=BASIC":                 "Unsupported security setting authentication.method",
		"resource.extension.class=x.SecurityPlugin":   "Unsupported security setting",
		"kafkastore.security.protocl=SSL":             "Unsupported security setting",
		"kafkastore.ssl.truststore.locaton=/x":        "Unsupported security setting",
		"schema.search.max.limit=10":                  "Unsupported setting",
		"schema.validate.fields=maybe":                "true or false",
		"csrf.prevention.enable=true":                 "Unsupported security setting",
		"dos.filter.enabled=true":                     "Unsupported security setting",
		"enable.fips=true":                            "Unsupported security setting",
		"user.file=/x":                                "Unsupported security setting",
		"users.file=/does/not/exist":                  "failed to read",
		"kafkastore.security.protocol=TLS":            "security.protocol",
		"ssl.client.authentication=REQUIRED":          "https",
		"kafkastore.bootstrap.servers=":               "Set kafkastore.bootstrap.servers",
		"schema.compatibility.level=backwards":        "invalid compatibility level",
		"stored.state.max.bytes=0":                    "positive number or -1",
		"kafkastore.topic.replication.factor=three":   "replication.factor: Not a number",
		"kafkastore.topic.replication.factor=0":       "at least 1",
		"kafkastore.bootstrap.servers=kafka:nineties": "Invalid value",
	} {
		var stderr strings.Builder
		stop := make(chan os.Signal, 1)
		stop <- os.Interrupt
		args := []string{"--bootstrap", "localhost:1", "--listener", "http://127.0.0.1:0", "--override", setting}
		mustEqual(t, services.Run("schema-registry", args, stop, io.Discard, &stderr), exitFailed)
		mustBeOneLine(t, stderr.String(), want)
	}
}

func TestStandaloneRegistryReadsCommandConfig(t *testing.T) {
	file := filepath.Join(t.TempDir(), "client.properties")
	const login = auth.ScramModule + ` required username="a" password="b";`
	check(t, os.WriteFile(file, []byte("security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nclient.id=x\nsasl.jaas.config="+login), 0o600))
	var got string
	service := services.Registry()
	service.Start = func(h *host.Host) error {
		got = fmt.Sprint(h.Settings.Prefixed("", "kafkastore."))
		return nil
	}
	stop := make(chan os.Signal, 1)
	stop <- os.Interrupt

	args := []string{"-override", "kafkastore.sasl.mechanism=SCRAM-SHA-256", "--command-config", file, "--bootstrap-server", "k:1"}
	var stdout logText
	env := process.EnvWithOutput(&stdout, t.Output())
	mustEqual(t, native.Run(env, service.Command(env, stop, &cobra.Command{Use: "schema-registry"}), args), exitOK)
	mustEqual(t, got, "map[kafkastore.bootstrap.servers:k:1 kafkastore.sasl.jaas.config:"+login+
		" kafkastore.sasl.mechanism:SCRAM-SHA-256 kafkastore.security.protocol:SASL_SSL]")
	mustEqual(t, strings.Contains(stdout.String(), "client.id"), false) // it is dropped, and not an unknown setting
}

func TestRegistryAuditNamesFileUsersAndDeletedVersions(t *testing.T) {
	t.Parallel()
	audit := filepath.Join(t.TempDir(), "audit.json")
	n := start(t, t.TempDir(), anyRegistryPort, "console.users.file="+writeUsers(t), "audit.log.file="+audit)
	n.expectRegistry("editor:pw", "POST /subjects/s/versions", 200, "")
	n.expectRegistry("editor:pw", "DELETE /subjects/s/versions/latest", 200, "")
	n.stop()
	events := string(must(os.ReadFile(audit))(t))
	mustEqual(t, strings.Count(events, `"principal":"User:editor"`), 3) // the login and both changes
	mustEqual(t, strings.Contains(events, `"result":{"versions":"1"}`), true)
}
