package registry

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/logging"
	"github.com/brolga-io/brolga/internal/schema/limit"
	"github.com/brolga-io/brolga/internal/schema/registry/store"
	"github.com/brolga-io/brolga/internal/web"
)

// ErrCredentials is returned by Options.Authenticate and its relatives for wrong or missing credentials.
var ErrCredentials = errors.New("invalid credentials")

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

const (
	// loginLifetime is how long verified credentials are accepted without verifying them again.
	loginLifetime = 30 * time.Second
	// maxLogins limits the remembered logins, each of which can retain a token of 32 KiB.
	maxLogins = 2000
	// maxCredentialBytes limits a user name and a password, each.
	maxCredentialBytes = 1024
)

// logins remembers verified credentials, because clients send them with every request.
type logins struct {
	now     func() time.Time
	lockout *auth.Lockout
	secret  []byte

	mu     sync.Mutex
	recent map[[sha256.Size]byte]*login
}

type login struct {
	User
	digest  [sha256.Size]byte // of the credentials and the address
	expires time.Time
}

func newLogins(now func() time.Time) *logins {
	return &logins{now: now, lockout: auth.NewLockout(now), secret: []byte(rand.Text()), recent: map[[sha256.Size]byte]*login{}}
}

// connLoginKey is the context key of a connection's last login.
type connLoginKey struct{}

func (l *logins) connContext(ctx context.Context) context.Context {
	return context.WithValue(ctx, connLoginKey{}, new(atomic.Pointer[login]))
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
		return s.authenticateToken(strings.TrimSpace(token), from)
	case s.o.Authenticate != nil && scheme != "":
		return s.authenticate(r, from)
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

// authenticate checks the credentials of HTTP Basic authentication. A lockout does not affect connections that have
// already logged in, just as it does not end the console's sessions.
func (s *Server) authenticate(r *http.Request, from netip.Addr) (User, error) {
	name, password, ok := r.BasicAuth()
	if !ok || name == "" || password == "" || len(name) > maxCredentialBytes || len(password) > maxCredentialBytes {
		return User{}, s.loginRequired()
	}
	a := attempt{
		scheme: "Basic", name: name, from: from, digest: s.logins.digest(fmt.Sprintf("Basic %s %s:%s", from, name, password)),
		check: func(ctx context.Context) (User, error) { return s.o.Authenticate(ctx, name, password, from) },
		end:   func(bool, error) {},
	}
	onConn, _ := r.Context().Value(connLoginKey{}).(*atomic.Pointer[login])
	if onConn == nil {
		onConn = new(atomic.Pointer[login])
	}
	if last := onConn.Swap(nil); last == nil || last.digest != a.digest {
		a.end = s.logins.lockout.Begin(name, from)
	}
	found, err := s.verify(a)
	if err != nil {
		return User{}, err
	}
	onConn.Store(found)
	return found.User, nil
}

// authenticateToken checks a bearer token. Tokens cannot be guessed, so a lockout does not affect those that have been accepted.
func (s *Server) authenticateToken(token string, from netip.Addr) (User, error) {
	a := attempt{
		scheme: "Bearer", from: from, digest: s.logins.digest(fmt.Sprintf("Bearer %s %s", from, token)), notAfter: tokenExpiry(token),
		check: func(ctx context.Context) (User, error) { return s.o.AuthenticateToken(ctx, token) },
		end:   func(bool, error) {},
	}
	if !s.logins.wasAccepted(a.digest) {
		a.end = s.logins.lockout.BeginToken(from)
	}
	found, err := s.verify(a)
	if err != nil {
		return User{}, err
	}
	return found.User, nil
}

// tokenExpiry returns the expiration time that a JWT claims, or the zero time. It is only used to shorten a login.
func tokenExpiry(token string) time.Time {
	_, rest, _ := strings.Cut(token, ".")
	encoded, _, _ := strings.Cut(rest, ".")
	text, err := base64.RawURLEncoding.DecodeString(encoded)
	var claims struct{ Exp float64 }
	if err != nil || json.Unmarshal(text, &claims) != nil || claims.Exp == 0 {
		return time.Time{}
	}
	return time.Unix(int64(claims.Exp), 0)
}

// attempt is a login with a password or a token.
type attempt struct {
	scheme, name string
	from         netip.Addr
	digest       [sha256.Size]byte
	notAfter     time.Time // zero if the credentials do not expire
	check        func(context.Context) (User, error)
	end          func(accepted bool, err error) // from auth.Lockout; nil during a lockout
}

// verify checks credentials, unless they were accepted recently.
func (s *Server) verify(a attempt) (*login, error) {
	if a.end == nil {
		logging.AuditRejectedLogin(s.o.Audit, auditClient(User{}, a.from), a.scheme, a.name)
		return nil, fail(http.StatusTooManyRequests, "Too many failed logins. Try again in a minute.")
	}
	if found := s.logins.find(a.digest); found != nil {
		a.end(true, nil)
		return found, nil
	}
	// A client that disconnects must not cancel the check: a broker delays only failures, so the client would learn the
	// result without being counted.
	ctx, cancel := context.WithTimeout(s.ctx, requestTimeout)
	defer cancel()
	user, err := a.check(ctx)
	if errors.Is(err, ErrCredentials) {
		a.end(false, nil)
		s.logins.forget(a.digest)
		logging.AuditRejectedLogin(s.o.Audit, auditClient(User{}, a.from), a.scheme, a.name)
		s.o.Log.Info("Failed authentication at the schema registry", "scheme", a.scheme, "user", limit.Truncate(a.name, 100),
			"host", a.from.String(), slog.Group(logging.AuditKey, "verdict", "Refused"))
		return nil, accessError(err)
	}
	defer a.end(err == nil, err)
	if err != nil {
		s.o.Log.Warn("The schema registry failed to verify credentials", "err", err)
		return nil, accessError(err)
	}
	logging.AuditLogin(s.o.Audit, auditClient(user, a.from), a.scheme)
	return s.logins.remember(user, a), nil
}

func (l *logins) digest(credentials string) [sha256.Size]byte {
	mac := hmac.New(sha256.New, l.secret)
	mac.Write([]byte(credentials))
	return [sha256.Size]byte(mac.Sum(nil))
}

// wasAccepted reports whether credentials were valid when they were last verified.
func (l *logins) wasAccepted(digest [sha256.Size]byte) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.recent[digest] != nil
}

func (l *logins) forget(digest [sha256.Size]byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.recent, digest)
}

func (l *logins) find(digest [sha256.Size]byte) *login {
	l.mu.Lock()
	defer l.mu.Unlock()
	if found := l.recent[digest]; found != nil && l.now().Before(found.expires) {
		return found
	}
	return nil
}

func (l *logins) remember(user User, a attempt) *login {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.recent) >= maxLogins {
		clear(l.recent)
	}
	found := &login{user, a.digest, l.now().Add(loginLifetime)}
	if !a.notAfter.IsZero() && a.notAfter.Before(found.expires) {
		found.expires = a.notAfter
	}
	l.recent[a.digest] = found
	return found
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
