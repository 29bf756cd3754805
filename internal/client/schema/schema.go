package schema

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/client/schema/avro"
	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/jsonschema"
	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
	"github.com/brolga-io/brolga/internal/client/schema/protobuf"
	"github.com/brolga-io/brolga/internal/client/schema/rows"
)

// Type is a schema language, spelled as in the REST API.
type Type string

// The supported schema languages.
const (
	Avro     Type = "AVRO"
	Protobuf Type = "PROTOBUF"
	JSON     Type = "JSON"
)

// Limits on untrusted input.
const (
	MaxSchemaSize   = limit.SchemaSize   // bytes in one schema
	MaxTotalSize    = limit.TotalSize    // bytes in a schema and all its dependencies
	MaxDependencies = limit.Dependencies // direct and indirect dependencies of a schema
	MaxRecordSize   = limit.RecordSize   // bytes in a record, both in binary form and as JSON
	MaxValues       = limit.Values       // values in a JSON document or a Protobuf record
	MaxDepth        = limit.Depth        // levels of nesting in a schema or a record
	MaxSteps        = limit.Steps        // steps in one operation; a step visits one value or compares one pair of types
	MaxNumberLength = limit.NumberLength // characters in a JSON number, and the magnitude of its exponent
	MaxSubschemas   = limit.Subschemas   // objects and booleans in a JSON Schema and the schemas that it references
	MaxReasons      = limit.Reasons      // reasons that a compatibility check returns
)

// ErrLimit is wrapped by the errors that report an exceeded limit.
var ErrLimit = limit.ErrExceeded

// Dependency is a referenced schema, under the name of the reference.
type Dependency struct{ Name, Text string }

// Source is the input of Parse.
type Source struct {
	Type         Type         // empty means Avro
	Text         string       // for Protobuf, .proto text or a base64 FileDescriptorProto
	Dependencies []Dependency // the transitive closure, each after its own dependencies

	// Lenient accepts mistakes that other registries let through, such as invalid Avro defaults and namespaces. Set it
	// for a schema that is already registered, so that its records remain readable.
	Lenient bool

	// SkipMapEntries says that the sender of a Protobuf schema does not count map entries in its message indexes, even
	// where the schema lists them among the messages.
	SkipMapEntries bool

	Registration Registration
}

// Registration is what a registry knows about a schema besides its text.
type Registration struct {
	// GUID is derived from the text, the references, the metadata and the rules. Not every registry has one.
	GUID string
	// WriteErr says why no record may be serialized with the schema, or is nil. Whoever writes records must check it.
	WriteErr error
}

// Schema is a parsed schema. It is immutable and safe for concurrent use.
//
// Methods that take a message argument use it to select a Protobuf message by the index path of the wire format. Nil
// means the first message. The other schema types ignore it.
type Schema struct {
	Registration

	typ       Type
	format    format
	canonical string
	size      int
}

// format is the part of a schema that every language implements in the same shape.
type format interface {
	Canonical() string
	Normalized() string
	Imported() string
	RecordName(message []int) string
	Decode(payload []byte, message []int, plain bool) ([]byte, error)
	Encode(json []byte, message []int) ([]byte, error)
	Example(message []int) []byte
	Rows(message []int) (*column.Decoder, error)
	FieldNames() []string
	Size() int
}

// Message identifies a Protobuf message by its full name and its index path.
type Message struct {
	Name  string
	Index []int
}

// Parse parses and validates a schema.
func Parse(source Source) (*Schema, error) {
	s := &Schema{Registration: source.Registration, typ: source.Type}
	if s.typ == "" {
		s.typ = Avro
	}
	if s.typ != Avro && s.typ != Protobuf && s.typ != JSON {
		return nil, fmt.Errorf("invalid schema type %q: use AVRO, PROTOBUF or JSON", limit.Abbreviate(string(s.typ)))
	}

	if err := s.parse(source); err != nil {
		return nil, fmt.Errorf("invalid %s schema: %w", s.typ.language(), err)
	}
	return s, nil
}

// language returns the name of the type for error messages.
func (t Type) language() string {
	switch t {
	case Avro:
		return "Avro"
	case Protobuf:
		return "Protobuf"
	}
	return string(t)
}

