package iceberg

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/brolga-io/brolga/internal/client/schema/column"
)

const (
	// maxSchemaBytes limits a schema as JSON. It is part of each manifest's header, whose values the Avro library limits to 1 MiB.
	maxSchemaBytes = 1 << 20
	// maxHistoryBytes limits all schemas of a table together. They are in each metadata file, and never expire.
	maxHistoryBytes = 8 << 20
	// originPrefix starts the comment of a column whose name and type do not say which field it holds.
	originPrefix = "Copied from the field "
)

// Binding says where a row has the values of a struct's columns: it has one entry for each. Columns that were added later have none.
type Binding []Source

// Source locates the value of a column.
type Source struct {
	Present bool
	Index   int     // in the items of the row or struct
	Fields  Binding // of a nested type
}

// Union returns a schema that can also hold rows with the given fields, and their binding. If that changes the schema, the
// result has the ID nextID.
//
// New fields add columns, and int, float and the precision of a decimal widen. After any other change of type, or if two names
// differ only in case, the field gets a sibling column such as code_string. Nothing is dropped, and only Rename renames.
func (s Schema) Union(fields []column.Field, nextID int) (Schema, Binding, error) {
	e := evolution{lastID: s.lastColumnID, split: map[int]int{}}
	columns, binding := e.mergeStruct(s.Fields, fields, true)

	allowed := column.MaxColumns
	for _, f := range fields {
		if f.Doc != "" { // even a full table must be able to get it
			allowed++
		}
	}

	switch {
	case e.err != nil:
		return s, nil, e.err
	case !e.widened && e.lastID == s.lastColumnID:
		nextID = s.ID
	case countColumns(columns) > allowed:
		return s, nil, fmt.Errorf("the table would have more than %d columns", column.MaxColumns)
	}

	s.Type, s.ID = "struct", nextID
	s.Fields, s.lastColumnID = columns, e.lastID
	s.Split, s.Suffixed = e.split, e.suffixed
	return s, binding, nil
}

// Holding returns the IDs of the columns, at any depth, that can hold the fields.
func Holding(columns []Field, fields []column.Field) (ids []int) {
	for _, field := range fields {
		if i := findColumn(columns, make(Binding, len(columns)), field); i >= 0 {
			ids = slices.Concat(ids, []int{columns[i].ID}, Holding(columns[i].Type.Fields, field.Type.Fields))
		}
	}
	return ids
}

// Rename gives a suffix to the column with an ID, so that a query by its field's name fails instead of missing rows. It changes
// columns in place, so they must be the result of a Union that has the ID in Split.
func Rename(columns []Field, id int) {
	for i, c := range columns {
		Rename(c.Type.Fields, id)
		if c.ID == id {
			name, _ := c.Origin()
			if !strings.HasPrefix(c.Doc, originPrefix) { // a column that holds JSON always has it
				columns[i].Doc = origin(column.Field{Name: name}) // earlier releases, too, find the column by exactly this comment
			}
			columns[i].Name = freeName(columns, column.Field{Name: name, Type: column.Type{Kind: c.Type.Kind}}, false)
		}
	}
}

// NextSchemaID returns an ID that none of the table's schemas has.
func (m *Metadata) NextSchemaID() (id int) {
	for _, s := range m.Schemas {
		id = max(id, s.ID+1)
	}
	return id
}

// CheckNewSchema returns an error if the table has no room for another schema. The result depends on nothing but the schemas.
func (m *Metadata) CheckNewSchema(s Schema) error {
	s.ID = m.NextSchemaID()
	added, _ := json.Marshal(s) // cannot fail
	if len(added) > maxSchemaBytes {
		return fmt.Errorf("the definition of the table's columns would exceed %d MiB", maxSchemaBytes>>20)
	}

	history, _ := json.Marshal(m.Schemas)
	if len(history)+len(added) > maxHistoryBytes {
		return fmt.Errorf("all versions of the table's columns together would exceed %d MiB", maxHistoryBytes>>20)
	}
	return nil
}

