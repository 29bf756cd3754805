package schema_test

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/jsonrows"
)

func connectRowCases() []rowCase {
	const decimal = `{"type":"bytes","name":"org.apache.kafka.connect.data.Decimal","parameters":{"scale":"2"`
	invalid := func(text string) rowCase { return rowsOf(text, jsonrows.ErrNotConnect.Error(), "1", "") }
	return []rowCase{
		rowsOf(`{"type":"struct","fields":[{"field":"i","type":"int16","default":3},{"field":"f","type":"float"},{"field":"b","type":"bytes"},
			{"field":"at","type":"int64","name":"io.debezium.time.MicroTimestamp"},{"field":"e","type":"struct","fields":[]}]}`,
			"{i int, f float, b binary, at timestamp, e json}", `{"i":null,"f":"-Infinity","b":"/w==","at":5,"e":{}}`, "[NULL -Inf ff 5 {}]",
			`{"i":2147483648,"f":0.5,"x":1}`, "[NULL 0.5 NULL NULL NULL] partial field i: 2147483648 is not a 32-bit integer",
			"null", "[NULL NULL NULL NULL NULL]", `"a"`, `expected an object, found "a"`),
		rowsOf(decimal+`,"connect.decimal.precision":"10"}}`, "{value decimal(10,2)}", `"+K0="`, "[-1875]", "-18.75", "[-1875]"),
		rowsOf(decimal+`}}`, "{value string}", `"+K0="`, "[-18.75]"),
		rowsOf(variableScale, "{value string}", `{"scale":1,"value":"Bw=="}`, "[0.7]",
			`{"value":"Bw=="}`, "[NULL] field value: the decimal has no scale"),
		rowsOf(`{"type":"array","items":{"type":"int32","name":"org.apache.kafka.connect.data.Date"}}`, "{value list<date>}", "[1]", "[[1]]"),
		rowsOf(`{"type":"map","keys":{"type":"string"},"values":{"type":"boolean"}}`, "{value map<string, boolean>}", `{"a":true}`, "[[a 1]]"),
		rowsOf(`{"type":"map","keys":{"type":"int8"},"values":{"type":"string"}}`, "{value json}", `[[1,"a"]]`, `[[[1,"a"]]]`),
		invalid(`{"type":"object"}`), invalid(`{"type":"struct"}`), invalid(`{"type":"array"}`), invalid(`{"type":"map"}`),
		invalid(`{"type":"struct","fields":[{"name":"a","type":"string"}]}`),
		invalid(`{"type":"struct","fields":[{"field":"a","type":"string"},{"field":"a","type":"string"}]}`),
	}
}

const variableScale = `{"type":"struct","name":"io.debezium.data.VariableScaleDecimal",
	"fields":[{"field":"scale","type":"int32"},{"field":"value","type":"bytes"}]}`

func TestConnectRows(t *testing.T) {
	for _, c := range connectRowCases() {
		for pair := range slices.Chunk(c.records, 2) {
			decoder, err := jsonrows.Connect([]byte(c.schema))
			columns, row := checkDecoder(t, decoder, err, []byte(pair[0]))
			wantText(t, c.schema, columns, c.columns)
			wantText(t, pair[0], row, pair[1])
		}
	}
	_, err := jsonrows.Connect([]byte(`{"type":"string","default":[` + strings.Repeat("0,", 50_000) + `0]}`))
	wantError(t, err, "limit exceeded")
}

func FuzzConnectRows(f *testing.F) {
	for _, c := range connectRowCases() {
		f.Add(c.schema, c.records[0])
	}
	f.Add(strings.Repeat(`{"type":"array","items":`, 20)+`{"type":"int8"}`+strings.Repeat("}", 20), "[[1,[]]]")
	f.Fuzz(func(t *testing.T, text, payload string) {
		decoder, err := jsonrows.Connect([]byte(text))
		checkDecoder(t, decoder, err, []byte(payload))
	})
}

