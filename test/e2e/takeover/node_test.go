//go:build integration

package takeover

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func TestMain(m *testing.M) { proctest.Main(m) }

const timeout = 3 * time.Minute

// setup describes how Kafka is configured and how each process is stopped.
type setup struct {
	release     harness.KafkaRelease
	dynamic     bool // kraft.version is 1
	snapshots   bool
	metadataDir bool // metadata.log.dir is not one of log.dirs
	kill        bool
}

// node is one set of directories with a properties file that both programs use unchanged.
type node struct {
	*testing.T
	setup
	dir, properties string
	address, sasl   string
	process         *harness.Process
}

func newNode(t *testing.T, s setup) *node {
	n := &node{T: t, setup: s, dir: t.TempDir()}
	port := harness.FreePorts(t, 3)
	n.address, n.sasl = fmt.Sprint("127.0.0.1:", port), fmt.Sprint("127.0.0.1:", port+1)
	controller := fmt.Sprint("127.0.0.1:", port+2)
	clients := "PLAINTEXT://" + n.address + ",SASL_PLAINTEXT://" + n.sasl
	lines := []string{
		"process.roles=broker,controller", "node.id=7", "log.dirs=" + n.dir + "/a," + n.dir + "/b",
		"listeners=" + clients + ",CONTROLLER://" + controller, "controller.listener.names=CONTROLLER",
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
		"sasl.enabled.mechanisms=SCRAM-SHA-256",
		"listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS",
		"offsets.topic.replication.factor=1", "offsets.topic.num.partitions=2", "group.initial.rebalance.delay.ms=0",
		"transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1", "transaction.state.log.num.partitions=2",
		"share.coordinator.state.topic.replication.factor=1", "share.coordinator.state.topic.min.isr=1",
		"share.coordinator.state.topic.num.partitions=1", "group.share.min.heartbeat.interval.ms=100", "group.share.heartbeat.interval.ms=300",
		"log.cleaner.dedupe.buffer.size=2097152", "log.cleaner.backoff.ms=200", "console.listener=none", "metrics.listener=none",
	}
	n.properties = filepath.Join(n.dir, "server.properties")
	format := []string{"-t", "MkU3OEVBNTcwNTJENDM2Qg", "-c", n.properties}
	if s.dynamic {
		lines, format = append(lines, "controller.quorum.bootstrap.servers="+controller), append(format, "--standalone")
	} else {
		lines = append(lines, "controller.quorum.voters=7@"+controller)
	}
	if s.snapshots {
		lines = append(lines, "metadata.log.max.record.bytes.between.snapshots=1000")
	}
	if s.metadataDir {
		lines = append(lines, "metadata.log.dir="+n.dir+"/metadata")
	}
	n.check(os.WriteFile(n.properties, []byte(strings.Join(lines, "\n")), 0o600))
	s.release.Format(t, format...)
	return n
}

func (n *node) check(err error) {
	n.Helper()
	if err != nil {
		n.Fatal(err)
	}
}

func (n *node) metadataLog() string {
	if n.metadataDir {
		return n.dir + "/metadata/__cluster_metadata-0"
	}
	return n.dir + "/a/__cluster_metadata-0"
}

func (n *node) startKafka()  { n.await(n.release.Run(n.T, n.properties)) }
func (n *node) startBrolga() { n.await(harness.RunServer(n.T, n.dir, n.properties)) }

func (n *node) await(p *harness.Process) {
	n.process = p
	waittest.Within(n.T, timeout, func() error {
		select {
		case <-p.Done():
			n.Fatalf("the server exited:\n%s%s", p.Stdout, p.Stderr)
		default:
		}
		if !strings.Contains(p.Stdout.String(), "Server started") {
			return fmt.Errorf("the server has not started:\n%s", p.Stdout)
		}
		return nil
	})
}

// complaints matches the log lines of a server that has discarded data or could not read something.
var complaints = regexp.MustCompile(`(?m)^.*(\] (ERROR|FATAL) |[Ss]tray (log|partition|replica)|as stray|[Cc]orrupt).*$`)

// stop stops or kills the server and fails the test if it has logged a problem.
func (n *node) stop() {
	for _, line := range complaints.FindAllString(n.process.Stdout.String(), -1) {
		if !n.kill || !strings.Contains(line, "Could not find offset index file") { // brolga writes small indexes only when it stops
			n.Errorf("the server logged: %s", line)
		}
	}
	if n.kill {
		n.process.Kill()
		return
	}
	n.process.Signal(syscall.SIGTERM)
	n.process.Wait(n.T, timeout)
}
