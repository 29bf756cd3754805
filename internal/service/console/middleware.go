package console

import (
	"fmt"
	"mime"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/service/console/login"
	"github.com/brolga-io/brolga/internal/service/console/sso"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// identity describes the caller of a request.
type identity struct {
	name     string
	address  string     // client IP address, used for rate limits
	ip       netip.Addr // address in parsed form
	session  *login.Session[*userViews]
	holder   string // see login.Session
	readOnly bool
}

// responseTimeout is the timeout for writing a response that is not a stream.
const responseTimeout = 2 * time.Minute

// contentPolicy is the Content-Security-Policy. It restricts scripts, resources and requests to the console's own
// origin.
const contentPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; font-src 'self'; " +
	"connect-src 'self'; manifest-src 'self'; base-uri 'self'; form-action 'self'; frame-ancestors 'none'; require-trusted-types-for 'script'"

// ServeHTTP sets the security headers and serves a request.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	policy := contentPolicy
	if s.opts.SSO.UseIDToken { // the logout posts a form to the provider, and the policy also applies to its redirects
		policy = strings.Replace(policy, "form-action 'self'", "form-action *", 1)
	}
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("X-Frame-Options", "DENY")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")

	c := s.newCall(&route{}, w, r)
	if err := s.admit(c); err != nil {
		c.respondError(err)
	}
}

func (s *Server) newCall(rt *route, w http.ResponseWriter, r *http.Request) *call {
	op := manage.Operation{Context: r.Context(), Target: manage.Target{Name: rt.ID}, Log: s.log}
	return &call{Operation: op, server: s, w: w, r: r, route: rt, pathValue: pathValueOf(r)}
}

// admit validates the Host header and dispatches a request to a health endpoint, the UI or the API.
func (s *Server) admit(c *call) error {
	path, ok := s.trimBasePath(c.r.URL.EscapedPath())
	switch strings.TrimSuffix(path, "/") { // as in Kafka UI, a load balancer may probe these under any host name
	case "/actuator/health", "/actuator/health/readiness":
		return c.health(s.opts.Unready, true)
	case "/actuator/health/liveness":
		return c.health(s.opts.Unhealthy, true)
	}

	if !s.isAllowedHost(c.r.Host) {
		return &failure.Error{Status: http.StatusMisdirectedRequest, Code: failure.CodeForbidden,
			Message: "This host name is not allowed.",
			Hint:    "Use an IP address or localhost, or add the name to console.allowed.hosts."}
	}
	if !ok {
		http.Redirect(c.w, c.r, s.opts.BasePath+"/", http.StatusFound)
		return nil
	}

	switch path {
	case "/healthz":
		return c.health(s.opts.Unhealthy, false)
	case "/readyz":
		return c.health(s.opts.Unready, false)
	}

	rest, isAPI := strings.CutPrefix(path, apiRoot)
	if s.opts.Locked {
		return c.locked(isAPI)
	}
	if path == sso.CallbackPath && s.logins.SSO != nil {
		return c.finishSSO()
	}
	if !isAPI || !strings.HasPrefix(rest, "/") {
		return s.page(c, path)
	}
	return s.serveAPI(c, rest)
}

// serveAPI dispatches an API request to its route.
func (s *Server) serveAPI(c *call, path string) error {
	if err := checkSameSite(c.r); err != nil {
		return err
	}

	r, ok := muxRequest(c.r, path)
	if !ok {
		return failure.NotFound("Not found.")
	}
	// The route is looked up first, because the mux's own responses for unknown paths and methods are not JSON.
	switch rt, known := findRoute(s.routes(), r); {
	case known && rt == nil:
		return &failure.Error{
			Status: http.StatusMethodNotAllowed, Code: failure.CodeInvalid,
			Message: "Method not allowed: " + wording.Clip(c.r.Method, 10) + ".",
		}
	case rt == nil:
		return failure.NotFound("Not found.")
	}

	s.routes().ServeHTTP(c.w, r)
	return nil
}

// serveRoute is the handler that the mux calls for every route.
func (s *Server) serveRoute(rt *route, w http.ResponseWriter, r *http.Request) {
	c := s.newCall(rt, w, r)
	c.memory = &lease{pool: s.memory}
	defer c.memory.end()
	c.trail = new(auditTrail)
	c.Auditor = c.trail
	defer c.auditRequest()
	if err := c.serve(); err != nil {
		c.respondError(err)
	}
}