// inferredCases have no schema, and room for four fields.
func inferredCases() []rowCase {
	return []rowCase{
		rowsOf("", "{s string, b boolean, o json, n double}", `{"gone":null}`, "[]",
			"\uFEFF "+`{"\u0073": "2024-05-31\t1", "b": false, "o": {"a": [1.00]}, "n": 9} `, "[2024-05-31\t1 0 {\"a\": [1.00]} 9]",
			`{"n":9.5,"o":[],"s":""}`, "[ NULL [] 9.5]", `{"more":1,"n":1}`, "[NULL NULL NULL 1] partial",
			`{"n":"1"}`, "[NULL NULL NULL NULL] partial field n: the table has no room for a column of this value's type",
			`{"s":"\ud83d","n":1}`, "[NULL NULL NULL 1] field s: the string is not valid UTF-8",
			`{"n":1,"b":true,"n":2}`, "[NULL 1 NULL NULL] field n: the object has this name twice"),
		rowsOf("", "{n double, n decimal(38,0)}", `{"n":-9007199254740992}`, "[-9.007199254740992e+15]", `{"n":6.02e23}`, "[6.02e+23]",
			`{"n":-9007199254740993}`, "[NULL -9007199254740993]", `{"n":9007199254740993.0}`, "[NULL 9007199254740993]",
			`{"n":100000000000000000000}`, "[NULL 100000000000000000000]", `{"n":1e300}`, "[1e+300 NULL]", `{"n":1}`, "[1 NULL]"),
		rowsOf("", "{id decimal(38,0), id double}", `{"id":18446744073709551615}`, "[18446744073709551615]", `{"id":-7}`, "[-7]",
			`{"id":7.0}`, "[7]", `{"id":`+strings.Repeat("9", 39)+`}`,
			"[NULL] field id: "+strings.Repeat("9", 39)+" does not fit a decimal with precision 38 and scale 0", `{"id":0.5}`, "[NULL 0.5]"),
		rowsOf("", "{t timestamptz, t timestamp, t string}", `{"t":"1970-01-01T00:00:01Z"}`, "[1000000]",
			`{"t":"1970-01-01T00:00:01"}`, "[NULL 1000000]", `{"t":"soon"}`, "[NULL NULL soon]",
			`{"t":"1970-01-01T01:00:00\u002B01:00"}`, "[0 NULL NULL]"),
		rowsOf("", "{t string}", `{"t":"soon"}`, "[soon]", `{"t":"1970-01-01T00:00:01Z"}`, "[1970-01-01T00:00:01Z]"),
		rowsOf("", "{t json, t timestamp}", `{"t":["19700101T000001"]}`, `[["19700101T000001"]]`, `{"t":"19700101T000001"}`, "[NULL 1000000]"),
		rowsOf("", "{Price double, Price string}", `{"Price":1}`, "[1]", `{"price":2}`, "[2]", `{"PRICE":"3"}`, "[NULL 3]",
			`{"price":4,"pric\u0065":5}`, "[NULL NULL] field Price: the object has this name twice"),
		rowsOf("", "{größe double, GRÖßE double}", `{"größe":1}`, "[1]", `{"GRÖßE":2}`, "[2]", `{"GRÖßE":3,"größe":4}`, "[4 3]",
			`{"GRÖßE":5}`, "[NULL 5]", `{"Größe":6}`, "[6 NULL]"),
		rowsOf("", "{e double}", `{"e":1}`, "[1]", `{"E":2,"e":null}`, "[2]", `{"e":null,"E":3}`, "[3]", `{"E":null,"e":4}`, "[4]",
			`{"e":5,"e":null}`, "[NULL] field e: the object has this name twice"),
		rowsOf("", "{n double, s string, o json}", `{"n":NaN,"s":"\\\" NaN"}`, `[NaN \" NaN]`, `{"n": Infinity ,"s":"NaN"}`, "[+Inf NaN]",
			`{"n":-Infinity,"o":{"NaN":[NaN,-Infinity,"Infinity"]}}`, `[-Inf NULL {"NaN":["NaN","-Infinity","Infinity"]}]`),
	}
}

func TestNonFiniteNumbersAreAcceptedOnlyAsValues(t *testing.T) {
	for _, text := range []string{`{NaN:1}`, `{"a":1NaN}`, `{"a":-NaN}`, `{"a":NaNNaN}`, `{"a":nan}`, `{"a":NaN`, `{"a":"NaN}`, "NaN"} {
		if _, err := jsonrows.ScanNonFinite([]byte(text)); !errors.Is(err, jsonrows.ErrNotObject) {
			t.Errorf("%s: got the error %v, want ErrNotObject", text, err)
		}
	}
}

func TestInferredRows(t *testing.T) {
	for _, c := range inferredCases() {
		in := jsonrows.NewInference(nil, 4)
		for pair := range slices.Chunk(c.records, 2) {
			object, err := jsonrows.ScanNonFinite([]byte(pair[0]))
			wantError(t, err, "")
			row := in.Row(object)
			wantText(t, pair[0], showRow(t, in.Fields, row), pair[1])
		}
		wantText(t, "the columns", showType(column.Type{Kind: column.Struct, Fields: in.Fields}), c.columns)
	}
}

// inferMember returns the columns and the row for an object whose only member, v, has a JSON text.
func inferMember(t *testing.T, text string) string {
	object, err := jsonrows.Scan([]byte(`{"v":` + text + `}`))
	wantError(t, err, "")
	in := jsonrows.NewInference(nil, 1)
	row := in.Row(object)
	return showType(column.Type{Kind: column.Struct, Fields: in.Fields}) + " " + showRow(t, in.Fields, row)
}

