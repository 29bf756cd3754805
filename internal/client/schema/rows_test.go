package schema_test

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/jsonrows"
)

func showType(typ column.Type) string {
	var parts []string
	for _, f := range typ.Fields {
		if typ.Kind == column.Struct {
			parts = append(parts, f.Name+" "+showType(f.Type))
		} else {
			parts = append(parts, showType(f.Type))
		}
	}
	switch {
	case typ.Kind == column.Decimal:
		return fmt.Sprintf("decimal(%d,%d)", typ.Precision, typ.Scale)
	case typ.Kind == column.Struct:
		return "{" + strings.Join(parts, ", ") + "}"
	case parts != nil:
		return string(typ.Kind) + "<" + strings.Join(parts, ", ") + ">"
	}
	return string(typ.Kind)
}

// showValue formats a value, and checks it against the contract of package column.
func showValue(t testing.TB, typ column.Type, v column.Value) string {
	if !v.Valid {
		return "NULL"
	}
	text, valid := fmt.Sprint(v.Int), true
	switch typ.Kind {
	case column.Boolean:
		valid = v.Int == 0 || v.Int == 1
	case column.Int, column.Date:
		valid = v.Int == int64(int32(v.Int))
	case column.Float, column.Double:
		text, valid = fmt.Sprint(v.Float), typ.Kind == column.Double || math.IsNaN(v.Float) || float64(float32(v.Float)) == v.Float
	case column.String, column.JSON:
		text = string(v.Bytes)
		valid = utf8.Valid(v.Bytes) && (typ.Kind == column.String || jsontext.Value(v.Bytes).IsValid(jsontext.AllowDuplicateNames(true)))
	case column.Binary:
		text = fmt.Sprintf("%x", v.Bytes)
	case column.Decimal:
		n := big.NewInt(int64(int8(v.Bytes[0])))
		for _, b := range v.Bytes[1:] {
			n.Lsh(n, 8).Add(n, big.NewInt(int64(b)))
		}
		text = n.String()
		valid = len(v.Bytes) <= 16 && len(strings.TrimPrefix(text, "-")) <= typ.Precision
	case column.Struct, column.List, column.Map:
		valid = len(v.Items)%len(typ.Fields) == 0 && (typ.Kind != column.Struct || len(v.Items) == len(typ.Fields))
		var parts []string
		keys := map[string]bool{}
		for i, item := range v.Items {
			parts = append(parts, showValue(t, typ.Fields[i%len(typ.Fields)].Type, item))
			if typ.Kind == column.Map && i%2 == 0 {
				valid = valid && item.Valid && !keys[parts[i]]
				keys[parts[i]] = true
			}
		}
		text = fmt.Sprint(parts)
	}
	if !valid {
		t.Fatalf("%s is not a valid %s", text, showType(typ))
	}
	return text
}

func measureType(t testing.TB, typ column.Type) (columns, depth int) {
	if typ.Kind == column.Struct && len(typ.Fields) == 0 {
		t.Fatalf("the struct %s has no fields", showType(typ))
	}
	if typ.Scale < 0 || typ.Scale > typ.Precision {
		t.Fatalf("%s has scale %d, want 0 to %d", showType(typ), typ.Scale, typ.Precision)
	}
	if typ.Precision > column.MaxPrecision {
		t.Fatalf("%s has precision %d, want at most %d", showType(typ), typ.Precision, column.MaxPrecision)
	}
	for _, f := range typ.Fields {
		c, d := measureType(t, f.Type)
		columns, depth = columns+c, max(depth, d+1)
	}
	return max(columns, 1), depth
}

// checkRows returns the columns of a schema and the row for a payload as text, with errors in their place.
func checkRows(t *testing.T, s *schema.Schema, payload []byte) (columns, row string) {
	decoder, err := s.Rows(nil)
	return checkDecoder(t, decoder, err, payload)
}

