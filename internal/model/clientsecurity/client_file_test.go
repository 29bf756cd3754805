package clientsecurity_test

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/clientsecurity"
	"github.com/brolga-io/brolga/internal/model/config"
)

// parse reads properties that are separated by | instead of line breaks.
func parse(t *testing.T, text string) config.Properties {
	t.Helper()
	props, err := config.Parse(strings.NewReader(strings.ReplaceAll(text, "|", "\n")))
	if err != nil {
		t.Fatal(err)
	}
	return props
}

func TestAdoptFileTranslatesLibrdkafkasNames(t *testing.T) {
	t.Parallel()
	const module = "sasl.jaas.config=org.apache.kafka.common.security."
	for file, want := range map[string]string{
		"metadata.broker.list=k:1":                       "bootstrap.servers=k:1",
		"metadata.broker.list=k:1|bootstrap.servers=k:1": "bootstrap.servers=k:1",
		"ssl.ca.location=ca.pem":                         "ssl.truststore.location=ca.pem",
		"ssl.ca.location=probe":                          "",
		"ssl.ca.location=/etc/ssl/certs":                 "",

		"ssl.ca.pem=A|ssl.certificate.pem=B|ssl.key.pem=C":   "ssl.truststore.certificates=A|ssl.keystore.certificate.chain=B|ssl.keystore.key=C",
		"sasl.username=u|sasl.password=p|sasl.jaas.config=j": "sasl.jaas.config=j",

		"ssl.endpoint.identification.algorithm=none": "ssl.endpoint.identification.algorithm=",

		"ssl.ca.location=x|ssl.truststore.certificates=A":                  "ssl.truststore.certificates=A",
		"ssl.ca.pem=x|ssl.truststore.location=A":                           "ssl.truststore.location=A",
		"ssl.certificate.location=x|ssl.key.pem=x|ssl.keystore.location=A": "ssl.keystore.location=A",
		"ssl.certificate.pem=x|ssl.key.location=x|ssl.keystore.location=A": "ssl.keystore.location=A",
		"ssl.key.location=x|ssl.keystore.key=A":                            "ssl.keystore.key=A",

		"sasl.mechanisms=PLAIN|sasl.username=u |sasl.password=p ": "sasl.mechanism=PLAIN|" + module +
			`plain.PlainLoginModule required password="p" username="u";`,
		`sasl.mechanism=SCRAM-SHA-256|sasl.username=u|sasl.password=a"b`: "sasl.mechanism=SCRAM-SHA-256|" + module +
			`scram.ScramLoginModule required password="a\\"b" username="u";`,
	} {
		props := parse(t, file)
		if err := clientsecurity.AdoptFile(props); err != nil || !maps.Equal(props, parse(t, want)) {
			t.Errorf("%s: got %v, %v; want %s", file, props, err, want)
		}
	}
}

func TestAdoptFileRefusesWhatNothingElseSettles(t *testing.T) {
	t.Parallel()
	for settledBy, keys := range map[[2]string]string{
		{"bootstrap.servers", "--bootstrap-server"}: `bootstrap.server boostrap.servers bootstrap_servers BOOTSTRAP_SERVERS brokers kafka.url ` +
			`spring.kafka.bootstrap-servers spring.kafka.consumer.bootstrap-servers spring.cloud.stream.kafka.binder.brokers ` +
			`"bootstrap.servers" bootstrapServers zookeeper.connect CONFLUENT_BOOTSTRAP_SERVER KAFKA_ADDR KAFKA_ENDPOINT BROKER_URL ` +
			`MSK_BOOTSTRAP KAFKA_SERVICE_URI source.bootstrap.server metadata.brokers.list --bootstrap-server -b`,
		{"security.protocol", "--tls"}: "security.protocl security_protocol spring.kafka.properties.security.protocol ssl.enabled " +
			"CONNECT_SECURITY_PROTOCOL properties.security.protocol source.security.protocol",
		{"sasl.jaas.config", "--sasl-user"}: "spring.kafka.properties.sasl.jaas.config spring.kafka.jaas.options.username sasl.password " +
			"sasl_plain_username",
		{"ssl.ca.location", "--tls-ca"}:    "spring.kafka.ssl.trust-store-location ssl.truststore.locaton ssl_cafile",
		{"ssl.key.location", "--tls-cert"}: "spring.kafka.ssl.key-store-location producer.ssl.keystore.location ssl_certfile",
	} {
		for key := range strings.FieldsSeq(keys) {
			if err := clientsecurity.AdoptFile(config.Properties{key: "x"}); err == nil || !strings.HasPrefix(err.Error(), key+" ") {
				t.Errorf("%s: got %v, want an error that names it", key, err)
			}
			if err := clientsecurity.AdoptFile(config.Properties{key: "x", settledBy[0]: "y"}); err != nil {
				t.Errorf("with %s: %v", settledBy[0], err)
			}
			if err := clientsecurity.AdoptFile(config.Properties{key: "x"}, settledBy[1]); err != nil {
				t.Errorf("with %s: %v", settledBy[1], err)
			}
		}
	}
}

