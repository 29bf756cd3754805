package schema_test

import (
	"encoding/base64"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/brolga-io/brolga/internal/client/schema"
)

const (
	avroEvents = `[{"type":"record","name":"shop.Placed","fields":[{"name":"order","type":"long"}]},
		{"type":"record","name":"shop.Cancelled","fields":[{"name":"order","type":"long"}]},
		{"type":"record","name":"shop.Paid","fields":[{"name":"cents","type":"long"}]}]`
	avroVariableScale = `{"type":"record","name":"io.debezium.data.VariableScaleDecimal",
		"fields":[{"name":"scale","type":"int"},{"name":"value","type":"bytes"}]}`
)

func TestAvroUnionIsTaggedOnlyIfItsValueIsAmbiguous(t *testing.T) {
	t.Parallel()
	const sameShortName = `[{"type":"enum","name":"a.E","symbols":["X"]},{"type":"enum","name":"E","symbols":["X"]}]`
	for _, c := range []struct{ schema, payload, tagged, plain string }{
		{avroEvents, "\x00\x0e", `{"shop.Placed":{"order":7}}`, `{"shop.Placed":{"order":7}}`},
		{avroEvents, "\x02\x0e", `{"shop.Cancelled":{"order":7}}`, `{"shop.Cancelled":{"order":7}}`},
		{avroEvents, "\x04\x0e", `{"shop.Paid":{"cents":7}}`, `{"cents":7}`},
		{`["int","long"]`, "\x00\x0e", `{"int":7}`, `7`},
		{`["int","long"]`, "\x02\x0e", `{"long":7}`, `{"long":7}`},
		{`["null","string"]`, "\x02\x08null", `{"string":"null"}`, `"null"`},
		{`["null",{"type":"map","values":"null"}]`, "\x02\x02\x08null\x00", `{"map":{"null":null}}`, `{"map":{"null":null}}`},
		{`["null",{"type":"map","values":"int"}]`, "\x02\x02\x08null\x02\x00", `{"map":{"null":1}}`, `{"null":1}`},
		{sameShortName, "\x02\x00", `{"E":"X"}`, `{"E":"X"}`},
	} {
		wantDecoded(t, parse(t, schema.Avro, c.schema), []byte(c.payload), c.tagged, c.plain)
	}
}

func TestAvroInputThatFitsSeveralRecordsIsRefused(t *testing.T) {
	t.Parallel()
	s := parse(t, schema.Avro, `[`+avroRecord(`{"name":"event","type":`+avroEvents+`,"default":{"order":1}}`)+`,
		{"type":"map","values":{"type":"map","values":"long"}}]`)
	for json, want := range map[string]string{
		`{"event":{"order":7}}`:               `fits both shop.Placed and shop.Cancelled; name its type, as in {"shop.Placed":...}`,
		`{"event":{"order":7.0}}`:             "fits both",
		`{"event":{"Cancelled":{"order":7}}}`: "",
		`{"event":{"cents":7}}`:               "",
		`{}`:                                  "",
	} {
		_, err := s.EncodePlain([]byte(json), nil)
		wantError(t, err, want)
	}
}

func TestVariableScaleDecimalIsANumber(t *testing.T) {
	t.Parallel()
	s := parse(t, schema.Avro, avroVariableScale)
	wantDecoded(t, s, []byte("\x04\x04\x04\xd2"), `{"scale":2,"value":"\u0004Ò"}`, `12.34`)
	wantDecoded(t, s, []byte("\x06\x02\x9c"), `{"scale":3,"value":"`+"\u009c"+`"}`, `-0.100`)
	wantDecoded(t, s, []byte("\x04\x00"), `{"scale":2,"value":""}`, `{"scale":2,"value":""}`)
	wantDecoded(t, s, []byte("\xd0\x0f\x02a"), `{"scale":1000,"value":"a"}`, `{"scale":1000,"value":"a"}`)
	wantText(t, "an exponent", string(encode(t, s, `1.5E+3`)), "\x03\x02\x0f")
}

// protoField returns a short length-delimited field.
func protoField(number byte, data string) string {
	return string([]byte{number<<3 | 2, byte(len(data))}) + data
}

