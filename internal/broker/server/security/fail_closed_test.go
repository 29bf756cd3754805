package security_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/broker/server/security"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
	"github.com/brolga-io/brolga/internal/model/config"
)

func TestNodeCredentialIsValidOnlyWhereNodesUseIt(t *testing.T) {
	t.Parallel()
	settings := []string{
		"listeners=IN://127.0.0.1:0,OUT://127.0.0.1:0,NEXT://127.0.0.1:0", "inter.broker.listener.name=IN",
		"listener.security.protocol.map=IN:SASL_PLAINTEXT,OUT:SASL_PLAINTEXT,NEXT:SASL_PLAINTEXT", "sasl.node.migration.listeners=NEXT",
		"sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512", "sasl.mechanism.inter.broker.protocol=SCRAM-SHA-256",
		"connection.failed.authentication.delay.ms=0",
	}
	for _, prefix := range []string{"in.scram-sha-256", "in.scram-sha-512", "out.scram-sha-256", "next.scram-sha-256", "next.scram-sha-512"} {
		settings = append(settings, "listener.name."+prefix+".sasl.jaas.config="+auth.ScramModule+` required username="node" password="pw";`)
	}
	n := start(t, settings...)
	for _, listener := range []string{"IN", "OUT", "NEXT"} {
		for _, mechanism := range []string{auth.ScramSHA256, auth.ScramSHA512} {
			nc := must(net.Dial("tcp", n.Address(listener)))(t)
			_, err := peer.LogIn(nc, "", "test", &clientsecurity.Login{Mechanism: mechanism, User: "node", Password: "pw"})
			nc.Close()
			if want := listener != "OUT" && mechanism == auth.ScramSHA256; (err == nil) != want {
				t.Errorf("%s on %s: got %v, want success: %t", mechanism, listener, err, want)
			}
		}
	}
}

func TestSettingsThatWouldFailOpenPreventTheStart(t *testing.T) {
	t.Parallel()
	const at, classes = "listener.name.sasl_plaintext.", "org.apache.kafka.common.security.oauthbearer."
	const unsecured = at + "oauthbearer.sasl.jaas.config=" + auth.OAuthModule + ` required unsecuredLoginStringClaim_sub="x";`
	for _, c := range []struct {
		settings []string
		want     string
	}{
		{[]string{unsecured, at + "oauthbearer.sasl.server.callback.handler.class=" + classes + "OAuthBearerValidatorCallbackHandler"}, "signed"},
		{[]string{unsecured, "sasl.oauthbearer.jwt.validator.class=" + classes + "BrokerJwtValidator"}, "signed"},
		{[]string{unsecured, "sasl.oauthbearer.expected.issuer=idp"}, "signed"},
		{[]string{unsecured, "sasl.oauthbearer.jwks.endpoint.uri=https://idp"}, "is not applied"},
		{[]string{at + "oauthbearer.sasl.jaas.config=" + auth.OAuthModule + " required;"}, "unsecuredLoginStringClaim_sub"},
		{[]string{"sasl.enabled.mechanisms=PLAIN", at + "plain.sasl.jaas.config=" + auth.PlainModule + ` required user_a="${env:PW}";`},
			"placeholder"},
	} {
		if _, err := open(t, withOAuth(c.settings...)...); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v: got %v, want an error with %q", c.settings, err, c.want)
		}
	}
}

func TestListenerOverridesGlobalSecurityKeys(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	ca := authtest.NewAuthority(t)
	cert := ca.Store(filepath.Join(dir, "node.pem"), "admin")
	ca.Trust(filepath.Join(dir, "trust.pem"))
	const at = "listener.name.sasl_plaintext."
	s := must(open(t, authtest.TLSSettings(dir, "listeners=SSL://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0",
		"ssl.principal.mapping.rules=RULE:^CN=([^,]*),.*$/$1/", "listener.name.ssl.ssl.principal.mapping.rules=RULE:^CN=([^,]*),.*$/partner-$1/",
		"sasl.enabled.mechanisms=SCRAM-SHA-256", at+"connections.max.reauth.ms=7", at+"sasl.server.max.receive.size=99")...))(t)
	state := tls.ConnectionState{PeerCertificates: []*x509.Certificate{cert.Leaf}}
	if principal := must(s.Server("SSL").CertificatePrincipal(state))(t); principal.Name != "partner-admin" {
		t.Errorf("got %s, want User:partner-admin", principal)
	}
	if life, size := s.Logins("SASL_PLAINTEXT").LifeMs[auth.ScramSHA256], s.Server("SASL_PLAINTEXT").MaxLoginBytes; life != 7 || size != 99 {
		t.Errorf("got a session of %d ms and a limit of %d bytes, want 7 and 99", life, size)
	}
}

