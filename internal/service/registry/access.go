package registry

import (
	"context"
	"net/http"
	"strings"

	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/weblogin"
	"github.com/brolga-io/brolga/internal/service/registry/store"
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
	// SASL is the login with which a broker has accepted the password, for a service that connects as its users. It may be nil.
	SASL sasl.Mechanism
	// Deleted, if set, reports whether the user has been deleted since the login. It is called for every request.
	Deleted func() bool
}

// ServeHTTP authenticates and serves a request from the network. Health checks need no login.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch path := r.URL.Path; {
	case path == "/healthz", path == "/" && s.o.PublicRoot && r.Header.Get("Authorization") == "":
		s.respond(w, r, struct{}{}, nil)
		return
	case path == "/readyz":
		s.respond(w, r, struct{}{}, s.checkReady(r.Context()))
		return
	}

	user, from, err := s.gate.Admit(w, r)
	if err != nil {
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

// request returns the ACL request for an operation on a scope. A context is the cluster, and a subject is the topic
// with its name, without the suffix -key or -value.
func (c *call) request(op auth.Operation, scope string) auth.Request {
	req := auth.Request{Principal: c.user.Principal, Host: c.from, Operation: op, Resource: auth.Cluster, Name: auth.ClusterName}
	if _, name := store.Split(scope); name != "" {
		topic, found := strings.CutSuffix(scope, "-value")
		if !found {
			topic = strings.TrimSuffix(scope, "-key")
		}
		req.Resource, req.Name = auth.Topic, topic
	}
	return req
}

// canSee reports whether the user may read a subject. It logs nothing, because listings call it for every subject.
func (c *call) canSee(subject string) bool {
	return c.allows(c.request(auth.Describe, subject))
}

// require returns an error unless the user may perform an operation on a subject or context.
func (c *call) require(op auth.Operation, scope string) error { return c.requireAs(op, scope, scope) }

// requireAs is like require for a scope that the client has called by another name. The error reveals only that name.
func (c *call) requireAs(op auth.Operation, scope, name string) error {
	req := c.request(op, scope)
	isChange := op != auth.Describe
	deniedAsReadOnly := isChange && c.user.ReadOnly
	if !deniedAsReadOnly && c.allows(req) {
		if isChange {
			c.allowed = &req
		}
		return nil
	}

	c.audit(&req, "Denied")
	if deniedAsReadOnly {
		return fail(codeForbidden, "This user is read-only.")
	}
	return fail(codeForbidden, "%s is denied operation %s on %s %s.", req.Principal, op, req.Resource, c.request(op, name).Name)
}

// audit logs a denied request or a change.
func (c *call) audit(q *auth.Request, verdict string) {
	if len(c.undecided) > 0 {
		return // the request will be repeated
	}
	c.gate.Audit(c.r, q, verdict)
}

// denyID returns the error for a schema that the user may not read. The message does not name its subject.
func (c *call) denyID(v *store.Version) error {
	q := c.request(auth.Describe, v.Subject)
	c.audit(&q, "Denied")
	return fail(codeForbidden, "%s is denied operation %s on every subject that has this schema.", q.Principal, q.Operation)
}
