package apply

import (
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"
)

// parser converts YAML nodes to resources. It reads every scalar as text, so that names such as 007 and no keep their spelling.
type parser struct {
	problems
	lookupEnv func(string) (string, bool)
	readFile  func(dir, path string) ([]byte, error)
	variables map[string]string
	warn      func(string)   // nil once it has been called
	source    source         // the file that is being parsed
	defined   map[string]int // the line of each resource
}

// object is a YAML mapping. Its methods report invalid fields to the parser and return zero values for them.
type object struct {
	*parser
	node   *yaml.Node
	what   string // for messages, such as "a topic"
	fields map[string]yaml.Node
	known  []string // the fields that take has been called for
}

// resolve returns the node that an alias refers to, or n itself if it is not an alias.
func resolve(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

// expandedBytes returns the length of the scalars below n, counting each use of an alias. The YAML library limits only the number
// of nodes that aliases expand to.
func expandedBytes(n *yaml.Node) int64 {
	n = resolve(n)
	size := int64(len(n.Value))
	for _, child := range n.Content {
		size += expandedBytes(child)
	}
	return size
}

func isNull(n *yaml.Node) bool { return resolve(n).ShortTag() == "!!null" }

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// object returns a node as a mapping. If it is not one, that is reported and the result has no fields.
func (p *parser) object(n *yaml.Node, what string) *object {
	o := &object{parser: p, node: resolve(n), what: what}
	if o.node.Kind != yaml.MappingNode || o.node.Decode(&o.fields) != nil {
		p.addf(n.Line, `%s must be a mapping of "key: value" pairs`, what)
	}
	return o
}

// entries parses a list of mappings.
func entries[T any](parent *object, field, what string, parse func(*object) T) []T {
	var all []T
	for _, n := range parent.list(field) {
		if o := parent.object(n, what); o.fields != nil {
			all = append(all, parse(o))
			o.rejectUnknown()
		}
	}
	return all
}

// take declares a field and returns its value, or nil if it is absent.
func (o *object) take(field string) *yaml.Node {
	if !slices.Contains(o.known, field) {
		o.known = append(o.known, field)
	}
	if n, ok := o.fields[field]; ok {
		return resolve(&n)
	}
	return nil
}

func (o *object) has(field string) bool {
	_, ok := o.fields[field]
	return ok
}

// reject reports a problem at the line of a field, or of the mapping if the field is absent.
func (o *object) reject(field, format string, args ...any) {
	line := o.node.Line
	for pair := range slices.Chunk(o.node.Content, 2) {
		if pair[0].Value == field {
			line = pair[0].Line
		}
	}
	o.addf(line, format, args...)
}

// rejectUnknown reports the fields that nothing has read. It must be called last.
func (o *object) rejectUnknown() {
	for _, field := range sortedKeys(o.fields) {
		if !slices.Contains(o.known, field) {
			o.reject(field, "unknown field %q; %s can have %s", field, o.what, strings.Join(o.known, ", "))
		}
	}
}

func (o *object) require(fields ...string) {
	for _, field := range fields {
		if !o.has(field) {
			o.reject(field, "%s requires the field %q", o.what, field)
		}
	}
}

// define rejects the second entry for a resource.
func (o *object) define(resource, name string) {
	key := resource + " " + name
	if line, ok := o.defined[key]; ok && name != "" {
		o.reject("", "%s is already defined on %s", key, o.sources.describe(line))
	}
	o.defined[key] = o.node.Line
}

// scalar rejects an empty value. It usually comes from an unset template variable, and must not select a default such as "any host".
func (o *object) scalar(n *yaml.Node, field string) string {
	switch n = resolve(n); {
	case n.Kind != yaml.ScalarNode:
		o.addf(n.Line, "%s must be a single value", field)
	case isNull(n) || n.Value == "":
		o.addf(n.Line, "%s has no value", field)
	case !strings.HasPrefix(n.ShortTag(), "!!") || n.ShortTag() == "!!binary":
		o.addf(n.Line, "%s has the unsupported YAML tag %s", field, n.ShortTag())
	default:
		return o.expand(n)
	}
	return ""
}

// variablePattern matches ${NAME}, and $${NAME}, which stands for that text itself.
var variablePattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\$?\$\{[^}]*\}?`) })

// expand substitutes the variables in a scalar. The YAML has been parsed by now, so a value cannot add fields or entries.
func (p *parser) expand(n *yaml.Node) string {
	if len(p.variables) == 0 {
		if p.warn != nil && strings.Contains(n.Value, "${") {
			p.warn(position(p.sources.locate(n.Line)) + ": ${...} is taken literally. To substitute a variable, add --env NAME.")
			p.warn = nil
		}
		return n.Value
	}

	return variablePattern().ReplaceAllStringFunc(n.Value, func(text string) string {
		if strings.HasPrefix(text, "$$") {
			return text[1:]
		}

		name, closed := strings.CutSuffix(text[len("${"):], "}")
		if !closed || p.variables[name] == "" {
			p.addf(n.Line, "%s has no value; name the variable with --env, or write $%[1]s for the text itself", text)
		}
		return p.variables[name]
	})
}

// referredFile reads a file that the current one names, and also returns its path.
func (p *parser) referredFile(name string) (path string, text []byte, err error) {
	path = name
	if !filepath.IsAbs(name) {
		path = filepath.Join(p.source.dir, name)
	}
	text, err = p.readFile(p.source.dir, path)
	return path, text, err
}

// text returns the value of a scalar field, or "" if the field is absent or invalid.
func (o *object) text(field string) string {
	if n := o.take(field); n != nil {
		return o.scalar(n, field)
	}
	return ""
}

// count returns a number between 1 and limit, or 0 if the field is absent.
func (o *object) count(field string, limit int) int {
	text := o.text(field)
	n, err := strconv.Atoi(text)
	if text != "" && (err != nil || n < 1 || n > limit) {
		o.reject(field, "%s must be a whole number between 1 and %d, not %q", field, limit, text)
		return 0
	}
	return n
}

func (o *object) list(field string) []*yaml.Node {
	n := o.take(field)
	if n == nil {
		return nil
	}
	if n.Kind != yaml.SequenceNode {
		o.reject(field, `%s must be a list: start each item with "- ", or write [] for an empty list`, field)
		return nil
	}
	return n.Content
}

// texts returns the distinct values of a list, after passing each through convert.
func (o *object) texts(field string, convert func(string) (string, error)) []string {
	var all []string
	for _, n := range o.list(field) {
		text := o.scalar(n, "an item of "+field)
		converted, err := convert(text)
		if text != "" && err != nil {
			o.addf(n.Line, "invalid value %q in %s: %w", text, field, err)
		}
		all = append(all, converted)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// choice returns one of the names, or "" if the field is absent.
func (o *object) choice(field string, from names) string {
	text := o.text(field)
	name, err := from.match(text)
	if text != "" && err != nil {
		o.reject(field, "invalid %s %q: %w", field, text, err)
	}
	return name
}

// settings returns a mapping with arbitrary keys, after passing each value through convert. A list is joined with commas.
func (o *object) settings(field string, convert func(key, value string) (string, error)) map[string]string {
	n := o.take(field)
	if n == nil {
		return nil
	}

	inner := o.object(n, field)
	all := map[string]string{}
	for _, key := range sortedKeys(inner.fields) {
		value := resolve(new(inner.fields[key]))
		items := []*yaml.Node{value}
		// An explicit empty string is a valid value here. It has no items, so it does not reach scalar, which would reject it.
		if value.Kind == yaml.SequenceNode || (value.ShortTag() == "!!str" && value.Value == "") {
			items = value.Content
		}

		var parts []string
		for _, item := range items {
			parts = append(parts, inner.scalar(item, key))
		}
		if slices.Contains(parts, "") {
			continue // scalar has reported the problem
		}

		converted, err := convert(key, strings.Join(parts, ","))
		if err != nil {
			inner.reject(key, "%w", err)
		}
		all[key] = converted
	}
	return all
}
