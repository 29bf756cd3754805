package console

import (
	"net/http"
	"reflect"

	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/service/console/spec"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// route is an entry in the route table: its API description and its handler.
type route struct {
	spec.Route
	serve func(*call) error
}

// routeTable collects the routes.
type routeTable struct {
	tag    string
	routes []route
}

// endpoint describes the handler of a route. Only a route with changes set is subject to read-only mode, dry runs and auditRequest.
type endpoint struct {
	form                  spec.Form
	query, body, response reflect.Type
	changes               bool
	serve                 func(*call) error
}

func (t *routeTable) add(method, path, id, doc string, e endpoint) *spec.Route {
	t.routes = append(t.routes, route{serve: e.serve, Route: spec.Route{
		Method: method, Path: path, ID: id, Doc: doc, Tag: t.tag,
		Form: e.form, Query: e.query, Body: e.body, Response: e.response, Changes: e.changes,
	}})
	return &t.routes[len(t.routes)-1].Route
}

func (t *routeTable) get(path, id, doc string, e endpoint) *spec.Route {
	e.changes = false // a GET route is never treated as a change
	return t.add(http.MethodGet, path, id, doc, e)
}

func (t *routeTable) post(path, id, doc string, e endpoint) *spec.Route {
	return t.add(http.MethodPost, path, id, doc, e)
}

func (t *routeTable) patch(path, id, doc string, e endpoint) *spec.Route {
	return t.add(http.MethodPatch, path, id, doc, e)
}

func (t *routeTable) del(path, id, doc string, e endpoint) *spec.Route {
	return t.add(http.MethodDelete, path, id, doc, e)
}

// typeOf returns the reflect.Type of T for the API description, or nil if T is the empty struct.
func typeOf[T any]() reflect.Type {
	if t := reflect.TypeFor[T](); t != reflect.TypeFor[struct{}]() {
		return t
	}
	return nil
}

// noInput returns an endpoint that takes neither query parameters nor a body.
func noInput[A any](fn func(*call) (A, error)) endpoint {
	return endpoint{form: spec.JSON, response: typeOf[A](), serve: func(c *call) error {
		return c.respond(fn(c))
	}}
}

// withQuery returns an endpoint that takes query parameters.
func withQuery[Q, A any](fn func(*call, Q) (A, error)) endpoint {
	e := withRawResponse(spec.JSON, func(c *call, q Q) error { return c.respond(fn(c, q)) })
	e.response = typeOf[A]()
	return e
}

// withBody returns an endpoint that takes a request body but does not modify the cluster.
func withBody[B, A any](fn func(*call, B) (A, error)) endpoint {
	return endpoint{form: spec.JSON, body: typeOf[B](), response: typeOf[A](), serve: func(c *call) error {
		var b B
		if err := c.readBody(&b); err != nil {
			return err
		}
		return c.respond(fn(c, b))
	}}
}

// change returns a mutating endpoint that takes a request body and supports the dryRun parameter.
func change[B, A any](fn func(*call, B) (A, error)) endpoint {
	e := withBody(fn)
	e.changes, e.query = true, typeOf[view.DryRun]()
	return e
}

// changeWithoutBody returns a mutating endpoint that takes no request body.
func changeWithoutBody[A any](fn func(*call) (A, error)) endpoint {
	e := noInput(fn)
	e.changes, e.query = true, typeOf[view.DryRun]()
	return e
}

// withName adapts an operation whose first argument is a name in the path.
func withName[B, A any](wildcard string, fn func(*manage.Operation, string, B) (A, error)) func(*call, B) (A, error) {
	return func(c *call, body B) (A, error) { return fn(&c.Operation, c.pathValue(wildcard), body) }
}

// ndjson returns an endpoint that streams its response as one JSON object per line.
func ndjson[B, E any](changes bool, fn func(*call, B, func(E) error) error) endpoint {
	e := endpoint{form: spec.NDJSON, body: typeOf[B](), response: typeOf[E](), changes: changes}
	if changes {
		e.query = typeOf[view.DryRun]()
	}
	e.serve = func(c *call) error {
		var b B
		if err := c.readBody(&b); err != nil {
			return err
		}
		out := newLineWriter(c)
		return out.finish(fn(c, b, func(e E) error { return out.write(e) }))
	}
	return e
}

// events returns an endpoint that sends server-sent events until the client disconnects.
func events[Q, E any](fn func(*call, Q, *eventWriter) error) endpoint {
	e := withRawResponse(spec.SSE, func(c *call, q Q) error { return fn(c, q, newEventWriter(c)) })
	e.response = typeOf[E]()
	return e
}

// withRawResponse returns an endpoint that takes query parameters and writes its own response, such as a file attachment.
func withRawResponse[Q any](form spec.Form, fn func(*call, Q) error) endpoint {
	return endpoint{form: form, query: typeOf[Q](), serve: func(c *call) error {
		var q Q
		if err := c.readQuery(&q); err != nil {
			return err
		}
		return fn(c, q)
	}}
}
