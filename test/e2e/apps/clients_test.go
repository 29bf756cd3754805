//go:build integration

package apps

import (
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestClients verifies that librdkafka, franz-go and sarama each copy a topic exactly once, in transactions that
// include the consumer's offsets. Every other transaction is aborted. franz-go uses the protocol of KIP-890; the others
// use the previous one.
func TestClients(t *testing.T) {
	f := startThree(t)
	clients := []harness.Client{harness.Librdkafka(), harness.Franz{}, harness.Sarama()}
	createTopics(t, f, 3, "orders")
	var copies []string
	var stops []func()
	for _, c := range clients {
		name := "by-" + c.Name()
		createTopics(t, f, 3, name)
		copies = append(copies, name)
		stops = append(stops, harness.Relay(t, c, f.Bootstrap(), harness.Transformation{
			Group: name, From: "orders", To: name, TransactionalID: name,
		}))
	}
	halt := feed(t, f, numbers("orders"))
	killEachWhile(t, f, func(when string) {
		t.Helper()
		for _, topic := range copies {
			awaitGrowth(t, f, topic, when)
		}
	})
	n := halt()
	for _, topic := range copies {
		waittest.Within(t, growthTimeout, func() error { return checkOnceEach(t, f, topic, n) })
	}
	for _, stop := range stops {
		stop()
	}
	for _, topic := range copies {
		if err := checkOnceEach(t, f, topic, n); err != nil {
			t.Error(err)
		}
	}
}
