package spec

import (
	"encoding/json"
	"reflect"
	"strings"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// field is a field of a struct in its JSON form.
type field struct {
	name     string
	doc      string
	optional bool
	typ      reflect.Type
}

// fields returns the fields of a struct that have a name in their JSON tag, including those of embedded structs.
func fields(t reflect.Type) []field {
	var all []field
	for i := range t.NumField() {
		f := t.Field(i)
		if f.Anonymous {
			all = append(all, fields(f.Type)...)
			continue
		}

		name, rest, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "-" || name == "" {
			continue
		}
		all = append(all, field{name: name, doc: f.Tag.Get("doc"), optional: strings.Contains(rest, "omit"), typ: f.Type})
	}
	return all
}

// shape is the JSON representation of a Go type.
type shape int

const (
	shapeAny shape = iota
	shapeBool
	shapeInteger
	shapeNumber
	shapeString
	shapeInt64 // an integer encoded as a string
	shapeEnum
	shapeList
	shapeMap
	shapeObject
)

func shapeOf(t reflect.Type) shape {
	switch {
	case t == reflect.TypeFor[jsontype.Int64]():
		return shapeInt64
	case t == reflect.TypeFor[json.RawMessage]():
		return shapeAny
	case t.Implements(reflect.TypeFor[jsontype.Enum]()):
		return shapeEnum
	}

	switch t.Kind() {
	case reflect.Bool:
		return shapeBool
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return shapeInteger
	case reflect.Float32, reflect.Float64:
		return shapeNumber
	case reflect.String:
		return shapeString
	case reflect.Slice:
		return shapeList
	case reflect.Map:
		return shapeMap
	case reflect.Struct:
		return shapeObject
	case reflect.Interface:
		return shapeAny
	}
	panic("BUG: unsupported API type " + t.String())
}

// enumValues returns the values of an enum.
func enumValues(t reflect.Type) []string {
	return reflect.Zero(t).Interface().(jsontype.Enum).Values()
}

// namedTypes collects the structs and enums that routes use, in the order of their first use.
func namedTypes(routes []Route) []reflect.Type {
	var order []reflect.Type
	seen := map[reflect.Type]bool{}
	var visit func(reflect.Type)
	visit = func(t reflect.Type) {
		for t.Kind() == reflect.Pointer {
			t = t.Elem()
		}
		switch shapeOf(t) {
		case shapeEnum:
			if !seen[t] {
				seen[t] = true
				order = append(order, t)
			}
		case shapeList, shapeMap:
			visit(t.Elem())
		case shapeObject:
			if seen[t] {
				return
			}
			seen[t] = true
			order = append(order, t)
			for _, f := range fields(t) {
				visit(f.typ)
			}
		}
	}

	for _, r := range routes {
		for _, t := range []reflect.Type{r.Query, r.Body, r.Response} {
			if t != nil {
				visit(t)
			}
		}
	}
	visit(reflect.TypeFor[view.Failure]()) // the body of every error response
	return order
}
