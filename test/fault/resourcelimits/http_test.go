//go:build integration && linux

package resourcelimits

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/service/registry"
	"github.com/brolga-io/brolga/internal/service/registry/store"
)

// jsonType is the part of an OpenAPI schema that the generator needs.
type jsonType struct {
	Ref                         string `json:"$ref"`
	Type, Format                string
	Enum                        []any
	AnyOf                       []*jsonType
	Items, AdditionalProperties *jsonType
	Properties                  map[string]*jsonType
	Required                    []string
}

// typeOf describes a Go type. Members without omitempty are required.
func typeOf(t reflect.Type) *jsonType {
	switch t.Kind() {
	case reflect.Pointer:
		return typeOf(t.Elem())
	case reflect.String:
		return &jsonType{Type: "string"}
	case reflect.Bool:
		return &jsonType{Type: "boolean"}
	case reflect.Slice:
		return &jsonType{Type: "array", Items: typeOf(t.Elem())}
	case reflect.Map:
		return &jsonType{Type: "object", AdditionalProperties: typeOf(t.Elem())}
	case reflect.Struct:
		object := &jsonType{Type: "object", Properties: map[string]*jsonType{}}
		for f := range t.Fields() {
			if name, _, omitted := strings.Cut(f.Tag.Get("json"), ","); name != "" {
				object.Properties[name] = typeOf(f.Type)
				if !omitted || name == "schemaType" || name == "type" || name == "normalize" {
					object.Required = append(object.Required, name)
				}
			}
		}
		return object
	}
	return &jsonType{Type: "integer"}
}

// usualInHTTP holds the strings with which requests pass validation, by the name of the member or parameter. Others are own.
var usualInHTTP = map[string]string{
	"cluster": "brolga", "broker": "1", "partition": "0", "offset": "1", "part": "value", "producer": "0", "version": "1", "versions": "1",
	"subject": "own-value", "subjects": "own-value", "config": "own-value", "ids": "2", "name": "own-new", "format": "serialized",
}

// httpRoute is an operation of the console, the registry or the HTTP proxy.
type httpRoute struct {
	method, path string
	contentType  string // defaults to JSON
	query, body  *jsonType
	types        map[string]*jsonType // the targets of references
}

func (r *httpRoute) value(g *generator, t *jsonType, site string) any {
	name := strings.TrimPrefix(path.Ext(site), ".")
	switch {
	case name == "schemaType" || path.Base(t.Ref) == "SchemaType":
		return languages[g.variant]
	case t.Ref != "":
		return r.value(g, r.types[path.Base(t.Ref)], site)
	case t.AnyOf != nil:
		return r.value(g, t.AnyOf[0], site)
	case t.Enum != nil:
		return pick(g, t.Enum...)
	case t.Type == "object":
		return r.object(g, t, site)
	case t.Type == "array":
		var items []any
		g.each(site, func() { items = append(items, r.value(g, t.Items, site)) })
		return items
	case t.Type == "boolean":
		return false
	case t.Format == "int64":
		return fmt.Sprint(g.number(site, 0))
	case t.Type != "string" && name == "version":
		return g.number(site, 1)
	case t.Type != "string":
		return g.number(site, 0)
	case name == "schema" || name == "key_schema" || name == "value_schema":
		return g.schema(site)
	case name == "filter":
		return g.filter(site)
	case strings.HasSuffix(site, "references.subject"):
		return "own-key"
	}
	return g.str(site, cmp.Or(usualInHTTP[name], own))
}

func (r *httpRoute) object(g *generator, t *jsonType, site string) map[string]any {
	members := map[string]any{}
	for _, name := range slices.Sorted(maps.Keys(t.Properties)) {
		if slices.Contains(t.Required, name) || g.inflates(site+"."+name) || path.Base(t.Properties[name].Ref) == "SchemaType" {
			members[name] = r.value(g, t.Properties[name], site+"."+name)
		}
	}
	if t.AdditionalProperties != nil {
		g.each(site, func() { members[g.str(site+".key", "k")] = r.value(g, t.AdditionalProperties, site+".value") })
	}
	return members
}

