package protobuf

import (
	"errors"
	"fmt"
	"math"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/brolga-io/brolga/internal/client/schema/limit"
	"github.com/brolga-io/brolga/internal/client/schema/rows"
)

// CanRead reports whether a consumer with schema s would fail on a record, or would lose or change a value of a field
// that it declares. Fields that it does not declare are ignored, as in any Protobuf consumer.
func (s *Schema) CanRead(writer *Schema, payload []byte, index []int) error {
	written, err := writer.message(index)
	if err != nil {
		return err
	}
	reader, ok := s.symbols[written.FullName()].(protoreflect.MessageDescriptor)
	if !ok {
		return fmt.Errorf("the schema has no message %s", limit.Abbreviate(string(written.FullName())))
	}
	scan := scanner{budget: new(limit.Budget), types: writer.types}
	return scan.message(reader, written, payload)
}

// scanner walks the wire format without building messages. It bounds the cost of a later Unmarshal, and optionally
// checks each field against a reader's declaration.
type scanner struct {
	budget  *limit.Budget
	types   *dynamicpb.Types // resolves extensions; may be nil
	depth   int
	memory  int           // estimates the bytes that the scanned values need after Unmarshal
	row     *rows.Builder // if set, fields without a column are noted in it, and integers must fit their types
	check   bool          // declared fields must have their wire types, and integers must fit
	unknown []string      // with check, the first maxUnknownFields undeclared fields

	needsMarkers bool // a string is not valid UTF-8
}

// maxUnknownFields is the number of undeclared fields that DecodeChecked lists.
const maxUnknownFields = 20

// valueCost makes a full budget last for limit.Values values.
const valueCost = limit.Steps / limit.Values

// Estimates of the memory that Unmarshal needs, in bytes.
const (
	messageBytes = 400 // a dynamic message has two maps
	valueBytes   = 32
	fieldBytes   = 48 // in addition for a field's entries in those maps
)

func wireType(kind protoreflect.Kind) protowire.Type {
	switch kind {
	case protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind, protoreflect.FloatKind:
		return protowire.Fixed32Type
	case protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind, protoreflect.DoubleKind:
		return protowire.Fixed64Type
	case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.MessageKind:
		return protowire.BytesType
	case protoreflect.GroupKind:
		return protowire.StartGroupType
	}
	return protowire.VarintType
}

// numeric reports whether a field is encoded as a number, as booleans and enums are too. Only such fields can be packed.
func numeric(field protoreflect.FieldDescriptor) bool {
	return wireType(field.Kind()) != protowire.BytesType && field.Kind() != protoreflect.GroupKind
}

// accepts reports whether a field can be read from a value of the given wire type.
func accepts(field protoreflect.FieldDescriptor, typ protowire.Type) bool {
	return typ == wireType(field.Kind()) || (typ == protowire.BytesType && field.IsList() && numeric(field))
}

// field returns the field or extension of m with a number. It returns nil if there is none, or if m is nil.
func (s *scanner) field(m protoreflect.MessageDescriptor, number protowire.Number) protoreflect.FieldDescriptor {
	if m == nil {
		return nil
	}
	if field := m.Fields().ByNumber(number); field != nil || s.types == nil {
		return field
	}
	if extension, err := s.types.FindExtensionByNumber(m.FullName(), number); err == nil {
		return extension.TypeDescriptor()
	}
	return nil
}

