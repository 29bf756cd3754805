package console

import (
	"net/http"
	"net/url"
	"strings"
)

// routeHandler serves the requests of one route.
type routeHandler struct {
	route *route
	serve func(*route, http.ResponseWriter, *http.Request)
}

func (h routeHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) { h.serve(h.route, w, r) }

// newMux creates a mux for the routes, with paths relative to the API root. Lab routes are registered only if lab is
// true.
func newMux(routes []route, lab bool, serve func(*route, http.ResponseWriter, *http.Request)) *http.ServeMux {
	mux := http.NewServeMux()
	for i := range routes {
		if lab || !routes[i].Lab {
			mux.Handle(routes[i].Method+" "+routes[i].Path, routeHandler{&routes[i], serve})
		}
	}
	return mux
}

// muxRequest copies a request for the mux and keeps its escaped path, because a name may
// contain a slash. ok is false if the path is invalid.
func muxRequest(r *http.Request, escaped string) (copied *http.Request, ok bool) {
	path, err := url.PathUnescape(escaped)
	if err != nil || strings.Contains(path, "\x00") {
		return nil, false
	}

	segments := strings.Split(escaped, "/")
	for i, segment := range segments {
		// Browsers resolve the segments . and .. even if they are escaped, so the UI puts a comma before these names.
		if segment == ",." || segment == ",.." || strings.EqualFold(segment, "%2F") {
			segments[i] = "%00" + strings.TrimPrefix(segment, ",")
		}
	}

	u := *r.URL
	u.RawPath = strings.Join(segments, "/")
	u.Path, _ = url.PathUnescape(u.RawPath) // it is as valid as escaped
	copied = new(http.Request)
	*copied = *r
	copied.URL = &u
	return copied, true
}

// pathValueOf returns the names in the path of a request from muxRequest. That puts a NUL before the names ".", ".." and "/", which the
// mux would take for parts of the path.
func pathValueOf(r *http.Request) func(wildcard string) string {
	return func(wildcard string) string { return strings.TrimPrefix(r.PathValue(wildcard), "\x00") }
}

// findRoute returns the route for a request, or nil. known reports whether the path has a route for any method.
func findRoute(mux *http.ServeMux, r *http.Request) (rt *route, known bool) {
	if h, _ := mux.Handler(r); isRoute(h) {
		return h.(routeHandler).route, true
	}

	for _, method := range []string{http.MethodGet, http.MethodPost, http.MethodPatch, http.MethodDelete} {
		other := *r
		other.Method = method
		if h, _ := mux.Handler(&other); isRoute(h) {
			return nil, true
		}
	}
	return nil, false
}

// isRoute reports whether h serves a route, as opposed to being one of the mux's built-in error or redirect handlers.
func isRoute(h http.Handler) bool {
	_, ok := h.(routeHandler)
	return ok
}
