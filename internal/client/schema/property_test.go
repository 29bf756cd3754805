package schema_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	lib "github.com/santhosh-tekuri/jsonschema/v6"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/brolga-io/brolga/internal/client/schema"
)

// version makes the random choices for one version of a schema. Two versions with the same seed make the same choices,
// except for the few that their mutations change.
type version struct{ mutations *rand.Rand }

func versions(seed uint64) (old, new version) {
	return version{rand.New(rand.NewPCG(seed, 1))}, version{rand.New(rand.NewPCG(seed, 2))}
}

func (v version) pick(r *rand.Rand, choices ...string) string {
	choice := choices[r.IntN(len(choices))]
	if v.mutations.IntN(25) == 0 {
		return choices[v.mutations.IntN(len(choices))]
	}
	return choice
}

// jsonSchema leaves out the cases in which the check follows Confluent: defaults, overlapping alternatives in oneOf,
// and unevaluatedProperties next to combined schemas.
func (v version) jsonSchema(seed uint64, depth int, modern bool) string {
	r := rand.New(rand.NewPCG(seed, 0))
	children := r.Uint64()
	var keywords []string
	// Each @ becomes a subschema, and each ~ a subschema or a recursive reference.
	add := func(choices ...string) {
		children += 10
		var text strings.Builder
		child := children
		for _, c := range v.pick(r, choices...) {
			switch {
			case c != '@' && c != '~':
				text.WriteRune(c)
				continue
			case c == '~' && child%7 == 0:
				text.WriteString(`{"$ref":"#"}`)
			default:
				text.WriteString(v.jsonSchema(child, depth+1, modern))
			}
			child++
		}
		if text.Len() > 0 {
			keywords = append(keywords, text.String())
		}
	}
	kinds := []string{"string", "number", "enum", "boolean", "object", "object", "object", "array", "combined", "combined"}
	if depth >= 2 {
		kinds = kinds[:4]
	}
	switch kind := v.pick(r, kinds...); kind {
	case "boolean":
		return v.pick(r, "true", "false", `{"type":"boolean"}`, `{"type":["null","boolean"]}`)
	case "string":
		add(`"type":"string"`, `"type":["string","null"]`, "")
		add("", "", `"minLength":1`, `"minLength":2`, `"maxLength":1`, `"maxLength":2`, `"pattern":"^a"`, `"pattern":"b"`)
	case "number":
		add(`"type":"integer"`, `"type":"number"`, `"type":["integer","string"]`)
		add("", "", `"minimum":1`, `"minimum":2`, `"exclusiveMinimum":1`, `"maximum":2`, `"exclusiveMaximum":2`, `"multipleOf":2`,
			`"multipleOf":0.5`)
	case "enum":
		add(`"enum":["a",1]`, `"enum":["a","ab",1,null]`, `"const":1`, `"enum":[true,false,null]`, `"enum":[{"a":1},[]]`)
		add("", "", `"type":"string"`)
	case "object":
		add(`"type":"object"`, `"type":"object"`, "")
		add("", `"properties":{"a":~}`, `"properties":{"a":~,"b":~}`, `"properties":{"a":~,"b":~,"ab":~}`)
		add("", "", `"patternProperties":{"^a":@}`, `"patternProperties":{"^a":@,"^b":@}`, `"patternProperties":{"b":@}`)
		add("", `"additionalProperties":false`, `"additionalProperties":~`, `"unevaluatedProperties":false`)
		add("", "", `"required":["a"]`, `"required":["b"]`)
		add("", "", "", `"maxProperties":1`, `"minProperties":1`, `"propertyNames":{"maxLength":1}`, `"dependencies":{"a":["b"]}`,
			`"dependencies":{"a":{"maxProperties":1}}`)
	case "array":
		add(`"type":"array"`, "")
		if modern {
			add("", `"items":~`, `"prefixItems":[@]`, `"prefixItems":[@,@],"items":false`, `"prefixItems":[@],"items":@`)
		} else {
			add("", `"items":~`, `"items":[@]`, `"items":[@,@],"additionalItems":false`, `"items":[@],"additionalItems":@`)
		}
		add("", "", `"minItems":1`, `"maxItems":1`, `"uniqueItems":true`, `"contains":@`, `"contains":@,"maxContains":1`,
			`"contains":@,"minContains":0`)
	default:
		add(`"anyOf":[@,@]`, `"anyOf":[@,@,@]`, `"allOf":[@]`, `"allOf":[@,@]`, `"not":@`, `"if":@,"then":@`, `"if":@,"then":@,"else":@`,
			`"oneOf":[{"type":"null"},{"type":"object","additionalProperties":~}]`, `"oneOf":[{"type":"null"},{"type":"string"}]`)
		add("", "", `"type":"object"`, `"type":["string","integer"]`)
	}
	if depth == 0 && modern {
		keywords = append(keywords, strings.TrimSuffix(draft2020, ","))
	}
	return "{" + strings.Join(keywords, ",") + "}"
}

