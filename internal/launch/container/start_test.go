package container

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/broker/backup/clusterrestore"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// fakeContainer is a container whose server, console and tools only record how they were called.
type fakeContainer struct {
	stdout, stderr bytes.Buffer
	calls          []string
}

func (b *fakeContainer) host(env ...string) Host {
	note := func(what string, args []string) int {
		b.calls = append(b.calls, what+" "+strings.Join(args, " "))
		return 0
	}
	return Host{
		Stdin: strings.NewReader(""), Stdout: &b.stdout, Stderr: &b.stderr, Environ: env,
		Setenv: func(name, value string) error { note("setenv", []string{name, value}); return nil },
		Server: func(args []string, s Options, _, _ io.Writer) int {
			if s.Signals == nil {
				panic("BUG: a server without surroundings")
			}
			s.Started()
			text, err := os.ReadFile(args[0])
			if err != nil {
				panic("BUG: " + err.Error())
			}
			return note("server", strings.Split(strings.TrimSpace(string(text)), "\n"))
		},
		Service: func(command string, args []string, _ chan os.Signal, _, _ io.Writer) int { return note(command, args) },
		Tool:    func(_, _ io.Writer, args ...string) int { return note("tool", args) },
	}
}

func TestRunConsole(t *testing.T) {
	b := &fakeContainer{}
	code := Run([]string{"run", "SERVER_PORT=8081"},
		b.host("KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=k:1", "SERVER_ADDRESS=127.0.0.1"))
	want := "setenv SERVER_PORT 8081\nconsole --listener http://127.0.0.1:8081 --state-file /var/lib/kafka/data/console-clusters.json"
	if got := strings.Join(b.calls, "\n"); code != 0 || got != want {
		t.Errorf("%d: %s\n%s", code, got, b.stderr.String())
	}
}

func TestRunSingle(t *testing.T) {
	b := &fakeContainer{}
	data := filepath.Join(t.TempDir(), "data")
	code := Run([]string{"run", "KAFKA_BROKER_ID=7"},
		b.host("KAFKA_LOG_DIRS="+data, "KAFKA_LOG4J_LOGGERS=kafka=WARN,x", "KAFKA_JMX_PORT=9999", "KAFKA_LISTENERS=PLAINTEXT://127.0.0.1:9092"))
	if code != 0 {
		t.Fatalf("got exit code %d, want 0\n%s", code, b.stderr.String())
	}
	if len(b.calls) != 2 {
		t.Fatalf("got calls %q, want 2", b.calls)
	}
	for _, want := range []string{"broker.id=7", "log.dirs=" + data} {
		if !strings.Contains(b.calls[1], want) {
			t.Fatalf("%q is not in the call %q", want, b.calls[1])
		}
	}
	for _, line := range []string{"===> Overriding env params with args ...\n===> User\nuid=", "===> Configuring ...\n",
		"INFO Ignoring JVM settings", ": KAFKA_JMX_PORT (brolga.container)\n",
		"INFO Ignoring invalid log level settings: x (brolga.container)\n",
		"===> Running preflight checks ... \n===> Check if " + data + " is writable ...\n", "===> Launching ... \n===> Launching kafka ... \n",
		"INFO Ready as a single node; advertised listeners: PLAINTEXT://127.0.0.1:9092"} {
		if !strings.Contains(b.stdout.String(), line) {
			t.Errorf("%q is not in\n%s", line, b.stdout.String())
		}
	}
}

// TestRunFormats verifies that the nodes of a multi-controller cluster are formatted once with the given cluster ID,
// and that data of another cluster is an error.
func TestRunFormats(t *testing.T) {
	data := t.TempDir()
	env := []string{"KAFKA_LOG_DIRS=" + data, "KAFKA_PROCESS_ROLES=broker,controller", "KAFKA_NODE_ID=1",
		"KAFKA_CONTROLLER_QUORUM_VOTERS=1@a:9093,2@b:9093",
		"KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER", "KAFKA_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093",
		"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://a:9092"}
	run := func(args ...string) (*fakeContainer, int) {
		b := &fakeContainer{}
		return b, Run(args, b.host(env...))
	}
	if b, code := run("run"); code != 1 || !strings.HasPrefix(b.stderr.String(), "CLUSTER_ID is required.\n") {
		t.Errorf("without an id: %d %s", code, b.stderr.String())
	}
	if b, code := run("run", "--image", "apache"); code != 0 ||
		!strings.HasPrefix(b.calls[0], "tool kafka-storage format --ignore-formatted --cluster-id 5L6g3nShT-eMCtK--X86sw -c ") {
		t.Errorf("as Apache's image: %d %q", code, b.calls)
	}
	if b, code := run("run", "CLUSTER_ID=Zg7nR3vXQ0a5wBfK1mPd8A"); code != 0 ||
		!strings.Contains(b.calls[1], "--cluster-id Zg7nR3vXQ0a5wBfK1mPd8A") {
		t.Errorf("with an id: %d %q", code, b.calls)
	}
	if err := logdir.WriteMetaProperties(vfs.OS, data,
		logdir.MetaProperties{Version: 1, NodeID: 1, ClusterID: "Zg7nR3vXQ0a5wBfK1mPd8A"}); err != nil {
		t.Fatal(err)
	}
	if b, code := run("run"); code != 0 || strings.Contains(strings.Join(b.calls, "\n"), "format") {
		t.Errorf("formatted already: %d %q %s", code, b.calls, b.stderr.String())
	}
	if b, code := run("run", "CLUSTER_ID=4L6g3nShT-eMCtK--X86sw"); code != 1 ||
		!strings.Contains(b.stderr.String(), "Expected 4L6g3nShT-eMCtK--X86sw, but read Zg7nR3vXQ0a5wBfK1mPd8A") {
		t.Errorf("another cluster's: %d %s", code, b.stderr.String())
	}
}

