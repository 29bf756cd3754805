//go:build integration

package console

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestLateGroup tests the card of a late group, and raising the group's limit from it.
func TestLateGroup(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Apache Kafka has no lag.warning.ms")
	}
	t.Parallel()
	w := newWorld(t)
	harness.CreateTopic(t, w.broker.Address, "orders", 1)
	client := harness.NewFranz(t, w.broker.Address)
	setGroup(t, client, "reports", "lag.warning.ms=2000")
	if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}, &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	offsets := kadm.Offsets{}
	offsets.AddOffset("orders", 0, 1, -1)
	if err := kadm.NewClient(client).CommitAllOffsets(t.Context(), "reports", offsets); err != nil {
		t.Fatal(err)
	}
	runBrowser(t, "late.test.mjs", w.env()...)
}