func randomJSON(r *rand.Rand, depth int) any {
	switch kind := r.IntN(6); {
	case depth < 3 && kind < 3-depth:
		object := map[string]any{}
		for range r.IntN(3) {
			object[[]string{"a", "b", "ab", "c"}[r.IntN(4)]] = randomJSON(r, depth+1)
		}
		return object
	case depth < 3 && kind == 3:
		array := []any{}
		for range r.IntN(4) {
			array = append(array, randomJSON(r, depth+1))
		}
		return array
	}
	scalars := []any{nil, true, false, "", "a", "ab", "bcd", json.Number("0"), json.Number("1"), json.Number("1.5"), json.Number("2"),
		json.Number("3")}
	return scalars[r.IntN(len(scalars))]
}

// validator compiles a schema with the library alone.
func validator(t *testing.T, text string) *lib.Schema {
	document, _ := lib.UnmarshalJSON(strings.NewReader(text))
	c := lib.NewCompiler()
	c.DefaultDraft(lib.Draft7)
	if err := c.AddResource("urn:test", document); err != nil {
		t.Fatal(err)
	}
	return c.MustCompile("urn:test")
}

func TestCompatibleJSONSchemasReadOldData(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 1))
	values := make([]any, 300)
	for i := range values {
		values[i] = randomJSON(r, 0)
	}
	var compatible, incompatible, checked int
	for seed := range uint64(3000) {
		a, b := versions(seed)
		oldText, newText := a.jsonSchema(seed, 0, seed%2 == 0), b.jsonSchema(seed, 0, seed%2 == 0)
		writer := parse(t, schema.JSON, oldText)
		if oldText == newText {
			if retitled := `{"title":"T",` + oldText[1:]; len(oldText) > len("false") {
				if reasons := schema.Incompatibilities(parse(t, schema.JSON, retitled), writer); len(reasons) > 0 {
					t.Fatalf("a title makes %s incompatible: %s", oldText, reasons)
				}
			}
			continue
		}
		if len(schema.Incompatibilities(parse(t, schema.JSON, newText), writer)) > 0 {
			incompatible++
			continue
		}
		compatible++
		before, after := validator(t, oldText), validator(t, newText)
		example, _ := lib.UnmarshalJSON(strings.NewReader(string(writer.Example(nil))))
		for _, value := range append(values, example) {
			if before.Validate(value) != nil {
				continue
			}
			checked++
			if err := after.Validate(value); err != nil {
				t.Fatalf("reported as compatible, but %v is not readable: %v\nold: %s\nnew: %s", value, err, oldText, newText)
			}
		}
	}
	t.Logf("%d compatible pairs with %d values, %d incompatible pairs", compatible, checked, incompatible)
	if compatible < 300 {
		t.Errorf("generated %d compatible pairs, want at least 300", compatible)
	}
	if incompatible < 300 {
		t.Errorf("generated %d incompatible pairs, want at least 300", incompatible)
	}
	if checked < 20_000 {
		t.Errorf("checked %d values, want at least 20000", checked)
	}
}

func (v version) protoSchema(seed uint64) string {
	r := rand.New(rand.NewPCG(seed, 0))
	syntax, labels := "proto3", []string{"", "", "optional", "repeated", "oneof", "oneof", "map", "absent"}
	if seed%2 == 0 {
		syntax, labels[0], labels[1] = "proto2", "optional", "required"
	}
	text := `syntax = "` + syntax + `"; enum E { Z = 0; ONE = 1; }`
	for _, message := range []string{"M", "N"} {
		var fields, oneof string
		for number := 1; number <= 3; number++ {
			types := strings.Fields("int32 int64 uint32 bool E sint32 sint64 fixed32 sfixed32 fixed64 float double string bytes string N N M")
			label, typ := v.pick(r, labels...), v.pick(r, types...)
			field := fmt.Sprintf(" %s%d = %d;", v.pick(r, "a", "b"), number, number)
			switch {
			case label == "absent" || (label == "required" && (typ == "M" || typ == message)):
			case label == "oneof":
				oneof += typ + field
			case label == "map":
				fields += "map<string, " + typ + ">" + field
			default:
				fields += label + " " + typ + field
			}
		}
		if oneof != "" {
			fields += "oneof o {" + oneof + "}"
		}
		text += "message " + message + " {" + fields + "}\n"
	}
	return text
}

