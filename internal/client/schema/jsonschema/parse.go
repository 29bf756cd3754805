// Package jsonschema implements JSON Schema, drafts 4 to 2020-12, for package schema. The santhosh-tekuri/jsonschema
// library compiles schemas and validates records. This package adds limits, compatibility checks and examples.
package jsonschema

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"

	lib "github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// base is the URL against which the relative references of a schema without an $id are resolved.
const (
	base    = "schema:///"
	rootURL = base + "%23root"
)

// Schema is a parsed JSON Schema. It is safe for concurrent use.
type Schema struct {
	canonical, title string
	dependencies     map[string]string
	programs         sync.Pool // of *program, which serves one operation at a time
}

// Parse parses a schema whose external references are in dependencies, by name. If lenient is set, it accepts any JSON
// object, so that records can be displayed, and the operations that need a valid schema return the error instead.
func Parse(text string, dependencies map[string]string, lenient bool) (*Schema, error) {
	tree, err := jsontree.Parse(text)
	if err != nil {
		return nil, err
	}
	if !tree.Is(jsontree.Object) && !tree.Is(jsontree.Bool) {
		return nil, fmt.Errorf("expected an object or a boolean, found %s", tree.Describe())
	}

	s := &Schema{canonical: string(jsontree.Style{}.Append(nil, tree)), title: strings.Clone(tree.Get("title").Str())}
	s.dependencies = dependencies
	if !lenient {
		p, err := s.acquire(new(limit.Budget))
		if err != nil {
			return nil, err
		}
		s.programs.Put(p)
	}
	return s, nil
}

// Canonical returns the schema without white space.
func (s *Schema) Canonical() string { return s.canonical }

// Normalized is like Canonical, but sorts the members of objects.
func (s *Schema) Normalized() string {
	tree, _ := jsontree.Parse(s.canonical)
	return string(jsontree.Style{Sorted: true}.Append(nil, tree))
}

// Imported returns the names and texts of the dependencies.
func (s *Schema) Imported() string {
	var parts []string
	for _, name := range sortedKeys(s.dependencies) {
		parts = append(parts, name, s.dependencies[name])
	}
	return strings.Join(parts, "\x00")
}

// Size returns the memory that the schema retains besides its texts. Compiled programs do not count, because the garbage collector
// takes them out of their pool.
func (s *Schema) Size() int { return len(s.title) }

// RecordName returns the title.
func (s *Schema) RecordName([]int) string { return s.title }

// acquire returns a compiled form of the schema that charges its work to budget. Put it back in s.programs after use.
func (s *Schema) acquire(budget *limit.Budget) (*program, error) {
	p, ok := s.programs.Get().(*program)
	if !ok {
		var err error
		if p, err = s.compile(); err != nil {
			return nil, err
		}
	}
	p.budget, p.weight, p.unsupported = budget, 1, nil
	return p, nil
}

// compile compiles the schema as it is, and tries again with repairs if it is invalid.
func (s *Schema) compile() (*program, error) {
	p, err := s.compileDocuments(nil)
	if err != nil && !errors.Is(err, limit.ErrExceeded) {
		return s.compileDocuments(s.referencedNames())
	}
	return p, err
}

// compileDocuments compiles the schema and its dependencies. If referenced is not nil, it repairs them first.
func (s *Schema) compileDocuments(referenced map[string]bool) (*program, error) {
	p := &program{patterns: map[string]*pattern{}, order: map[string]int{}, patternBudget: maxPatternCost}
	l := &loader{Schema: s, program: p, references: map[string]bool{}, referenced: referenced}
	c := lib.NewCompiler()
	c.DefaultDraft(lib.Draft7)
	c.AssertFormat() // only to keep the names of formats; see instrument
	c.UseLoader(l)   // replaces the default, which reads files
	c.UseRegexpEngine(p.compilePattern)

	var err error
	p.root, err = c.Compile(rootURL)
	if err = cmp.Or(l.exceeded, p.compileErr, err); err != nil {
		return nil, explainCompile(err)
	}

	// The targets of dynamic references are not all reachable through the library's exported fields.
	roots := []*lib.Schema{p.root}
	for _, location := range l.dynamic {
		if target, err := c.Compile(location); err == nil {
			roots = append(roots, target)
		}
	}
	return p, p.instrument(roots)
}

