package protobuf

import (
	"unicode/utf8"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
)

// markOddValues puts a marker in place of everything in v that has no form in Protobuf's JSON mapping, such as NaN in a Struct or a
// Timestamp beyond the year 9999. set replaces v if it is a string. Afterwards, a message is only good for marshal.
func (d *decoder) markOddValues(v protoreflect.Value, set func(protoreflect.Value)) {
	switch value := v.Interface().(type) {
	case string:
		if !utf8.ValidString(value) {
			set(protoreflect.ValueOfString(jsontree.MarkInvalidUTF8(value)))
		}
	case protoreflect.List:
		for i := range value.Len() {
			d.markOddValues(value.Get(i), func(v protoreflect.Value) { value.Set(i, v) })
		}
	case protoreflect.Map:
		for key, item := range value.Range {
			d.markOddValues(item, func(v protoreflect.Value) { value.Set(key, v) })
		}
	case *dynamicpb.Message:
		innermost := true
		for field, item := range value.Range {
			d.markOddValues(item, func(v protoreflect.Value) { value.Set(field, v) })
			innermost = innermost && field.Message() == nil
		}
		if !innermost {
			return
		}

		if _, err := d.marshal(value, true); err != nil {
			// Set refuses a message of another type, but protojson prints each message by its own type: a StringValue as a string.
			marker := (*wrapperspb.StringValue)(nil).ProtoReflect().Descriptor()
			*value = *dynamicpb.NewMessage(marker)
			value.Set(marker.Fields().Get(0), protoreflect.ValueOfString(jsontree.Marker+err.Error()))
		}
	}
}
