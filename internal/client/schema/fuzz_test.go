package schema_test

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/schema"
)

// noPanic fails on a panic that the package has converted to an error.
func noPanic(t *testing.T, err error) {
	if err != nil && strings.Contains(err.Error(), "internal error: ") {
		t.Fatal(err)
	}
}

// checkSchema checks the properties that hold for every schema that Parse accepts.
func checkSchema(t *testing.T, source schema.Source, other *schema.Schema) {
	schema.Unformatted(source.Type, source.Text)
	s, err := schema.Parse(source)
	if noPanic(t, err); err != nil {
		return
	}
	for i, text := range []string{s.Canonical(), s.Serialized(), s.Normalized()} {
		source.Text = text
		again, err := schema.Parse(source)
		switch {
		case errors.Is(err, schema.ErrLimit):
		case err != nil:
			t.Fatalf("%v\n%s", err, text)
		case i < 2:
			wantText(t, "Canonical", again.Canonical(), s.Canonical())
		default:
			wantText(t, "Normalized", again.Normalized(), text)
			wantText(t, "Messages", fmt.Sprint(again.Messages()), fmt.Sprint(s.Messages()))
		}
	}
	noPanic(t, errors.New(strings.Join(append(schema.Incompatibilities(s, other), schema.Incompatibilities(other, s)...), "")))
	if strings.Contains(s.Canonical(), "package google.protobuf;") {
		return
	}
	example := s.Example(nil)
	payload, err := s.Encode(example, nil)
	if noPanic(t, err); err == nil {
		checkPayload(t, s, payload)
	} else if string(example) != "{}" && s.Type() != schema.JSON && !errors.Is(err, schema.ErrLimit) {
		t.Fatalf("the example %s is invalid: %v", example, err)
	}
}

func checkPayload(t *testing.T, s *schema.Schema, payload []byte) {
	for _, decode := range []func([]byte, []int) ([]byte, error){s.Decode, s.DecodePlain} {
		text, err := decode(payload, nil)
		if noPanic(t, err); err == nil && !json.Valid(text) {
			t.Fatalf("invalid JSON %s", text)
		}
		_, err = s.Encode(text, nil)
		noPanic(t, err)
	}
	noPanic(t, s.CanRead(s, payload, nil))
	checkRows(t, s, payload)
}

func fuzzSchemas(f *testing.F, typ schema.Type, seeds ...string) {
	other := parse(f, typ, seeds[0])
	for _, seed := range seeds {
		f.Add(seed, false)
	}
	for _, a := range awkwardSchemas(f) {
		if a.Type == typ {
			f.Add(a.Text, true)
		}
	}
	f.Fuzz(func(t *testing.T, text string, lenient bool) {
		checkSchema(t, schema.Source{Type: typ, Text: text, Lenient: lenient}, other)
	})
}

func FuzzAvroSchema(f *testing.F) {
	fuzzSchemas(f, schema.Avro, avroOrder, `["null",{"type":"fixed","name":"a.F","size":2,"aliases":[".G"]},{"type":"map","values":"a.F"}]`)
}

func FuzzProtobufSchema(f *testing.F) {
	fuzzSchemas(f, schema.Protobuf, protoOrder, protoLegacy, protoEdition)
}

func FuzzJSONSchema(f *testing.F) {
	fuzzSchemas(f, schema.JSON, jsonOrder, `{`+draft2020+`"allOf":[{"patternProperties":{"^a":true}}],"unevaluatedProperties":false,`+
		`"if":{"const":1},"then":{"not":{"prefixItems":[{}]}},"dependentRequired":{"a":["b"]}}`)
}

func FuzzProtobufDescriptor(f *testing.F) {
	other := parse(f, schema.Protobuf, protoOrder)
	for _, text := range []string{protoOrder, protoLegacy, protoEdition} {
		data, _ := base64.StdEncoding.DecodeString(parse(f, schema.Protobuf, text).Serialized())
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		checkSchema(t, schema.Source{Type: schema.Protobuf, Text: base64.StdEncoding.EncodeToString(data)}, other)
	})
}

// FuzzRecords treats its input both as a payload and as JSON to encode, in every format.
func FuzzRecords(f *testing.F) {
	schemas := []*schema.Schema{
		parse(f, schema.Avro, avroOrder), parse(f, schema.Protobuf, protoOrder), parse(f, schema.Protobuf, protoLegacy),
		parse(f, schema.JSON, jsonOrder),
	}
	for _, s := range schemas {
		f.Add(s.Example(nil))
		f.Add(encode(f, s, string(s.Example(nil))))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, s := range schemas {
			checkPayload(t, s, data)
			payload, err := s.Encode(data, nil)
			if noPanic(t, err); err == nil {
				_, err = s.Decode(payload, nil)
				wantError(t, err, "")
			}
		}
	})
}
