package jsonschema

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"fmt"
	"math/big"
	"net/url"
	"slices"
	"strconv"
	"strings"

	lib "github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
	"github.com/brolga-io/brolga/internal/client/schema/rows"
)

type rowColumn = rows.Column[*jsontree.Value]

// Rows returns a decoder that converts records to rows. It checks the types of values, but no other constraints.
func (s *Schema) Rows([]int) (*column.Decoder, error) {
	compiled, err := s.acquire(new(limit.Budget))
	if err != nil {
		return nil, fmt.Errorf("invalid JSON schema: %w", err)
	}
	defer s.programs.Put(compiled)
	p := planner{checker: checker{shapes: map[*lib.Schema]*shape{}}, loader: loader{Schema: s}, row: new(rows.Builder)}
	p.documents = map[string]*jsontree.Value{}
	root, err := p.column(schemas(compiled.root), nil)
	if err != nil {
		return nil, err
	}
	row := p.row // the decoder must not retain the planner
	return rows.Decoder(row, root, func(payload []byte) (*jsontree.Value, error) {
		const nodeBytes = 80
		nodes := bytes.Count(payload, []byte(",")) + bytes.Count(payload, []byte("[")) + bytes.Count(payload, []byte("{"))
		if err := row.Reserve(len(payload) + min(nodes, limit.Values)*nodeBytes); err != nil {
			return nil, err
		}
		return jsontree.ParseExact(string(payload))
	})
}

// planner chooses the columns for a schema.
type planner struct {
	checker
	loader    loader
	documents map[string]*jsontree.Value // by URL
	row       *rows.Builder
}

// definition returns the JSON of a subschema, or nil. The library keeps neither the order of properties nor unknown keywords.
func (p *planner) definition(s *lib.Schema) *jsontree.Value {
	location, pointer, _ := strings.Cut(s.Location, "#")
	v, ok := p.documents[location]
	if !ok {
		text := p.loader.canonical
		if location != rootURL {
			text, _ = p.loader.find(location)
		}
		v, _ = jsontree.Parse(text) // fails only for a meta-schema, which is built into the library
		p.documents[location] = v
	}
	for _, token := range strings.Split(pointer, "/")[1:] {
		token, _ = url.PathUnescape(token)
		if i, err := strconv.Atoi(token); err == nil && i >= 0 && i < len(v.Elements()) {
			v = v.Items[i]
		} else {
			v = v.Get(strings.ReplaceAll(strings.ReplaceAll(token, "~1", "/"), "~0", "~"))
		}
	}
	return v
}

// declaration is what several subschemas say about a value that is not null and must match them all.
type declaration struct {
	seen          map[*lib.Schema]bool
	identity      []byte // of the subschemas that declare its members or items, to detect recursion
	types         typeSet
	names         []string // of the properties, in order
	properties    map[string][]*lib.Schema
	items, values []*lib.Schema
	irregular     bool // the schema of an item or member depends on its position or name
	format, title string
	connect       *jsontree.Value // the definition that has Kafka Connect's keywords
}

func (p *planner) collect(d *declaration, s *lib.Schema) {
	if !p.budget.Spend(1) || d.seen[s] || !p.budget.Spend(len(s.Location)/16+len(s.Properties)+len(s.AnyOf)+len(s.OneOf)) {
		return
	}
	d.seen[s] = true
	d.types &= p.shapeOf(s).types
	if s.DynamicRef != nil || s.RecursiveRef != nil { // the target depends on the way to it
		d.types = 0
	}
	parts := schemas(s.Ref, s.AllOf)
	for _, union := range [][]*lib.Schema{s.AnyOf, s.OneOf} {
		branches := slices.DeleteFunc(slices.Clone(union), func(branch *lib.Schema) bool { return p.shapeOf(branch).types == nullType })
		if len(branches) == 1 {
			parts = append(parts, branches[0])
		}
	}
	for _, part := range parts {
		p.collect(d, part)
	}
	d.add(s, p.definition(s))
}

// add records the keywords of s itself.
func (d *declaration) add(s *lib.Schema, definition *jsontree.Value) {
	for _, name := range slices.Concat(definition.Get("properties").Names(), sortedKeys(s.Properties)) {
		if _, listed := d.properties[name]; !listed && s.Properties[name] != nil {
			d.names = append(d.names, name)
			d.properties[name] = nil
		}
	}
	for name, property := range s.Properties {
		d.properties[name] = append(d.properties[name], property)
	}
	prefix, rest := items(s)
	d.items = append(d.items, schemas(rest)...)
	d.values = append(d.values, schemas(s.AdditionalProperties)...)
	d.irregular = d.irregular || len(prefix)+len(s.PatternProperties) > 0
	if len(s.Properties)+len(schemas(rest, s.AdditionalProperties)) > 0 {
		d.identity = fmt.Appendf(d.identity, "%p", s)
	}
	d.format = cmp.Or(d.format, s.Format.Name)
	d.title = cmp.Or(d.title, s.Title)
	if definition.Get("connect.type") != nil {
		d.connect = definition
	}
}

