package harness

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// apacheKafka runs the pinned release of Apache Kafka as a combined node, in a JVM small enough to run alongside the
// tests.
type apacheKafka struct {
	port int // port of the controller listener
}

// brokerClass is Kafka's main class.
const brokerClass = "kafka.Kafka"

// stopTimeout implements target. 143 is the exit code of a JVM after SIGTERM.
func (apacheKafka) stopTimeout() (time.Duration, int) { return 30 * time.Second, 143 }

func (k apacheKafka) command(t testing.TB, dir string, props map[string]string) *exec.Cmd {
	t.Helper()
	controller := fmt.Sprintf("127.0.0.1:%d", k.port)
	all := map[string]string{}
	for key, value := range props {
		all[key] = value
	}
	all["listeners"] += ",CONTROLLER://" + controller
	if all["advertised.listeners"] == "" {
		all["advertised.listeners"] = props["listeners"]
	}
	if m := all["listener.security.protocol.map"]; m != "" {
		all["listener.security.protocol.map"] = m + ",CONTROLLER:PLAINTEXT"
	}
	all["controller.listener.names"] = "CONTROLLER"
	all["controller.quorum.voters"] = "1@" + controller
	all["log.dirs"] = filepath.Join(dir, "data")
	file := filepath.Join(dir, "server.properties")
	if err := proctest.WriteConfig(file, proctest.Lines(all)); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(dir, "data", "meta.properties")); err != nil {
		FormatKafka(t, "-t", proctest.ClusterID, "-c", file)
	}
	cmd := java(t, "broker", brokerClass, file)
	if keys := all["sasl.oauthbearer.jwks.endpoint.url"]; keys != "" {
		cmd.Args = slices.Insert(cmd.Args, 1, "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls="+keys)
	}
	return cmd
}

// KafkaRelease is a release of Apache Kafka, identified by its profile in test/e2e/compat/java/pom.xml.
type KafkaRelease string

// The releases that scripts/deps.sh installs. The earlier ones are in the group brokers.
const (
	KafkaPinned KafkaRelease = "broker"
	Kafka39     KafkaRelease = "broker-3.9"
	Kafka33     KafkaRelease = "broker-3.3"
	Kafka24     KafkaRelease = "broker-2.4"
)

// Run starts a node with a formatted directory.
func (r KafkaRelease) Run(t testing.TB, properties string) *Process {
	t.Helper()
	return start(t, java(t, string(r), brokerClass, properties))
}

// StartZooKeeper starts the ZooKeeper server that a release before 4.0 includes, and returns its address.
func (r KafkaRelease) StartZooKeeper(t testing.TB) string {
	t.Helper()
	dir, port := t.TempDir(), fmt.Sprint(FreePort(t))
	file := writeConfig(t, dir, map[string]string{
		"dataDir": dir, "clientPortAddress": "127.0.0.1", "clientPort": port, "admin.enableServer": "false", "forceSync": "no",
	})
	p := start(t, java(t, string(r), "org.apache.zookeeper.server.ZooKeeperServerMain", file))
	address := "127.0.0.1:" + port
	if err := p.AwaitReady(t.Context(), func(context.Context) error { return proctest.Connect(address) }); err != nil {
		t.Fatalf("ZooKeeper did not start: %v\n%s%s", err, p.Stdout, p.Stderr)
	}
	return address
}

// Format runs kafka-storage format.
func (r KafkaRelease) Format(t testing.TB, args ...string) {
	t.Helper()
	if out, err := java(t, string(r), "kafka.tools.StorageTool", append([]string{"format"}, args...)...).CombinedOutput(); err != nil {
		t.Fatalf("format: %v\n%s", err, out)
	}
}

// RunKafkaServer starts a node of Apache Kafka with a formatted directory.
func RunKafkaServer(t testing.TB, properties string) *Process {
	t.Helper()
	return KafkaPinned.Run(t, properties)
}

// FormatKafka runs Apache Kafka's kafka-storage format.
func FormatKafka(t testing.TB, args ...string) {
	t.Helper()
	KafkaPinned.Format(t, args...)
}

// java returns the command that runs a class with the jars of a Maven profile of
// test/e2e/compat/java/pom.xml or test/e2e/apps/java/pom.xml, in a small JVM that starts quickly.
//
// A broker logs to standard output. All other programs only log warnings, to standard error.
func java(t testing.TB, profile, class string, args ...string) *exec.Cmd {
	t.Helper()
	jars := classPath(t, profile)
	logging, heap := "log4j2-tools.xml", "-Xmx256m"
	if class == brokerClass {
		logging, heap = "log4j2-broker.xml", "-Xmx400m"
	}
	configs := filepath.Join(Root(t), "test", "e2e", "compat", "java")
	options := []string{
		heap, "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Duser.timezone=UTC",
		"-Dlog4j2.configurationFile=" + filepath.Join(configs, logging),
		"-cp", filepath.Join(jars, "*") + ":" + filepath.Join(jars, "..", "driver-"+profile),
		class,
	}
	if strings.HasPrefix(profile, "broker-") { // these releases use Log4j 1
		options = slices.Insert(options, 0, "-Dlog4j.configuration=file:"+filepath.Join(configs, "log4j.properties"))
	}
	return exec.CommandContext(context.WithoutCancel(t.Context()), command(t, "java"), append(options, args...)...)
}
