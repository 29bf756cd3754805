package container

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/config"
)

func tempFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestNodeAppliesOrNamesEachProtection(t *testing.T) {
	const (
		zooKeeper  = "ZOOKEEPER_CLIENT_PORT=2181|"
		broker     = "KAFKA_ZOOKEEPER_CONNECT=zoo1|KAFKA_LISTENERS=PLAINTEXT://:9092|"
		authorizer = "KAFKA_CFG_AUTHORIZER_CLASS_NAME=kafka.security.authorizer.AclAuthorizer|"
		audit      = "KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=k:1|KAFKA_CLUSTERS_0_AUDIT_CONSOLEAUDITENABLED=true|"
		sasl       = "KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:9092,PLAINTEXT://:9094|"
	)
	jaas := tempFile(t, `KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required user_shop="own"; };`)
	for _, c := range []struct{ env, refused, warning, property string }{
		{env: broker + authorizer, refused: "KAFKA_CFG_AUTHORIZER_CLASS_NAME"},
		{env: broker + authorizer + "KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND=true", warning: "ACLs cannot be added"},
		{env: authorizer, property: "AclAuthorizer"},
		{env: broker + "KAFKA_AUTHORIZER_CLASS_NAME=|KAFKA_ZOOKEEPER_SET_ACL=false|KAFKA_ZOOKEEPER_PROTOCOL=PLAINTEXT"},
		{env: broker + "KAFKA_ZOOKEEPER_SET_ACL=true", refused: "KAFKA_ZOOKEEPER_SET_ACL"},
		{env: broker + "KAFKA_ZOOKEEPER_PROTOCOL=SASL_SSL", refused: "KAFKA_ZOOKEEPER_PROTOCOL"},
		{env: broker + "KAFKA_DELEGATION_TOKEN_SECRET_KEY=hunter2", warning: "KAFKA_DELEGATION_TOKEN_SECRET_KEY"},
		{env: broker + "CUSTOM_INIT_SCRIPT=echo hunter2", refused: "CUSTOM_INIT_SCRIPT"},
		{env: broker + "ZOO_ENABLE_AUTH=yes", warning: "no ZooKeeper port"},
		{env: broker + "KAFKA_CONSOLE_USER_FILE=/u", refused: "KAFKA_CONSOLE_USER_FILE"},
		{env: broker + "KAFKA_CONSOLE_READONLY=true", property: "console.read.only=true"},
		{env: broker + "AUTH_SERVICE_HOST=h|KAFKA_MOUNTED_CONF_DIR=/bitnami/kafka/config/"},
		{env: "KAFKA_MOUNTED_CONF_DIR=/other", refused: "KAFKA_MOUNTED_CONF_DIR"},
		{env: "KAFKA_JMX_OPTS=-Dcom.sun.management.jmxremote.authenticate=true", warning: "no JMX port"},
		{env: "KAFKA_JMX_OPTS=-Dcom.sun.management.jmxremote.authenticate=false"},
		{env: "KAFKA_OPTS=-Xmx1g -javaagent:/jmx_prometheus_javaagent-1.0.jar=7071:/rules", warning: "port 9404"},
		{env: zooKeeper + "EXTRA_ARGS=-javaagent:/a.jar=7071:/a.yml|KAFKA_METRICS_LISTENER=http://:9407", warning: ":9407"},
		{env: "KAFKA_OPTS=-javaagent:/jolokia.jar=port=8778"},
		{env: broker + audit, property: "audit.log.file=/dev/stdout"},
		{env: broker + audit + "KAFKA_AUDIT_LOG_FILE=/a", property: "audit.log.file=/a"},
		{env: "KAFKA_OPTS=-Xmx1g -Dcom.sun.net.ssl.checkRevocation=true", refused: "checkRevocation in KAFKA_OPTS"},
		{env: "KAFKA_CFG_SSL_CLIENT_AUTH=required|KAFKA_SSL_CLIENT_AUTH=none", refused: "KAFKA_CFG_SSL_CLIENT_AUTH"},
		{env: "ALLOW_PLAINTEXT_LISTENER=no", refused: "ALLOW_PLAINTEXT_LISTENER"},
		{env: "KAFKA_HOST_NAME=127.0.0.1", property: "console.listener=http://127.0.0.1:8080"},
		{env: "KAFKA_LOG_MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS=5", property: "log.message.timestamp.before.max.ms=5"},

		{env: zooKeeper + "ZOO_ENABLE_AUTH=no|ALLOW_ANONYMOUS_LOGIN=yes|ZOO_TLS_CLIENT_AUTH=need|ZOOKEEPER_CLIENT_PORT_ADDRESS=0.0.0.0"},
		{env: zooKeeper + "KAFKA_OPTS=-Djava.security.auth.login.config=/none", warning: "login.config in KAFKA_OPTS"},
		{env: zooKeeper + "KAFKA_OPTS=-Dzookeeper.requireClientAuthScheme=sasl", refused: "requireClientAuthScheme"},
		{env: zooKeeper + "ZOOKEEPER_SSL_QUORUM=true", refused: "ZOOKEEPER_SSL_QUORUM"},
		{env: "ZOOKEEPER_SECURE_CLIENT_PORT=2182", refused: "ZOOKEEPER_SECURE_CLIENT_PORT"},
		{env: "ZOO_ENABLE_AUTH=yes", refused: "ZOO_ENABLE_AUTH"},
		{env: "ZOO_ENABLE_AUTH_FILE=" + tempFile(t, "yes\n"), refused: "ZOO_ENABLE_AUTH_FILE"},
		{env: "ZOO_CFG_EXTRA=a=b sessionRequireClientSASLAuth=true", refused: "sessionRequireClientSASLAuth"},
		{env: "ALLOW_ANONYMOUS_LOGIN=no", refused: "ALLOW_ANONYMOUS_LOGIN"},

		{env: "KAFKA_LISTENER_NAME_A_PLAIN_SASL_JAAS_CONFIG=M required \\\n a=b \\ c=d;", property: "M required a=b c=d;"},
		{env: sasl, refused: "KAFKA_CLIENT_PASSWORDS"},
		{env: sasl + "KAFKA_CLIENT_USERS=shop", refused: "KAFKA_CLIENT_PASSWORDS"},
		{env: sasl + "KAFKA_CLIENT_PASSWORDS_FILE=/none", refused: "KAFKA_CLIENT_PASSWORDS_FILE"},
		{env: sasl + "KAFKA_CLIENT_PASSWORDS_FILE=" + tempFile(t, ""), refused: "KAFKA_CLIENT_PASSWORDS"},
		{env: sasl + "KAFKA_CLIENT_PASSWORDS=old|KAFKA_CLIENT_PASSWORDS_FILE=" + tempFile(t, "own\n"), property: `required user_user="own";`},
		{env: sasl + "KAFKA_CLIENT_PASSWORDS_FILE=" + tempFile(t, "\ufeff\r\nown\r\n"), property: `required user_user="own";`},
		{env: sasl + "KAFKA_CLIENT_PASSWORDS_FILE=" + tempFile(t, "\xff\xfeo\x00\r\x00\n\x00"), property: `required user_user="o";`},
		{env: sasl + "EXTRA_ARGS=-Djava.security.auth.login.config=" + jaas, property: `required user_shop="own";`},
		{env: sasl + "KAFKA_CLIENT_PASSWORDS=own|KAFKA_CFG_INTER_BROKER_LISTENER_NAME=SASL_PLAINTEXT|" +
			"KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL=PLAIN", refused: "KAFKA_INTER_BROKER_PASSWORD"},
		{env: strings.Join(bitnamiNode, "|") + "|KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CLIENT:PLAINTEXT,INTERNAL:PLAINTEXT," +
			"CONTROLLER:SASL_PLAINTEXT", refused: "KAFKA_CONTROLLER_PASSWORD"},
	} {
		b, env := &fakeContainer{}, strings.Split(c.env, "|")
		code := Run([]string{"configure"}, b.host(env...))
		stdout, stderr := b.stdout.String(), b.stderr.String()
		if refused := c.refused != ""; (code != 0) != refused {
			t.Errorf("%s: got exit code %d, want a refusal: %t\n%s%s", c.env, code, refused, stdout, stderr)
		}
		if !strings.Contains(stderr, c.refused) {
			t.Errorf("%s: %q is not in stderr:\n%s", c.env, c.refused, stderr)
		}
		if strings.Contains(stdout+stderr, "hunter2") {
			t.Errorf("%s: the output reveals the password:\n%s%s", c.env, stdout, stderr)
		}
		if strings.Contains(stdout, "WARN") != (c.warning != "") || !strings.Contains(stdout, c.warning) {
			t.Errorf("%s: want the warning %q, got:\n%s", c.env, c.warning, stdout)
		}
		var text strings.Builder
		p, _, _ := Configuration(env)
		if err := WriteProperties(&text, p); err != nil || !strings.Contains(text.String(), c.property) {
			t.Errorf("%+v: %v\n%s", c, err, text.String())
		}
	}
}

