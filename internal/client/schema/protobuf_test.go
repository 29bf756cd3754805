package schema_test

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/known/apipb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/brolga-io/brolga/internal/client/schema"
)

const protoOrder = `syntax = "proto3";
package shop;

import "google/protobuf/timestamp.proto";
import "confluent/meta.proto";

option java_package = "com.example";

message Order {
  reserved 9 to 11;
  reserved "old";

  int64 order_id = 1 [json_name = "id"];
  optional string note = 2 [
    deprecated = true,
    (confluent.field_meta) = {
      doc: "A \"note\".\n",
      tags: [
        "PII"
      ]
    }
  ];
  repeated Line lines = 4;
  map<string, State> states = 3;
  google.protobuf.Timestamp created_at = 5;

  oneof payment {
    string card = 6;
    Order same_as = 7;
  }

  message Line {
    float weight = 1;
  }
}
message Empty {}
enum State {
  NEW = 0;
  PAID = 1;
}

service Orders {
  rpc Watch (Empty) returns (stream Order);
}
`

const protoLegacy = `syntax = "proto2";

import "google/protobuf/descriptor.proto";

message Legacy {
  option (rank) = -inf;

  required bytes data = 1 [default = "\000\377"];
  optional Kind kind = 2 [default = ALIAS];
  repeated group Item = 3 {
    optional double d = 1 [default = 1e+100];
  }

  extensions 100 to max;
}
enum Kind {
  reserved 5 to max;
  option allow_alias = true;
  ONE = 1;
  ALIAS = 1 [deprecated = true];
}

extend google.protobuf.MessageOptions {
  optional float rank = 50000;
}
extend Legacy {
  optional string extra = 100;
}
`

const protoEdition = `edition = "2023";

option features = {
  field_presence: IMPLICIT
};

message M {
  reserved old;

  int32 a = 1;
  M m = 2 [features = {
    message_encoding: DELIMITED
  }];
}
`

func proto3(body string) string { return `syntax = "proto3"; ` + body }

func deserialize(t *testing.T, s *schema.Schema) *descriptorpb.FileDescriptorProto {
	t.Helper()
	data, err := base64.StdEncoding.DecodeString(s.Serialized())
	file := new(descriptorpb.FileDescriptorProto)
	if err != nil || proto.Unmarshal(data, file) != nil {
		t.Fatalf("invalid serialized descriptor %s", s.Serialized())
	}
	return file
}

func serialize(file *descriptorpb.FileDescriptorProto) string {
	data, _ := proto.Marshal(file)
	return base64.StdEncoding.EncodeToString(data)
}

func TestProtobufCanonicalTextLosesNothing(t *testing.T) {
	for _, text := range []string{protoOrder, protoLegacy, protoEdition} {
		s := parse(t, schema.Protobuf, "// A comment.\n"+strings.Join(strings.Fields(text), " "))
		wantText(t, "Canonical", s.Canonical(), text)
		wantText(t, "Canonical of Serialized", parse(t, schema.Protobuf, s.Serialized()).Canonical(), text)
		wantText(t, "Canonical of Normalized", parse(t, schema.Protobuf, s.Normalized()).Normalized(), s.Normalized())
		encode(t, s, string(s.Example(nil)))
	}
}

// Karapace 89 and 442.
func TestProtobufFormattingDoesNotMatter(t *testing.T) {
	want := "syntax = \"proto3\";\npackage p;\n\nmessage M {\n  M m = 16;\n  map<string, int32> counts = 1;\n}\n"
	for _, body := range []string{
		`package p;message M{M m=16;map<string,int32>counts=1;}`,
		`package p; /* c */ message M { .p.M m = 0x10 [json_name='m']; map<string, int32> counts = 1;; };`,
		// Confluent's Java client sends maps like this.
		`package p; message M { p.M m = 16; repeated .p.M.CountsEntry counts = 1;
			message CountsEntry { option map_entry = true; string key = 1; int32 value = 2; } }`,
	} {
		s := parse(t, schema.Protobuf, proto3(body))
		wantText(t, "Canonical", s.Canonical(), want)
		wantText(t, "Normalized", s.Normalized(),
			"syntax = \"proto3\";\npackage p;\n\nmessage M {\n  map<string, int32> counts = 1;\n  .p.M m = 16;\n}\n")
	}
}

