package schema_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/schema"
)

type awkward struct {
	schema.Source
	name     string
	accepted bool
}

func awkwardSchemas(t testing.TB) (list []awkward) {
	data, err := os.ReadFile("testdata/awkward.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(data)) {
		if columns := strings.Split(strings.TrimSpace(line), "\t"); line[0] != '#' {
			list = append(list, awkward{schema.Source{Type: schema.Type(columns[0]), Text: columns[4]}, columns[1], columns[3] == "accept"})
		}
	}
	return list
}

func wantCompatible(t *testing.T, reader, writer *schema.Schema) {
	t.Helper()
	if reasons := schema.Incompatibilities(reader, writer); len(reasons) > 0 {
		t.Errorf("%s cannot read %s: %s", reader.Canonical(), writer.Canonical(), reasons)
	}
}

func TestAwkwardSchemasAreAcceptedAndCanBeDocumented(t *testing.T) {
	for _, a := range awkwardSchemas(t) {
		t.Run(a.name, func(t *testing.T) {
			s, err := schema.Parse(a.Source)
			if noPanic(t, err); (err == nil) != a.accepted {
				t.Fatalf("got the error %v for %s", err, a.Text)
			}
			if err == nil {
				note := map[schema.Type]string{schema.Avro: `{"doc":"d",`, schema.JSON: `{"title":"d",`, schema.Protobuf: "{ /* d */"}
				wantCompatible(t, parse(t, a.Type, strings.Replace(a.Text, "{", note[a.Type], 1)), s)
			}
		})
	}
}

func TestInvalidDecimalsAreReadAsBytes(t *testing.T) {
	for _, parameters := range []string{`"precision":2,"scale":3`, `"precision":2,"scale":"1"`, `"precision":3`, `"scale":1`} {
		s := parse(t, schema.Avro, `{"type":"fixed","name":"F","size":1,"logicalType":"decimal",`+parameters+`}`)
		wantDecoded(t, s, []byte("a"), `"a"`, `"a"`)
	}
}

func TestProtobufThatProtocRejectsIsDecodedAndCompared(t *testing.T) {
	dependency := schema.Dependency{Name: "e.proto", Text: proto3(`package my-db; enum A { NONE = 0; X = 1; } enum B { NONE = 0; X = 2; }`)}
	text := proto3(`package my-db; import "e.proto"; import "acme.proto"; message M { A a = 1 [(acme.pii) = true]; .my-db.B b = 2;
		google.protobuf.Duration d = 3 [(confluent.field_meta).tags = ["PII"]]; int32 x_y = 4; int32 xY = 5; }`)
	s := parse(t, schema.Protobuf, text, dependency)
	const record = `{"a":"X","b":"X","d":"1s","x_y":4,"xY":5}`
	wantDecoded(t, s, []byte("\x08\x01\x10\x02\x1a\x02\x08\x01\x20\x04\x28\x05"), record, record)
	wantText(t, "RecordName", s.RecordName(nil), "my-db.M")
	if options := deserialize(t, s).MessageType[0].Field[2].Options; !strings.Contains(string(options.ProtoReflect().GetUnknown()), "PII") {
		t.Errorf("clients would not see the tag in %v", options)
	}
	if len(schema.Incompatibilities(parse(t, schema.Protobuf, strings.Replace(text, "A a", "string a", 1), dependency), s)) != 1 {
		t.Error("a changed type is not reported")
	}
	_, err := parse(t, schema.Protobuf, proto3(`message M { E e = 1; } enum E { X = 1; Z = 0; }`)).Encode([]byte(`{"e":"Z"}`), nil)
	wantError(t, err, "zero cannot be written")
}

func TestRepairedJSONSchemasKeepTheirConstraints(t *testing.T) {
	s := parse(t, schema.JSON, `{"required":["a","a"],"definitions":{"unused":5,"n":{"type":["integer","integer"]}},
		"properties":{"a":{"$ref":"#/$defs/n"},"examples":{"enum":[]},"c":{"items":[],"additionalItems":false}}}`)
	encode(t, s, `{"a":1,"c":[]}`)
	for _, record := range []string{`{}`, `{"a":"x"}`, `{"a":1,"examples":1}`, `{"a":1,"c":[1]}`} {
		if _, err := s.Encode([]byte(record), nil); err == nil {
			t.Errorf("%s is valid", record)
		}
	}
}

