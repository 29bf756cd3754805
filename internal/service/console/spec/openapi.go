package spec

import (
	"bytes"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
)

// object is a JSON object that keeps the order of its fields.
type object []pair

type pair struct {
	name  string
	value any
}

// MarshalJSON writes the fields in order.
func (o object) MarshalJSON() ([]byte, error) {
	var b bytes.Buffer
	b.WriteByte('{')
	for i, p := range o {
		if i > 0 {
			b.WriteByte(',')
		}

		name, err := json.Marshal(p.name)
		if err != nil {
			return nil, err
		}
		value, err := json.Marshal(p.value)
		if err != nil {
			return nil, err
		}
		b.Write(name)
		b.WriteByte(':')
		b.Write(value)
	}
	b.WriteByte('}')
	return b.Bytes(), nil
}

// OpenAPI returns the OpenAPI 3.1 document for routes, whose paths are relative to root.
func OpenAPI(root string, routes []Route) ([]byte, error) {
	doc := object{
		{"openapi", "3.1.0"},
		{"info", object{
			{"title", "brolga console"},
			{"version", "1"},
			{
				"description", "The HTTP API of the brolga web console. 64-bit integers are encoded as strings. Every error response has a " +
					"Failure body. Mutating requests support ?dryRun=true and require Content-Type: application/json. Cross-origin browser " +
					"requests are rejected.",
			},
		}},
		{"servers", []object{{{"url", "." + root}}}},
		{"paths", paths(routes)},
		{"components", object{{"schemas", schemas(routes)}}},
	}

	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	err := e.Encode(doc)
	return b.Bytes(), err
}

// paths groups the operations by path, in the order of the routes.
func paths(routes []Route) object {
	var all object
	for _, r := range routes {
		i := slices.IndexFunc(all, func(p pair) bool { return p.name == r.Path })
		if i < 0 {
			all = append(all, pair{r.Path, object{}})
			i = len(all) - 1
		}
		all[i].value = append(all[i].value.(object), pair{strings.ToLower(r.Method), operation(r)})
	}
	return all
}

func operation(route Route) object {
	op := object{{"operationId", route.ID}, {"tags", []string{route.Tag}}, {"summary", route.Doc}}
	if p := parameters(route); len(p) > 0 {
		op = append(op, pair{"parameters", p})
	}
	if route.Body != nil {
		op = append(op, pair{"requestBody", object{
			{"required", true},
			{"content", object{{string(JSON), object{{"schema", schema(route.Body)}}}}},
		}})
	}

	success := object{{"description", "Success"}}
	if route.Form != None {
		content := object{}
		if route.Response != nil {
			content = object{{"schema", schema(route.Response)}}
		}
		success = append(success, pair{"content", object{{string(route.Form), content}}})
	}
	failure := object{{"description", "Error"}, {"content", object{{string(JSON), object{{"schema", ref("Failure")}}}}}}
	return append(op, pair{"responses", object{{"200", success}, {"default", failure}}})
}

func parameters(route Route) []object {
	var all []object
	for _, name := range route.Names() {
		all = append(all, object{{"name", name}, {"in", "path"}, {"required", true}, {"schema", object{{"type", "string"}}}})
	}

	if route.Query != nil {
		for _, f := range fields(route.Query) {
			p := object{{"name", f.name}, {"in", "query"}}
			if f.doc != "" {
				p = append(p, pair{"description", f.doc})
			}
			all = append(all, append(p, pair{"schema", schema(f.typ)}))
		}
	}
	return all
}

// schemas returns the schemas of the structs and enums that the routes use, sorted by name.
func schemas(routes []Route) object {
	var all object
	for _, t := range namedTypes(routes) {
		if shapeOf(t) == shapeEnum {
			all = append(all, pair{t.Name(), object{{"type", "string"}, {"enum", enumValues(t)}}})
			continue
		}

		var properties object
		required := []string{} // encoded as [], not as null
		for _, f := range fields(t) {
			s := schema(f.typ)
			if f.doc != "" {
				s = described(s, f.doc)
			}
			properties = append(properties, pair{f.name, s})
			if !f.optional {
				required = append(required, f.name)
			}
		}
		all = append(all, pair{t.Name(), object{{"type", "object"}, {"properties", properties}, {"required", required}}})
	}

	slices.SortFunc(all, func(a, b pair) int { return strings.Compare(a.name, b.name) })
	return all
}

// described returns a copy of a schema with a description.
func described(s object, doc string) object {
	return append(slices.Clone(s), pair{"description", doc})
}

func ref(name string) object { return object{{"$ref", "#/components/schemas/" + name}} }

// schema returns the JSON schema of a type.
func schema(t reflect.Type) object {
	if t.Kind() == reflect.Pointer {
		s := schema(t.Elem())
		return object{{"anyOf", []object{s, {{"type", "null"}}}}}
	}

	switch shapeOf(t) {
	case shapeBool:
		return object{{"type", "boolean"}}
	case shapeInteger:
		return object{{"type", "integer"}}
	case shapeNumber:
		return object{{"type", "number"}}
	case shapeString:
		return object{{"type", "string"}}
	case shapeInt64:
		return object{{"type", "string"}, {"format", "int64"}}
	case shapeList:
		return object{{"type", "array"}, {"items", schema(t.Elem())}}
	case shapeMap:
		return object{{"type", "object"}, {"additionalProperties", schema(t.Elem())}}
	case shapeEnum, shapeObject:
		return ref(t.Name())
	}
	return object{} // any value
}