func (s *Schema) parse(source Source) (err error) {
	defer finish(&err)

	total := len(source.Text)
	var texts []string
	named := map[string]string{}
	for _, d := range source.Dependencies {
		total += len(d.Name) + len(d.Text)
		texts = append(texts, d.Text)
		named[d.Name] = d.Text
	}

	switch {
	case len(source.Text) > MaxSchemaSize:
		return limit.Errorf("it is larger than %d bytes", MaxSchemaSize)
	case total > MaxTotalSize:
		return limit.Errorf("it is larger than %d bytes together with the schemas that it references", MaxTotalSize)
	case len(texts) > MaxDependencies:
		return limit.Errorf("it references more than %d schemas", MaxDependencies)
	}

	switch s.typ {
	case Avro:
		s.format, err = avro.Parse(source.Text, texts, source.Lenient)
	case Protobuf:
		s.format, err = protobuf.Parse(source.Text, named, protobuf.Options{Lenient: source.Lenient, SkipMapEntries: source.SkipMapEntries})
	case JSON:
		s.format, err = jsonschema.Parse(source.Text, named, source.Lenient)
	}
	if err != nil {
		return err
	}

	// The registry stores the canonical text, so that must be within the limit too.
	if s.canonical = s.format.Canonical(); len(s.canonical) > MaxSchemaSize {
		return limit.Errorf("its canonical form is larger than %d bytes", MaxSchemaSize)
	}

	const overhead, perDependency = 1 << 10, 100
	s.size = overhead + perDependency*len(texts) + 2*(total+len(s.canonical)) + s.format.Size()
	return nil
}

// Size estimates the memory that the schema retains, in bytes. It can be a hundred times the length of the text.
func (s *Schema) Size() int { return s.size }

// Type returns the language of the schema. It is never empty.
func (s *Schema) Type() Type { return s.typ }

// Canonical returns the text that a registry stores and returns. It does not depend on formatting or comments.
func (s *Schema) Canonical() string { return s.canonical }

// Normalized returns the canonical text for normalize=true, which also ignores order wherever order has no meaning.
// It is computed on each call.
func (s *Schema) Normalized() string { return s.format.Normalized() }

// Serialized returns the text for format=serialized: a base64 FileDescriptorProto for Protobuf, otherwise Canonical.
func (s *Schema) Serialized() string {
	if p, ok := s.format.(*protobuf.Schema); ok {
		return p.Serialized()
	}
	return s.canonical
}

// CountsMapEntries reports whether the index of some Protobuf message counts a map entry that precedes it.
func (s *Schema) CountsMapEntries() bool {
	p, ok := s.format.(*protobuf.Schema)
	return ok && p.CountsMapEntries()
}

// SerializedWithPlaceholders is like Serialized, for a consumer that skips map entries when it follows a message index.
// An empty message holds the position of each entry that the indexes count.
func (s *Schema) SerializedWithPlaceholders() string {
	if p, ok := s.format.(*protobuf.Schema); ok {
		return p.SerializedWithPlaceholders()
	}
	return s.canonical
}

// Imported returns an opaque text that covers what the dependencies contribute. Two schemas decode every record
// identically if this text is equal, and Canonical or Normalized is too. For Avro, it covers the whole schema.
func (s *Schema) Imported() string { return s.format.Imported() }

// Unformatted returns the text of a schema, which need not be valid, without its formatting. It is for comparing
// schemas that cannot be parsed.
func Unformatted(typ Type, text string) string {
	if typ == Protobuf && len(text) <= MaxSchemaSize {
		return protobuf.Unformatted(text)
	}
	var compact bytes.Buffer
	if json.Compact(&compact, []byte(text)) != nil {
		return text
	}
	return compact.String()
}

// Resolved returns the text for format=resolved: an Avro schema with its references inlined, otherwise Canonical.
func (s *Schema) Resolved() string {
	if a, ok := s.format.(*avro.Schema); ok {
		return a.Resolved()
	}
	return s.canonical
}

// Messages returns the messages of a Protobuf schema, including nested ones, in the order of their definitions.
func (s *Schema) Messages() []Message {
	var messages []Message
	if p, ok := s.format.(*protobuf.Schema); ok {
		p.EachMessage(func(name string, index []int) { messages = append(messages, Message{name, index}) })
	}
	return messages
}

// RecordName returns the name that RecordNameStrategy uses: the full name of an Avro type or a Protobuf message, or the
// title of a JSON Schema. It is empty if there is no such message or title.
func (s *Schema) RecordName(message []int) string { return s.format.RecordName(message) }

func checkSize(record []byte) error {
	if len(record) > MaxRecordSize {
		return rows.ErrRecordSize
	}
	return nil
}

// HasMarker reports whether a string in json starts with jsontree.Marker. One that only quotes the marker has a backslash before it.
func HasMarker(json []byte) bool {
	return bytes.Count(json, []byte(`"`+jsontree.Marker)) > bytes.Count(json, []byte(`\"`+jsontree.Marker))
}

