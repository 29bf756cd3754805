package jsonschema

import (
	"fmt"
	"slices"
	"strconv"

	lib "github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// Incompatibilities returns the reasons why a value that is valid under writer may be invalid under reader, with the
// error types of Confluent's SchemaDiff. The reasons call the schemas readerName and writerName.
//
// The check is a conservative proof that one set of values contains the other. docs/reference/schema-formats.md lists
// the cases in which it follows Confluent instead. The error reports an exceeded limit or an invalid schema.
func Incompatibilities(reader, writer *Schema, readerName, writerName string) ([]string, error) {
	return incompatibilities(reader, writer, readerName, writerName, false)
}

// LenientIncompatibilities is like Incompatibilities, but allows optional properties to be added and removed in any content model.
func LenientIncompatibilities(reader, writer *Schema, readerName, writerName string) ([]string, error) {
	return incompatibilities(reader, writer, readerName, writerName, true)
}

func incompatibilities(reader, writer *Schema, readerName, writerName string, lenient bool) ([]string, error) {
	c := checker{
		lenient:  lenient,
		shapes:   map[*lib.Schema]*shape{},
		failed:   map[comparison][]problem{},
		outlines: map[*lib.Schema]outline{},
		equal:    map[[2]*lib.Schema]bool{},
	}

	for i, s := range []*Schema{reader, writer} {
		p, err := s.acquire(&c.budget)
		if err != nil {
			return nil, err
		}
		defer s.programs.Put(p)
		c.programs[i] = p
	}

	if c.same(c.programs[0].root, c.programs[1].root) {
		return nil, nil
	}

	// A comparison in progress is assumed to succeed, which ends recursion. If such an assumption turns out to be wrong,
	// the successes that relied on it are void, and the check starts again with the failures that it has found.
	var problems []problem
	for c.retry = true; c.retry && len(problems) == 0 && c.budget.Err() == nil; {
		c.retry, c.assumed = false, map[comparison]bool{}
		problems = c.check(c.shapeOf(c.programs[0].root), c.shapeOf(c.programs[1].root), anyType)
	}

	var reasons []string
	for _, p := range problems {
		reasons = append(reasons, p.describe(readerName, writerName))
	}
	return reasons, c.budget.Err()
}

// comparison asks whether reader accepts those values of writer that have one of the types.
type comparison struct {
	reader, writer *shape
	types          typeSet
}

// checker compares the subschemas of a reader and a writer.
type checker struct {
	lenient  bool        // see tolerates
	programs [2]*program // the reader's and the writer's
	shapes   map[*lib.Schema]*shape
	failed   map[comparison][]problem
	assumed  map[comparison]bool // comparisons that have succeeded or are in progress; true once the result was reused
	retry    bool                // a comparison has failed after it was assumed to succeed
	budget   limit.Budget

	outlines    map[*lib.Schema]outline
	equal       map[[2]*lib.Schema]bool // the results of same
	equalBudget limit.Budget            // once it is spent, subschemas count as changed
}

// add appends the problems found at a relative path, up to the limit on reasons.
func (c *checker) add(problems []problem, path string, found ...problem) []problem {
	for _, p := range found[:min(len(found), max(limit.Reasons-len(problems), 0))] {
		c.budget.Spend(1 + len(p.path)/32)
		if !c.tolerates(p.kind) {
			problems = append(problems, problem{p.kind, path + p.path})
		}
	}
	return problems
}

func fail(kind string) []problem { return []problem{{kind: kind}} }

// subschemas compares two subschemas. Nil stands for the schema that accepts everything.
func (c *checker) subschemas(reader, writer *lib.Schema) []problem {
	return c.check(c.shapeOf(reader), c.shapeOf(writer), anyType)
}

func (c *checker) accepts(reader, writer *lib.Schema) bool {
	return len(c.subschemas(reader, writer)) == 0
}

// check returns the reasons why the reader may reject those values of the writer that have one of the types. It wraps compare,
// caching the results and charging the budget. Its result is meaningless once the budget has run out.
func (c *checker) check(reader, writer *shape, types typeSet) []problem {
	if types &= writer.types; types == 0 || reader.form == everything || !c.budget.Spend(2) {
		return nil
	}

	key := comparison{reader, writer, types}
	if problems, ok := c.failed[key]; ok {
		return problems
	}
	if _, ok := c.assumed[key]; ok {
		c.assumed[key] = true
		return nil
	}

	if !c.budget.Spend(3) || c.unchanged(reader, writer) || !c.budget.Enter() {
		return nil
	}
	defer c.budget.Leave()

	c.assumed[key] = false
	problems := c.compare(reader, writer, types)
	if len(problems) > 0 {
		c.failed[key] = problems
		c.retry = c.retry || c.assumed[key]
		delete(c.assumed, key)
	}
	return problems
}

// compare takes the two shapes apart according to their forms, until it can compare their keywords.
func (c *checker) compare(reader, writer *shape, types typeSet) []problem {
	equalsWriter := func(part *shape) bool { return writer.form != simple && c.budget.Spend(1) && c.unchanged(part, writer) }
	switch {
	case writer.form == enumeration:
		return c.values(reader, writer, types)
	case (reader.form == anyOf || reader.form == oneOf) && slices.ContainsFunc(reader.parts, equalsWriter):
		return nil
	case writer.form == anyOf || writer.form == oneOf:
		return c.alternatives(reader, writer, types)
	case reader.form == allOf:
		return c.conjunction(reader, writer, types)
	case writer.form == allOf:
		// It is enough that one part of the writer guarantees what the reader needs.
		var closest []problem
		for _, part := range writer.parts {
			problems := c.check(reader, part, types)
			if len(problems) == 0 {
				return nil
			}
			if closest == nil || (part.form == reader.form && !writer.explicit) {
				closest = problems
			}
		}
		if reader.form != anyOf && reader.form != oneOf {
			return closest
		}
		if c.union(reader, writer, types) == nil {
			return nil
		}
		return closest
	}

	switch reader.form {
	case anyOf, oneOf:
		return c.union(reader, writer, types)
	case enumeration:
		return c.enumerated(reader, types)
	case negation:
		return c.negated(reader, writer, types)
	case conditional:
		return c.conditional(reader, writer, types)
	}

	// A writer that is a negation or a conditional is assumed to allow everything, which can only add problems.
	if writer.form != simple {
		writer = c.shapeOf(nil)
	}
	return c.simple(reader, writer, types)
}

// valid applies a subschema of either program to a value. known is false if the result depends on a pattern that cannot be evaluated.
func (c *checker) valid(s *lib.Schema, v any) (valid, known bool) {
	first, second := c.programs[0], c.programs[1]
	first.unsupported, second.unsupported = nil, nil
	_, depth := measureValue(v)
	second.weight = 2 + depth/8 // first.validate sets only its own
	valid = first.validate(s, v) == nil
	return valid, first.unsupported == nil && second.unsupported == nil
}

// values checks a writer that has a finite set of values, by validating each one.
func (c *checker) values(reader, writer *shape, types typeSet) []problem {
	for _, value := range enumValues(writer.schema) {
		if written, known := c.valid(writer.schema, value); (!written && known) || typeOf(value)&types == 0 {
			continue
		}
		if read, known := c.valid(reader.schema, value); read && known {
			continue
		}

		// The reader may reject this value. The rest only chooses the error type.
		if reader.form != enumeration {
			if problems := c.check(reader, writer.parts[0], types); len(problems) > 0 {
				return problems
			}
			return fail("TYPE_CHANGED")
		}
		if problems := c.check(reader.parts[0], writer.parts[0], types); len(problems) > 0 {
			return problems
		}
		if reader.schema.Const != nil {
			return []problem{{"ENUM_ARRAY_CHANGED", "/const"}}
		}
		if slices.ContainsFunc(reader.schema.Enum.Values, func(v any) bool { old, _ := c.valid(writer.schema, v); return !old }) {
			return []problem{{"ENUM_ARRAY_CHANGED", "/enum"}}
		}
		return []problem{{"ENUM_ARRAY_NARROWED", "/enum"}}
	}
	return nil
}

// enumerated checks a reader that has a finite set of values against a writer that does not list its own.
func (c *checker) enumerated(reader *shape, types typeSet) []problem {
	// Only null and the booleans have so few values that the reader can be tried on all of them.
	if types&^(nullType|booleanType) != 0 {
		return fail("TYPE_CHANGED")
	}
	for _, value := range []any{nil, false, true} {
		if read, _ := c.valid(reader.schema, value); !read && typeOf(value)&types != 0 {
			return fail("TYPE_CHANGED")
		}
	}
	return nil
}

// alternatives checks each alternative of the writer.
func (c *checker) alternatives(reader, writer *shape, types typeSet) []problem {
	if writer.form == anyOf && reader.form == oneOf && len(writer.parts) > 1 && len(reader.parts) > 1 {
		return fail("COMBINED_TYPE_CHANGED")
	}
	var problems []problem

	for i, part := range writer.parts {
		found := c.check(reader, part, types)
		switch {
		case len(found) == 0:
		case reader.form != anyOf && reader.form != oneOf:
			return found
		case len(reader.parts) < len(writer.parts):
			return fail("SUM_TYPE_NARROWED")
		default:
			// Confluent stops at this error type. The differences at the same position usually show the cause.
			if problems == nil {
				problems = fail("COMBINED_TYPE_SUBSCHEMAS_CHANGED")
			}
			problems = c.add(problems, "/"+string(reader.form)+"/"+strconv.Itoa(i), c.check(reader.parts[i], part, types)...)
		}
	}
	return problems
}

// union checks that, for each type, one alternative of the reader accepts all values of the writer.
func (c *checker) union(reader, writer *shape, types typeSet) []problem {
	for t := typeSet(1); t <= types; t <<= 1 {
		if t&types == 0 {
			continue
		}
		accepted := slices.ContainsFunc(reader.parts, func(part *shape) bool {
			return !c.budget.Spend(1) || (part.types&t != 0 && len(c.check(part, writer, t)) == 0)
		})
		if !accepted {
			return fail("TYPE_CHANGED")
		}
	}
	return nil
}

// conjunction checks each part of the reader.
func (c *checker) conjunction(reader, writer *shape, types typeSet) (problems []problem) {
	for _, part := range reader.parts {
		problems = c.add(problems, "", c.check(part, writer, types)...)
	}

	// Confluent has error types of its own for two schemas that both spell out an allOf.
	bothExplicit := reader.explicit && writer.form == allOf && writer.explicit
	switch {
	case len(problems) == 0 || !bothExplicit:
		return problems
	case len(reader.parts) > len(writer.parts):
		return fail("PRODUCT_TYPE_EXTENDED")
	}

	problems = fail("COMBINED_TYPE_SUBSCHEMAS_CHANGED")
	for i, part := range reader.parts {
		if len(c.check(part, writer, types)) > 0 {
			problems = c.add(problems, fmt.Sprintf("/allOf/%d", i), c.check(part, writer.parts[i], types)...)
		}
	}
	return problems
}

// negated checks a reader with "not". It must exclude none of the types, or no more than the writer's own "not" does.
func (c *checker) negated(reader, writer *shape, types typeSet) []problem {
	excluded := c.shapeOf(reader.schema.Not)
	if excluded.types&types == 0 || (writer.form == negation && len(c.check(c.shapeOf(writer.schema.Not), excluded, types)) == 0) {
		return nil
	}
	return []problem{{"NOT_TYPE_EXTENDED", "/not"}}
}

// conditional checks a reader with "if". Unless the writer has an equivalent condition, both branches must accept all its values.
func (c *checker) conditional(reader, writer *shape, types typeSet) []problem {
	then, otherwise := writer, writer
	if writer.form == conditional && c.accepts(reader.schema.If, writer.schema.If) && c.accepts(writer.schema.If, reader.schema.If) {
		then, otherwise = c.shapeOf(writer.schema.Then), c.shapeOf(writer.schema.Else)
	}
	problems := c.add(nil, "/then", c.check(c.shapeOf(reader.schema.Then), then, types)...)
	return c.add(problems, "/else", c.check(c.shapeOf(reader.schema.Else), otherwise, types)...)
}