// column returns the column for the values that match all the given subschemas.
func (p *planner) column(all []*lib.Schema, path rows.Path) (rowColumn, error) {
	d := &declaration{seen: map[*lib.Schema]bool{}, types: anyType &^ nullType, properties: map[string][]*lib.Schema{}}
	for _, s := range all {
		p.collect(d, s)
	}
	if err := p.budget.Err(); err != nil {
		return rowColumn{}, err
	}
	inner := append(path, string(d.identity))
	switch {
	case !path.Admits(string(d.identity)):
	case len(d.names) > 0 && (d.types == objectType || d.types == anyType&^nullType):
		return p.object(d, inner)
	case d.types == arrayType && !d.irregular:
		element, err := p.column(d.items, inner)
		return expect(jsontree.Array, "an array", listColumn(p.row, element)), err
	case d.types == objectType && !d.irregular && len(d.values) > 0:
		if value, err := p.column(d.values, inner); err != nil || value.Type.Kind != column.JSON {
			return expect(jsontree.Object, "an object", mapColumn(p.row, value)), err
		}
	}
	return d.primitive().Connect(d.title), nil
}

func (p *planner) object(d *declaration, path rows.Path) (rowColumn, error) {
	row, names := p.row, d.names
	c, err := rows.Struct(row, names,
		func(i int) (rowColumn, error) { return p.column(d.properties[names[i]], path) },
		func(v *jsontree.Value, i int) *jsontree.Value { return v.Get(names[i]) })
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
	return expect(jsontree.Object, "an object", c).Connect(d.title), err
}

func listColumn(row *rows.Builder, element rowColumn) rowColumn {
	return rows.List(element, func(v *jsontree.Value) (column.Value, error) {
		start := row.Start()
		for i, item := range v.Items {
			if err := element.Add(row, item); err != nil {
				return column.Value{}, limit.InItem(i, err)
			}
			v.Items[i] = nil // the tree shrinks as the row grows
		}
		return row.Finish(start), nil
	})
}

func mapColumn(row *rows.Builder, value rowColumn) rowColumn {
	key := rows.Primitive(column.String, readText)
	return rows.Map(key, value, func(v *jsontree.Value) (column.Value, error) {
		start := row.Start()
		for i, name := range v.Keys {
			if err := cmp.Or(key.Add(row, &jsontree.Value{Text: name}), value.Add(row, v.Items[i])); err != nil {
				return column.Value{}, limit.InField(name, err)
			}
		}
		return row.Finish(start), nil
	})
}

// expect makes a column accept null and absent values, and reject those of another kind.
func expect(kind jsontree.Kind, description string, c rowColumn) rowColumn {
	read := c.Read
	c.Read = func(v *jsontree.Value) (column.Value, error) {
		switch {
		case v == nil || v.Kind == jsontree.Null:
			return column.Value{}, nil
		case v.Kind != kind:
			return column.Value{}, fmt.Errorf("expected %s, found %s", description, v.Describe())
		}
		return read(v)
	}
	return c
}

func (d *declaration) primitive() rowColumn {
	text := expect(jsontree.String, "a string", rows.Primitive(column.String, readText))
	binary := expect(jsontree.String, "a string", rows.Primitive(column.Binary, readBase64))
	decimal, hasScale := rows.ConnectParameters(d.connect)
	switch {
	case d.title == rows.ConnectDecimal && hasScale:
		return decimalColumn(decimal, binary)
	case d.types == stringType && d.connect.Get("connect.type").Str() == "bytes":
		return binary
	case d.types == stringType && d.format == "date-time":
		return text.ParsedTimestamp()
	case d.types == stringType && d.format == "date":
		return text.Convert(column.Type{Kind: column.Date}, rows.ParseDate)
	case d.types == stringType:
		return text
	case d.types == booleanType:
		return expect(jsontree.Bool, "a boolean", rows.Primitive(column.Boolean, readBool))
	case d.types == integerType:
		return expect(jsontree.Number, "an integer", rows.Primitive(column.Long, readInteger))
	case d.types&^integerType == fractionType:
		return expect(jsontree.Number, "a number", rows.Primitive(column.Double, readDouble))
	}
	return rows.Primitive(column.JSON, readJSON)
}

// decimalColumn reads both of the notations that Kafka Connect's decimal.format selects: base64 and numbers.
func decimalColumn(decimal rows.Decimal, binary rowColumn) rowColumn {
	c := binary.Convert(decimal.Type(), func(v column.Value) (column.Value, error) { return decimal.FromBytes(v.Bytes, int64(decimal.Scale)) })
	read := c.Read
	c.Read = func(v *jsontree.Value) (column.Value, error) {
		if v.Is(jsontree.Number) {
			return decimal.FromText(v.Text)
		}
		return read(v)
	}
	return c
}

func readText(v *jsontree.Value) (column.Value, error) { return rows.Bytes([]byte(v.Text)), nil }

func readBool(v *jsontree.Value) (column.Value, error) { return rows.Bool(v.Text == "true"), nil }

func readBase64(v *jsontree.Value) (column.Value, error) {
	b, err := base64.StdEncoding.DecodeString(v.Text)
	return rows.Bytes(b), err
}

func readInteger(v *jsontree.Value) (column.Value, error) {
	if n, err := strconv.ParseInt(v.Text, 10, 64); err == nil {
		return rows.Int(n), nil
	}
	if n, ok := new(big.Rat).SetString(v.Text); ok && n.IsInt() && n.Num().IsInt64() { // such as 1.0 and 1e3
		return rows.Int(n.Num().Int64()), nil
	}
	return column.Value{}, fmt.Errorf("%s is not a 64-bit integer", v.Describe())
}

func readDouble(v *jsontree.Value) (column.Value, error) {
	f, err := strconv.ParseFloat(v.Text, 64)
	if err != nil {
		return column.Value{}, fmt.Errorf("%s is out of range for a double", v.Describe())
	}
	return rows.Float(f), nil
}

func readJSON(v *jsontree.Value) (column.Value, error) {
	if v == nil {
		return column.Value{}, nil
	}
	return rows.JSON(jsontree.Style{}.Append(nil, v)), nil
}
