package httpproxy

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/docs"
	"github.com/brolga-io/brolga/internal/base/web"
)

// route is a method and a path. Its handler returns the body of a successful response, noContent, or nil if it has responded.
type route struct {
	method, path string
	handle       func(*call) (any, error)
}

// noContent is the result of a handler whose response has the status 204.
type noContent struct{}

// Media types.
const (
	typeJSON      = "application/json"
	typeV2        = "application/vnd.kafka.v2+json"
	typeEvents    = "text/event-stream"
	byteOrderMark = "\ufeff"
)

const (
	instancePath = "/consumers/{group}/instances/{instance}"
	recordsPath  = "/topics/{topic}/records"
)

func routes() []route {
	empty := func(*call) (any, error) { return struct{}{}, nil }
	return []route{
		{"GET", "/{$}", empty},
		{"POST", "/{$}", empty},
		{"GET", "/openapi.json", func(*call) (any, error) { return json.RawMessage(docs.HTTPProxyOpenAPI), nil }},
		{"POST", recordsPath, (*call).postRecord},
		{"GET", recordsPath, (*call).streamRecords},

		{"GET", "/brokers", (*call).listBrokers},
		{"GET", "/topics", (*call).listTopics},
		{"GET", "/topics/{topic}", (*call).describeTopic},
		{"POST", "/topics/{topic}", (*call).produceV2},
		{"GET", "/topics/{topic}/partitions", (*call).listPartitions},
		{"GET", "/topics/{topic}/partitions/{partition}", (*call).describePartition},
		{"POST", "/topics/{topic}/partitions/{partition}", (*call).produceV2},
		{"GET", "/topics/{topic}/partitions/{partition}/offsets", (*call).describeOffsets},

		{"POST", "/consumers/{group}", (*call).createInstance},
		{"DELETE", instancePath, withInstance((*call).deleteInstance)},
		{"POST", instancePath + "/subscription", withInstance((*call).subscribe)},
		{"GET", instancePath + "/subscription", withInstance((*call).subscription)},
		{"DELETE", instancePath + "/subscription", withInstance((*call).unsubscribe)},
		{"POST", instancePath + "/assignments", withInstance((*call).assign)},
		{"GET", instancePath + "/assignments", withInstance((*call).assignment)},
		{"POST", instancePath + "/positions", withInstance((*call).seek)},
		{"POST", instancePath + "/positions/beginning", withInstance(seekTo(earliest))},
		{"POST", instancePath + "/positions/end", withInstance(seekTo(latest))},
		{"POST", instancePath + "/offsets", withInstance((*call).commit)},
		{"GET", instancePath + "/offsets", withInstance((*call).listCommitted)},
		{"GET", instancePath + "/records", withInstance((*call).poll)},

		{"GET", "/v3/clusters", (*call).listClusters},
		{"GET", "/v3/clusters/{cluster}", (*call).describeCluster},
		{"POST", "/v3/clusters/{cluster}/topics/{topic}/records", (*call).produceV3},
	}
}

// resource is the handlers of a path, by method.
type resource map[string]func(*call) (any, error)

// ServeHTTP records the match in the call, which the mux receives in place of a response writer.
func (res resource) ServeHTTP(w http.ResponseWriter, _ *http.Request) { w.(*call).resource = res }

// newMux returns a mux that only finds the resource of a path. dispatch handles the methods, so that errors have JSON bodies.
func (s *Server) newMux() *http.ServeMux {
	mux := http.NewServeMux()
	byPath := map[string]resource{}
	for _, rt := range routes() {
		if byPath[rt.path] == nil {
			byPath[rt.path] = resource{}
			mux.Handle(rt.path, byPath[rt.path])
		}
		byPath[rt.path][rt.method] = rt.handle
	}
	mux.Handle("/", resource{}) // unknown paths
	return mux
}

// serveHTTP serves a request to a listener.
func (s *Server) serveHTTP(w http.ResponseWriter, r *http.Request) {
	c := &call{Server: s, ResponseWriter: w, request: r, control: http.NewResponseController(w), contentType: typeJSON}
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Vary", "Origin")
	_ = c.control.SetWriteDeadline(time.Time{}) // that of the connection's previous response

	if r.URL.Path == "/healthz" || r.URL.Path == "/readyz" {
		c.respond(struct{}{}, nil)
		return
	}

	s.counts.requests.Add(1)
	if err := s.checkSite(w.Header(), r); err != nil {
		c.respond(nil, err)
		return
	}

	if len(r.URL.Path) > 1 {
		r.URL.Path = strings.TrimSuffix(r.URL.Path, "/")
		r.URL.RawPath = strings.TrimSuffix(r.URL.RawPath, "/")
	}
	s.mux.ServeHTTP(c, r)
	if c.resource == nil {
		return // the mux has redirected to a clean path
	}

	if !s.beginTask() {
		c.respond(nil, errClosing)
		return
	}
	defer s.running.Done()
	defer c.release()
	c.respond(c.dispatch())
}

var errClosing = fail(http.StatusServiceUnavailable, "The proxy is shutting down.")

// dispatch admits the caller, opens the session, and returns the result of the request's handler.
func (c *call) dispatch() (_ any, err error) {
	path := c.request.URL.Path
	isV3 := strings.HasPrefix(path, "/v3/")
	isV2 := !isV3 && c.request.Pattern != recordsPath && path != "/openapi.json"
	if isV2 && c.request.Header.Get("Accept") != typeJSON {
		c.contentType = typeV2
	}

	// HEAD must not consume records or start a stream.
	handle := c.resource[c.request.Method]
	if c.request.Method == http.MethodHead && !strings.HasSuffix(c.request.Pattern, "/records") {
		handle = c.resource[http.MethodGet]
	}

	methods := func() string { return strings.Join(slices.Sorted(maps.Keys(c.resource)), ", ") }
	switch {
	case c.request.Method == http.MethodOptions: // a preflight request has no credentials
		c.Header().Set("Access-Control-Allow-Methods", methods())
		c.Header().Set("Access-Control-Allow-Headers", cmp.Or(c.request.Header.Get("Access-Control-Request-Headers"), "Content-Type"))
		c.Header().Set("Access-Control-Max-Age", "600")
		return noContent{}, nil
	case len(c.resource) == 0 && isV3:
		return nil, fail(http.StatusNotImplemented, "Of API v3, only the cluster list and the produce endpoint are implemented, not "+
			"records:batch or the administrative endpoints. For those, use the brolga command, the console or a Kafka admin client.")
	case len(c.resource) == 0:
		return nil, fail(http.StatusNotFound, "There is no such endpoint. See /openapi.json.")
	case handle == nil:
		c.Header().Set("Allow", methods())
		return nil, fail(http.StatusMethodNotAllowed, "This endpoint accepts only %s.", methods())
	}

	if c.identity, err = c.admit(c.request); err != nil {
		return nil, err
	}
	if c.request.ContentLength == 0 {
		// The request is complete and admitted. Keeping its connection for an instant stops it from counting as unauthenticated.
		done := web.KeepConn(c.request.Context())
		done()
	}
	if c.ReadOnly && c.request.Method == http.MethodPost {
		return nil, fail(codeForbidden, "This user is read-only.")
	}

	if c.session, err = c.openSession(c.identity); err != nil {
		return nil, err
	}
	c.hold(c.session.release)
	return handle(c)
}
