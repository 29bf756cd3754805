//go:build integration

package compat

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
	"github.com/brolga-io/brolga/internal/model/auth/oauth"
	"github.com/brolga-io/brolga/internal/model/auth/oauth/oauthtest"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// Possible outcomes for a client. Only User:admin and User:ANONYMOUS are super users.
const (
	clientRejected = "rejected"
	clientDenied   = "authenticated, not a super user"
	clientAllowed  = "super user"
	shortSession   = ", session of 10 minutes"
	longSession    = ", session of 30 minutes"
)

// securityProbe describes a client. tls and login are nil if the listener does not use TLS or SASL.
type securityProbe struct {
	name  string
	tls   *tls.Config
	login *clientsecurity.Login
	want  string
}

// securityCase describes a listener. Its settings are applied with the listener's prefix.
type securityCase struct {
	name, protocol string
	settings       []string
	probes         []securityProbe
}

// outcome connects, authenticates and sends DescribeAcls, which only a super user may do.
func (p securityProbe) outcome(t *testing.T, address string) string {
	nc, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	nc.SetDeadline(time.Now().Add(time.Minute))
	if p.tls != nil {
		nc = tls.Client(nc, p.tls)
	}
	var life time.Duration
	if p.login != nil {
		if life, err = peer.LogIn(nc, "", "probe", p.login); err != nil {
			return clientRejected
		}
	}
	session := map[time.Duration]string{10 * time.Minute: shortSession, 30 * time.Minute: longSession}[life.Round(time.Minute)]
	req := &kmsg.DescribeACLsRequest{Version: 1, ResourceType: 1, ResourcePatternType: 1, Operation: 1, PermissionType: 1}
	nc.Write(kmsg.NewRequestFormatter().AppendRequest(nil, req, 1))
	var head [14]byte // size, correlation ID, throttle time, error code
	if _, err := io.ReadFull(nc, head[:]); err != nil {
		return clientRejected
	}
	if binary.BigEndian.Uint16(head[12:]) != 0 {
		return clientDenied + session
	}
	return clientAllowed + session
}