func checkDecoder(t *testing.T, decoder *column.Decoder, err error, payload []byte) (columns, row string) {
	if noPanic(t, err); err != nil {
		return err.Error(), ""
	}
	root := column.Type{Kind: column.Struct, Fields: decoder.Fields}
	if columns, depth := measureType(t, root); columns > column.MaxColumns || depth-1 > column.MaxDepth {
		t.Fatalf("%d columns on %d levels", columns, depth)
	}
	decoder.Decode(payload[:len(payload)/2]) // must leave nothing behind
	decoded, err := decoder.Decode(payload)
	if noPanic(t, err); err != nil {
		return showType(root), err.Error()
	}
	decoder.Decode(make([]byte, 8)) // must not overwrite the row
	if text := jsonrows.Canonical(root.Fields, decoded.Values); text != nil && !json.Valid(text) {
		t.Fatalf("the canonical form %s is not JSON", text)
	}
	return showType(root), showRow(t, root.Fields, decoded)
}

func showRow(t *testing.T, fields []column.Field, row column.Row) string {
	text := "[]"
	if len(fields) > 0 {
		text = showValue(t, column.Type{Kind: column.Struct, Fields: fields}, column.Value{Valid: true, Items: row.Values})
	}
	if row.Partial {
		text += " partial"
	}
	if row.Unfit != nil {
		text += " " + row.Unfit.Error()
	}
	return text
}

// rowCase is a schema, its columns, and pairs of a record and its row or a part of its error. A record is JSON, or a payload after "=".
type rowCase struct {
	schema, columns string
	records         []string
}

func rowsOf(schema, columns string, records ...string) rowCase {
	return rowCase{schema, columns, records}
}

