//go:build integration

package upgrade

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/sched/waittest"
	"github.com/brolga-io/brolga/test/cluster/fleet"
	"github.com/brolga-io/brolga/test/harness"
)

const (
	// developmentBuild had two features. Its data must open, but it cannot share a cluster with this build.
	developmentBuild = "93bce1a8"
	enableFormats    = "upgrade --feature brolga.version=6"
	createTiered     = "kafka-topics --create --topic tiered --config remote.storage.enable=true --config local.retention.ms=1 " +
		"--config segment.bytes=1048576"
	records = 30 // of 100 kB each, in every topic of a node
)

// startAll starts every node with the given executable.
func startAll(t *testing.T, f *fleet.Fleet, program string) {
	t.Helper()
	f.ExportClusterID(f.ClusterID)
	f.Server.Binary = program
	for _, n := range f.Nodes {
		n.Start(t)
	}
	f.AwaitBrokers(t, len(f.Nodes))
}

// expect runs a tool until it has the given outcome and prints want. Registrations reach the controller asynchronously.
func expect(t *testing.T, f *fleet.Fleet, succeeds bool, want, command string) {
	t.Helper()
	words := strings.Fields(command)
	waittest.Eventually(t, timeout, func() error {
		r := harness.BrolgaTools().Run(t, "", words[0], withBootstrap(f, words)...)
		if (r.Code == 0) != succeeds || !strings.Contains(r.Stdout+r.Stderr, want) {
			return fmt.Errorf("%s: %+v, want %q", command, r, want)
		}
		return nil
	})
}

// withBootstrap returns the arguments of a command, with the address of f where the tool accepts it.
func withBootstrap(f *fleet.Fleet, command []string) []string {
	address := []string{"--bootstrap-server", f.Bootstrap()}
	if command[0] == "brolga" {
		return slices.Concat(command[1:], address)
	}
	return slices.Concat(address, command[1:])
}

func expectExit(t *testing.T, n *fleet.Node, want string) {
	t.Helper()
	if code := n.Wait(t, timeout); code == 0 || !strings.Contains(n.Log(), want) {
		t.Fatalf("node %d exited with %d, want an error with %q:\n%s", n.ID, code, want, n.Log())
	}
}

func TestFullRestartFromTheDevelopmentBuild(t *testing.T) {
	t.Parallel()
	older := olderBinary(t, developmentBuild)
	f := fleet.New(t, 3, "min.insync.replicas=2", "log.durability=fsync")
	startAll(t, f, older)
	expect(t, f, true, "Created", fmt.Sprintf("kafka-topics --create --topic %s --partitions %d --replication-factor 3", topic, partitions))
	load := begin(t, t.Context(), f)
	load.awaitProgress(t)
	f.Nodes[0].Kill() // leaves a journal
	f.Nodes[1].Stop(t)
	f.Nodes[2].Stop(t)

	startAll(t, f, harness.Binary(t))
	load.awaitProgress(t)
	awaitInSync(t, t.Context(), f.Admin(t))
	load.check(t, t.Context(), f)

	f.Nodes[0].Stop(t)
	f.Server.Binary = older
	f.Nodes[0].Start(t)
	expectExit(t, f.Nodes[0], "newer release")
}

// node is a cluster of one node with a schema registry and an object store.
type node struct {
	*testing.T
	*fleet.Fleet
	store, registry string
}

// newNode prepares a node. If kafkaData is not empty, the node gets a copy of that data directory.
func newNode(t *testing.T, kafkaData string) node {
	n := node{T: t, store: "file://" + t.TempDir(), registry: fmt.Sprint("http://127.0.0.1:", harness.FreePort(t))}
	n.Fleet = fleet.New(t, 1, "storage.url="+n.store, "schema.registry.listener="+n.registry, "mirror.config.dir="+t.TempDir(),
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS",
		"offsets.topic.replication.factor=1", "remote.log.manager.task.interval.ms=100", "log.retention.check.interval.ms=100",
		"log.initial.task.delay.ms=0", "console.allow.anonymous=true")
	if kafkaData != "" {
		n.check(os.CopyFS(n.Nodes[0].Get("log.dirs"), os.DirFS(kafkaData)))
	}
	return n
}

