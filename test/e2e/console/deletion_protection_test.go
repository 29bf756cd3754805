//go:build integration

package console

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/test/framework/harness"
)

func TestProtectedTopic(t *testing.T) {
	harness.FullOnly(t)
	if harness.Kafka() {
		t.Skip("Apache Kafka has no deletion protection")
	}
	t.Parallel()
	w := newWorld(t)
	configs := map[string]*string{"deletion.protection.enable": new("true")}
	if _, err := kadm.NewClient(harness.NewFranz(t, w.broker.Address)).CreateTopic(t.Context(), 1, 1, configs, "orders"); err != nil {
		t.Fatal(err)
	}
	runBrowser(t, "protected.test.mjs", w.env()...)
}
