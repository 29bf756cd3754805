package protobuf

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// Decode converts a record to Protobuf's JSON mapping, including fields with zero values. If plain is set, fields have
// their declared names instead of their JSON names. An Any of a type that the schema lacks shows its value in base64.
func (s *Schema) Decode(payload []byte, index []int, plain bool) ([]byte, error) {
	return s.DecodeChecked(payload, index, plain, false)
}

// DecodeChecked is Decode with, if check is set, the checks of schema.Schema.DecodeChecked.
func (s *Schema) DecodeChecked(payload []byte, index []int, plain, check bool) ([]byte, error) {
	descriptor, err := s.message(index)
	if err != nil {
		return nil, err
	}

	d := decoder{scanner: scanner{budget: new(limit.Budget), types: s.types, check: check}}
	message, err := d.unmarshal(descriptor, payload)
	if err != nil {
		return nil, cleanError(err)
	}

	text, err := d.marshal(message, plain)
	if err != nil && !errors.Is(err, limit.ErrExceeded) {
		d.markOddValues(protoreflect.ValueOfMessage(message))
		text, err = d.marshal(message, plain)
	}
	if err == nil && plain && s.misnamed {
		text, err = d.withPlainNames(text, descriptor)
	}
	if err != nil || len(d.unknown) == 0 {
		return text, err
	}

	unknown, _ := json.Marshal(d.unknown) // strings can always be encoded
	// A payload without any declared field is probably of another type. The list also needs an object with members to be inserted
	// in, and some well-known types have another notation.
	if len(message.GetUnknown()) == len(payload) || !bytes.HasPrefix(text, []byte(`{"`)) {
		return nil, fmt.Errorf("the type does not declare the fields %s", unknown)
	}
	return fmt.Appendf(nil, `{"@unknownFields":%s,%s`, unknown, text[1:]), nil
}

// marshal converts a prepared message to JSON.
func (d *decoder) marshal(message proto.Message, plain bool) ([]byte, error) {
	options := protojson.MarshalOptions{EmitDefaultValues: true, AllowPartial: true, UseProtoNames: plain, Resolver: anyResolver{d.types}}
	text, err := options.Marshal(message)
	if err != nil {
		return nil, cleanError(err)
	}

	var out bytes.Buffer // protojson adds random white space
	if err := json.Compact(&out, text); err != nil {
		return nil, err
	}
	if out.Len() > limit.RecordSize {
		return nil, errTooLarge()
	}
	return out.Bytes(), nil
}

func errTooLarge() error {
	return limit.Errorf("the record is larger than %d bytes as JSON", limit.RecordSize)
}

// anyResolver treats the unknown type of an Any as BytesValue.
type anyResolver struct{ *dynamicpb.Types }

func (r anyResolver) FindMessageByURL(url string) (protoreflect.MessageType, error) {
	if typ, err := r.Types.FindMessageByURL(url); err == nil {
		return typ, nil
	}
	return (*wrapperspb.BytesValue)(nil).ProtoReflect().Type(), nil
}

// decoder converts one record within the limits.
type decoder struct {
	scanner
	nameBytes int // an estimate of the bytes that field and enum names add to the JSON
}

// parse builds a message within the budget.
func (d *decoder) parse(descriptor protoreflect.MessageDescriptor, data []byte) (*dynamicpb.Message, error) {
	d.memory = len(data)
	if err := d.message(nil, descriptor, data); err != nil {
		return nil, err
	}

	if d.needsMarkers {
		data = d.markInvalidStrings(descriptor, data)
	}
	if d.row != nil {
		if err := d.row.Reserve(d.memory); err != nil {
			return nil, err
		}
	}

	message := dynamicpb.NewMessage(descriptor)
	return message, proto.UnmarshalOptions{Resolver: d.types, AllowPartial: !d.check}.Unmarshal(data, message)
}

// unmarshal builds a message and prepares it for marshal.
func (d *decoder) unmarshal(descriptor protoreflect.MessageDescriptor, data []byte) (*dynamicpb.Message, error) {
	message, err := d.parse(descriptor, data)
	if err != nil {
		return nil, err
	}
	return message, d.prepare(message)
}

