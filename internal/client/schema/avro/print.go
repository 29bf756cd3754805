package avro

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
)

// Canonical returns the schema as Java's Schema.toString prints it. Unlike the specification's Parsing Canonical Form,
// it keeps documentation, defaults, aliases and properties. Types from dependencies appear by name.
func (s *Schema) Canonical() string { return (&printer{}).print(s) }

// Normalized is like Canonical, but sorts properties and aliases.
func (s *Schema) Normalized() string { return (&printer{sorted: true}).print(s) }

// Resolved is like Canonical, but includes the definitions of types from dependencies.
func (s *Schema) Resolved() string { return (&printer{resolved: true}).print(s) }

// Imported returns the normalized schema with the definitions of types from dependencies. It is the same however the
// types are divided between the schema and its dependencies.
func (s *Schema) Imported() string { return (&printer{resolved: true, sorted: true}).print(s) }

// Undocumented is like Imported, without documentation.
func (s *Schema) Undocumented() string {
	return (&printer{resolved: true, sorted: true, detail: withoutDocs}).print(s)
}

// outline returns the definition of a named type without documentation, and with only the names of the types in it.
func outline(n *node) string {
	p := printer{sorted: true, shallow: true, detail: withoutDocs, defined: map[*node]bool{}}
	p.definition(n, "")
	return string(p.out)
}

// detail selects the attributes that are printed.
type detail int

const (
	everything detail = iota
	withoutDocs
	structureOnly // also without defaults, aliases and properties
)

// printer writes a schema as JSON.
type printer struct {
	sorted, resolved bool // see Normalized and Resolved
	shallow          bool // named types appear only by their full names
	detail           detail
	named            map[string]*node
	defined          map[*node]bool // the named types whose definitions have begun
	out              []byte
}

func (p *printer) print(s *Schema) string {
	p.named, p.defined = s.named, map[*node]bool{}
	p.node(s.root, "")
	return string(p.out)
}

func (p *printer) raw(s string)    { p.out = append(p.out, s...) }
func (p *printer) string(s string) { p.out = jsontree.AppendString(p.out, s) }
func (p *printer) key(key string)  { p.out = jsontree.AppendKey(p.out, key) }

func (p *printer) member(key, value string) {
	p.key(key)
	p.string(value)
}

func (p *printer) value(key string, v *jsontree.Value) {
	p.key(key)
	p.out = jsontree.Style{Sorted: p.sorted, Number: javaNumber}.Append(p.out, v)
}

func (p *printer) list(key string, items []string) {
	p.key(key)
	p.raw("[")
	for _, item := range items {
		p.out = jsontree.AppendString(jsontree.Comma(p.out), item)
	}
	p.raw("]")
}

// javaNumber rewrites a number as Jackson does, which reads a literal with a fraction or an exponent as a double.
func javaNumber(text string) string {
	if text == "-0" {
		return "0"
	}
	if !strings.ContainsAny(text, ".eE") {
		return text
	}
	return javaDouble(text)
}

// javaDouble formats a number as a Java double. One that is too large for a double stays as it is.
func javaDouble(text string) string {
	if f, _ := strconv.ParseFloat(text, 64); !math.IsInf(f, 0) {
		return jsontree.JavaFloat(f, 64)
	}
	return text
}

// relativeName returns the shortest name that refers to full from within a namespace.
func relativeName(full, from string) string {
	switch namespace, name := splitName(full); {
	case namespace == from && !isPrimitive(name):
		return name
	case namespace == "" && from != "":
		return "." + name
	}
	return full
}

// node prints a type that appears in the given namespace. A named type is defined at its first use, unless p is shallow, or the
// type is from a dependency and p does not resolve those.
func (p *printer) node(typ *node, namespace string) {
	switch {
	case typ.kind == "union":
		p.raw("[")
		for _, branch := range typ.branches {
			p.out = jsontree.Comma(p.out)
			p.node(branch, namespace)
		}
		p.raw("]")
	case typ.element != nil:
		p.raw("{")
		p.member("type", typ.kind)
		p.key(elementKey(typ.kind))
		p.node(typ.element, namespace)
		p.properties(typ.source)
		p.raw("}")
	case typ.name == "": // a primitive, which is just a string unless it has properties
		start := len(p.out)
		p.raw("{")
		p.member("type", typ.kind)
		if p.properties(typ.source) == 0 {
			p.out = jsontree.AppendString(p.out[:start], typ.kind)
			return
		}
		p.raw("}")
	case p.shallow:
		p.string(typ.name)
	case p.defined[typ] || (typ.imported && !p.resolved):
		// A name without a namespace is also looked up in the null namespace, so Java writes no leading dot.
		name := relativeName(typ.name, namespace)
		if name[0] == '.' && p.named[namespace+name] == nil {
			name = name[1:]
		}
		p.string(name)
	default:
		p.definition(typ, namespace)
	}
}

