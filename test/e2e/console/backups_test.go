//go:build integration

package console

import (
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestBackups tests the Backups page against a broker with a directory store.
func TestBackups(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka has no backups")
	}
	t.Parallel()
	w := newWorld(t, "storage.url=file://"+t.TempDir(), "group.initial.rebalance.delay.ms=0")
	runBrowser(t, "backups.test.mjs", w.env()...)
}
