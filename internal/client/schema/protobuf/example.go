package protobuf

import (
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// An example has only required fields beyond this number of values or this depth.
const (
	exampleSteps = 2000
	exampleDepth = 20
)

// Example returns a record with every field and the first member of each oneof, or nil if there is none within the limits.
func (s *Schema) Example(index []int) []byte {
	message, err := s.message(index)
	g := generator{active: map[protoreflect.MessageDescriptor]bool{}}
	if err != nil || !g.message(message) {
		return nil
	}
	return g.out
}

type generator struct {
	out    []byte
	active map[protoreflect.MessageDescriptor]bool // the enclosing messages, which must not be entered again
	budget limit.Budget
}

// specialExample returns a value for the well-known types that have their own JSON notation, and otherwise "".
func specialExample(name protoreflect.FullName) string {
	short, ok := strings.CutPrefix(string(name), "google.protobuf.")
	if !ok {
		return ""
	}
	switch short {
	case "Timestamp":
		return `"2025-01-01T12:00:00Z"`
	case "Duration":
		return `"1s"`
	case "Any", "Struct":
		return "{}"
	case "ListValue":
		return "[]"
	case "Value", "StringValue":
		return `"string"`
	case "FieldMask", "BytesValue":
		return `""`
	case "BoolValue":
		return "false"
	case "DoubleValue", "FloatValue", "Int32Value", "Int64Value", "UInt32Value", "UInt64Value":
		return "0"
	}
	return ""
}

// message appends a value of a message type. If it returns false, the caller must discard what it has appended.
func (g *generator) message(message protoreflect.MessageDescriptor) bool {
	if text := specialExample(message.FullName()); text != "" {
		g.out = append(g.out, text...)
		return true
	}

	tooLarge := len(g.active) >= maxNesting-2 || len(g.out) > limit.ExampleSize
	if g.active[message] || tooLarge || !g.budget.Spend(1+message.Fields().Len()) {
		return false
	}

	g.active[message] = true
	defer delete(g.active, message)

	chosen := map[protoreflect.OneofDescriptor]bool{}
	brief := g.budget.Spent()-message.Fields().Len() > exampleSteps || len(g.active) > exampleDepth
	g.out = append(g.out, '{')
	for _, field := range all(message.Fields()) {
		required := field.Cardinality() == protoreflect.Required
		oneof := realOneof(field)
		start := len(g.out)
		switch {
		case !required && (brief || chosen[oneof]): // left out
		case g.field(field):
			chosen[oneof] = oneof != nil
		case required:
			return false
		default: // an optional field without a value
			brief = brief || len(g.out) > limit.ExampleSize
			g.out = g.out[:start]
		}
	}

	g.out = append(g.out, '}')
	return true
}

// field appends a member for field, with one element if it is a list or a map. Like message, it does not undo a failure.
func (g *generator) field(field protoreflect.FieldDescriptor) bool {
	g.out = jsontree.AppendKey(g.out, string(field.Name()))
	closing := ""
	switch {
	case field.IsMap():
		key := "0"
		switch field.MapKey().Kind() {
		case protoreflect.StringKind:
			key = "key"
		case protoreflect.BoolKind:
			key = "false"
		}
		g.out = jsontree.AppendKey(append(g.out, '{'), key)
		closing = "}"
		field = field.MapValue()
	case field.IsList():
		g.out = append(g.out, '[')
		closing = "]"
	}

	switch field.Kind() {
	case protoreflect.MessageKind, protoreflect.GroupKind:
		if !g.message(field.Message()) {
			return false
		}
	case protoreflect.EnumKind:
		g.out = jsontree.AppendString(g.out, string(field.Enum().Values().Get(0).Name()))
	case protoreflect.StringKind:
		g.out = append(g.out, `"string"`...)
	case protoreflect.BytesKind:
		g.out = append(g.out, `"Ynl0ZXM="`...)
	case protoreflect.BoolKind:
		g.out = append(g.out, "false"...)
	default:
		g.out = append(g.out, '0')
	}

	g.out = append(g.out, closing...)
	return len(g.out) <= limit.ExampleSize
}