func TestOddValueCostsOnlyItself(t *testing.T) {
	t.Parallel()
	reading := parse(t, schema.Protobuf, `syntax = "proto2";
		import "google/protobuf/any.proto"; import "google/protobuf/duration.proto"; import "google/protobuf/field_mask.proto";
		import "google/protobuf/struct.proto"; import "google/protobuf/timestamp.proto";
		message Reading {
			optional string sensor = 1; optional google.protobuf.Struct details = 2; optional google.protobuf.FieldMask mask = 3;
			repeated google.protobuf.Timestamp at = 4; optional google.protobuf.Duration took = 5; optional google.protobuf.Any extra = 6;
			optional string note = 7;
		}`)
	avro := parse(t, schema.Avro, avroRecord(`{"name":"sensor","type":"string"},{"name":"note","type":"string"}`))
	strict := parse(t, schema.Protobuf, proto3(`message M {
		string sensor = 1; string note = 2; repeated M parts = 3; map<string, string> tags = 4;
	}`))
	sensor := protoField(1, "kitchen")
	detail := func(value string) string {
		return protoField(2, protoField(1, protoField(1, "level")+protoField(2, value)))
	}
	const tooManySeconds = "\x08\x80\x80\x80\x80\x80\x40"

	for name, c := range map[string]struct {
		schema          *schema.Schema
		payload, before string
	}{
		"NaN in a Struct":     {reading, sensor + detail("\x11\x01\x00\x00\x00\x00\x00\xf8\x7f"), `"details":{"level":`},
		"unset Value":         {reading, sensor + detail(""), `"details":{"level":`},
		"camelCase mask":      {reading, sensor + protoField(3, protoField(1, "sensorName")), `"mask":`},
		"late Timestamp":      {reading, sensor + protoField(4, "") + protoField(4, tooManySeconds), `"at":["1970-01-01T00:00:00Z",`},
		"long Duration":       {reading, sensor + protoField(5, tooManySeconds), `"took":`},
		"Any without a type":  {reading, sensor + protoField(6, protoField(2, "x")), `"extra":`},
		"truncated Any":       {reading, sensor + protoField(6, protoField(1, "x/Reading")+protoField(2, "\x0a\x05")), `"extra":`},
		"Latin-1 in Protobuf": {reading, sensor + protoField(7, "K\xf6ln"), `"note":`},
		"Latin-1 in proto3":   {strict, protoField(2, "K\xf6ln") + sensor, `"note":`},
		"nested Latin-1":      {strict, protoField(3, protoField(2, "\xf6")) + sensor, `"parts":[{"sensor":"","note":`},
		"Latin-1 map key":     {strict, sensor + protoField(4, protoField(1, "\xf6")), `"tags":{`},
		"Latin-1 in Avro":     {avro, "\x0ekitchen\x08K\xf6ln", `"note":`},
		"Latin-1 in JSON":     {parse(t, schema.JSON, jsonReading), "{\"sensor\":\"kitchen\",\"note\":\"K\xf6ln\"}", `"note":`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, decode := range []func([]byte, []int) ([]byte, error){c.schema.DecodePlain, c.schema.DecodeEditable} {
				text, err := decode([]byte(c.payload), nil)
				wantError(t, err, "")
				for _, want := range []string{`"sensor":"kitchen"`, c.before + `"@undecodable: `} {
					if !strings.Contains(string(text), want) {
						t.Errorf("%s lacks %s", text, want)
					}
				}
				_, err = c.schema.EncodePlain(text, nil)
				wantError(t, err, "marker")
			}

			if _, row := checkRows(t, c.schema, []byte(c.payload)); !strings.HasPrefix(row, "[kitchen ") {
				t.Errorf("the row is %s, want it to have the sensor", row)
			}
		})
	}
}

const jsonReading = `{"type":"object","properties":{"sensor":{"type":"string"},"note":{"type":"string"}}}`

func TestEscapedMarkerIsOrdinaryText(t *testing.T) {
	t.Parallel()
	wantText(t, "the payload", string(encode(t, parse(t, schema.Avro, `"string"`), `"\u0040undecodable: "`)), "\x1c@undecodable: ")
}