func tlsCases(t *testing.T, dir string) (global []string, cases []securityCase) {
	ca, other := authtest.NewAuthority(t), authtest.NewAuthority(t)
	file := func(name string) string { return filepath.Join(dir, name) }
	ca.Store(file("node.pem"), "node", "localhost")
	other.Store(file("other-node.pem"), "node", "localhost")
	roots, otherRoots := ca.Trust(file("ca.pem")), other.Trust(file("other.pem"))
	admin, foreign := ca.Store(file("a.pem"), "admin"), other.Store(file("b.pem"), "admin")
	client := func(cert *tls.Certificate, version uint16, suites ...uint16) *tls.Config {
		return &tls.Config{
			RootCAs: roots, ServerName: "localhost", MinVersion: version, MaxVersion: version, CipherSuites: suites,
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return cert, nil },
		}
	}
	const v11, v12, v13 = tls.VersionTLS11, tls.VersionTLS12, tls.VersionTLS13
	const aes128, aes256 = tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
	none, trustsOther := &tls.Certificate{}, client(&admin, v12)
	trustsOther.RootCAs = otherRoots
	password := &clientsecurity.Login{Mechanism: auth.ScramSHA256, User: "admin", Password: "pw"}
	const scram = "scram-sha-256.sasl.jaas.config=" + auth.ScramModule + " required;"
	return []string{
			"ssl.keystore.type=PEM", "ssl.keystore.location=" + file("node.pem"), "ssl.truststore.type=PEM",
			"ssl.truststore.location=" + file("ca.pem"), "ssl.client.auth=required", "ssl.enabled.protocols=TLSv1.2,TLSv1.1",
			"ssl.principal.mapping.rules=RULE:^CN=([^,]*),.*$/$1/",
			"ssl.cipher.suites=TLS_AES_256_GCM_SHA384,TLS_DHE_RSA_WITH_AES_256_GCM_SHA384," + tls.CipherSuiteName(aes256),
		}, []securityCase{
			{"global TLS", "SSL", nil, []securityProbe{
				{"valid", client(&admin, v12), nil, clientAllowed}, {"no certificate", client(none, v12), nil, clientRejected},
				{"other authority", client(&foreign, v12), nil, clientRejected}, {"TLS 1.1", client(&admin, v11), nil, clientRejected},
				{"TLS 1.3", client(&admin, v13), nil, clientRejected}, {"other suite", client(&admin, v12, aes128), nil, clientRejected},
			}},
			{"listener client auth", "SSL", []string{"ssl.client.auth=requested"}, []securityProbe{
				{"no certificate", client(none, v12), nil, clientAllowed}, {"other authority", client(&foreign, v12), nil, clientRejected},
			}},
			{"listener rules", "SSL", []string{"ssl.principal.mapping.rules=RULE:^CN=([^,]*),.*$/partner-$1/"},
				[]securityProbe{{"admin", client(&admin, v12), nil, clientDenied}}},
			{"listener rules without a match", "SSL", []string{"ssl.principal.mapping.rules=RULE:^OU=(.*)$/$1/"},
				[]securityProbe{{"admin", client(&admin, v12), nil, clientRejected}}},
			{"listener protocols", "SSL", []string{"ssl.enabled.protocols=TLSv1.3"},
				[]securityProbe{{"TLS 1.2", client(&admin, v12), nil, clientRejected}, {"TLS 1.3", client(&admin, v13), nil, clientAllowed}}},
			{"listener suites", "SSL", []string{"ssl.cipher.suites=" + tls.CipherSuiteName(aes128)}, []securityProbe{
				{"named", client(&admin, v12, aes128), nil, clientAllowed}, {"global", client(&admin, v12, aes256), nil, clientRejected},
			}},
			{"listener truststore", "SSL", []string{"ssl.truststore.location=" + file("other.pem")},
				[]securityProbe{{"named", client(&foreign, v12), nil, clientAllowed}, {"global", client(&admin, v12), nil, clientRejected}}},
			{"listener keystore", "SSL", []string{"ssl.keystore.location=" + file("other-node.pem")},
				[]securityProbe{{"named", trustsOther, nil, clientAllowed}, {"global", client(&admin, v12), nil, clientRejected}}},
			{"global client auth with SASL", "SASL_SSL", []string{scram},
				[]securityProbe{{"no certificate", client(none, v12), password, clientAllowed + longSession}}},
			{"listener client auth with SASL", "SASL_SSL", []string{scram, "ssl.client.auth=required"}, []securityProbe{
				{"no certificate", client(none, v12), password, clientRejected}, {"valid", client(&admin, v12), password, clientAllowed + longSession},
			}},
		}
}

// inlineStoreCases has PEM stores in the configuration itself. Kafka does not allow them together with a global store file.
func inlineStoreCases(t *testing.T, dir string) (global []string, cases []securityCase) {
	type authority struct {
		admin           tls.Certificate
		roots           *x509.CertPool
		keystore, trust []string
	}
	create := func() (a authority) {
		ca, path := authtest.NewAuthority(t), filepath.Join(dir, "store.pem")
		read := func() string {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			return strings.ReplaceAll(string(text), "\n", " ")
		}
		a.admin = ca.Store(path, "admin")
		ca.Store(path, "node", "localhost")
		key, chain, _ := strings.Cut(read(), "-----BEGIN CERTIFICATE")
		a.keystore = []string{"ssl.keystore.key=" + key, "ssl.keystore.certificate.chain=-----BEGIN CERTIFICATE" + chain}
		a.roots = ca.Trust(path)
		a.trust = []string{"ssl.truststore.certificates=" + read()}
		return a
	}
	ca, other := create(), create()
	probe := func(name string, trusts, as authority, want string) securityProbe {
		return securityProbe{name, &tls.Config{
			RootCAs: trusts.roots, ServerName: "localhost",
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &as.admin, nil },
		}, nil, want}
	}
	global = slices.Concat(ca.keystore, ca.trust, []string{
		"ssl.keystore.type=PEM", "ssl.truststore.type=PEM", "ssl.client.auth=required", "ssl.protocol=TLSv1.2",
		"ssl.principal.mapping.rules=RULE:^CN=([^,]*),.*$/$1/",
	})
	return global, []securityCase{
		{"global", "SSL", nil, []securityProbe{probe("valid", ca, ca, clientAllowed), probe("other authority", ca, other, clientRejected)}},
		{"listener trust", "SSL", append(other.trust, "ssl.protocol=TLSv1.3"),
			[]securityProbe{probe("named", ca, other, clientAllowed), probe("global", ca, ca, clientRejected)}},
		{"listener key", "SSL", other.keystore,
			[]securityProbe{probe("named", other, ca, clientAllowed), probe("global", ca, ca, clientRejected)}},
	}
}