// checkInput checks JSON that is to become a payload.
func checkInput(json []byte) error {
	if HasMarker(json) {
		return fmt.Errorf("a value that could not be decoded has been replaced with the marker %q; correct it, or copy the "+
			"original bytes with brolga consume --json | brolga produce, to a cluster that has their schema", jsontree.Marker)
	}
	return checkSize(json)
}

// Decode converts a payload, without the framing of the wire format, to one line of JSON as Confluent's console
// consumers print it. Avro unions are tagged with their type, as in {"string":"a"}. A value that JSON cannot
// represent becomes a string that starts with jsontree.Marker, which Encode refuses.
func (s *Schema) Decode(payload []byte, message []int) (_ []byte, err error) {
	defer finish(&err)
	if err := checkSize(payload); err != nil {
		return nil, err
	}
	return s.format.Decode(payload, message, false)
}

// DecodePlain is like Decode, but for display and search. An Avro union is tagged only if its value does not identify the branch,
// decimals are numbers, and dates and times are in ISO 8601 notation. Protobuf fields have their declared names and are present even
// if they are zero.
func (s *Schema) DecodePlain(payload []byte, message []int) (_ []byte, err error) {
	defer finish(&err)
	if err := checkSize(payload); err != nil {
		return nil, err
	}
	return s.format.Decode(payload, message, true)
}

// DecodeSearchable is DecodePlain. If the text has tags of Avro unions, it also returns it without them.
func (s *Schema) DecodeSearchable(payload []byte, message []int) (text, untagged []byte, err error) {
	defer finish(&err)
	if format, isAvro := s.format.(*avro.Schema); isAvro && checkSize(payload) == nil {
		return format.DecodeSearchable(payload)
	}
	text, err = s.DecodePlain(payload, message)
	return text, nil, err
}

// DecodeChecked is DecodePlain for a Protobuf schema and a payload that may be of another type. It fails if a field does not fit its
// declaration, or if the payload has only undeclared fields. Otherwise it lists up to 20 of those in the member "@unknownFields".
func (s *Schema) DecodeChecked(payload []byte, message []int) (_ []byte, err error) {
	defer finish(&err)
	if err := checkSize(payload); err != nil {
		return nil, err
	}
	return s.format.(*protobuf.Schema).DecodeChecked(payload, message, true, true)
}

// Rows returns a new decoder that converts payloads to the rows of a table, with the types in docs/reference/table-types.md. It fails
// if the schema needs more than column.MaxColumns columns. A row has at most MaxValues values and MaxRecordSize bytes, and stays
// valid when the decoder is used again.
func (s *Schema) Rows(message []int) (_ *column.Decoder, err error) {
	defer finish(&err)
	decoder, err := s.format.Rows(message)
	if err != nil {
		return nil, err
	}

	decode := decoder.Decode
	name := s.RecordName(message)
	decoder.Decode = func(payload []byte) (row column.Row, err error) {
		defer finish(&err)
		row, err = decode(payload)
		row.Type = cmp.Or(row.Type, name)
		return row, err
	}
	return decoder, nil
}

// Encode validates JSON in the notation of Decode or DecodePlain and converts it to a payload. Errors name the field.
func (s *Schema) Encode(json []byte, message []int) (_ []byte, err error) {
	defer finish(&err)
	if err := checkInput(json); err != nil {
		return nil, err
	}
	return s.format.Encode(json, message)
}

// DecodeEditable returns JSON that EncodePlain converts back to the same data.
func (s *Schema) DecodeEditable(payload []byte, message []int) (_ []byte, err error) {
	format, isAvro := s.format.(*avro.Schema)
	if !isAvro {
		return s.Decode(payload, message)
	}

	defer finish(&err)
	if err := checkSize(payload); err != nil {
		return nil, err
	}
	return format.DecodeEditable(payload)
}

// EncodePlain is like Encode, but rejects an Avro decimal in quotes, which Avro's JSON encoding would take for bytes.
func (s *Schema) EncodePlain(json []byte, message []int) (_ []byte, err error) {
	format, isAvro := s.format.(*avro.Schema)
	if !isAvro {
		return s.Encode(json, message)
	}

	defer finish(&err)
	if err := checkInput(json); err != nil {
		return nil, err
	}
	return format.EncodePlain(json)
}

