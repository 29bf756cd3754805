package daemon

import (
	"bufio"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/services"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
	"github.com/brolga-io/brolga/internal/model/config"
)

const (
	anyProxyPort    = services.ProxyKey + "=http://127.0.0.1:0"
	proxyOriginsKey = "http.proxy.allowed.origins"
)

// proxyClient sends requests to an HTTP proxy.
type proxyClient struct {
	t   *testing.T
	url string
}

// send sends a request such as "GET /topics" with user:password, a token or neither. Each header is "Name: value".
func (p proxyClient) send(login, request, body string, headers ...string) *http.Response {
	method, path, _ := strings.Cut(request, " ")
	req := must(http.NewRequestWithContext(p.t.Context(), method, p.url+path, strings.NewReader(body)))(p.t)
	if user, password, ok := strings.Cut(login, ":"); ok {
		req.SetBasicAuth(user, password)
	} else if login != "" {
		req.Header.Set("Authorization", "Bearer "+login)
	}
	req.Header.Set("Content-Type", "application/json")
	for _, header := range headers {
		name, value, _ := strings.Cut(header, ": ")
		req.Header.Set(name, value)
	}
	return must((&http.Client{Timeout: waittest.Timeout}).Do(req))(p.t)
}

func (p proxyClient) expect(login, request, body string, status int, part string, headers ...string) {
	p.t.Helper()
	resp := p.send(login, request, body, headers...)
	defer resp.Body.Close()
	if text := string(must(io.ReadAll(resp.Body))(p.t)); resp.StatusCode != status || !strings.Contains(text, part) {
		p.t.Errorf("%s as %q: got %d %s, want %d with %s", request, login, resp.StatusCode, text, status, part)
	}
}

func startStandaloneProxy(t *testing.T, props config.Properties) proxyClient {
	t.Helper()
	props["listeners"] = "http://127.0.0.1:0"
	return proxyClient{t, must(tryStandalone(t, services.Proxy(), props, io.Discard))(t).URLs[0]}
}

func TestProxyListener(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), anyProxyPort, "metrics.listener=http://127.0.0.1:0")
	defer n.stop()
	p := proxyClient{t, n.proxyURL()}
	p.expect("", "POST /topics/t/records", "hello", 200, `"offset":0`)
	p.expect("", "GET /topics/t/records?follow=false", "", 200, `"value":"hello"`)
	p.expect("", "POST /consumers/g", `{"format":"avro"}`, 422, "no schema registry")
	mustContain(t, fetchText(t, n.MetricsURL()), "brolga_http_proxy_produced_records_total 1\n")

	_, err := tryStart(t, t.TempDir(), services.ProxyKey+"=localhost:8082")
	mustContain(t, fmt.Sprint(err), services.ProxyKey)
	busy := start(t, t.TempDir(), services.ProxyKey+"="+n.proxyURL())
	defer busy.stop()
	mustEqual(t, busy.proxyURL(), "")
}

func TestProxyIsOnByDefaultOnlyWithoutAConfigurationFile(t *testing.T) {
	mustEqual(t, must(Load(nil))(t).String(services.ProxyKey), "http://localhost:8082")
	def, _ := config.Broker(services.ProxyKey)
	mustEqual(t, def.Default, "none")
}

func TestProxyAllowsConfiguredOrigins(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), anyProxyPort, proxyOriginsKey+"=HTTPS://App.example.com:443/")
	defer n.stop()
	p := proxyClient{t, n.proxyURL()}
	p.expect("", "GET /", "", 200, "", "Origin: https://app.example.com")
	p.expect("", "GET /", "", 403, proxyOriginsKey, "Origin: http://app.example.com")
	for _, settings := range [][]string{
		{proxyOriginsKey + "=app.example.com"}, {proxyOriginsKey + "=*", "console.users.file=" + writeUsers(t)},
	} {
		_, err := tryStart(t, t.TempDir(), append(settings, anyProxyPort)...)
		mustContain(t, fmt.Sprint(err), proxyOriginsKey)
	}
}

func TestProxyOverHTTPS(t *testing.T) {
	t.Parallel()
	dir, a := t.TempDir(), authtest.NewAuthority(t)
	a.Store(filepath.Join(dir, "node.pem"), "node", "localhost")
	n := start(t, t.TempDir(), services.ProxyKey+"=https://127.0.0.1:0", "listener.name.httpproxy.ssl.keystore.type=PEM",
		"listener.name.httpproxy.ssl.keystore.location="+filepath.Join(dir, "node.pem"))
	defer n.stop()
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{
		RootCAs: a.Trust(filepath.Join(dir, "trust.pem")), ServerName: "localhost",
	}}}
	resp := must(client.Post(n.proxyURL()+"/consumers/g", "", nil))(t)
	defer resp.Body.Close()
	mustContain(t, string(must(io.ReadAll(resp.Body))(t)), `"base_uri":"`+n.proxyURL())
}

