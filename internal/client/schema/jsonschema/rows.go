package jsonschema

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	lib "github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/jsonrows"
	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
	"github.com/brolga-io/brolga/internal/client/schema/rows"
)

type rowColumn = jsonrows.Column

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
	return jsonrows.Decoder(p.row, root)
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

// collect adds to d what s says, including the subschemas that every value of s other than null must match.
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
	// The definition has the order of the properties. The compiled schema adds any that it lacks.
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
	declared := &declaration{seen: map[*lib.Schema]bool{}, types: anyType &^ nullType, properties: map[string][]*lib.Schema{}}
	for _, s := range all {
		p.collect(declared, s)
	}
	if err := p.budget.Err(); err != nil {
		return rowColumn{}, err
	}

	inner := append(path, string(declared.identity))
	switch {
	case !path.Admits(string(declared.identity)): // recursive or too deep
	case len(declared.names) > 0 && (declared.types == objectType || declared.types == anyType&^nullType):
		c, err := jsonrows.Struct(p.row, declared.names, func(i int) (rowColumn, error) {
			return p.column(declared.properties[declared.names[i]], inner)
		})
		return c.Connect(declared.title), err
	case declared.types == arrayType && !declared.irregular:
		element, err := p.column(declared.items, inner)
		return jsonrows.List(p.row, element), err
	case declared.types == objectType && !declared.irregular && len(declared.values) > 0:
		// A map of JSON values becomes one JSON column instead.
		if value, err := p.column(declared.values, inner); err != nil || value.Type.Kind != column.JSON {
			return jsonrows.Map(p.row, value), err
		}
	}
	return declared.primitive().Connect(declared.title), nil
}

// primitive returns the column for a value that gets no nested columns. It is JSON if no other type fits.
func (d *declaration) primitive() rowColumn {
	decimal, hasScale := rows.ConnectParameters(d.connect.Get("connect.parameters"))
	switch {
	case d.title == rows.ConnectDecimal && hasScale:
		return jsonrows.Decimal(decimal)
	case d.types == stringType && d.connect.Get("connect.type").Str() == "bytes":
		return jsonrows.Binary
	case d.types == stringType && d.format == "date-time":
		return jsonrows.String.ParsedTimestamp()
	case d.types == stringType && d.format == "date":
		return jsonrows.String.Convert(column.Type{Kind: column.Date}, rows.ParseDate)
	case d.types == stringType:
		return jsonrows.String
	case d.types == booleanType:
		return jsonrows.Boolean
	case d.types == integerType:
		return jsonrows.Long
	case d.types&^integerType == fractionType:
		return jsonrows.Double
	}
	return jsonrows.Any
}