func TestInferredTimes(t *testing.T) {
	for want, texts := range map[string][]string{
		"{v timestamptz} [1717156800000000]": {
			"2024-05-31T12:00:00Z", "2024-05-31t12:00:00z", "2024-05-31T17:30:00+05:30", "2024-05-31T08:30:00.000-0330",
			"2024-05-31T14:00:00+02", "2024-05-31T12:00:00-00:00", "20240531T120000Z", "20240531T110000-0100",
			"2024-05-31T12:00Z", "2024-05-31T17:30+05:30",
		},
		"{v timestamp} [1717156800000000]":     {"2024-05-31T12:00"},
		"{v timestamp} [1717156800500000]":     {"2024-05-31T12:00:00.5", "2024-05-31T12:00:00,5000009", "20240531T120000.50"},
		"{v timestamptz} [-1]":                 {"1969-12-31T23:59:59.999999999999Z"},
		"{v timestamptz} [-62135596800000000]": {"0001-01-01T00:00:00Z"},
		"{v timestamp} [253402300799999999]":   {"9999-12-31T23:59:59.9999999"},
	} {
		for _, text := range texts {
			wantText(t, text, inferMember(t, `"`+text+`"`), want)
		}
	}

	for _, text := range []string{
		"", "2024-05-31", "12:00:00", "1717156800", "2024-05-31T12", "2024-05-31 12:00:00", "2024-05-31T1:00:00Z", "2024-05-31T12:00:00.Z",
		"2016-12-31T23:59:60Z", "2023-02-29T12:00:00Z", "2024-05-31T24:00:00", "2024-05-31T12:00:00+24:00", "2024-05-31T12:00:00+01:60",
		"2024-05-31T12:00:00Z started", "2024-05-31T12:00.5", "0001-01-01T00:00:00+01:00", "9999-12-31T23:59:59-01:00",
	} {
		wantText(t, text, inferMember(t, `"`+text+`"`), "{v string} ["+text+"]")
	}
}

func TestJSONTextIsReadableByEveryEngine(t *testing.T) {
	nested := func(n int) string { return strings.Repeat("[", n) + strings.Repeat("]", n) }
	number := func(n int) string { return "[0, " + strings.Repeat("9", n) + "]" }
	name := func(n int) string { return `{"a":1, "` + strings.Repeat("n", n) + `":1}` }
	for _, text := range []string{
		`["\ud83d\ude00", "\\ud83d", "\u0000", 1e999, {"a":1,"a":2}]`, nested(1000), number(1000), name(50_000),
		`{"long":"` + strings.Repeat("9", 60_000) + `"}`,
	} {
		wantText(t, "readable JSON", inferMember(t, text), "{v json} ["+text+"]")
	}

	const encoding, limits = "not valid UTF-8", "the JSON has more than"
	for text, want := range map[string]string{
		"[\"\\ud83d\xff\"]": encoding, `["\ud83d",` + nested(1000) + "]": limits, "[\"\xed\xa0\xbd\"]": encoding,
		nested(1001): limits, number(1001): limits, name(50_001): limits,
	} {
		if got := inferMember(t, text); !strings.Contains(got, want) {
			t.Errorf("%.30s: got %.100s, want %q", text, got, want)
		}
	}
	if _, got := checkRows(t, parse(t, schema.JSON, "{}"), []byte(name(50_001))); !strings.Contains(got, limits) {
		t.Errorf("a long name with a schema: got %.100s", got)
	}
}

func TestHalfOfASurrogatePairKeepsTheRestOfANestedValue(t *testing.T) {
	for text, want := range map[string]string{
		`{"k":1, "s":"cut \ud83d"}`:    `{"k":1, "s":"cut \ufffd"}`,
		`{"\uDE00":1}`:                 `{"\ufffd":1}`,
		`["\ud83d\u0041\\ud83d"]`:      `["\ufffd\u0041\\ud83d"]`,
		`["\ud83d\ud83d\ude00\ude00"]`: `["\ufffd\ud83d\ude00\ufffd"]`,
	} {
		wantText(t, text, inferMember(t, text), "{v json} ["+want+"] field v: half of a surrogate pair was replaced with U+FFFD")
	}
}

func FuzzInferredRows(f *testing.F) {
	for _, c := range inferredCases() {
		for pair := range slices.Chunk(c.records, 2) {
			f.Add(pair[0])
		}
	}
	for _, text := range []string{"{", "{}{}", `{"a":1,}`, `{"a"}`, `{1:2}`, `{"a":NaN}`, `{"a":1]`, "[]", "{\"\xff\":[\"\xff\"]}"} {
		f.Add(text)
	}
	f.Add(`{"a":["\ud83d\ude00\\\ud83d"]}`)
	f.Fuzz(func(t *testing.T, text string) {
		data := []byte(text)
		object, err := jsonrows.Scan(data)
		valid := jsonrows.StartsObject(data) && json.Valid([]byte(strings.TrimPrefix(text, "\uFEFF")))
		if valid != (err == nil) && !errors.Is(err, schema.ErrLimit) {
			t.Fatalf("got the error %v", err)
		}
		if err != nil {
			object, _ = jsonrows.ScanNonFinite(data)
		}
		object.Envelope()
		in := jsonrows.NewInference([]column.Field{{Name: "id", Type: column.Type{Kind: column.Decimal, Precision: 38}}}, 4)
		row := in.Row(object)
		showRow(t, in.Fields, row)
		wantText(t, "the record afterwards", string(data), text)
	})
}

