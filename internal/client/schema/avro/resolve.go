package avro

import (
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// CanRead applies schema resolution to one record. Only the union branches, enum symbols and collection items that
// the record uses have to resolve, so it can succeed for schemas that are incompatible in general. Where Java's reader
// is stricter than the specification, it follows Java.
func (s *Schema) CanRead(writer *Schema, payload []byte) error {
	r := resolver{input: newInput(writer.root, payload), layouts: map[[2]*node]bool{}}
	return r.read(s.root, writer.root)
}

// resolver reads a record with its writer's schema, and checks each value against the reader's.
type resolver struct {
	input
	layouts map[[2]*node]bool // the results of sameLayout; a pair that is being compared counts as equal
}

// sameLayout reports whether two types differ at most in their namespaces. Java resolves such unions by position.
func (r *resolver) sameLayout(reader, writer *node) bool {
	pair := [2]*node{reader, writer}
	if same, known := r.layouts[pair]; known {
		return same
	}

	if !r.budget.Spend(4+len(reader.symbols)/8) || !r.budget.Enter() {
		return false
	}
	defer r.budget.Leave()

	r.layouts[pair] = true
	same := r.sameType(reader, writer) && r.sameChildren(reader, writer)
	r.layouts[pair] = same
	return same
}

// sameType compares two types without the types that they contain.
func (r *resolver) sameType(reader, writer *node) bool {
	if reader.kind != writer.kind || !namesMatch(reader, writer, &r.budget) {
		return false
	}
	return reader.size == writer.size && slices.Equal(reader.symbols, writer.symbols)
}

// sameChildren compares the layouts of the elements, branches or fields of two types of the same kind.
func (r *resolver) sameChildren(reader, writer *node) bool {
	if reader.element != nil && !r.sameLayout(reader.element, writer.element) {
		return false
	}
	if !slices.EqualFunc(reader.branches, writer.branches, r.sameLayout) {
		return false
	}
	return slices.EqualFunc(reader.fields, writer.fields, func(a, b *field) bool {
		return slices.Contains(writerFields(a, writer, &r.budget), b) && r.sameLayout(a.typ, b.typ)
	})
}

// read consumes one value. A nil reader skips it.
func (r *resolver) read(reader, writer *node) error {
	if !r.budget.Enter() {
		return r.budget.Err()
	}
	defer r.budget.Leave()

	if writer.kind == "union" {
		branch, err := r.branch(writer)
		if err != nil {
			return err
		}
		if reader != nil && (branch.kind == "enum" || branch.kind == "fixed") && r.sameLayout(reader, writer) {
			reader = branch // the reader has the same type at this position
		}
		return r.read(reader, branch)
	}

	if reader != nil {
		var err error
		if reader, err = r.match(reader, writer); err != nil {
			return err
		}
	}

	switch writer.kind {
	case "record":
		return r.record(reader, writer)
	case "array", "map":
		if reader != nil {
			reader = reader.element
		}
		return r.each(writer, func([]byte) error { return r.read(reader, writer.element) })
	}

	number, b, err := r.scalar(writer)
	switch {
	case err != nil || reader == nil:
		return err
	case reader.size != writer.size:
		return fmt.Errorf("the value has %d bytes, but %s has %d", writer.size, reader.name, reader.size)
	case reader.kind == "enum" && reader.index[writer.symbols[number]] == 0 && !reader.hasEnumDefault():
		return fmt.Errorf("the enum %s has no symbol %s and no default", reader.name, limit.Abbreviate(writer.symbols[number]))
	case reader.kind == "string" && writer.kind == "bytes" && !utf8.Valid(b):
		return errors.New("the bytes are not valid UTF-8 and cannot be read as a string")
	}
	return nil
}

// match returns the type that reads the writer's values: the reader itself, or the best branch of a union.
func (r *resolver) match(reader, writer *node) (*node, error) {
	candidates := reader.branches
	if reader.kind != "union" {
		candidates = []*node{reader}
	}

	var best *node
	for _, candidate := range candidates {
		if candidate.kind == writer.kind && candidate.name == writer.name {
			best = candidate
			break
		}
		// In a union whose layout has changed, Java finds an enum or a fixed only by its full name.
		if reader.kind == "union" && (candidate.kind == "enum" || candidate.kind == "fixed") && !r.sameFullName(candidate, writer) {
			continue
		}
		if best == nil && ((candidate.kind == writer.kind && namesMatch(candidate, writer, &r.budget)) ||
			promotable(candidate.kind, writer.kind)) {
			best = candidate
		}
	}

	switch {
	case !r.budget.Spend(len(candidates) / 8):
		return nil, r.budget.Err()
	case best != nil:
		return best, nil
	case reader.kind == "union":
		return nil, fmt.Errorf("the union has no branch for a value of type %s", writer.label())
	}
	return nil, fmt.Errorf("a value of type %s cannot be read as %s", writer.label(), reader.label())
}

// sameFullName reports whether the writer's full name is the reader's name or one of its aliases.
func (r *resolver) sameFullName(reader, writer *node) bool {
	return reader.name == writer.name || (r.budget.Spend(len(reader.aliases)/8) && slices.Contains(reader.aliases, writer.name))
}

// record consumes a record whose fields it matches with the reader's. A nil reader skips it.
func (r *resolver) record(reader, writer *node) error {
	targets := map[*field]*node{} // the reader's type for each of the writer's fields that it has
	if reader != nil {
		for _, f := range reader.fields {
			switch matches := writerFields(f, writer, &r.budget); {
			case r.budget.Err() != nil:
				return r.budget.Err()
			case len(matches) == 1 && matches[0].name != f.name && !r.sameFullName(reader, writer):
				return limit.InField(f.name, fmt.Errorf("its alias has no effect in Java unless the record has the alias %s", writer.name))
			case len(matches) == 1:
				targets[matches[0]] = f.typ
			case len(matches) > 1:
				return limit.InField(f.name, errors.New("its name and aliases match more than one field of the record"))
			case f.defaultValue == nil:
				return limit.InField(f.name, errors.New("it is missing from the record and has no default value"))
			default:
				if err := checkDefault(f.typ, f.defaultValue, true, &r.budget); err != nil {
					return limit.InField(f.name, fmt.Errorf("it is missing from the record and has an invalid default value: %w", err))
				}
			}
		}
	}

	for _, f := range writer.fields {
		if err := r.read(targets[f], f.typ); err != nil {
			return limit.InField(f.name, err)
		}
	}
	return nil
}
