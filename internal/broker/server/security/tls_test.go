package security_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
)

// TestCertificatesAreRenewed verifies that clients are identified by their certificates (ssl.client.auth,
// ssl.principal.mapping.rules). A new certificate of the node is used without a restart, unless it has a different
// name.
func TestCertificatesAreRenewed(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	a := authtest.NewAuthority(t)
	first := a.Store(filepath.Join(dir, "node.pem"), "node", "localhost")
	pool := a.Trust(filepath.Join(dir, "trust.pem"))
	alice := a.Store(filepath.Join(dir, "alice.pem"), "Alice")
	n := start(t, authtest.TLSSettings(dir, "ssl.client.auth=required", "ssl.principal.mapping.rules=RULE:^CN=([^,]*),.*$/$1/L")...)

	conf := &tls.Config{RootCAs: pool, Certificates: []tls.Certificate{alice}}
	must(n.client(kgo.DialTLSConfig(conf)).CreateTopic(t.Context(), 1, 1, nil, "t"))(t)
	if !strings.Contains(n.text.String(), "principal=User:alice") {
		t.Errorf("alice is not who made a topic:\n%s", n.text)
	}
	shown := func(conf *tls.Config) *x509.Certificate {
		t.Helper()
		c, err := tls.Dial("tcp", n.Address("SSL"), conf)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		return c.ConnectionState().PeerCertificates[0]
	}
	if !shown(conf).Equal(first.Leaf) {
		t.Error("another certificate than that in the store")
	}
	second := a.Store(filepath.Join(dir, "node.pem"), "node", "localhost")
	n.Security().Reload()
	if !shown(conf).Equal(second.Leaf) {
		t.Error("the new certificate is not shown")
	}
	for _, foreign := range []func(){
		func() { a.Store(filepath.Join(dir, "node.pem"), "somebody", "localhost") },
		func() { a.Store(filepath.Join(dir, "node.pem"), "node") },
		func() { authtest.NewAuthority(t).Store(filepath.Join(dir, "node.pem"), "node", "localhost") },
		func() { os.WriteFile(filepath.Join(dir, "node.pem"), []byte("half"), 0o600) },
		func() { os.Remove(filepath.Join(dir, "node.pem")) },
	} {
		foreign()
		before := strings.Count(n.text.String(), "keeping the current ones")
		n.Security().Reload()
		n.Security().Reload()
		if !shown(conf).Equal(second.Leaf) || strings.Count(n.text.String(), "keeping the current ones") != before+1 {
			t.Errorf("a store that does not do was used, or not told of once:\n%s", n.text)
		}
	}
}

func TestCertificateIsRotatedWithADynamicConfig(t *testing.T) {
	t.Parallel()
	n, authority, dir := startTLS(t, []string{"localhost"})
	path := filepath.Join(dir, "next.pem")
	next := authority.Store(path, "node", "localhost")
	admin := n.client(kgo.DialTLSConfig(&tls.Config{RootCAs: authority.Trust(filepath.Join(t.TempDir(), "trust.pem"))}))

	change := []kadm.AlterConfig{{Name: "listener.name.ssl.ssl.keystore.location", Value: &path}}
	if result := must(admin.AlterBrokerConfigs(t.Context(), change, 1))(t)[0]; result.Err != nil {
		t.Fatalf("%v: %s", result.Err, result.ErrMessage)
	}
	waittest.Until(t, "the new certificate is presented", func() bool { return n.handshake(authority).PeerCertificates[0].Equal(next.Leaf) })
}

// TestTrustIsRenewed verifies that after the trust store changes, only clients certified by the new CA are accepted.
func TestTrustIsRenewed(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	node, trust := filepath.Join(dir, "node.pem"), filepath.Join(dir, "trust.pem")
	before, after := authtest.NewAuthority(t), authtest.NewAuthority(t)
	before.Store(node, "node")
	before.Trust(trust)
	n := start(t, authtest.TLSSettings(dir, "ssl.client.auth=required")...)
	anyNode := x509.NewCertPool()
	anyNode.AddCert(before.Cert)
	anyNode.AddCert(after.Cert)
	getsIn := func(a *authtest.Authority) bool {
		c := must(tls.Dial("tcp", n.Address("SSL"), &tls.Config{RootCAs: anyNode,
			Certificates: []tls.Certificate{a.Store(filepath.Join(dir, "client.pem"), "client")}}))(t)
		defer c.Close()
		c.SetDeadline(time.Now().Add(waittest.Timeout))
		c.Write([]byte("\x00\x00\x00\x0a\x00\x12\x00\x00\x00\x00\x00\x01\xff\xff")) // ApiVersions
		_, err := c.Read(make([]byte, 1))
		return err == nil
	}
	if !getsIn(before) || getsIn(after) {
		t.Fatal("the first trust store is not used")
	}
	after.Store(node, "node")
	after.Trust(trust)
	n.Security().Reload()
	if getsIn(before) || !getsIn(after) {
		t.Errorf("the new trust store is not used:\n%s", n.text)
	}
}

