package jsonschema

import (
	"cmp"
	"encoding/json"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"

	lib "github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

const (
	exampleValues    = 2000 // after this many values, an example leaves out everything that is optional
	maxExampleLength = 4096 // of a string or an array
)

// Example returns a valid record, or nil if it finds none. It builds candidates from the keywords that are commonly
// used, and lets the validator choose among them.
func (s *Schema) Example([]int) []byte {
	p, err := s.acquire(new(limit.Budget))
	if err != nil {
		return nil
	}
	defer s.programs.Put(p)

	g := generator{program: p, active: map[*lib.Schema]bool{}}
	v, ok := g.value([]*lib.Schema{p.root}, 0)
	if !ok {
		return nil
	}
	return g.append(nil, v)
}

type generator struct {
	*program
	active map[*lib.Schema]bool // the schemas of the enclosing values, which must not be entered again
	values int
}

// append prints a value with its properties in the order of the schema.
func (g *generator) append(out []byte, v any) []byte {
	switch v := v.(type) {
	case map[string]any:
		out = append(out, '{')
		for _, name := range g.ordered(sortedKeys(v)) {
			out = g.append(jsontree.AppendKey(out, name), v[name])
		}
		return append(out, '}')
	case []any:
		out = append(out, '[')
		for _, item := range v {
			out = g.append(jsontree.Comma(out), item)
		}
		return append(out, ']')
	case string:
		return jsontree.AppendString(out, v)
	}
	text, _ := json.Marshal(v)
	return append(out, text...)
}

// ordered sorts property names in place by their first appearance in the schema.
func (g *generator) ordered(names []string) []string {
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(g.order[a], g.order[b]) })
	return names
}

// value returns a value that satisfies all the schemas. Different variants give different values where possible.
func (g *generator) value(all []*lib.Schema, variant int) (any, bool) {
	if slices.ContainsFunc(all, func(s *lib.Schema) bool { return g.active[s] }) || len(g.active) > 100 || !g.budget.Enter() {
		return nil, false
	}
	defer g.budget.Leave()

	g.values++
	for _, s := range all {
		g.active[s] = true
		defer delete(g.active, s)
	}

	// Try each alternative of anyOf and oneOf. Null is the last resort because it shows nothing of the structure.
	for choice, choices := 0, 1; choice < choices && g.budget.Err() == nil; choice++ {
		var flat []*lib.Schema
		flat, choices = g.flatten(all, choice)
		if v, ok := g.candidate(all, flat, variant); ok {
			return v, true
		}
	}
	return nil, g.valid(all, nil)
}

// valid reports whether v satisfies all the schemas. A schema whose result depends on a pattern that cannot be evaluated counts as
// satisfied.
func (g *generator) valid(all []*lib.Schema, v any) bool {
	if size, _ := measureValue(v); !g.budget.Spend(size) {
		return false
	}
	return !slices.ContainsFunc(all, func(s *lib.Schema) bool {
		g.unsupported = nil
		return (g.validate(s, v) != nil && g.unsupported == nil) || g.budget.Err() != nil
	})
}

// flatten follows references and allOf, and takes the given alternative of each choice. It also returns the size of
// the largest choice.
func (g *generator) flatten(all []*lib.Schema, choice int) (flat []*lib.Schema, choices int) {
	seen := map[*lib.Schema]bool{}
	for queue := slices.Clone(all); len(queue) > 0 && g.budget.Spend(1); queue = queue[1:] {
		if s := queue[0]; !seen[s] {
			seen[s] = true
			flat = append(flat, s)
			queue = append(queue, references(s)...)
			queue = append(queue, s.AllOf...)
			for _, alternatives := range [][]*lib.Schema{s.AnyOf, s.OneOf, schemas(s.Then, s.Else)} {
				if len(alternatives) > 0 {
					queue = append(queue, alternatives[choice%len(alternatives)])
					choices = max(choices, len(alternatives))
				}
			}
		}
	}
	return flat, choices
}

