package daemon

import (
	"crypto/tls"
	"maps"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
	"github.com/brolga-io/brolga/internal/model/auth/oauth/oauthtest"
	"github.com/brolga-io/brolga/internal/model/config"
)

const registerPayroll = "POST /subjects/payroll-value/versions"

// startForRegistry starts a secured node, and returns the properties of a registry with only the documented permissions.
func startForRegistry(t *testing.T, more ...string) (*running, *kgo.Client, config.Properties) {
	n := start(t, t.TempDir(), append([]string{
		withAuthorizer, "super.users=User:ANONYMOUS", "listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0",
		"sasl.enabled.mechanisms=PLAIN",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config=" + auth.PlainModule + ` required user_alice="pw" user_registry="pw";`,
	}, more...)...)
	client := producePayroll(t, n)
	must(kadm.NewClient(client).CreateACLs(t.Context(), kadm.NewACLs().Topics("_schemas").Allow("User:registry").
		Operations(kadm.OpCreate, kadm.OpRead, kadm.OpWrite, kadm.OpDescribeConfigs).ResourcePatternType(kadm.ACLPatternLiteral)))(t)
	return n, client, config.Properties{
		"kafkastore.bootstrap.servers": "127.0.0.1:1,SASL_PLAINTEXT://" + n.Address("SASL_PLAINTEXT"), "kafkastore.sasl.mechanism": "PLAIN",
		"kafkastore.sasl.jaas.config": auth.PlainModule + ` required username="registry" password="pw";`, "listeners": "http://127.0.0.1:0",
	}
}

func TestStandaloneRegistryEnforcesACLsAndFailsClosed(t *testing.T) {
	t.Parallel()
	n, client, props := startForRegistry(t)
	r := startStandalone(t, props)
	r.expectRegistry("", "GET /subjects", 401, "")
	r.expectRegistry("alice:wrong", "GET /subjects", 401, "")
	r.expectRegistry("alice:pw", registerPayroll, 403, "WRITE on Topic payroll")
	setACL(t, client, "alice", "*", kmsg.ACLOperationWrite, allow)
	r.expectRegistry("alice:pw", registerPayroll, 200, `"id":1`)
	r.expectRegistry("alice:pw", "GET /subjects", 200, "payroll")
	r.expectRegistry("registry:pw", "GET /subjects", 200, "[]")
	r.expectRegistry("alice:pw", "DELETE /subjects/payroll-value", 403, "DELETE")
	r.expectRegistry("alice:pw", "GET /subjects/"+strings.Repeat("%01", 10_000)+"/versions", 403, "")
	_, reserved := n.Image().SchemaTopic("_schemas")
	mustEqual(t, reserved, true)

	// Host-based ACLs see the client's address, not the registry's.
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 9)}}
	remote := http.Client{Transport: &http.Transport{DialContext: dialer.DialContext}}
	byID := strings.Replace(r.registryURL(), "://", "://alice:pw@", 1) + "/schemas/ids/1"
	mustEqual(t, must(remote.Get(byID))(t).StatusCode, 200)
	setACL(t, client, "alice", "127.0.0.9", kmsg.ACLOperationAll, deny)
	mustEqual(t, must(remote.Get(byID))(t).StatusCode, 403)
	r.expectRegistry("alice:pw", "GET /schemas/ids/1", 200, "int")

	n.stop()
	r.expectRegistry("alice:pw", "GET /schemas/ids/1", 503, "")
	r.expectRegistry("alice:pw", "GET /subjects", 503, "")
}

func TestStandaloneRegistryWithoutALogin(t *testing.T) {
	t.Parallel()
	n, _ := startWithLogins(t)
	props := config.Properties{"kafkastore.bootstrap.servers": n.address(), "listeners": "http://127.0.0.1:0"}
	startStandalone(t, props).expectRegistry("", "GET /config", 403, "locked")
	props["allow.anonymous"] = "true"
	startStandalone(t, props).expectRegistry("", registerPayroll, 200, "")

	open := start(t, t.TempDir())
	r := startStandalone(t, config.Properties{"kafkastore.bootstrap.servers": open.address(), "listeners": "http://127.0.0.1:0"})
	r.expectRegistry("", registerPayroll, 200, "")
	open.stop()
	r.expectRegistry("", "GET /schemas/ids/1", 200, "int")
}

func TestStandaloneRegistryOnAnotherKafka(t *testing.T) {
	t.Parallel()
	for code, want := range map[int16]int{kerr.SecurityDisabled.Code: 200, kerr.ClusterAuthorizationFailed.Code: 503, 0: 503} {
		k := must(kfake.NewCluster(kfake.NumBrokers(1)))(t)
		t.Cleanup(k.Close)
		k.ControlKey(int16(kmsg.DescribeACLs), func(req kmsg.Request) (kmsg.Response, error, bool) {
			k.KeepControl()
			return &kmsg.DescribeACLsResponse{Version: req.GetVersion(), ErrorCode: code}, nil, true
		})
		props := config.Properties{"kafkastore.bootstrap.servers": k.ListenAddrs()[0], "listeners": "http://127.0.0.1:0"}
		r := startStandalone(t, props)
		r.expectRegistry("", "GET /readyz", want, "")
		r.expectRegistry("", "GET /subjects", want, "")
		props["enforce.acls"] = "false"
		startStandalone(t, props).expectRegistry("", "GET /subjects", 200, "")
	}
}