func TestProtobufTypeNamesKeepTheirMeaning(t *testing.T) {
	s := parse(t, schema.Protobuf, proto3(`package p; message A {} message string {}
		message M { message A {} .p.A outer = 1; A inner = 2; .p.string s = 3; }`))
	var got []string
	for _, field := range deserialize(t, s).MessageType[2].Field {
		got = append(got, field.GetTypeName())
	}
	wantText(t, "the field types", strings.Join(got, " "), ".p.A .p.M.A .p.string")
}

// Karapace 1060. The descriptors come from protoc, as those of Confluent's Python and JavaScript clients do.
func TestSerializedDescriptors(t *testing.T) {
	for _, file := range []protoreflect.FileDescriptor{
		timestamppb.File_google_protobuf_timestamp_proto, structpb.File_google_protobuf_struct_proto,
		apipb.File_google_protobuf_api_proto, descriptorpb.File_google_protobuf_descriptor_proto,
	} {
		sent := protodesc.ToFileDescriptorProto(file)
		s := parse(t, schema.Protobuf, serialize(sent))
		if !strings.Contains(s.Canonical(), "message "+sent.MessageType[0].GetName()+" {") {
			t.Errorf("the canonical form of %s is not .proto text: %s", file.Path(), s.Canonical())
		}
		returned := deserialize(t, s)
		sent.Name = returned.Name
		if file.Path() != "google/protobuf/descriptor.proto" && !proto.Equal(sent, returned) { // its fields and types are interleaved
			t.Errorf("%s changed:\n%v\n%v", file.Path(), sent, returned)
		}
	}
	_, err := schema.Parse(schema.Source{Type: schema.Protobuf, Text: "AAAA"})
	wantError(t, err, "neither .proto text nor a serialized FileDescriptorProto")
	injection := &descriptorpb.FileDescriptorProto{MessageType: []*descriptorpb.DescriptorProto{{Name: new("A {} message B")}}}
	_, err = schema.Parse(schema.Source{Type: schema.Protobuf, Text: serialize(injection)})
	wantError(t, err, "invalid")
}

// A client that sends a descriptor counts map entries in its message indexes. One that sends map<> does not.
func TestMessageIndexesSurviveCanonicalization(t *testing.T) {
	text := parse(t, schema.Protobuf, proto3(`message M { map<string, string> m = 1; message N {} } message O {}`))
	wantText(t, "Messages", fmt.Sprint(text.Messages()), "[{M [0]} {M.N [0 0]} {O [1]}]")
	file := deserialize(t, text)
	slices.Reverse(file.MessageType[0].NestedType) // protoc's order
	sent := parse(t, schema.Protobuf, serialize(file))
	stored := parse(t, schema.Protobuf, sent.Canonical())
	wantText(t, "Messages", fmt.Sprint(stored.Messages()), "[{M [0]} {M.N [0 1]} {O [1]}]")
	wantText(t, "Serialized", stored.Serialized(), serialize(file))
	wantText(t, "RecordName", stored.RecordName([]int{0, 1})+stored.RecordName([]int{2}), "M.N")
	wantDecoded(t, stored, []byte("\n\x06\n\x01k\x12\x01v"), `{"m":{"k":"v"}}`, `{"m":{"k":"v"}}`)
	_, err := stored.Decode(nil, []int{0, 2})
	wantError(t, err, "no message with index [0 2]")
}