// Example returns a JSON record that Encode accepts. That is best effort for unusual JSON Schemas. If the schema has no
// value within the limits, the result is an empty object.
func (s *Schema) Example(message []int) (json []byte) {
	json = []byte("{}")
	defer finish(new(error)) // after a panic, the result is the empty object
	if example := s.format.Example(message); example != nil {
		json = example
	}
	return json
}

// CanRead returns nil if a consumer with schema s can read one payload that was written with the schema writer, and
// otherwise an error that names the field. message refers to the writer's messages.
func (s *Schema) CanRead(writer *Schema, payload []byte, message []int) (err error) {
	defer finish(&err)
	if s.typ != writer.typ {
		return fmt.Errorf("the record is in %s format, not %s", writer.typ.language(), s.typ.language())
	}
	if err := checkSize(payload); err != nil {
		return err
	}

	switch reader := s.format.(type) {
	case *avro.Schema:
		return reader.CanRead(writer.format.(*avro.Schema), payload)
	case *protobuf.Schema:
		return reader.CanRead(writer.format.(*protobuf.Schema), payload, message)
	}

	// A JSON record does not depend on the writer's schema. Encode validates it against the reader's.
	_, err = s.format.Encode(payload, nil)
	return err
}

// Incompatibilities returns the reasons why reader cannot read everything that writer can write, in the format of
// Confluent's verbose messages, or nothing if it can. A check that exceeds a limit counts as incompatible.
func Incompatibilities(reader, writer *Schema) []string {
	return Explain(reader, writer, "reader", "writer")
}

// Explain is like Incompatibilities, but its reasons call the schemas "the <readerName> schema" and "the <writerName>
// schema". Confluent uses "new" and "old" for a backward check, and "old" and "new" for a forward check.
func Explain(reader, writer *Schema, readerName, writerName string) []string {
	if reader.typ != writer.typ {
		return []string{"Incompatible because of different schema type"}
	}

	reasons, err := compare(reader, writer, readerName, writerName)
	if (err != nil || len(reasons) > 0) && identical(reader, writer) {
		return nil
	}

	if err != nil {
		kind := "INVALID_SCHEMA"
		if errors.Is(err, ErrLimit) {
			kind = "LIMIT_EXCEEDED"
		}
		return []string{fmt.Sprintf("{errorType:'%s', description:'The schemas could not be compared: %v'}", kind, err)}
	}
	return reasons[:min(len(reasons), MaxReasons)]
}

// identical reports whether two schemas are the same, which makes them compatible even if they cannot be compared.
func identical(a, b *Schema) bool {
	if x, ok := a.format.(*avro.Schema); ok {
		return x.Undocumented() == b.format.(*avro.Schema).Undocumented()
	}
	return a.canonical == b.canonical && a.Imported() == b.Imported()
}

// CheckEvolvable returns an error if the schema cannot be compared with later versions that keep its declarations.
func (s *Schema) CheckEvolvable() error {
	reasons, err := compare(s, s, "new", "old")
	if len(reasons) > 0 {
		return errors.New(reasons[0])
	}
	return err
}

// InheritsMistakes reports whether s is an Avro schema whose invalid names and defaults are all in the schema old too.
func (s *Schema) InheritsMistakes(old *Schema) bool {
	current, ok := s.format.(*avro.Schema)
	return ok && old.typ == Avro && current.InheritsMistakes(old.format.(*avro.Schema))
}

// compare runs the compatibility check of the language, which both schemas must have in common.
func compare(reader, writer *Schema, readerName, writerName string) (_ []string, err error) {
	defer finish(&err)
	switch r := reader.format.(type) {
	case *avro.Schema:
		return avro.Incompatibilities(r, writer.format.(*avro.Schema), readerName, writerName)
	case *protobuf.Schema:
		return protobuf.Incompatibilities(r, writer.format.(*protobuf.Schema), readerName, writerName)
	}
	return jsonschema.Incompatibilities(reader.format.(*jsonschema.Schema), writer.format.(*jsonschema.Schema), readerName, writerName)
}

// maxErrorLength bounds error messages, because the libraries quote their input.
const maxErrorLength = 2000

// finish is deferred by the operations on untrusted input. It shortens the error, and converts a panic into one,
// because the libraries assume well-meant schemas: protojson, for example, panics on a counterfeit well-known type.
func finish(err *error) {
	if cause := recover(); cause != nil {
		*err = fmt.Errorf("internal error: %v", cause)
	}
	if *err != nil && len((*err).Error()) > maxErrorLength && !errors.Is(*err, ErrLimit) {
		*err = errors.New(limit.Truncate((*err).Error(), maxErrorLength))
	}
}
