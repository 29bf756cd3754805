//go:build integration

package console

import (
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestClientMetrics shows the metrics of a librdkafka consumer, and creates, edits and deletes a subscription.
func TestClientMetrics(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Apache Kafka passes client metrics to a plug-in")
	}
	t.Parallel()
	w := newWorld(t)
	harness.CreateTopic(t, w.broker.Address, "orders", 3)
	if r := harness.BrolgaTools().Run(t, "", "kafka-client-metrics", "--bootstrap-server", w.broker.Address, "--alter", "--name", "billing",
		"--metrics", "*", "--interval", "500", "--match", "client_id=billing"); r.Code != 0 {
		t.Fatalf("%+v", r)
	}
	harness.Join(t, harness.Librdkafka(), w.broker.Address, "invoices", []string{"orders"}, "client.id=billing")
	runBrowser(t, "telemetry.test.mjs", w.env()...)
}
