//go:build integration

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// movePartition replaces the files of a partition, but keeps the topic ID, which belongs to
// the cluster.
func movePartition(t *testing.T, from, to *harness.Broker, partition string) {
	t.Helper()
	source, target := filepath.Join(from.Dir, "data", partition), filepath.Join(to.Dir, "data", partition)
	if err := os.MkdirAll(target, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, file := range glob(t, filepath.Join(target, "*")) {
		if filepath.Base(file) != "partition.metadata" {
			remove(t, file)
		}
	}
	for _, file := range glob(t, filepath.Join(source, "*")) {
		if name := filepath.Base(file); name != "partition.metadata" {
			b, err := os.ReadFile(file)
			if err == nil {
				err = os.WriteFile(filepath.Join(target, name), b, 0o644)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	}
}

func remove(t *testing.T, file string) {
	t.Helper()
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
}

// moveCheckpoints copies the topics' entries from the checkpoints of one data directory to
// those of another.
func moveCheckpoints(t *testing.T, from, to *harness.Broker, topics []string) {
	t.Helper()
	for _, name := range []string{
		"recovery-point-offset-checkpoint", "log-start-offset-checkpoint", "replication-offset-checkpoint", "cleaner-offset-checkpoint",
	} {
		about := func(line string) bool {
			topic, _, _ := strings.Cut(line, " ")
			return slices.Contains(topics, topic)
		}
		lines := slices.DeleteFunc(checkpoint(t, to, name), about)
		// Kafka writes no checksum, and brolga ignores a file whose checksum is outdated.
		lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, "brolga:crc:") })
		for _, line := range checkpoint(t, from, name) {
			if about(line) {
				lines = append(lines, line)
			}
		}
		text := fmt.Sprintf("0\n%d\n", len(lines))
		for _, line := range lines {
			text += line + "\n"
		}
		if err := os.WriteFile(filepath.Join(to.Dir, "data", name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// checkpoint returns the entries of a checkpoint file.
func checkpoint(t *testing.T, b *harness.Broker, name string) []string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(b.Dir, "data", name))
	if err != nil && !os.IsNotExist(err) {
		t.Fatal(err)
	}
	if len(text) == 0 { // Kafka creates empty files
		return nil
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	if len(lines) < 2 || lines[0] != "0" {
		t.Fatalf("%s is %q, want it to begin with version 0 and a count", name, text)
	}
	if lines[1] != fmt.Sprint(len(lines)-2) {
		t.Fatalf("%s has the count %s, want %d: %q", name, lines[1], len(lines)-2, text)
	}
	return lines[2:]
}

// fillTransactions writes committed, aborted and non-transactional records.
func fillTransactions(t *testing.T, b *harness.Broker) {
	t.Helper()
	client := harness.NewFranz(t, b.Address, kgo.TransactionalID("writer"), kgo.DefaultProduceTopic("txns"))
	for i, end := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort, kgo.TryCommit, kgo.TryAbort} {
		if err := client.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		for j := range 5 {
			r := kgo.KeyStringRecord(fmt.Sprint(i), fmt.Sprint(j))
			if err := client.ProduceSync(t.Context(), r).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
		if err := client.EndTransaction(t.Context(), end); err != nil {
			t.Fatal(err)
		}
		harness.Send(t, harness.Franz{}, b.Address, harness.To("txns"), harness.Lines("in between"))
	}
}

// endOfEpoch requests the end offset of a leader epoch in partition 0.
func endOfEpoch(t *testing.T, b *harness.Broker, topic string, epoch int32) (found int32, end int64) {
	t.Helper()
	req := kmsg.NewPtrOffsetForLeaderEpochRequest()
	rt, rp := kmsg.NewOffsetForLeaderEpochRequestTopic(), kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
	rt.Topic, rp.LeaderEpoch = topic, epoch
	rt.Partitions = append(rt.Partitions, rp)
	req.Topics = append(req.Topics, rt)
	resp, err := req.RequestWith(t.Context(), harness.NewFranz(t, b.Address))
	if err != nil || resp.Topics[0].Partitions[0].ErrorCode != 0 {
		t.Fatalf("epoch %d of %s: %v %+v", epoch, topic, err, resp)
	}
	p := resp.Topics[0].Partitions[0]
	return p.LeaderEpoch, p.EndOffset
}

// continueTopics writes to topics whose files were exchanged, and checks that the producer state is intact, records are
// appended and compaction continues.
func continueTopics(t *testing.T, b *harness.Broker, d writtenData) {
	t.Helper()
	client := harness.NewFranz(t, b.Address)
	if offset, err := produce(t, client, "once", batch(d.once, "again", "again", "again")); err != nil || offset != d.last {
		t.Errorf("the producer's last batch, sent again: offset %d, %v; want %d", offset, err, d.last)
	}
	d.once.first += 3
	if offset, err := produce(t, client, "once", batch(d.once, "next")); err != nil || offset != d.last+3 {
		t.Errorf("the producer's next batch: offset %d, %v; want %d", offset, err, d.last+3)
	}
	// These logs contain producer IDs from the other cluster, so skip past those IDs.
	for newProducerID(t, client).id < d.ids {
	}
	before := harness.AllRecords(t, b.Address, "mixed")
	fillMixed(t, b, 5, "zstd")
	after := harness.AllRecords(t, b.Address, "mixed")
	if len(after) != len(before)+120 || after[len(before)].Offset != before[len(before)-1].Offset+1 {
		t.Errorf("got %d records in mixed after producing 120 more, had %d", len(after), len(before))
	}
	compactionLag(t, b, 0)
	fillCompacted(t, b)
}