// message scans one message. The reader is nil if there is none to check, and the writer if the data has no declared type.
func (s *scanner) message(reader, writer protoreflect.MessageDescriptor, data []byte) error {
	if s.depth++; s.depth > maxNesting {
		return limit.Errorf("nested more than %d levels deep", maxNesting)
	}
	defer func() { s.depth-- }()

	s.memory += messageBytes
	present := map[protowire.Number]bool{}
	chosen := map[protoreflect.OneofDescriptor]protoreflect.FieldDescriptor{}
	for len(data) > 0 {
		number, typ, n := protowire.ConsumeTag(data)
		if n < 0 {
			return fmt.Errorf("invalid field tag: %w", cleanError(protowire.ParseError(n)))
		}

		written := s.field(writer, number)
		if written != nil && !accepts(written, typ) {
			if s.check {
				return limit.InField(string(written.Name()), fmt.Errorf("a value of wire type %d is not of type %s", typ, describe(written)))
			}
			written = nil // Unmarshal treats it as an unknown field
		}
		if written == nil && s.check && len(s.unknown) < maxUnknownFields {
			s.unknown = append(s.unknown, fmt.Sprintf("%s.%d", limit.Abbreviate(string(writer.FullName())), number))
		}
		if s.row != nil && (written == nil || written.IsExtension()) {
			s.row.Partial = true
		}

		var read protoreflect.FieldDescriptor
		if reader != nil {
			read = reader.Fields().ByNumber(number)
		}
		size, err := s.value(read, written, number, typ, data[n:])
		if err == nil && read != nil {
			if oneof := realOneof(read); oneof != nil {
				if other := chosen[oneof]; other != nil && other != read {
					err = fmt.Errorf("it would replace %s, which is in the same oneof", other.Name())
				}
				chosen[oneof] = read
			}
			writtenAsList := written != nil && written.Cardinality() == protoreflect.Repeated
			if present[number] && writtenAsList && read.Cardinality() != protoreflect.Repeated {
				err = errors.New("the record has several values, but the field is not repeated")
			}
			present[number] = true
		}

		switch {
		case err == nil:
			data = data[n+size:]
		case read != nil:
			return limit.InField(string(read.Name()), err)
		case written != nil:
			return limit.InField(string(written.Name()), err)
		default:
			return limit.InField(fmt.Sprint(number), err)
		}
	}

	if reader == nil {
		return nil
	}
	for _, number := range all(reader.RequiredNumbers()) {
		if !present[number] {
			return limit.InField(string(reader.Fields().ByNumber(number).Name()), errors.New("it is required but missing from the record"))
		}
	}
	return nil
}

// value scans the value that follows a tag and returns its size.
func (s *scanner) value(read, written protoreflect.FieldDescriptor, number protowire.Number, typ protowire.Type, data []byte) (int, error) {
	size := protowire.ConsumeFieldValue(number, typ, data)
	if size < 0 {
		return 0, cleanError(protowire.ParseError(size))
	}

	if written != nil && written.ContainingOneof() != nil {
		s.budget.Spend(written.ContainingOneof().Fields().Len() / 32) // Unmarshal clears every other member
	}
	if !s.budget.Spend(valueCost) {
		return 0, s.budget.Err()
	}
	s.memory += valueBytes
	if written != nil && !written.IsList() {
		s.memory += fieldBytes
	}

	data = data[:size]
	// ConsumeFieldValue has checked the value, so ConsumeBytes and ConsumeGroup cannot fail.
	switch typ {
	case protowire.BytesType:
		data, _ = protowire.ConsumeBytes(data)
	case protowire.StartGroupType:
		s.budget.Spend(size / 64) // each enclosing group has read these bytes to find its end
		data, _ = protowire.ConsumeGroup(number, data)
	}
	if read != nil && (!accepts(read, typ) || (written != nil && !sameEncoding(read, written))) {
		if written == nil {
			return 0, fmt.Errorf("a value of wire type %d cannot be read as %s", typ, describe(read))
		}
		return 0, fmt.Errorf("a value of type %s cannot be read as %s", describe(written), describe(read))
	}

	var reader, writer protoreflect.MessageDescriptor
	if read != nil {
		reader = read.Message()
		if read.Kind() == protoreflect.StringKind && !utf8.Valid(data) {
			return 0, errors.New("the value is not valid UTF-8 and cannot be read as a string")
		}
	}
	if written != nil {
		writer = written.Message()
		// With check, Unmarshal is left to reject an invalid proto3 string, which suggests another type.
		if written.Kind() == protoreflect.StringKind && !utf8.Valid(data) {
			s.needsMarkers = !s.check || written.Syntax() == protoreflect.Proto2
		}
	}
	if reader != nil || writer != nil {
		return size, s.message(reader, writer, data)
	}

	if written == nil || !numeric(written) {
		return size, nil
	}
	return size, s.numbers(read, written, data)
}

