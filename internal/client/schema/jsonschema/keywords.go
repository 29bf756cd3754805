package jsonschema

import (
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"

	lib "github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// simple compares the keywords of two simple shapes, for the given types.
func (c *checker) simple(reader, writer *shape, types typeSet) (problems []problem) {
	switch missing := types &^ reader.types; {
	case missing == 0:
	case missing == fractionType && reader.types&integerType != 0: // "number" has become "integer", which has the same keywords
		problems = fail("TYPE_NARROWED")
	case len(typeNames(reader.schema)) > 1 && len(typeNames(writer.schema)) > len(typeNames(reader.schema)):
		return fail("SUM_TYPE_NARROWED")
	default:
		return fail("TYPE_CHANGED")
	}

	read, written := reader.schema, writer.schema
	if types&stringType != 0 {
		problems = append(problems, compareCounts("Length", read.MinLength, written.MinLength, read.MaxLength, written.MaxLength)...)
		if read.Pattern != nil && written.Pattern == nil {
			problems = append(problems, problem{"PATTERN_ADDED", "/pattern"})
		} else if read.Pattern != nil && read.Pattern.String() != written.Pattern.String() {
			problems = append(problems, problem{"PATTERN_CHANGED", "/pattern"})
		}
	}
	if types&(integerType|fractionType) != 0 {
		problems = append(problems, compareNumbers(read, written)...)
	}
	if types&arrayType != 0 {
		problems = c.add(problems, "", c.array(reader, writer)...)
	}
	if types&objectType != 0 {
		problems = c.add(problems, "", c.object(reader, writer)...)
	}
	return problems
}

// compareCounts compares a pair of keywords such as minLength and maxLength.
func compareCounts(noun string, readerMin, writerMin, readerMax, writerMax *int) (problems []problem) {
	name := strings.ToUpper(noun)
	switch {
	case readerMin == nil:
	case writerMin == nil:
		problems = append(problems, problem{"MIN_" + name + "_ADDED", "/min" + noun})
	case *readerMin > *writerMin:
		problems = append(problems, problem{"MIN_" + name + "_INCREASED", "/min" + noun})
	}
	switch {
	case readerMax == nil:
	case writerMax == nil:
		problems = append(problems, problem{"MAX_" + name + "_ADDED", "/max" + noun})
	case *readerMax < *writerMax:
		problems = append(problems, problem{"MAX_" + name + "_DECREASED", "/max" + noun})
	}
	return problems
}

// compareNumbers compares the bounds and the multipleOf of a reader and a writer.
func compareNumbers(reader, writer *lib.Schema) (problems []problem) {
	// sign is 1 for an upper bound. The writer's other bound on the same side can also imply the reader's.
	bound := func(keyword, name string, sign int, read, written, other *big.Rat, otherMayEqual bool) {
		switch {
		case read == nil, written != nil && read.Cmp(written)*sign >= 0: // the reader has no bound, or one that is no tighter
		case other != nil && (read.Cmp(other)*sign > 0 || (otherMayEqual && read.Cmp(other) == 0)):
		case written == nil:
			problems = append(problems, problem{name + "_ADDED", "/" + keyword})
		case sign > 0:
			problems = append(problems, problem{name + "_DECREASED", "/" + keyword})
		default:
			problems = append(problems, problem{name + "_INCREASED", "/" + keyword})
		}
	}

	bound("maximum", "MAXIMUM", 1, reader.Maximum, writer.Maximum, writer.ExclusiveMaximum, true)
	bound("minimum", "MINIMUM", -1, reader.Minimum, writer.Minimum, writer.ExclusiveMinimum, true)
	bound("exclusiveMaximum", "EXCLUSIVE_MAXIMUM", 1, reader.ExclusiveMaximum, writer.ExclusiveMaximum, writer.Maximum, false)
	bound("exclusiveMinimum", "EXCLUSIVE_MINIMUM", -1, reader.ExclusiveMinimum, writer.ExclusiveMinimum, writer.Minimum, false)

	switch {
	case reader.MultipleOf == nil:
	case writer.MultipleOf == nil:
		problems = append(problems, problem{"MULTIPLE_OF_ADDED", "/multipleOf"})
	case new(big.Rat).Quo(writer.MultipleOf, reader.MultipleOf).IsInt(): // a multiple of the writer's number is also one of the reader's
	case new(big.Rat).Quo(reader.MultipleOf, writer.MultipleOf).IsInt():
		problems = append(problems, problem{"MULTIPLE_OF_EXPANDED", "/multipleOf"})
	default:
		problems = append(problems, problem{"MULTIPLE_OF_CHANGED", "/multipleOf"})
	}
	return problems
}

// oneSided describes the problems of a property or item that only one schema declares. The other schema covers it with
// its content model, which is open if it accepts everything and closed if it accepts nothing.
func (c *checker) oneSided(noun string, added bool, model *lib.Schema, problems []problem) []problem {
	switch covering := c.shapeOf(model); {
	case len(problems) == 0:
		return nil
	case added && covering.form == everything:
		return fail(noun + "_ADDED_TO_OPEN_CONTENT_MODEL")
	case !added && covering.types == 0:
		return fail(noun + "_REMOVED_FROM_CLOSED_CONTENT_MODEL")
	case added:
		return c.add(fail(noun+"_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL"), "", problems...)
	}
	return c.add(fail(noun+"_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL"), "", problems...)
}

// remainder compares the schemas for undeclared properties or items. name is an error type's prefix.
func (c *checker) remainder(name string, reader, writer *lib.Schema) []problem {
	switch problems := c.subschemas(reader, writer); {
	case len(problems) == 0:
		return nil
	case c.shapeOf(reader).types == 0:
		return fail(name + "_REMOVED")
	case c.shapeOf(writer).form == everything:
		return fail(name + "_NARROWED")
	default:
		return problems
	}
}

// array compares the keywords for arrays: the leading items by position, then the other items, the counts and "contains".
func (c *checker) array(reader, writer *shape) (problems []problem) {
	read, written := reader.schema, writer.schema
	for i := 0; i < max(len(reader.prefix), len(writer.prefix)) && c.budget.Spend(1); i++ {
		var found []problem
		switch {
		case i >= len(writer.prefix):
			found = c.oneSided("ITEM", true, writer.rest, c.subschemas(reader.prefix[i], writer.rest))
		case i >= len(reader.prefix):
			found = c.oneSided("ITEM", false, reader.rest, c.subschemas(reader.rest, writer.prefix[i]))
		default:
			found = c.subschemas(reader.prefix[i], writer.prefix[i])
		}
		problems = c.add(problems, "/items/"+strconv.Itoa(i), found...)
	}

	switch {
	case reader.rest == nil: // the reader accepts any other item
	case reader.rest == read.UnevaluatedItems:
		problems = c.add(problems, "/unevaluatedItems", c.remainder("UNEVALUATED_ITEMS", reader.rest, writer.rest)...)
	case len(reader.prefix) > 0 || c.shapeOf(reader.rest).types == 0:
		problems = c.add(problems, "/additionalItems", c.remainder("ADDITIONAL_ITEMS", reader.rest, writer.rest)...)
	case writer.rest == nil && !c.accepts(reader.rest, nil):
		problems = append(problems, problem{"SCHEMA_ADDED", "/items"})
	default:
		problems = c.add(problems, "/items", c.subschemas(reader.rest, writer.rest)...)
	}

	problems = append(problems, compareCounts("Items", read.MinItems, written.MinItems, read.MaxItems, written.MaxItems)...)
	if read.UniqueItems && !written.UniqueItems {
		problems = append(problems, problem{"UNIQUE_ITEMS_ADDED", "/uniqueItems"})
	}

	if read.Contains == nil {
		return problems
	}
	if written.Contains == nil {
		return append(problems, problem{"SCHEMA_ADDED", "/contains"})
	}

	problems = c.add(problems, "/contains", c.subschemas(read.Contains, written.Contains)...)
	if read.MaxContains != nil { // more items could match a wider schema
		problems = c.add(problems, "/contains", c.subschemas(written.Contains, read.Contains)...)
	}
	readerMin := read.MinContains
	if readerMin == nil && written.MinContains != nil {
		readerMin = new(1) // the default of minContains
	}
	return append(problems, compareCounts("Contains", readerMin, written.MinContains, read.MaxContains, written.MaxContains)...)
}

// applicable returns the schemas that apply to a property. A pattern that cannot be evaluated might match, so a reader
// has to assume that it does, and a writer that it does not but exempts the property from additionalProperties.
func (c *checker) applicable(s *shape, name string, reading bool) []*lib.Schema {
	var found []*lib.Schema
	if schema, ok := s.properties[name]; ok {
		found = append(found, schema)
	}

	var uncertain []*lib.Schema
	for _, source := range sortedKeys(s.patterns) {
		if p := s.patterns[source]; p.Regexp.(*pattern).unsupported != nil {
			c.budget.Spend(1)
			uncertain = append(uncertain, p.schema)
		} else if p.MatchString(name) {
			found = append(found, p.schema)
		}
	}

	switch {
	case len(found) == 0 && !reading && len(uncertain) > 0:
		return []*lib.Schema{nil}
	case len(found) == 0:
		found = append(found, s.additional)
	}
	if reading {
		return append(found, uncertain...)
	}
	return found
}

// hasDefault reports whether s, or a schema that it leads to through $ref, has a default.
func hasDefault(s *lib.Schema) bool { return s != nil && (s.Default != nil || hasDefault(s.Ref)) }

func set(names []string) map[string]bool {
	found := make(map[string]bool, len(names))
	for _, name := range names {
		found[name] = true
	}
	return found
}

// object compares the keywords for objects: each property that either side declares or the reader requires, and then the rules for the
// other properties and for the object as a whole.
func (c *checker) object(reader, writer *shape) (problems []problem) {
	read, written := reader.schema, writer.schema
	if !c.budget.Spend(2*(len(reader.properties)+len(writer.properties)) + len(read.Required) + len(written.Required) + len(writer.patterns)) {
		return nil
	}

	required, wasRequired := set(read.Required), set(written.Required)
	names := maps.Clone(reader.properties)
	maps.Copy(names, writer.properties)
	for _, name := range read.Required {
		if _, declared := reader.properties[name]; !declared {
			names[name] = nil
		}
	}

	for _, name := range sortedKeys(names) {
		if c.budget.Err() != nil {
			return nil
		}

		_, inReader := reader.properties[name]
		_, inWriter := writer.properties[name]
		found, model := c.property(reader, writer, name)
		// Confluent lets a default stand in for a missing required property.
		missing := required[name] && !wasRequired[name] && !hasDefault(reader.properties[name])
		added := inReader && !inWriter
		switch {
		case added && c.shapeOf(model).form == everything && (len(found) > 0 || missing):
			noun := "OPTIONAL_PROPERTY"
			if required[name] && hasDefault(reader.properties[name]) {
				noun = "REQUIRED_PROPERTY_WITH_DEFAULT"
			} else if required[name] {
				noun = "REQUIRED_PROPERTY"
			}
			found = fail(noun + "_ADDED_TO_OPEN_CONTENT_MODEL")
		case added:
			found = c.oneSided("PROPERTY", true, model, found)
			if missing {
				found = c.add(fail("REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL"), "", found...)
			}
		default:
			if !inReader {
				found = c.oneSided("PROPERTY", false, model, found)
			}
			if missing {
				problems = c.add(problems, "/required/"+pathToken(name), fail("REQUIRED_ATTRIBUTE_ADDED")...)
			}
		}

		if len(found) > 0 {
			problems = c.add(problems, "/properties/"+pathToken(name), found...)
		}
	}

	problems = c.add(problems, "", c.undeclared(reader, writer)...)
	problems = c.add(problems, "/dependencies", c.dependencies(read, written)...)
	problems = c.add(problems, "/propertyNames", c.check(c.shapeOf(read.PropertyNames), c.shapeOf(written.PropertyNames), stringType)...)
	counts := compareCounts("Properties", read.MinProperties, written.MinProperties, read.MaxProperties, written.MaxProperties)
	return append(problems, counts...)
}

// pathToken returns a property name or a pattern as a token of a problem's path.
func pathToken(name string) string { return escape(limit.Abbreviate(name)) }

// property checks that each of the reader's schemas for a name is implied by one of the writer's. It also returns the
// schema that covers the name on the side that does not declare it.
func (c *checker) property(reader, writer *shape, name string) (problems []problem, model *lib.Schema) {
	readers, writers := c.applicable(reader, name, true), c.applicable(writer, name, false)
	for _, r := range readers {
		if !slices.ContainsFunc(writers, func(w *lib.Schema) bool { return !c.budget.Spend(1) || c.accepts(r, w) }) {
			problems = c.add(problems, "", c.subschemas(r, writers[0])...)
		}
	}

	if _, declared := reader.properties[name]; declared {
		return problems, writers[0]
	}
	return problems, readers[0]
}

// undeclared checks the properties that neither schema names. Patterns are compared as text, so different patterns
// are assumed to overlap.
func (c *checker) undeclared(reader, writer *shape) (problems []problem) {
	sources := sortedKeys(writer.patterns)
	for _, source := range sortedKeys(reader.patterns) {
		r, path := reader.patterns[source].schema, "/patternProperties/"+pathToken(source)
		if w, ok := writer.patterns[source]; ok {
			problems = c.add(problems, path, c.subschemas(r, w.schema)...)
			continue
		}
		problems = c.add(problems, path, c.oneSided("PROPERTY", true, writer.additional, c.subschemas(r, writer.additional))...)
		// A name that matches the reader's new pattern may also have matched one of the writer's.
		for i := 0; i < len(sources) && c.budget.Spend(1); i++ {
			w := writer.patterns[sources[i]]
			if !disjoint(reader.patterns[source].Regexp, w.Regexp) {
				problems = c.add(problems, path, c.oneSided("PROPERTY", true, w.schema, c.subschemas(r, w.schema))...)
			}
		}
	}

	for _, source := range sources {
		if _, ok := reader.patterns[source]; !ok {
			found := c.oneSided("PROPERTY", false, reader.additional, c.subschemas(reader.additional, writer.patterns[source].schema))
			problems = c.add(problems, "/patternProperties/"+pathToken(source), found...)
		}
	}

	if reader.additional != nil && reader.additional == reader.schema.UnevaluatedProperties {
		return c.add(problems, "/unevaluatedProperties", c.remainder("UNEVALUATED_PROPERTIES", reader.additional, writer.additional)...)
	}
	return c.add(problems, "/additionalProperties", c.remainder("ADDITIONAL_PROPERTIES", reader.additional, writer.additional)...)
}

// disjoint reports whether two patterns require different prefixes, as ^s_ and ^i_ do.
func disjoint(a, b lib.Regexp) bool {
	x, y := a.(*pattern).prefix(), b.(*pattern).prefix()
	n := min(len(x), len(y))
	return !slices.Equal(x[:n], y[:n])
}

// dependencies compares what the presence of a property demands: first other properties, and then schemas.
func (c *checker) dependencies(reader, writer *lib.Schema) (problems []problem) {
	read, written := requiredDependencies(reader), requiredDependencies(writer)
	c.budget.Spend(len(read) + len(written) + len(reader.Dependencies) + len(reader.DependentSchemas) + len(writer.Dependencies))
	for _, name := range sortedKeys(read) {
		c.budget.Spend(len(read[name]) + len(written[name]))
		now, before := set(read[name]), set(written[name])
		kind := "DEPENDENCY_ARRAY_EXTENDED"
		switch {
		case !slices.ContainsFunc(read[name], func(other string) bool { return !before[other] }):
			continue
		case len(before) == 0:
			kind = "DEPENDENCY_ARRAY_ADDED"
		case slices.ContainsFunc(written[name], func(other string) bool { return !now[other] }):
			kind = "DEPENDENCY_ARRAY_CHANGED"
		}
		problems = c.add(problems, "/"+pathToken(name), fail(kind)...)
	}

	for _, name := range slices.Concat(sortedKeys(reader.Dependencies), sortedKeys(reader.DependentSchemas)) {
		before := schemas(writer.Dependencies[name], writer.DependentSchemas[name])
		for _, now := range schemas(reader.Dependencies[name], reader.DependentSchemas[name]) {
			if len(before) > 0 {
				problems = c.add(problems, "/"+pathToken(name), c.check(c.shapeOf(now), c.shapeOf(before[0]), objectType)...)
			} else if !c.accepts(now, nil) {
				problems = c.add(problems, "/"+pathToken(name), fail("DEPENDENCY_SCHEMA_ADDED")...)
			}
		}
	}
	return problems
}

// problem is one incompatibility. Its path is a JSON pointer relative to the compared schemas.
type problem struct{ kind, path string }

func (p problem) describe(reader, writer string) string {
	is := func(suffixes ...string) bool {
		return slices.ContainsFunc(suffixes, func(suffix string) bool { return strings.HasSuffix(p.kind, suffix) })
	}

	var format string // the arguments are the path, the reader and the writer
	switch {
	case is("ADDED_TO_OPEN_CONTENT_MODEL"):
		format = "The %[3]s schema has an open content model, and the %[2]s schema adds a property or item at path '%[1]s'"
	case is("ADDED_TO_UNOPEN_CONTENT_MODEL"):
		format = "The %[2]s schema has a required property at path '%[1]s' which is missing in the %[3]s schema"
	case is("REMOVED_FROM_CLOSED_CONTENT_MODEL"):
		format = "The %[2]s schema has a closed content model and is missing a property or item present at path '%[1]s' in the %[3]s schema"
	case is("ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL"):
		format = "The property or item at path '%s' in the %s schema does not accept all that the content model of the %s schema allows"
	case is("REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL"):
		format = "The content model of the %[2]s schema does not cover the property or item at path '%[1]s' in the %[3]s schema"
	case is("_ADDED", "_REMOVED"):
		format = "The keyword at path '%s' in the %s schema is not present in the %s schema"
	case is("_INCREASED", "_EXPANDED"):
		format = "The value at path '%s' in the %s schema is more than its value in the %s schema"
	case is("_DECREASED"):
		format = "The value at path '%s' in the %s schema is less than its value in the %s schema"
	case is("PATTERN_CHANGED", "MULTIPLE_OF_CHANGED", "DEPENDENCY_ARRAY_CHANGED"):
		format = "The value at path '%s' is different between the %s and %s schema"
	case is("_EXTENDED"):
		format = "An array or combined type at path '%s' has more elements in the %s schema than the %s schema"
	case is("_NARROWED") && p.kind != "TYPE_NARROWED":
		format = "An array or combined type at path '%s' has fewer elements in the %s schema than the %s schema"
	default:
		format = "A type at path '%s' is different between the %s schema and the %s schema"
	}

	path := "#/" + limit.Truncate(strings.TrimPrefix(p.path, "/"), 1000)
	return fmt.Sprintf(`{errorType:"%s", description:"%s"}`, p.kind, fmt.Sprintf(format, path, reader, writer))
}