// definition prints a named type in full. enclosing is the namespace in which it appears.
func (p *printer) definition(typ *node, enclosing string) {
	p.defined[typ] = true
	namespace, name := splitName(typ.name)

	p.raw("{")
	if typ.isError {
		p.member("type", "error")
	} else {
		p.member("type", typ.kind)
	}
	p.member("name", name)
	if namespace != enclosing {
		p.member("namespace", namespace)
	}
	if doc := typ.source.Get("doc"); doc.Is(jsontree.String) && p.detail == everything && (doc.Text != "" || !p.sorted) {
		p.value("doc", doc)
	}

	switch typ.kind {
	case "record":
		p.key("fields")
		p.raw("[")
		for _, f := range typ.fields {
			p.field(f, namespace)
		}
		p.raw("]")
		p.properties(typ.source)
	case "enum":
		p.list("symbols", typ.symbols)
		if symbol := typ.source.Get("default"); symbol.Is(jsontree.String) && p.detail != structureOnly {
			p.value("default", symbol)
		}
		p.properties(typ.source, "default")
	case "fixed":
		p.key("size")
		p.raw(strconv.Itoa(typ.size))
		p.properties(typ.source)
	}

	p.aliases(typ.aliases, func(alias string) string { return relativeName(alias, namespace) })
	p.raw("}")
}

func (p *printer) field(f *field, namespace string) {
	p.out = append(jsontree.Comma(p.out), '{')
	p.member("name", f.name)
	p.key("type")
	p.node(f.typ, namespace)
	if doc := f.source.Get("doc"); doc.Is(jsontree.String) && p.detail == everything {
		p.value("doc", doc)
	}

	switch {
	case f.defaultValue == nil || p.detail == structureOnly:
	case p.sorted && f.defaultValue.Is(jsontree.Number) && (f.typ.kind == "float" || f.typ.kind == "double"):
		p.key("default")
		p.raw(javaDouble(f.defaultValue.Text))
	default:
		p.value("default", f.defaultValue)
	}

	if order := strings.ToLower(f.source.Get("order").Str()); order != "" && order != "ascending" {
		p.member("order", order)
	}
	p.aliases(f.aliases, func(alias string) string { return alias })
	p.members(f.source, func(key string) bool {
		return slices.Contains([]string{"name", "type", "doc", "default", "order", "aliases"}, key)
	})
	p.raw("}")
}

func (p *printer) aliases(aliases []string, rename func(string) string) {
	if len(aliases) == 0 || p.detail == structureOnly {
		return
	}

	aliases = slices.Clone(aliases)
	if p.sorted {
		slices.Sort(aliases)
	}
	for i, alias := range aliases {
		aliases[i] = rename(alias)
	}
	p.list("aliases", aliases)
}

// properties prints the custom properties of a type and returns their number. Like Java, it drops attributes that are
// reserved for other kinds of types.
func (p *printer) properties(v *jsontree.Value, reserved ...string) int {
	return p.members(v, func(key string) bool {
		switch key {
		case "type", "name", "namespace", "doc", "fields", "items", "values", "symbols", "size", "aliases":
			return true
		}
		return slices.Contains(reserved, key)
	})
}

// members prints the members of v that are not reserved, and returns their number.
func (p *printer) members(v *jsontree.Value, reserved func(string) bool) int {
	if p.detail == structureOnly {
		return 0
	}

	keys := slices.DeleteFunc(slices.Clone(v.Names()), reserved)
	if p.sorted {
		// The logical type and its parameters come first.
		// The list is in reverse order, because the keys that it lacks have the index -1 and must come last.
		var first []string
		switch logical := v.Get("logicalType").Str(); logical {
		case "":
		case "decimal":
			first = []string{"scale", "precision", "logicalType"}
		default:
			first = []string{"logicalType"}
		}
		slices.SortFunc(keys, func(a, b string) int {
			return cmp.Or(slices.Index(first, b)-slices.Index(first, a), strings.Compare(a, b))
		})
	}

	for _, key := range keys {
		p.value(key, v.Get(key))
	}
	return len(keys)
}
