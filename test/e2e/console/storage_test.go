//go:build integration

package console

import (
	"path/filepath"
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestTieredStorage tests the Tiered storage page against a broker with a directory store.
func TestTieredStorage(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka does not report on tiered storage")
	}
	t.Parallel()
	store := filepath.Join(t.TempDir(), "store")
	w := newWorld(t, "storage.url=file://"+store, "remote.log.manager.task.interval.ms=200", "log.retention.check.interval.ms=200")
	runBrowser(t, "storage.test.mjs", w.env("STORE="+store)...)
}
