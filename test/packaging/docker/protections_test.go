//go:build integration

package docker

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// expect runs a shell command in a service, and checks that its output contains want.
func (p *project) expect(service, command, want string) {
	p.Helper()
	r := run(p.T, "", slices.Concat(p.compose, []string{"exec", "-T", service, "sh", "-ec", command})...)
	if !strings.Contains(r.stdout+r.stderr, want) {
		p.Errorf("%s exited with %d, want %q in:\n%s%s", command, r.code, want, r.stdout, r.stderr)
	}
}

func TestZooKeeperFileKeepsItsTopicDefaults(t *testing.T) {
	p := upAs(t, "replicated", "test/packaging/docker/testdata/compose/replicated.yml")
	p.awaitAll()
	const topic = " --bootstrap-server localhost:9092 --topic orders"
	p.expect("kafka1", "kafka-topics --create"+topic, "Created")
	p.expect("kafka1", "kafka-topics --describe"+topic, "PartitionCount: 4\tReplicationFactor: 2\tConfigs: min.insync.replicas=2")
	p.expect("kafka1", "brolga produce --value pizza orders -b localhost:9092; brolga consume orders -b localhost:9092", "pizza")
	p.expect("kafka1", "kafka-acls --add --allow-principal User:a --operation Read"+topic, "deploy/authorizer.yml")
	if log := p.do("logs", "kafka1", "kafka2"); !strings.Contains(log, "The brokers disagree on delete.topic.enable") {
		t.Errorf("the disagreement is not reported:\n%s", log)
	}
	p.do("restart", "zookeeper")
	p.awaitAll()
	p.expect("kafka1", "kafka-topics --delete"+topic, "TopicDeletionDisabled")
}

// TestAuthorizerFile verifies the KRaft file to which a rejected ZooKeeper file is referred.
func TestAuthorizerFile(t *testing.T) {
	t.Setenv("KAFKA_ADMIN_PASSWORD", "admin-secret")
	p := upAs(t, "acls", "deploy/authorizer.yml")
	p.awaitAll()
	login := func(user, mechanism, module string) string {
		p.expect("kafka", fmt.Sprintf(`printf 'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=%s\nsasl.jaas.config=`+
			`org.apache.kafka.common.security.%sLoginModule required username="%s" password="%[3]s-secret";' >/tmp/%[3]s`,
			mechanism, module, user), "")
		return " --bootstrap-server localhost:9092 --command-config /tmp/" + user
	}
	admin, guest := login("admin", "PLAIN", "plain.Plain"), login("guest", "SCRAM-SHA-256", "scram.Scram")
	const setPassword = "kafka-configs --alter --add-config 'SCRAM-SHA-256=[password=guest-secret]' --user "
	p.expect("kafka", setPassword+"guest"+admin, "Completed")
	p.expect("kafka", setPassword+"admin"+guest, "AuthorizationException")
	p.expect("kafka", "kafka-topics --create --topic orders"+guest, "AuthorizationException")
	p.expect("kafka", "kafka-acls --add --allow-principal User:guest --operation Create --topic orders"+admin, "Adding ACLs")
	p.expect("kafka", "kafka-topics --create --topic orders"+guest, "Created topic")
}

// TestFilesOfOtherImagesAreRead runs the start scripts of Compose files, which write to the original images' paths.
func TestFilesOfOtherImagesAreRead(t *testing.T) {
	const (
		sasl  = "export KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:9092,PLAINTEXT://:9094; "
		jaas  = `echo 'KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required user_shop="own"; };' >`
		audit = "export KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=k:1 KAFKA_CLUSTERS_0_AUDIT_TOPICAUDITENABLED=true; "
		show  = "/opt/bitnami/scripts/kafka/setup.sh; cat /opt/bitnami/kafka/config/server.properties"
	)
	for script, want := range map[string]string{
		sasl + show: "no default passwords",
		sasl + jaas + "/opt/bitnami/kafka/config/kafka_jaas.conf; " + show:                               `required user_shop="own";`,
		sasl + "mkdir /bitnami/kafka/config; " + jaas + "/bitnami/kafka/config/kafka_jaas.conf; " + show: `required user_shop="own";`,
		"echo delete.topic.enable=false >>/opt/kafka/config/server.properties; " + show:                  "delete.topic.enable=false",
		"echo secureClientPort=2182 >/etc/kafka/zookeeper.properties; export ZOO_MY_ID=1; " + show:       "secureClientPort in /etc/kafka",
		"sed -i s/node.id=1/node.id=2/ /opt/kafka/config/server.properties; start-kafka.sh":              "is not supported",
		"touch /etc/confluent/docker/kafka.properties.template; " + show:                                 "template is not supported",
		"KAFKA_LISTENERS=SSL://:9092,PLAINTEXT://:9094 /etc/confluent/docker/launch":                     "requires a certificate",
		sasl + "kafka-server-start.sh /opt/kafka/config/server.properties":                               "LISTENERS is not applied",
		audit + "kafka-server-start /etc/kafka/server.properties":                                        "need audit.log.file",
		"KAFKA_OPTS=-javaagent:/jmx_prometheus_javaagent.jar=7071:/a.yml " + show:                        "port 9404",
		"grep -c BEGIN /etc/ssl/certs/ca-certificates.crt && echo trusted":                               "trusted",
	} {
		if r := run(t, "", "docker", "run", "--rm", "brolga/brolga", "sh", "-ec", script); !strings.Contains(r.stdout+r.stderr, want) {
			t.Errorf("%s: want %q in:\n%s%s", script, want, r.stdout, r.stderr)
		}
	}
}