// TestTLSListenerRejectsInvalidHandshakes verifies that a client without TLS, with an old TLS version, or without a
// required certificate gets no response, and others are not affected.
func TestTLSListenerRejectsInvalidHandshakes(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	a := authtest.NewAuthority(t)
	a.Store(filepath.Join(dir, "node.pem"), "node")
	pool := a.Trust(filepath.Join(dir, "trust.pem"))
	client := a.Store(filepath.Join(dir, "client.pem"), "client")
	untrusted := authtest.NewAuthority(t).Store(filepath.Join(dir, "stranger.pem"), "client")
	n := start(t, authtest.TLSSettings(dir, "ssl.client.auth=required")...)
	plain := must(net.Dial("tcp", n.Address("SSL")))(t)
	defer plain.Close()
	plain.SetDeadline(time.Now().Add(waittest.Timeout))
	plain.Write([]byte("\x00\x00\x00\x0c\x00\x12\x00\x00\x00\x00\x00\x01\x00\x01xx"))
	for b := make([]byte, 100); ; {
		n, err := plain.Read(b)
		if n > 0 && b[0] != 21 { // 21 is a TLS alert record
			t.Errorf("answered %x", b[:n])
		}
		if errors.Is(err, os.ErrDeadlineExceeded) {
			t.Error("got a timeout on a plaintext connection, want it closed")
		}
		if err != nil {
			break
		}
	}
	for what, conf := range map[string]*tls.Config{
		"an old version": {
			RootCAs: pool, Certificates: []tls.Certificate{client}, MinVersion: tls.VersionTLS10, MaxVersion: tls.VersionTLS11,
		},
		"no certificate":        {RootCAs: pool},
		"a foreign certificate": {RootCAs: pool, Certificates: []tls.Certificate{untrusted}},
	} {
		c, err := tls.Dial("tcp", n.Address("SSL"), conf)
		if err == nil { // in TLS 1.3 the client's handshake ends before the server has checked its certificate
			c.SetDeadline(time.Now().Add(waittest.Timeout))
			_, err = c.Read(make([]byte, 1))
			c.Close()
		}
		if err == nil || !strings.Contains(err.Error(), "remote error: tls:") {
			t.Errorf("%s: got %v, want an alert from the server", what, err)
		}
	}
	if _, err := n.client(kgo.DialTLSConfig(&tls.Config{RootCAs: pool,
		Certificates: []tls.Certificate{client}})).ListBrokers(t.Context()); err != nil {
		t.Error(err)
	}
}

// startTLS starts a node whose certificate is for "node" and the given hosts. It returns the directory of the stores too.
func startTLS(t *testing.T, hosts []string, settings ...string) (*running, *authtest.Authority, string) {
	t.Helper()
	dir, a := t.TempDir(), authtest.NewAuthority(t)
	a.Store(filepath.Join(dir, "node.pem"), "node", hosts...)
	a.Trust(filepath.Join(dir, "trust.pem"))
	return start(t, authtest.TLSSettings(dir, settings...)...), a, dir
}

// handshake connects to the SSL listener and returns the negotiated connection state.
func (r *running) handshake(a *authtest.Authority) tls.ConnectionState {
	r.t.Helper()
	pool := x509.NewCertPool()
	pool.AddCert(a.Cert)
	c := must(tls.Dial("tcp", r.Address("SSL"), &tls.Config{RootCAs: pool}))(r.t)
	defer c.Close()
	return c.ConnectionState()
}

func TestCertificateNamesChangeOnlyIfAllowed(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		setting, name, host string
		replaced            bool
	}{
		{"ssl.allow.dn.changes=true", "other", "a", true},
		{"ssl.allow.dn.changes=true", "node", "b", false},
		{"ssl.allow.san.changes=true", "node", "b", true},
		{"ssl.allow.san.changes=true", "other", "a", false},
	} {
		n, a, dir := startTLS(t, []string{"a"}, c.setting)
		next := a.Store(filepath.Join(dir, "node.pem"), c.name, c.host)
		n.Security().Reload()
		if got := n.handshake(a).PeerCertificates[0].Equal(next.Leaf); got != c.replaced {
			t.Errorf("%s, certificate for %s on host %s: replaced = %t, want %t", c.setting, c.name, c.host, got, c.replaced)
		}
	}
}

func TestHandshakeUsesConfiguredProtocolAndCipherSuite(t *testing.T) {
	t.Parallel()
	const want = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384" // Go never selects this suite by default
	n, a, _ := startTLS(t, nil, "ssl.enabled.protocols=TLSv1.2", "ssl.cipher.suites="+want+",TLS_AES_128_GCM_SHA256")
	if state := n.handshake(a); state.Version != tls.VersionTLS12 || tls.CipherSuiteName(state.CipherSuite) != want {
		t.Errorf("got %s with %s, want TLS 1.2 with %s", tls.VersionName(state.Version), tls.CipherSuiteName(state.CipherSuite), want)
	}
}

func TestHostNameVerificationCanBeDisabled(t *testing.T) {
	t.Parallel()
	for algorithm, accepted := range map[string]bool{"https": false, "": true} {
		n, _, _ := startTLS(t, nil, "ssl.endpoint.identification.algorithm="+algorithm)
		toNode := func(_ string, timeout time.Duration) (net.Conn, error) {
			return peer.DialTCP(n.Address("SSL"), timeout)
		}
		c, err := n.Security().DialBroker(toNode)("other.example:9093", time.Minute)
		if err == nil {
			c.Close()
		}
		if (err == nil) != accepted {
			t.Errorf("algorithm %q, another host name: got %v, want success: %t", algorithm, err, accepted)
		}
	}
}
