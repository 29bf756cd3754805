package avro

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// mistakes yields the invalid names and defaults, which only a lenient parse accepts, each with a key that identifies it
// across versions. Defaults share one budget, because those that rely on others can be endless or exponentially large.
func (s *Schema) mistakes(yield func(string, error) bool) {
	var budget limit.Budget
	for _, typ := range s.own {
		names := append(strings.Split(typ.name, "."), typ.symbols...)
		for _, f := range typ.fields {
			names = append(names, f.name)
			if f.defaultValue == nil {
				continue
			}
			err := checkDefault(f.typ, f.defaultValue, false, &budget)
			if err != nil && !yield(typ.name+"."+f.name, fmt.Errorf("invalid default value for %s.%s: %w", typ.name, f.name, err)) {
				return
			}
		}

		for _, name := range slices.DeleteFunc(names, validName) {
			if !yield(name, fmt.Errorf("invalid name %q in the %s %s: use letters, digits and underscores, and do not start with a digit",
				limit.Abbreviate(name), typ.kind, typ.name)) {
				return
			}
		}

		symbol := typ.source.Get("default")
		unknownDefault := typ.kind == "enum" && symbol.Is(jsontree.String) && !typ.hasEnumDefault()
		if unknownDefault && !yield(typ.name+".", fmt.Errorf("the default %s is not a symbol of the enum %s", symbol.Describe(), typ.name)) {
			return
		}
	}
}

// InheritsMistakes reports whether every name and default that is invalid in s is also invalid in old.
func (s *Schema) InheritsMistakes(old *Schema) bool {
	known := maps.Collect(old.mistakes)
	for key := range maps.Collect(s.mistakes) {
		if known[key] == nil {
			return false
		}
	}
	return true
}

// validName follows Java, which allows the letters and digits of any script.
func validName(name string) bool {
	for i, r := range name {
		if r != '_' && !unicode.IsLetter(r) && (i == 0 || !unicode.IsDigit(r)) {
			return false
		}
	}
	return name != ""
}

// checkDefault validates a default as Java's parser does, which looks only at JSON types and the range of integers. If
// reading is set, enum symbols must exist too, as they must when a consumer uses the default.
func checkDefault(typ *node, value *jsontree.Value, reading bool, budget *limit.Budget) error {
	if value == nil {
		return errors.New("it is missing and has no default value")
	}
	if !budget.Enter() {
		return budget.Err()
	}
	defer budget.Leave()

	valid := accepts(typ, value)
	switch {
	case !valid: // the JSON type is wrong
	case typ.kind == "union":
		valid = slices.ContainsFunc(typ.branches, func(branch *node) bool { return checkDefault(branch, value, reading, budget) == nil })
	case typ.kind == "int" || typ.kind == "long":
		number, err := strconv.ParseInt(value.Text, 10, 64)
		valid = value.Is(jsontree.Number) && err == nil && (typ.kind == "long" || number == int64(int32(number)))
	case typ.kind == "bytes" || typ.kind == "fixed":
		valid = value.Is(jsontree.String) // accepts also allows a decimal as a number
	case typ.kind == "enum":
		valid = !reading || typ.index[value.Text] > 0
	case typ.element != nil:
		for _, item := range value.Items {
			if err := checkDefault(typ.element, item, reading, budget); err != nil {
				return err
			}
		}
	default: // a record, or a primitive that has no fields to check
		for _, f := range typ.fields {
			if err := checkDefault(f.typ, cmp.Or(value.Get(f.name), f.defaultValue), reading, budget); err != nil {
				return limit.InField(f.name, err)
			}
		}
	}

	if !valid && budget.Spend(4) {
		return mismatch(typ, value)
	}
	return budget.Err()
}
