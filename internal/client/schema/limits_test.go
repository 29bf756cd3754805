package schema_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/brolga-io/brolga/internal/client/schema"
)

// series formats the numbers from 0 to n-1 and joins the results. In the format, %[1]d is a number and %[2]d the next.
func series(n int, format, separator string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = fmt.Sprintf(format, i, i+1)
	}
	return strings.Join(items, separator)
}

func nest(n int, before, inner, after string) string {
	return strings.Repeat(before, n) + inner + strings.Repeat(after, n)
}

// bounded runs an operation on hostile input and checks that it does not allocate without bound.
func bounded(t *testing.T, name string, operation func(t *testing.T)) {
	t.Run(name, func(t *testing.T) {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		operation(t)
		runtime.ReadMemStats(&after)
		if allocated := (after.TotalAlloc - before.TotalAlloc) >> 20; allocated > 512 {
			t.Errorf("allocated %d MiB", allocated)
		}
	})
}

func wantLimit(t *testing.T, err error) {
	t.Helper()
	if !errors.Is(err, schema.ErrLimit) || len(err.Error()) > 2500 {
		t.Errorf("got the error %.3000v, want a short one that wraps ErrLimit", err)
	}
}

// avroDoubling returns a record whose smallest value has 2^n fields and no bytes.
func avroDoubling(n int, fallback string) string {
	text := `{"type":"record","name":"T0","fields":[]}`
	for i := range n {
		text = fmt.Sprintf(`{"type":"record","name":"T%d","fields":[{"name":"a","type":%s%s},{"name":"b","type":"T%d"%[3]s}]}`, i+1, text,
			fallback, i)
	}
	return text
}

// jsonDoubling returns a schema that applies a leaf 2^n times to the same value.
func jsonDoubling(n int, keyword, leaf string) string {
	return `{"$ref":"#/definitions/0","definitions":{` +
		series(n, `"%[1]d":{"`+keyword+`":[{"$ref":"#/definitions/%[2]d"},{"$ref":"#/definitions/%[2]d"}]}`, ",") + fmt.Sprintf(`,"%d":%s}}`,
		n, leaf)
}

func TestHostileSchemasAreRejected(t *testing.T) {
	long := strings.Repeat("a", 500_000)
	var diamond []schema.Dependency
	for i := range 40 {
		for _, side := range "ab" {
			text := fmt.Sprintf(`import public "a%d"; import public "b%[1]d";`, i-1)
			if i == 0 {
				text = proto3("")
			}
			diamond = append(diamond, schema.Dependency{Name: fmt.Sprintf("%c%d", side, i), Text: text})
		}
	}
	for name, source := range map[string]schema.Source{
		"huge":             {Text: strings.Repeat(" ", schema.MaxSchemaSize) + `"int"`},
		"huge references":  {Text: `"int"`, Dependencies: []schema.Dependency{{Text: strings.Repeat(" ", schema.MaxTotalSize)}}},
		"many references":  {Text: `"int"`, Dependencies: make([]schema.Dependency, schema.MaxDependencies+1)},
		"Avro depth":       {Text: nest(50_000, `{"type":"array","items":`, `"int"`, "}")},
		"Avro number":      {Text: avroRecord(`{"name":"f","type":"double","default":1e999999999}`)},
		"Avro namespace":   {Text: `{"type":"record","name":"` + long + `.R","fields":[]}`},
		"Protobuf depth":   {Type: schema.Protobuf, Text: nest(100_000, "message M{", "", "}")},
		"Protobuf literal": {Type: schema.Protobuf, Text: "option (a) = {" + nest(100_000, "a<", "", ">") + "};"},
		"Protobuf path":    {Type: schema.Protobuf, Text: "option (a)" + strings.Repeat(".a", 100_000) + " = 1;"},
		"Protobuf tokens":  {Type: schema.Protobuf, Text: strings.Repeat(";", schema.MaxSchemaSize)},
		"Protobuf names":   {Type: schema.Protobuf, Text: proto3("message " + long + "{" + series(5000, "bool f%[1]d = %[2]d;", "") + "}")},
		"Protobuf imports": {Type: schema.Protobuf, Text: `import "a39"; message M { optional X x = 1; }`, Dependencies: diamond},
		"JSON depth":       {Type: schema.JSON, Text: nest(100_000, `{"not":`, "{}", "}")},
		"JSON number":      {Type: schema.JSON, Text: `{"multipleOf":1e-999999999}`},
		"JSON subschemas":  {Type: schema.JSON, Text: `{"allOf":[` + strings.Repeat("{},", 200_000) + `{}]}`},
		"JSON locations":   {Type: schema.JSON, Text: `{"properties":{"` + long + `":{"allOf":[` + strings.Repeat("{},", 5000) + `{}]}}}`},
		"JSON chain":       {Type: schema.JSON, Text: jsonDoubling(200, "allOf", "{}")},
		"JSON patterns":    {Type: schema.JSON, Text: `{"pattern":"` + strings.Repeat("a{1000}", 1000) + `"}`},
		"JSON classes":     {Type: schema.JSON, Text: `{"pattern":"` + strings.Repeat(`\\pL`, 100_000) + `"}`},
		"JSON endless $ref": {Type: schema.JSON, Text: `{"$ref":"x"}`,
			Dependencies: []schema.Dependency{{Name: "x", Text: `{"items":{"$ref":"a/x"}}`}}},
	} {
		bounded(t, name, func(t *testing.T) {
			_, err := schema.Parse(source)
			wantLimit(t, err)
		})
	}
}

