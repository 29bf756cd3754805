package jsonschema

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	lib "github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"

	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
	"github.com/brolga-io/brolga/internal/client/schema/limit"

	costmodel "github.com/brolga-io/brolga/internal/base/pattern"
)

// Decode returns a record without white space. It does not validate, so that invalid records can be inspected.
func (s *Schema) Decode(payload []byte, _ []int, _ bool) ([]byte, error) {
	parse := jsontree.Parse
	if !utf8.Valid(payload) {
		parse = jsontree.ParseExact // only the invalid strings get a marker
	}
	tree, err := parse(string(payload))
	if err != nil {
		return nil, err
	}
	return jsontree.Style{}.Append(nil, tree), nil
}

// Encode validates a record and returns it without white space.
func (s *Schema) Encode(text []byte, _ []int) ([]byte, error) {
	tree, err := jsontree.Parse(string(text))
	if err != nil {
		return nil, err
	}

	p, err := s.acquire(new(limit.Budget))
	if err != nil {
		return nil, fmt.Errorf("invalid JSON schema: %w", err)
	}
	defer s.programs.Put(p)

	err = p.validate(p.root, native(tree))
	if err = cmp.Or(p.budget.Err(), p.unsupported, err); err != nil {
		return nil, explain(err)
	}
	return jsontree.Style{}.Append(make([]byte, 0, len(text)), tree), nil
}

// program is a compiled schema with the state of the operation that is using it.
type program struct {
	root          *lib.Schema
	patterns      map[string]*pattern
	patternBudget costmodel.Budget
	backtrackers  int // the number of patterns that need backtracking
	compileErr    error
	order         map[string]int // the rank of each property name's first appearance, which the library does not keep

	budget      *limit.Budget
	weight      int   // the cost of one step for the current value
	unsupported error // set when the result depends on a pattern that cannot be evaluated
}

// validate applies a subschema to a value. The result is meaningless if the budget ran out or p.unsupported is set.
func (p *program) validate(s *lib.Schema, v any) error {
	size, depth := measureValue(v)
	p.weight = 2 + depth/8 // each failure keeps a copy of its path
	if !p.budget.Spend(1 + size/8 + entryCost(s)) {
		return p.budget.Err()
	}
	return s.Validate(v)
}

// measureValue returns the cost of comparing v with another value, and its depth.
func measureValue(v any) (size, depth int) {
	add := func(item any) {
		s, d := measureValue(item)
		size, depth = size+s, max(depth, d+1)
	}
	switch v := v.(type) {
	case string:
		size = len(v) / 256
	case json.Number:
		size = 2 + len(v)/16
		if strings.ContainsAny(string(v), "eE") {
			size += 8
		}
	case []any:
		for _, item := range v {
			add(item)
		}
	case map[string]any:
		for key, item := range v {
			size += len(key) / 256
			add(item)
		}
	}
	return size + 1, depth
}

// entryCost is the cost of the checks that the library makes before it calls a schema's hook.
func entryCost(s *lib.Schema) int {
	cost := 1
	for _, value := range enumValues(s) {
		if text, ok := value.(string); ok {
			cost += 1 + len(text)/256
		} else {
			size, _ := measureValue(value)
			cost += 32 * size
		}
	}
	return 1 + cost/64
}

// enumValues returns the only values that a schema's const or enum allows, or nil.
func enumValues(s *lib.Schema) []any {
	switch {
	case s.Const != nil:
		return []any{*s.Const}
	case s.Enum != nil:
		return append([]any{}, s.Enum.Values...)
	}
	return nil
}

// schemas collects the subschemas in values, which are schemas or lists of them. It skips nil and any other type, such as a boolean.
func schemas(values ...any) (found []*lib.Schema) {
	for _, value := range values {
		switch value := value.(type) {
		case *lib.Schema:
			if value != nil {
				found = append(found, value)
			}
		case []*lib.Schema:
			found = append(found, value...)
		}
	}
	return found
}