func TestAdoptFileRefusesLinesInOtherFormats(t *testing.T) {
	t.Parallel()
	const address, protocol = "bootstrap.servers", "security.protocol"
	for file, advised := range map[string]string{
		"kafka.example.com:9092":              address,
		"10.0.0.1:9092":                       address,
		"[::1]:9092":                          address,
		"a:1,b:2":                             address,
		"cluster=SSL://k:9093":                address,
		"server.host=k|server.port=9092":      address,
		"--profile test":                      address,
		"export BROKERS=k|export DEBUG=false": address,
		`{"client.id":"x","bootstrap.servers":"k:1","schema.registry.url":"r"}`: address,
		"bootstrap.servers=k:1|export SECURITY_PROTOCOL=SSL|export DEBUG=false": protocol,
		"bootstrap.servers=k:1|--tls true":                                      protocol,
	} {
		err := clientsecurity.AdoptFile(parse(t, file))
		if err == nil || !strings.Contains(err.Error(), "rename it, or set one of "+advised) {
			t.Errorf("%s: got %v, want the advice to set %s", file, err, advised)
		}
	}
}

func TestAdoptFileAcceptsKafkasSecurityKeys(t *testing.T) {
	t.Parallel()
	unapplied := strings.Fields(`security.providers ssl.provider ssl.keymanager.algorithm ssl.trustmanager.algorithm
		ssl.secure.random.implementation sasl.kerberos.service.name sasl.kerberos.kinit.cmd sasl.kerberos.min.time.before.relogin
		sasl.kerberos.ticket.renew.jitter sasl.kerberos.ticket.renew.window.factor sasl.oauthbearer.clock.skew.seconds
		sasl.oauthbearer.expected.audience sasl.oauthbearer.expected.issuer sasl.oauthbearer.jwks.endpoint.url
		sasl.oauthbearer.jwks.endpoint.refresh.ms sasl.oauthbearer.jwks.endpoint.retry.backoff.ms
		sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms sasl.oauthbearer.jwt.validator.class sasl.oauthbearer.scope.claim.name
		sasl.oauthbearer.sub.claim.name`)
	for _, key := range append(unapplied, config.ClientSecurityKeys...) {
		if err := clientsecurity.AdoptFile(config.Properties{key: "x"}); err != nil {
			t.Error(err)
		}
	}
}

func TestAdoptFileIgnoresOtherKeys(t *testing.T) {
	t.Parallel()
	props := parse(t, "client.id=a|client.dns.lookup=use_all_dns_ips|group.protocol=consumer|broker.address.family=v4|"+
		"metadata.recovery.rebootstrap.trigger.ms=1|bootstrap.resolve.timeout.ms=1|ssl.truststore.type=JKS|ssl.key.password=p|"+
		"sasl.kerberos.service.name=kafka|schema.registry.url=http://r|schema.registry.ssl.truststore.location=ca|basic.auth.user.info=a:b|"+
		"request.timeout.ms=30000|batch.size=16384|max.poll.records=1000|group.id=a:1|SCHEMA_REGISTRY_URL=http://r:8081|"+
		"sasl.oauthbearer.jwks.endpoint.url=https://i:8443|sasl.kerberos.min.time.before.relogin=60000|broker.version.fallback=2.0|"+
		"producer.ssl.key.password=p|admin.listeners.https.ssl.keystore.location=k|rest.port=8083|timeToLiveMillis=86400|"+
		"spring.datasource.url=db|spring.datasource.password=p|server.ssl.key-store=k|spring.kafka.security.protocol=PLAINTEXT|"+
		"spring.kafka.consumer.key-deserializer=a.B|spring.kafka.properties.schema.registry.url=http://r|ssl.enabled=false|sasl.username=")
	if err := clientsecurity.AdoptFile(props); err != nil {
		t.Error(err)
	}
}

func TestAServiceReadsTheSameFiles(t *testing.T) {
	t.Parallel()
	write := func(text string) string {
		path := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(path, []byte(strings.ReplaceAll(text, "|", "\n")), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}

	const java = "ssl.keystore.location=A|sasl.jaas.config=B"
	for _, key := range []string{"sasl.username", "ssl.certificate.location", "ssl.key.location", "ssl.certificate.pem", "ssl.key.pem"} {
		if _, _, err := clientsecurity.ReadSecurity(write(key + "=admin")); err == nil || !strings.Contains(err.Error(), "not accept "+key) {
			t.Errorf("%s: got %v; a console would serve all its visitors as admin", key, err)
		}

		security, servers, err := clientsecurity.ReadSecurity(write(key + "=admin|metadata.broker.list=k:1|" + java))
		if err != nil || servers != "k:1" || !maps.Equal(security, parse(t, java)) {
			t.Errorf("%s: got %v, %q, %v; want only Java's identity, and k:1", key, security, servers, err)
		}
	}
	if _, _, err := clientsecurity.ReadSecurity(write("spring.kafka.security.protocol=SSL")); err == nil {
		t.Error("the service would connect without TLS")
	}
}
