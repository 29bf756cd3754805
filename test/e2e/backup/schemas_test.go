//go:build integration

package backup

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func TestSchemaIDsAreNotReusedAfterRestoresAndRecoveries(t *testing.T) {
	t.Parallel()
	store, url := "file://"+t.TempDir(), registry(t)
	listener := "schema.registry.listener=" + url
	issued := map[int]bool{}
	register := func() int {
		t.Helper()
		var got struct{ ID int }
		text := callRegistry(t, http.MethodPost, fmt.Sprintf("%s/subjects/s%d/versions", url, len(issued)),
			fmt.Sprintf(`{"schemaType":"JSON","schema":"{\"const\":%d}"}`, len(issued)))
		if err := json.Unmarshal([]byte(text), &got); err != nil || issued[got.ID] {
			t.Fatalf("got %s after %v", text, issued)
		}
		issued[got.ID] = true
		callRegistry(t, http.MethodGet, url+"/schemas/ids/1", "")
		return got.ID
	}
	c := start(t, 1, "storage.url="+store, listener)
	register()
	c.run("backup create")
	register()
	reportsLoss := func() bool {
		return strings.Contains(harness.BrolgaTools().Run(t, "", "brolga", c.args("doctor --json")...).Stdout, "schemas_lost")
	}
	c.run("topics --delete --topic _schemas")
	waittest.Until(t, "the loss is a finding", reportsLoss)
	c.run("restore topic _schemas --deleted")
	for range 2 {
		c.Node(1).Stop(t)
		c.Node(1).Start(t)
		register()
	}
	if reportsLoss() {
		t.Error("the finding outlasts the restore")
	}

	var last int
	for range 2 {
		c.kill()
		c = restore(t, 1, []string{"storage.url=file://" + t.TempDir(), listener}, "--from", store)
		last = register()
	}
	if next := register(); next != last+1 || reportsLoss() {
		t.Errorf("ID %d follows %d, or a loss is reported", next, last)
	}

	c.Node(1).Stop(t)
	brolga(t, 0, "Recovered", "quorum", "recover", c.Node(1).Config(t), "--other-voters-stopped")
	c.Node(1).Start(t)
	if next := register(); next < last+1_000_000 {
		t.Errorf("after the recovery, ID %d follows %d", next, last)
	}
}
