//go:build integration

package console

import (
	"fmt"
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// runWithRegistry runs browser tests against a node with the built-in schema registry.
func runWithRegistry(t *testing.T, file string) {
	if harness.Kafka() {
		t.Skip("Kafka has no schema registry")
	}
	registry := fmt.Sprintf("http://127.0.0.1:%d", harness.FreePort(t))
	w := newWorld(t, "schema.registry.listener="+registry)
	harness.CreateTopic(t, w.broker.Address, "orders", 1)
	runBrowser(t, file, w.env("REGISTRY_URL="+registry)...)
}

// TestSchemaFlow registers a schema, produces and reads records with it, and evolves it.
func TestSchemaFlow(t *testing.T) {
	t.Parallel()
	runWithRegistry(t, "schema_flow.test.mjs")
}

// TestSchemaPages tests the other schema features, and the accessibility of their pages in both themes.
func TestSchemaPages(t *testing.T) {
	t.Parallel()
	runWithRegistry(t, "schema_pages.test.mjs")
}

// TestResultsDraftsAndNames tests that failures are shown, that drafts are neither lost nor misapplied, and that any name has a page.
func TestResultsDraftsAndNames(t *testing.T) {
	t.Parallel()
	runWithRegistry(t, "results.test.mjs")
}
