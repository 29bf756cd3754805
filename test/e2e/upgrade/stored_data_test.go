//go:build integration

package upgrade

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// formatCommits has one commit for each level of brolga.version whose data every later release must open.
var formatCommits = []struct {
	level  int
	commit string
}{
	{6, buildAtLevel6},
	{7, "bbf56519f0a9674127f23247ef3e5717e5a88c43"},
	{8, "ac77794393c937c4dc40d180e85329c1cfbd1bf7"},
}

// TestStoredDataOpens verifies that this build opens the data directory, the backup and the table that each format version wrote.
func TestStoredDataOpens(t *testing.T) {
	harness.FullOnly(t)
	t.Parallel()
	endings := []struct {
		name, durability string
		killed           bool
	}{
		{"stop", "os", false},
		{"kill", "os", true},
		{"kill with a journal", "fsync", true},
	}
	for _, format := range formatCommits {
		for _, ending := range endings {
			t.Run(fmt.Sprintf("level %d/%s", format.level, ending.name), func(t *testing.T) {
				t.Parallel()
				n := newArchive(t, "log.durability="+ending.durability)
				n.start(olderBinary(t, format.commit))
				n.fill(format.level)
				n.brolga("backup create old")
				n.addOrders(batch, 2*batch) // not in the backup, and perhaps not yet in the table
				if ending.killed {
					n.begin("interrupted")
					n.Nodes[0].Kill()
				} else {
					n.stop()
				}

				n.start(harness.Binary(t))
				n.expectContents(format.level, 2*batch)
				n.expectQueueResumes()
				n.addOrders(2*batch, 3*batch)
				n.expectTable(3 * batch)
				n.brolga("backup verify --all")
				n.brolga("restore topic orders --as orders-restored --at old")
				n.expectValues("orders-restored", orders(0, batch))
				n.stop()

				restored := newArchive(t, "storage.url="+n.store)
				restored.Restore(t, "--from", n.store, "--at", "old", "--brokers", "1")
				restored.expectContents(format.level, batch)
			})
		}
	}
}

// batch is the number of orders that a test adds at once.
const batch = 100

// archive is a node that also has tables.
type archive struct {
	node
	catalog string
}

func newArchive(t *testing.T, overrides ...string) archive {
	n := archive{node: newNode(t, ""), catalog: fmt.Sprint("http://127.0.0.1:", harness.FreePort(t))}
	n.Nodes[0].Set("tables.url=file://"+t.TempDir(), "tables.listener="+n.catalog, "tables.interval.ms=1000", "tables.allowed.topics=orders",
		"transaction.state.log.num.partitions=1", "transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1",
		"share.coordinator.state.topic.num.partitions=1", "share.coordinator.state.topic.replication.factor=1",
		"share.coordinator.state.topic.min.isr=1", "group.share.min.heartbeat.interval.ms=100", "group.share.heartbeat.interval.ms=300")
	n.Nodes[0].Set(overrides...)
	return n
}

// brolga runs a command of the build that the node runs.
func (n archive) brolga(command string) {
	n.Helper()
	args := append(strings.Fields(command), "--bootstrap-server", n.Bootstrap())
	cmd := exec.CommandContext(n.Context(), n.Server.Binary, args...)
	cmd.Env = append(os.Environ(), "BROLGA_CONFIG_DIR="+n.TempDir())
	if out, err := cmd.CombinedOutput(); err != nil {
		n.Fatalf("brolga %s: %v\n%s", command, err, out)
	}
}

// settings are commands that store a setting from a level on, each with a command that shows it and a part of its output.
var settings = []struct {
	level             int
	store, show, want string
}{
	{6, "kafka-configs --alter --topic orders --add-config retention.ms=987654321", "kafka-configs --describe --topic orders", "987654321"},
	{6, "kafka-configs --alter --user app --add-config producer_byte_rate=123456", "kafka-configs --describe --user app", "123456"},
	{6, "kafka-configs --alter --user web --add-config SCRAM-SHA-256=[password=secret]", "kafka-configs --describe --user web", "SCRAM"},
	{6, "kafka-acls --add --allow-principal User:app --operation Read --topic orders", "kafka-acls --list --topic orders", "User:app"},
	{6, "brolga role add readers User:app", "brolga role list", "readers"},
	{7, "brolga group alter ordered --set share.delivery.order=key", "kafka-configs --describe --group ordered", "order=key"},
	{8, "kafka-configs --alter --topic orders --add-config deletion.protection.enable=true", "kafka-configs --describe --topic orders",
		"deletion.protection.enable=true"},
}

