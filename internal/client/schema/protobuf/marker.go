package protobuf

import (
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
)

// markInvalidStrings returns data, which has been scanned, with a marker in place of each string that is not valid UTF-8. That cannot
// wait for Unmarshal, which rejects a whole proto3 message for one such string. Groups are left as they are.
func (d *decoder) markInvalidStrings(message protoreflect.MessageDescriptor, data []byte) (marked []byte) {
	for len(data) > 0 {
		number, typ, n := protowire.ConsumeTag(data)
		marked, data = append(marked, data[:n]...), data[n:]
		n = protowire.ConsumeFieldValue(number, typ, data)

		if field := d.field(message, number); field == nil || typ != protowire.BytesType {
			marked = append(marked, data[:n]...)
		} else {
			value, _ := protowire.ConsumeBytes(data)
			if field.Kind() == protoreflect.MessageKind {
				value = d.markInvalidStrings(field.Message(), value)
			} else if field.Kind() == protoreflect.StringKind && !utf8.Valid(value) {
				value = []byte(jsontree.MarkInvalidUTF8(string(value)))
				d.memory += len(value)
			}
			marked = protowire.AppendBytes(marked, value)
		}
		data = data[n:]
	}
	return marked
}

// markOddValues puts a marker in place of everything in v that has no form in Protobuf's JSON mapping, such as NaN in a Struct or a
// Timestamp beyond the year 9999. Afterwards, a message is only good for marshal.
func (d *decoder) markOddValues(v protoreflect.Value) {
	switch value := v.Interface().(type) {
	case protoreflect.List:
		for i := range value.Len() {
			d.markOddValues(value.Get(i))
		}
	case protoreflect.Map:
		for _, item := range value.Range {
			d.markOddValues(item)
		}
	case *dynamicpb.Message:
		innermost := true
		for field, item := range value.Range {
			d.markOddValues(item)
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