// uncomparedKeys are the prefixes of security keys that cannot make a listener accept a client that Kafka rejects, by reason.
var uncomparedKeys = map[string][]string{
	"outgoing connections only": {
		"sasl.client.", "sasl.login.", "sasl.mechanism.", "sasl.oauthbearer.assertion.", "sasl.oauthbearer.client.",
		"sasl.oauthbearer.jwt.retriever.", "sasl.oauthbearer.scope=", "sasl.oauthbearer.token.", "ssl.endpoint.identification.",
	},
	"custom classes and Kerberos prevent start-up": {"principal.builder.", "sasl.kerberos.", "ssl.engine.factory."},
	"a wrong value prevents start-up":              {"ssl.key.password=", "ssl.keystore.password=", "ssl.truststore.password="},
	"reloading":                                    {"sasl.oauthbearer.jwks.endpoint.re", "ssl.allow."},
	"selects a Java implementation":                {"ssl.keymanager.", "ssl.provider=", "ssl.secure.random.", "ssl.trustmanager."},
	"not a Kafka key":                              {"sasl.node.", "sasl.oauthbearer.groups.", "sasl.oauthbearer.reserved."},
}

// checkAllKeysCompared fails for each security key that is neither among the settings nor in uncomparedKeys.
func checkAllKeysCompared(t *testing.T, settings []string) {
	exempt := slices.Concat(slices.Collect(maps.Values(uncomparedKeys))...)
	for _, def := range config.BrokerDefs() {
		key := def.Name + "="
		if config.IsSecurityKey(def.Name) && !slices.ContainsFunc(settings, func(s string) bool { return strings.Contains(s, key) }) &&
			!slices.ContainsFunc(exempt, func(prefix string) bool { return strings.HasPrefix(key, prefix) }) {
			t.Errorf("%s is not compared with Kafka", def.Name)
		}
	}
}

