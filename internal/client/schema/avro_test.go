package schema_test

import (
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/schema"
)

const avroOrder = `{"type":"record","name":"Order","namespace":"shop","doc":"An order.","fields":[` +
	`{"name":"id","type":"long","doc":"The key."},` +
	`{"name":"note","type":["null","string"],"default":null},` +
	`{"name":"state","type":{"type":"enum","name":"State","symbols":["NEW","PAID"],"default":"NEW"},"default":"NEW","aliases":["status"]},` +
	`{"name":"price","type":{"type":"bytes","logicalType":"decimal","precision":6,"scale":2}},` +
	`{"name":"at","type":{"type":"long","logicalType":"timestamp-millis"},"confluent:tags":["PII"]},` +
	`{"name":"lines","type":{"type":"array","items":{"type":"record","name":"Line","fields":[{"name":"weight","type":"float"}]}}},` +
	`{"name":"next","type":["null","Order"],"default":null}],"owner":"sales"}`

func avroRecord(fields string) string {
	return `{"type":"record","name":"R","fields":[` + fields + `]}`
}

// Redpanda 4970.
func TestPrimitiveAvroSchemasAreCanonical(t *testing.T) {
	for _, name := range strings.Fields("null boolean int long float double bytes string") {
		want := `"` + name + `"`
		for _, text := range []string{want, ` { "type" : ` + want + " }\n"} {
			s := parse(t, schema.Avro, text)
			wantText(t, "Canonical", s.Canonical(), want)
			wantText(t, "Normalized", s.Normalized(), want)
		}
	}
}

// Karapace 89 and 442.
func TestAvroFormattingDoesNotMatter(t *testing.T) {
	wantText(t, "Canonical", parse(t, schema.Avro, avroOrder).Canonical(), avroOrder)
	want := `{"type":"record","name":"R","namespace":"a","fields":[{"name":"f","type":["null","R"],"default":null}]}`
	for _, text := range []string{
		want,
		`{"fields": [{"default": null, "type": [{"type": "null"}, "a.R"], "name": "\u0066"}], "name": "a.R", "type": "record"}`,
		"// a comment\n" + `{"type":"record","name":"a.R", /* "doc": "x", */ "fields":[{"name":"f","type":["null",{"type":"R"}],
			"default":null,"order":"ascending"}]}`,
	} {
		wantText(t, "Canonical", parse(t, schema.Avro, text).Canonical(), want)
	}
	s := parse(t, schema.Avro, `{"z":{"b":1,"a":2},"scale":1,"type":"fixed","name":"F","size":4,"aliases":["Y","X"],"precision":3,"a":1,
		"logicalType":"decimal"}`)
	wantText(t, "Normalized", s.Normalized(),
		`{"type":"fixed","name":"F","size":4,"logicalType":"decimal","precision":3,"scale":1,"a":1,"z":{"a":2,"b":1},"aliases":["X","Y"]}`)
}

func TestInvalidAvroSchemas(t *testing.T) {
	for text, want := range map[string]string{
		``:                                    "invalid JSON",
		"{\n\"type\" \"int\"}":                "invalid JSON at line 2",
		`7`:                                   "expected a type name",
		`"Missing"`:                           `undefined type "Missing"`,
		`["int","int"]`:                       "duplicate",
		`{"type":"array"}`:                    `has no "items"`,
		`{"type":"record","name":"R"}`:        `has no "fields"`,
		`{"type":"fixed","name":"F"}`:         `has no valid "size"`,
		avroRecord(`{"name":"f"}`):            "field f: expected a type name",
		avroRecord(`{"name":"f","type":"x"}`): `undefined type "x"`,
		avroRecord(`{"name":"f","type":` + avroRecord("") + `}`):          "defined twice",
		avroRecord(`{"name":"f","type":"int"},{"name":"f","type":"int"}`): "duplicate",
		`{"type":"enum","name":"E","symbols":["A","A"]}`:                  "duplicate",
	} {
		_, err := schema.Parse(schema.Source{Text: text})
		wantError(t, err, want)
	}
}

func TestLenientAvroAcceptsWhatConfluentHasStored(t *testing.T) {
	for text, want := range map[string]string{
		avroRecord(`{"name":"f","type":"string","default":null}`):                                     "default",
		`{"type":"record","name":"R","namespace":"my-app.1","fields":[{"name":"f","type":"string"}]}`: "my-app",
	} {
		_, err := schema.Parse(schema.Source{Text: text})
		wantError(t, err, want)
		s, err := schema.Parse(schema.Source{Text: text, Lenient: true})
		if err != nil {
			t.Fatal(err)
		}
		wantText(t, "Canonical", s.Canonical(), text)
		wantDecoded(t, s, []byte{2, 'a'}, `{"f":"a"}`, `{"f":"a"}`)
	}
}