func TestServerReadsJAASFile(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "jaas.conf")
	if err := os.WriteFile(path, []byte("KafkaServer { "+auth.PlainModule+` required user_app="${pw}"; };`), 0o600); err != nil {
		t.Fatal(err)
	}
	env := config.Sources{Env: func(string) (string, bool) { return "-Dpw=secret -Djava.security.auth.login.config=" + path, true }}
	cfg := &config.Effective{Static: must(config.LoadFrom(config.Standalone(), withOAuth("sasl.enabled.mechanisms=PLAIN"), env))(t)}
	s := must(security.Open(func() *config.Effective { return cfg }, slog.New(slog.DiscardHandler)))(t)
	defer s.Close()
	must(s.Logins("SASL_PLAINTEXT").Plain.Check([]byte("\x00app\x00secret")))(t)
}

func TestDynamicConfigsCannotEscalateOrCrash(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	ca := authtest.NewAuthority(t)
	ca.Store(filepath.Join(dir, "node.pem"), "node")
	ca.Trust(filepath.Join(dir, "trust.pem"))
	if err := syscall.Mkfifo(filepath.Join(dir, "pipe"), 0o600); err != nil {
		t.Fatal(err)
	}
	n := start(t, authtest.TLSSettings(dir, "listeners=SSL://127.0.0.1:0,PLAINTEXT://127.0.0.1:0")...)
	client := must(kgo.NewClient(kgo.SeedBrokers(n.Address("PLAINTEXT")), kgo.RequestTimeoutOverhead(time.Minute)))(t)
	defer client.Close()
	admin := kadm.NewClient(client)
	const store = "ssl.truststore.location="
	valid := store + filepath.Join(dir, "trust.pem")
	for _, setting := range []string{
		store + "/dev/zero", store + filepath.Join(dir, "pipe"), store + filepath.Join(dir, "missing"), store + dir, store,
		"ssl.keystore.location=/proc/kmsg", "ssl.client.auth=none", "sasl.enabled.mechanisms=OAUTHBEARER",
		"sasl.oauthbearer.jwks.endpoint.url=http://a", "oauthbearer.sasl.oauthbearer.token.endpoint.url=http://a",
		"plain.sasl.jaas.config=" + auth.PlainModule + ` required user_admin="mine";`, valid,
	} {
		key, value, _ := strings.Cut(setting, "=")
		change := []kadm.AlterConfig{{Name: "listener.name.ssl." + key, Value: &value}}
		var want error
		if setting != valid {
			want = kerr.InvalidRequest
		}
		incremental := must(admin.AlterBrokerConfigs(t.Context(), change, 1))(t)
		legacy := must(admin.AlterBrokerConfigsState(t.Context(), change, 1))(t)
		if all := slices.Concat(incremental, legacy); len(all) != 2 || !errors.Is(all[0].Err, want) || !errors.Is(all[1].Err, want) {
			t.Errorf("%s: got %v, want %v twice", setting, all, want)
		}
	}

	// Nothing would use a valid store of a listener that has no TLS or does not exist.
	for _, listener := range []string{"plaintext", "sasl_ssl", "console", "SSL"} {
		key := "listener.name." + listener + ".ssl.truststore.location"
		change := []kadm.AlterConfig{{Name: key, Value: new(filepath.Join(dir, "trust.pem"))}}
		if got := must(admin.AlterBrokerConfigs(t.Context(), change, 1))(t)[0].Err; !errors.Is(got, kerr.InvalidRequest) {
			t.Errorf("the trust store of listener %s: got %v, want INVALID_REQUEST", listener, got)
		}
	}
}