func passwordCases() (global []string, cases []securityCase) {
	const scram = "scram-sha-256.sasl.jaas.config=" + auth.ScramModule + ` required username="hidden" password="pw";`
	const plain = "plain.sasl.jaas.config=" + auth.PlainModule + ` required username="hidden" password="pw" user_admin="pw";`
	as := func(mechanism, user, password, want string) securityProbe {
		login := &clientsecurity.Login{Mechanism: mechanism, User: user, Password: password}
		return securityProbe{mechanism + " " + user + " " + password, nil, login, want}
	}
	const sasl, sha256 = "SASL_PLAINTEXT", auth.ScramSHA256
	return []string{
			"sasl.enabled.mechanisms=SCRAM-SHA-256", "connections.max.reauth.ms=1800000", "connection.failed.authentication.delay.ms=0",
			"sasl.jaas.config=" + auth.PlainModule + ` required user_global="pw";`,
		}, []securityCase{
			{"global SASL", sasl, []string{scram, plain}, []securityProbe{
				as(sha256, "admin", "pw", clientAllowed+longSession), as(sha256, "admin", "wrong", clientRejected),
				as(sha256, "hidden", "pw", clientRejected), as(auth.Plain, "admin", "pw", clientRejected), {"none", nil, nil, clientRejected},
			}},
			{"listener mechanisms", sasl, []string{scram, plain, "sasl.enabled.mechanisms=PLAIN"}, []securityProbe{
				as(auth.Plain, "admin", "pw", clientAllowed+longSession), as(auth.Plain, "hidden", "pw", clientRejected),
				as(auth.Plain, "global", "pw", clientRejected), as(sha256, "admin", "pw", clientRejected),
			}},
			{"listener session", sasl, []string{scram, "connections.max.reauth.ms=600000"},
				[]securityProbe{as(sha256, "admin", "pw", clientAllowed+shortSession)}},
			{"mechanism session", sasl,
				[]string{scram, plain, "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256", "plain.connections.max.reauth.ms=600000"},
				[]securityProbe{as(auth.Plain, "admin", "pw", clientAllowed+shortSession), as(sha256, "admin", "pw", clientAllowed+longSession)}},
			{"listener receive size", sasl, []string{scram, "sasl.server.max.receive.size=60"},
				[]securityProbe{as(sha256, "admin", "pw", clientRejected)}},
		}
}

func tokenCases(t *testing.T, p, other *oauthtest.Provider) (global []string, cases []securityCase) {
	bearer := func(name, token string, err error, want string) securityProbe {
		if err != nil {
			t.Fatal(err)
		}
		login := &clientsecurity.Login{Mechanism: auth.OAuthBearer, Token: func(context.Context) (string, error) { return token, nil }}
		return securityProbe{name, nil, login, want}
	}
	signed := func(by *oauthtest.Provider, claim string, value any, want string) securityProbe {
		claims := p.Claims("admin")
		claims[claim] = value
		token, err := by.Sign(claims)
		return bearer(fmt.Sprintf("%s=%v, global key %t", claim, value, by == p), token, err, want)
	}
	with := func(more ...string) []string {
		return append(more, "sasl.enabled.mechanisms=OAUTHBEARER",
			"oauthbearer.sasl.jaas.config="+auth.OAuthModule+` required unsecuredLoginStringClaim_sub="unused";`,
			"oauthbearer.sasl.server.callback.handler.class=org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler")
	}
	const sasl, key, allowed = "SASL_PLAINTEXT", "sasl.oauthbearer.", clientAllowed + longSession
	unsigned, err := oauth.UnsecuredToken(map[string]string{"unsecuredLoginStringClaim_sub": "admin"}, time.Now())
	early := time.Now().Add(10 * time.Minute).Unix()
	cases = []securityCase{{"global OAuth", sasl, with(), []securityProbe{
		signed(p, "sub", "admin", allowed), signed(p, "aud", "x", clientRejected), signed(p, "iss", "x", clientRejected),
		signed(other, "sub", "admin", clientRejected), signed(p, "nbf", early, allowed), signed(p, "exp", 1, clientRejected),
		bearer("unsigned", unsigned, err, clientRejected),
	}}}
	for form, prefix := range map[string]string{"listener ": key, "mechanism ": "oauthbearer." + key} {
		for setting, probes := range map[string][]securityProbe{
			"expected.audience=x":    {signed(p, "aud", "x", allowed), signed(p, "sub", "admin", clientRejected)},
			"expected.issuer=x":      {signed(p, "iss", "x", allowed), signed(p, "sub", "admin", clientRejected)},
			"sub.claim.name=user":    {signed(p, "user", "bob", clientDenied+longSession), signed(p, "sub", "admin", clientRejected)},
			"scope.claim.name=roles": {signed(p, "scope", []string{"a", "a"}, allowed), signed(p, "roles", []string{"a", "a"}, clientRejected)},
			"jwt.validator.class=org.apache.kafka.common.security.oauthbearer.BrokerJwtValidator": {
				signed(p, "sub", "admin", allowed), bearer("unsigned", unsigned, err, clientRejected),
			},
			"allow.unverified.audience=true":       {signed(p, "sub", "admin", allowed), signed(p, "aud", "x", clientRejected)},
			"allow.unverified.issuer=true":         {signed(p, "sub", "admin", allowed), signed(p, "iss", "x", clientRejected)},
			"clock.skew.seconds=1":                 {signed(p, "sub", "admin", allowed), signed(p, "nbf", early, clientRejected)},
			"jwks.endpoint.url=" + other.KeysURL(): {signed(other, "sub", "admin", allowed), signed(p, "sub", "admin", clientRejected)},
		} {
			name, _, _ := strings.Cut(setting, "=")
			cases = append(cases, securityCase{form + name, sasl, with(prefix + setting), probes})
		}
	}
	return []string{
		key + "jwks.endpoint.url=" + p.KeysURL(), key + "expected.issuer=" + p.URL, key + "expected.audience=" + oauthtest.Audience,
		key + "clock.skew.seconds=1200",
	}, cases
}

