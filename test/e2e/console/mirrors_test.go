//go:build integration

package console

import (
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestMirrors tests the Mirrors page while the source stops and starts.
func TestMirrors(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka has no mirrors")
	}
	t.Parallel()
	source := newWorld(t)
	harness.CreateTopic(t, source.broker.Address, "orders", 2)
	harness.Send(t, harness.Franz{}, source.broker.Address, harness.To("orders"), harness.Lines("a", "b", "c"))
	_, settings := harness.MirrorSource(t, source.broker.Address)
	w := newWorld(t, settings...)
	runBrowser(t, "mirrors.test.mjs", w.env("SOURCE_CONTROL_URL="+source.control.URL)...)
}