// candidate returns the first of several guesses that satisfies all the schemas. The guesses come from flat, which is their flattened
// form: first its examples, defaults and enum values, then scalars, and then objects and arrays.
func (g *generator) candidate(all, flat []*lib.Schema, variant int) (any, bool) {
	types, hinted := typeSet(anyType), typeSet(0)
	var listed []any
	for _, s := range flat {
		types &= declaredTypes(s)
		listed = append(listed, s.Examples...)
		if s.Default != nil {
			listed = append(listed, *s.Default)
		}
		listed = append(listed, enumValues(s)...)
		if len(s.Properties)+len(s.Required) > 0 {
			hinted |= objectType
		} else if len(forItems(s)) > 0 {
			hinted |= arrayType
		}
	}

	g.budget.Spend(len(listed))
	for _, v := range listed[min(variant, len(listed)):] {
		if v != nil && g.valid(all, v) {
			return v, true
		}
	}

	// Without a declared type, the keywords for objects or arrays show what the author meant.
	if types == anyType && hinted != 0 {
		types = hinted
	}

	var candidates []any
	if types&stringType != 0 {
		candidates = g.strings(flat, variant)
	}
	if types&(integerType|fractionType) != 0 {
		candidates = append(candidates, exampleNumbers(flat, variant)...)
	}
	if types&booleanType != 0 {
		candidates = append(candidates, variant%2 == 1, variant%2 == 0)
	}
	for _, v := range candidates {
		if g.valid(all, v) {
			return v, true
		}
	}

	// If a value with its optional parts is invalid, one without them may still be valid.
	for _, brief := range []bool{g.values > exampleValues, true} {
		if types&objectType != 0 {
			if v := g.object(flat, variant, brief); v != nil && g.valid(all, v) {
				return v, true
			}
		}
		if types&arrayType != 0 {
			if v := g.array(flat, brief); v != nil && g.valid(all, v) {
				return v, true
			}
		}
	}
	return nil, false
}

// object builds an object for the schemas, or returns nil if a required property has no value. If brief is set, it omits optional
// properties.
func (g *generator) object(flat []*lib.Schema, variant int, brief bool) map[string]any {
	names := map[string]bool{} // true if required
	least := 0
	for _, s := range flat {
		g.budget.Spend(len(s.Properties) + len(s.Required))
		for name := range s.Properties {
			if _, known := names[name]; !known && !brief {
				names[name] = false
			}
		}
		maps.Copy(names, set(s.Required))
		if s.MinProperties != nil {
			least = max(least, min(*s.MinProperties, maxExampleLength))
		}
	}
	for i := 1; len(names) < least; i++ {
		names["key"+strconv.Itoa(i)] = true
	}

	object := map[string]any{}
	for _, name := range g.ordered(sortedKeys(names)) {
		if !g.budget.Spend(len(flat) + len(name)/8) {
			return nil
		}

		var all []*lib.Schema
		for _, s := range flat {
			before := len(all)
			all = append(all, schemas(s.Properties[name])...)
			for re, schema := range s.PatternProperties {
				if re.MatchString(name) {
					all = append(all, schema)
				}
			}
			if len(all) == before {
				all = append(all, schemas(asSchema(s.AdditionalProperties))...)
			}
		}

		if v, ok := g.value(all, variant); ok {
			object[name] = v
		} else if names[name] {
			return nil
		}
	}
	return object
}

// array builds an array for the schemas. It ends at the first item that has no value, and so may be too short to be valid.
func (g *generator) array(flat []*lib.Schema, brief bool) []any {
	least, length, unique := 0, 1, false
	for _, s := range flat {
		prefix, _ := items(s)
		length = max(length, len(prefix))
		unique = unique || s.UniqueItems
		for _, bound := range []*int{s.MinItems, s.MinContains} {
			if bound != nil {
				least = max(least, min(*bound, maxExampleLength))
			}
		}
	}

	if brief {
		length = 0
	}

	array := []any{}
	for i := 0; i < max(length, least) && g.budget.Spend(len(flat)); i++ {
		var all []*lib.Schema
		for _, s := range flat {
			if prefix, rest := items(s); i < len(prefix) {
				all = append(all, prefix[i])
			} else {
				all = append(all, schemas(asSchema(rest), s.Contains)...)
			}
		}
		variant := 0
		if unique {
			variant = i
		}
		v, ok := g.value(all, variant)
		if !ok {
			break
		}
		array = append(array, v)
	}
	return array
}

