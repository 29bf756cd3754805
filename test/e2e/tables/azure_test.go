//go:build integration

package tables

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/azurite"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestAzure writes a table while the store is paused and killed. The writer and pyiceberg use the same environment variable.
func TestAzure(t *testing.T) {
	harness.FullOnly(t)
	store := azurite.Start(t, true)
	t.Setenv("AZURE_STORAGE_CONNECTION_STRING", "AccountName="+azurite.Account+";AccountKey="+azurite.Key+";BlobEndpoint="+store.Endpoint())
	c := newCluster(t)
	c.store = azurite.URL + "/tables"
	c.startBroker()
	p := c.createTopic("orders")
	writer := c.startWriter(p.name, "storage.request.timeout.ms=3000")
	log := func() string { return writer.Stdout.String() + writer.Stderr.String() }
	for _, outage := range []struct {
		begin, end func()
		symptom    string
	}{{store.Pause, store.Resume, "timed out"}, {store.Kill, store.Restart, "unreachable"}} {
		p.evolve(&avro{})
		p.produceMixed()
		p.await()
		p.produceMixed()
		outage.begin()
		p.produceMixed()
		waittest.Within(t, patience, func() error {
			if !strings.Contains(log(), outage.symptom) {
				return fmt.Errorf("the writer has not logged %q", outage.symptom)
			}
			return nil
		})
		outage.end()
	}
	produceUntilMerged(p)
	// DuckDB reads abfss URLs through the Data Lake API, which Azurite lacks.
	p.verify(slices.DeleteFunc(slices.Concat(c.startPython()), func(r reader) bool { return !isPyiceberg(r) }))
	if strings.Contains(log(), azurite.Key) {
		t.Error("the writer has logged the key")
	}
}