func TestAvroReferences(t *testing.T) {
	money := `{"type":"fixed","name":"Money","namespace":"common","size":1}`
	dependencies := []schema.Dependency{
		{Name: "a.A", Text: `{"type":"record","name":"a.A","fields":[{"name":"m","type":` + money + `}]}`},
		{Name: "b.B", Text: `{"type":"record","name":"b.B","fields":[{"name":"m","type":` + money + `}]}`},
	}
	s := parse(t, schema.Avro, `[ "a.A", "b.B" ]`, dependencies...)
	wantText(t, "Canonical", s.Canonical(), `["a.A","b.B"]`)
	for _, s := range []*schema.Schema{s, parse(t, schema.Avro, s.Resolved())} {
		wantText(t, "the payload", string(encode(t, s, `{"b.B":{"m":"x"}}`)), "\x02x")
	}
	dependencies[1].Text = strings.Replace(dependencies[1].Text, `"size":1`, `"size":2`, 1)
	_, err := schema.Parse(schema.Source{Text: `"a.A"`, Dependencies: dependencies})
	wantError(t, err, `"common.Money" is defined twice`)
}

func TestAvroRecords(t *testing.T) {
	s := parse(t, schema.Avro, avroOrder)
	wantText(t, "RecordName", s.RecordName(nil), "shop.Order")
	wantDecoded(t, s, []byte("\x0e\x02\x04hi\x02\x04\xff\x6a\x01\x02\x00\x00\xc0\x3f\x00\x00"),
		`{"id":7,"note":{"string":"hi"},"state":"PAID","price":"ÿj","at":-1,"lines":[{"weight":1.5}],"next":null}`,
		`{"id":7,"note":"hi","state":"PAID","price":-1.50,"at":"1969-12-31T23:59:59.999Z","lines":[{"weight":1.5}],"next":null}`)
	wantText(t, "Example", string(s.Example(nil)),
		`{"id":0,"note":"string","state":"NEW","price":0.00,"at":"2025-01-01T12:00:00Z","lines":[{"weight":0.0}],"next":null}`)
	const required = `"id":1,"price":1,"at":0,"lines":[]`
	for json, want := range map[string]string{
		`{` + required + `}`:                         "",
		`{"id":1}`:                                   "field price: it is missing and has no default value",
		`{` + required + `,"nte":"a"}`:               "field nte: the record shop.Order has no such field",
		`{` + required + `,"note":1}`:                "field note: expected one of [null, string], found 1",
		`{` + required + `,"state":"LOST"}`:          `field state: "LOST" is not a symbol of the enum shop.State (NEW, PAID)`,
		`{` + required + `,"id":1.5}`:                "field id: expected long, found 1.5",
		`{` + required + `,"price":0.001}`:           "field price: 0.001 does not fit a decimal with precision 6 and scale 2",
		`{` + required + `,"at":"today"}`:            "field at: expected a number or a timestamp-millis such as 2025-01-01T12:00:00Z",
		`{` + required + `,"next":{"id":"x"}}`:       `field next.id: expected long, found "x"`,
		`{` + required + `,"lines":[{"weight":""}]}`: `field lines[0].weight: expected float, found ""`,
	} {
		_, err := s.Encode([]byte(json), nil)
		wantError(t, err, want)
	}
	for payload, want := range map[string]string{
		"\x0e\x02\x04h":                     "field note: the record ends unexpectedly",
		"\x0e\x04":                          "field note: invalid union branch 2",
		"\x0e\x00\x08":                      "field state: 4 is out of range for shop.State",
		"\x0e\x00\x00\x00\x00\x00\x00extra": "5 bytes follow the end of the record",
	} {
		_, err := s.Decode([]byte(payload), nil)
		wantError(t, err, want)
	}
}

func TestAvroScalars(t *testing.T) {
	for _, c := range []struct{ schema, payload, tagged, plain string }{
		{`"bytes"`, "raw", `"raw"`, `"raw"`}, // Confluent's serializers omit the length
		{`"null"`, "", `null`, `null`},
		{`"float"`, "\x00\x00\x80\xff", `"-Infinity"`, `"-Infinity"`},
		{`["float","long"]`, "\x02\x02", `{"long":1}`, `1`},
		{`{"type":"int","logicalType":"date"}`, "\x01", `-1`, `"1969-12-31"`},
		{`{"type":"int","logicalType":"time-millis"}`, "\xd0\x0f", `1000`, `"00:00:01"`},
		{`{"type":"long","logicalType":"local-timestamp-micros"}`, "\x02", `1`, `"1970-01-01T00:00:00.000001"`},
		{`{"type":"long","logicalType":"timestamp-millis"}`, "\xfe\xff\xff\xff\xff\xff\xff\xff\xff\x01", "9223372036854775807",
			"9223372036854775807"},
		{`{"type":"fixed","name":"D","size":2,"logicalType":"decimal","precision":3}`, "\xff\xff", `"ÿÿ"`, `-1`},
		{`{"type":"fixed","name":"U","size":16,"logicalType":"uuid"}`, "0000111122223333", `"0000111122223333"`,
			`"30303030-3131-3131-3232-323233333333"`},
		{`{"type":"map","values":"boolean"}`, "\x02\x02k\x01\x00", `{"k":true}`, `{"k":true}`},
	} {
		wantDecoded(t, parse(t, schema.Avro, c.schema), []byte(c.payload), c.tagged, c.plain)
	}
	got, err := parse(t, schema.Avro, `{"type":"array","items":"int"}`).Decode([]byte("\x03\x04\x02\x04\x02\x06\x00"), nil)
	wantError(t, err, "")
	wantText(t, "an array with a sized block", string(got), "[1,2,3]")
}