func TestStandaloneRegistryAuthorizesClientCertificates(t *testing.T) {
	t.Parallel()
	n, client, props := startForRegistry(t)
	defer n.stop()
	dir, ca := t.TempDir(), authtest.NewAuthority(t)
	ca.Store(dir+"/node.pem", "node", "localhost")
	roots := ca.Trust(dir + "/trust.pem")
	maps.Copy(props, config.Properties{
		"listeners": "https://127.0.0.1:0", "ssl.keystore.type": "PEM", "ssl.keystore.location": dir + "/node.pem",
		"ssl.truststore.type": "PEM", "ssl.truststore.location": dir + "/trust.pem", "ssl.client.authentication": "REQUESTED",
		"ssl.principal.mapping.rules": "RULE:^.*CN=([a-z]+)(,.*)?$/$1/",
	})
	r := startStandalone(t, props)
	register := func(certificate tls.Certificate) int {
		settings := &tls.Config{RootCAs: roots, ServerName: "localhost"}
		settings.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &certificate, nil }
		web := http.Client{Transport: &http.Transport{TLSClientConfig: settings, DisableKeepAlives: true}}
		resp, err := web.Post(r.registryURL()+"/subjects/payroll-value/versions", "application/json", strings.NewReader(`{"schema":"\"int\""}`))
		if err != nil {
			return 0
		}
		resp.Body.Close()
		return resp.StatusCode
	}
	file := dir + "/client.pem"
	setACL(t, client, "carol", "*", kmsg.ACLOperationWrite, allow)
	mustEqual(t, register(ca.Store(file, "carol")), 503)
	setACL(t, client, "registry", "*", kmsg.ACLOperationAlter, allow) // implies DESCRIBE on the cluster
	mustEqual(t, register(ca.Store(file, "carol")), 200)
	mustEqual(t, register(ca.Store(file, "dave")), 403)
	mustEqual(t, register(ca.Store(file, "4711")), 403)
	mustEqual(t, register(tls.Certificate{}), 401)
	mustEqual(t, register(authtest.NewAuthority(t).Store(file, "carol")), 0)
}

func TestBothRegistriesAcceptBearerTokens(t *testing.T) {
	t.Parallel()
	idp := oauthtest.Start(t, time.Hour)
	claims := idp.Claims("app")
	claims["aud"], claims["iss"] = "kafka", "idp"
	n, client, props := startForRegistry(t, anyRegistryPort, "sasl.enabled.mechanisms=PLAIN,OAUTHBEARER",
		"sasl.oauthbearer.groups.claim.name=groups",
		"sasl.oauthbearer.jwks.endpoint.url="+idp.KeysURL(), "sasl.oauthbearer.expected.audience=kafka", "sasl.oauthbearer.expected.issuer=idp")
	defer n.stop()
	setACL(t, client, "app", "*", kmsg.ACLOperationWrite, allow)
	admin := must(kgo.NewClient(append(adminapi.ClientOptions(), kgo.SeedBrokers(n.address()))...))(t)
	defer admin.Close()
	must(kadm.NewClient(admin).CreateACLs(t.Context(), kadm.NewACLs().Topics("payroll").Deny("Role:barred").
		Operations(kadm.OpAll).ResourcePatternType(kadm.ACLPatternLiteral)))(t)
	changeRole := func(change adminapi.RoleChange) {
		change.Role = "barred"
		must(adminapi.Call[struct{}](t.Context(), admin.SeedBrokers()[0], adminapi.RoleChangeOperation, change))(t)
	}
	token := func(claim string, value any) string {
		changed := maps.Clone(claims)
		changed[claim] = value
		return must(idp.Sign(changed))(t)
	}
	for _, r := range []*running{n, startStandalone(t, props)} {
		r.expectRegistry(token("sub", "app"), registerPayroll, 200, `"id":1`)
		r.expectRegistry(token("sub", "other"), "GET /schemas/ids/1", 403, "User:other")
		intern := token("groups", []string{"interns"})
		changeRole(adminapi.RoleChange{Add: []string{"Group:interns"}})
		r.expectRegistry(intern, "GET /schemas/ids/1", 403, "")
		changeRole(adminapi.RoleChange{Remove: []string{"Group:interns"}})
		r.expectRegistry(intern, "GET /schemas/ids/1", 200, "")
		r.expectRegistry(token("sub", "ANONYMOUS"), "GET /schemas/ids/1", 401, "") // the node's name
		r.expectRegistry(token("aud", "mail"), "GET /schemas/ids/1", 401, "")
		r.expectRegistry(token("exp", 1000), "GET /schemas/ids/1", 401, "")
		r.expectRegistry("not a token", "GET /schemas/ids/1", 401, "")
	}
}
