//go:build integration

package mirror

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestCopyBack uses a topic of its own for each case. The source is brolga, or Kafka in a full run.
func TestCopyBack(t *testing.T) {
	t.Parallel()
	var release harness.KafkaRelease
	if harness.Full() {
		release = harness.KafkaPinned
	}
	old, c := launch(t, newSource(t, release)), startDestination(t)
	cases := map[string]func(t *testing.T, old, c *cluster, topic, command string){
		"groups": translatesGroups, "interrupted": survivesKills, "foreign": rejectsForeignWrites, "racing": rejectsARacingProducer,
		"running": rejectsRunningApplications, "purged": restoresPurgedTombstones, "grown": needsAddedPartitions,
		"trimmed": reportsDeletedRecords, "ordered": warnsOfLostOrder,
	}
	for topic := range cases {
		old.create(topic, 1, map[string][]string{"purged": compacting}[topic]...)
		old.produce(numbered(topic, 0, 10)...)
	}
	command := "copy-back " + c.mirrorFrom(old) + " --topics "
	c.awaitEnd("groups", 10)
	c.Mirror(t, 1, command+"groups", "promoted")
	c.Mirror(t, 0, "promote old --yes")
	for topic, test := range cases {
		t.Run(topic, func(t *testing.T) {
			old.t, c.t = t, t
			test(t, old, c, topic, command+topic)
		})
	}
}

func warnsOfLostOrder(t *testing.T, _, c *cluster, topic, command string) {
	r := harness.BrolgaTools().Run(t, "", "brolga", "group", "alter", "billing", "--set", "share.delivery.order=key", "-b", c.Bootstrap())
	if r.Code != 0 {
		t.Fatal(r.Stderr)
	}
	member := c.Client(t, kgo.ShareGroup("billing"), kgo.ConsumeTopics(topic))
	defer member.Close()
	c.AwaitMirror(t, 0, command+" --dry-run", "Share group billing keeps each key in order, and that order would be lost in the source")
}

func translatesGroups(t *testing.T, old, c *cluster, topic, command string) {
	written, aborted := numbered(topic, 10, 30), numbered(topic, 100, 105)
	written[0].Timestamp = time.Now().Add(-time.Hour)
	c.begin(written[:10]...)(kgo.TryCommit)
	c.begin(aborted...)(kgo.TryAbort)
	c.produce(written[10:]...)
	offsets := map[int]int64{4: 4, 10: written[0].Offset, 20: aborted[2].Offset, 25: written[15].Offset, 30: c.end(topic)} // by next record
	for next, at := range offsets {
		c.commit(fmt.Sprint("g", next), topic, at)
	}
	old.commit("g4", topic, 7)
	old.commit("g20", topic, 28) // beyond the end, and so not to be taken for progress
	c.Mirror(t, 0, command+" --dry-run", topic+" +20 ")
	old.expect(topic, 0, 0, 10)
	for _, copied := range []string{" +20 (?s:.*)g4 was moved back from offset 7 to 4", " +0 "} {
		c.Mirror(t, 0, command, topic+copied)
		old.expect(topic, 0, 0, 30)
		for next := range offsets {
			old.expect(topic, old.offset(fmt.Sprint("g", next), topic), next, 30)
		}
	}
	if got := old.read(topic, 10)[0].Timestamp; !got.Equal(written[0].Timestamp) {
		t.Errorf("the timestamp is %v, want %v", got, written[0].Timestamp)
	}

	// One group has since advanced in the destination, and another in the source.
	c.commit("g4", topic, written[7].Offset)
	old.commit("g10", topic, old.offset("g25", topic))
	c.produce(numbered(topic, 30, 35)...)
	c.Mirror(t, 0, command, topic+" +5 ")
	for group, next := range map[string]int{"g4": 17, "g10": 25, "g30": 30} {
		old.expect(topic, old.offset(group, topic), next, 35)
	}
}

// startCopy starts a command and returns once it has written some records.
func startCopy(old, c *cluster, topic, command string, records int64) *harness.Process {
	before := old.end(topic)
	p := harness.BrolgaTools().Start(c.t, "brolga", strings.Fields("mirror "+command+" --bootstrap-server "+c.Bootstrap())...)
	waittest.Until(c.t, "the copy has begun", func() bool { return old.end(topic) >= before+records || !p.Running() })
	return p
}