// prepare bounds the work of converting a message to JSON, which prints absent fields and decodes the value of an Any.
func (d *decoder) prepare(message protoreflect.Message) (err error) {
	d.depth++
	defer func() { d.depth-- }()

	fields := message.Descriptor().Fields()
	for i := range fields.Len() {
		if field := fields.Get(i); !field.HasPresence() || message.Has(field) {
			d.nameBytes += max(len(field.Name()), len(field.JSONName()))
			if field.Enum() != nil {
				d.nameBytes += len(field.Enum().Values().Get(0).Name())
			}
		}
	}
	if !d.budget.Spend(fields.Len() / 2) {
		return d.budget.Err()
	}
	if d.nameBytes > limit.RecordSize {
		return errTooLarge()
	}

	if message.Descriptor().FullName() == "google.protobuf.Any" {
		return d.prepareAny(message)
	}

	message.Range(func(field protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case field.IsMap():
			v.Map().Range(func(_ protoreflect.MapKey, item protoreflect.Value) bool {
				err = d.prepareValue(field.MapValue(), item)
				return err == nil
			})
		case field.IsList():
			for i := 0; i < v.List().Len() && err == nil; i++ {
				err = d.prepareValue(field, v.List().Get(i))
			}
		default:
			err = d.prepareValue(field, v)
		}
		if field.IsExtension() {
			d.nameBytes += len(field.FullName())
		}
		if err != nil {
			err = limit.InField(string(field.Name()), err)
		}
		return err == nil
	})
	return err
}

func (d *decoder) prepareValue(field protoreflect.FieldDescriptor, v protoreflect.Value) error {
	if field.Message() != nil {
		return d.prepare(v.Message())
	}
	if field.Enum() != nil {
		if value := field.Enum().Values().ByNumber(v.Enum()); value != nil {
			if d.nameBytes += len(value.Name()); d.nameBytes > limit.RecordSize {
				return errTooLarge()
			}
		}
	}
	return nil
}

// prepareAny prepares the message inside an Any, whose field 1 is the type URL and whose field 2 is the value.
func (d *decoder) prepareAny(message protoreflect.Message) error {
	fields := message.Descriptor().Fields()
	url, field := message.Get(fields.ByNumber(1)).String(), fields.ByNumber(2)
	data := message.Get(field).Bytes()
	if len(data) == 0 && url == "" {
		return nil
	}

	d.budget.Spend(len(data) / 32)
	typ, err := d.types.FindMessageByURL(url)
	if err != nil {
		// anyResolver will present this value as a BytesValue, so it must be encoded as one.
		message.Set(field, protoreflect.ValueOfBytes(protowire.AppendBytes(protowire.AppendTag(nil, 1, protowire.BytesType), data)))
		return nil
	}

	// Preparing modifies any nested Any of an unknown type, so the value is encoded again.
	inner, err := d.unmarshal(typ.Descriptor(), data)
	if err == nil {
		data, err = proto.MarshalOptions{AllowPartial: true}.Marshal(inner)
	} else if !errors.Is(err, limit.ErrExceeded) {
		// Only this Any is at fault. A truncated tag makes protojson fail on it, even if it would have accepted the value.
		data, err = []byte{0x80}, nil
	}
	message.Set(field, protoreflect.ValueOfBytes(data))
	return err
}

// Encode converts Protobuf's JSON mapping to a record. Unknown fields are an error.
func (s *Schema) Encode(text []byte, index []int) ([]byte, error) {
	descriptor, err := s.message(index)
	if err != nil {
		return nil, err
	}

	tree, err := jsontree.Parse(string(text))
	if err != nil {
		return nil, err
	}
	if anyDepth(tree)*len(text) > 2*limit.RecordSize { // protojson reads the contents again for each enclosing Any
		return nil, limit.Errorf("too many nested Any values for a record of this size")
	}

	message := dynamicpb.NewMessage(descriptor)
	if err := (protojson.UnmarshalOptions{Resolver: s.types, RecursionLimit: maxNesting}).Unmarshal(text, message); err != nil {
		if strings.Contains(err.Error(), "recursion depth") {
			return nil, limit.Errorf("nested more than %d levels deep", maxNesting)
		}
		return nil, cleanError(err)
	}

	if s.relaxed {
		if err := protorange.Range(message, checkZeros); err != nil {
			return nil, err
		}
	}

	// protojson has already checked the required fields.
	payload, err := proto.MarshalOptions{Deterministic: true, AllowPartial: true}.MarshalAppend(make([]byte, 0, len(text)), message)
	return payload, cleanError(err)
}

// checkZeros rejects the value zero in a proto3 enum that starts with another value. Zero is left out of the record,
// and a consumer would read the first value.
func checkZeros(path protopath.Values) error {
	m, ok := path.Index(-1).Value.Interface().(protoreflect.Message)
	if !ok {
		return nil
	}

	for _, field := range all(m.Descriptor().Fields()) {
		if field.Enum() != nil && !field.IsList() && !m.Has(field) && m.Get(field).Enum() != field.Default().Enum() {
			return limit.InField(string(field.Name()), errors.New("zero cannot be written, because it is not the enum's first value"))
		}
	}
	return nil
}

// anyDepth returns how deeply the objects that stand for an Any are nested in v.
func anyDepth(v *jsontree.Value) (depth int) {
	for _, item := range v.Items {
		depth = max(depth, anyDepth(item))
	}
	if v.Get("@type") != nil {
		depth++
	}
	return depth
}
