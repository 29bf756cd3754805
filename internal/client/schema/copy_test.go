package schema_test

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	lib "github.com/santhosh-tekuri/jsonschema/v6"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/brolga-io/brolga/internal/client/schema"
)

// These tests convert records as `brolga consume | brolga produce` does. The records are generated without the encoders under test.

func oneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// copyRecord returns the text of a payload, and the payload that the text becomes. It fails the test if either step fails, except that
// it returns nil for a text with a marker, which must be refused.
func copyRecord(t *testing.T, s *schema.Schema, payload []byte) (text, copied []byte) {
	t.Helper()
	text, err := s.DecodePlain(payload, nil)
	if err != nil {
		t.Fatalf("failed to decode %q: %v\n%s", payload, err, s.Canonical())
	}
	copied, err = s.EncodePlain(text, nil)
	if marked := bytes.Contains(text, []byte("@undecodable")); marked != (err != nil) {
		t.Fatalf("encoding %s returned the error %v\n%s", text, err, s.Canonical())
	}
	return text, copied
}

// avroType is a random type with a generator of its values in the shortest binary encoding.
type avroType struct {
	label, text string
	value       func() []byte
}

// avroGenerator uses few names and values, so that the branches of a union often resemble each other.
type avroGenerator struct {
	*rand.Rand
	named map[string]bool
}

func avroLong(n int64) []byte   { return binary.AppendVarint(nil, n) }
func avroBytes(s string) []byte { return append(avroLong(int64(len(s))), s...) }

func (g avroGenerator) name() string {
	name := oneOf(g.Rand, "a", "b", "x.a", "y.a")
	for g.named[name] {
		name = fmt.Sprintf("n%d.%s", g.IntN(1000), oneOf(g.Rand, "a", "b", "c"))
	}
	g.named[name] = true
	return name
}

// define returns the start of the definition of a named type. The empty namespace keeps it from inheriting one.
func (g avroGenerator) define(kind string) (name, text string) {
	name = g.name()
	return name, fmt.Sprintf(`{"type":%q,"namespace":"","name":%q,`, kind, name)
}

func (g avroGenerator) scalar() avroType {
	of := func(values ...[]byte) func() []byte { return func() []byte { return oneOf(g.Rand, values...) } }
	ints := of(avroLong(0), avroLong(7), avroLong(-1), avroLong(math.MaxInt32))
	longs := of(avroLong(7), avroLong(-1), avroLong(1777896000123), avroLong(math.MinInt64))
	logical := func(kind, name string, value func() []byte) avroType {
		return avroType{kind, fmt.Sprintf(`{"type":%q,"logicalType":%q,"precision":9,"scale":2}`, kind, name), value}
	}
	float := func(f float64) []byte { return binary.LittleEndian.AppendUint32(nil, math.Float32bits(float32(f))) }
	double := func(f float64) []byte { return binary.LittleEndian.AppendUint64(nil, math.Float64bits(f)) }
	texts := of(avroBytes("A"), avroBytes(""), avroBytes("NaN"), avroBytes("1970-01-08"), avroBytes("Köln\"\n"), avroBytes("7"))

	switch g.IntN(12) {
	case 0:
		name, text := g.define("enum")
		return avroType{name, text + `"symbols":["A","NaN"]}`, of(avroLong(0), avroLong(1))}
	case 1:
		name, text := g.define("fixed")
		return avroType{name, text + `"size":1` + oneOf(g.Rand, "}", `,"logicalType":"decimal","precision":2}`), of([]byte("A"), []byte{0xff})}
	case 2:
		const name = "io.debezium.data.VariableScaleDecimal"
		text := avroVariableScale
		if g.named[name] {
			text = `"` + name + `"`
		}
		g.named[name] = true
		return avroType{name, text, of([]byte("\x00\x02\x07"), []byte("\x04\x02\x9c"), []byte("\x06\x04\x04\xd2"), []byte("\x00\x00"))}
	}
	return oneOf(g.Rand,
		avroType{"null", `"null"`, of(nil)}, avroType{"boolean", `"boolean"`, of([]byte{0}, []byte{1})},
		avroType{"int", `"int"`, ints}, avroType{"long", `"long"`, longs},
		avroType{"float", `"float"`, of(float(7), float(0.1), float(math.NaN()), float(math.Copysign(0, -1)))},
		avroType{"double", `"double"`, of(double(7), double(0.1), double(math.NaN()), double(math.Inf(-1)), double(1e300))},
		avroType{"string", `"string"`, texts}, avroType{"bytes", `"bytes"`, texts},
		avroType{"string", `"string"`, of(avroBytes("A"), avroBytes("A"), avroBytes("K\xf6ln"))},
		logical("int", "date", ints), logical("int", "time-millis", ints), logical("long", "timestamp-millis", longs),
		logical("long", "local-timestamp-nanos", longs), logical("bytes", "decimal", of(avroBytes("\x02\xbc"), avroBytes("\xff"))))
}

