package avro

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// Incompatibilities returns the reasons why reader cannot read all data of writer, as decided by Java's
// SchemaCompatibility. The reasons call the schemas readerName and writerName. The error reports an exceeded limit.
func Incompatibilities(reader, writer *Schema, readerName, writerName string) ([]string, error) {
	c := checker{results: map[[2]*node][]problem{}}
	var reasons []string
	for _, p := range c.check(reader.root, writer.root) {
		reasons = append(reasons, p.describe(readerName, writerName))
	}
	return reasons, c.budget.Err()
}

// problem is one incompatibility. Its path is a JSON pointer relative to the compared types. kind is the errorType in its message.
type problem struct{ kind, path, detail string }

func (p problem) describe(reader, writer string) string {
	path := "'/" + strings.TrimPrefix(p.path, "/") + "'"
	var text string
	switch p.kind {
	case "NAME_MISMATCH":
		text = fmt.Sprintf("The name of the schema has changed (path %s)", path)
	case "FIXED_SIZE_MISMATCH":
		text = fmt.Sprintf("The size of FIXED type field at path %s in the %s schema does not match with the %s schema", path, reader, writer)
	case "TYPE_MISMATCH":
		text = fmt.Sprintf("The type (path %s) of a field in the %s schema does not match with the %s schema", path, reader, writer)
	case "MISSING_ENUM_SYMBOLS":
		text = fmt.Sprintf("The %s schema is missing enum symbols '%s' at path %s in the %s schema", reader, p.detail, path, writer)
	case "MISSING_UNION_BRANCH":
		text = fmt.Sprintf("The %s schema is missing a type inside a union field at path %s in the %s schema", reader, path, writer)
	case "READER_FIELD_MISSING_DEFAULT_VALUE":
		text = fmt.Sprintf("The field '%s' at path %s in the %s schema has no default value and is missing in the %s schema",
			p.detail, path, reader, writer)
	default: // AMBIGUOUS_FIELD_ALIAS
		text = fmt.Sprintf("The field '%s' at path %s in the %s schema matches more than one field in the %s schema",
			p.detail, path, reader, writer)
	}
	return fmt.Sprintf("{errorType:'%s', description:'%s', additionalInfo:'%s'}", p.kind, text, p.detail)
}

type checker struct {
	results map[[2]*node][]problem // a pair that is being compared counts as compatible, which ends recursion
	budget  limit.Budget
}

// promotable reports whether the specification's schema resolution converts one primitive type to another.
func promotable(reader, writer string) bool {
	switch writer {
	case "int":
		return reader == "long" || reader == "float" || reader == "double"
	case "long":
		return reader == "float" || reader == "double"
	case "float":
		return reader == "double"
	case "string":
		return reader == "bytes"
	case "bytes":
		return reader == "string"
	}
	return false
}

// namesMatch reports whether the unqualified names are equal or the reader has the writer's name as an alias.
func namesMatch(reader, writer *node, budget *limit.Budget) bool {
	_, r := splitName(reader.name)
	_, w := splitName(writer.name)
	return r == w || (budget.Spend(len(reader.aliases)/8) && slices.Contains(reader.aliases, writer.name))
}

// writerFields returns the fields of writer that have the name or one of the aliases of f.
func writerFields(f *field, writer *node, budget *limit.Budget) []*field {
	var found []*field
	if i := writer.index[f.name]; i > 0 {
		found = append(found, writer.fields[i-1])
	}
	if !budget.Spend(1 + len(f.aliases)) {
		return found
	}
	for _, alias := range f.aliases {
		if i := writer.index[alias]; i > 0 && alias != f.name {
			found = append(found, writer.fields[i-1])
		}
	}
	return found
}

// hasEnumDefault reports whether an enum has a default that is one of its symbols.
func (n *node) hasEnumDefault() bool { return n.index[n.source.Get("default").Str()] > 0 }