func TestZooKeeperPropertiesThatRequireAuthenticationAreRejected(t *testing.T) {
	b := &fakeContainer{}
	file := tempFile(t, "#sslQuorum=true\nenforce.auth.enabled = true\ndataDir="+t.TempDir())
	if code := Run([]string{"zookeeper-server-start", file}, b.host()); code != 1 || !strings.HasPrefix(b.stderr.String(), "enforce.auth") {
		t.Errorf("exit code %d: %s", code, b.stderr.String())
	}
}

func TestUnrelatedVariablesDoNotChangeTheKind(t *testing.T) {
	for _, unrelated := range [][]string{
		{"KAFKA_PORT=tcp://10.0.0.1:9092", "KAFKA_PORT_9092_TCP_PORT=9092", "ZOO_SERVICE_HOST=h", "ZOOKEEPER_CLIENT_PORT=tcp://10.0.0.2:2181"},
		{"KAFKA_HOST=kafka", "KAFKA_PORT=9092", "NODE_ID=7", "PORT=3000", "DB_PASSWORD_FILE=/none"},
		{"KAFKA_CONTROLLER_PORT=9093", "ZOO_PORT=2181"},
		{"ZOOKEEPER_CLIENT_PORT=2181", "KAFKA_CFG_LISTENERS=PLAINTEXT://:9092", "KAFKA_CFG_ZOOKEEPER_CONNECT=z",
			"KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=k:1", "KAFKA_REST_BOOTSTRAP_SERVERS=k:1"},
	} {
		for _, c := range []struct {
			name, variable string
			want           Kind
		}{
			{"zookeeper-1", "", ZooKeeperReplacement},
			{"kafka-1", "KAFKA_ZOOKEEPER_CONNECT=zookeeper", ZooKeeperBroker},
			{"zookeeper-lab-kafka-1", "KAFKA_ZOOKEEPER_CONNECT=zookeeper", ZooKeeperBroker},
			{"kafka-ui-7d9f8b6c5-x2x4z", "DYNAMIC_CONFIG_ENABLED=true", ConsoleOnly},
			{"zk-kafka-a", "KAFKA_ZOOKEEPER_CONNECT=zookeeper", ZooKeeperBroker},
			{"kafka-console", "DYNAMIC_CONFIG_ENABLED=true", ConsoleOnly},
			{"4734252553c5", "KAFKA_PROCESS_ROLES=broker", KRaft},
			{"kafka-ui-1", "KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=k:1", ConsoleOnly},
			{"schema-registry", "SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS=k:1", RegistryOnly},
		} {
			tr, err := translate(ParseEnviron(append(slices.Clone(unrelated), c.variable)), fakeHost{[]string{c.name}})
			if err != nil {
				t.Fatal(err)
			}
			if got := tr.kind(); got != c.want {
				t.Errorf("%s with %v is a %s", c.name, unrelated, got)
			}
		}
	}
}

