package jsonschema

import (
	"encoding/json"
	"fmt"
	"unique"

	lib "github.com/santhosh-tekuri/jsonschema/v6"
)

// outline is a subschema without its annotations: a text for its own constraints, and the subschemas that it applies.
type outline struct {
	constraints unique.Handle[string]
	children    []*lib.Schema
}

func (c *checker) outlineOf(s *lib.Schema) outline {
	result, known := c.outlines[s]
	if known {
		return result
	}

	patterns, source := map[string]*lib.Schema{}, ""
	for re, schema := range s.PatternProperties {
		patterns[re.String()] = schema
	}
	if s.Pattern != nil {
		source = s.Pattern.String()
	}
	dependencies := map[string]*lib.Schema{}
	for name, dependency := range s.Dependencies {
		if schema, ok := dependency.(*lib.Schema); ok {
			dependencies[name] = schema
		}
	}

	prefix, rest := items(s)
	text, _ := json.Marshal([]any{
		declaredTypes(s), s.Const != nil, s.Const, s.Enum, source, s.MinLength, s.MaxLength,
		s.Minimum, s.Maximum, s.ExclusiveMinimum, s.ExclusiveMaximum, s.MultipleOf,
		s.MinItems, s.MaxItems, s.UniqueItems, s.MinContains, s.MaxContains, s.Contains != nil && s.DraftVersion >= 2020,
		s.MinProperties, s.MaxProperties, s.Required, requiredDependencies(s),
	})

	// The text also records which keyword each child belongs to, so that equal texts have corresponding children.
	for _, keyword := range []any{
		references(s), s.AllOf, s.AnyOf, s.OneOf, s.Not, s.If, s.Then, s.Else, prefix, rest, s.Contains, s.UnevaluatedItems,
		s.AdditionalProperties, s.UnevaluatedProperties, s.PropertyNames,
	} {
		if allowed, ok := keyword.(bool); ok {
			text = fmt.Append(text, allowed)
		}
		result.children = append(result.children, schemas(keyword)...)
		text = fmt.Appendln(text, len(result.children))
	}
	for _, named := range []map[string]*lib.Schema{s.Properties, patterns, dependencies, s.DependentSchemas} {
		names := sortedKeys(named)
		text = fmt.Appendf(text, "%q", names)
		for _, name := range names {
			result.children = append(result.children, named[name])
		}
	}

	result.constraints = unique.Make(string(text))
	c.outlines[s] = result
	return result
}

// unchanged reports whether two shapes differ at most in annotations. The proof of inclusion is incomplete, so without
// this a part of a schema that it cannot handle would block every change to the other parts.
func (c *checker) unchanged(r, w *shape) bool {
	// A simple shape lacks the neighboring keywords on which the meaning of these two depends.
	usesUnevaluated := func(s *shape) bool {
		return s.form == simple && (s.schema.UnevaluatedProperties != nil || s.schema.UnevaluatedItems != nil)
	}
	if usesUnevaluated(r) || usesUnevaluated(w) {
		return false
	}
	return c.same(r.schema, w.schema)
}

// same reports whether two subschemas, and all that they apply, have equal constraints.
func (c *checker) same(a, b *lib.Schema) bool {
	type pair = [2]*lib.Schema
	if c.outlineOf(a).constraints != c.outlineOf(b).constraints {
		return false
	}

	// The search is breadth-first. A difference also makes each pair on the way to it unequal, and parents records that way.
	parents := map[pair]pair{{a, b}: {}}
	for queue := []pair{{a, b}}; len(queue) > 0; queue = queue[1:] {
		current := queue[0]
		equal, known := c.equal[current]
		if equal {
			continue
		}

		x, y := c.outlineOf(current[0]), c.outlineOf(current[1])
		if known || x.constraints != y.constraints || !c.equalBudget.Spend(4*(1+len(x.children))) {
			for ; current != (pair{}); current = parents[current] {
				c.equal[current] = false
			}
			return false
		}
		for i := range x.children {
			next := pair{x.children[i], y.children[i]}
			if _, seen := parents[next]; !seen {
				parents[next] = current
				queue = append(queue, next)
			}
		}
	}

	for current := range parents {
		c.equal[current] = true
	}
	return true
}