func unsignedToken(user string, lifetime time.Duration) string {
	claims := fmt.Sprintf(`{"sub":%q,"iat":%d,"exp":%d}`, user, time.Now().Unix()-1, time.Now().Add(lifetime).Unix())
	return base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"none"}`)) + "." + base64.RawURLEncoding.EncodeToString([]byte(claims)) + "."
}

func TestProxyActsAsEachCaller(t *testing.T) {
	t.Parallel()
	for _, standalone := range []bool{false, true} {
		t.Run(fmt.Sprint("standalone=", standalone), func(t *testing.T) {
			t.Parallel()
			n := start(t, t.TempDir(), anyProxyPort, anyRegistryPort, withAuthorizer, "super.users=User:ANONYMOUS",
				"listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0", "sasl.enabled.mechanisms=PLAIN,OAUTHBEARER",
				"listener.name.sasl_plaintext.plain.sasl.jaas.config="+auth.PlainModule+` required user_alice="pw" user_bob="pw";`,
				"listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config="+
					"org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub=\"node\";")
			t.Cleanup(n.stop)
			admin := producePayroll(t, n)
			p := proxyClient{t, n.proxyURL()}
			if standalone {
				p = startStandaloneProxy(t, config.Properties{
					"bootstrap.servers": n.Address("SASL_PLAINTEXT"), "client.security.protocol": "SASL_PLAINTEXT",
					"schema.registry.url": n.registryURL(),
				})
				startStandaloneProxy(t, config.Properties{"bootstrap.servers": n.address()}).expect("", "GET /topics", "", 403, "locked")
			}
			const read, write = "GET /topics/payroll/records?follow=false", "POST /topics/payroll"
			const avro = "Content-Type: application/vnd.kafka.avro.v2+json"
			const record = `{"value_schema":"\"string\"","records":[{"value":"secret"}]}`
			p.expect("", read, "", 401, "40101")
			p.expect("alice:wrong", read, "", 401, "40101")
			p.expect("not-a-token", read, "", 401, "40101")
			p.expect("alice:pw", write, record, 403, "schema registry denied", avro)
			setACL(t, admin, "alice", "*", kmsg.ACLOperationAll, allow)
			p.expect("alice:pw", write, record, 200, `"value_schema_id":1`, avro)
			p.expect("alice:pw", read, "", 200, "secret")
			p.expect(unsignedToken("alice", time.Hour), read, "", 200, "secret")

			// Nothing that alice has loaded is available to bob.
			p.expect("bob:pw", "GET /topics", "", 200, "[]")
			p.expect("bob:pw", read, "", 403, "40301")
			p.expect("bob:pw", write, record, 403, "schema registry denied", avro)
			setACL(t, admin, "bob", "*", kmsg.ACLOperationDescribe, allow)
			p.expect("bob:pw", read, "", 403, "40301")
			p.expect("bob:pw", write+"/records?raw", "v", 403, "40301")

			p.expect("alice:pw", "POST /consumers/g", `{"name":"c"}`, 200, "")
			p.expect(unsignedToken("bob", time.Hour), "GET /consumers/g/instances/c/records", "", 404, "40403")
			p.expect(unsignedToken("alice", time.Hour), "POST /consumers/g/instances/c/assignments",
				`{"partitions":[{"topic":"payroll"}]}`, 204, "")
			p.expect("alice:pw", "GET /consumers/g/instances/c/records", "", 403, "GROUP_AUTHORIZATION_FAILED")

			stream := p.send("alice:pw", "GET /topics/payroll/records?offset=latest", "")
			defer stream.Body.Close()
			setACL(t, admin, "alice", "127.0.0.1", kmsg.ACLOperationRead, deny)
			p.expect("alice:pw", write+"/records", `"later"`, 200, "")
			rest := string(must(io.ReadAll(bufio.NewReader(stream.Body)))(t))
			mustContain(t, rest, "40301")
			mustEqual(t, strings.Contains(rest, "later"), false)
		})
	}
}

func TestProxyHasNoSharedIdentityOnASecuredNode(t *testing.T) {
	t.Parallel()
	for _, setting := range []string{"console.allow.anonymous=true", "console.users.file=" + writeUsers(t)} {
		n := start(t, t.TempDir(), anyProxyPort, withAuthorizer, "super.users=User:ANONYMOUS", setting)
		proxyClient{t, n.proxyURL()}.expect("editor:pw", "GET /topics", "", 403, "locked")
		n.stop()
	}
	lenient := start(t, t.TempDir(), withAuthorizer, "super.users=User:ANONYMOUS", "allow.everyone.if.no.acl.found=true")
	t.Cleanup(lenient.stop)
	startStandaloneProxy(t, config.Properties{"bootstrap.servers": lenient.address()}).expect("", "GET /topics", "", 403, "locked")
	n := start(t, t.TempDir(), anyProxyPort, "console.users.file="+writeUsers(t))
	defer n.stop()
	p := proxyClient{t, n.proxyURL()}
	p.expect("", "GET /topics", "", 401, "")
	p.expect("viewer:pw", "POST /topics/t/records", "v", 403, "read-only")
	p.expect("editor:pw", "POST /topics/t/records", "v", 200, "")
}

func TestStandaloneProxy(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	t.Cleanup(n.stop)
	p := startStandaloneProxy(t, config.Properties{
		"bootstrap.servers": "PLAINTEXT://" + n.address(), "advertised.listeners": "https://proxy.example.com/kafka/",
		"host.name":                   "rest-proxy",
		"access.control.allow.origin": "*", "access.control.allow.methods": "GET,POST", "zookeeper.connect": "zookeeper:2181",
		"consumer.auto.offset.reset": "earliest", "consumer.request.max.bytes": "1", "consumer.isolation.level": "read_committed",
	})
	p.expect("", "POST /topics/t", `{"records":[{"value":1},{"value":2}]}`, 200, "", "Content-Type: application/vnd.kafka.json.v2+json")
	p.expect("", "POST /consumers/g", `{"name":"c","format":"json"}`, 200, "https://proxy.example.com/kafka/consumers/g/instances/c")
	p.expect("", "POST /consumers/g/instances/c/assignments", `{"partitions":[{"topic":"t","partition":0}]}`, 204, "")
	p.expect("", "GET /consumers/g/instances/c/records", "", 200, `"offset":0}]`, "Origin: https://any.example.com")
}

func TestAnUnusedProxyDoesNotConnect(t *testing.T) {
	t.Parallel()
	broker := must(net.Listen("tcp", "127.0.0.1:0"))(t).(*net.TCPListener)
	defer broker.Close()
	startStandaloneProxy(t, config.Properties{"bootstrap.servers": broker.Addr().String()}).expect("", "GET /readyz", "", 200, "")
	must(0, broker.SetDeadline(time.Now().Add(100*time.Millisecond)))(t)
	_, err := broker.Accept()
	mustEqual(t, err != nil, true)
}

func TestStandaloneProxyRejectsSettingsThatItCannotHonor(t *testing.T) {
	const shared = "no credentials of its own"
	for setting, want := range map[string]string{
		"client.sasl.jaas.config=x": shared, "producer.sasl.jaas.config=x": shared, "sasl.jaas.config=x": shared,
		"client.ssl.keystore.location=x": shared, "schema.registry.basic.auth.user.info=a:b": shared,
		"client.sasl.oauthbearer.token.endpoint.url=x": shared, "schema.registry.url=http://a:b@registry:8081": "without credentials",
		"client.sasl.mechanism=GSSAPI": "client.sasl.mechanism", "access.control.allow.origin=*": "list the origins",
		"authentication.method=BASIC": "authentication.method", "api.endpoints.blocklist=api.v2.*": "api.endpoints.blocklist",
		"consumer.enable.auto.commit=false": "consumer.enable.auto.commit", "api.v2.enable=false": "api.v2.enable",
		"consumer.request.timeout.ms=soon": "consumer.request.timeout.ms: Not a number",
		"consumer.request.timeout.ms=0":    "at least 1", "bootstrap.servers=": "KAFKA_REST_BOOTSTRAP_SERVERS",
	} {
		props := config.Properties{
			"bootstrap.servers": "localhost:1", "client.security.protocol": "SASL_PLAINTEXT", "listeners": "http://127.0.0.1:0",
		}
		key, value, _ := strings.Cut(setting, "=")
		maps.Copy(props, config.Properties{key: value})
		if _, err := tryStandalone(t, services.Proxy(), props, io.Discard); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", setting, err, want)
		}
	}
	var log logText
	props := config.Properties{"bootstrap.servers": "localhost:1", "listeners": "http://127.0.0.1:0", "producer.acks": "1"}
	must(tryStandalone(t, services.Proxy(), props, &log))(t)
	mustContain(t, log.String(), "no effect: producer.acks")
}
