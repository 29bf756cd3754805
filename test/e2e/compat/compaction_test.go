//go:build integration

package compat

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestCompactedTopicWithLeaderChanges verifies that every client gets past the empty batches that compaction leaves on both sides of
// a leader epoch boundary. One segment ends with two of them, and the next has nothing else.
func TestCompactedTopicWithLeaderChanges(t *testing.T) {
	t.Parallel()
	if harness.Kafka() {
		t.Skip("Kafka keeps no batches at epoch boundaries")
	}
	const topic, small, large = "prices", 1, 600_000 // each large record but the first starts a segment
	b := harness.Start(t, "log.cleaner.backoff.ms=100")
	harness.CreateTopic(t, b.Address, topic, 1, "cleanup.policy=compact", "segment.bytes=1048576", "min.compaction.lag.ms=3600000")
	put := func(key string, size int) {
		producer := harness.NewFranz(t, b.Address, kgo.DisableIdempotentWrite(), kgo.ProducerBatchCompression(kgo.NoCompression()))
		defer producer.Close()
		record := &kgo.Record{Topic: topic, Key: []byte(key), Value: make([]byte, size)}
		if err := producer.ProduceSync(t.Context(), record).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	changeLeader := func() {
		b.Stop(t)
		b.Restart(t)
	}
	put("fig", small)
	put("pear", small)
	put("apple", small)
	changeLeader()
	put("apple", large)
	put("apple", large)
	changeLeader()
	put("apple", small)
	put("apple", large)
	put("plum", large)
	noLag := []kadm.AlterConfig{{Name: "min.compaction.lag.ms", Value: new("0")}}
	if _, err := harness.Admin(t, b.Address).AlterTopicConfigs(t.Context(), noLag, topic); err != nil {
		t.Fatal(err)
	}
	want := []string{"fig@0", "pear@1", "apple@6", "plum@7"}
	check := func(records []harness.Record) error {
		var got []string
		for _, r := range records {
			got = append(got, fmt.Sprintf("%s@%d", r.Key, r.Offset))
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("read %.10q, want %q", got[:min(len(got), 10)], want)
		}
		return nil
	}
	waittest.Eventually(t, func() error { return check(harness.AllRecords(t, b.Address, topic)) })

	for _, c := range harness.Clients() {
		t.Run(c.Name(), func(t *testing.T) {
			if err := check(c.Consume(t, b.Address, "", []string{topic}, len(want))); err != nil {
				t.Error(err)
			}
		})
	}
	for _, c := range []harness.Client{harness.KafkaGo(), harness.Sarama()} {
		t.Run(c.Name(), func(t *testing.T) {
			m := harness.Join(t, c, b.Address, c.Name(), []string{topic})
			waittest.Eventually(t, func() error { return check(m.Records(t)) })
			m.Leave(t)
		})
	}
}