// fill stores one of each kind of data.
func (n archive) fill(level int) {
	n.expect(true, "Created", "kafka-topics --create --topic orders")
	n.addOrders(0, batch)
	n.brolga("table create orders")
	n.expectTable(batch)

	n.expect(true, "Created", createTiered)
	n.write("tiered")
	waittest.Until(n.T, "the first segment is only in the object store", func() bool {
		offsets, err := n.Admin(n.T).ListLocalLogStartOffsets(n.Context(), "tiered")
		return err == nil && offsets["tiered"][0].Offset > 0
	})

	n.expect(true, "Created", "kafka-topics --create --topic payments --config cleanup.policy=compact")
	n.check(n.begin("first").EndTransaction(n.Context(), kgo.TryCommit))
	n.check(n.begin("aborted").EndTransaction(n.Context(), kgo.TryAbort))
	n.check(n.begin("last").EndTransaction(n.Context(), kgo.TryCommit))

	var offsets kadm.Offsets
	offsets.AddOffset("orders", 0, batch/2, -1)
	n.check(n.Admin(n.T).CommitAllOffsets(n.Context(), "billing", offsets))
	n.expect(true, "", "brolga group alter workers --set share.auto.offset.reset=earliest")
	n.expectJobs(0, batch)

	n.register("string")
	for _, s := range settings {
		if s.level <= level {
			n.expect(true, "", s.store)
		}
	}
}

// expectContents checks everything that fill has stored, and that the node has count orders.
func (n archive) expectContents(level, count int) {
	n.Helper()
	n.expectValues("orders", orders(0, count))
	n.expectValues("payments", []string{"first", "last"})
	n.read("tiered")

	waittest.Eventually(n.T, func() error {
		offsets, err := n.Admin(n.T).FetchOffsets(n.Context(), "billing")
		if at := offsets["orders"][0].At; err != nil || at != batch/2 {
			return fmt.Errorf("the group is at offset %d, want %d: %v", at, batch/2, err)
		}
		resp, err := http.Get(n.registry + "/subjects/string/versions/1")
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			return fmt.Errorf("the registry responds with %s", resp.Status)
		}
		return nil
	})
	for _, s := range settings {
		if s.level <= level {
			n.expect(true, s.want, s.show)
		}
	}
}

func orders(from, to int) (values []string) {
	for id := from; id < to; id++ {
		values = append(values, fmt.Sprintf(`{"id":%d}`, id))
	}
	return values
}

func (n archive) addOrders(from, to int) {
	var all []*kgo.Record
	for _, value := range orders(from, to) {
		all = append(all, kgo.StringRecord(value))
	}
	n.check(n.Client(n.T, kgo.DefaultProduceTopic("orders")).ProduceSync(n.Context(), all...).FirstErr())
}

// begin starts a transaction that writes one payment.
func (n archive) begin(payment string) *kgo.Client {
	client := n.Client(n.T, kgo.TransactionalID(payment), kgo.DefaultProduceTopic("payments"))
	n.check(client.BeginTransaction())
	n.check(client.ProduceSync(n.Context(), kgo.KeyStringRecord(payment, payment)).FirstErr())
	return client
}

// expectValues checks the first committed values of a topic with one partition.
func (n archive) expectValues(topic string, want []string) {
	n.Helper()
	n.expectPolled(n.Client(n.T, kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted())), want)
}

// expectQueueResumes checks that the share group gets none of the orders that it accepted in fill.
func (n archive) expectQueueResumes() { n.expectJobs(batch, 2*batch) }

// expectJobs checks the next jobs of the share group, and accepts them.
func (n archive) expectJobs(from, to int) {
	n.Helper()
	worker := n.Client(n.T, kgo.ShareGroup("workers"), kgo.ConsumeTopics("orders"))
	defer worker.Close()
	n.expectPolled(worker, orders(from, to))
	worker.MarkAcks(kgo.AckAccept)
	n.check(worker.FlushAcks(n.Context()))
}

func (n archive) expectPolled(client *kgo.Client, want []string) {
	n.Helper()
	ctx, cancel := context.WithTimeout(n.Context(), waittest.Timeout)
	defer cancel()
	var got []string
	for len(got) < len(want) {
		fetches := client.PollFetches(ctx)
		n.check(fetches.Err())
		fetches.EachRecord(func(r *kgo.Record) { got = append(got, string(r.Value)) })
	}
	if !slices.Equal(got, want) {
		n.Fatalf("the records differ (-want +got):\n%s", cmp.Diff(want, got))
	}
}

// expectTable waits until DuckDB finds each of the first count orders in the table exactly once.
func (n archive) expectTable(count int) {
	n.Helper()
	n.expectQuery("SELECT count(*), count(DISTINCT id) FILTER (id = kafka_offset)", fmt.Sprintf("| %d | %d |\n", count, count))
}

// expectQuery waits until DuckDB prints want for a selection from the table of orders.
func (n archive) expectQuery(selection, want string) {
	n.Helper()
	python := filepath.Join(harness.Root(n.T), "test", "e2e", "tables", "python")
	if _, err := os.Stat(filepath.Join(python, "venv", "bin", "python")); err != nil {
		harness.FailMissing(n.T, "DuckDB (make deps DEPS=readers)")
	}
	query := "ATTACH '' AS lake (TYPE iceberg, ENDPOINT '" + n.catalog + "', AUTHORIZATION_TYPE 'none');" +
		selection + " FROM lake.kafka.orders;"

	waittest.Eventually(n.T, func() error {
		cmd := exec.CommandContext(n.Context(), filepath.Join(python, "venv", "bin", "python"), filepath.Join(python, "sql.py"))
		cmd.Stdin = strings.NewReader(query)
		if out, err := cmd.CombinedOutput(); string(out) != want {
			return fmt.Errorf("the table has %q, want %q: %v", out, want, err)
		}
		return nil
	})
}