// Redpanda 5771.
func TestBuiltInProtobufImports(t *testing.T) {
	for directory, types := range map[string]string{
		"google/protobuf": "any:Any api:Api descriptor:FileOptions duration:Duration empty:Empty field_mask:FieldMask " +
			"source_context:SourceContext struct:Struct timestamp:Timestamp type:Type wrappers:Int64Value",
		"google/type": "calendar_period:CalendarPeriod color:Color date:Date datetime:DateTime dayofweek:DayOfWeek decimal:Decimal expr:Expr " +
			"fraction:Fraction interval:Interval latlng:LatLng localized_text:LocalizedText money:Money month:Month " +
			"phone_number:PhoneNumber postal_address:PostalAddress quaternion:Quaternion timeofday:TimeOfDay",
		"confluent":      "meta:Meta",
		"confluent/type": "decimal:Decimal variant:Variant",
	} {
		for entry := range strings.FieldsSeq(types) {
			file, name, _ := strings.Cut(entry, ":")
			s := parse(t, schema.Protobuf, proto3(fmt.Sprintf(`import "%s/%s.proto"; message M { %s.%s f = 1; }`,
				directory, file, strings.ReplaceAll(directory, "/", "."), name)))
			_, err := s.Decode(encode(t, s, string(s.Example(nil))), nil)
			wantError(t, err, "")
		}
	}
	s := parse(t, schema.Protobuf, proto3(`import "google/type/money.proto"; message M { google.type.Money price = 1; }`))
	wantDecoded(t, s, []byte("\n\x09\n\x03AUD\x10\x05\x18\x07"),
		`{"price":{"currencyCode":"AUD","units":"5","nanos":7}}`, `{"price":{"currency_code":"AUD","units":"5","nanos":7}}`)
	// Confluent's options need no import, even in a package that hides their name.
	s = parse(t, schema.Protobuf, proto3(`package io.confluent; message M { int32 f = 1 [(confluent.field_meta).tags = "PII"]; }`))
	if !strings.Contains(s.Canonical(), "[(confluent.field_meta) = {") {
		t.Errorf("the option is lost:\n%s", s.Canonical())
	}
}

func TestProtobufReferences(t *testing.T) {
	base := parse(t, schema.Protobuf, proto3(`package base; message Id { int32 n = 1; }`))
	dependencies := []schema.Dependency{
		{Name: "base.proto", Text: base.Serialized()},
		{Name: "all.proto", Text: proto3(`import public "base.proto";`)},
	}
	text := proto3(`import "all.proto"; message M { base.Id id = 1; }`)
	old := parse(t, schema.Protobuf, text, dependencies...)
	wantDecoded(t, old, []byte("\n\x02\x08\x01"), `{"id":{"n":1}}`, `{"id":{"n":1}}`)
	wantText(t, "a re-exported message", parse(t, schema.Protobuf, dependencies[1].Text, dependencies[0]).RecordName(nil), "base.Id")

	dependencies[0].Text = proto3(`package base; message Id { string n = 1; }`)
	reasons := schema.Explain(parse(t, schema.Protobuf, text, dependencies...), old, "new", "old")
	wantText(t, "the reason", reasons[0], `{errorType:"FIELD_SCALAR_KIND_CHANGED", description:"The kind of a SCALAR field at path '#/Id/1' `+
		`in the new schema does not match its kind in the old schema"}`)

	dependencies[0].Text = proto3(`import "all.proto";`)
	_, err := schema.Parse(schema.Source{Type: schema.Protobuf, Text: text, Dependencies: dependencies})
	wantError(t, err, `the import "all.proto" is cyclic`)
}

func TestInvalidProtobufSchemas(t *testing.T) {
	for text, want := range map[string]string{
		"":                                       "empty",
		`{"type":"string"}`:                      "line 1:1: syntax error",
		proto3("message M {\n Missing m = 1; }"): "line 2:2: field M.m: unknown type Missing",
		proto3("message M { int32 a = 1; int32 b = 1; }"):      "same tag",
		proto3(`import "other.proto"; message M { O o = 1; }`): `the import "other.proto" is not built in: add a reference`,
		proto3("enum E {}"): "no values",
	} {
		_, err := schema.Parse(schema.Source{Type: schema.Protobuf, Text: text})
		wantError(t, err, want)
	}
}

func TestProtobufKeepsUndefinedOptions(t *testing.T) {
	source := schema.Source{Type: schema.Protobuf, Text: proto3(`message M { int32 f = 1 [(a.b).c = 5, (d) = {e: "f"}]; }`)}
	s, err := schema.Parse(source)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(s.Canonical(), "(a.b).c = 5") || !strings.Contains(s.Canonical(), `"f"`) {
		t.Errorf("the options are lost:\n%s", s.Canonical())
	}
	wantDecoded(t, s, []byte{8, 1}, `{"f":1}`, `{"f":1}`)
}