func (n node) check(err error) {
	n.Helper()
	if err != nil {
		n.Fatal(err)
	}
}

func (n node) start(program string) { startAll(n.T, n.Fleet, program) }
func (n node) stop()                { n.Nodes[0].Stop(n.T) }

func (n node) expect(succeeds bool, want, command string) {
	n.Helper()
	expect(n.T, n.Fleet, succeeds, want, command)
}

// mentionsLevel reports whether the output of a command names one of brolga's features.
func (n node) mentionsLevel(command string) bool {
	words := strings.Fields(command)
	out := harness.BrolgaTools().Run(n.T, "", words[0], withBootstrap(n.Fleet, words)...).Stdout
	return strings.Contains(out, "brolga.version") || strings.Contains(out, "brolga.storage.version")
}

func valueOf(offset int64) string { return strings.Repeat(fmt.Sprintf("%9d ", offset), 10_000) }

func (n node) write(topic string) {
	client := n.Client(n.T, kgo.DefaultProduceTopic(topic), kgo.ProducerBatchCompression(kgo.NoCompression()))
	defer client.Close()
	for i := range int64(records) {
		n.check(client.ProduceSync(n.Context(), kgo.StringRecord(valueOf(i))).FirstErr())
	}
}

func (n node) read(topics ...string) {
	n.Helper()
	ctx, cancel := context.WithTimeout(n.Context(), timeout)
	defer cancel()
	client := n.Client(n.T, kgo.ConsumeTopics(topics...))
	defer client.Close()
	for missing := records * len(topics); missing > 0; {
		fetches := client.PollFetches(ctx)
		n.check(fetches.Err())
		for _, r := range fetches.Records() {
			if string(r.Value) != valueOf(r.Offset) {
				n.Fatalf("%s has another record at offset %d", r.Topic, r.Offset)
			}
			missing--
		}
	}
}

// register returns the ID of a primitive Avro type, under a subject of the same name.
func (n node) register(primitive string) int {
	var result struct{ ID int }
	waittest.Eventually(n.T, timeout, func() error {
		body := strings.NewReader(fmt.Sprintf(`{"schema":"\"%s\""}`, primitive))
		req, err := http.NewRequestWithContext(n.Context(), http.MethodPost, n.registry+"/subjects/"+primitive+"/versions", body)
		n.check(err)
		req.Header.Set("Content-Type", "application/json")
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			return fmt.Errorf("failed to register %s: %s", primitive, resp.Status)
		}
		return json.NewDecoder(resp.Body).Decode(&result)
	})
	return result.ID
}

// expectOwnFormats checks that the node has all features, and that it does not reuse the ID of a schema that it has lost.
func (n node) expectOwnFormats(schemaID int) {
	n.expect(true, "", "brolga role add readers User:alice")
	n.expect(true, "", "brolga backup create")
	n.expect(false, "Can't downgrade", "kafka-features disable --feature brolga.version")
	if n.mentionsLevel("kafka-features describe") || n.mentionsLevel("brolga doctor") {
		n.Error("kafka-features or doctor still reports a level")
	}
	n.expect(true, "", "kafka-topics --delete --topic _schemas")
	n.stop()
	n.start(harness.Binary(n.T))
	waittest.Eventually(n.T, timeout, func() error {
		if r := harness.BrolgaTools().Run(n.T, "", "brolga", "schema", "take-over", "--yes", "--registry", n.registry); r.Code != 0 {
			return fmt.Errorf("failed to continue without the lost schemas: %+v", r)
		}
		return nil
	})
	if id := n.register("long"); id <= schemaID {
		n.Errorf("got the schema ID %d after %d", id, schemaID)
	}
}