func avroRowCases() []rowCase {
	logical := func(typ, name string) string { return fmt.Sprintf(`{"type":%q,"logicalType":%q}`, typ, name) }
	debezium := func(typ, name string) string {
		return fmt.Sprintf(`{"type":%q,"connect.name":"io.debezium.time.%s"}`, typ, name)
	}
	return []rowCase{
		rowsOf(`{"type":"record","name":"R","fields":[{"name":"b","type":"boolean"},{"name":"f","type":"float"},{"name":"n","type":"null"},
			{"name":"e","type":{"type":"enum","name":"E","symbols":["X","Y"]}},{"name":"next","type":["R","null"]}]}`,
			"{b boolean, f float, n string, e string, next json}",
			`{"b":true,"f":1.5,"n":null,"e":"Y","next":{"b":false,"f":"NaN","n":null,"e":"X","next":null}}`,
			`[1 1.5 NULL Y {"b":false,"f":"NaN","n":null,"e":"X","next":null}]`, "=\x01", "field f: the record ends"),
		rowsOf(`["null",{"type":"record","name":"R","fields":[{"name":"s","type":"string"}]}]`, "{s string}", "null", "[NULL]",
			"=\x02\x02a", "[a]", "=\x02\x02\xff", "field s: the string is not valid UTF-8", "=\x00\x00", "1 bytes follow", "=\x04", "branch 2"),
		rowsOf(`["null","int","string",{"type":"map","values":"int"}]`, "{value json}", "null", "[NULL]", "1", `[{"int":1}]`,
			"=\x04\x02\xff", "UTF-8", "=\x06\x02\x02\xff\x00\x00", "UTF-8"),
		rowsOf(`{"type":"record","name":"R","fields":[]}`, "{value json}", "{}", "[{}]"),
		rowsOf(`{"type":"record","name":"R","fields":[{"name":"u","type":["int",{"type":"array","items":"string"}]},
			{"name":"m","type":{"type":"map","values":"int"}},{"name":"last","type":"int"}]}`, "{u json, m map<string, int>, last int}",
			"=\x02\x04\x02\xff\x02a\x00\x00\x0e", "[NULL [] 7] field u: the string is not valid UTF-8",
			"=\x00\x02\x04\x02\xff\x02\x02a\x02\x00\x0e", `[{"int":1} NULL 7] field m: the string is not valid UTF-8`,
			"=\x00\x02\x04\x02a\x02\x02a\x02\x00\x0e", `[{"int":1} NULL 7] field m.a: the map has this key twice`),
		rowsOf(`"bytes"`, "{value binary}", "=\xff\x00", "[ff00]"),
		rowsOf(`{"type":"map","values":{"type":"array","items":["null","double"]}}`, "{value map<string, list<double>>}",
			`{"a":[1,null],"b":[]}`, "[[a [1 NULL] b []]]", "=\x04\x02a\x00\x02a\x00\x00", "field value.a: the map has this key twice",
			"=\x02\x02\xff\x00\x00", "UTF-8"),
		rowsOf(`{"type":"bytes","logicalType":"decimal","precision":4,"scale":2}`, "{value decimal(4,2)}", "-99.99", "[-9999]", "1", "[100]",
			"=\x27\x10", "100.00 does not fit", "=\xd8\xf0", "-100.00 does not fit", "=", "0 bytes", "="+strings.Repeat("\xff", 20), "[-1]"),
		rowsOf(`{"type":"bytes","logicalType":"decimal","precision":39,"scale":2}`, "{value string}", "-1.5", "[-1.50]"),
		rowsOf(`{"type":"bytes","connect.name":"org.apache.kafka.connect.data.Decimal","connect.parameters":{"scale":"-2"}}`,
			"{value string}", "=\x07", "[700]"),
		rowsOf(`{"type":"record","name":"io.debezium.data.VariableScaleDecimal","fields":[{"name":"scale","type":"int"},
			{"name":"value","type":"bytes"}]}`, "{value string}", "=\x04\x02\x07", "[0.07]", `{"scale":2000000000,"value":"a"}`, "out of range"),
		rowsOf(`{"type":"fixed","name":"U","size":16,"logicalType":"uuid"}`, "{value string}",
			"=0123456789abcdef", "[30313233-3435-3637-3839-616263646566]"),
		rowsOf(logical("long", "timestamp-millis"), "{value timestamptz}", "-1", "[-1000]", "9223372036854776", "out of range"),
		rowsOf(logical("long", "local-timestamp-nanos"), "{value timestamp}", "-1", "[-1]", "1999", "[1]"),
		rowsOf(logical("int", "date"), "{value date}", "-3", "[-3]", "-2147472692", "out of range"),
		rowsOf(logical("int", "time-millis"), "{value string}", "3723400", "[01:02:03.4]"),
		rowsOf(debezium("long", "MicroTime"), "{value string}", "-90001000000", "[-25:00:01]", "9223372036854776", "out of range"),
		rowsOf(debezium("long", "Timestamp"), "{value timestamp}", "5", "[5000]", "-9223372036832400", "out of range"),
		rowsOf(debezium("long", "MicroTimestamp"), "{value timestamp}", "5", "[5]"),
		rowsOf(debezium("string", "Date"), "{value string}", `"a"`, "[a]"),
		rowsOf(debezium("string", "ZonedTimestamp"), "{value timestamptz}", `"1970-01-01T01:00:01+01:00"`, "[1000000]"),
	}
}

