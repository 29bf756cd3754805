package protobuf

import (
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
)

// plainName returns the declared name of a field, unless parsers take that for the JSON name of another one. protojson prints it even
// then, and calls a group by the name of its type, which the parsers of other languages reject.
func plainName(field protoreflect.FieldDescriptor) string {
	for _, name := range []string{string(field.Name()), field.JSONName()} {
		if other := field.ContainingMessage().Fields().ByJSONName(name); other == nil || other == field {
			return name
		}
	}
	return jsontree.Marker + string(field.Name()) // proto2 lets two fields share a JSON name
}

func hasMisnamedField(types symbols) bool {
	misnamed := func(field protoreflect.FieldDescriptor) bool { return plainName(field) != field.TextName() }
	for _, typ := range types {
		if message, ok := typ.(protoreflect.MessageDescriptor); ok && slices.ContainsFunc(all(message.Fields()), misnamed) {
			return true
		}
	}
	return false
}

// withPlainNames gives each field in protojson's output its plainName.
func (d *decoder) withPlainNames(text []byte, message protoreflect.MessageDescriptor) ([]byte, error) {
	tree, err := jsontree.Parse(string(text))
	if err != nil {
		return nil, err
	}
	d.rename(tree, message)
	return jsontree.Style{}.Append(nil, tree), nil
}

// rename changes the keys in the JSON of a message or of a list of messages.
func (d *decoder) rename(v *jsontree.Value, message protoreflect.MessageDescriptor) {
	for _, item := range v.Elements() {
		d.rename(item, message)
	}
	if typ, err := d.types.FindMessageByURL(v.Get("@type").Str()); err == nil && message.FullName() == "google.protobuf.Any" {
		message = typ.Descriptor()
	}

	for i, key := range v.Keys {
		field, item := message.Fields().ByTextName(key), v.Items[i]
		if field == nil {
			continue
		}
		v.Keys[i] = plainName(field)
		if field.IsMap() {
			field, item = field.MapValue(), &jsontree.Value{Kind: jsontree.Array, Items: item.Items}
		}
		if field.Message() != nil {
			d.rename(item, field.Message())
		}
	}
	*v = jsontree.Value{Kind: v.Kind, Text: v.Text, Keys: v.Keys, Items: v.Items} // drops the index of the old keys
}
