//go:build integration

package console

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestDataFlowGraph draws a pipeline with a cycle among 1,000 topics that are in use. It also tests sorting and the guides.
func TestDataFlowGraph(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Apache Kafka does not report its producers")
	}
	w := newWorld(t)
	topics := []string{"orders", "invoices", "retries"}
	for i := range 997 {
		topics = append(topics, fmt.Sprintf("feed-%d", i))
	}
	createAll(t, harness.Admin(t, w.broker.Address), topics)
	produce := func(id string, topics ...string) {
		var records []*kgo.Record
		for _, topic := range topics {
			records = append(records, &kgo.Record{Topic: topic, Value: []byte(`{"total":300}`)})
		}
		if err := harness.NewFranz(t, w.broker.Address, kgo.ClientID(id)).ProduceSync(t.Context(), records...).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	produce("importer", topics[3:]...)
	produce("rdkafka", "feed-996")
	produce("checkout-1", "orders")
	produce("billing-producer", "invoices", "retries")
	billing := harness.NewFranz(t, w.broker.Address, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders", "retries"))
	if err := billing.PollFetches(t.Context()).Err(); err != nil {
		t.Fatal(err)
	}
	runBrowser(t, "graph.test.mjs", w.env()...)
}
