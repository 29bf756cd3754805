package tables

import (
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

// describeFields describes a table that has had one record for each field.
func describeFields(t *testing.T, p progress, fields ...column.Field) (contents adminapi.TableContents) {
	var schema iceberg.Schema
	for _, f := range fields {
		var err error
		if schema, _, err = schema.Union(append(kafkaFields(), f), 0); err != nil {
			t.Fatal(err)
		}
	}
	describeColumns(&contents, schema, &p)
	return contents
}

func fieldOfKind(name string, kind column.Kind, members ...column.Field) column.Field {
	return column.Field{Name: name, Type: column.Type{Kind: kind, Fields: members}}
}

func TestSplitColumnsAreJoinedOnlyInAnExactType(t *testing.T) {
	kind := func(k column.Kind) column.Type { return column.Type{Kind: k} }
	decimal := func(p, s int) column.Type { return column.Type{Kind: column.Decimal, Precision: p, Scale: s} }
	for _, c := range []struct {
		a, b column.Type
		want string
	}{
		{decimal(10, 2), decimal(12, 4), "DECIMAL(12, 4)"},
		{decimal(36, 2), decimal(5, 4), "DECIMAL(38, 4)"},
		{decimal(37, 2), decimal(5, 4), ""},
		{kind(column.Long), decimal(5, 4), "DECIMAL(23, 4)"},
		{kind(column.Int), kind(column.Float), "DOUBLE"},
		{kind(column.Long), kind(column.Double), ""},
		{kind(column.Double), decimal(38, 0), ""},
		{kind(column.String), kind(column.JSON), ""},
		{kind(column.Timestamp), kind(column.TimestampTZ), ""},
		{column.ListOf(kind(column.Int)), column.ListOf(decimal(2, 1)), "DECIMAL(11, 1)[]"},
		{column.ListOf(kind(column.Int)), column.ListOf(kind(column.String)), ""},
	} {
		got := describeFields(t, progress{}, column.Field{Name: "n", Type: c.a}, column.Field{Name: "n", Type: c.b})
		sibling, want := "n_"+string(c.b.Kind), ""
		if c.want != "" {
			want = `coalesce(CAST("n" AS ` + c.want + `), CAST("` + sibling + `" AS ` + c.want + `))`
		}
		if len(got.Splits) != 1 || got.Splits[0].Expression != want {
			t.Errorf("%v: got the splits %v, want one with the expression %q", c, got.Splits, want)
		}
		if listed := strings.Contains(got.View.DuckDB, `AS "`+sibling); listed != (want == "") {
			t.Errorf("%v: the view has a column %s: %v, want %v: %s", c, sibling, listed, want == "", got.View.DuckDB)
		}
	}
}

func TestSimilarNamesAreNoSplit(t *testing.T) {
	got := describeFields(t, progress{}, fieldOfKind("n", column.Int), fieldOfKind("N", column.Int), fieldOfKind("n_double", column.Double),
		fieldOfKind("kafka_offset", column.Int), fieldOfKind("a.b", column.Int), fieldOfKind("a_b", column.Int))
	if len(got.Splits) > 0 {
		t.Error(got.Splits)
	}
}

func TestATakenNameIsAnnounced(t *testing.T) {
	number := func(name string) column.Field { return fieldOfKind(name, column.Int) }
	const taken = ", because its name is taken: the field "
	for want, fields := range map[string][]column.Field{
		"": {number("a.b"), number(""), number("n"), fieldOfKind("n", column.JSON)},

		`The field "price" is in the column price_int` + taken + `"Price" is in the column Price.`: {number("Price"), number("price")},
		`The field "a_b" is in the column a_b_int` + taken + `"a.b" is in the column a_b.`:         {number("a.b"), number("a_b")},
		`The field "a.b" is in the column a_b_int` + taken + `"a_b" is in the column a_b.`:         {number("a_b"), number("a.b")},
		`The field "kafka_key" is in the column kafka_key_int, because its name is reserved.`:      {number("kafka_key")},
		`The field "n_int" is in the column n_int_int` + taken + `"n" is in the column n_int.`: {
			fieldOfKind("n", column.String), number("n"), number("n_int"),
		},
		`The field "n" is in the column items[].n_int` + taken + `"N" is in the column items[].N.`: {
			fieldOfKind("items", column.List, fieldOfKind("element", column.Struct, number("N"), number("n"))),
		},
	} {
		contents := describeFields(t, progress{}, fields...)
		if got := strings.Join(contents.Omissions, "\n"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}

		contents.OmitColumns()
		if contents.Omissions != nil {
			t.Errorf("a user who may not read the topic sees %q", contents.Omissions)
		}
	}
}

func TestOmissionsWithoutNamesNeedNoReadPermission(t *testing.T) {
	contents := adminapi.TableContents{Omissions: []string{"general"}}
	schema, _, err := iceberg.Schema{}.Union(append(kafkaFields(), fieldOfKind("N", column.Int), fieldOfKind("n", column.Int)), 0)
	if err != nil {
		t.Fatal(err)
	}
	describeColumns(&contents, schema, &progress{})

	contents.OmitColumns()
	if got := strings.Join(contents.Omissions, "\n"); got != "general" {
		t.Errorf("got %q, want only the general omission", got)
	}
}

func TestOnlyDebeziumsOpDeletes(t *testing.T) {
	kinds := map[string]column.Kind{"op": column.String, "user": column.String, "ts_ms": column.Long}
	for names, want := range map[string]bool{
		"op": false, "op user ts_ms source": false, "op before after user": false, "before after source ts_ms": false,
		"op after": true, "op before source ts_ms user": true,
	} {
		var fields []column.Field
		for name := range strings.FieldsSeq(names) {
			kind, primitive := kinds[name]
			if !primitive {
				kind = column.JSON
			}
			fields = append(fields, fieldOfKind(name, kind))
		}
		if got := strings.Contains(describeFields(t, progress{}, fields...).View.DuckDB, "'d'"); got != want {
			t.Errorf("%s: got %t", names, got)
		}
	}
}

func TestHostileNamesStayOutOfTheView(t *testing.T) {
	for _, name := range []string{"a;b", "${env:HOME}", "a\u202eb"} {
		view := describeFields(t, progress{}, fieldOfKind(name, column.Int)).View
		if strings.Contains(view.Spark, name) || !strings.Contains(view.Warnings[0], "left out") {
			t.Errorf("%q: got %+v", name, view)
		}
	}
	deep := slices.Repeat([]column.Field{fieldOfKind("n", column.Int)}, 150)
	for range 15 {
		deep = []column.Field{fieldOfKind(strings.Repeat("x", 255), column.Struct, deep...)}
	}
	if view := describeFields(t, progress{}, deep...).View; view.DuckDB != "" || !strings.Contains(view.Warnings[0], "too long") {
		t.Errorf("got %d bytes and %q", len(view.DuckDB), view.Warnings)
	}
}

func TestTheViewWarnsOfDoubtfulRows(t *testing.T) {
	for want, p := range map[string]progress{
		"error rows": {ErrorRows: 1}, "text / bytes": {KeyForms: []string{"text", "bytes"}},
		"only tombstones": {RawJSONRows: 1}, "was lost": {Lost: true, KeyForms: []string{"text"}},
	} {
		p.Tracked = true
		if got := describeFields(t, p, fieldOfKind("n", column.Int)).View.Warnings; len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTheViewRemembersTheTablesHistory(t *testing.T) {
	f := withBroker(t)
	expect := func(want ...string) {
		t.Helper()
		f.produce(4)
		f.reach(f.writer(nil), adminapi.TableCurrent)
		if got := must(f.warehouse.Describe(t.Context(), orders)).View.Warnings; !slices.EqualFunc(got, want, strings.Contains) {
			t.Fatalf("got %q, want %q", got, want)
		}
	}
	expect()
	f.produce(4)
	f.deleteRecords(3)
	expect("gap")
	f.reset(ResetCurrent)
	expect("gap", "reset")
	f.check(f.warehouse.Delete(t.Context(), orders))
	expect("expired")

	p := must(progressOf(f.table()))
	p.history = history{} // as an earlier build commits it
	change := must(f.table().Begin(t.Context()))
	change.Properties = p.properties()
	must(change.Commit(t.Context(), iceberg.Append))
	expect("earlier build")
}