// TestOnlyNewControllersMayFormADynamicQuorum verifies that no container is formatted as the only voter, and that one with data in
// another directory does not count as empty.
func TestOnlyNewControllersMayFormADynamicQuorum(t *testing.T) {
	const id = "Zg7nR3vXQ0a5wBfK1mPd8A"
	for _, hasData := range []bool{false, true} {
		first, second := t.TempDir(), t.TempDir()
		if hasData {
			if err := logdir.WriteMetaProperties(vfs.OS, second, logdir.MetaProperties{Version: 1, NodeID: 1, ClusterID: id}); err != nil {
				t.Fatal(err)
			}
		}

		b := &fakeContainer{}
		code := Run([]string{"run"}, b.host("CLUSTER_ID="+id, "KAFKA_LOG_DIRS="+first+","+second, "KAFKA_PROCESS_ROLES=controller",
			"KAFKA_NODE_ID=1", "KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=a:9093,b:9093", "KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER",
			"KAFKA_LISTENERS=CONTROLLER://:9093"))
		if code != 0 {
			t.Fatalf("got exit code %d, want 0\n%s", code, b.stderr.String())
		}
		if !strings.HasSuffix(b.calls[0], " --no-initial-controllers") {
			t.Errorf("got the call %q, want --no-initial-controllers", b.calls[0])
		}
		if _, err := os.Stat(filepath.Join(first, "initial-voters-undecided")); (err == nil) == hasData {
			t.Errorf("with data: %t; got %v when looking for the mark", hasData, err)
		}
	}
}

func TestRunErrors(t *testing.T) {
	for _, args := range [][]string{
		nil, {"walk"}, {"run", "x"}, {"run", "KAFKA_OPTS=-Djava.security.auth.login.config=/none"},
		{"run", "KAFKA_SSL_KEY_CREDENTIALS=none"}, {"run", "BROLGA_TOPICS=a:b", "KAFKA_LOG_DIRS=" + t.TempDir()},
	} {
		b := &fakeContainer{}
		if code := Run(args, b.host()); code != 1 || b.stderr.Len() == 0 {
			t.Errorf("%v: %d %q", args, code, b.stderr.String())
		}
	}
}