func survivesKills(t *testing.T, old, c *cluster, topic, command string) {
	harness.FullOnly(t)
	const total = 250_000
	written := numbered(topic, 10, total)
	c.produce(written...)
	c.commit("early", topic, written[5].Offset)
	for _, records := range []int64{2, 25_000, 2} {
		startCopy(old, c, topic, command, records).Kill()
	}
	if end := old.end(topic); end < 25_000 || end >= total {
		t.Fatalf("the interrupted runs reached offset %d", end)
	}
	c.Mirror(t, 0, command)
	old.expect(topic, 10, 10, total)
	old.expect(topic, old.offset("early", topic), 15, total)
}

func rejectsForeignWrites(t *testing.T, old, c *cluster, topic, command string) {
	c.produce(numbered(topic, 100, 110)...)
	old.produce(numbered(topic, 10, 11)...)
	c.Mirror(t, 1, command, "Another producer .* offset 10")
	old.expect(topic, 0, 0, 11)
}

func rejectsARacingProducer(t *testing.T, old, c *cluster, topic, command string) {
	c.produce(numbered(topic, 10, 250_000)...)
	p := startCopy(old, c, topic, command, 1)
	old.produce(numbered(topic, 0, 1)...)
	if code := p.Wait(t, waittest.Timeout); code != 1 {
		t.Fatalf("exit code %d: %s", code, p.Stdout)
	}
	// Had the first run written past the record, the second would resume after it.
	c.Mirror(t, 1, command, "Another producer")
}

func rejectsRunningApplications(t *testing.T, old, c *cluster, topic, command string) {
	finish := c.begin(numbered(topic, 10, 20)...)
	c.Mirror(t, 1, command, "open transaction")
	finish(kgo.TryCommit)
	consumer := c.Client(t, kgo.ConsumerGroup("busy"), kgo.ConsumeTopics(topic), kgo.FetchMaxWait(100*time.Millisecond))
	check(t, consumer.PollFetches(t.Context()).Err(), consumer.CommitUncommittedOffsets(t.Context()))
	c.Mirror(t, 1, command, "busy .*members")
	old.expect(topic, 0, 0, 10)
	consumer.Close()
	c.Mirror(t, 0, command)
	old.expect(topic, 0, 0, 20)
}

func restoresPurgedTombstones(t *testing.T, old, c *cluster, topic, command string) {
	c.tool("configs --alter --add-config delete.retention.ms=1 --topic " + topic)
	c.produce(&kgo.Record{Topic: topic, Key: []byte("5")})
	c.compactAway(topic, func(r *kgo.Record) bool { return string(r.Key) == "5" })
	c.Mirror(t, 0, command, "1 tombstone")
	live := map[string]bool{}
	for _, r := range old.read(topic, 0) {
		live[string(r.Key)] = r.Value != nil
	}
	for i := range 10 {
		if live[fmt.Sprint(i)] != (i != 5) {
			t.Fatalf("keys with a value: %v, want all but 5", live)
		}
	}
}

func needsAddedPartitions(t *testing.T, old, c *cluster, topic, command string) {
	c.tool("topics --alter --partitions 2 --topic " + topic)
	c.produce(&kgo.Record{Topic: topic, Partition: 1, Value: []byte("added")})
	c.Mirror(t, 1, command, "--partitions 2")
	old.tool("topics --alter --partitions 2 --topic " + topic)
	c.AwaitMirror(t, 0, command, topic+" +1 ")
	if got := harness.AllRecords(t, old.Bootstrap(), topic)[10]; got.Partition != 1 || string(got.Value) != "added" {
		t.Errorf("copied %v", got)
	}
}

func reportsDeletedRecords(t *testing.T, old, c *cluster, topic, command string) {
	written := numbered(topic, 10, 20)
	c.produce(written...)
	_, err := c.admin.DeleteRecords(t.Context(), kadm.Offsets{topic: {0: {Topic: topic, At: written[5].Offset}}})
	check(t, err)
	const loss = "6 offsets cannot be copied" // including the reset marker
	c.Mirror(t, 1, command, loss, "--yes")
	for range 2 {
		c.Mirror(t, 0, command+" --yes", loss)
		old.expect(topic, 10, 15, 20)
	}
}