// target returns the route as a target. root returns the URL that its path is relative to.
func (r *httpRoute) target(name string, root func(*node) string, prepare func(*node, string)) target {
	t := target{name: name, displays: r.method == "GET", variants: []int{0}, prepare: prepare}
	t.build = func(g *generator) input {
		segments := strings.Split(r.path, "/")
		for i, segment := range segments {
			if strings.HasPrefix(segment, "{") {
				name := cmp.Or(strings.Trim(segment, "{}"), segments[i-1])
				segments[i] = url.PathEscape(g.str("path."+name, cmp.Or(usualInHTTP[name], own)))
			}
		}
		query := url.Values{}
		for name, value := range r.object(g, r.query, "query") {
			items, ok := value.([]any)
			if !ok {
				items = []any{value}
			}
			for _, item := range items {
				query.Add(name, fmt.Sprint(item))
			}
		}
		var body []byte
		if r.body != nil {
			body = store.Marshal(r.value(g, r.body, "body"))
		}
		uri := strings.Join(segments, "/") + "?" + query.Encode()
		return input{len(uri) + len(body), func(n *node, user string) {
			uri := strings.Replace(uri, "/v3/clusters/brolga", "/v3/clusters/"+n.clusterID, 1)
			n.httpAs(cmp.Or(r.contentType, "application/json"), user, r.method, root(n)+uri, body)
		}}
	}
	if slices.Contains(t.survey(0).texts, "body.schema.namespace") {
		t.variants = []int{0, 1, 2}
		t.parsesSchemas = true
	}
	t.parsesSchemas = t.parsesSchemas || strings.Contains(r.contentType, "avro")
	return t
}

func consoleTargets(t *testing.T) (all []target) {
	var api struct {
		Components struct{ Schemas map[string]*jsonType }
		Paths      map[string]map[string]struct {
			OperationID string
			RequestBody struct {
				Content map[string]struct{ Schema *jsonType }
			}
			Parameters []struct {
				Name, In string
				Required bool
				Schema   *jsonType
			}
		}
	}
	if err := json.Unmarshal(must(os.ReadFile("../../../docs/reference/console-openapi.json")), &api); err != nil {
		t.Fatal(err)
	}
	for path, methods := range api.Paths {
		for method, op := range methods {
			r := &httpRoute{
				method: strings.ToUpper(method), path: path, types: api.Components.Schemas,
				query: &jsonType{Properties: map[string]*jsonType{}}, body: op.RequestBody.Content["application/json"].Schema,
			}
			for _, p := range op.Parameters {
				if p.In == "query" {
					r.query.Properties[p.Name] = p.Schema
				}
				if p.Required {
					r.query.Required = append(r.query.Required, p.Name)
				}
			}
			all = append(all, r.target("console_"+op.OperationID, func(n *node) string { return "http://" + n.console + "/api/v1" }, (*node).login))
		}
	}
	slices.SortFunc(all, func(a, b target) int { return strings.Compare(a.name, b.name) })
	return all
}

func registryTargets() (all []target) {
	type query struct {
		Subject string `json:"subject,omitempty"`
		Format  string `json:"format,omitempty"`
		Limit   int    `json:"limit,omitempty"`
	}
	for _, route := range registry.Routes() {
		r := &httpRoute{query: typeOf(reflect.TypeFor[query]())}
		r.method, r.path, _ = strings.Cut(route, " ")
		switch r.method {
		case "POST":
			r.body = typeOf(reflect.TypeFor[store.Content]())
		case "PUT":
			r.body = typeOf(reflect.TypeFor[store.Config]())
		}
		name := "registry_" + r.method + strings.NewReplacer("/", "_", "{}", "x").Replace(r.path)
		all = append(all, r.target(name, func(n *node) string { return "http://" + n.registry }, func(*node, string) {}))
	}
	return all
}