// The library encodes defaults when it parses a schema.
func TestExpandingAvroDefaultsAreRejected(t *testing.T) {
	for name, text := range map[string]string{
		"recursive": avroRecord(`{"name":"f","type":"R","default":{}}`),
		"doubling":  avroDoubling(60, `,"default":{}`),
		"ambiguous": `[` + series(2, `{"type":"record","name":"R%[1]d","fields":[{"name":"f","type":["R0","R1","null"]}]}`, ",") + `,` +
			avroRecord(`{"name":"g","type":"R0","default":`+nest(100, `{"f":`, "1", "}")+`}`) + `]`,
	} {
		bounded(t, name, func(t *testing.T) {
			_, err := schema.Parse(schema.Source{Text: text})
			wantLimit(t, err)
			s, err := schema.Parse(schema.Source{Text: text, Lenient: true})
			if err != nil {
				t.Fatal(err)
			}
			if _, err = s.Encode([]byte("{}"), nil); err == nil {
				t.Error("the default was encoded")
			}
		})
	}
}

func TestHostileBinaryRecordsAreRejected(t *testing.T) {
	var deep, anys []byte
	for range 200 {
		deep = protowire.AppendBytes([]byte{10}, deep)
		anys = protowire.AppendBytes([]byte{18}, protowire.AppendBytes([]byte("\n\x01M\x12"), anys))
	}
	message := proto3(`import "google/protobuf/any.proto"; message M { repeated M m = 1; google.protobuf.Any a = 2; repeated bool b = 3; }`)
	wide := proto3("message M { repeated M m = 5000; " + series(2000, "int32 f%[1]d = %[2]d;", "") + "}")
	nulls := `{"type":"array","items":"null"}`
	for _, c := range []struct {
		name, text string
		typ        schema.Type
		payload    string
		readable   bool
	}{
		{"2^60 nulls", nulls, schema.Avro, string(binary.AppendVarint(nil, 1<<60)), false},
		{"blocks of nulls", nulls, schema.Avro, strings.Repeat(string(binary.AppendVarint(nil, 1<<20)), 1000), false},
		{"empty records", avroDoubling(60, ""), schema.Avro, "", false},
		{"endless record", avroRecord(`{"name":"f","type":"R"}`), schema.Avro, "", false},
		{"linked list", avroRecord(`{"name":"f","type":["null","R"]}`), schema.Avro, strings.Repeat("\x02", 1<<20), false},
		{"too large", `"bytes"`, schema.Avro, strings.Repeat("a", schema.MaxRecordSize+1), false},
		{"long names", `{"type":"array","items":` + avroRecord(`{"name":"`+strings.Repeat("a", 1000)+`","type":"null"}`) + `}`, schema.Avro,
			string(binary.AppendVarint(nil, 100_000)) + "\x00", true},
		{"nested messages", message, schema.Protobuf, string(deep), false},
		{"nested Any", message, schema.Protobuf, string(anys), true},
		{"empty messages", message, schema.Protobuf, strings.Repeat("\n\x00", 1<<20), false},
		{"packed", message, schema.Protobuf, string(protowire.AppendBytes([]byte{26}, make([]byte, 1<<22))), false},
		{"absent fields", wide, schema.Protobuf, strings.Repeat("\xc2\xb8\x02\x00", 50_000), true},
		{"nested JSON", "{}", schema.JSON, nest(1<<20, "[", "", "]"), false},
		{"many values", "{}", schema.JSON, "[" + strings.Repeat("0,", schema.MaxValues) + "0]", false},
		{"huge number", `{"multipleOf":3}`, schema.JSON, "1e999999999", false},
	} {
		bounded(t, c.name, func(t *testing.T) {
			s := parse(t, c.typ, c.text)
			_, err := s.Decode([]byte(c.payload), nil)
			wantLimit(t, err)
			if err := s.CanRead(s, []byte(c.payload), nil); !c.readable {
				wantLimit(t, err)
			}
			if example := s.Example(nil); len(example) > schema.MaxRecordSize {
				t.Errorf("the example has %d bytes", len(example))
			}
		})
	}
}

