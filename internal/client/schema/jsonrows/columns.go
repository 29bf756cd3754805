// Package jsonrows converts JSON to rows: with the columns that a JSON Schema has chosen, with the schema in Kafka Connect's
// envelope, or with inferred columns. It also converts the rows of keys to canonical JSON.
package jsonrows

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
	"github.com/brolga-io/brolga/internal/client/schema/rows"
)

// Column reads the values of a tree from jsontree.ParseExact. Null and absent values are null, and those of another type are
// rows.Unfit.
type Column = rows.Column[*jsontree.Value]

// The columns without parameters.
var (
	Boolean = expect(jsontree.Bool, "a boolean", rows.Primitive(column.Boolean, readBool))
	Long    = expect(jsontree.Number, "an integer", rows.Primitive(column.Long, readInteger))
	Double  = expect(jsontree.Number, "a number", rows.Primitive(column.Double, readDouble))
	String  = expect(jsontree.String, "a string", rows.Primitive(column.String, readText))
	Binary  = expect(jsontree.String, "a string", rows.Primitive(column.Binary, readBase64))
	Any     = rows.Primitive(column.JSON, readJSON)
)

// Estimates of the memory for a tree.
const (
	textCopies  = 3   // the text, and two more of a string while its escapes are replaced
	nodeBytes   = 100 // a jsontree.Value, and its place in its parent
	memberBytes = 140 // in addition for a member of an object: its name, and its entry in the index
)

// Decoder returns the decoder for the root of a schema.
func Decoder(row *rows.Builder, root Column) (*column.Decoder, error) {
	return rows.Decoder(row, root, func(payload []byte) (*jsontree.Value, error) {
		if err := row.Reserve(len(payload) * textCopies); err != nil {
			return nil, err
		}

		text := string(payload)
		nodes, members := jsontree.Count(text)
		if err := row.Reserve(min(nodes, limit.Values)*nodeBytes + min(members, limit.Values)*memberBytes); err != nil {
			return nil, err
		}
		return jsontree.ParseExact(text)
	})
}

// Struct is like rows.Struct for objects. A member with any other name makes the row partial.
func Struct(row *rows.Builder, names []string, field func(i int) (Column, error)) (Column, error) {
	c, err := rows.Struct(row, names, field, func(v *jsontree.Value, i int) *jsontree.Value { return v.Get(names[i]) })
	read := c.Read
	c.Read = func(v *jsontree.Value) (column.Value, error) {
		declared := 0
		for _, name := range names {
			if v.Get(name) != nil {
				declared++
			}
		}
		row.Partial = row.Partial || declared < len(v.Keys)
		return read(v)
	}
	return expect(jsontree.Object, "an object", c), err
}

// List returns a column for arrays.
func List(row *rows.Builder, element Column) Column {
	return expect(jsontree.Array, "an array", rows.List(element, func(v *jsontree.Value) (column.Value, error) {
		start := row.Start()
		for i, item := range v.Items {
			if err := element.Add(row, item); err != nil {
				return column.Value{}, limit.InItem(i, err)
			}
			v.Items[i] = nil // the tree shrinks as the row grows
		}
		return row.Finish(start), nil
	}))
}

// Map returns a column for objects with any names.
func Map(row *rows.Builder, value Column) Column {
	key := rows.Primitive(column.String, readText)
	return expect(jsontree.Object, "an object", rows.Map(key, value, func(v *jsontree.Value) (column.Value, error) {
		start := row.Start()
		for i, name := range v.Keys {
			if err := cmp.Or(key.Add(row, &jsontree.Value{Text: name}), value.Add(row, v.Items[i])); err != nil {
				return column.Value{}, limit.InField(name, err)
			}
		}
		return row.Finish(start), nil
	}))
}

// Decimal returns a column for both of the notations that Kafka Connect's decimal.format selects: base64 and numbers.
func Decimal(decimal rows.Decimal) Column {
	c := Binary.Convert(decimal.Type(), func(v column.Value) (column.Value, error) { return decimal.FromBytes(v.Bytes, int64(decimal.Scale)) })
	read := c.Read
	c.Read = func(v *jsontree.Value) (column.Value, error) {
		if !v.Is(jsontree.Number) {
			return read(v)
		}
		value, err := decimal.FromText(v.Text)
		return value, rows.Unfit(err)
	}
	return c
}

// expect makes a column accept null and absent values, and reject those of another kind.
func expect(kind jsontree.Kind, description string, c Column) Column {
	read := c.Read
	c.Read = func(v *jsontree.Value) (column.Value, error) {
		switch {
		case v == nil || v.Kind == jsontree.Null:
			return column.Value{}, nil
		case v.Kind == jsontree.Invalid:
			return column.Value{}, checkValid(v)
		case v.Kind != kind:
			return column.Value{}, rows.Unfit(fmt.Errorf("expected %s, found %s", description, v.Describe()))
		}
		return read(v)
	}
	return c
}

// checkValid returns an Unfit error if v is or contains a jsontree.Invalid value.
func checkValid(v *jsontree.Value) error {
	if v.Kind == jsontree.Invalid {
		return rows.Unfit(errors.New(v.Text))
	}
	for _, item := range v.Items {
		if err := checkValid(item); err != nil {
			return err
		}
	}
	return nil
}

func readText(v *jsontree.Value) (column.Value, error) { return rows.Bytes([]byte(v.Text)), nil }

func readBool(v *jsontree.Value) (column.Value, error) { return rows.Bool(v.Text == "true"), nil }

func readBase64(v *jsontree.Value) (column.Value, error) {
	b, err := base64.StdEncoding.DecodeString(v.Text)
	return rows.Bytes(b), rows.Unfit(err)
}

