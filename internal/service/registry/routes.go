package registry

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/version"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/service/registry/store"
)

// freshness says when a route catches up with the topic. Every route does so before it responds with "not found".
type freshness int

const (
	// cached routes respond from memory, because what they return cannot change.
	cached freshness = iota
	// current routes catch up first, but respond from memory if the cluster is unavailable.
	current
	// direct routes catch up themselves if they need to.
	direct
)

// route is an operation of the API. In its path, {} matches one segment.
type route struct {
	method    string
	path      []string
	freshness freshness
	handle    func(*call) (any, error)
}

func routes() (all []route) {
	add := func(pattern string, f freshness, handle func(*call) (any, error)) {
		method, path, _ := strings.Cut(pattern, " ")
		segments := strings.FieldsFunc(path, func(r rune) bool { return r == '/' })
		all = append(all, route{method: method, path: segments, freshness: f, handle: handle})
	}
	constant := func(v any) func(*call) (any, error) { return func(*call) (any, error) { return v, nil } }

	add("GET /schemas/ids/{}", cached, (*call).getByID)
	add("GET /schemas/ids/{}/schema", cached, (*call).getTextByID)
	add("GET /schemas/ids/{}/subjects", current, (*call).listSubjectsOfID)
	add("GET /schemas/ids/{}/versions", current, (*call).listVersionsOfID)
	add("GET /schemas/guids/{}", cached, (*call).getByGUID)
	add("GET /schemas/guids/{}/ids", current, (*call).listIDsOfGUID)
	add("GET /schemas/types", direct, constant([]schema.Type{schema.JSON, schema.Protobuf, schema.Avro}))
	add("GET /schemas", current, (*call).listSchemas)
	add("GET /subjects", current, (*call).listSubjects)
	add("POST /subjects/{}", current, (*call).findSchema)
	add("DELETE /subjects/{}", direct, (*call).deleteSubject)
	add("GET /subjects/{}/metadata", current, (*call).findByMetadata)
	add("GET /subjects/{}/versions", current, (*call).listVersions)
	add("POST /subjects/{}/versions", direct, (*call).register)
	add("GET /subjects/{}/versions/{}", current, (*call).getVersion)
	add("DELETE /subjects/{}/versions/{}", direct, (*call).deleteVersion)
	add("GET /subjects/{}/versions/{}/schema", current, (*call).getVersionText)
	add("GET /subjects/{}/versions/{}/referencedby", current, (*call).listReferrers)
	add("POST /compatibility/subjects/{}/versions", direct, (*call).testCompatibility)
	add("POST /compatibility/subjects/{}/versions/{}", direct, (*call).testCompatibility)
	for _, scope := range []string{"", "/{}"} {
		add("GET /config"+scope, current, (*call).getConfig)
		add("PUT /config"+scope, direct, (*call).setConfig)
		add("DELETE /config"+scope, direct, (*call).deleteConfig)
		add("GET /mode"+scope, current, (*call).getMode)
		add("PUT /mode"+scope, direct, (*call).setMode)
		add("DELETE /mode"+scope, direct, (*call).deleteMode)
	}
	add("GET /contexts", current, (*call).listContexts)
	add("DELETE /contexts/{}", direct, (*call).deleteContext)
	add("GET /", direct, constant(struct{}{}))
	add("POST /", direct, constant(struct{}{}))
	add("GET /v1/metadata/id", current, (*call).getClusterID)
	add("GET /v1/metadata/version", direct, (*call).getServerVersion)
	add("GET /v1/metadata/deployment", direct, constant(map[string][]string{"attributes": {}}))
	add("GET /brolga/status", direct, (*call).getStatus)
	add("POST /brolga/take-over", direct, (*call).takeOver)
	return all
}

// match finds the route of a request, and sets the call's path parameters and context.
func (c *call) match() (*route, error) {
	segments := make([]string, 0, 8) // the capacity also limits the path, and exceeds that of any route
	for segment := range strings.SplitSeq(c.r.URL.EscapedPath(), "/") {
		if text, err := url.PathUnescape(segment); err != nil || len(segments) == cap(segments) {
			return nil, statusError(http.StatusNotFound)
		} else if text != "" {
			segments = append(segments, text)
		}
	}

	if len(segments) > 2 && segments[0] == "contexts" {
		c.context, c.prefixed = contextName(segments[1]), true
		segments = segments[2:]
		if strings.Contains(c.context, ":") {
			return nil, fail(http.StatusBadRequest, "A context name cannot contain a colon.")
		}
	}

	method := c.r.Method
	if method == http.MethodHead {
		method = http.MethodGet
	}

	status := http.StatusNotFound
	for i := range c.routes {
		rt := &c.routes[i]
		if !slices.EqualFunc(rt.path, segments, func(pattern, segment string) bool { return pattern == segment || pattern == "{}" }) {
			continue
		}
		status = http.StatusMethodNotAllowed
		if rt.method != method {
			continue
		}

		for j, pattern := range rt.path {
			if pattern == "{}" {
				c.params = append(c.params, segments[j])
			}
		}
		return rt, nil
	}
	return nil, statusError(status)
}

// contextName returns the context that a path segment such as dev, .dev or :.dev: names.
func contextName(segment string) string {
	return store.DefaultContext + strings.TrimPrefix(strings.Trim(segment, ":"), ".")
}

func (c *call) getClusterID() (any, error) {
	clusters := map[string]string{"kafka-cluster": c.log.Status().ClusterID, "schema-registry-cluster": "schema-registry"}
	return map[string]any{"id": "", "scope": map[string]any{"path": []string{}, "clusters": clusters}}, nil
}

func (c *call) getServerVersion() (any, error) {
	build := version.Current()
	return map[string]string{"version": build.Version, "commitId": build.Commit}, nil
}

// Routes returns the method and path of every operation, such as "GET /subjects/{}/versions".
func Routes() (all []string) {
	for _, rt := range routes() {
		all = append(all, rt.method+" /"+strings.Join(rt.path, "/"))
	}
	return all
}