// explainCompile reduces an error of the library's compiler to its cause, without the artificial base URL.
func explainCompile(err error) error {
	if errors.Is(err, limit.ErrExceeded) {
		return err
	}
	if load, ok := errors.AsType[*lib.LoadURLError](err); ok {
		return load.Err
	}
	if invalid, ok := errors.AsType[*lib.SchemaValidationError](err); ok {
		err = explain(invalid.Err)
	}
	return errors.New(display(err.Error()))
}

// display removes the artificial base URL from a message.
func display(text string) string { return strings.NewReplacer(rootURL, "", base, "").Replace(text) }

// loader serves the schema and its dependencies to the compiler, and bounds the cost of compiling them. That cost is
// quadratic, because the library searches a list for each subschema and copies its index for some references.
type loader struct {
	*Schema
	*program
	subschemas int               // objects and booleans, any of which a reference can turn into a subschema
	bytes      int               // in documents and in the locations of subschemas
	references map[string]bool   // distinct references, IDs and anchors
	dynamic    []string          // locations of dynamic anchors
	ids        map[string]string // dependencies by $id; built on demand
	idLength   int               // of the enclosing IDs, against which references are resolved
	referenced map[string]bool   // for repair, or nil
	exceeded   error
}

const (
	maxLocationBytes  = 2 * limit.TotalSize
	maxReferenceCost  = 10_000_000
	maxDynamicAnchors = 16
)

// Load implements lib.URLLoader.
func (l *loader) Load(location string) (any, error) {
	text, ok := l.canonical, location == rootURL
	if !ok {
		if text, ok = l.find(location); !ok {
			return nil, fmt.Errorf("%q cannot be resolved: add a reference with that name; files and URLs are never read",
				limit.Abbreviate(display(location)))
		}
	}

	tree, err := jsontree.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("in a referenced schema: %w", err)
	}

	l.bytes += len(text)
	l.measure(tree, []string{location + "#"}, len(location))
	if l.exceeded != nil {
		return nil, l.exceeded
	}

	document := native(tree)
	object, ok := document.(map[string]any)
	if !ok {
		return document, nil
	}

	// Like Confluent, treat a document with an unknown meta-schema as draft 7.
	if draft := tree.Get("$schema"); draft.Is(jsontree.String) && !knownDraft(draft.Text) {
		delete(object, "$schema")
	}
	if l.referenced != nil {
		repair(object, l.referenced)
	}
	return document, nil
}

func knownDraft(uri string) bool {
	_, path, _ := strings.Cut(strings.TrimSuffix(uri, "#"), "://json-schema.org/")
	draft, ok := strings.CutSuffix(path, "/schema")
	return ok && slices.Contains([]string{"draft-04", "draft-06", "draft-07", "draft/2019-09", "draft/2020-12"}, draft)
}

