package jsonschema

import (
	"encoding/json"
	"maps"
	"math/big"

	lib "github.com/santhosh-tekuri/jsonschema/v6"
)

// typeSet is a set of JSON types. The type "number" consists of integers and fractions.
type typeSet uint8

const (
	objectType typeSet = 1 << iota
	arrayType
	stringType
	integerType
	fractionType
	booleanType
	nullType
	anyType = 1<<iota - 1
)

// typeNames returns the value of the keyword "type" as a list, or nil.
func typeNames(s *lib.Schema) []string {
	if s.Types == nil {
		return nil
	}
	return s.Types.ToStrings()
}

// declaredTypes returns the types that the keyword "type" allows. The schema false allows none.
func declaredTypes(s *lib.Schema) (types typeSet) {
	if s.Bool != nil && !*s.Bool {
		return 0
	}
	if len(typeNames(s)) == 0 {
		return anyType
	}
	for _, name := range typeNames(s) {
		switch name {
		case "object":
			types |= objectType
		case "array":
			types |= arrayType
		case "string":
			types |= stringType
		case "integer":
			types |= integerType
		case "number":
			types |= integerType | fractionType
		case "boolean":
			types |= booleanType
		case "null":
			types |= nullType
		}
	}
	return types
}

func typeOf(v any) typeSet {
	switch v := v.(type) {
	case map[string]any:
		return objectType
	case []any:
		return arrayType
	case string:
		return stringType
	case bool:
		return booleanType
	case json.Number:
		if n, ok := new(big.Rat).SetString(string(v)); ok && n.IsInt() {
			return integerType
		}
		return fractionType
	}
	return nullType
}

// form says how a shape constrains its values.
type form string

const (
	everything  form = "true"
	simple      form = "simple" // a type and the keywords for objects, arrays, strings and numbers
	enumeration form = "enum"   // its only part has the other keywords
	allOf       form = "allOf"
	anyOf       form = "anyOf"
	oneOf       form = "oneOf"
	negation    form = "not"
	conditional form = "if"
)

// shape is a schema that has only one form. A schema that mixes forms is the allOf of one shape for each.
type shape struct {
	form     form
	schema   *lib.Schema // validates the values of this shape
	types    typeSet     // includes the type of every valid value
	parts    []*shape
	explicit bool // an allOf that the schema spells out

	// For a simple shape, unevaluatedProperties and unevaluatedItems are folded into these fields.
	properties map[string]*lib.Schema
	patterns   map[string]patternSchema
	additional *lib.Schema
	prefix     []*lib.Schema
	rest       *lib.Schema
}

type patternSchema struct {
	lib.Regexp
	schema *lib.Schema
}

// shapeOf returns the shape of a schema. Nil stands for the schema that accepts everything.
func (c *checker) shapeOf(s *lib.Schema) *shape {
	if c.shapes[s] == nil {
		c.shapes[s] = c.split(s)
	}
	return c.shapes[s]
}

// combine returns the allOf, anyOf or oneOf of parts. A single part is returned as it is.
func combine(f form, schema *lib.Schema, parts ...*shape) *shape {
	if len(parts) == 1 {
		return parts[0]
	}
	result := &shape{form: f, schema: schema, parts: parts}
	if f == allOf {
		result.types = anyType
	}
	for _, part := range parts {
		if f == allOf {
			result.types &= part.types
		} else {
			result.types |= part.types
		}
	}
	return result
}