// evolution is the state of one Union.
type evolution struct {
	lastID   int
	widened  bool
	split    map[int]int // see Schema.Split
	suffixed []int       // see Schema.Suffixed
	err      error
}

// mergeStruct returns a copy of columns that can hold the fields, and their binding.
func (e *evolution) mergeStruct(columns []Field, fields []column.Field, topLevel bool) ([]Field, Binding) {
	columns = slices.Clone(columns)
	binding := make(Binding, len(columns))
	for index, field := range fields {
		if len(field.Name) > column.MaxNameBytes {
			e.err = fmt.Errorf("the name of the field %.40q is longer than %d bytes", field.Name, column.MaxNameBytes)
			break
		}

		preferred := PreferredName(field.Name)
		i := findColumn(columns, binding, field)
		if i < 0 {
			i = len(columns)
			added := e.newField(freeName(columns, field, topLevel), field.Type)
			if added.Name != field.Name || holdsJSON(field.Type) || field.Doc != "" {
				added.Doc = origin(field)
			}
			if added.Name != preferred {
				e.suffixed = append(e.suffixed, added.ID)
			}
			columns = append(columns, added)
			binding = append(binding, Source{})
		}

		// One of Kafka's columns can have the field's name too, but is already bound.
		first := slices.IndexFunc(columns, func(c Field) bool { return c.Name == preferred })
		if first >= 0 && first != i && !binding[first].Present {
			if name, _ := columns[first].Origin(); name == field.Name {
				e.split[columns[i].ID] = columns[first].ID
			}
		}

		binding[i] = Source{Present: true, Index: index}
		columns[i].Type, binding[i].Fields = e.merge(columns[i].Type, field.Type)
	}
	return columns, binding
}

// findColumn returns the index of the first unbound column that holds a field, or -1. A sibling is recognized by its comment, so
// that it never receives a field that happens to have its name.
func findColumn(columns []Field, bound Binding, f column.Field) int {
	comment := origin(f)
	for i, c := range columns {
		byName := c.Name == f.Name && !strings.HasPrefix(c.Doc, originPrefix) && !holdsJSON(f.Type)
		if f.Doc != "" && c.Doc == "" { // a record's field had the name first
			byName = false
		}
		if (byName || c.Doc == comment) && !bound[i].Present && compatible(c.Type, f.Type) {
			return i
		}
	}
	return -1
}

// Origin returns the name of the field that a column holds, and whether it holds it as JSON text.
func (c Field) Origin() (name string, isJSON bool) {
	quoted, found := strings.CutPrefix(c.Doc, originPrefix)
	quoted, isJSON = strings.CutSuffix(quoted, ", as JSON")
	name, err := strconv.Unquote(quoted)
	if !found || err != nil {
		return c.Name, false
	}
	return name, isJSON
}

// origin returns the comment that identifies the column of a field.
func origin(f column.Field) string {
	if f.Doc != "" {
		return f.Doc
	}
	if holdsJSON(f.Type) {
		return originPrefix + strconv.QuoteToASCII(f.Name) + ", as JSON"
	}
	return originPrefix + strconv.QuoteToASCII(f.Name)
}

// holdsJSON reports whether t is JSON, or a list or map of it. Such text must not share a column with plain strings.
func holdsJSON(t column.Type) bool {
	if t.Kind == column.List || t.Kind == column.Map {
		return holdsJSON(t.Fields[len(t.Fields)-1].Type)
	}
	return t.Kind == column.JSON
}

// PreferredName returns the name that a field's column gets unless it is taken. Engines take a dot for a path into a struct.
func PreferredName(field string) string {
	return strings.Map(func(r rune) rune {
		if r == '.' || unicode.IsControl(r) {
			return '_'
		}
		return r
	}, cmp.Or(field, "_"))
}