func TestPropertiesThatAScriptHasWrittenAreNotLost(t *testing.T) {
	edited, copied := tempFile(t, "num.partitions=2\n"+generatedEnd), tempFile(t, "super.users=User:a\n")
	c := &container{env: Environ{"KAFKA_CFG_LISTENERS": "SSL://:1"}, fromFile: map[string]string{}}
	if err := c.readFiles([]string{edited, copied}); err != nil {
		t.Fatal(err)
	}
	if c.edited != edited {
		t.Errorf("the edited file is %q, want %q", c.edited, edited)
	}
	if got := c.env["KAFKA_SUPER_USERS"]; got != "User:a" {
		t.Errorf("got KAFKA_SUPER_USERS=%q, want User:a", got)
	}
	if c.env.has("KAFKA_LISTENERS") {
		t.Errorf("got KAFKA_LISTENERS=%q, want it unset", c.env["KAFKA_LISTENERS"])
	}
	if len(c.mounts) != 1 {
		t.Errorf("got mounts %v, want 1", c.mounts)
	}
}

func FuzzSettingsIn(f *testing.F) {
	f.Add(`export SERVER_JVMFLAGS="-Dzookeeper.sslQuorum=true -Xmx1g"`)
	f.Fuzz(func(t *testing.T, text string) {
		found := settingsIn(text+" -Dzookeeper.sslQuorum=true", "file")
		if len(nodeRules(ZooKeeperReplacement)[0].find(found)) == 0 {
			t.Errorf("%q hides the next option", text)
		}
	})
}