// Tables store these texts, so a change would split each key in two.
func TestCanonicalKeys(t *testing.T) {
	const connect = schema.Type("")
	for _, c := range []struct {
		typ                schema.Type
		text, record, want string
	}{
		{schema.Avro, `"int"`, "70", `{"value":70}`},
		{schema.Avro, `["null","long"]`, "70", `{"value":70}`},
		{schema.Avro, `"double"`, "70", `{"value":70}`},
		{schema.Avro, `{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}`, "70", `{"value":70}`},
		{schema.Avro, `{"type":"bytes","logicalType":"decimal","precision":50,"scale":4}`, "70", `{"value":70}`},
		{connect, variableScale, `{"scale":1,"value":"Arw="}`, `{"value":70}`},
		{schema.JSON, `{"type":"number"}`, "7.0e1", `{"value":70}`},
		{schema.Avro, `"string"`, `"70"`, `{"value":"70"}`},
		{connect, `{"type":"float"}`, "0.1", `{"value":0.10000000149011612}`},
		{connect, `{"type":"double"}`, "0.10000000149011612", `{"value":0.10000000149011612}`},
		{connect, `{"type":"double"}`, `"NaN"`, `{"value":"NaN"}`},
		{schema.Avro, `"double"`, "1152921504606846976", `{"value":1152921504606846976}`},
		{schema.JSON, `{"type":"number"}`, "9007199254740993", `{"value":9007199254740993}`},
		{schema.JSON, `{}`, `{"b": [1.50], "a": "\u0041"}`, `{"value":{"a":"A","b":[1.5]}}`},
		{schema.Avro, `{"type":"long","logicalType":"local-timestamp-nanos"}`, "-1", `{"value":"1969-12-31T23:59:59.999999999"}`},
		{schema.Avro, `{"type":"long","logicalType":"timestamp-millis"}`, "1500", `{"value":"1970-01-01T00:00:01.5Z"}`},
		{schema.Avro, `{"type":"int","logicalType":"date"}`, "-1", `{"value":"1969-12-31"}`},
		{schema.Protobuf, `syntax = "proto3"; message K { uint64 z = 1; map<int32, bool> m = 2; repeated bytes b = 3; optional int32 a = 4; }`,
			`{"z":"18446744073709551615","m":{"2":true,"1":false},"b":["/w=="]}`,
			`{"a":null,"b":["/w=="],"m":{"1":false,"2":true},"z":18446744073709551615}`},
		{connect, `{"type":"array","items":{"type":"struct","fields":[{"type":"int8","field":"` + strings.Repeat("n", 1000) + `"}]}}`,
			"[" + strings.Repeat("{},", 100) + "{}]", ""},
	} {
		payload := []byte(c.record)
		decoder, err := jsonrows.Connect([]byte(c.text))
		if c.typ != connect {
			decoder, err = parse(t, c.typ, c.text).Rows(nil)
		}
		if c.typ == schema.Avro || c.typ == schema.Protobuf {
			payload = encode(t, parse(t, c.typ, c.text), c.record)
		}
		wantError(t, err, "")
		row, err := decoder.Decode(payload)
		wantError(t, errors.Join(err, row.Unfit), "")
		wantText(t, c.text, string(jsonrows.Canonical(decoder.Fields, row.Values)), c.want)
	}
}

func TestRowsNameTheirType(t *testing.T) {
	const deposit = `{"type":"record","name":"bank.Deposit","fields":[]}`
	for _, c := range []struct {
		typ           schema.Type
		text, payload string
		message       []int
	}{
		{schema.Avro, deposit, "", nil},
		{schema.Avro, `[{"type":"record","name":"Withdrawal","fields":[]},` + deposit + `]`, "\x02", nil},
		{schema.Protobuf, `package bank; message Withdrawal {} message Deposit {}`, "", []int{1}},
		{schema.JSON, `{"title":"bank.Deposit"}`, "{}", nil},
	} {
		decoder, err := parse(t, c.typ, c.text).Rows(c.message)
		wantError(t, err, "")
		row, err := decoder.Decode([]byte(c.payload))
		wantError(t, err, "")
		wantText(t, c.text, row.Type, "bank.Deposit")
	}
}