func TestProtobufRecords(t *testing.T) {
	s := parse(t, schema.Protobuf, protoOrder)
	wantDecoded(t, s, []byte("\x08\x07\x2a\x02\x08\x01\x32\x01x"),
		`{"id":"7","lines":[],"states":{},"createdAt":"1970-01-01T00:00:01Z","card":"x"}`,
		`{"order_id":"7","lines":[],"states":{},"created_at":"1970-01-01T00:00:01Z","card":"x"}`)
	wantText(t, "Example", string(s.Example(nil)),
		`{"order_id":0,"note":"string","lines":[{"weight":0}],"states":{"key":"NEW"},"created_at":"2025-01-01T12:00:00Z","card":"string"}`)
	if payload := encode(t, s, `{}`, 1); payload == nil || len(payload) > 0 {
		t.Errorf("an empty message is encoded as %#v", payload)
	}
	for json, want := range map[string]string{
		`{"nte":"a"}`:                `unknown field "nte"`,
		`{"lines":[{"weight":"a"}]}`: "field weight",
		`{"card":"a","same_as":{}}`:  "oneof shop.Order.payment is already set",
	} {
		_, err := s.Encode([]byte(json), nil)
		wantError(t, err, want)
	}
	_, err := s.Decode([]byte("\x22\x02\x0d\x00"), nil)
	wantError(t, err, "field lines.weight: unexpected EOF")
}

func TestProtobufAny(t *testing.T) {
	s := parse(t, schema.Protobuf, proto3(`import "google/protobuf/any.proto"; message M { google.protobuf.Any a = 1; int32 n = 2; }`))
	const known = `{"a":{"@type":"x/M","n":1},"n":0}`
	wantDecoded(t, s, []byte("\n\x09\n\x03x/M\x12\x02\x10\x01"), known, known)
	got, err := s.Decode([]byte("\n\x09\n\x03x/Z\x12\x02\x10\x01"), nil)
	wantError(t, err, "")
	wantText(t, "an unknown type", string(got), `{"a":{"@type":"x/Z","value":"EAE="},"n":0}`)
}

func protoMessage(fields string) string {
	syntax := "proto3"
	if strings.Contains(fields, "required") || strings.Contains(fields, "/*2*/") {
		syntax = "proto2"
	}
	return `syntax = "` + syntax + `"; message M { ` + fields + ` } message N { optional int32 n = 1; } enum E { Z = 0; }`
}