// serve authenticates and authorizes a request, then calls the route's handler.
func (c *call) serve() error {
	s, route := c.server, c.route
	c.DryRun = route.Changes && c.r.URL.Query().Get("dryRun") == "true"

	c.setIdentity(s.identify(c.r))
	owner := c.identity.owner()
	c.memory.owner = owner
	anonymous := s.LoginRequired() && c.identity.session == nil
	// These routes are what the login page needs.
	isPublic := route.ID == "getMeta" || route.ID == "login" || route.ID == "beginSingleSignOn"
	if anonymous && !isPublic {
		return &failure.Error{Status: http.StatusUnauthorized, Code: failure.CodeUnauthenticated, Message: "Authentication required."}
	}

	if err := c.requireWritable(); err != nil {
		return err
	}
	// An HTML form on another site cannot send this content type.
	if route.Method != http.MethodGet && !hasJSONBody(c.r) {
		return &failure.Error{Status: http.StatusUnsupportedMediaType, Code: failure.CodeInvalid,
			Message: "Content-Type must be application/json."}
	}

	if route.Body != nil {
		if err := c.receiveBody(); err != nil {
			return err
		}
	}

	if !anonymous { // unauthenticated clients must not use up the slots of logged-in users
		if !s.inFlight.TryAcquire(owner, 1) {
			return failure.TooMany("The console is handling too many requests. Try again in a moment.")
		}
		defer s.inFlight.Release(owner, 1)
		defer web.KeepConn(c)()
	}

	// httptest.ResponseRecorder does not support deadlines
	_ = http.NewResponseController(c.w).SetWriteDeadline(time.Now().Add(responseTimeout))
	return c.serveUnlessOutage()
}

// requireWritable rejects a mutating request if the console or the user is read-only. Read-only mode is enforced only here and in
// requireWritableCluster.
func (c *call) requireWritable() error {
	if !c.route.Changes {
		return nil
	}
	switch {
	case c.server.opts.ReadOnly:
		return readOnlyError("The console is read-only (console.read.only).")
	case c.identity.readOnly:
		return readOnlyError(fmt.Sprintf("User %s has read-only access.", c.identity.name))
	}
	return nil
}

// requireWritableCluster rejects a mutating request if the selected cluster is read-only. It must follow selectCluster, so that it
// checks the cluster that the handler gets, and its error reveals no cluster that the caller cannot see.
func (c *call) requireWritableCluster() error {
	// Removing an added cluster changes only the console's list.
	managesList := c.route.ID == "removeCluster" && !c.server.opts.FixedClusters
	if c.route.Changes && c.cluster.ReadOnly && !managesList {
		return readOnlyError("Cluster " + c.cluster.Name + " is configured as read-only.")
	}
	return nil
}

func readOnlyError(message string) error {
	return &failure.Error{
		Status: http.StatusForbidden, Code: failure.CodeReadOnly, Message: message, Hint: "Contact the console administrator.",
	}
}

// checkSameSite rejects cross-site requests.
func checkSameSite(r *http.Request) error {
	rejected := failure.Forbidden("Cross-site requests are not allowed.")
	switch r.Header.Get("Sec-Fetch-Site") {
	case "", "same-origin", "none": // "" if the client does not send it, and "none" if the user started the request
	default:
		return rejected
	}

	origin := r.Header.Get("Origin")
	if origin == "" {
		return nil
	}
	u, err := url.Parse(origin)
	if err != nil || u.Host == "" {
		return rejected
	}
	// A proxy may have rewritten Host, so the browser's own statement takes precedence.
	if u.Host != r.Host && r.Header.Get("Sec-Fetch-Site") != "same-origin" {
		return rejected
	}
	return nil
}

// hasJSONBody reports whether a request declares its body as JSON.
func hasJSONBody(r *http.Request) bool {
	kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	return err == nil && kind == "application/json"
}

// trimBasePath removes the base path. ok is false if the path is not below it.
func (s *Server) trimBasePath(path string) (rest string, ok bool) {
	rest, ok = strings.CutPrefix(path, s.opts.BasePath)
	switch {
	case s.opts.BasePath == "":
		return path, true
	case !ok && path != "/":
		return path, true // a proxy has already removed it
	case !ok || rest == "":
		return "", false
	case rest[0] != '/':
		return path, true // the base path is only a prefix of the first segment
	}
	return rest, true
}

// health serves /healthz, /readyz and the Spring Boot actuator health endpoint. reason may be nil, and returns "" if the check passes.
func (c *call) health(reason func() string, actuator bool) error {
	why := ""
	if reason != nil {
		why = reason()
	}

	status := http.StatusOK
	if why != "" {
		status = http.StatusServiceUnavailable
	}

	if actuator {
		word := map[bool]string{true: "UP", false: "DOWN"}[why == ""]
		b, err := encode(view.Health{Status: word})
		if err != nil {
			return err
		}
		c.w.Header().Set("Content-Type", "application/vnd.spring-boot.actuator.v3+json")
		c.w.WriteHeader(status)
		return ignoreDisconnect(writeAll(c.w, b))
	}

	if why == "" {
		why = "ok"
	}
	c.w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	c.w.WriteHeader(status)
	return ignoreDisconnect(writeAll(c.w, []byte(why+"\n")))
}

// isAllowedHost reports whether the Host header of a request is acceptable.
func (s *Server) isAllowedHost(hostPort string) bool {
	return web.IsAllowedHost(hostPort, s.opts.Hosts)
}
