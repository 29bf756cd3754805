package tables

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/jsonrows"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

type sale struct {
	Offset    int64   `parquet:"kafka_offset,optional"`
	Value     string  `parquet:"kafka_value,optional"`
	Error     string  `parquet:"kafka_error,optional"`
	Key       string  `parquet:"kafka_key_text,optional"`
	Type      string  `parquet:"kafka_type,optional"`
	Tombstone bool    `parquet:"kafka_tombstone,optional"`
	Price     float64 `parquet:"price,optional"`
}

// sales lets a writer catch up, and returns the rows of a table that has records only in one partition.
func (f *fixture) sales(w *Writer) []sale {
	f.Helper()
	f.reach(w, adminapi.TableCurrent)
	return slices.SortedFunc(slices.Values(readRows[sale](f, f.table())), func(a, b sale) int { return cmp.Compare(a.Offset, b.Offset) })
}

func (f *fixture) sendValues(values ...string) {
	for _, value := range values {
		f.send(kgo.StringRecord(value))
	}
}

func (f *fixture) expectColumns(want ...string) {
	f.Helper()
	var got []string
	for _, c := range f.table().Schema().Fields[len(kafkaFields()):] {
		got = append(got, c.Name+" "+c.Type.String())
	}
	if !slices.Equal(got, want) {
		f.Errorf("got the columns %q, want %q", got, want)
	}
}

func (f *fixture) expectOmission(want string) {
	f.Helper()
	if got := fmt.Sprint(must(f.warehouse.Describe(f.Context(), orders)).Omissions); !strings.Contains(got, want) {
		f.Errorf("got the warnings %s, want %q", got, want)
	}
}

func envelope(field, typ, value string) string {
	return fmt.Sprintf(`{"schema":{"type":"struct","name":"Sale","fields":[{"field":%[1]q,"type":%[2]q}]},"payload":{%[1]q:%[3]s}}`,
		field, typ, value)
}

func TestJSONGetsColumnsWithoutTheRegistry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		f.onLookup = func() { t.Error("the registry was asked") }
		want := []sale{
			{Value: `{"price":9,"note":null,"kafka_error":"mine"}`, Price: 9},
			{Offset: 1, Value: `{"price":9.5,"a.b":[],"note":"\ud83d"}`, Price: 9.5, Error: "field note: the string is not valid UTF-8"},
			{Offset: 2, Value: `{"price":nan}`},
			{Offset: 3, Value: "{\x01 binary"},
			{Offset: 4, Value: `{"schema":{"version":2},"payload":"p"}`},
		}
		for _, s := range want {
			f.sendValues(s.Value)
		}
		f.send(kgo.StringRecord(envelope("price", "double", "2")), &kgo.Record{}, kgo.SliceRecord([]byte{}))
		want = append(want, sale{Offset: 5, Type: "Sale", Price: 2}, sale{Offset: 6, Tombstone: true}, sale{Offset: 7})
		if got := f.sales(f.writer(nil)); !slices.Equal(got, want) {
			t.Errorf("got %+v", got)
		}
		f.expectColumns("price double", "kafka_error_string string", "a_b string", "schema string", "payload string")
		f.expectOmission("In 1 row, the fields are only in kafka_value")
	})
}

func TestALaterRoundPutsSmallIntegersBesideLargeOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		for _, id := range []string{"9007199254740993", "7"} {
			f.sendValues(`{"user.id":` + id + `}`)
			f.sales(f.writer(nil))
			f.expectColumns("user_id decimal(38, 0)")
		}
	})
}

func TestTheNewFieldsOfOneFetchNeedOneSchema(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		f.sendValues(`{"price":1}`, `{"a":true}`, envelope("price", "double", "2"), `{"b":"","price":3}`)
		if rows := f.sales(f.writer(nil)); rows[0].Price != 1 || len(f.table().Schemas) != 2 {
			t.Errorf("got %+v and %d schemas", rows, len(f.table().Schemas))
		}
		f.expectColumns("price double", "a boolean", "b string")
	})
}

func TestJSONColumnsCanBeTurnedOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		f.rawJSON = true
		f.want = []string{`{"price":9}`, envelope("price", "double", "2")}
		f.sendValues(f.want...)
		f.expectExact(f.writer(nil))
		f.expectColumns()
		f.expectOmission("[]")
		f.rawJSON = false
		f.sendValues(f.want[1])
		f.sales(f.writer(nil))
		f.expectOmission("In 2 rows")
		f.rewrite(func(p *progress) { p.Tracked = false })
		f.expectOmission("earlier build")
	})
}

// numbered returns a format's texts for the numbers from 0 to n-1, with commas between them.
func numbered(format string, n int) string {
	var all []string
	for i := range n {
		all = append(all, fmt.Sprintf(format, i))
	}
	return strings.Join(all, ",")
}