// IndexOfName returns the index of the column that a name selects in engines, which ignore case, or -1.
func IndexOfName(columns []Field, name string) int {
	name = strings.ToLower(name)
	return slices.IndexFunc(columns, func(c Field) bool { return strings.ToLower(c.Name) == name })
}

// freeName returns the name for a field's new column. The name of a field whose columns all have a suffix stays unused.
func freeName(columns []Field, f column.Field, topLevel bool) string {
	base := PreferredName(f.Name)
	taken := func(name string) bool {
		return (topLevel && isReserved(strings.ToLower(name))) || IndexOfName(columns, name) >= 0 ||
			slices.ContainsFunc(columns, func(c Field) bool {
				field, _ := c.Origin()
				return strings.EqualFold(PreferredName(field), name)
			})
	}
	if !taken(base) {
		return base
	}

	base += "_" + string(f.Type.Kind)
	name := base
	for n := 2; taken(name); n++ {
		name = base + "_" + strconv.Itoa(n)
	}
	return name
}

// isReserved reports whether Iceberg or Arrow has a metadata column with the name. Spark or pyiceberg cannot read a table that has one.
func isReserved(name string) bool {
	return slices.Contains([]string{
		"_file", "_pos", "_deleted", "_spec_id", "_partition", "_row_id", "_last_updated_sequence_number",
		"__filename", "__fragment_index", "__batch_index", "__last_in_fragment",
	}, name)
}

// newField returns a column for a type. Its structs are empty until merge fills them.
func (e *evolution) newField(name string, t column.Type) Field {
	e.lastID++

	f := Field{ID: e.lastID, Name: name, Type: Type{Kind: t.Kind, Precision: t.Precision, Scale: t.Scale}}
	switch t.Kind {
	case column.JSON:
		f.Type.Kind = column.String
	case column.List, column.Map:
		for _, part := range t.Fields {
			f.Type.Fields = append(f.Type.Fields, e.newField(part.Name, part.Type))
		}
		f.Type.Fields[0].Required = t.Kind == column.Map
	}
	return f
}

// widest returns the widest column type that holds the values of a kind unchanged.
func widest(k column.Kind) column.Kind {
	switch k {
	case column.Int:
		return column.Long
	case column.Float:
		return column.Double
	case column.JSON:
		return column.String
	}
	return k
}

// compatible reports whether a column can evolve to hold a type. Iceberg does not let the key of a map change.
func compatible(have Type, want column.Type) bool {
	switch {
	case widest(have.Kind) != widest(want.Kind):
		return false
	case have.Kind == column.List:
		return compatible(have.Fields[0].Type, want.Fields[0].Type)
	case have.Kind == column.Map:
		return have.Fields[0].Type.Kind == want.Fields[0].Type.Kind && compatible(have.Fields[1].Type, want.Fields[1].Type)
	}
	return have.Scale == want.Scale
}

// merge evolves a column's type to hold a compatible one.
func (e *evolution) merge(have Type, want column.Type) (_ Type, binding Binding) {
	switch {
	case have.Kind == column.Struct:
		have.Fields, binding = e.mergeStruct(have.Fields, want.Fields, false)
	case have.IsNested():
		have.Fields = slices.Clone(have.Fields)
		binding = make(Binding, len(have.Fields))
		for i, part := range want.Fields {
			binding[i] = Source{Present: true, Index: i}
			have.Fields[i].Type, binding[i].Fields = e.merge(have.Fields[i].Type, part.Type)
		}
	case have.Precision < want.Precision, have.Kind != want.Kind && want.Kind == widest(have.Kind):
		// A decimal gains digits, an int becomes a long, or a float becomes a double.
		have.Kind, have.Precision = want.Kind, want.Precision
		e.widened = true
	}
	return have, binding
}

// countColumns counts the leaves of the fields. An empty struct counts as one.
func countColumns(fields []Field) (n int) {
	for _, f := range fields {
		n += max(countColumns(f.Type.Fields), 1)
	}
	return n
}
