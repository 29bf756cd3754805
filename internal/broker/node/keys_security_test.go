package node

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/broker/server/security"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// securityKeys are the keys for SASL and TLS. Most of their tests are in keyTable.
var securityKeys = []keyCheck{
	// SASL.
	{"connection.failed.authentication.delay.ms", passes("7", "api.Logins.FailureDelay", "7ms")},
	{"connection.failed.authentication.delay.ms", withNode("400", delaysFailedAuthentication, withLogins()...)},
	{"sasl.client.callback.handler.class", rejects("com.vendor.Handler", "Class com.vendor.Handler could not be found.")},
	{"sasl.enabled.mechanisms", withNode("SCRAM-SHA-256", func(t *testing.T, n *testNode) {
		resp := roundTrip(n, handshake("PLAIN"), 1, &wire.SaslHandshakeResponse{})
		mustEqual(t, resp.ErrorCode, wire.UnsupportedSaslMechanism)
		mustEqual(t, strings.Join(resp.Mechanisms, ","), "SCRAM-SHA-256")
	}, withLogins()...)},
	{"sasl.enabled.mechanisms", rejectsSASL("GSSAPI", "Kerberos (GSSAPI) is not supported")},
	{"sasl.login.callback.handler.class", rejects("com.vendor.Handler", "Class com.vendor.Handler could not be found.")},
	{"sasl.login.class", rejects("com.vendor.Login", "Class com.vendor.Login could not be found.")},
	{"sasl.oauthbearer.jwt.retriever.class", rejects("com.vendor.Retriever", "Class com.vendor.Retriever could not be found.")},
	{"sasl.oauthbearer.jwt.validator.class", rejects("com.vendor.Validator", "Class com.vendor.Validator could not be found.")},
	{"sasl.mechanism.controller.protocol", authenticatesWithMechanism((*security.Listeners).DialController, singleVoter...)},
	{"sasl.mechanism.inter.broker.protocol", authenticatesWithMechanism((*security.Listeners).DialBroker,
		"listeners=C://127.0.0.1:0", "inter.broker.listener.name=C")},
	{"sasl.mechanism.inter.broker.protocol", rejectsSASL("SCRAM-SHA-512", "nodes must authenticate to each other")},
	{"sasl.server.callback.handler.class", rejects("com.vendor.Handler", "Class com.vendor.Handler could not be found.")},

	// TLS.
	{"ssl.cipher.suites", rejectsTLS("TLS_RSA_WITH_RC4_128_SHA", "unsupported or insecure")},
	{"ssl.enabled.protocols", rejectsTLS("TLSv1.1", "only TLSv1.2 and TLSv1.3 are")},
	{"ssl.endpoint.identification.algorithm", rejectsTLS("ldaps", "expected https")},
	{"ssl.engine.factory.class", rejects("com.vendor.Engine", "Class com.vendor.Engine could not be found.")},
	{"ssl.key.password", rejectsTLS("wrong", "failed to read the private key")},
	{"ssl.keystore.certificate.chain", rejectsTLS("x", "Only one of ssl.keystore.certificate.chain and ssl.keystore.location")},
	{"ssl.keystore.key", rejectsTLS("x", "Only one of ssl.keystore.certificate.chain and ssl.keystore.location")},
	{"ssl.keystore.location", rejectsTLS("/none", "Failed to load ssl.keystore.location")},
	{"ssl.keystore.password", rejectsTLS("wrong", "password was incorrect")},
	{"ssl.keystore.type", rejectsTLS("BCFKS", "expected JKS, PKCS12 or PEM")},
	{"ssl.protocol", rejectsTLS("SSLv3", "expected TLSv1.2 or TLSv1.3")},
	{"ssl.truststore.certificates", rejectsTLS("x", "Only one of ssl.truststore.certificates and ssl.truststore.location")},
	{"ssl.truststore.location", rejectsTLS("/none", "Failed to load ssl.truststore.location")},
	{"ssl.truststore.password", rejectsTLS("wrong", "password was incorrect")},
	{"ssl.truststore.type", rejectsTLS("x", "expected JKS, PKCS12 or PEM")},
}

// delaysFailedAuthentication checks a lower bound only, which a slow machine cannot violate.
func delaysFailedAuthentication(t *testing.T, n *testNode) {
	c := n.raw()
	begin := time.Now()
	mustEqual(t, c.authenticate("alice", "wrong").ErrorCode, wire.SaslAuthenticationFailed)
	if took := time.Since(begin); took < 400*time.Millisecond {
		t.Errorf("the response took %v, want at least 400ms", took)
	}
}

// authenticatesWithMechanism connects to the node's own listener C. The node has a correct password for
// only one of two mechanisms.
func authenticatesWithMechanism(dial func(*security.Listeners, peer.Dial) peer.Dial, more ...string) check {
	const prefix = "listener.name.c."
	more = slices.Concat(more, []string{
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,C:SASL_PLAINTEXT", "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256",
		prefix + "plain.sasl.jaas.config=" + auth.PlainModule + ` required username="node" password="wrong" user_node="secret";`,
		prefix + "scram-sha-256.sasl.jaas.config=" + auth.ScramModule + ` required username="node" password="secret";`,
	})
	return func(t *testing.T, key string) {
		for mechanism, want := range map[string]error{auth.ScramSHA256: nil, auth.Plain: peer.ErrLogin} {
			withNode(mechanism, func(t *testing.T, n *testNode) {
				listener := slices.Concat(n.controllerListeners, n.listeners)[0]
				c, err := dial(n.security, peer.DialTCP)(listener.socket.Addr().String(), time.Minute)
				if err == nil {
					c.Close()
				}
				if !errors.Is(err, want) {
					t.Errorf("connecting with %s: got %v, want %v", mechanism, err, want)
				}
			}, more...)(t, key)
		}
	}
}

// rejectsSASL checks that a node with a SASL listener does not start with this value.
func rejectsSASL(value, message string) check {
	return func(t *testing.T, key string) {
		if _, err := tryStart(t, t.TempDir(), withLogins(key+"="+value)...); err == nil || !strings.Contains(err.Error(), message) {
			t.Errorf("%s=%s: got %v, want %q", key, value, err, message)
		}
	}
}

// rejectsTLS checks that a TLS key is used: a node with this value does not start.
func rejectsTLS(value, message string, more ...string) check {
	return func(t *testing.T, key string) {
		const stores = "../../model/auth/testdata/"
		all := append([]string{
			"listeners=SSL://127.0.0.1:0", "security.inter.broker.protocol=SSL", "ssl.keystore.location=" + stores + "node.jks",
			"ssl.keystore.password=secret",
			"ssl.key.password=other1", "ssl.truststore.location=" + stores + "trust.jks",
		}, more...)
		if n, err := tryStart(t, t.TempDir(), all...); err != nil {
			t.Fatalf("without %s: %v", key, err)
		} else {
			n.stop()
		}
		if _, err := tryStart(t, t.TempDir(), append(all, key+"="+value)...); err == nil || !strings.Contains(err.Error(), message) {
			t.Errorf("%s=%s: got %v, want %q", key, value, err, message)
		}
	}
}