func formatExample(format string) string {
	switch format {
	case "date-time":
		return "2025-01-01T12:00:00Z"
	case "date":
		return "2025-01-01"
	case "time":
		return "12:00:00Z"
	case "duration":
		return "PT1S"
	case "email":
		return "user@example.com"
	case "hostname":
		return "example.com"
	case "ipv4":
		return "192.0.2.1"
	case "ipv6":
		return "2001:db8::1"
	case "uri", "iri", "uri-reference", "iri-reference":
		return "https://example.com/"
	case "uuid":
		return "00000000-0000-4000-8000-000000000000"
	}
	return ""
}

// strings returns strings to try: examples of the formats, samples of the patterns, and a plain text of a permitted length.
func (g *generator) strings(flat []*lib.Schema, variant int) (candidates []any) {
	least, most := 0, maxExampleLength
	for _, s := range flat {
		if s.MinLength != nil {
			least = max(least, min(*s.MinLength, maxExampleLength))
		}
		if s.MaxLength != nil {
			most = max(min(most, *s.MaxLength), 0)
		}
	}

	for _, s := range flat {
		if s.Format != nil && formatExample(s.Format.Name) != "" && variant == 0 {
			candidates = append(candidates, formatExample(s.Format.Name))
		}
		if re, ok := s.Pattern.(*pattern); ok && re.tree != nil {
			for _, repeat := range []int{1 + variant, max(least, 1) + variant} {
				if g.budget.Spend(re.parsed.Steps(1) * repeat) {
					text := string(sample(nil, re.tree, repeat))
					g.budget.Spend(len(text) / 8)
					candidates = append(candidates, text, text+strings.Repeat("a", max(least-len(text), 0)))
				}
			}
		}
	}

	text := "string"
	if variant > 0 {
		text += strconv.Itoa(variant)
	}
	text = strings.Repeat("a", max(least-len(text), 0)) + text
	g.budget.Spend(len(text) / 8)
	if len(text) > most && variant == 0 { // a variant keeps the end instead, where its number is
		return append(candidates, text[:most])
	}
	return append(candidates, text[max(len(text)-most, 0):])
}

// exampleNumbers returns numbers near zero and near each bound.
func exampleNumbers(flat []*lib.Schema, variant int) (candidates []any) {
	step := big.NewRat(1, 1)
	anchors := []*big.Rat{new(big.Rat)}
	for _, s := range flat[:min(len(flat), 20)] {
		step = cmp.Or(s.MultipleOf, step)
		for _, bound := range []*big.Rat{s.Minimum, s.ExclusiveMinimum, s.Maximum, s.ExclusiveMaximum} {
			if bound != nil {
				anchors = append(anchors, bound)
			}
		}
	}

	add := func(n *big.Rat) {
		digits, _ := n.FloatPrec()
		if text := n.FloatString(digits); jsontree.CheckNumber(text) == nil {
			candidates = append(candidates, json.Number(text))
		}
	}

	// Try the multiples of the step around each anchor.
	for _, anchor := range anchors {
		steps := new(big.Rat).Quo(anchor, step)
		whole := new(big.Rat).SetInt(new(big.Int).Quo(steps.Num(), steps.Denom()))
		for _, offset := range []int{variant, variant + 1, -variant, -variant - 1} {
			n := new(big.Rat).Add(whole, big.NewRat(int64(offset), 1))
			add(n.Mul(n, step))
		}
	}

	// A narrow range may contain none of those, so also try the middle between consecutive bounds. anchors[0] is zero, not a bound.
	for i := 2; i < len(anchors); i++ {
		middle := new(big.Rat).Add(anchors[i-1], anchors[i])
		add(middle.Mul(middle, big.NewRat(1, 2)))
	}
	return candidates
}
