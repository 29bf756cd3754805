// Package avro implements Avro schemas for package schema.
//
// The twmb/avro library decides whether the structure of a schema is valid. This package keeps its own type graph because canonical
// text, compatibility reasons and JSON output must match Apache Avro's Java library, including the order of
// properties and fields, and because records must be processed within a budget.
package avro

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/avro"

	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// Schema is a parsed Avro schema. It is immutable.
type Schema struct {
	root  *node
	named map[string]*node
	own   []*node // the named types that are not from dependencies
	size  int
}

// node is an Avro type. All uses of a named type share one node, so the graph can have cycles.
type node struct {
	kind     string // a primitive's name, or record, enum, fixed, array, map or union; empty until a name is defined
	name     string // the full name of a record, enum or fixed
	isError  bool   // a record that was declared with the type "error"
	imported bool   // a named type that is defined by a dependency
	complete bool   // a named type whose definition has ended
	aliases  []string
	source   *jsontree.Value // the defining object, or nil
	fields   []*field
	symbols  []string
	index    map[string]int // 1 + the position of each field or symbol
	size     int
	element  *node // of an array or map
	branches []*node
}

type field struct {
	name         string
	typ          *node
	aliases      []string
	defaultValue *jsontree.Value // nil if there is none
	source       *jsontree.Value
}

// maxNameLength bounds full names, which are repeated in every use of a type and in every error.
const maxNameLength = 1000

func isPrimitive(name string) bool {
	switch name {
	case "null", "boolean", "int", "long", "float", "double", "bytes", "string":
		return true
	}
	return false
}

func splitName(full string) (namespace, name string) {
	i := strings.LastIndexByte(full, '.')
	return full[:max(i, 0)], full[i+1:]
}

func fullName(name, namespace string) string {
	if namespace == "" || strings.Contains(name, ".") {
		return strings.TrimPrefix(name, ".")
	}
	return namespace + "." + name
}

// label returns the name that identifies n as a branch of a union.
func (n *node) label() string {
	if n.name != "" {
		return n.name
	}
	return n.kind
}

// Parse parses a schema that may use the named types of its dependencies. If lenient is set, names and default values
// are not validated.
func Parse(text string, dependencies []string, lenient bool) (*Schema, error) {
	p := parser{named: map[string]*node{}}
	s := &Schema{named: p.named}
	for _, dependency := range dependencies {
		if _, err := p.document(dependency); err != nil {
			return nil, fmt.Errorf("in a referenced schema: %w", err)
		}
		for _, n := range p.added {
			n.imported = true
		}
	}

	var err error
	if s.root, err = p.document(text); err != nil {
		return nil, err
	}
	s.own = p.added
	s.size = bytesPerValue*p.values + bytesPerStep*p.budget.Spent()

	if !lenient {
		// The first mistake is enough.
		for _, err := range s.mistakes {
			return nil, err
		}
	}

	// The library sees one self-contained schema, without the attributes for which it is stricter than Java and the
	// specification: an invalid logical type must be ignored, and any string is an alias.
	out := printer{resolved: true, detail: structureOnly}
	if _, err := avro.Parse(out.print(s), avro.WithLaxNames(nil)); err != nil {
		return nil, errors.New(strings.TrimPrefix(err.Error(), "avro: "))
	}
	return s, nil
}

// RecordName returns the full name of a named type, and otherwise the name of the type, such as "string".
func (s *Schema) RecordName([]int) string { return s.root.label() }

// The memory of a JSON value with its node, and of the part of a full name that costs one step.
const bytesPerValue, bytesPerStep = 300, 10

// Size estimates the memory that the schema retains besides its texts.
func (s *Schema) Size() int { return s.size }

type parser struct {
	named  map[string]*node
	added  []*node // the named types that the current document introduced
	budget limit.Budget
	values int // at least the JSON values in all documents
}