func readInteger(v *jsontree.Value) (column.Value, error) {
	n, err := strconv.ParseInt(exactNumber(v.Text), 10, 64) // 1.0 and 1e3 are integers too
	if err != nil {
		return column.Value{}, rows.Unfit(fmt.Errorf("%s is not a 64-bit integer", v.Describe()))
	}
	return rows.Int(n), nil
}

// readDouble also keeps the text of a number that a double may round. See column.Value.
func readDouble(v *jsontree.Value) (column.Value, error) {
	const exactDigits = 15
	value, err := parseFloat(v.Text, 64)
	if len(v.Text) > exactDigits || strings.ContainsAny(v.Text, "eE") {
		value.Bytes = []byte(v.Text)
	}
	return value, err
}

func parseFloat(text string, bits int) (column.Value, error) {
	f, err := strconv.ParseFloat(text, bits)
	if err != nil {
		return column.Value{}, rows.Unfit(fmt.Errorf("%s is out of range for a %d-bit floating-point number", limit.Truncate(text, 40), bits))
	}
	return rows.Float(f), nil
}

func readJSON(v *jsontree.Value) (column.Value, error) {
	if v == nil {
		return column.Value{}, nil
	}
	if err := checkValid(v); err != nil {
		return column.Value{}, err
	}
	return rows.JSON(jsontree.Style{}.Append(nil, v))
}

// maxSchemaNodes bounds the memory for parsing an envelope's schema. It leaves 50 JSON values for each column of a full table.
const maxSchemaNodes = 50 * column.MaxColumns

var errSchemaSize = limit.Errorf("the schema has more than %d bytes or %d values", limit.SchemaSize, maxSchemaNodes)

// ErrNotConnect means that a JSON text is not a schema of Kafka Connect.
var ErrNotConnect = errors.New("not a Kafka Connect schema")

// Connect returns the decoder for the payloads of an envelope's schema, in the notation of Kafka's JsonConverter. The columns are
// those of the same schema in Avro. A null stays null, even if its field has a default. The error is ErrNotConnect or wraps
// limit.ErrExceeded.
func Connect(schema []byte) (*column.Decoder, error) {
	if len(schema) > limit.SchemaSize {
		return nil, errSchemaSize
	}
	text := string(schema)
	if nodes, _ := jsontree.Count(text); nodes > maxSchemaNodes {
		return nil, errSchemaSize
	}

	tree, err := jsontree.Parse(text)
	if err != nil {
		return nil, ErrNotConnect
	}

	row := new(rows.Builder)
	root, err := connectColumn(row, tree, 0)
	if errors.Is(err, limit.ErrExceeded) {
		return nil, err
	} else if err != nil {
		return nil, ErrNotConnect
	}

	read, name := root.Read, tree.Get("name").Str()
	root.Read = func(v *jsontree.Value) (column.Value, error) {
		row.Type = name
		return read(v)
	}
	return Decoder(row, root)
}

// connectColumn returns the column for a schema that is inside depth structs, lists and maps.
func connectColumn(row *rows.Builder, schema *jsontree.Value, depth int) (Column, error) {
	typ, name := schema.Get("type").Str(), schema.Get("name").Str()
	if decimal, ok := rows.ConnectParameters(schema.Get("parameters")); ok && typ == "bytes" && name == rows.ConnectDecimal {
		return Decimal(decimal), nil
	}
	if c, ok := connectPrimitives[typ]; ok {
		return c.Connect(name), nil
	}

	switch {
	case depth >= column.MaxDepth:
		return Any, nil
	case typ == "struct" && schema.Get("fields").Is(jsontree.Array):
		c, err := connectStruct(row, schema.Get("fields").Items, depth+1)
		return c.Connect(name), err
	case typ == "array":
		element, err := connectColumn(row, schema.Get("items"), depth+1)
		return List(row, element), err
	case typ == "map" && schema.Get("keys").Get("type").Str() == "string":
		value, err := connectColumn(row, schema.Get("values"), depth+1)
		return Map(row, value), err
	case typ == "map" && schema.Get("keys").Is(jsontree.Object): // an array of pairs
		return Any, nil
	}
	return Column{}, ErrNotConnect
}

func connectStruct(row *rows.Builder, fields []*jsontree.Value, depth int) (Column, error) {
	if len(fields) == 0 {
		return Any, nil
	}

	var names []string
	for _, f := range fields {
		if !f.Get("field").Is(jsontree.String) {
			return Column{}, ErrNotConnect
		}
		names = append(names, f.Get("field").Text)
	}
	return Struct(row, names, func(i int) (Column, error) { return connectColumn(row, fields[i], depth) })
}

var connectPrimitives = map[string]Column{
	"boolean": Boolean, "string": String, "bytes": Binary,
	"int8": connectInt, "int16": connectInt, "int32": connectInt, "int64": Long,
	"float": connectFloat(column.Float, 32), "double": connectFloat(column.Double, 64),
}

var connectInt = Long.Convert(column.Type{Kind: column.Int}, func(v column.Value) (column.Value, error) {
	if v.Int != int64(int32(v.Int)) {
		return v, fmt.Errorf("%d is not a 32-bit integer", v.Int)
	}
	return v, nil
})

// connectFloat also reads the strings that the converter writes for values that JSON has no numbers for.
func connectFloat(kind column.Kind, bits int) Column {
	return rows.Primitive(kind, func(v *jsontree.Value) (column.Value, error) {
		if v.Is(jsontree.Number) || slices.Contains([]string{"NaN", "Infinity", "-Infinity"}, v.Str()) {
			return parseFloat(v.Text, bits)
		}
		return Double.Read(v)
	})
}
