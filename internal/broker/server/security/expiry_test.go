package security_test

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/broker/server/security"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
	"github.com/brolga-io/brolga/internal/model/config"
)

// openBroker loads the settings of a broker that connects to the listener CONTROLLER but does not serve it.
func openBroker(t *testing.T, settings ...string) (*security.Listeners, error) {
	cfg := must(config.Load(config.Properties{
		"process.roles": "broker", "node.id": "1", "controller.quorum.bootstrap.servers": "localhost:9093",
		"controller.listener.names": "CONTROLLER", "listeners": "PLAINTEXT://:9092",
	}, settings))(t)
	s, err := security.Open(func() *config.Effective { return &config.Effective{Static: cfg} }, slog.New(slog.DiscardHandler))
	if err == nil {
		t.Cleanup(s.Close)
	}
	return s, err
}

func TestExpiryCoversClientCertificateAndOnlyItsAuthority(t *testing.T) {
	dir := t.TempDir()
	own := authtest.NewAuthorityUntil(t, time.Now().Add(48*time.Hour))
	var bundle []byte
	for _, ca := range []*authtest.Authority{authtest.NewAuthorityUntil(t, time.Now().Add(time.Hour)), own, authtest.NewAuthority(t)} {
		ca.Trust(filepath.Join(dir, "one.pem"))
		bundle = append(bundle, must(os.ReadFile(filepath.Join(dir, "one.pem")))(t)...)
	}
	leaf := own.Store(filepath.Join(dir, "node.pem"), "node").Leaf
	s := must(openBroker(t, "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SSL", "ssl.keystore.type=PEM",
		"ssl.keystore.location="+filepath.Join(dir, "node.pem"), "ssl.truststore.type=PEM", "ssl.truststore.certificates="+string(bundle)))(t)
	switch got := s.Certificates(); {
	case len(got) != 2:
		t.Errorf("got the certificates %v, want 2", got)
	case !got[0].NotAfter.Equal(leaf.NotAfter):
		t.Errorf("the node's certificate expires at %v, want %v", got[0].NotAfter, leaf.NotAfter)
	case !got[1].NotAfter.Equal(own.Cert.NotAfter):
		t.Errorf("the authority's certificate expires at %v, want %v", got[1].NotAfter, own.Cert.NotAfter)
	}
	if got := s.CertificateExpiry()["CONTROLLER"]; got != own.Cert.NotAfter.Unix() {
		t.Errorf("the metric is %d, want %d", got, own.Cert.NotAfter.Unix())
	}
}

func TestSecondNodeUser(t *testing.T) {
	for options, want := range map[string]string{
		`secondUsername="node2" secondPassword="new"`:         "",
		`secondUsername="node2"`:                              "must be set together",
		`secondPassword="new"`:                                "must be set together",
		`secondUsername="node" secondPassword="new"`:          "must differ",
		`secondUsername="node2" secondPassword="${env:NAME}"`: "placeholder",
	} {
		entry := `scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="node" ` +
			`password="old" ` + options + ";"
		s, err := openBroker(t, "listeners=PLAINTEXT://:9092,CLIENT://:9094", "sasl.enabled.mechanisms=SCRAM-SHA-512",
			"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CLIENT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
			"sasl.mechanism.controller.protocol=SCRAM-SHA-512", "listener.name.controller."+entry, "listener.name.client."+entry)
		if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", options, err, want)
		}
		if err == nil && (len(s.Logins("CONTROLLER").NodeCredentials["SCRAM-SHA-512"]) != 2 || len(s.Logins("CLIENT").NodeCredentials) != 0) {
			t.Error("both users must be valid, and only between nodes")
		}
	}
}