// document parses a schema or one of its dependencies, and returns its root.
func (p *parser) document(text string) (*node, error) {
	tree, err := jsontree.Parse(jsontree.StripComments(text))
	if err != nil {
		return nil, err
	}

	p.added = nil
	p.values += 1 + strings.Count(text, ",") + strings.Count(text, "[") + strings.Count(text, "{")
	root, err := p.parse(tree, "")
	if err != nil {
		return nil, err
	}

	for _, n := range p.added {
		if n.kind == "" {
			return nil, fmt.Errorf("undefined type %q: define it, or add a reference to the schema that does", limit.Abbreviate(n.name))
		}
	}
	return root, nil
}

// lookup returns the node for a full name, creating an undefined one for a name that is used before its definition.
func (p *parser) lookup(name string) (*node, error) {
	if len(name) > maxNameLength {
		return nil, limit.Errorf("the name %q is longer than %d bytes", limit.Abbreviate(name), maxNameLength)
	}
	if !p.budget.Spend(len(name) / 8) {
		return nil, p.budget.Err()
	}
	if p.named[name] == nil {
		p.named[name] = &node{name: name}
		p.added = append(p.added, p.named[name])
	}
	return p.named[name], nil
}

// reference returns the node for a use of a name. An unqualified name is in the enclosing namespace, unless only the null namespace has it
// so far.
func (p *parser) reference(name, namespace string) (*node, error) {
	if full := fullName(name, namespace); p.named[full] != nil || p.named[name] == nil {
		name = full
	}
	return p.lookup(name)
}

// parse returns the node for a type that appears in the given namespace.
func (p *parser) parse(source *jsontree.Value, namespace string) (*node, error) {
	switch {
	case source.Is(jsontree.String) && isPrimitive(source.Text):
		return &node{kind: source.Text}, nil
	case source.Is(jsontree.String):
		return p.reference(source.Text, namespace)
	case source.Is(jsontree.Array):
		n := &node{kind: "union"}
		for _, item := range source.Items {
			branch, err := p.parse(item, namespace)
			if err != nil {
				return nil, err
			}
			n.branches = append(n.branches, branch)
		}
		return n, nil
	case !source.Is(jsontree.Object):
		return nil, fmt.Errorf("expected a type name, an object or a union, found %s", source.Describe())
	}

	switch kind := source.Get("type").Str(); {
	case kind == "":
		return nil, fmt.Errorf(`expected a type name in "type", found %s`, source.Get("type").Describe())
	case isPrimitive(kind):
		return &node{kind: kind, source: source}, nil
	case kind == "array" || kind == "map":
		if source.Get(elementKey(kind)) == nil {
			return nil, fmt.Errorf("the %s has no %q", kind, elementKey(kind))
		}
		element, err := p.parse(source.Get(elementKey(kind)), namespace)
		return &node{kind: kind, source: source, element: element}, err
	case kind == "record" || kind == "error" || kind == "enum" || kind == "fixed":
		return p.define(source, kind, namespace)
	default:
		return p.reference(kind, namespace)
	}
}

// elementKey returns the attribute that has the element type of an array or a map.
func elementKey(kind string) string {
	if kind == "array" {
		return "items"
	}
	return "values"
}

// define returns the node for the definition of a record, enum or fixed.
func (p *parser) define(source *jsontree.Value, kind, namespace string) (*node, error) {
	if source.Get("namespace").Is(jsontree.String) {
		namespace = source.Get("namespace").Text
	}
	name := fullName(source.Get("name").Str(), namespace)
	namespace, short := splitName(name)
	if short == "" || name[0] == '.' {
		return nil, fmt.Errorf(`the %s has no valid "name"`, kind)
	}

	typ, err := p.lookup(name)
	if err != nil {
		return nil, err
	}
	if typ.kind == "" {
		return p.fill(typ, source, kind, namespace)
	}

	// Referenced and generated schemas often repeat a shared type. Java accepts that if the definitions are equal.
	again, err := p.fill(&node{name: name}, source, kind, namespace)
	if err != nil {
		return nil, err
	}
	if !typ.complete || outline(typ) != outline(again) {
		return nil, fmt.Errorf("the type %q is defined twice, in different ways", name)
	}
	return typ, nil
}