// references returns the targets of $ref, $recursiveRef and $dynamicRef.
func references(s *lib.Schema) []*lib.Schema {
	if s.DynamicRef != nil {
		return schemas(s.Ref, s.RecursiveRef, s.DynamicRef.Ref)
	}
	return schemas(s.Ref, s.RecursiveRef)
}

// inPlace returns the subschemas that apply to the same value as s.
func inPlace(s *lib.Schema) []*lib.Schema {
	found := schemas(references(s), s.AllOf, s.AnyOf, s.OneOf, s.Not, s.If, s.Then, s.Else)
	for _, name := range sortedKeys(s.Dependencies) {
		found = append(found, schemas(s.Dependencies[name])...)
	}
	for _, name := range sortedKeys(s.DependentSchemas) {
		found = append(found, s.DependentSchemas[name])
	}
	return found
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// forMembers and forItems return the subschemas that can apply to every member of an object or item of an array.
func forMembers(s *lib.Schema) []*lib.Schema {
	return schemas(slices.Collect(maps.Values(s.PatternProperties)), s.AdditionalProperties, s.UnevaluatedProperties, s.PropertyNames)
}

func forItems(s *lib.Schema) []*lib.Schema {
	_, rest := items(s)
	return schemas(rest, s.Contains, s.UnevaluatedItems)
}

// items returns the schemas of an array's leading items, and the schema or boolean for the others, in any draft.
func items(s *lib.Schema) (prefix []*lib.Schema, rest any) {
	if tuple, ok := s.Items.([]*lib.Schema); ok {
		return tuple, s.AdditionalItems
	}
	if s.Items2020 != nil {
		return s.PrefixItems, s.Items2020
	}
	return s.PrefixItems, s.Items
}

// maxChain is the maximum number of subschemas that apply to one value through each other.
const maxChain = 100

// instrument rejects reference cycles that consume no data, and makes validation charge the budget. The library cannot
// be interrupted, and a few hundred bytes of allOf and $ref can make it run for years. It does call a subschema's format
// before it descends, though, so every subschema gets a format that charges for the work ahead and fails once the
// budget is spent. Real formats are annotations, as in draft 2019-09 and later.
func (p *program) instrument(queue []*lib.Schema) error {
	const visiting = -1
	chains := map[*lib.Schema]int{} // the length of the longest chain that starts at each subschema
	var visit func(s *lib.Schema, depth int) error
	visit = func(s *lib.Schema, depth int) error {
		if chains[s] == visiting {
			return fmt.Errorf("the reference cycle through %q never reaches a property or an item", limit.Abbreviate(display(s.Location)))
		}
		if depth+chains[s] > maxChain {
			return limit.Errorf("references and combined schemas are nested more than %d levels deep", maxChain)
		}
		if chains[s] > 0 {
			return nil
		}

		chains[s] = visiting
		longest := 0
		for _, next := range inPlace(s) {
			if err := visit(next, depth+1); err != nil {
				return err
			}
			longest = max(longest, chains[next])
		}

		chains[s] = longest + 1
		// The subschemas for members and items apply to other values, and so start chains of their own.
		prefix, _ := items(s)
		queue = append(queue, slices.Concat(slices.Collect(maps.Values(s.Properties)), prefix, forMembers(s), forItems(s))...)
		return nil
	}

	for i := 0; i < len(queue); i++ {
		if err := visit(queue[i], 0); err != nil {
			return err
		}
	}

	costs := make(map[*lib.Schema]int, len(chains))
	for s := range chains {
		costs[s] = entryCost(s)
	}
	for s := range chains {
		p.hook(s, costs)
	}
	return nil
}

// hook replaces the format of a schema with one that charges the budget for applying it to a value. costs has the entryCost of each
// subschema.
func (p *program) hook(schema *lib.Schema, costs map[*lib.Schema]int) {
	sum := func(list []*lib.Schema) (total int) {
		for _, item := range list {
			total += costs[item]
		}
		return total
	}

	prefix, _ := items(schema)
	perMember, perItem := sum(forMembers(schema)), sum(forItems(schema))
	subschemas := len(inPlace(schema))
	fixed := sum(inPlace(schema))
	names := len(schema.Required)
	for _, list := range requiredDependencies(schema) {
		names += 1 + len(list)
	}
	if schema.DynamicRef != nil || schema.RecursiveRef != nil { // the target is searched among all enclosing schemas
		fixed += 100
	}

	format := &lib.Format{}
	if schema.Format != nil {
		format.Name = schema.Format.Name
	}

	format.Validate = func(v any) error {
		if p.budget.Err() != nil {
			return p.budget.Err()
		}
		cost := fixed
		switch v := v.(type) {
		case string:
			cost += len(v) / 256
		case json.Number:
			size, _ := measureValue(v)
			cost += size * (1 + subschemas) / 3
		case []any:
			cost += len(v)*perItem + sum(prefix[:min(len(prefix), len(v))]) + len(v)*subschemas/4
			if schema.UniqueItems {
				size, _ := measureValue(v)
				cost += size * min(len(v), 20) / 4
			}
		case map[string]any:
			cost += len(v)*perMember + names/4 + len(v)*(1+subschemas)/4
			for name := range v {
				cost += costs[schema.Properties[name]] + len(name)/256
			}
		}
		p.budget.Spend(cost * p.weight)
		return p.budget.Err()
	}
	schema.Format = format
}

// requiredDependencies returns the properties that the presence of each property requires, in any draft.
func requiredDependencies(s *lib.Schema) map[string][]string {
	found := map[string][]string{}
	maps.Copy(found, s.DependentRequired)
	for name, dependency := range s.Dependencies {
		if list, ok := dependency.([]string); ok {
			found[name] = slices.Concat(found[name], list)
		}
	}
	return found
}

// explain reduces the library's tree of failures to the most specific one.
func explain(err error) error {
	failure, ok := errors.AsType[*lib.ValidationError](err)
	if !ok {
		return err
	}

	failure = mostSpecific(failure)
	if mismatch, ok := failure.ErrorKind.(*kind.Pattern); ok {
		mismatch.Got = limit.Abbreviate(mismatch.Got)
	}
	text := (&lib.ValidationError{ErrorKind: failure.ErrorKind}).Error()
	err = errors.New(limit.Truncate(strings.TrimPrefix(text, "at '': "), 500))

	for _, token := range slices.Backward(failure.InstanceLocation) {
		// The location does not say whether a token is an index, so a name that looks like one is shown as one.
		if index, convErr := strconv.Atoi(token); convErr == nil && strconv.Itoa(index) == token {
			err = limit.InItem(index, err)
		} else {
			err = limit.InField(token, err)
		}
	}
	return err
}

// mostSpecific returns the deepest cause. Among equally deep ones it prefers any to a wrong type, which usually comes from
// an alternative that was not intended.
func mostSpecific(failure *lib.ValidationError) *lib.ValidationError {
	if _, names := failure.ErrorKind.(*kind.PropertyNames); names || len(failure.Causes) == 0 {
		return failure
	}

	wrongType := func(e *lib.ValidationError) int {
		if _, ok := e.ErrorKind.(*kind.Type); ok {
			return 1
		}
		return 0
	}
	causes := make([]*lib.ValidationError, len(failure.Causes))
	for i, cause := range failure.Causes {
		causes[i] = mostSpecific(cause)
	}
	return slices.MinFunc(causes, func(a, b *lib.ValidationError) int {
		return cmp.Or(len(b.InstanceLocation)-len(a.InstanceLocation), wrongType(a)-wrongType(b),
			slices.Compare(a.InstanceLocation, b.InstanceLocation))
	})
}