func TestHostileJSONRecordsAreRejected(t *testing.T) {
	numbers := "[" + series(20_000, "%[1]d", ",") + "]"
	for _, c := range []struct {
		name, text string
		typ        schema.Type
		record     string
	}{
		{"allOf", jsonDoubling(40, "allOf", "{}"), schema.JSON, "1"},
		{"anyOf", jsonDoubling(40, "anyOf", `{"type":"string"}`), schema.JSON, "1"},
		{"recursion", `{"items":{"anyOf":[{"$ref":"#"},{"$ref":"#"}]},"type":"array"}`, schema.JSON, nest(400, "[", "1", "]")},
		{"dynamic", `{` + draft2020 + `"$ref":"inner","$defs":{"outer":{"$dynamicAnchor":"n","type":"array","items":{"anyOf":[{"$ref":"#n"},` +
			`{"$ref":"#n"}]}},"inner":{"$id":"inner","$dynamicRef":"#n","$defs":{"n":{"$dynamicAnchor":"n"}}}}}`, schema.JSON,
			nest(60, "[", "1", "]")},
		{"enum", `{"items":{"enum":` + numbers + `}}`, schema.JSON, numbers},
		{"pattern", `{"pattern":"` + strings.Repeat("a{0,1000}", 100) + `b"}`, schema.JSON, `"` + strings.Repeat("a", 1<<20) + `"`},
		{"Avro unions", `[` + series(2, `{"type":"record","name":"R%[1]d","fields":[{"name":"f","type":["R0","R1"]}]}`, ",") + `]`,
			schema.Avro, nest(100, `{"f":`, "1", "}")},
		{"Avro decimal", `{"type":"bytes","logicalType":"decimal","precision":5}`, schema.Avro, "1e999999999"},
		{"Protobuf depth", proto3("message M { M m = 1; }"), schema.Protobuf, nest(400, `{"m":`, "{}", "}")},
	} {
		bounded(t, c.name, func(t *testing.T) {
			s := parse(t, c.typ, c.text)
			_, err := s.Encode([]byte(c.record), nil)
			wantLimit(t, err)
			s.Example(nil)
		})
	}
	// Patterns do not backtrack.
	_, err := parse(t, schema.JSON, `{"pattern":"^(a+)+$"}`).Encode([]byte(`"`+strings.Repeat("a", 10_000)+`!"`), nil)
	wantError(t, err, "does not match pattern")
}

func TestCounterfeitWellKnownTypeDoesNotPanic(t *testing.T) {
	s := parse(t, schema.Protobuf, proto3("package google.protobuf; message Timestamp { string seconds = 7; }"))
	_, err := s.Decode(nil, nil)
	wantError(t, err, "internal error")
}