// find returns the dependency for an absolute URL. A reference's name is usually the text of the $ref, which is relative
// to an unknown document, so the longest name that the URL ends with is used. Failing that, an $id can match.
func (l *loader) find(location string) (text string, found bool) {
	if unescaped, err := url.PathUnescape(location); err == nil {
		location = unescaped
	}

	names, longest := slices.Sorted(maps.Keys(l.dependencies)), 0
	for _, name := range names {
		suffix, _, _ := strings.Cut(name, "#")
		if unescaped, err := url.PathUnescape(suffix); err == nil {
			suffix = unescaped
		}
		for strings.HasPrefix(suffix, "./") || strings.HasPrefix(suffix, "../") || strings.HasPrefix(suffix, "/") {
			_, suffix, _ = strings.Cut(suffix, "/")
		}
		if len(suffix) > longest && (location == suffix || strings.HasSuffix(location, "/"+suffix)) {
			text, longest = l.dependencies[name], len(suffix)
		}
	}
	if longest > 0 {
		return text, true
	}

	if l.ids == nil {
		l.ids = map[string]string{}
		for _, name := range names {
			if tree, err := jsontree.Parse(l.dependencies[name]); err == nil {
				l.ids[strings.TrimSuffix(tree.Get("$id").Str(), "#")] = l.dependencies[name]
			}
		}
	}
	text, found = l.ids[location]
	return text, found
}

// measure accounts for the value at a path, whose tokens add up to the given length.
func (l *loader) measure(node *jsontree.Value, path []string, length int) {
	if node.Is(jsontree.Object) || node.Is(jsontree.Bool) {
		l.subschemas++
	}
	if node.Kind == jsontree.Object || node.Kind == jsontree.Bool || node.Kind == jsontree.Array {
		l.bytes += length
	} else {
		l.bytes += len(path) // an invalid value is reported with its path
	}

	for _, keyword := range []string{"$ref", "$dynamicRef", "$recursiveRef", "$id", "id", "$anchor", "$dynamicAnchor"} {
		if value := node.Get(keyword); value.Is(jsontree.String) {
			l.references[path[0]+value.Text] = true
			l.bytes += len(path[0]) + l.idLength
			if keyword == "$id" || keyword == "id" {
				// This ID encloses the values below node, so its length counts until they have been measured.
				defer func(previous int) { l.idLength = previous }(l.idLength)
				l.idLength += len(value.Text)
			}
		}
	}

	if node.Get("$dynamicAnchor").Is(jsontree.String) || node.Get("$recursiveAnchor").Is(jsontree.Bool) {
		location := path[0]
		for _, token := range path[1:] {
			location += "/" + url.PathEscape(escape(token))
		}
		l.dynamic = append(l.dynamic, location)
	}

	for _, name := range node.Get("properties").Names() {
		if l.order[name] == 0 {
			l.order[name] = len(l.order) + 1
		}
	}

	switch {
	case l.subschemas > limit.Subschemas:
		l.exceeded = limit.Errorf("it has more than %d objects and booleans", limit.Subschemas)
	case len(l.dynamic) > maxDynamicAnchors:
		l.exceeded = limit.Errorf("it has more than %d dynamic anchors", maxDynamicAnchors)
	case l.bytes > maxLocationBytes || len(l.references)*l.subschemas > maxReferenceCost:
		l.exceeded = limit.Errorf("it has too many references or deeply nested subschemas for its size")
	}

	for i := 0; i < len(node.Items) && l.exceeded == nil; i++ {
		token := fmt.Sprint(i)
		if node.Kind == jsontree.Object {
			token = node.Keys[i]
		}
		l.measure(node.Items[i], append(path, token), length+1+len(token))
	}
}

// escape encodes a token of a JSON pointer.
func escape(token string) string {
	return strings.ReplaceAll(strings.ReplaceAll(token, "~", "~0"), "/", "~1")
}

// native converts a value to the types of encoding/json, with exact numbers.
func native(v *jsontree.Value) any {
	switch v.Kind {
	case jsontree.Bool:
		return v.Text == "true"
	case jsontree.Number:
		return json.Number(v.Text)
	case jsontree.String:
		return v.Text
	case jsontree.Array:
		items := make([]any, len(v.Items))
		for i, item := range v.Items {
			items[i] = native(item)
		}
		return items
	case jsontree.Object:
		members := make(map[string]any, len(v.Keys))
		for i, key := range v.Keys {
			members[key] = native(v.Items[i])
		}
		return members
	}
	return nil
}
