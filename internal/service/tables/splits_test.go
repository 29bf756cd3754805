package tables

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

const ordersValue = "orders-value"

// registered is a fixture with a real registry, which allows any change.
type registered struct {
	*fixture
	registry *schemaclient.Client
}

func withRegistry(t *testing.T) registered {
	t.Parallel()
	cluster := embedded.New(t, embedded.WithTopic(orders, 2), embedded.WithSchemaRegistry())
	registry := must(schemaclient.New(schemaclient.Options{URLs: []string{cluster.SchemaRegistryURL()}, Now: time.Now}))
	f := registered{newFixture(t, kgo.SeedBrokers(cluster.Addrs()...)), registry}
	f.check(registry.Do(t.Context(), http.MethodPut, "/config", map[string]string{"compatibility": "NONE"}, nil))
	return f
}

// sendAs registers a version of a subject, and produces a value in it.
func (f registered) sendAs(subject string, source schema.Source, value string, message ...int) {
	f.Helper()
	id := must(f.registry.Register(f.Context(), subject, schemaclient.Definition{Type: source.Type, Schema: source.Text})).ID
	parsed := must(schema.Parse(source))
	header := parsed.Type().AppendID(nil, schema.ID{Number: id}, message)
	f.send(kgo.SliceRecord(append(header, must(parsed.Encode([]byte(value), message))...)))
}

// expectCopied lets a new writer catch up, as after a restart or a failover, and checks the columns.
func (f registered) expectCopied(columns ...string) {
	f.Helper()
	w := f.writer(nil)
	w.o.Registry = func() (*schemaclient.Client, error) { return f.registry, nil }
	if status := f.reach(w, adminapi.TableCurrent); status.ErrorRows > 0 {
		f.Error(status.LastError)
	}
	f.expectColumns(columns...)
}

// avroOrder returns a record with one field.
func avroOrder(field, typ string) schema.Source {
	return schema.Source{Text: fmt.Sprintf(`{"type":"record","name":"Order","fields":[{"name":%q,"type":%s}]}`, field, typ)}
}

func avroTotal(primitive string) schema.Source { return avroOrder("total", `"`+primitive+`"`) }

func TestANewVersionRenamesTheColumnThatItSplits(t *testing.T) {
	f := withRegistry(t)
	// Another subject has only the second version.
	must(f.registry.Register(t.Context(), "archive-value", schemaclient.Definition{Schema: avroTotal("double").Text}))
	f.sendAs(ordersValue, avroTotal("int"), `{"total":10}`)
	f.expectCopied("total int")
	want := f.table().Schema().Fields[len(kafkaFields())]

	f.check(f.registry.Do(t.Context(), http.MethodDelete, "/subjects/orders-value/versions/1", nil, nil))
	f.sendAs(ordersValue, avroTotal("double"), `{"total":10}`)
	f.expectCopied("total_int int", "total_double double")
	if got := f.table().Schema().Fields[len(kafkaFields())]; got.ID != want.ID || got.Doc != `Copied from the field "total"` {
		t.Errorf("got %+v, want the ID %d and a comment that names the field", got, want.ID)
	}

	f.expectOmission("The table itself has no column total,")
	const joined = `coalesce(CAST(r."total_int" AS DOUBLE), CAST(r."total_double" AS DOUBLE)) AS "total",`
	if view := must(f.warehouse.Describe(t.Context(), orders)).View.DuckDB; !strings.Contains(view, joined) {
		t.Errorf("the view lacks %s:\n%s", joined, view)
	}

	// Nothing takes the name: not the first type, a third type, another spelling, or JSON.
	f.sendAs(ordersValue, avroTotal("int"), `{"total":10}`)
	f.sendAs(ordersValue, avroTotal("string"), `{"total":"10"}`)
	f.sendAs(ordersValue, avroOrder("Total", `"long"`), `{"Total":10}`)
	f.sendValues(`{"total":true}`)
	f.expectCopied("total_int int", "total_double double", "total_string string", "Total_long long", "total_boolean boolean")
}

func TestListsAndMapsAreRenamedToo(t *testing.T) {
	f := withRegistry(t)
	for _, typ := range []string{"int", "double"} {
		f.sendAs(ordersValue, avroOrder("xs", `{"type":"array","items":"`+typ+`"}`), `{"xs":[1]}`)
		f.sendAs(ordersValue, avroOrder("ys", `{"type":"map","values":"`+typ+`"}`), `{"ys":{"a":1}}`)
	}
	f.expectCopied("xs_list_2 list<int>", "ys_map_2 map<string, int>", "xs_list list<double>", "ys_map map<string, double>")
}