func TestCompatibilityChecksAreBounded(t *testing.T) {
	alternatives := func(format string) string { return `{"anyOf":[` + series(2000, format, ",") + `]}` }
	records := func(namespace, typ string) string {
		return "[" + series(1500, `{"type":"record","name":"`+namespace+`%[1]d.R","fields":[{"name":"f","type":"`+typ+`"}]}`, ",") + "]"
	}
	for _, c := range []struct {
		name, old, new string
		typ            schema.Type
		want           string
	}{
		{"Avro doubling", avroDoubling(60, ""), strings.Replace(avroDoubling(60, ""), "[]", `[{"name":"x","type":"int"}]`, 1),
			schema.Avro, "READER_FIELD_MISSING_DEFAULT_VALUE"},
		{"Avro unions", records("a", "int"), records("b", "string"), schema.Avro, "LIMIT_EXCEEDED"},
		{"JSON doubling", jsonDoubling(40, "anyOf", `{"type":"number"}`), jsonDoubling(40, "anyOf", `{"type":"integer"}`), schema.JSON,
			"CHANGED"},
		{"JSON alternatives", alternatives(`{"minimum":%[1]d}`), alternatives(`{"maximum":%[1]d}`), schema.JSON, "LIMIT_EXCEEDED"},
		{"Protobuf chain", proto3(series(2000, "message M%[1]d { M%[2]d a = 1; M%[2]d b = 2; }", "") + "message M2000 {}"),
			proto3(series(2000, "message M%[1]d { M%[2]d a = 1; M%[2]d b = 2; }", "") + "message M2000 { int32 c = 1; }"), schema.Protobuf,
			"LIMIT_EXCEEDED"},
	} {
		bounded(t, c.name, func(t *testing.T) {
			reasons := schema.Incompatibilities(parse(t, c.typ, c.new), parse(t, c.typ, c.old))
			if len(reasons) == 0 || len(reasons) > schema.MaxReasons {
				t.Errorf("got %d reasons, want 1 to %d", len(reasons), schema.MaxReasons)
			} else if !strings.Contains(reasons[0], c.want) {
				t.Errorf("the first reason is %.500q, want %s in it", reasons[0], c.want)
			}
		})
	}
}

func TestSizeCoversTheHeap(t *testing.T) {
	long := strings.Repeat("n", 500)
	for name, source := range map[string]schema.Source{
		"Avro fields": {Text: `{"type":"record","name":"R","fields":[` +
			series(2000, `{"name":"f%[1]d","type":["null","int"]}`, ",") + `]}`},
		"Avro names":        {Text: `{"type":"fixed","size":1,"name":"` + long + `.R","aliases":[` + series(2000, `"a%[1]d"`, ",") + `]}`},
		"Avro properties":   {Text: `{"type":"int","x":[` + strings.Repeat(`{"":0},`, 10_000) + `0]}`},
		"Protobuf fields":   {Type: schema.Protobuf, Text: `syntax="proto3";message M{` + series(2000, `map<int32,M>f%[1]d=%[2]d;`, "") + `}`},
		"Protobuf names":    {Type: schema.Protobuf, Text: `package ` + long + `;` + series(2000, `message M%[1]d{}`, "")},
		"Protobuf messages": {Type: schema.Protobuf, Text: series(2000, `message M%[1]d{}`, "")},
		"JSON":              {Type: schema.JSON, Text: `{"properties":{` + series(1000, `"p%[1]d":{"pattern":"a{99}%[1]d"}`, ",") + `}}`},
	} {
		heap := func() int {
			var stats runtime.MemStats
			runtime.GC()
			runtime.GC()
			runtime.ReadMemStats(&stats)
			return int(stats.HeapAlloc)
		}
		s, err := schema.Parse(source)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		with := heap()
		size := s.Size() // the last use
		if retained := with - heap(); retained > size {
			t.Errorf("%s: %d bytes are retained, but %d are counted", name, retained, size)
		}
	}
}

func TestSlowPatternsAreRejected(t *testing.T) {
	for _, engine := range []string{"", "(?=a)"} {
		for _, expr := range []string{"(?i)[" + strings.Repeat("B-\U0001e942", 200) + "]", strings.Repeat("(a?)", 25_000)} {
			_, err := schema.Parse(schema.Source{Type: schema.JSON, Text: `{"pattern":"` + engine + expr + `"}`})
			if !errors.Is(err, schema.ErrLimit) {
				t.Errorf("%.20q: %v", engine+expr, err)
			}
		}
	}
}

func TestNestedAlternativesAreNotCompiledForBacktracking(t *testing.T) {
	expr := "(?=b)" + strings.Repeat("(?:a|b", 32) + strings.Repeat(")", 32)
	s, err := schema.Parse(schema.Source{Type: schema.JSON, Text: `{"pattern":"` + expr + `"}`})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Encode([]byte(`"ba"`), nil); err == nil || !strings.Contains(err.Error(), "at most 28 alternatives") {
		t.Errorf("got %v, want an error that names the limit", err)
	}
}
