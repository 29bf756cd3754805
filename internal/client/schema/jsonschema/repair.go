package jsonschema

import (
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
)

// repairer rewrites a document that its meta-schema rejects but Confluent's registry accepts, into a valid one that
// allows the same values. Only the compiler sees the result.
type repairer struct {
	draft4, modern bool            // modern is 2019-09 or later
	referenced     map[string]bool // see referencedNames
	ids            map[string]bool
}

// referencedNames returns every segment of every reference in the schema and its dependencies. A member whose name and
// IDs are not among them is not the target of a reference.
func (s *Schema) referencedNames() map[string]bool {
	names := map[string]bool{}
	var walk func(v *jsontree.Value)
	walk = func(v *jsontree.Value) {
		for _, keyword := range []string{"$ref", "$dynamicRef"} {
			for _, name := range segments(v.Get(keyword).Str()) {
				names[name] = true
			}
		}
		for _, item := range v.Items {
			walk(item)
		}
	}
	for _, text := range append(slices.Collect(maps.Values(s.dependencies)), s.canonical) {
		if tree, err := jsontree.Parse(text); err == nil {
			walk(tree)
		}
	}
	return names
}

func segments(reference string) []string {
	if unescaped, err := url.PathUnescape(reference); err == nil {
		reference = unescaped
	}
	return strings.FieldsFunc(reference, func(r rune) bool { return r == '/' || r == '#' })
}

// repair rewrites a document in place. See repairer.
func repair(document map[string]any, referenced map[string]bool) {
	draft, _ := document["$schema"].(string)
	r := repairer{
		draft4:     strings.Contains(draft, "draft-04"),
		modern:     strings.Contains(draft, "draft/20"),
		referenced: referenced,
		ids:        map[string]bool{},
	}
	r.schema(document, "")
	if draft != "" {
		document["$schema"] = draft // annotations may have removed it from beside a $ref
	}

	// Confluent's registry finds definitions under either name.
	if definitions, ok := document["definitions"]; ok && document["$defs"] == nil && referenced["$defs"] {
		document["$defs"] = definitions
	}
}

// unused reports whether no reference can lead to a member.
func (r *repairer) unused(name string, v any) bool {
	object, _ := v.(map[string]any)
	for _, keyword := range []string{"$id", "id", "$anchor", "$dynamicAnchor"} {
		id, _ := object[keyword].(string)
		if parts := segments(id); len(parts) > 0 && r.referenced[parts[len(parts)-1]] {
			return false
		}
	}
	return !r.referenced[escape(name)]
}

// schema repairs a subschema, or a list of them, inside the resource that has the ID scope.
func (r *repairer) schema(v any, scope string) any {
	switch v := v.(type) {
	case bool:
		if r.draft4 && v {
			return map[string]any{}
		} else if r.draft4 {
			return map[string]any{"not": map[string]any{}}
		}
	case []any:
		for i, item := range v {
			v[i] = r.schema(item, scope)
		}
	case map[string]any:
		r.annotations(v)
		r.subschemas(v, r.identify(v, scope))
		r.constraints(v)
	}
	return v
}

// annotations removes members that have no effect on validation.
func (r *repairer) annotations(object map[string]any) {
	if draft, _ := object["$schema"].(string); !knownDraft(draft) {
		delete(object, "$schema")
	}
	for _, keyword := range []string{"$comment", "contentEncoding", "contentMediaType"} {
		delete(object, keyword)
	}
	if _, ok := object["examples"].([]any); !ok {
		delete(object, "examples")
	}
	if object["$ref"] != nil && !r.modern { // the older drafts ignore everything beside a reference
		maps.DeleteFunc(object, func(name string, v any) bool {
			return !slices.Contains([]string{"$ref", "definitions", "$defs", "default"}, name) && r.unused(name, v)
		})
	}
}

// identify removes an ID that is repeated or is a JSON pointer, and returns the scope of the object's members.
func (r *repairer) identify(object map[string]any, scope string) string {
	keyword := "$id"
	if r.draft4 {
		keyword = "id"
	}
	id, ok := object[keyword].(string)
	if !ok {
		return scope
	}

	resource, fragment, _ := strings.Cut(id, "#")
	if resource != "" {
		scope = resource
	}

	key := scope + "#" + fragment
	if r.ids[key] || strings.HasPrefix(fragment, "/") {
		delete(object, keyword)
	} else if r.modern && fragment != "" {
		// Since draft 2019-09, a fragment is declared with $anchor instead.
		object[keyword] = resource
		if r.referenced[fragment] {
			object["$anchor"] = fragment
		}
	}
	r.ids[key] = true
	return scope
}

// subschemas repairs the subschemas of an object, and removes unused definitions and empty lists of dependencies.
func (r *repairer) subschemas(object map[string]any, scope string) {
	for _, keyword := range sortedKeys(object) {
		members, _ := object[keyword].(map[string]any)
		switch keyword {
		case "definitions", "$defs":
			maps.DeleteFunc(members, r.unused)
			fallthrough
		case "properties", "patternProperties", "dependencies", "dependentSchemas", "dependentRequired":
			for _, name := range sortedKeys(members) {
				if list, ok := members[name].([]any); !ok || !strings.HasPrefix(keyword, "depend") {
					members[name] = r.schema(members[name], scope)
				} else if len(list) > 0 {
					members[name] = distinct(list)
				} else {
					delete(members, name)
				}
			}
		case "allOf", "anyOf", "oneOf", "not", "if", "then", "else", "items", "prefixItems", "contains", "propertyNames":
			object[keyword] = r.schema(object[keyword], scope)
		case "additionalProperties", "additionalItems", "unevaluatedProperties", "unevaluatedItems":
			// A boolean is valid here even in draft 4.
			if members != nil {
				r.schema(members, scope)
			}
		}
	}
}

// constraints replaces repeated elements, empty lists and negative minimums with what they mean.
func (r *repairer) constraints(object map[string]any) {
	for _, keyword := range []string{"required", "enum", "type"} {
		if list, ok := object[keyword].([]any); ok {
			object[keyword] = distinct(list)
		}
	}

	for _, keyword := range []string{"required", "allOf", "prefixItems", "items", "enum", "type", "anyOf", "oneOf"} {
		if list, ok := object[keyword].([]any); !ok || len(list) > 0 {
			continue
		}
		delete(object, keyword)
		switch keyword {
		case "enum", "type", "anyOf", "oneOf": // no value can match
			object["not"] = map[string]any{}
		case "items": // an empty tuple leaves every item to additionalItems
			if rest, ok := object["additionalItems"]; ok {
				delete(object, "additionalItems")
				if _, isBool := rest.(bool); isBool {
					rest = r.schema(rest, "")
				}
				object["items"] = rest
			}
		}
	}

	for _, keyword := range []string{"minLength", "minItems", "minProperties"} {
		if number, _ := object[keyword].(json.Number); strings.HasPrefix(string(number), "-") {
			delete(object, keyword)
		}
	}
}

// distinct removes the elements whose JSON text is repeated, in place.
func distinct(list []any) []any {
	seen := map[string]bool{}
	return slices.DeleteFunc(list, func(v any) bool {
		text, _ := json.Marshal(v)
		repeated := seen[string(text)]
		seen[string(text)] = true
		return repeated
	})
}
