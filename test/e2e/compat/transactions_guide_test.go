//go:build integration

package compat

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestTransactionsGuide runs the guide's program, and reads its results from both topics.
func TestTransactionsGuide(t *testing.T) {
	t.Parallel()
	broker := harness.Start(t, "group.initial.rebalance.delay.ms=0", "transaction.state.log.num.partitions=1")
	for _, topic := range []string{"orders", "invoices", "shipments"} {
		harness.CreateTopic(t, broker.Address, topic, 1)
	}
	orders := []string{"margherita", "marinara"}
	harness.Franz{}.Produce(t, broker.Address, harness.To("orders"), harness.Lines(orders...))

	program := strings.ReplaceAll(harness.CodeBlocks(t, "docs/use/transactions.md")[0].Text, "localhost:9092", broker.Address)
	path := filepath.Join(t.TempDir(), "billing.py")
	if err := os.WriteFile(path, []byte(program), 0o600); err != nil {
		t.Fatal(err)
	}
	harness.Scripts().Start(t, path)

	for _, topic := range []string{"invoices", "shipments"} {
		// librdkafka reads only committed records by default.
		records := harness.Librdkafka().Consume(t, broker.Address, "reader-of-"+topic, []string{topic}, len(orders))
		if got := harness.Values(records); !slices.Equal(got, orders) {
			t.Errorf("%s has %q, want %q", topic, got, orders)
		}
	}
}