func (g avroGenerator) typ(depth int, inUnion bool) avroType {
	switch kind := g.IntN(10); {
	case depth == 0 || kind < 2:
		return g.scalar()
	case kind < 6 && !inUnion:
		return g.union(depth)
	case kind < 8:
		return g.record(depth)
	}

	element := g.typ(depth-1, false)
	label, attribute, keys := "array", "items", []string{"null", "map", "string", "a", "x.a", "b"}
	if g.IntN(3) > 0 {
		label, attribute = "map", "values"
	}
	return avroType{label, fmt.Sprintf(`{"type":%q,%q:%s}`, label, attribute, element.text), func() (out []byte) {
		chosen := g.Perm(len(keys))[:g.IntN(3)]
		if len(chosen) > 0 {
			out = avroLong(int64(len(chosen)))
		}
		for _, i := range chosen {
			if label == "map" {
				out = append(out, avroBytes(keys[i])...)
			}
			out = append(out, element.value()...)
		}
		return append(out, 0)
	}}
}

func (g avroGenerator) record(depth int) avroType {
	name, text := g.define("record")
	var types []avroType
	var fields []string
	for _, field := range []string{"a", "b"}[:g.IntN(3)] {
		typ := g.typ(depth-1, false)
		types = append(types, typ)
		fields = append(fields, fmt.Sprintf(`{"name":%q,"type":%s}`, field, typ.text))
		if typ.label == "int" || typ.label == "long" {
			fields[len(fields)-1] = fmt.Sprintf(`{"name":%q,"type":%s,"default":7}`, field, typ.text)
		}
	}
	return avroType{name, text + `"fields":[` + strings.Join(fields, ",") + `]}`, func() (out []byte) {
		for _, typ := range types {
			out = append(out, typ.value()...)
		}
		return out
	}}
}

func (g avroGenerator) union(depth int) avroType {
	var branches []avroType
	var texts []string
	for range 2 + g.IntN(4) {
		scratch := avroGenerator{g.Rand, maps.Clone(g.named)} // a rejected branch must define no names
		branch := scratch.typ(depth-g.IntN(2), true)
		if !slices.ContainsFunc(branches, func(other avroType) bool { return other.label == branch.label }) {
			branches, texts = append(branches, branch), append(texts, branch.text)
			maps.Copy(g.named, scratch.named)
		}
	}
	return avroType{"union", "[" + strings.Join(texts, ",") + "]", func() []byte {
		i := g.IntN(len(branches))
		return append(avroLong(int64(i)), branches[i].value()...)
	}}
}

func TestCopyKeepsTheMeaningOfAvroRecords(t *testing.T) {
	t.Parallel()
	var copies, tagged int
	for seed := range uint64(600) {
		typ := avroGenerator{rand.New(rand.NewPCG(seed, 0)), map[string]bool{}}.union(3)
		s := parse(t, schema.Avro, typ.text)
		encode(t, s, string(s.Example(nil)))
		for range 20 {
			payload := typ.value()
			text, copied := copyRecord(t, s, payload)
			if copied == nil {
				continue
			}
			if !bytes.Equal(copied, payload) {
				t.Fatalf("seed %d: %q is shown as %s, which becomes %q\n%s", seed, payload, text, copied, typ.text)
			}
			copies++
			if _, untagged, _ := s.DecodeSearchable(payload, nil); untagged != nil {
				tagged++
			}
		}
	}
	if copies < 10_000 || tagged < 1000 {
		t.Errorf("copied %d records, %d with tags: the generator covers too little", copies, tagged)
	}
}

func randomProtoSchema(r *rand.Rand) string {
	header, labels := `syntax = "proto3";`, []string{"", "optional", "repeated", "map", "oneof"}
	if r.IntN(2) == 0 {
		header, labels[0] = `syntax = "proto2";`, "group"
	}
	text := header + `enum E { Z = 0; ONE = 1; }`
	for _, file := range strings.Fields("any duration field_mask struct timestamp wrappers") {
		text += `import "google/protobuf/` + file + `.proto";`
	}

	types := strings.Fields(`int32 int64 uint64 sint32 fixed32 bool float double string bytes E M N N
		.Any .Duration .FieldMask .Struct .Value .Timestamp .DoubleValue .Int64Value`)
	names := []string{"a", "b", "unit_price", "unitPrice", "c_1"}
	for _, message := range []string{"M", "N"} {
		text += "message " + message + " {"
		for i, n := range r.Perm(len(names))[:3] {
			typ := strings.Replace(oneOf(r, types...), ".", "google.protobuf.", 1)
			field := fmt.Sprintf(" %s = %d%s;", names[n], i+1, oneOf(r, "", "", "", ` [json_name = "`+names[(n+1)%2]+`"]`))
			switch label := oneOf(r, labels...); label {
			case "group":
				text += fmt.Sprintf("repeated group Line_Item%d = %d { optional %s%s }", i, i+1, typ, field)
			case "map": // two similar names would give their entries the same type name
				field = fmt.Sprintf(" map_%d = %[1]d;", i+1)
				text += "map<" + oneOf(r, "string", "bool", "sint64") + ", " + typ + ">" + field
			case "oneof":
				text += fmt.Sprintf("oneof o%d { %s%s bool other%[1]d = %[4]d; }", i, typ, field, i+10)
			default:
				text += label + " " + typ + field
			}
		}
		text += "}\n"
	}
	return text
}

