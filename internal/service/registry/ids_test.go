package registry_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/service/registry"
)

func (k *cluster) deleteRecords(before int64) {
	k.configure("cleanup.policy=delete")
	offsets := kadm.Offsets{}
	offsets.AddOffset(registry.Topic, 0, before, -1)
	if err := must(k.admin.DeleteRecords(k.t.Context(), offsets)).Error(); err != nil {
		k.t.Fatal(err)
	}
	k.configure("cleanup.policy=compact")
}

func (r *instance) reportsLoss() bool {
	return strings.Contains(r.has("GET /brolga/status", ""), `"loss"`)
}

func TestIDsOutliveTheirRecordsAndTheRegistry(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(*cluster){
		"deleted": func(k *cluster) { must(k.admin.DeleteTopic(t.Context(), registry.Topic)) },
		"recreated": func(k *cluster) {
			must(k.admin.DeleteTopic(t.Context(), registry.Topic))
			k.createTopic(1, "compact")
		},
		"emptied": func(k *cluster) { k.deleteRecords(-1) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			k := startCluster(t)
			r := k.registry()
			r.register("s", avro("a"), 1, 1)
			r.has("PUT /mode/:.c:i", `{"mode":"IMPORT"}`)
			r.register(":.c:i", body(record("a"), `"id":70`), 1, 70)
			r.Close()
			lose(k)
			r = k.registry()
			waittest.Until(t, "the loss is reported", r.reportsLoss)
			r.fails("POST /subjects/t/versions", avro("b"), 42205, "brolga restore topic")
			r.has("POST /brolga/take-over", "", `"readOnly":false`, `"reservesIds":true`)
			waittest.Until(t, "the loss is accepted", func() bool { return !r.reportsLoss() })
			r.register("t", avro("b"), 1, 2)
			r.register(":.c:t", avro("b"), 1, 71)
			r.has("PUT /mode/s", `{"mode":"IMPORT"}`)
			r.fails("POST /subjects/s/versions", body(record("other"), `"id":1`), 42205, "another schema")
			r.register("s", body(record("a"), `"id":1`), 1, 1)
		})
	}
}

func TestTheIDsOfAnotherRegistryAreReserved(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	k.fill(1, 1200)
	const unformatted = `{ "type": "int" }`
	k.produce(schemaKey("s", 1), schemaValue("s", 1, 2000, unformatted))
	r := k.registry()
	r.has("POST /brolga/take-over", "")
	r.Close()
	must(k.admin.DeleteTopic(t.Context(), registry.Topic))
	r = k.registry()
	r.has("POST /brolga/take-over", "")
	r.register("t", avro("b"), 1, 2001)
	r.has("PUT /mode/s", `{"mode":"IMPORT"}`)
	for id := 1; id <= 1200; id += 109 {
		r.fails("POST /subjects/s/versions", body(`"long"`, fmt.Sprint(`"id":`, id)), 42205, "another schema")
	}
	r.register("s", body(unformatted, `"id":2000`), 1, 2000)
}

func TestRunningNodesKeepDeletedRecordsUntilTheTakeOver(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	r, other := k.registry(), k.registry()
	r.register("lost", avro("a"), 1, 1)
	r.register("kept", body(`["null","R"]`, `"references":[{"name":"R","subject":"lost","version":1}]`), 1, 2)
	other.is("GET /subjects", "", `["kept","lost"]`)
	generation := other.Generation()
	k.deleteRecords(2)
	r.fails("POST /subjects/t/versions", avro("b"), 42205, "brolga schema export")
	r.has("GET /schemas", "", quote(record("a")))
	r.has("POST /brolga/take-over", "", `"readOnly":false`)
	r.is("GET /subjects", "", `["kept"]`)
	other.is("GET /subjects", "", `["kept"]`)
	if other.Generation() == generation {
		t.Error("validation would go on accepting the lost ID")
	}
	other.register("lost", avro("b"), 2, 3) // version 1 would change the meaning of ID 2
}

func TestCompactionIsNotALoss(t *testing.T) {
	t.Parallel()
	k := startCluster(t, "log.cleaner.backoff.ms=20")
	k.createTopic(1, "compact")
	k.produce(noopKey, "")
	r := k.registry()
	r.has("POST /brolga/take-over", "")
	k.configure("segment.ms=1", "min.cleanable.dirty.ratio=0", "delete.retention.ms=0")
	waittest.Until(t, "compaction has removed the first record", func() bool {
		r.has("PUT /config", `{"compatibility":"FULL"}`)
		return k.records()[0].Offset > 0
	})
	r.register("s", avro("a"), 1, 1)
	if r.reportsLoss() {
		t.Error("a loss is reported")
	}
}

func TestConcurrentReservationsLeaveNoGaps(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	const nodes, each = 3, 10
	var writers sync.WaitGroup
	for n := range nodes {
		r := k.registry()
		writers.Go(func() {
			for i := range each {
				if status, response := r.do("POST /subjects/s/versions", avro(fmt.Sprintf("f%d_%d?", n, i))); status != 200 {
					t.Error(response)
				}
			}
		})
	}
	writers.Wait()
	r := k.registry()
	for id := 1; id <= nodes*each; id++ {
		r.is(fmt.Sprintf("GET /schemas/ids/%d/subjects", id), "", `["s"]`)
	}
}

func TestAnImportCannotReplaceALostReference(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	r := k.registry()
	const enum = `{"type":"enum","name":"E","symbols":["A"]}`
	r.register("e", body(enum), 1, 1)
	r.register("r", avro("credit"), 1, 2)
	r.register("kept", body(`["E","R"]`, twoReferences), 1, 3)
	k.deleteRecords(3)
	r.has("POST /brolga/take-over", "")
	r.has("PUT /mode?force=true", `{"mode":"IMPORT"}`)
	r.register("e", body(enum, `"id":1`), 1, 1)
	r.fails("POST /subjects/r/versions", body(record("debit"), `"id":9`), 42205, "ID 3")
	r.register("r", body(record("credit"), `"id":2`), 1, 2)
	r.has("GET /schemas/ids/3?format=resolved", "", "credit")
}

const twoReferences = `"references":[{"name":"E","subject":"e","version":1},{"name":"R","subject":"r","version":1}]`

func TestReferencesThatAnotherRegistryLostCanBeImported(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	k.createTopic(1, "compact")
	k.produce(schemaKey("kept", 1), body(`["E","R"]`, `"subject":"kept","version":1,"id":3,`+twoReferences))
	r := k.registry()
	r.has("POST /brolga/take-over", "")
	r.has("PUT /mode?force=true", `{"mode":"IMPORT"}`)
	r.register("e", body(`{"type":"enum","name":"E","symbols":["A"]}`, `"id":1`), 1, 1)
	r.register("r", body(record("credit"), `"id":2`), 1, 2)
	r.has("GET /schemas/ids/3?format=resolved", "", "credit")
}

func TestAStoredSchemaResolvesIfItsReferenceIsSoftDeleted(t *testing.T) {
	t.Parallel()
	r := startCluster(t).registry()
	const references = `"references":[{"name":"R","subject":"r","version":1}]`
	r.register("r", avro("a"), 1, 1)
	r.has("DELETE /subjects/r", "")
	r.has("PUT /mode/s", `{"mode":"IMPORT"}`)
	r.register("s", body(`["R"]`, references+`,"id":2`), 1, 2)
	r.has("DELETE /mode/s", "")
	r.register("s", body(`["R"]`, references), 1, 2)
	r.fails("POST /subjects/s/versions", body(`["R","null"]`, references), 42201, "No schema reference")
}
