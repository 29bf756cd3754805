//go:build integration

package compat

import (
	"slices"
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestProducerSurvivesRecreatedTopic verifies that an idempotent producer may continue its sequence in a new topic with the old name.
// franz-go is missing because it keeps using the old topic ID, and fails with Kafka too.
func TestProducerSurvivesRecreatedTopic(t *testing.T) {
	t.Parallel()
	b := harness.Start(t, "auto.create.topics.enable=false")
	for _, c := range harness.Sample(harness.Java(), harness.Librdkafka(), harness.KafkaJS(), harness.Sarama(), harness.OldJava()) {
		t.Run(c.Name(), func(t *testing.T) {
			topic := "recreated-" + c.Name()
			harness.CreateTopic(t, b.Address, topic, 1)
			send := harness.StartProducer(t, c, b.Address, topic)
			if _, err := send("old"); err != nil {
				t.Fatal(err)
			}
			if _, err := harness.Admin(t, b.Address).DeleteTopic(t.Context(), topic); err != nil {
				t.Fatal(err)
			}
			harness.CreateTopic(t, b.Address, topic, 1)
			want := []string{"a", "b", "c"}
			for i, value := range want {
				if offset, err := send(value); err != nil || offset != int64(i) {
					t.Fatalf("record %d: offset %d, %v", i, offset, err)
				}
			}
			if got := harness.Values(harness.AllRecords(t, b.Address, topic)); !slices.Equal(got, want) {
				t.Errorf("the new topic holds %q", got)
			}
		})
	}
}
