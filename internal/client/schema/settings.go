package schema

import (
	"github.com/brolga-io/brolga/internal/client/schema/jsonschema"
	"github.com/brolga-io/brolga/internal/client/schema/protobuf"
)

// The operations behind the optional settings of a registry.

// FieldNames returns the top-level fields: those of an Avro record, of all top-level Protobuf messages, or of a JSON object.
func (s *Schema) FieldNames() []string { return s.format.FieldNames() }

// ExplainLeniently is like Explain for compatibilityPolicy=LENIENT, which only affects JSON Schema.
func ExplainLeniently(reader, writer *Schema, readerName, writerName string) []string {
	strict := Explain(reader, writer, readerName, writerName)
	if len(strict) == 0 || reader.typ != JSON || writer.typ != JSON {
		return strict
	}

	reasons, err := compareLeniently(reader.format.(*jsonschema.Schema), writer.format.(*jsonschema.Schema), readerName, writerName)
	if err != nil {
		return strict
	}
	return reasons
}

func compareLeniently(reader, writer *jsonschema.Schema, readerName, writerName string) (_ []string, err error) {
	defer finish(&err)
	return jsonschema.LenientIncompatibilities(reader, writer, readerName, writerName)
}

// WithoutExtensions returns the text for format=ignore_extensions: a Protobuf schema without extensions and custom options,
// otherwise Canonical.
func (s *Schema) WithoutExtensions() (_ string, err error) {
	defer finish(&err)
	if p, ok := s.format.(*protobuf.Schema); ok {
		return p.WithoutExtensions()
	}
	return s.canonical, nil
}