func firstMessage(t *testing.T, s *schema.Schema) *dynamicpb.Message {
	file, err := protodesc.NewFile(deserialize(t, s), nil)
	if err != nil {
		t.Fatal(err)
	}
	return dynamicpb.NewMessage(file.Messages().Get(0))
}

// fill sets random fields. It avoids the cases in which the check follows Confluent: its values fit every type of
// their family, and its lists have one element.
func fill(r *rand.Rand, m protoreflect.Message, depth int) {
	value := func(field protoreflect.FieldDescriptor, empty func() protoreflect.Value) protoreflect.Value {
		if field.Message() != nil {
			v := empty()
			fill(r, v.Message(), depth+1)
			return v
		}
		return protoreflect.ValueOf(map[string]any{
			"int32": int32(1), "sint32": int32(1), "sfixed32": int32(1), "int64": int64(1), "sint64": int64(1), "uint32": uint32(1),
			"fixed32": uint32(1), "fixed64": uint64(1), "float": float32(1), "double": 1.0, "bool": true,
			"enum": protoreflect.EnumNumber(1), "string": "a", "bytes": []byte("a"),
		}[field.Kind().String()])
	}
	for i := range m.Descriptor().Fields().Len() {
		switch field := m.Descriptor().Fields().Get(i); {
		case field.Cardinality() != protoreflect.Required && (depth > 2 || r.IntN(3) == 0):
		case field.IsMap():
			entries := m.Mutable(field).Map()
			entries.Set(protoreflect.ValueOf("k").MapKey(), value(field.MapValue(), entries.NewValue))
		case field.IsList():
			list := m.Mutable(field).List()
			list.Append(value(field, list.NewElement))
		default:
			m.Set(field, value(field, func() protoreflect.Value { return m.NewField(field) }))
		}
	}
}

// lost returns a field that both messages declare and whose value differs, or nil.
func lost(written, read protoreflect.Message) (different protoreflect.FieldDescriptor) {
	single := func(m protoreflect.Message, field protoreflect.FieldDescriptor) any {
		switch v := m.Get(field); {
		case field.IsMap():
			return v.Map().Get(protoreflect.ValueOf("k").MapKey()).Interface()
		case field.IsList():
			return v.List().Get(0).Interface()
		default:
			return v.Interface()
		}
	}
	spell := strings.NewReplacer("true", "1", "[97]", "a").Replace
	written.Range(func(field protoreflect.FieldDescriptor, _ protoreflect.Value) bool {
		switch other := read.Descriptor().Fields().ByNumber(field.Number()); {
		case other == nil:
		case !read.Has(other):
			different = field
		default:
			a, b := single(written, field), single(read, other)
			if inner, ok := a.(protoreflect.Message); ok {
				different = lost(inner, b.(protoreflect.Message))
			} else if spell(fmt.Sprint(a)) != spell(fmt.Sprint(b)) {
				different = field
			}
		}
		return different == nil
	})
	return different
}

func TestCompatibleProtobufSchemasReadOldData(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 1))
	var compatible, incompatible int
	for seed := range uint64(1500) {
		a, b := versions(seed)
		oldText, newText := a.protoSchema(seed), b.protoSchema(seed)
		if oldText == newText {
			continue
		}
		writer, reader := parse(t, schema.Protobuf, oldText), parse(t, schema.Protobuf, newText)
		if len(schema.Incompatibilities(reader, writer)) > 0 {
			incompatible++
			continue
		}
		compatible++
		before, after := firstMessage(t, writer), firstMessage(t, reader)
		for range 10 {
			written, read := before.New(), after.New()
			fill(r, written, 0)
			payload, err := proto.Marshal(written.Interface())
			if err == nil {
				err = proto.Unmarshal(payload, read.Interface())
			}
			if err == nil {
				err = reader.CanRead(writer, payload, nil)
			}
			if field := lost(written, read); err != nil || field != nil {
				t.Fatalf("reported as compatible, but %v is not readable: %v %v\nold: %s\nnew: %s", written, field, err, oldText, newText)
			}
		}
	}
	t.Logf("%d compatible pairs, %d incompatible pairs", compatible, incompatible)
	if compatible < 200 || incompatible < 200 {
		t.Error("the generator does not cover both outcomes")
	}
}