// startContainer runs `docker run` with these arguments in the background until the end of the test, and returns the container's ID.
func startContainer(t *testing.T, args ...string) string {
	t.Helper()
	id := strings.TrimSpace(must(t, append([]string{"docker", "run", "--detach"}, args...)...))
	t.Cleanup(func() {
		if t.Failed() {
			logs, _ := exec.Command("docker", "logs", "--tail", "40", id).CombinedOutput()
			t.Logf("%s", logs)
		}
		exec.Command("docker", "rm", "--force", "--volumes", id).Run()
	})
	return id
}

func TestMetricsOfASecuredNodeArePrivate(t *testing.T) {
	const (
		class    = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
		secured  = "export KAFKA_AUTHORIZER_CLASS_NAME=" + class + " KAFKA_SUPER_USERS=User:ANONYMOUS; "
		appended = `printf 'authorizer.class.name=` + class + `\nsuper.users=User:ANONYMOUS\n' >>/etc/kafka/server.properties; `
		steps    = "/etc/confluent/docker/"
		server   = "kafka-server-start /etc/kafka/server.properties"
	)
	for name, c := range map[string]struct {
		script string
		open   bool
	}{
		"unsecured":               {steps + "run", true},
		"secured":                 {secured + steps + "run", false},
		"opened":                  {secured + "KAFKA_METRICS_LISTENER=http://0.0.0.0:9404 " + steps + "run", true},
		"secured after configure": {steps + "configure; " + appended + steps + "launch", false},
		"unsecured file":          {server, true},
		"secured file":            {appended + server, false},
		"secured brolga server":   {appended + "brolga server /etc/kafka/server.properties", false},
		"opened file":             {appended + server + " --override metrics.listener=http://0.0.0.0:9404", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			id := startContainer(t, "brolga/brolga", "sh", "-ec", c.script)
			awaitHealthy(t, id)

			scrape := runInContainer(t, id, "", "sh", "-c", "curl -fsS http://$(hostname -i):9404/metrics")
			if open := scrape.code == 0; open != c.open {
				t.Errorf("the metrics are open: %t, want %t. %s", open, c.open, scrape.stderr)
			}
			if advised := strings.Contains(must(t, "docker", "logs", id), "Metrics are on loopback"); advised == c.open {
				t.Errorf("the log has advice: %t", advised)
			}
			must(t, "docker", "exec", id, "sh", "-c", "curl -fsS http://$(hostname -i):8080/readyz")
		})
	}
}

// awaitLog waits until the standard output of a container contains want.
func awaitLog(t *testing.T, container, want string) {
	t.Helper()
	waittest.Eventually(t, func() error {
		if !strings.Contains(must(t, "docker", "logs", container), want) {
			return fmt.Errorf("the log lacks %q", want)
		}
		return nil
	})
}

func TestKafkaUIAuditsToStandardOutput(t *testing.T) {
	for name, variable := range map[string]string{"console": "SERVER_PORT=8080", "broker": "KAFKA_NODE_ID=1"} {
		t.Run(name, func(t *testing.T) {
			id := startContainer(t, "-e", variable, "-e", "KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=localhost:9092",
				"-e", "KAFKA_CLUSTERS_0_AUDIT_TOPICAUDITENABLED=true", "-e", "AUTH_TYPE=LOGIN_FORM", "-e", "SPRING_SECURITY_USER_PASSWORD=pw",
				"brolga/brolga")
			awaitHealthy(t, id)
			awaitLog(t, id, "WARN Ignoring KAFKA_CLUSTERS_0_AUDIT_TOPICAUDITENABLED")

			must(t, "docker", "exec", id, "curl", "-fsS", "--json", `{"user":"user","password":"pw"}`, "http://localhost:8080/api/v1/login")
			awaitLog(t, id, `"event":`)
		})
	}
}

func TestChartsReportPrivateMetrics(t *testing.T) {
	p := upAs(t, "private", "test/packaging/docker/testdata/private-metrics.yml")
	p.awaitAll()
	awaitProblem := func(want bool) {
		t.Helper()
		waittest.Eventually(t, func() error {
			charts := p.do("exec", "-T", "kafka1", "curl", "-fsS", "http://localhost:8080/api/v1/clusters/brolga/history")
			if strings.Contains(charts, "KAFKA_METRICS_LISTENER") != want {
				return fmt.Errorf("the charts are %s", charts)
			}
			return nil
		})
	}
	awaitProblem(true)

	t.Setenv("SECOND_METRICS", "http://0.0.0.0:9404")
	p.do("up", "--detach", "kafka2")
	p.awaitAll()
	waittest.Eventually(t, func() error {
		metrics := p.do("exec", "-T", "kafka1", "curl", "-sS", "http://localhost:8080/api/v1/clusters/brolga/brokers/2/metrics")
		if !strings.Contains(metrics, `"known":true`) {
			return fmt.Errorf("the second broker's metrics are %s", metrics)
		}
		return nil
	})
	awaitProblem(false)
}