func TestAFullTableStillFillsItsColumns(t *testing.T) {
	for name, filler := range map[string]string{
		"inferred": "{" + numbered(`"f%d":1`, maxInferredColumns-1) + "}",
		"declared": `{"payload":{},"schema":{"type":"struct","fields":[` + numbered(`{"field":"f%d","type":"int8"}`, 991) + `]}}`,
	} {
		synctest.Test(t, func(t *testing.T) {
			f := withFakeBroker(t)
			f.sendValues(`{"price":1}`, filler)
			f.sales(f.writer(nil))
			columns := len(f.table().Schema().Fields)
			f.sendValues(`{"more":1,"price":2}`)
			last := f.sales(f.writer(nil))[2]
			p := must(progressOf(f.table()))
			if last.Price != 2 {
				t.Errorf("%s: the last price is %v, want 2", name, last.Price)
			}
			if p.ErrorRows != 0 {
				t.Errorf("%s: got %d error rows, want 0", name, p.ErrorRows)
			}
			if p.OverflowRows != 1 {
				t.Errorf("%s: got %d overflow rows, want 1", name, p.OverflowRows)
			}
			if got := len(f.table().Schema().Fields); got != columns {
				t.Errorf("%s: got %d columns, want %d", name, got, columns)
			}
			f.expectOmission("limit of 200 inferred columns")
		})
	}
}

func TestNewKafkaColumnsLeaveAnEarlierFieldOfTheirNameAlone(t *testing.T) {
	own := column.Field{Name: "kafka_type", Type: column.Type{Kind: column.String}}
	earlier, _, _ := iceberg.Schema{}.Union(append(kafkaFields()[:7], own), 0)
	later, binding, _ := earlier.Union(append(kafkaFields(), own), 1)
	if got := kafkaColumns(earlier); len(got) != 7 {
		t.Errorf("the earlier schema has the Kafka columns %v, want 7", got)
	}
	if got := kafkaColumns(later)[own.Name]; got != "kafka_type_string" {
		t.Errorf("the new Kafka column's name is %q, want kafka_type_string", got)
	}
	if want := len(kafkaFields()); binding[7].Index != want {
		t.Errorf("the index in binding 7 is %v, want %v", binding[7].Index, want)
	}
}

func (f *fixture) expectKeys(w *Writer, pairs ...string) {
	f.Helper()
	for pair := range slices.Chunk(pairs, 2) {
		f.send(&kgo.Record{Key: []byte(pair[0])})
	}
	all := f.sales(w)
	for i, got := range all[len(all)-len(pairs)/2:] {
		if got.Key != pairs[2*i+1] || got.Error != "" {
			f.Errorf("key %q: got %+v, want %s", pairs[2*i], got, pairs[2*i+1])
		}
	}
}

func TestTheFormsOfKeysCannotCollide(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		unfit := envelope("id", "int32", "true")
		f.expectKeys(f.writer(nil), envelope("id", "int32", "7"), `{"id":7}`, envelope("id", "int64", "7"), `{"id":7}`,
			`{"id":7}`, `text:{"id":7}`, `text:{"id":7}`, `text:text:{"id":7}`, "Zoë", "Zoë", "\xff", "bytes:ff", "bytes:ff", "text:bytes:ff",
			"\x00\x00\x00\x07", "bytes:00000007", envelope("id", "string", `"7"`), `{"id":"7"}`, unfit, "text:"+unfit)
		want := []string{`Sale("id" number)`, `JSON text with "id"`, "text", "bytes", `Sale("id" string)`}
		if got := must(progressOf(f.table())).KeyForms; !slices.Equal(got, want) {
			t.Errorf("got the forms %q", got)
		}
	})
}

func TestAJSONKeyThatBecomesAStringHasAnotherForm(t *testing.T) {
	form := func(key string) string { return plainKey([]byte(key), must(jsonrows.Scan([]byte(key)))).form }
	if form(`{"id":7}`) != form(`{"id":8}`) || form(`{"id":7}`) == form(`{"id":"7"}`) {
		t.Error(form(`{"id":7}`))
	}
}

func TestKeysUseOnlyTheKeySubjectAndSharedOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const ofValues, ofKeys, shared = "\x00\x00\x00\x00\x01\x0e", "\x00\x00\x00\x00\x04\x0e", "\x00\x00\x00\x00\x05\x0e"
		f := withFakeBroker(t)
		w := f.securedWriter(failAt("/", 0))
		w.o.Secured = func(context.Context, *kgo.Client) (bool, error) { return false, nil }
		f.expectKeys(w, ofValues, "bytes:00000000010e", ofKeys, `{"value":7}`, ofKeys+"\x00", "bytes:00000000040e00",
			shared, "bytes:00000000050e")
		w = f.securedWriter(failAt("/subjects/orders-key", http.StatusNotFound))
		w.o.SharedSubjects = []string{"com.shop.*"}
		f.expectKeys(w, shared, `{"value":7}`)
		f.expectKeys(f.securedWriter(failAt("/schemas/ids/5", http.StatusForbidden)), shared, "bytes:00000000050e")

		f.send(&kgo.Record{Key: []byte(ofKeys)})
		for _, prefix := range []string{"/subjects/orders-key", "/schemas/ids/4/versions", "/schemas/"} {
			for _, status := range []int{401, 403, 405, 429, 500, 503} {
				f.reach(f.securedWriter(failAt(prefix, status)), adminapi.TableFailing)
			}
		}
	})
}

func TestBinaryKeysNeedNoLookupsWithoutAKeySubject(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		requests := 0
		f.onLookup = func() { requests++ }
		for i := range uint64(50) {
			f.send(&kgo.Record{Key: binary.BigEndian.AppendUint64(nil, i<<24)})
		}
		if rows := f.sales(f.writer(nil)); len(rows) != 50 || requests > 2 {
			t.Errorf("got %d rows with %d requests", len(rows), requests)
		}
	})
}