func protobufRowCases() []rowCase {
	message := func(fields string, imports ...string) string {
		text := `syntax = "proto3";`
		for _, name := range imports {
			text += `import "` + name + `.proto";`
		}
		return text + "message M {" + fields + "}"
	}
	return []rowCase{
		rowsOf(message(`int32 i=1; optional uint32 u=2; uint64 w=3; oneof o {string s=4; bool b=5;} E e=6; enum E {Z=0;}`),
			"{i int, u long, w decimal(20,0), e string, s string, b boolean}", "{}", "[0 NULL 0 Z NULL NULL]",
			`{"i":-1,"u":4294967295,"w":"18446744073709551615","b":false,"e":7}`, "[-1 4294967295 18446744073709551615 7 NULL 0]",
			"=\x78\x01\x78\x01", "[0 NULL 0 Z NULL NULL] partial", "=\x0a\x00", "[0 NULL 0 Z NULL NULL] partial",
			"=\x22\x01\xff", "field s: the string",
			"=\x08\x80\x80\x80\x80\x10", "field i: the value is out of range"),
		rowsOf(`syntax = "proto2"; message M {optional int32 a=1 [default=5]; optional string s=2; optional group G=3 {required bytes x=1;}
			extensions 9;} extend M {optional int32 more=9;}`, "{a int, s string, g {x binary}}", "{}", "[5 NULL NULL]",
			"=\x48\x01", "[5 NULL NULL] partial", "=\x12\x01\xff", "field s: the string", "=\x1b\x1c", "[5 NULL [NULL]]"),
		rowsOf(message(`repeated M children=1; map<int32, float> m=2;`), "{children list<json>, m map<int, float>}",
			`{"children":[{"m":{"1":"NaN"}}],"m":{"2":1,"1":2}}`, `[[{"children":[],"m":{"1":"NaN"}}] [1 2 2 1]]`,
			"=\x0a\x02\x78\x01", `[[{"children":[],"m":{}}] []] partial`),
		rowsOf(message(`google.protobuf.Timestamp t=1; google.protobuf.Int64Value w=2; google.protobuf.Duration d=3;`,
			"google/protobuf/timestamp", "google/protobuf/wrappers", "google/protobuf/duration"),
			"{t timestamptz, w long, d {seconds long, nanos int}}", "{}", "[NULL NULL NULL]",
			`{"t":"1969-12-31T23:59:59.9999999Z","w":0,"d":"2s"}`, "[-1 0 [2 0]]", "=\x0a\x08\x08\xff\xff\xff\xff\xff\xff\x7f", "field t: "),
		rowsOf(message(`google.protobuf.Any a=1; google.protobuf.Struct s=2;`, "google/protobuf/any", "google/protobuf/struct"),
			"{a json, s json}", `{"s":{"k":[1]}}`, `[NULL {"k":[1]}]`, "=\x0a\x06\x0a\x01X\x12\x01a", `[{"@type":"X","value":"YQ=="} NULL]`,
			"=\x0a\x07\x0a\x01M\x12\x02\x78\x01", `[{"@type":"M"} NULL] partial`),
		rowsOf(message(`google.type.Date d=1; google.type.TimeOfDay t=2;`, "google/type/date", "google/type/timeofday"), "{d date, t string}",
			`{"d":{"year":1969,"month":12,"day":31},"t":{"hours":1,"nanos":1}}`, "[-1 01:00:00.000000001]",
			`{"d":{"year":2023,"month":2,"day":29}}`, "field d: ", `{"d":{"month":2,"day":1}}`, "no year", `{"t":{"minutes":60}}`, "field t: "),
		rowsOf(message(`confluent.type.Decimal a=1 [(confluent.field_meta)={params:[{key:"precision",value:"4"},{key:"scale",value:"2"}]}];
			confluent.type.Decimal b=2;`, "confluent/type/decimal"), "{a decimal(4,2), b string}", `{"a":{}}`, "[0 NULL]",
			`{"a":{"value":"/w==","scale":1},"b":{"value":"/w==","scale":3}}`, "[-10 -0.001]", `{"a":{"value":"AQ==","scale":3}}`, "does not fit"),
	}
}

