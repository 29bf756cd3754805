package container

import (
	"io/fs"
	"maps"
	"strings"
	"testing"
)

func TestCheck(t *testing.T) {
	const kraft, kept = "KAFKA_PROCESS_ROLES=broker,controller", "KAFKA_ZOOKEEPER_CONNECT=zoo1:2181"
	const advertised = "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://a:9092"
	for _, c := range []struct {
		env  []string
		want string // part of the error, "" for none
	}{
		{[]string{kept}, "KAFKA_ADVERTISED_LISTENERS is required.\nCommand [/usr/local/bin/dub ensure KAFKA_ADVERTISED_LISTENERS] FAILED !"},
		{[]string{kept, advertised}, ""},
		{[]string{kraft}, "KAFKA_ADVERTISED_LISTENERS is required."},
		{[]string{kraft, "KAFKA_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093"}, ""},
		{[]string{"KAFKA_PROCESS_ROLES=controller"}, "KAFKA_LISTENERS is required."},
		{[]string{"KAFKA_PROCESS_ROLES=controller", "KAFKA_LISTENERS=C://:1", advertised},
			"KAFKA_ADVERTISED_LISTENERS is not supported on a KRaft controller."},
		{[]string{"KAFKA_PROCESS_ROLES=controller", "KAFKA_LISTENERS=C://:1"}, ""},
		{nil, ""},
		{[]string{`KAFKA_PROCESS_ROLES="broker,controller"`, `KAFKA_ADVERTISED_LISTENERS="PLAINTEXT://a:9092"`},
			`KAFKA_ADVERTISED_LISTENERS="PLAINTEXT://a:9092" contains literal quotes; use KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://a:9092`},
		{[]string{"KAFKA_ZOOKEEPER_CONNECT='zoo1:2181'", advertised}, "use KAFKA_ZOOKEEPER_CONNECT=zoo1:2181"},
		{[]string{"KAFKA_BROKER_ID='", `KAFKA_SSL_KEY_PASSWORD="a"`, `KAFKA_HEAP_OPTS="-Xmx1g"`, advertised}, ""},
		{[]string{"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_SSL:SASL_SSL", advertised}, ""},
		{[]string{"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://a:1,SASL_SSL://a:2", "KAFKA_SSL_KEYSTORE_FILENAME=a.jks"}, ""},
		{[]string{"KAFKA_SECURITY_INTER_BROKER_PROTOCOL=PLAINTEXT", "KAFKA_SSL_CLIENT_AUTH=none", "KAFKA_SSL_KEYSTORE_LOCATION= ",
			"KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM= "}, ""},
		{[]string{"ZOOKEEPER_CLIENT_PORT=2181", "KAFKA_OPTS=-Djava.security.auth.login.config=/x"}, ""},
	} {
		e := ParseEnviron(c.env)
		err := check(e, KindOf(e))
		if (c.want == "" && err != nil) || (c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want))) {
			t.Errorf("%v: %v, want %q", c.env, err, c.want)
		}
	}
}

// TestReadSecrets verifies that file names in the environment are converted into broker properties.
func TestReadSecrets(t *testing.T) {
	files := map[string]string{"/etc/kafka/secrets/store_creds": "one\r\n", "/etc/kafka/secrets/key_creds": "two"}
	read := func(path string) ([]byte, error) {
		if text, ok := files[path]; ok {
			return []byte(text), nil
		}
		return nil, fs.ErrNotExist
	}
	p := propertiesOf(ParseEnviron([]string{
		"KAFKA_SSL_KEYSTORE_FILENAME=a.jks", "KAFKA_SSL_KEYSTORE_CREDENTIALS=store_creds", "KAFKA_SSL_KEY_CREDENTIALS=key_creds",
		"KAFKA_SSL_TRUSTSTORE_FILENAME=t.jks",
	}))
	if err := readSecrets(p, read); err != nil {
		t.Fatal(err)
	}
	want := map[string]string{
		"ssl.keystore.location": "/etc/kafka/secrets/a.jks", "ssl.keystore.password": "one", "ssl.key.password": "two",
		"ssl.truststore.location": "/etc/kafka/secrets/t.jks",
	}
	if !maps.Equal(p, want) {
		t.Errorf("%v, want %v", p, want)
	}
	if err := readSecrets(map[string]string{"ssl.truststore.credentials": "none"}, read); err == nil ||
		!strings.Contains(err.Error(), "KAFKA_SSL_TRUSTSTORE_CREDENTIALS") {
		t.Error(err)
	}
}

// TestReadJAAS verifies that, as in Java, each entry of a JAAS file applies to its own listener and mechanism.
func TestReadJAAS(t *testing.T) {
	const plain, scram = "org.apache.kafka.common.security.plain.PlainLoginModule required",
		"org.apache.kafka.common.security.scram.ScramLoginModule required"
	read := func(string) ([]byte, error) {
		return []byte("KafkaServer {\n " + plain + " username=\"a\" user_b=\"c\\\"d\";\n " + scram + " username=x password=y;\n};\n" +
			"outside.KafkaServer { " + plain +
			" user_o=\"p\"; };\nClient { org.apache.zookeeper.server.auth.DigestLoginModule required username=z; };"), nil
	}
	e := ParseEnviron([]string{
		"KAFKA_OPTS=-Xmx1g -Djava.security.auth.login.config=/etc/kafka/server_jaas.conf",
		"KAFKA_LISTENERS=SASL_SSL://:1,OUTSIDE://:2,PLAINTEXT://:3",
		"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=SASL_SSL:SASL_SSL,OUTSIDE:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT",
	})
	p := propertiesOf(e)
	if err := readJAAS(e, p, read); err != nil {
		t.Fatal(err)
	}
	for key, want := range map[string]string{
		"listener.name.sasl_ssl.plain.sasl.jaas.config":         plain + ` user_b="c\"d" username="a";`,
		"listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config": scram + ` password="y" username="x";`,
		"listener.name.outside.plain.sasl.jaas.config":          plain + ` user_o="p";`,
		"listener.name.outside.scram-sha-256.sasl.jaas.config":  "",
		"listener.name.plaintext.plain.sasl.jaas.config":        "",
	} {
		if p[key] != want {
			t.Errorf("%s is %q, want %q", key, p[key], want)
		}
	}
}