func TestQuotedMarkerIsOrdinaryText(t *testing.T) {
	t.Parallel()
	s := parse(t, schema.JSON, jsonReading)
	const quoted = `{"note":"saw \"@undecodable: x\" in it"`
	wantText(t, "the payload", string(encode(t, s, quoted+`}`)), quoted+`}`)
	_, err := s.Encode([]byte(quoted+`,"sensor":"@undecodable: x"}`), nil)
	wantError(t, err, "marker")
}

func TestMissingRequiredFieldDoesNotCostTheRecord(t *testing.T) {
	t.Parallel()
	s := parse(t, schema.Protobuf, `syntax = "proto2"; import "google/protobuf/any.proto";
		message M { required int32 id = 1; optional google.protobuf.Any a = 2; }`)
	payload := []byte(protoField(2, protoField(1, "x/M")))
	text, err := s.DecodePlain(payload, nil)
	wantError(t, err, "")
	wantText(t, "the text", string(text), `{"a":{"@type":"x/M"}}`)
	_, err = s.EncodePlain(text, nil)
	wantError(t, err, "M.id")
}

func TestOddFieldsRevealAWrongNamedType(t *testing.T) {
	t.Parallel()
	_, err := parse(t, schema.Protobuf, proto3(`message M { string s = 1; }`)).DecodeChecked([]byte(protoField(1, "\xff")), nil)
	wantError(t, err, "UTF-8")
	_, err = parse(t, schema.Protobuf, `syntax = "proto2"; message M { required int32 id = 1; }`).DecodeChecked(nil, nil)
	wantError(t, err, "M.id")
}

func TestProtobufNamesAreThoseThatParsersAccept(t *testing.T) {
	t.Parallel()
	group := parse(t, schema.Protobuf, `syntax = "proto2"; import "google/protobuf/any.proto";
		message M { repeated group LineItem = 1 { optional int32 unit_price = 2; } map<string, M> m = 3; optional google.protobuf.Any a = 4; }`)
	const item = "\x0b\x10\x07\x0c"
	wantDecoded(t, group, []byte(item+protoField(3, protoField(1, "LineItem")+protoField(2, item))+protoField(4, protoField(1, "x/M"))),
		`{"lineitem":[{"unitPrice":7}],"m":{"LineItem":{"lineitem":[{"unitPrice":7}],"m":{}}},"a":{"@type":"x/M","lineitem":[],"m":{}}}`,
		`{"lineitem":[{"unit_price":7}],"m":{"LineItem":{"lineitem":[{"unit_price":7}],"m":{}}},"a":{"@type":"x/M","lineitem":[],"m":{}}}`)

	swapped := parse(t, schema.Protobuf, proto3(`message M { int32 a = 1 [json_name = "b"]; int32 b = 2 [json_name = "c"]; }`))
	wantDecoded(t, swapped, []byte("\x08\x01\x10\x02"), `{"b":1,"c":2}`, `{"a":1,"c":2}`)

	shared := parse(t, schema.Protobuf, `syntax = "proto2"; message M { optional int32 foo_bar = 1; optional int32 fooBar = 2; }`)
	text, err := shared.DecodePlain([]byte("\x08\x01\x10\x02"), nil)
	wantError(t, err, "")
	wantText(t, "a field without a name of its own", string(text), `{"foo_bar":1,"@undecodable: fooBar":2}`)
}

func TestProtobufEdition2024IsReportedAsUnsupported(t *testing.T) {
	t.Parallel()
	serialized, err := proto.Marshal(&descriptorpb.FileDescriptorProto{
		Syntax: new("editions"), Edition: descriptorpb.Edition_EDITION_2024.Enum(),
		MessageType: []*descriptorpb.DescriptorProto{{Name: new("M")}},
	})
	wantError(t, err, "")
	for _, text := range []string{
		`edition = "2024"; message M {}`,
		"// A comment.\nedition='2024'; import option 'a.proto'; local message M {}",
		base64.StdEncoding.EncodeToString(serialized),
	} {
		_, err := schema.Parse(schema.Source{Type: schema.Protobuf, Text: text})
		wantError(t, err, "edition 2024 is unsupported")
	}
}
