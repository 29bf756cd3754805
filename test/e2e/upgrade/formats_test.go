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

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

const (
	enableFormats = "upgrade --feature brolga.version=8"
	createTiered  = "kafka-topics --create --topic tiered --config remote.storage.enable=true --config local.retention.ms=1 " +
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
	waittest.Eventually(t, func() error {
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

// mentionsLevel reports whether the output of a command names brolga's feature.
func (n node) mentionsLevel(command string) bool {
	words := strings.Fields(command)
	out := harness.BrolgaTools().Run(n.T, "", words[0], withBootstrap(n.Fleet, words)...).Stdout
	return strings.Contains(out, "brolga.version")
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
	ctx, cancel := context.WithTimeout(n.Context(), waittest.Timeout)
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
	waittest.Eventually(n.T, func() error {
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
	waittest.Eventually(n.T, func() error {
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
	expectDurability(n.T, n.Fleet, 1, "os")
	out := harness.BrolgaTools().Run(n.T, "", "brolga", "doctor", "--bootstrap-server", n.Bootstrap()).Stdout
	if !strings.Contains(out, "log.durability=os") {
		n.Errorf("doctor does not report log.durability=os:\n%s", out)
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

// TestLevels takes over a directory of Apache Kafka, and either raises brolga.version or returns to Kafka.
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
		n.expect(true, "upgraded to 8", "kafka-features "+enableFormats)
		expectDurability(t, n.Fleet, 1, "fsync")
		n.expectOwnFormats(id)
	})
	t.Run("return to Kafka", func(t *testing.T) {
		n := newNode(t, kafkaData)
		n.start(harness.Binary(t))
		n.register("string")
		n.read("orders")
		n.expectKafkaFormats()
		n.stop()
		n.startKafka()
		n.read("orders")
	})
}

// buildAtLevel6 is a development build that lacks key order and deletion protection. No release is that old.
const buildAtLevel6 = "6f715cd5b1ade97ed597c262837c355ff53f51e5"

// TestNewSettingsWaitForEveryNode verifies that they are rejected while a node that lacks them could return.
func TestNewSettingsWaitForEveryNode(t *testing.T) {
	harness.FullOnly(t)
	t.Parallel()
	const alter, raise = "brolga group alter g --set share.delivery.order=key", "kafka-features upgrade --feature brolga.version=7"
	const protect = "brolga topic create orders --config deletion.protection.enable=true"
	f := fleet.New(t, 3)
	startAll(t, f, olderBinary(t, buildAtLevel6))

	f.Server.Binary = harness.Binary(t)
	for _, n := range f.Nodes {
		expect(t, f, false, "share.delivery.order", alter)
		expect(t, f, false, "deletion.protection.enable", protect)
		expect(t, f, false, "", raise)
		expect(t, f, false, "", "kafka-features "+enableFormats)
		n.Stop(t)
		n.Start(t)
		f.AwaitBrokers(t, len(f.Nodes))
	}
	expect(t, f, false, "upgrade --feature brolga.version=7", alter)
	expect(t, f, true, "upgraded to 7", raise)
	expect(t, f, true, "changed", alter)

	expect(t, f, false, enableFormats, protect)
	expect(t, f, true, "upgraded to 8", "kafka-features "+enableFormats)
	expect(t, f, true, "created", protect)
	expect(t, f, false, "protected by deletion.protection.enable", "kafka-topics --delete --topic orders")
}
