package iceberg

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"sync"

	"github.com/twmb/avro"
	"github.com/twmb/avro/ocf"
)

// fieldNames has this package's name for each field ID. Manifests and manifest lists share no ID.
var fieldNames = sync.OnceValue(func() map[int64]string {
	names := map[int64]string{}
	add := func(id int64, field *avro.SchemaField) { names[id] = field.Name }
	visitFields(manifestSchema().Root(), add)
	visitFields(listSchema().Root(), add)
	return names
})

// renameFields returns a copy of a manifest or manifest list whose header has this package's names for the fields.
//
// Iceberg identifies fields by ID, and has changed some names since version 1.4, but the Avro decoder matches them by name.
func renameFields(data []byte) ([]byte, error) {
	r, err := ocf.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	defer r.Close()

	root := r.Schema().Root()
	visitFields(root, func(id int64, field *avro.SchemaField) {
		field.Name = cmp.Or(fieldNames()[id], fmt.Sprint("unknown_", id))
	})
	renamed, err := root.Schema()
	if err != nil {
		return nil, err
	}

	withLength := func(text []byte) []byte { return append(binary.AppendVarint(nil, int64(len(text))), text...) }
	return bytes.Replace(data, withLength(r.Metadata()["avro.schema"]), withLength([]byte(renamed.String())), 1), nil
}

// visitFields calls visit for each field with an ID, at any depth.
func visitFields(node *avro.SchemaNode, visit func(id int64, field *avro.SchemaField)) {
	for i := range node.Fields {
		field := &node.Fields[i]
		if id, ok := field.Props["field-id"].(int64); ok {
			visit(id, field)
		}
		visitFields(&field.Type, visit)
	}
	for i := range node.Branches {
		visitFields(&node.Branches[i], visit)
	}
	if node.Items != nil {
		visitFields(node.Items, visit)
	}
}