// fillWithExtremes sets random fields of m. Some well-known types get values that Protobuf's JSON mapping lacks.
func fillWithExtremes(r *rand.Rand, m protoreflect.Message, depth int) {
	value := func(field protoreflect.FieldDescriptor, empty func() protoreflect.Value) protoreflect.Value {
		switch zero := empty(); zero.Interface().(type) {
		case protoreflect.Message:
			fillWithExtremes(r, zero.Message(), depth+1)
			return zero
		case protoreflect.EnumNumber:
			return protoreflect.ValueOfEnum(field.Enum().Values().Get(r.IntN(field.Enum().Values().Len())).Number())
		default:
			return protoreflect.ValueOf(oneOf(r, map[reflect.Kind][]any{
				reflect.Bool: {false, true}, reflect.Int32: {int32(0), int32(7), int32(math.MinInt32)},
				reflect.Int64: {int64(0), int64(7), int64(math.MaxInt64)}, reflect.Uint32: {uint32(math.MaxUint32)},
				reflect.Uint64: {uint64(math.MaxUint64)}, reflect.Float32: {float32(0.1), float32(math.MaxFloat32), float32(math.Inf(1))},
				reflect.Float64: {0.1, 1e300, math.Copysign(0, -1), math.NaN()}, reflect.String: {"a", "a_b", "NaN", "Köln\"\n"},
				reflect.Slice: {[]byte{}, []byte{0xff, 0}},
			}[reflect.TypeOf(zero.Interface()).Kind()]...))
		}
	}

	fields := m.Descriptor().Fields()
	if m.Descriptor().Name() == "Any" {
		m.Set(fields.ByName("type_url"), protoreflect.ValueOf("x/google.protobuf.Duration"))
		m.Set(fields.ByName("value"), protoreflect.ValueOf([]byte(oneOf(r, "", "\x08\x07", "\x08"))))
		return
	}
	for i := range fields.Len() {
		switch field := fields.Get(i); {
		case depth > 3 || r.IntN(3) == 0:
		case field.IsMap():
			entries := m.Mutable(field).Map()
			entries.Set(value(field.MapKey(), field.MapKey().Default).MapKey(), value(field.MapValue(), entries.NewValue))
		case field.IsList():
			for list := m.Mutable(field).List(); r.IntN(2) == 0; {
				list.Append(value(field, list.NewElement))
			}
		default:
			m.Set(field, value(field, func() protoreflect.Value { return m.NewField(field) }))
		}
	}
}

func TestCopyKeepsTheMeaningOfProtobufRecords(t *testing.T) {
	t.Parallel()
	var copies, refusals int
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 0))
		s := parse(t, schema.Protobuf, randomProtoSchema(r))
		file, err := protodesc.NewFile(deserialize(t, s), protoregistry.GlobalFiles)
		if err != nil {
			t.Fatal(err)
		}

		for range 10 {
			written, read := dynamicpb.NewMessage(file.Messages().Get(0)), dynamicpb.NewMessage(file.Messages().Get(0))
			fillWithExtremes(r, written, 0)
			payload, err := proto.MarshalOptions{Deterministic: true}.Marshal(written)
			wantError(t, err, "")
			text, copied := copyRecord(t, s, payload)
			if copied == nil {
				refusals++
				continue
			}

			copies++
			wantError(t, proto.Unmarshal(copied, read), "")
			if !proto.Equal(written, read) {
				t.Fatalf("seed %d: %v is shown as %s, which becomes %v\n%s", seed, written, text, read, s.Canonical())
			}
		}
	}
	if copies < 2000 || refusals < 200 {
		t.Errorf("copied %d records and refused %d: the generator covers too little", copies, refusals)
	}
}

func TestCopyKeepsTheMeaningOfJSONRecords(t *testing.T) {
	t.Parallel()
	// These literals would change in a parser with floating-point numbers, or in one that mishandles escapes.
	extremes := strings.NewReplacer(`3`, `9007199254740993`, `1.5`, `1.50e-30`, `"bcd"`, `"b\u00f6\ud83d\ude00\u0000\/<\""`)
	copies := 0
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 0))
		v, _ := versions(seed)
		source := v.jsonSchema(seed, 0, seed%2 == 0)
		s, valid := parse(t, schema.JSON, source), validator(t, source)
		for range 20 {
			indented, err := json.MarshalIndent(randomJSON(r, 0), "", " ")
			wantError(t, err, "")
			payload := extremes.Replace(string(indented))
			written, err := lib.UnmarshalJSON(strings.NewReader(payload))
			wantError(t, err, "")
			if valid.Validate(written) != nil {
				continue
			}

			copies++
			_, copied := copyRecord(t, s, []byte(payload))
			if read, err := lib.UnmarshalJSON(bytes.NewReader(copied)); err != nil || !reflect.DeepEqual(read, written) {
				t.Fatalf("seed %d: %s becomes %s (%v)", seed, payload, copied, err)
			}
		}
	}
	if copies < 1000 {
		t.Errorf("copied %d records, want at least 1000", copies)
	}
}