func TestAvroCompatibility(t *testing.T) {
	field := func(typ string) string { return `{"name":"f","type":` + typ + `}` }
	enum := func(rest string) string { return field(`{"type":"enum","name":"E","symbols":` + rest + `}`) }
	checkEvolutions(t, schema.Avro, avroRecord, []evolution{
		{"add a field with a default", ``, `{"name":"f","type":"int","default":0}`, ""},
		{"add a field", ``, field(`"int"`), "READER_FIELD_MISSING_DEFAULT_VALUE"},
		{"remove a field", field(`"int"`), ``, ""},
		{"rename with an alias", field(`"int"`), `{"name":"g","type":"int","aliases":["f"]}`, ""},
		{"ambiguous alias", field(`"int"`) + `,{"name":"g","type":"int"}`, `{"name":"g","type":"int","aliases":["f"]}`, "AMBIGUOUS_FIELD_ALIAS"},
		{"widen", field(`"int"`), field(`"double"`), ""},
		{"narrow", field(`"long"`), field(`"int"`), "TYPE_MISMATCH"},
		{"make nullable", field(`"int"`), field(`["null","long"]`), ""},
		{"remove a branch", field(`["null","int"]`), field(`["int"]`), "MISSING_UNION_BRANCH"},
		{"remove a symbol", enum(`["A","B"]`), enum(`["A"]`), "MISSING_ENUM_SYMBOLS"},
		{"remove a symbol with a default", enum(`["A","B"]`), enum(`["A"],"default":"A"`), ""},
		{"change a fixed", field(`{"type":"fixed","name":"A","size":1}`), field(`{"type":"fixed","name":"B","size":2}`),
			"NAME_MISMATCH FIXED_SIZE_MISMATCH"},
		{"recursive", field(`["null","R"]`), field(`["null","R","int"]`), ""},
	})
	reasons := schema.Explain(parse(t, schema.Avro, avroRecord(field(`"int"`))), parse(t, schema.Avro, avroRecord("")), "new", "old")
	wantText(t, "the reason", reasons[0], `{errorType:'READER_FIELD_MISSING_DEFAULT_VALUE', description:'The field 'f' at path '/fields/0' `+
		`in the new schema has no default value and is missing in the old schema', additionalInfo:'f'}`)
}

func TestAvroCanReadResolvesOneRecord(t *testing.T) {
	const enum = `{"type":"enum","name":"E","symbols":`
	for _, c := range []struct{ writer, reader, value, want string }{
		{`["null","int"]`, `"long"`, `1`, ""},
		{`["null","int"]`, `"long"`, `null`, "field f: a value of type null cannot be read as long"},
		{`["string","int"]`, `["null","int"]`, `"a"`, "field f: the union has no branch for a value of type string"},
		{enum + `["A","B"]}`, enum + `["A"]}`, `"A"`, ""},
		{enum + `["A","B"]}`, enum + `["A"]}`, `"B"`, "field f: the enum E has no symbol B and no default"},
		{enum + `["A","B"]}`, enum + `["A"],"default":"A"}`, `"B"`, ""},
		{`{"type":"array","items":"string"}`, `{"type":"array","items":"int"}`, `[]`, ""},
		{`{"type":"array","items":"string"}`, `{"type":"array","items":"int"}`, `["a"]`, "field f[0]: a value of type string"},
		{`"bytes"`, `"string"`, `"a"`, ""},
		{`"bytes"`, `"string"`, `"ÿ"`, "field f: the bytes are not valid UTF-8"},
		{`"int"`, `"int"},{"name":"g","type":"int"`, `1`, "field g: it is missing from the record and has no default value"},
	} {
		writer := parse(t, schema.Avro, avroRecord(`{"name":"dropped","type":{"type":"map","values":"string"}},{"name":"f","type":`+c.writer+`}`))
		reader := parse(t, schema.Avro, avroRecord(`{"name":"f","type":`+c.reader+`}`))
		wantError(t, reader.CanRead(writer, encode(t, writer, `{"dropped":{"a":"b"},"f":`+c.value+`}`), nil), c.want)
	}
}