// numbers scans one number or a packed list of them.
func (s *scanner) numbers(read, written protoreflect.FieldDescriptor, data []byte) error {
	typ := wireType(written.Kind())
	for len(data) > 0 {
		n := protowire.ConsumeFieldValue(written.Number(), typ, data)
		if n < 0 {
			return cleanError(protowire.ParseError(n))
		}
		if !s.budget.Spend(1) {
			return s.budget.Err()
		}
		if (s.row != nil || s.check) && overflows(written.Kind(), data) {
			return fmt.Errorf("the value is out of range for %s", describe(written))
		}

		// Even a reader of the same kind can lose a value if it is an enum.
		if read != nil && (read.Kind() != written.Kind() || read.Enum() != nil) {
			raw, _ := protowire.ConsumeVarint(data)
			switch typ {
			case protowire.Fixed32Type:
				short, _ := protowire.ConsumeFixed32(data)
				raw = uint64(short)
			case protowire.Fixed64Type:
				raw, _ = protowire.ConsumeFixed64(data)
			}
			if was, is := formatInteger(written.Kind(), raw), formatInteger(read.Kind(), raw); was != is {
				return fmt.Errorf("the value %s would be read as %s by the type %s", was, is, describe(read))
			}
			if enum := read.Enum(); enum != nil && enum.IsClosed() && enum.Values().ByNumber(protoreflect.EnumNumber(raw)) == nil {
				return fmt.Errorf("the enum %s has no value %d", enum.FullName(), int32(raw))
			}
		}

		if data = data[n:]; len(data) > 0 { // the field has paid for one
			s.memory += valueBytes
		}
	}
	return nil
}

// overflows reports whether Unmarshal would drop bits of the number at the start of data.
func overflows(kind protoreflect.Kind, data []byte) bool {
	raw, _ := protowire.ConsumeVarint(data)
	switch kind {
	case protoreflect.BoolKind:
		return raw > 1
	case protoreflect.Int32Kind, protoreflect.EnumKind, protoreflect.Uint32Kind, protoreflect.Sint32Kind:
		return raw > math.MaxUint32 && int64(raw) != int64(int32(raw)) // encoders differ in whether they extend the sign
	}
	return false
}

// formatInteger returns the number that an integer type reads from the raw bits of a value.
func formatInteger(kind protoreflect.Kind, raw uint64) string {
	switch kind {
	case protoreflect.BoolKind:
		return fmt.Sprint(min(raw, 1))
	case protoreflect.Int32Kind, protoreflect.Sfixed32Kind, protoreflect.EnumKind:
		return fmt.Sprint(int32(raw))
	case protoreflect.Uint32Kind:
		return fmt.Sprint(uint32(raw))
	case protoreflect.Int64Kind, protoreflect.Sfixed64Kind:
		return fmt.Sprint(int64(raw))
	case protoreflect.Sint32Kind:
		return fmt.Sprint(protowire.DecodeZigZag(raw & math.MaxUint32))
	case protoreflect.Sint64Kind:
		return fmt.Sprint(protowire.DecodeZigZag(raw))
	}
	return fmt.Sprint(raw)
}

// sameEncoding reports whether the bytes of one field mean the same to another. A bytes field can hold a message.
func sameEncoding(a, b protoreflect.FieldDescriptor) bool {
	x, y := a.Kind(), b.Kind()
	return family(x) == family(y) || (x == protoreflect.BytesKind && y == protoreflect.MessageKind) ||
		(x == protoreflect.MessageKind && y == protoreflect.BytesKind)
}

// family returns one representative of each set of types that Protobuf's language guide calls compatible.
func family(kind protoreflect.Kind) protoreflect.Kind {
	switch kind {
	case protoreflect.Int32Kind, protoreflect.Uint32Kind, protoreflect.Uint64Kind, protoreflect.BoolKind, protoreflect.EnumKind:
		return protoreflect.Int64Kind
	case protoreflect.Sint32Kind:
		return protoreflect.Sint64Kind
	case protoreflect.Sfixed32Kind:
		return protoreflect.Fixed32Kind
	case protoreflect.Sfixed64Kind:
		return protoreflect.Fixed64Kind
	case protoreflect.StringKind:
		return protoreflect.BytesKind
	}
	return kind
}

// describe names the type of a field.
func describe(field protoreflect.FieldDescriptor) string {
	name := field.Kind().String()
	switch {
	case field.IsMap():
		return "map"
	case field.Message() != nil:
		name = string(field.Message().FullName())
	case field.Enum() != nil:
		name = string(field.Enum().FullName())
	}
	if field.IsList() {
		return "repeated " + name
	}
	return name
}