func jsonRowCases() []rowCase {
	return []rowCase{
		rowsOf(`{"properties":{"z":{"type":"integer"},"a/ %":{"properties":{"y":{"type":"number"},"z":{"enum":["x",null]},"b":{}}}}}`,
			"{z long, a/ % {y double, z string, b json}}", `{"z":1e3,"a/ %":{"y":0.1,"b":[1.00]}}`, "[1000 [0.1 NULL [1.00]]]",
			"null", "[NULL NULL]", `{"a/ %":{"q":1}}`, "[NULL [NULL NULL NULL]] partial", `{"z":9223372036854775808}`, "field z: ",
			`{"z":1.5}`, "field z: ", `{"z":"1"}`, "field z: expected an integer", `{"z":1e999}`, "field z: ", `{"a/ %":{"y":1e309}}`, ".y: 1e309",
			`{"z":1,"z":2}`, "field z: the object has this name twice", "{} 1", "invalid JSON", "[]", "expected an object"),
		rowsOf(`{"type":"array","items":{"type":["null","string"]}}`, "{value list<string>}", `["\ud83d\ude00\\ud800",null]`, `[[😀\ud800 NULL]]`,
			`["\ud83d"]`, "field value: ", `["\ude00\ud83d"]`, "UTF-8", "[\"\xff\"]", "field value: "),
		rowsOf(`{"definitions":{"B":{"properties":{"id":{"type":"number"}}}},"allOf":[{"$ref":"#/definitions/B"},{"properties":{
			"id":{"type":"integer"},"self":{"$ref":"#"},"b":{"oneOf":[{"type":"null"},{"$ref":"#/definitions/B"}]}}}]}`,
			"{id long, self json, b {id double}}", `{"id":1,"self":{"x":1},"b":{"id":2}}`, `[1 {"x":1} [2]]`),
		rowsOf(`{"anyOf":[{"type":"string","format":"date-time"},{"type":"null"}]}`, "{value timestamptz}",
			`"1969-12-31t23:59:59.9999999z"`, "[-1]", `"1970-01-01T01:01+01:00"`, "[60000000]", `"2024-01-01T00:00:00"`, "not a timestamp"),
		rowsOf(`{"anyOf":[{"type":"string","format":"date"},{"const":"never"}]}`, "{value string}", `"never"`, "[never]"),
		rowsOf(`{"properties":{"l":{"type":"array","items":{"properties":{"n":{"type":"integer"},"j":{}}}},"s":{"type":"string"}}}`,
			"{l list<{n long, j json}>, s string}",
			`{"l":[{"n":true,"j":1},{"n":2}],"s":"\ud83d"}`,
			"[[[NULL 1] [2 NULL]] NULL] field l.n: expected an integer, found true\nfield s: the string is not valid UTF-8",
			`{"l":[{"n":1,"j":{"a":1,"a":2}}],"s":"x"}`, "[[[1 NULL]] x] field l.j: the object has this name twice"),
		rowsOf(`{"type":"string","format":"date"}`, "{value date}", `"1969-12-30"`, "[-2]"),
		rowsOf(`{"type":["string","integer"]}`, "{value json}", `"1"`, `["1"]`, "null", "[NULL]"),
		rowsOf(`{"type":"array","items":[{"type":"string"}]}`, "{value json}", `["a", 1]`, `[["a",1]]`),
		rowsOf(`{"type":"object","additionalProperties":{}}`, "{value json}", `{"a":1}`, `[{"a":1}]`),
		rowsOf(`{"type":"object","additionalProperties":{"type":"boolean"}}`, "{value map<string, boolean>}", `{"a":true}`, "[[a 1]]"),
		rowsOf(`{"type":"integer","title":"io.debezium.time.Date"}`, "{value date}", "1", "[1]", "2147483648", "out of range"),
		rowsOf(`{"type":"string","connect.type":"bytes"}`, "{value binary}", `"/w=="`, "[ff]", `"?"`, "base64"),
		rowsOf(`{"type":"number","title":"org.apache.kafka.connect.data.Decimal","connect.type":"bytes",
			"connect.parameters":{"scale":"2","connect.decimal.precision":"20"}}`, "{value decimal(20,2)}",
			"123456789012345678.91", "[12345678901234567891]", `"/w=="`, "[-1]", "0.001", "does not fit"),
	}
}

func eachRowCase(t testing.TB, visit func(s *schema.Schema, payload []byte, columns, row string)) {
	all := map[schema.Type][]rowCase{schema.Avro: avroRowCases(), schema.Protobuf: protobufRowCases(), schema.JSON: jsonRowCases()}
	for typ, cases := range all {
		for _, c := range cases {
			s := parse(t, typ, c.schema)
			for i := 0; i < len(c.records); i += 2 {
				payload, raw := strings.CutPrefix(c.records[i], "=")
				if !raw && typ != schema.JSON {
					payload = string(encode(t, s, payload))
				}
				visit(s, []byte(payload), c.columns, c.records[i+1])
			}
		}
	}
}