func TestReadMounted(t *testing.T) {
	file := filepath.Join(t.TempDir(), "server.properties")
	if err := os.WriteFile(file, []byte("node.id=4\nprocess.roles=broker\nlog.retention.ms=5\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c := &container{env: Environ{"KAFKA_NODE_ID": "5"}, fromFile: map[string]string{}}
	if err := c.readMounted(file); err != nil {
		t.Fatal(err)
	}
	if got := c.env["KAFKA_NODE_ID"]; got != "5" {
		t.Errorf("got KAFKA_NODE_ID=%q, want 5 from the environment", got)
	}
	if got := c.env["KAFKA_LOG_RETENTION_MS"]; got != "5" {
		t.Errorf("got KAFKA_LOG_RETENTION_MS=%q, want 5 from the file", got)
	}
	if got := KindOf(c.env); got != KRaft {
		t.Errorf("got kind %v, want KRaft", got)
	}
	if err := c.readMounted(""); err != nil {
		t.Error(err)
	}
}

// TestVolumes verifies that data is stored in whichever known volume is mounted.
func TestVolumes(t *testing.T) {
	mountinfo := filepath.Join(t.TempDir(), "mountinfo")
	const lines = "36 35 98:0 /mnt1 /var/lib/zookeeper/data rw,noatime master:1 - ext3 /dev/root rw\n" +
		"37 35 98:0 /mnt2 /bitnami/kafka rw,noatime master:1 - ext3 /dev/root rw\n"
	if err := os.WriteFile(mountinfo, []byte(lines), 0o600); err != nil {
		t.Fatal(err)
	}
	m := readMounts(mountinfo)
	if keeper, broker := m.dir(zooKeeperVolumes), m.dir(brokerVolumes); keeper != "/var/lib/zookeeper/data/brolga" ||
		broker != "/bitnami/kafka/data" {
		t.Errorf("%s and %s", keeper, broker)
	}
	if none := readMounts(mountinfo + ".none"); none.dir(zooKeeperVolumes) != dataDir || none.dir(brokerVolumes) != dataDir {
		t.Errorf("without volumes %s", none.dir(brokerVolumes))
	}
}

func TestDataIsFoundInAnyMountedVolume(t *testing.T) {
	for _, c := range []struct {
		mounted   mounts
		formatted []string
		want      string
	}{
		{mounts{"/", dataDir, "/tmp"}, []string{"/tmp/kafka-logs"}, "/tmp/kafka-logs"},
		{mounts{"/tmp/kraft-combined-logs", "/tmp/kafka-logs"}, []string{"/tmp/kafka-logs"}, "/tmp/kafka-logs"},
		{mounts{dataDir, "/tmp"}, []string{dataDir, "/tmp/kafka-logs"}, dataDir},
		{mounts{"/", dataDir}, []string{"/tmp/kafka-logs"}, dataDir},
	} {
		if got := c.mounted.brokerDir(func(dir string) bool { return slices.Contains(c.formatted, dir) }); got != c.want {
			t.Errorf("mounts %v with data in %v: got %s, want %s", c.mounted, c.formatted, got, c.want)
		}
	}
}

// TestRunPassesKafkasVolumeToTheServer starts on a volume whose node ID is not the default, and whose cluster ID Kafka
// has stored in canonical form.
func TestRunPassesKafkasVolumeToTheServer(t *testing.T) {
	b, dir := &fakeContainer{}, t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{
		"meta.properties":                   {Data: []byte("version=1\nnode.id=0\ncluster.id=MkU3OEVBNTcwNTJENDM2Qg\n")},
		"__cluster_metadata-0/quorum-state": {Data: []byte("{}")},
	}); err != nil {
		t.Fatal(err)
	}
	host := b.host("KAFKA_LOG_DIRS="+dir, "CLUSTER_ID=MkU3OEVBNTcwNTJENDM2Qk")
	if code := Run([]string{"run"}, host); code != 0 || len(b.calls) != 1 {
		t.Errorf("exit code %d, calls %q, %s", code, b.calls, b.stderr.String())
	}
	if p, _, err := Configuration(host.Environ); err != nil || p["node.id"] != "0" {
		t.Errorf("got node.id=%s, %v", p["node.id"], err)
	}
}

func TestRunLeavesForeignDirectoriesUnchanged(t *testing.T) {
	for name, want := range map[string]string{
		"meta.properties": "Apache Kafka", "__cluster_metadata-0/quorum-state": "Apache Kafka", "t-0/x.log": "meta.properties is missing",
	} {
		b, dir := &fakeContainer{}, t.TempDir()
		file, empty := filepath.Join(dir, "old", name), filepath.Join(dir, "empty")
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte("broker.id=1\n"), 0o600)); err != nil {
			t.Fatal(err)
		}
		code := Run([]string{"run"}, b.host("KAFKA_LOG_DIRS="+empty+","+filepath.Join(dir, "old"), "CLUSTER_ID=Zg7nR3vXQ0a5wBfK1mPd8A"))
		if code != 1 {
			t.Errorf("%s: got exit code %d, want 1", name, code)
		}
		if !strings.Contains(b.stderr.String(), want) {
			t.Errorf("%s: %q is not in stderr:\n%s", name, want, b.stderr.String())
		}
		if _, err := os.Stat(empty); err == nil {
			t.Errorf("%s: the other log directory was created", name)
		}
		if len(b.calls) > 0 {
			t.Errorf("%s: got calls %q, want none", name, b.calls)
		}
	}
}

// A Compose file that is reused for a restore has the source's cluster ID, as does the default of Apache's image.
func TestRunDoesNotFormatARestoreWithTheSourcesClusterID(t *testing.T) {
	data := t.TempDir()
	plan := clusterrestore.Plan{SourceClusterID: apacheClusterID, Records: []wire.Record{&wire.RestoreRecord{}}}
	if err := plan.Write(vfs.OS, data); err != nil {
		t.Fatal(err)
	}
	for args, rejected := range map[string]bool{
		"run --image apache": true, "run CLUSTER_ID=" + apacheClusterID: true, "run CLUSTER_ID=Zg7nR3vXQ0a5wBfK1mPd8A": false,
	} {
		b := &fakeContainer{}
		code := Run(strings.Fields(args), b.host("KAFKA_LOG_DIRS="+data, "KAFKA_PROCESS_ROLES=broker,controller", "KAFKA_NODE_ID=1",
			"KAFKA_CONTROLLER_QUORUM_VOTERS=1@a:9093,2@b:9093", "KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER",
			"KAFKA_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093", "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://a:9092"))
		formatted := strings.Contains(strings.Join(b.calls, "\n"), "kafka-storage format")
		stderr := b.stderr.String()
		if formatted == rejected {
			t.Errorf("%s: got formatted %t, want %t\n%s", args, formatted, !rejected, stderr)
		}
		if (code != 0) != rejected {
			t.Errorf("%s: got exit code %d, want a failure: %t\n%s", args, code, rejected, stderr)
		}
		if advised := strings.Contains(stderr, "Set CLUSTER_ID to a new ID"); advised != rejected {
			t.Errorf("%s: advises a new CLUSTER_ID: %t, want %t\n%s", args, advised, rejected, stderr)
		}
	}
}
