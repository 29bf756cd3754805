//go:build integration

package console

import (
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestTables tests the Table tab of a topic from before the table exists until it is stopped.
func TestTables(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka has no tables")
	}
	t.Parallel()
	w := newWorld(t, "tables.url=file://"+t.TempDir(), "tables.listener=http://127.0.0.1:0")
	harness.CreateTopic(t, w.broker.Address, "orders", 1)
	harness.Send(t, harness.Franz{}, w.broker.Address, harness.To("orders"), harness.Lines(`{"n":9}`, `{"n":"x"}`, "\x00\x00\x00\x00\x07"))
	runBrowser(t, "tables.test.mjs", w.env()...)
}