func TestRows(t *testing.T) {
	eachRowCase(t, func(s *schema.Schema, payload []byte, wantColumns, want string) {
		columns, row := checkRows(t, s, payload)
		wantText(t, s.Canonical(), columns, wantColumns)
		if want[0] == '[' || !strings.Contains(row, want) {
			wantText(t, fmt.Sprintf("%q as %s", payload, columns), row, want)
		}
	})
}

func FuzzRows(f *testing.F) {
	eachRowCase(f, func(s *schema.Schema, payload []byte, _, _ string) { f.Add(string(s.Type()), s.Canonical(), payload) })
	f.Fuzz(func(t *testing.T, typ, text string, payload []byte) {
		if s, err := schema.Parse(schema.Source{Type: schema.Type(typ), Text: text, Lenient: true}); err == nil {
			checkRows(t, s, payload)
		}
	})
}

func TestRowsKeepTheOrderOfAReferencedSchema(t *testing.T) {
	s := parse(t, schema.JSON, `{"$ref":"b.json"}`, schema.Dependency{Name: "b.json", Text: `{"properties":{"z":{},"a":{}}}`})
	columns, _ := checkRows(t, s, nil)
	wantText(t, "the columns", columns, "{z json, a json}")
}

// nestedSchemas returns a schema in each language with 40 levels of structs, each with the given number of lists of the next.
func nestedSchemas(t *testing.T, width int) []*schema.Schema {
	const levels = 40
	avro, proto, definitions := `{"type":"fixed","name":"T0","size":1}`, "message T0 {}", `"T0":{}`
	for level := 1; level <= levels; level++ {
		var a, p, j []string
		for i := range width {
			a = append(a, fmt.Sprintf(`{"name":"f%d","type":{"type":"array","items":%s}}`, i, avro))
			avro = fmt.Sprintf(`"T%d"`, level-1)
			p = append(p, fmt.Sprintf("repeated T%d f%d = %d;", level-1, i, i+1))
			j = append(j, fmt.Sprintf(`"f%d":{"type":"array","items":{"$ref":"#/definitions/T%d"}}`, i, level-1))
		}
		avro = fmt.Sprintf(`{"type":"record","name":"T%d","fields":[%s]}`, level, strings.Join(a, ","))
		proto = fmt.Sprintf("message T%d {%s} %s", level, strings.Join(p, ""), proto)
		definitions += fmt.Sprintf(`,"T%d":{"properties":{%s}}`, level, strings.Join(j, ","))
	}
	return []*schema.Schema{parse(t, schema.Avro, avro), parse(t, schema.Protobuf, proto),
		parse(t, schema.JSON, fmt.Sprintf(`{"$ref":"#/definitions/T%d","definitions":{%s}}`, levels, definitions))}
}

func TestRowsLimits(t *testing.T) {
	for _, s := range nestedSchemas(t, 1) {
		if columns, _ := checkRows(t, s, nil); strings.Count(columns, "list") != column.MaxDepth/2 || !strings.Contains(columns, "json") {
			t.Errorf("%s: the columns are %s", s.Type(), columns)
		}
	}
	for _, s := range nestedSchemas(t, 20) {
		_, err := s.Rows(nil)
		wantError(t, err, "more than 1000 columns")
	}
	var fields []string
	for i := range 600 {
		fields = append(fields, fmt.Sprintf(`{"name":"f%d","type":"int"}`, i))
	}
	thousandZeros := append(binary.AppendVarint(nil, 1000), make([]byte, 1001)...)
	for _, c := range []struct {
		items   string
		payload []byte
	}{
		{`"null"`, append(binary.AppendVarint(nil, schema.MaxValues+1), 0)},
		{`{"type":"enum","name":"E","symbols":["` + strings.Repeat("A", 20_000) + `"]}`, thousandZeros},
		{`["null",{"type":"record","name":"R","fields":[` + strings.Join(fields, ",") + `]}]`, thousandZeros},
	} {
		decoder, err := parse(t, schema.Avro, `{"type":"array","items":`+c.items+`}`).Rows(nil)
		wantError(t, err, "")
		if _, err := decoder.Decode(c.payload); !errors.Is(err, schema.ErrLimit) {
			t.Errorf("%.40s: got the error %v, want an exceeded limit", c.items, err)
		}
	}
}