// expectKafkaFormats checks that the node says what is disabled, and how to enable it.
func (n node) expectKafkaFormats() {
	waittest.Until(n.T, "the log names the command", func() bool { return strings.Contains(n.Nodes[0].Log(), enableFormats) })
	if !n.mentionsLevel("kafka-features describe") || !n.mentionsLevel("brolga doctor") {
		n.Error("kafka-features or doctor does not report the level")
	}
	for _, command := range []string{
		createTiered, "brolga backup create", "brolga role add readers User:alice", "brolga mirror create old",
		"brolga cluster rebalance --dry-run", "kafka-acls --add --allow-principal Group:sales --operation Read --topic orders",
	} {
		n.expect(false, enableFormats, command)
	}
	n.expect(false, "The lowest level above 0 is 6", "kafka-features upgrade --feature brolga.version=5")
}

// startKafka runs Apache Kafka on the node's data directory.
func (n node) startKafka() {
	n.Kafka = harness.KafkaPinned
	n.Nodes[0].Start(n.T)
	n.AwaitBrokers(n.T, 1)
	n.Kafka = ""
}

// TestLevels takes over a directory of Apache Kafka with this build, and with the development build at the levels of its features.
func TestLevels(t *testing.T) {
	t.Parallel()
	kafka := newNode(t, "")
	harness.KafkaPinned.Format(t, "--cluster-id", kafka.ClusterID, "--config", kafka.Nodes[0].Config(t))
	kafka.startKafka()
	kafka.expect(true, "Created", "kafka-topics --create --topic orders")
	kafka.write("orders")
	kafka.Nodes[0].Kill()
	kafkaData := kafka.Nodes[0].Get("log.dirs")

	t.Run("takeover", func(t *testing.T) {
		n := newNode(t, kafkaData)
		n.start(harness.Binary(t))
		id := n.register("string")
		n.expectKafkaFormats()
		n.expect(true, "upgraded to 6", "kafka-features "+enableFormats)
		n.expectOwnFormats(id)
	})
	t.Run("new cluster", func(t *testing.T) {
		n := newNode(t, "")
		n.start(olderBinary(t, developmentBuild))
		n.expect(true, "Created", "kafka-topics --create --topic orders")
		n.write("orders")
		n.upgradeFrom(5, 2)
	})
	sample := [][2]int{{0, 0}, {0, 2}, {2, 0}}
	for version := range 6 {
		for storage := range 3 {
			t.Run(fmt.Sprintf("version %d storage %d", version, storage), func(t *testing.T) {
				if !slices.Contains(sample, [2]int{version, storage}) {
					harness.NightlyOnly(t)
				}
				n := newNode(t, kafkaData)
				n.start(olderBinary(t, developmentBuild))
				n.expect(true, "upgraded", fmt.Sprintf("kafka-features upgrade --feature brolga.version=%d --feature brolga.storage.version=%d",
					version, storage))
				n.upgradeFrom(version, storage)
			})
		}
	}
}

// upgradeFrom has the running development build use what its levels allow, and then continues with this build.
func (n node) upgradeFrom(version, storage int) {
	topics := []string{"orders"}
	id := n.register("string")
	if storage >= 1 {
		n.expect(true, "Created", createTiered)
		n.write("tiered")
		waittest.Until(n.T, "a segment is only in the store", func() bool {
			offsets, err := n.Admin(n.T).ListLocalLogStartOffsets(n.Context(), "tiered")
			return err == nil && offsets["tiered"][0].Offset > 0
		})
		topics = append(topics, "tiered")
	}
	if storage >= 2 {
		n.expect(true, "", "brolga backup create old")
	}
	n.stop()

	n.start(harness.Binary(n.T))
	n.read(topics...)
	if version == 0 && storage == 0 {
		n.expectKafkaFormats()
		n.stop()
		n.startKafka()
		n.read(topics...)
		return
	}
	n.expectOwnFormats(id)
	if storage >= 2 {
		restored := newNode(n.T, "")
		restored.Restore(n.T, "--from", n.store, "--at", "old")
		restored.read(topics...)
		restored.expect(true, "", "brolga role add readers User:alice")
		if restored.mentionsLevel("kafka-features describe") {
			n.Error("the restored cluster has a level of the development build")
		}
		if next := restored.register("int"); next < 1_000_000 {
			n.Errorf("the restored cluster has not skipped schema IDs: got %d", next)
		}
	}
}