// split builds the shape of a schema, with one part for each form that it uses. shapeOf caches the result.
func (c *checker) split(schema *lib.Schema) *shape {
	if schema == nil {
		return &shape{form: everything, schema: &lib.Schema{}, types: anyType}
	}

	if values := enumValues(schema); values != nil {
		others := *schema
		others.Const, others.Enum = nil, nil
		result := &shape{form: enumeration, schema: schema, parts: []*shape{c.split(&others)}}
		for _, value := range values {
			result.types |= typeOf(value) & result.parts[0].types
		}
		return result
	}

	var parts []*shape
	if base := c.simpleShape(schema); base != nil {
		parts = append(parts, base)
	}
	for _, target := range references(schema) {
		parts = append(parts, c.shapeOf(target))
	}

	// Each part is validated by a schema that has only its keywords, and the hook that charges the budget.
	group := func(f form, only lib.Schema, members []*lib.Schema) {
		only.Format = schema.Format
		var shapes []*shape
		for _, member := range members {
			shapes = append(shapes, c.shapeOf(member))
		}
		if len(shapes) > 0 {
			combined := combine(f, &only, shapes...)
			combined.explicit = combined.explicit || len(shapes) > 1
			parts = append(parts, combined)
		}
	}
	group(allOf, lib.Schema{AllOf: schema.AllOf}, schema.AllOf)
	group(anyOf, lib.Schema{AnyOf: schema.AnyOf}, schema.AnyOf)
	group(oneOf, lib.Schema{OneOf: schema.OneOf}, schema.OneOf)

	if schema.Not != nil {
		parts = append(parts, &shape{form: negation, types: anyType, schema: &lib.Schema{Not: schema.Not, Format: schema.Format}})
	}
	if schema.If != nil {
		parts = append(parts, &shape{form: conditional, types: anyType,
			schema: &lib.Schema{If: schema.If, Then: schema.Then, Else: schema.Else, Format: schema.Format}})
	}

	if len(parts) == 0 {
		return c.shapeOf(nil)
	}
	return combine(allOf, schema, parts...)
}

// asSchema converts the value of additionalProperties or additionalItems.
func asSchema(v any) *lib.Schema {
	if allowed, ok := v.(bool); ok && !allowed {
		return &lib.Schema{Bool: &allowed}
	}
	s, _ := v.(*lib.Schema)
	return s
}

// simpleShape returns the simple keywords of a schema, or nil if it has none.
func (c *checker) simpleShape(s *lib.Schema) *shape {
	only := *s
	only.Ref = nil
	only.RecursiveRef = nil
	only.DynamicRef = nil
	only.Not = nil
	only.If = nil
	only.Then = nil
	only.Else = nil
	only.AllOf, only.AnyOf, only.OneOf = nil, nil, nil

	result := &shape{form: simple, schema: &only, types: declaredTypes(s), properties: map[string]*lib.Schema{}}
	result.patterns = map[string]patternSchema{}
	maps.Copy(result.properties, s.Properties)
	for re, schema := range s.PatternProperties {
		result.patterns[re.String()] = patternSchema{re, schema}
	}

	result.additional = asSchema(s.AdditionalProperties)
	if s.AdditionalProperties == nil && s.UnevaluatedProperties != nil {
		result.additional = s.UnevaluatedProperties
		c.exemptEvaluated(result, s, map[*lib.Schema]bool{})
	}

	prefix, rest := items(s)
	result.prefix, result.rest = prefix, asSchema(rest)
	if rest == nil {
		result.rest = s.UnevaluatedItems
	}

	hasSubschemas := len(schemas(result.additional, result.rest, prefix, s.Contains, s.PropertyNames)) > 0
	hasProperties := len(result.properties)+len(result.patterns)+len(s.Required) > 0
	hasDependencies := len(s.Dependencies)+len(s.DependentRequired)+len(s.DependentSchemas) > 0
	constrained := result.types != anyType || s.UniqueItems || s.Pattern != nil || hasSubschemas || hasProperties || hasDependencies
	for _, bound := range []*int{s.MinLength, s.MaxLength, s.MinItems, s.MaxItems, s.MinProperties, s.MaxProperties} {
		constrained = constrained || bound != nil
	}
	for _, bound := range []*big.Rat{s.Minimum, s.Maximum, s.ExclusiveMinimum, s.ExclusiveMaximum, s.MultipleOf} {
		constrained = constrained || bound != nil
	}
	if !constrained {
		return nil
	}
	return result
}

// exemptEvaluated exempts the properties that the in-place subschemas of s, other than "not", declare from the additional schema
// of result.
func (c *checker) exemptEvaluated(result *shape, s *lib.Schema, seen map[*lib.Schema]bool) {
	for _, next := range inPlace(s) {
		if !c.budget.Spend(1) || seen[next] || next == s.Not || !c.budget.Spend(len(next.Properties)+len(next.PatternProperties)) {
			continue
		}

		seen[next] = true
		if next.AdditionalProperties != nil || next.UnevaluatedProperties != nil {
			result.additional = nil // next covers the other properties itself
		}
		for name := range next.Properties {
			if _, declared := result.properties[name]; !declared {
				result.properties[name] = nil
			}
		}
		for re := range next.PatternProperties {
			result.patterns[re.String()] = patternSchema{re, result.patterns[re.String()].schema}
		}
		c.exemptEvaluated(result, next, seen)
	}
}