// TestSecurityKeysInEveryForm sets each key that controls client authentication globally, then overrides it on a
// separate listener using the listener prefix and, where Kafka supports it, the mechanism prefix. The expected outcomes
// are Kafka's, which COMPAT_TARGET=kafka verifies.
func TestSecurityKeysInEveryForm(t *testing.T) {
	p, other := oauthtest.Start(t, time.Hour), oauthtest.Start(t, time.Hour)
	if harness.Kafka() {
		t.Setenv("JAVA_TOOL_OPTIONS", "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls="+p.KeysURL()+","+other.KeysURL())
	} else {
		t.Parallel()
	}
	settings, cases := tlsCases(t, t.TempDir())
	add := func(global []string, more []securityCase) {
		settings, cases = append(settings, global...), append(cases, more...)
	}
	add(passwordCases())
	add(tokenCases(t, p, other))
	used := runSecurityCases(t, settings, cases)
	settings, cases = inlineStoreCases(t, t.TempDir())
	checkAllKeysCompared(t, append(used, runSecurityCases(t, settings, cases)...))
}

// runSecurityCases starts a broker with a listener for each case, runs the probes, and returns the broker's settings.
func runSecurityCases(t *testing.T, settings []string, cases []securityCase) []string {
	listeners, protocols := fmt.Sprintf("PLAINTEXT://127.0.0.1:%d", harness.FreePort(t)), "PLAINTEXT:PLAINTEXT"
	var addresses []string
	for i, c := range cases {
		addresses = append(addresses, fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t)))
		listeners += fmt.Sprintf(",L%d://%s", i, addresses[i])
		protocols += fmt.Sprintf(",L%d:%s", i, c.protocol)
		for _, setting := range c.settings {
			settings = append(settings, fmt.Sprintf("listener.name.l%d.%s", i, setting))
		}
	}
	settings = append(settings, "listeners="+listeners, "listener.security.protocol.map="+protocols, "num.network.threads=1",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:admin;User:ANONYMOUS",
		"allow.everyone.if.no.acl.found=false")
	b := harness.Start(t, settings...)
	defer b.Kill()
	user := []kadm.UpsertSCRAM{{User: "admin", Mechanism: kadm.ScramSha256, Iterations: 4096, Password: "pw"}}
	if _, err := harness.Admin(t, b.Address).AlterUserSCRAMs(t.Context(), nil, user); err != nil {
		t.Fatal(err)
	}
	harness.CreateTopic(t, b.Address, "after-the-user", 1) // waits until the broker has the metadata
	for i, c := range cases {
		for _, probe := range c.probes {
			if got := probe.outcome(t, addresses[i]); got != probe.want {
				t.Errorf("%s, client %s: got %q, want %q", c.name, probe.name, got, probe.want)
			}
		}
	}
	return settings
}