func TestRowsWithinAMemoryLimit(t *testing.T) {
	const n = 5000
	for _, c := range []struct {
		typ           schema.Type
		text, payload string
	}{
		{schema.Avro, `{"type":"array","items":"null"}`, string(binary.AppendVarint(nil, n)) + "\x00"},
		{schema.Avro, `["string","int"]`, string(binary.AppendVarint([]byte{0}, 2*n)) + strings.Repeat("a", 2*n)},
		{schema.JSON, `{"properties":{"a":{"type":"integer"}}}`, `{"undeclared":[` + strings.Repeat("0,", n) + `0]}`},
		{schema.Protobuf, `syntax = "proto3"; message M { repeated M m = 1; }`, "\x0a\xd0\x0f" + strings.Repeat("\x0a\x00", 1000)},
		// Neither the messages, the string nor the names would exceed the limit without the other two.
		{schema.Protobuf, `syntax = "proto3"; message M { repeated M ` + strings.Repeat("m", 30) + ` = 1; string s = 2; }`,
			strings.Repeat("\x0a\x1e\x12\x1c"+strings.Repeat("s", 28), 90)},
	} {
		decoder, err := parse(t, c.typ, c.text).Rows(nil)
		wantError(t, err, "")
		for memory, want := range map[int64]error{100_000: column.ErrMemory, 1_000_000: nil} {
			decoder.MaxMemory = memory
			if _, err := decoder.Decode([]byte(c.payload)); !errors.Is(err, want) {
				t.Errorf("%s with %d bytes: got %v, want %v", c.text, memory, err, want)
			}
		}
	}
}

func TestALargeOneofCountsAsWork(t *testing.T) {
	var members strings.Builder
	for i := 1; i < 1000; i++ {
		fmt.Fprintf(&members, "int32 f%d = %[1]d; ", i)
	}
	s := parse(t, schema.Protobuf, `syntax = "proto3"; message M { oneof o { `+members.String()+`} }`)
	for count, want := range map[int]error{1000: nil, 100_000: schema.ErrLimit} {
		if _, err := s.Decode([]byte(strings.Repeat("\x08\x01", count)), nil); !errors.Is(err, want) {
			t.Errorf("%d values: got %v, want %v", count, err, want)
		}
	}
}

func TestLongListsKeepTheirItems(t *testing.T) {
	var want [][]int64
	for _, n := range []int64{3, 3000, 2, 1500, 4000, 1} {
		var list []int64
		for i := range n {
			list = append(list, n*10_000+i)
		}
		want = append(want, list)
	}
	decoder, err := parse(t, schema.JSON, `{"type":"array","items":{"type":"array","items":{"type":"integer"}}}`).Rows(nil)
	wantError(t, err, "")
	payload, _ := json.Marshal(want)
	decoded, err := decoder.Decode(payload)
	row := decoded.Values
	wantError(t, err, "")
	decoder.Decode([]byte("[[1,2,3,4,5,6,7,8]]")) // must not overwrite the row
	same := func(list column.Value, want []int64) bool {
		return slices.EqualFunc(list.Items, want, func(v column.Value, n int64) bool { return v.Int == n })
	}
	if !slices.EqualFunc(row[0].Items, want, same) {
		t.Error("the row differs from the record")
	}
}

func BenchmarkAvroRows(b *testing.B) {
	s := parse(b, schema.Avro, avroOrder)
	payload := encode(b, s, string(s.Example(nil)))
	decoder, _ := s.Rows(nil)
	b.ReportAllocs()
	for b.Loop() {
		if _, err := decoder.Decode(payload); err != nil {
			b.Fatal(err)
		}
	}
}
