//go:build integration

package allfeatures

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// request sends a request to a schema registry and returns the response. It returns an error unless the response contains want.
func request(t *testing.T, method, url, body, want string) ([]byte, error) {
	req, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if !strings.Contains(string(text), want) {
		return nil, fmt.Errorf("%s %s returned %s, want %s", method, url, text, want)
	}
	return text, err
}

// TestMirror moves remote records, transactions, offsets and schemas between two clusters that have every feature enabled. The copy
// is evicted, backed up and killed on the way.
func TestMirror(t *testing.T) {
	const records, transformed = 300, 20
	source := start(t, records)
	transform := func(address string) {
		harness.Franz{}.Transform(t, address, harness.Transformation{Count: transformed, Group: "g", From: "t", To: "copy", TransactionalID: "x"})
	}
	register := func(registry, kind, want string) (id int) {
		t.Helper()
		body := fmt.Sprintf(`{"schema": "\"%s\""}`, kind)
		var schema struct{ ID int }
		waittest.Eventually(t, func() error {
			text, err := request(t, "POST", registry+"/subjects/"+kind+"/versions", body, want)
			return cmp.Or(err, json.Unmarshal(text, &schema))
		})
		return schema.ID
	}
	// A restored cluster skips the IDs that it may have issued after its backup.
	checkNext := func(id, previous int) {
		t.Helper()
		if skipped := id - previous - 1; skipped < 0 || (skipped > 0 && harness.Profile() != "restored") {
			t.Errorf("schema ID %d follows %d", id, previous)
		}
	}
	transform(source.Address)
	first := register(source.registry, "string", `"id"`)
	checkNext(first, 0)

	file, settings := harness.MirrorSource(t, source.Address)
	registry := fmt.Sprint("http://127.0.0.1:", harness.FreePort(t))
	c := harness.StartEverything(t, append(settings, "schema.registry.listener="+registry)...)
	brolga := func(args string) {
		t.Helper()
		if r := harness.BrolgaTools().Run(t, "", "brolga", strings.Fields(args+" --bootstrap-server "+c.Address)...); r.Code != 0 {
			t.Fatalf("%s: %s%s", args, r.Stdout, r.Stderr)
		}
	}
	brolga("mirror create old --topics .* --groups .* --config remote.storage.enable=true --yes")
	brolga("mirror sync-group old g")
	waittest.Eventually(t, func() error {
		_, err := request(t, "GET", fmt.Sprint(registry, "/schemas/ids/", first), "", "string")
		return err
	})
	register(registry, "int", "is mirrored from another cluster")
	if !harness.AwaitEviction(t, c.Address, "t") {
		t.Error("the copy was not evicted")
	}
	brolga("backup create")
	c.Kill()
	register(source.registry, "long", fmt.Sprint(`"id":`, first+1))
	c.Restart(t)
	brolga("mirror verify " + file)
	brolga("mirror promote old --yes")
	source.Kill()

	checkNext(register(registry, "int", `"id"`), first+1)
	transform(c.Address)
	committed := func(topic string) []string {
		all := harness.Values(harness.AllRecords(t, c.Address, topic))
		return slices.DeleteFunc(all, func(v string) bool { return !strings.HasPrefix(v, "record-") }) // markers and aborted records
	}
	input, output := committed("t"), committed("copy")
	slices.Sort(output)
	if n := len(output); len(input) != records || n < 2*transformed || len(slices.Compact(output)) != n {
		t.Errorf("%d input records and %d output records, or duplicates among them", len(input), n)
	}
}