func TestUnchangedSubschemasDoNotBlockOtherChanges(t *testing.T) {
	for _, part := range []string{
		`{"oneOf":[{"type":"null"},{"anyOf":[{"type":"string"},{"$ref":"#/definitions/list"}]}]}`,
		`{"pattern":"^(?!x)\\p{javaLowerCase}","enum":["a","b"]}`,
		`{"properties":{"id":{"type":"integer"}},"patternProperties":{"^(?!id$)":{"type":"string"}}}`,
	} {
		const outer = `{"definitions":{"list":{"type":"array","items":{"$ref":"#/properties/a"}}},"properties":{"a":%s},"maxProperties":%d}`
		wantCompatible(t, parse(t, schema.JSON, fmt.Sprintf(outer, part, 2)), parse(t, schema.JSON, fmt.Sprintf(outer, part, 1)))
	}
}

func TestPatternsFollowECMA262(t *testing.T) {
	for _, c := range [][3]string{ // a pattern, a match and a mismatch
		{`^(?!admin$)[a-z]+$`, `guest`, `admin`}, {`(?<=a)b`, `ab`, `bb`}, {`^(?<x>.)\k<x>\1$`, `aaa`, `aab`},
		{`^(?=a)a$`, `a`, `a\n`}, {`^(?!x)\d$`, `1`, `٣`}, {`^(?!x)\p{L}\-$`, `é-`, `p{L}-`}, {`^\s[\s]$`, `\u00a0\ufeff`, `ab`},
		{`^[\S]$`, `é`, `\u2003`}, {`^.$`, `a`, `\r`}, {`^[^]$`, `\n`, `ab`}, {`^\cC$`, `\u0003`, `cC`}, {`^[\b]$`, `\b`, `b`},
		{`^\uD83D\uDE00\u{41}$`, `😀A`, `A`}, {`^\p{Script=Greek}$`, `α`, `a`}, {`^a{2,2000}$`, `aa`, `a`}, {`^a++b`, `aab`, `b`},
	} {
		s := parse(t, schema.JSON, fmt.Sprintf(`{"pattern":%q}`, c[0]))
		encode(t, s, `"`+c[1]+`"`)
		_, err := s.Encode([]byte(`"`+c[2]+`"`), nil)
		wantError(t, err, "does not match pattern")
	}
	_, err := parse(t, schema.JSON, `{"not":{"pattern":"\\p{javaLowerCase}"}}`).Encode([]byte(`"a"`), nil)
	wantError(t, err, "cannot be evaluated")
}

func TestBacktrackingHasOneLimitForAllValues(t *testing.T) {
	t.Parallel()
	for pattern, record := range map[string]string{
		`^(?=a)(a|aa)+\1$`:      `["` + strings.Repeat("a", 100) + `!"]`,
		`^(?=a)(a|aa)+\1\1$`:    `[` + strings.Repeat(`"`+strings.Repeat("a", 22)+`!",`, 20_000) + `""]`,
		`^(?=a)((a)|(b))*\1\d$`: `["` + strings.Repeat("ab", 500_000) + `"]`,
	} {
		// Under "not", an abandoned match must not pass for a mismatch.
		_, err := parse(t, schema.JSON, fmt.Sprintf(`{"items":{"not":{"pattern":%q}}}`, pattern)).Encode([]byte(record), nil)
		if !errors.Is(err, schema.ErrLimit) {
			t.Errorf("%s: got %v, want an exceeded limit", pattern, err)
		}
	}
}

func TestUndefinedOptionsEqualWhatConfluentStores(t *testing.T) {
	with := func(value string) *schema.Schema {
		return parse(t, schema.Protobuf, proto3(`message M { int32 a = 1 [(x.y).z = `+value+`]; }`))
	}
	sent := with(`{b{min:-1 max:"}"} a:[{n:2},{n:1}]}`)
	wantText(t, "Canonical", sent.Canonical(), with(`{b: {min: -1, max: "}"}, a: [{n: 2}, {n: 1}]}`).Canonical())
	wantText(t, "Normalized", sent.Normalized(), with(`{a: [{n: 2}, {n: 1}], b: {max: "}", min: -1}}`).Canonical())
}