// fill sets the attributes of a named type from its definition.
func (p *parser) fill(typ *node, source *jsontree.Value, kind, namespace string) (_ *node, err error) {
	defer func() { typ.complete = true }()
	name := typ.name
	typ.kind, typ.source, typ.index = kind, source, map[string]int{}

	if typ.aliases, err = stringList(source, "aliases"); err != nil {
		return nil, err
	}
	if !p.budget.Spend(len(typ.aliases) * len(namespace) / 8) {
		return nil, p.budget.Err()
	}
	for i, alias := range typ.aliases {
		typ.aliases[i] = fullName(alias, namespace)
	}
	typ.aliases = unique(typ.aliases)

	switch kind {
	case "fixed":
		// Describe returns the literal of a number, and nothing that ParseUint accepts for other values.
		size, err := strconv.ParseUint(source.Get("size").Describe(), 10, 31)
		if err != nil {
			return nil, fmt.Errorf(`the fixed type %q has no valid "size"`, name)
		}
		typ.size = int(size)
		return typ, nil
	case "enum":
		if source.Get("symbols") == nil {
			return nil, fmt.Errorf(`the enum %q has no "symbols"`, name)
		}
		typ.symbols, err = stringList(source, "symbols")
		for i, symbol := range typ.symbols {
			typ.index[symbol] = i + 1
		}
		return typ, err
	}

	typ.kind, typ.isError = "record", kind == "error"
	return typ, p.fields(typ, namespace)
}

// fields parses the fields of a record.
func (p *parser) fields(record *node, namespace string) error {
	if !record.source.Get("fields").Is(jsontree.Array) {
		return fmt.Errorf(`the record %q has no "fields" array`, record.name)
	}
	for _, v := range record.source.Get("fields").Items {
		f := &field{name: v.Get("name").Str(), defaultValue: v.Get("default"), source: v}
		if f.name == "" {
			return fmt.Errorf(`a field of the record %q has no "name"`, record.name)
		}
		if len(f.name) > maxNameLength {
			return limit.Errorf("the name %q is longer than %d bytes", limit.Abbreviate(f.name), maxNameLength)
		}

		var err error
		if f.typ, err = p.parse(v.Get("type"), namespace); err != nil {
			return limit.InField(f.name, err)
		}
		if f.aliases, err = stringList(v, "aliases"); err != nil {
			return limit.InField(f.name, err)
		}
		f.aliases = unique(f.aliases)

		// Java converts a quoted default of a floating-point field to a number.
		if kind := f.typ.kind; (kind == "float" || kind == "double") && f.defaultValue.Is(jsontree.String) {
			if number, err := jsontree.Parse(f.defaultValue.Text); err == nil && number.Is(jsontree.Number) {
				f.defaultValue = &jsontree.Value{Kind: jsontree.Number, Text: javaDouble(number.Text)}
			}
		}

		record.fields = append(record.fields, f)
		record.index[f.name] = len(record.fields)
	}
	return nil
}

// stringList returns the strings in an optional member of v.
func stringList(v *jsontree.Value, key string) ([]string, error) {
	list := v.Get(key)
	notString := func(item *jsontree.Value) bool { return !item.Is(jsontree.String) }
	if list != nil && (!list.Is(jsontree.Array) || slices.ContainsFunc(list.Items, notString)) {
		return nil, fmt.Errorf("%q must be an array of strings", key)
	}

	var out []string
	for _, item := range list.Elements() {
		out = append(out, item.Text)
	}
	return out, nil
}

// unique removes repeated strings in place, keeping the first of each.
func unique(list []string) []string {
	seen := map[string]bool{}
	return slices.DeleteFunc(list, func(s string) bool {
		repeated := seen[s]
		seen[s] = true
		return repeated
	})
}
