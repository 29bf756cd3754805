package container

import (
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/config"
)

// secured returns the properties of a container with Bitnami's variables.
func secured(t *testing.T, files map[string]string, env ...string) (map[string]string, []scramUser, error) {
	t.Helper()
	tr, err := translate(ParseEnviron(env), fakeHost{})
	if err != nil {
		t.Fatal(err)
	}
	p, err := properties(tr.env, KindOf(tr.env), testNode)
	if err != nil {
		t.Fatal(err)
	}
	users, err := bitnamiSecurity(tr.env, p, func(path string) ([]byte, error) {
		if text, ok := files[path]; ok {
			return []byte(text), nil
		}
		return nil, fs.ErrNotExist
	})
	return p, users, err
}

var bitnamiNode = []string{
	"KAFKA_CFG_NODE_ID=0", "KAFKA_CFG_PROCESS_ROLES=controller,broker", "KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@kafka:9093",
	"KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER",
	"KAFKA_CFG_LISTENERS=CLIENT://:9092,CONTROLLER://:9093,INTERNAL://:9094",
	"KAFKA_CFG_ADVERTISED_LISTENERS=CLIENT://kafka:9092,INTERNAL://kafka:9094",
	"KAFKA_CFG_INTER_BROKER_LISTENER_NAME=INTERNAL", "KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL=PLAIN",
	"KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL=PLAIN",
}

func TestBitnamiLogins(t *testing.T) {
	p, users, err := secured(t, nil, append([]string{
		"KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CLIENT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT",
		"KAFKA_CLIENT_USERS=alice,bob", "KAFKA_CLIENT_PASSWORDS=a;b", "KAFKA_INTER_BROKER_USER=node", "KAFKA_INTER_BROKER_PASSWORD=n",
		"KAFKA_CONTROLLER_PASSWORD=c",
	}, bitnamiNode...)...)
	if err != nil {
		t.Fatal(err)
	}
	const plain, scram = "org.apache.kafka.common.security.plain.PlainLoginModule required ",
		"org.apache.kafka.common.security.scram.ScramLoginModule required"
	for key, want := range map[string]string{
		"sasl.enabled.mechanisms":                             "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
		"listener.name.client.plain.sasl.jaas.config":         plain + `user_alice="a" user_bob="b";`,
		"listener.name.client.scram-sha-256.sasl.jaas.config": scram + ";",
		"listener.name.internal.plain.sasl.jaas.config":       plain + `password="n" user_alice="a" user_bob="b" user_node="n" username="node";`,
		"listener.name.controller.plain.sasl.jaas.config": plain +
			`password="c" user_controller_user="c" username="controller_user";`,
		"listener.name.controller.sasl.enabled.mechanisms":     "PLAIN",
		"listener.name.controller.scram-sha-256.sasl.jaas.key": "",
	} {
		if p[key] != want {
			t.Errorf("%s is %q, want %q", key, p[key], want)
		}
	}
	if len(users) != 4 || !slices.Contains(users, scramUser{bitnamiUser{"bob", "b"}, "SCRAM-SHA-512"}) {
		t.Errorf("users of SCRAM: %q", users)
	}
	if _, err := config.Load(maps.Clone(p), nil); err != nil {
		t.Errorf("the server would refuse it: %v", err)
	}
	if _, _, err := secured(t, nil,
		append([]string{"KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CLIENT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT",
			"KAFKA_CLIENT_USERS=alice,bob", "KAFKA_CLIENT_PASSWORDS=a"}, bitnamiNode...)...); err == nil ||
		!strings.Contains(err.Error(), "lists 2 users") {
		t.Errorf("a password is missing: %v", err)
	}
}

func TestBitnamiStores(t *testing.T) {
	env := append([]string{"KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CLIENT:SSL,CONTROLLER:PLAINTEXT,INTERNAL:SSL",
		"KAFKA_CERTIFICATE_PASSWORD=secret",
		"KAFKA_TLS_INTERNAL_CLIENT_AUTH=requested"}, bitnamiNode...)
	jks := map[string]string{
		"/opt/bitnami/kafka/config/certs/kafka.keystore.jks": "k", "/bitnami/kafka/config/certs/kafka.truststore.jks": "t",
	}
	pem := map[string]string{
		"/bitnami/kafka/config/certs/kafka.keystore.pem": "c", "/bitnami/kafka/config/certs/kafka.keystore.key": "k", "/my/ca.pem": "t",
	}
	for _, c := range []struct {
		files map[string]string
		env   []string
		want  map[string]string
	}{
		{jks, env, map[string]string{
			"ssl.keystore.location":   "/opt/bitnami/kafka/config/certs/kafka.keystore.jks",
			"ssl.truststore.location": "/bitnami/kafka/config/certs/kafka.truststore.jks",
			"ssl.keystore.password":   "secret", "ssl.key.password": "secret", "ssl.client.auth": "required",
			"listener.name.internal.ssl.client.auth": "requested",
		}},
		{pem, append([]string{"KAFKA_TLS_TYPE=PEM", "KAFKA_TLS_TRUSTSTORE_FILE=/my/ca.pem", "KAFKA_TLS_CLIENT_AUTH=none"}, env...),
			map[string]string{
				"ssl.keystore.certificate.chain": "c", "ssl.keystore.key": "k", "ssl.truststore.certificates": "t",
				"ssl.client.auth": "none", "ssl.keystore.type": "PEM",
			}},
		{jks, append([]string{"KAFKA_CFG_SSL_KEYSTORE_LOCATION=/k"}, env...),
			map[string]string{"ssl.keystore.location": "/k", "ssl.truststore.location": "/bitnami/kafka/config/certs/kafka.truststore.jks"}},
		// Explicit Kafka properties are left unchanged.
		{nil, append([]string{"KAFKA_CFG_SSL_KEYSTORE_LOCATION=/k"}, env...),
			map[string]string{"ssl.keystore.location": "/k", "ssl.truststore.location": ""}},
	} {
		p, _, err := secured(t, c.files, c.env...)
		if err != nil {
			t.Errorf("%v: %v", c.want, err)
		}
		for key, want := range c.want {
			if p[key] != want {
				t.Errorf("%s is %q, want %q", key, p[key], want)
			}
		}
	}
	if _, _, err := secured(t, nil, env...); !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), "kafka.keystore.jks") {
		t.Errorf("without a key store: %v", err)
	}
}

// TestClientOf verifies that a tool in the container connects with the broker's inter-broker settings.
func TestClientOf(t *testing.T) {
	p, _, err := secured(t, nil, append([]string{
		"KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CLIENT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT",
		"KAFKA_INTER_BROKER_PASSWORD=n", "KAFKA_CONTROLLER_PASSWORD=c", "KAFKA_CLIENT_PASSWORDS=a",
	}, bitnamiNode...)...)
	if err != nil {
		t.Fatal(err)
	}
	p["ssl.truststore.location"], p["listener.name.internal.ssl.truststore.location"] = "/a", "/b"
	name, address := localListener(p)
	got := clientOf(p, name)
	if address != "kafka:9094" {
		t.Errorf("listener %s is at %s, want kafka:9094", name, address)
	}
	for key, want := range map[string]string{
		"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN", "ssl.truststore.location": "/b",
	} {
		if got[key] != want {
			t.Errorf("listener %s: got %s=%q, want %q", name, key, got[key], want)
		}
	}
	if jaas, want := got["sasl.jaas.config"], `password="n"`; !strings.Contains(jaas, want) {
		t.Errorf("listener %s: got sasl.jaas.config=%q, want %s in it", name, jaas, want)
	}
}