func TestANewTableRenamesTheSplitsOfExistingVersions(t *testing.T) {
	f := withRegistry(t)
	nested := func(typ string) schema.Source {
		return avroOrder("items", `{"type":"array","items":`+strings.Replace(avroTotal(typ).Text, "Order", "Item", 1)+`}`)
	}
	proto := func(text string) schema.Source {
		return schema.Source{Type: schema.Protobuf, Text: `syntax = "proto3"; ` + text}
	}
	jsonSchema := func(typ string) schema.Source {
		return schema.Source{Type: schema.JSON, Text: `{"type":"object","properties":{"price":{"type":"` + typ + `"}}}`}
	}

	f.sendAs("Nested", nested("int"), `{"items":[{"total":1}]}`)
	f.sendAs("Nested", nested("double"), `{"items":[{"total":1}]}`)
	f.sendAs("Proto", proto("message Order { int32 code = 1; }"), `{"code":1}`, 0)
	f.sendAs("Proto", proto("message Other { int32 n = 1; } message Order { bool code = 1; }"), `{"code":true}`, 1)
	// The later version is read first, as from another partition.
	must(f.registry.Register(t.Context(), ordersValue, schemaclient.Definition{Type: schema.JSON, Schema: jsonSchema("integer").Text}))
	f.sendAs(ordersValue, jsonSchema("number"), `{"price":1.5}`)
	f.sendAs(ordersValue, jsonSchema("integer"), `{"price":1}`)

	f.expectCopied("items list<struct<total_int: int, total_double: double>>", "code_int int", "code_boolean boolean",
		"price_double double", "price_long long")
	f.expectOmission("The table itself has no column items[].total,")
}

func TestOnlyAnotherVersionOfItsSubjectRenamesAColumn(t *testing.T) {
	f := withRegistry(t)
	f.sendAs(ordersValue, avroTotal("int"), `{"total":10}`)
	f.sendAs("com.shop.Refund", avroTotal("string"), `{"total":"10"}`)
	f.sendValues(`{"total":true,"note":"a"}`, envelope("total", "bytes", `"AA=="`))
	f.sendAs(ordersValue, avroTotal("long"), `{"total":10}`)
	f.sendAs(ordersValue, avroOrder("note", `"int"`), `{"note":1}`)
	// Kafka's own columns belong to no subject.
	f.sendAs(ordersValue, avroOrder("kafka_offset", `"long"`), `{"kafka_offset":1}`)
	f.sendAs(ordersValue, avroOrder("kafka_offset", `"string"`), `{"kafka_offset":"1"}`)
	columns := []string{
		"total long", "total_string string", "total_boolean boolean", "note string", "total_binary binary", "note_int int",
		"kafka_offset_long long", "kafka_offset_string string",
	}
	f.expectCopied(columns...)
	if got := kafkaColumns(f.table().Schema())["kafka_offset"]; got != "kafka_offset" {
		t.Errorf("the offsets are in the column %q", got)
	}
	f.expectOmission(`"kafka_offset" is in the column kafka_offset_long, because its name is reserved`)

	f.sendAs(ordersValue, avroTotal("double"), `{"total":10}`)
	f.expectCopied(slices.Concat([]string{"total_long long"}, columns[1:], []string{"total_double double"})...)
}

func TestAVersionRenamesAColumnWhoseSiblingJSONHasAdded(t *testing.T) {
	f := withRegistry(t)
	f.sendAs(ordersValue, avroTotal("int"), `{"total":10}`)
	f.sendValues(`{"total":7}`)
	f.expectCopied("total int", "total_double double")

	f.sendAs(ordersValue, avroTotal("int"), `{"total":10}`)
	f.sendAs(ordersValue, avroTotal("double"), `{"total":1.5}`)
	f.expectCopied("total_int int", "total_double double")
	if open := must(progressOf(f.table())).OpenSiblings; len(open) > 0 {
		t.Errorf("the siblings %v are still open", open)
	}
}

func TestASubjectWithTooManyVersionsIsNotSearched(t *testing.T) {
	f := withRegistry(t)
	for i := range maxSplitVersions {
		must(f.registry.Register(t.Context(), "Refund", schemaclient.Definition{Schema: avroOrder(fmt.Sprint("f", i), `"int"`).Text}))
	}
	f.sendAs(ordersValue, avroTotal("int"), `{"total":10}`)
	f.sendAs("Refund", avroTotal("double"), `{"total":10}`)
	f.expectCopied("total_int int", "total_double double")
}

func TestASplitWaitsOnlyForAnOutage(t *testing.T) {
	for status, columns := range map[int][]string{
		http.StatusForbidden:      {"code_int int", "code_string string"},
		http.StatusNotImplemented: {"code_int int", "code_string string"},
		http.StatusNotFound:       {"code int", "code_string string"}, // the schema has no subject
	} {
		synctest.Test(t, func(t *testing.T) {
			f := withFakeBroker(t)
			f.send(kgo.SliceRecord(f.avro(`{"name":"code","type":"int"}`, `{"code":1}`)),
				kgo.SliceRecord(f.avro(`{"name":"code","type":"string"}`, `{"code":"a"}`)))
			f.statuses = map[string]int{"/schemas/ids/2/versions": http.StatusServiceUnavailable}
			f.reach(f.writer(nil), adminapi.TableFailing)
			f.expectColumns("code int")

			f.statuses = map[string]int{"/schemas/ids/2/versions": status}
			f.reach(f.writer(nil), adminapi.TableCurrent)
			f.expectColumns(columns...)
		})
	}
}
