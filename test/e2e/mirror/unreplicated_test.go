//go:build integration

package mirror

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// replicated lets the internal topics of three brokers survive the loss of one.
var replicated = []string{"offsets.topic.replication.factor=3", "transaction.state.log.replication.factor=3"}

// withhold writes records with acks=1 to partition 0 of a topic with three replicas, while too few of them are in sync. The leader
// acknowledges the records, but its high watermark stays below them until release is called (KIP-966).
func (c *cluster) withhold(records ...*kgo.Record) (release func()) {
	c.t.Helper()
	topic := records[0].Topic
	c.tool("configs --alter --add-config min.insync.replicas=3 --topic " + topic)
	described, err := c.admin.ListTopics(c.t.Context(), topic)
	check(c.t, err, described.Error())
	follower := c.Node(3)
	if described[topic].Partitions[0].Leader == 3 {
		follower = c.Node(2)
	}
	follower.Stop(c.t)
	waittest.Until(c.t, "the follower has left the ISR", func() bool {
		described, _ := c.admin.ListTopics(c.t.Context(), topic)
		isr := described[topic].Partitions[0].ISR
		return len(isr) == 2 && !slices.Contains(isr, int32(follower.ID))
	})
	producer := c.Client(c.t, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite(), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	check(c.t, producer.ProduceSync(c.t.Context(), records...).FirstErr())
	return func() {
		follower.Start(c.t)
		c.awaitEnd(topic, records[len(records)-1].Offset+1)
	}
}

// TestUnreplicatedRecordsAreNotLeftInTheSource uses brolga as the source, or Kafka in a full run.
func TestUnreplicatedRecordsAreNotLeftInTheSource(t *testing.T) {
	t.Parallel()
	var release harness.KafkaRelease
	if harness.Full() {
		release = harness.KafkaPinned
	}
	old, c := launch(t, fleet.NewSource(t, release, 3, slices.Concat(small, replicated)...)), startDestination(t)
	old.tool("topics --create --topic orders --partitions 1 --replication-factor 3")
	old.produce(numbered("orders", 0, 10)...)
	file := c.mirrorFrom(old, "--replication-factor 1")
	c.awaitEnd("orders", 10)

	const obstacle = "offsets 10 to 11 .*not been replicated"
	replicate := old.withhold(numbered("orders", 10, 12)...)
	c.AwaitMirror(t, 1, "promote old --yes --timeout 3s", obstacle)
	c.AwaitMirror(t, 0, "status old", "orders +MIRRORING .* no", obstacle)
	c.Mirror(t, 2, "verify "+file+" --timeout 1s", obstacle)
	replicate()
	c.Mirror(t, 0, "promote old --yes")
	c.expect("orders", 0, 0, 12)

	// A producer that was left behind must not go unnoticed either.
	old.withhold(numbered("orders", 12, 13)...)
	if output := c.Mirror(t, 1, "verify "+file, "offsets 12 to 12, which come after"); strings.Contains(output, "transaction") {
		t.Errorf("no transaction is open:\n%s", output)
	}
	c.Mirror(t, 1, "copy-back "+file+" --topics orders", "offsets 12 to 12 have not been replicated in the source")
	c.AwaitMirror(t, 0, "status old --json", `"sourceGrowth": *1\b`)
}

func TestUnreplicatedRecordsAreNotLeftByCopyBack(t *testing.T) {
	t.Parallel()
	old, c := launch(t, newSource(t, "")), launch(t, fleet.New(t, 3, slices.Concat(small, replicated)...))
	old.create("orders", 1)
	old.produce(numbered("orders", 0, 10)...)
	command := "copy-back " + c.mirrorFrom(old, "--replication-factor 3") + " --topics orders"
	c.Mirror(t, 0, "promote old --yes")

	replicate := c.withhold(numbered("orders", 10, 12)...)
	c.Mirror(t, 1, command, "not been replicated")
	replicate()
	c.Mirror(t, 0, command, "orders +2 ")
	old.expect("orders", 0, 0, 12)
}