// check is like compare, but charges the budget and compares each pair of named types only once. Its result is meaningless once the budget
// has run out.
func (c *checker) check(reader, writer *node) []problem {
	if !c.budget.Enter() {
		return nil
	}
	defer c.budget.Leave()

	// Only a named type can be shared or recursive.
	if reader.name == "" || reader.kind != writer.kind {
		return c.compare(reader, writer)
	}

	pair := [2]*node{reader, writer}
	problems, known := c.results[pair]
	if !known && c.budget.Spend(10) {
		c.results[pair] = nil
		problems = c.compare(reader, writer)
		c.results[pair] = problems
	}
	return problems
}

// add appends the problems found at a relative path, up to the limit on reasons.
func (c *checker) add(problems []problem, path string, found ...problem) []problem {
	for _, p := range found[:min(len(found), limit.Reasons-len(problems))] {
		c.budget.Spend(1 + len(p.path)/32)
		problems = append(problems, problem{p.kind, path + p.path, p.detail})
	}
	return problems
}

// unionReads reports whether some branch of the reader can read the writer, which is not a union.
func (c *checker) unionReads(reader, writer *node) bool {
	return slices.ContainsFunc(reader.branches, func(branch *node) bool {
		if !c.budget.Spend(1) {
			return true // end the search; Incompatibilities returns the budget's error
		}
		if branch.kind != writer.kind {
			return promotable(branch.kind, writer.kind)
		}
		return namesMatch(branch, writer, &c.budget) && len(c.check(branch, writer)) == 0
	})
}

// compare returns the reasons why reader cannot read all values of writer.
func (c *checker) compare(reader, writer *node) (problems []problem) {
	switch {
	case writer.kind == "union":
		for i, branch := range writer.branches {
			if found := c.check(reader, branch); len(found) > 0 {
				problems = c.add(problems, "/"+strconv.Itoa(i), found...)
			}
		}
		return problems
	case reader.kind == "union":
		if c.unionReads(reader, writer) {
			return nil
		}
		return []problem{{"MISSING_UNION_BRANCH", "", "reader union lacking writer type: " + strings.ToUpper(writer.kind)}}
	case promotable(reader.kind, writer.kind):
		return nil
	case reader.kind != writer.kind:
		return []problem{{"TYPE_MISMATCH", "",
			"reader type: " + strings.ToUpper(reader.kind) + " not compatible with writer type: " + strings.ToUpper(writer.kind)}}
	case reader.element != nil:
		return c.add(nil, "/"+elementKey(reader.kind), c.check(reader.element, writer.element)...)
	}

	// Both have the same kind. The checks below find nothing in a type that lacks the attribute in question.
	if !namesMatch(reader, writer, &c.budget) {
		problems = append(problems, problem{"NAME_MISMATCH", "/name", "expected: " + writer.name})
	}
	if reader.size != writer.size {
		problems = append(problems, problem{"FIXED_SIZE_MISMATCH", "/size", fmt.Sprintf("expected: %d, found: %d", writer.size, reader.size)})
	}

	if reader.kind == "enum" && !reader.hasEnumDefault() && c.budget.Spend(len(writer.symbols)) {
		missing := slices.DeleteFunc(slices.Clone(writer.symbols), func(symbol string) bool { return reader.index[symbol] > 0 })
		if len(missing) > 0 {
			slices.Sort(missing)
			list := strings.Join(missing, ", ")
			c.budget.Spend(len(list) / 32)
			problems = append(problems, problem{"MISSING_ENUM_SYMBOLS", "/symbols", "[" + limit.Truncate(list, 1000) + "]"})
		}
	}

	for i, f := range reader.fields {
		path := "/fields/" + strconv.Itoa(i)
		switch matches := writerFields(f, writer, &c.budget); {
		case len(matches) == 1:
			problems = c.add(problems, path+"/type", c.check(f.typ, matches[0].typ)...)
		case len(matches) > 1:
			problems = c.add(problems, path, problem{"AMBIGUOUS_FIELD_ALIAS", "", f.name})
		case f.defaultValue == nil:
			problems = c.add(problems, path, problem{"READER_FIELD_MISSING_DEFAULT_VALUE", "", f.name})
		}
	}
	return problems
}
