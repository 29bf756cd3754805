package registry

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/auth/weblogin"
	"github.com/brolga-io/brolga/internal/logging"
	"github.com/brolga-io/brolga/internal/registry/store"
	"github.com/brolga-io/brolga/internal/schema/limit"
	"github.com/brolga-io/brolga/internal/web"
)

// ErrCredentials is returned by Options.Authenticate and its relatives for wrong or missing credentials.
var ErrCredentials = weblogin.ErrCredentials

// User is an authenticated client.
type User struct {
	Principal auth.Principal
	// Login is the name in a users file, whose users share one Principal. The audit log names it instead.
	Login string
	// ReadOnly denies all changes, regardless of ACLs.
	ReadOnly bool
	// Source, if set, replaces Options.Authorize.
	Source PermissionSource
}

func (s *Server) newLogins() *weblogin.Verifier[User] {
	return weblogin.New(s.ctx, weblogin.Options[User]{
		Password: s.o.Authenticate, Report: s.reportLogin, Now: s.o.Now,
		Token: func(ctx context.Context, token string, _ netip.Addr) (User, error) {
			return s.o.AuthenticateToken(ctx, token)
		},
	})
}

// ServeHTTP authenticates and serves a request from the network.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.serveHTTP(w, r, s.o.Hosts) }

func (s *Server) serveHTTP(w http.ResponseWriter, r *http.Request, hosts []string) {
	switch r.URL.Path {
	case "/healthz":
		s.respond(w, r, struct{}{}, nil)
		return
	case "/readyz":
		s.respond(w, r, struct{}{}, s.checkReady(r.Context()))
		return
	}
	peer, _ := netip.ParseAddrPort(r.RemoteAddr) // an invalid address matches no host-based ACL
	from := peer.Addr().Unmap().WithZone("")
	user, err := s.admit(r, from, hosts)
	if err != nil {
		if hasCode(err, codeUnauthenticated) {
			w.Header().Set("WWW-Authenticate", `Basic realm="Schema Registry", charset="UTF-8"`)
			if s.o.AuthenticateToken != nil {
				w.Header().Add("WWW-Authenticate", `Bearer realm="Schema Registry"`)
			}
		}
		s.respond(w, r, nil, err)
		return
	}
	s.serve(w, r, user, from)
}

// checkReady returns an error until the topic has been read. It needs no login, so it gives no details.
func (s *Server) checkReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, staleAfter)
	defer cancel()
	if !s.log.Loaded() && s.log.CatchUp(ctx) != nil {
		return fail(http.StatusServiceUnavailable, "The schemas have not been loaded yet.")
	}
	if s.o.Ready != nil && s.o.Ready(ctx) != nil {
		return fail(http.StatusServiceUnavailable, "Permissions cannot be verified yet.")
	}
	return nil
}

// admit returns the user of a request, or the reason to reject it.
func (s *Server) admit(r *http.Request, from netip.Addr, hosts []string) (User, error) {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	switch {
	case s.o.Locked != "":
		return User{}, fail(codeForbidden, "%s", s.o.Locked)
	case s.origins.Check(r) != nil:
		return User{}, fail(codeForbidden, "Cross-origin requests from browsers are not allowed.")
	case s.o.AuthenticateToken != nil && strings.EqualFold(scheme, "Bearer"):
		return s.userOf(s.logins.Token(strings.TrimSpace(token), from))
	case s.o.Authenticate != nil && scheme != "":
		return s.userOf(s.logins.Password(r, from))
	}
	user, err := s.identify(r)
	s.auditCertificate(r, from, user, err)
	switch {
	case errors.Is(err, ErrCredentials):
		return User{}, s.loginRequired()
	case err != nil:
		return User{}, accessError(err)
	case !web.IsAllowedHost(r.Host, hosts) && !web.IsClusterLocal(r.Host):
		return User{}, fail(codeForbidden, "The host name %.100q is not allowed. Add it to console.allowed.hosts or, for a standalone "+
			"registry, to SCHEMA_REGISTRY_ALLOWED_HOSTS.", r.Host)
	}
	return user, nil
}

// identify returns the user of a request without a password or token.
func (s *Server) identify(r *http.Request) (User, error) {
	switch {
	case s.o.Identify != nil && r.TLS != nil && len(r.TLS.VerifiedChains) > 0:
		return s.o.Identify(r.TLS.VerifiedChains[0][0])
	case s.o.Identify != nil:
		return s.o.Identify(nil)
	case s.o.Authenticate != nil || s.o.AuthenticateToken != nil:
		return User{}, ErrCredentials
	}
	return User{Principal: auth.Anonymous}, nil
}