const metricsListen, privateMetrics = "http://0.0.0.0:9404", "http://127.0.0.1:9404"

// checkMetricsListener verifies where a server with these properties and overrides serves its metrics.
func checkMetricsListener(t *testing.T, props config.Properties, overrides []string, want string) {
	t.Helper()
	cfg, err := config.Load(props, overrides)
	if err != nil {
		t.Fatal(err)
	}
	if got := cfg.String("metrics.listener"); got != want {
		t.Errorf("%v with %v: got %q, want %s", props, overrides, got, want)
	}
	if advised := cfg.HidesMetrics(); advised != (want == privateMetrics) {
		t.Errorf("%v with %v: the log would have advice: %t", props, overrides, advised)
	}
}

func TestMetricsFollowSecurityThatIsAddedToAGeneratedFile(t *testing.T) {
	t.Parallel()
	const authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
	generated, _, err := Configuration(nil)
	if err != nil {
		t.Fatal(err)
	}
	checkMetricsListener(t, generated, []string{authorizer}, privateMetrics)
	checkMetricsListener(t, generated, []string{authorizer, "metrics.listener=" + metricsListen}, metricsListen)
}

func TestMetricsOfASecuredNodeArePrivate(t *testing.T) {
	const (
		authorizer = "KAFKA_AUTHORIZER_CLASS_NAME=org.apache.kafka.metadata.authorizer.StandardAuthorizer "
		listeners  = "KAFKA_LISTENERS=PLAINTEXT://:9092,B://:9094 KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:PLAINTEXT,B:"
		broker     = " KAFKA_PROCESS_ROLES=broker KAFKA_NODE_ID=1 KAFKA_CONTROLLER_QUORUM_VOTERS=2@c:1 KAFKA_CONTROLLER_LISTENER_NAMES=C " +
			"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://a:9092"
	)
	for _, c := range []struct{ env, want string }{
		{"", metricsListen},
		{"ZOOKEEPER_CLIENT_PORT=2181", metricsListen},
		{authorizer, privateMetrics},
		{authorizer + "KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND=true", privateMetrics},
		{authorizer + "KAFKA_METRICS_LISTENER=", privateMetrics},
		{authorizer + "KAFKA_METRICS_LISTENER=" + metricsListen, metricsListen},
		{authorizer + "KAFKA_CFG_METRICS_LISTENER=none", "none"},
		{listeners + "SASL_PLAINTEXT", privateMetrics},
		{listeners + "SSL", metricsListen},
		{listeners + "SSL KAFKA_SSL_CLIENT_AUTH=requested", privateMetrics},
		{listeners + "SSL KAFKA_LISTENER_NAME_B_SSL_CLIENT_AUTH=required", privateMetrics},
		{listeners + "PLAINTEXT,UNUSED:SASL_SSL KAFKA_SSL_CLIENT_AUTH=required", metricsListen},
		{listeners + "PLAINTEXT,C:PLAINTEXT" + broker, metricsListen},
		{listeners + "PLAINTEXT,C:SASL_PLAINTEXT" + broker, privateMetrics},
	} {
		p, _, err := Configuration(strings.Fields(c.env))
		if err != nil {
			t.Fatalf("%s: %v", c.env, err)
		}
		checkMetricsListener(t, p, nil, c.want)
	}
}