func TestProtobufCompatibility(t *testing.T) {
	checkEvolutions(t, schema.Protobuf, protoMessage, []evolution{
		{"add, remove and rename fields", "int32 a = 1; int32 b = 2;", "int32 c = 1; string d = 3;", ""},
		{"compatible scalars", "int32 a = 1; string b = 2; E c = 3;", "uint64 a = 1; bytes b = 2; int32 c = 3;", ""},
		{"change a scalar", "int32 a = 1;", "string a = 1;", "FIELD_SCALAR_KIND_CHANGED"},
		{"change the encoding", "int32 a = 1;", "sint32 a = 1;", "FIELD_SCALAR_KIND_CHANGED"},
		{"scalar to message", "bytes a = 1;", "N a = 1;", "FIELD_KIND_CHANGED"},
		{"change a message type", "M a = 1;", "N a = 1;", "FIELD_NAMED_TYPE_CHANGED"},
		{"change a map", "map<string, int32> a = 1;", "map<string, string> a = 1;", "FIELD_SCALAR_KIND_CHANGED"},
		{"rename and remove maps", "map<string, N> a = 1; map<int32, N> b = 2;", "map<string, N> c = 1;", ""},
		{"remove a message", "message X {}", "", "MESSAGE_REMOVED"},
		{"reorder messages, remove an enum", "message X {} message Y {} enum F { A = 0; }", "message Y {} message X {}", ""},
		{"add and remove optional", "int32 a = 1; optional int32 b = 2; optional int32 c = 3;", "optional int32 a = 1; int32 b = 2;", ""},
		{"make repeated", "int32 a = 1; string b = 2;", "repeated int32 a = 1; repeated string b = 2;", ""},
		{"optional number to repeated", "optional int32 a = 1;", "repeated int32 a = 1;", "FIELD_NUMERIC_LABEL_CHANGED"},
		{"packed to singular", "repeated int32 a = 1;", "int32 a = 1;", "FIELD_NUMERIC_LABEL_CHANGED"},
		{"add a required field", "/*2*/", "required int32 a = 1;", "REQUIRED_FIELD_ADDED"},
		{"make required", "/*2*/ optional string a = 1;", "required string a = 1;", "REQUIRED_FIELD_ADDED"},
		{"remove a required field", "required int32 a = 1;", "/*2*/", "REQUIRED_FIELD_REMOVED"},
		{"move a field to a new oneof", "int32 a = 1;", "oneof o { int32 a = 1; int32 b = 2; }", ""},
		{"move fields to a oneof", "int32 a = 1; int32 b = 2;", "oneof o { int32 a = 1; int32 b = 2; }", "MULTIPLE_FIELDS_MOVED_TO_ONEOF"},
		{"move a field to a oneof", "int32 a = 1; oneof o { int32 b = 2; }", "oneof o { int32 a = 1; int32 b = 2; }",
			"FIELD_MOVED_TO_EXISTING_ONEOF"},
		{"remove from a oneof", "oneof o { int32 a = 1; int32 b = 2; }", "oneof o { int32 a = 1; }", "ONEOF_FIELD_REMOVED"},
		{"remove a oneof", "oneof o { int32 a = 1; int32 b = 2; }", "", ""},
	})
	checkEvolutions(t, schema.Protobuf, proto3, []evolution{{"change the package", "package a;", "package b;", "PACKAGE_CHANGED"}})
}

func TestProtobufCanRead(t *testing.T) {
	for _, c := range []struct{ writer, reader, record, want string }{
		{"int32 a = 1; int32 b = 2;", "string a = 1;", `{"b":1}`, ""},
		{"int32 a = 1;", "string a = 1;", `{"a":1}`, "field a: a value of type int32 cannot be read as string"},
		{"int32 a = 1;", "sint32 a = 1;", `{"a":1}`, "field a: a value of type int32 cannot be read as sint32"},
		{"int64 a = 1;", "int32 a = 1;", `{"a":-1}`, ""},
		{"repeated int64 a = 1;", "repeated int32 a = 1;", `{"a":[1,4294967297]}`, "field a: the value 4294967297 would be read as 1"},
		{"bytes a = 1;", "string a = 1;", `{"a":"YQ=="}`, ""},
		{"M m = 2; bytes a = 1;", "M m = 2; string a = 1;", `{"m":{"a":"/w=="}}`, "field m.a: the value is not valid UTF-8"},
		{"repeated int32 a = 1;", "int32 a = 1;", `{"a":[1]}`, "field a: a value of type repeated int32 cannot be read as int32"},
		{"repeated string a = 1;", "string a = 1;", `{"a":["x"]}`, ""},
		{"repeated string a = 1;", "string a = 1;", `{"a":["x","y"]}`, "field a: the record has several values"},
		{"int32 a = 1;", "required int32 a = 1;", `{}`, "field a: it is required but missing"},
		{"E a = 1;", "/*2*/ optional E a = 1;", `{"a":3}`, "field a: the enum E has no value 3"},
		{"int32 a = 1; int32 b = 2;", "oneof o { int32 a = 1; int32 b = 2; }", `{"a":1,"b":1}`, "field b: it would replace a"},
	} {
		writer, reader := parse(t, schema.Protobuf, protoMessage(c.writer)), parse(t, schema.Protobuf, protoMessage(c.reader))
		wantError(t, reader.CanRead(writer, encode(t, writer, c.record), nil), c.want)
	}
	writer, reader := parse(t, schema.Protobuf, proto3("message A {} message B {}")), parse(t, schema.Protobuf, proto3("message B {}"))
	wantError(t, reader.CanRead(writer, nil, []int{1}), "")
	wantError(t, reader.CanRead(writer, nil, nil), "the schema has no message A")
}