func (s *Server) loginRequired() error {
	if s.o.Authenticate == nil {
		return fail(codeUnauthenticated, "Authentication is required: send a bearer token.")
	}
	return fail(codeUnauthenticated, "Authentication is required: use HTTP Basic authentication with your user name and password.")
}

// userOf converts the result of a login.
func (s *Server) userOf(login *weblogin.Login[User], err error) (User, error) {
	switch {
	case errors.Is(err, weblogin.ErrMissing):
		return User{}, s.loginRequired()
	case errors.Is(err, weblogin.ErrLockedOut):
		return User{}, fail(http.StatusTooManyRequests, "Too many failed logins. Try again in a minute.")
	case err != nil:
		return User{}, accessError(err)
	}
	return login.User, nil
}

func (s *Server) reportLogin(a weblogin.Attempt, user User, err error) {
	switch {
	case err == nil:
		logging.AuditLogin(s.o.Audit, auditClient(user, a.From), a.Scheme)
	case errors.Is(err, weblogin.ErrLockedOut):
		logging.AuditRejectedLogin(s.o.Audit, auditClient(User{}, a.From), a.Scheme, a.Name)
	case errors.Is(err, ErrCredentials):
		logging.AuditRejectedLogin(s.o.Audit, auditClient(User{}, a.From), a.Scheme, a.Name)
		s.o.Log.Info("Failed authentication at the schema registry", "scheme", a.Scheme, "user", limit.Truncate(a.Name, 100),
			"host", a.From.String(), slog.Group(logging.AuditKey, "verdict", "Refused"))
	default:
		s.o.Log.Warn("The schema registry failed to verify credentials", "err", err)
	}
}

// request returns the ACL request for an operation on a scope. A context is the cluster, and a subject is the topic
// with its name, without the suffix -key or -value.
func (c *call) request(op auth.Operation, scope string) auth.Request {
	q := auth.Request{Principal: c.user.Principal, Host: c.from, Operation: op, Resource: auth.Cluster, Name: auth.ClusterName}
	if _, name := store.Split(scope); name != "" {
		topic, found := strings.CutSuffix(scope, "-value")
		if !found {
			topic = strings.TrimSuffix(scope, "-key")
		}
		q.Resource, q.Name = auth.Topic, topic
	}
	return q
}

// canSee reports whether the user may read a subject. It logs nothing, because listings call it for every subject.
func (c *call) canSee(subject string) bool {
	return c.allows(c.request(auth.Describe, subject))
}

// require returns an error unless the user may perform an operation on a subject or context.
func (c *call) require(op auth.Operation, scope string) error { return c.requireAs(op, scope, scope) }

// requireAs is like require for a scope that the client has called by another name. The error reveals only that name.
func (c *call) requireAs(op auth.Operation, scope, name string) error {
	q := c.request(op, scope)
	if (op == auth.Describe || !c.user.ReadOnly) && c.allows(q) {
		if op != auth.Describe {
			c.allowed = &q
		}
		return nil
	}
	c.audit(&q, "Denied")
	if op != auth.Describe && c.user.ReadOnly {
		return fail(codeForbidden, "This user is read-only.")
	}
	return fail(codeForbidden, "%s is denied operation %s on %s %s.", q.Principal, op, q.Resource, c.request(op, name).Name)
}

// audit logs a denied request or a change.
func (c *call) audit(q *auth.Request, verdict string) {
	if len(c.undecided) > 0 {
		return // the request will be repeated
	}
	fields := []slog.Attr{
		slog.String("principal", q.Principal.String()), slog.String("verdict", verdict), slog.String("operation", q.Operation.String()),
		slog.String("host", q.Host.String()), slog.String("listener", auditListener), slog.String("resourceType", q.Resource.String()),
		slog.String("resourceName", limit.Truncate(q.Name, 512)),
		slog.String("request", c.r.Method+" "+limit.Truncate(c.r.URL.RequestURI(), 512)),
	}
	if c.o.Audit != nil {
		c.o.Audit.LogAttrs(c.ctx, slog.LevelInfo, "decision", fields...)
	}
	c.o.Log.LogAttrs(c.ctx, slog.LevelInfo, "Schema registry request", fields...)
}

// denyID returns the error for a schema that the user may not read. The message does not name its subject.
func (c *call) denyID(v *store.Version) error {
	q := c.request(auth.Describe, v.Subject)
	c.audit(&q, "Denied")
	return fail(codeForbidden, "%s is denied operation %s on every subject that has this schema.", q.Principal, q.Operation)
}
