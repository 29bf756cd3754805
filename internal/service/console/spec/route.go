package spec

import (
	"reflect"
	"regexp"
	"sync"
)

// Form is the format of a response body.
type Form string

// Response body formats.
const (
	JSON   Form = "application/json"
	NDJSON Form = "application/x-ndjson"
	SSE    Form = "text/event-stream"
	File   Form = "application/octet-stream"
	CSV    Form = "text/csv"
	None   Form = ""
)

// Route describes a route, without its handler.
type Route struct {
	Method   string
	Path     string // relative to the API's root, with variables in braces
	ID       string // operationId
	Doc      string // one or two sentences
	Tag      string // OpenAPI tag, which names the resource
	Form     Form
	Query    reflect.Type // a struct, or nil for none
	Body     reflect.Type
	Response reflect.Type // for streams, the type of an event
	// Changes is set for mutating routes, which are denied to read-only users.
	Changes bool
	// Lab is set if the route only exists in a lab.
	Lab bool
}

var pathNames = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\{([a-z]+)\}`) })

// Names returns the variables in the path.
func (r Route) Names() []string {
	var names []string
	for _, m := range pathNames().FindAllStringSubmatch(r.Path, -1) {
		names = append(names, m[1])
	}
	return names
}
