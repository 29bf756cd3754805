package registry

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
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
	"github.com/brolga-io/brolga/internal/schema/limit"
	"github.com/brolga-io/brolga/internal/schema/registry/store"
	"github.com/brolga-io/brolga/internal/web"
)

// ErrCredentials is returned by Options.Authenticate for a wrong user name or password.
var ErrCredentials = errors.New("invalid credentials")

// User is an authenticated client.
type User struct {
	Principal auth.Principal
	// ReadOnly denies all changes, regardless of ACLs.
	ReadOnly bool
}

const (
	// loginLifetime is how long verified credentials are accepted without verifying them again.
	loginLifetime = 30 * time.Second
	maxLogins     = 10_000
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
	if r.URL.Path == "/readyz" {
		s.respond(w, r, struct{}{}, s.checkReady(r.Context()))
		return
	}
	peer, _ := netip.ParseAddrPort(r.RemoteAddr) // an invalid address matches no host-based ACL
	from := peer.Addr().Unmap().WithZone("")
	user, err := s.admit(r, from, hosts)
	if err != nil {
		if hasCode(err, codeUnauthenticated) {
			w.Header().Set("WWW-Authenticate", `Basic realm="Schema Registry", charset="UTF-8"`)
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
	return nil
}

// admit returns the user of a request, or the reason to reject it.
func (s *Server) admit(r *http.Request, from netip.Addr, hosts []string) (User, error) {
	anonymous := User{Principal: auth.Anonymous}
	switch {
	case s.o.Locked != "":
		return User{}, fail(codeForbidden, "%s", s.o.Locked)
	case s.origins.Check(r) != nil:
		return User{}, fail(codeForbidden, "Cross-origin requests from browsers are not allowed.")
	case s.o.Authenticate != nil:
		return s.authenticate(r, from)
	case !web.IsAllowedHost(r.Host, hosts) && !isClusterLocal(r.Host):
		return User{}, fail(codeForbidden, "The host name %.100q is not allowed. Add it to console.allowed.hosts or, for a standalone "+
			"registry, to SCHEMA_REGISTRY_ALLOWED_HOSTS.", r.Host)
	}
	return anonymous, nil
}

// isClusterLocal reports whether a host is in a domain that Kubernetes or Docker uses and nobody can register publicly.
func isClusterLocal(hostPort string) bool {
	host, _, _ := strings.Cut(strings.ToLower(hostPort), ":")
	host = strings.TrimSuffix(host, ".")
	return strings.HasSuffix(host, ".svc") || strings.HasSuffix(host, ".cluster.local") || strings.HasSuffix(host, ".internal")
}

// authenticate checks the credentials of HTTP Basic authentication. A lockout does not affect connections that have
// already logged in, just as it does not end the console's sessions.
func (s *Server) authenticate(r *http.Request, from netip.Addr) (user User, err error) {
	name, password, ok := r.BasicAuth()
	if !ok || name == "" || password == "" || len(name) > maxCredentialBytes || len(password) > maxCredentialBytes {
		return user, fail(codeUnauthenticated, "Authentication is required: use HTTP Basic authentication with your user name and password.")
	}
	l := s.logins
	mac := hmac.New(sha256.New, l.secret)
	fmt.Fprintf(mac, "%s %s:%s", from, name, password)
	digest := [sha256.Size]byte(mac.Sum(nil))
	onConn, _ := r.Context().Value(connLoginKey{}).(*atomic.Pointer[login])
	if onConn == nil {
		onConn = new(atomic.Pointer[login])
	}
	if last := onConn.Swap(nil); last == nil || last.digest != digest {
		keys := []string{"user " + name, auth.AddressKey(from)}
		if !l.lockout.Begin(keys...) {
			return user, fail(http.StatusTooManyRequests, "Too many failed logins. Try again in a minute.")
		}
		defer func() { l.lockout.End(hasCode(err, codeUnauthenticated), keys...) }()
	}
	found := l.find(digest)
	if found == nil {
		ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
		defer cancel()
		user, err := s.o.Authenticate(ctx, name, password, from)
		if errors.Is(err, ErrCredentials) {
			s.o.Log.Info("Failed authentication at the schema registry", "user", limit.Truncate(name, 100), "host", from.String())
			return User{}, fail(codeUnauthenticated, "Invalid user name or password.")
		} else if err != nil {
			s.o.Log.Warn("The schema registry failed to verify a password", "err", err)
			return User{}, fail(http.StatusServiceUnavailable, "The password cannot be verified at the moment.")
		}
		found = l.remember(user, digest)
	}
	onConn.Store(found)
	return found.User, nil
}

func (l *logins) find(digest [sha256.Size]byte) *login {
	l.mu.Lock()
	defer l.mu.Unlock()
	if found := l.recent[digest]; found != nil && l.now().Before(found.expires) {
		return found
	}
	return nil
}

func (l *logins) remember(user User, digest [sha256.Size]byte) *login {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.recent) >= maxLogins {
		clear(l.recent)
	}
	l.recent[digest] = &login{user, digest, l.now().Add(loginLifetime)}
	return l.recent[digest]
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
	return c.o.Authorize == nil || c.o.Authorize(c.request(auth.Describe, subject))
}

// require returns an error unless the user may perform an operation on a subject or context.
func (c *call) require(op auth.Operation, scope string) error {
	q := c.request(op, scope)
	if (op == auth.Describe || !c.user.ReadOnly) && (c.o.Authorize == nil || c.o.Authorize(q)) {
		if op != auth.Describe {
			c.allowed = &q
		}
		return nil
	}
	c.audit(&q, "Denied")
	if op != auth.Describe && c.user.ReadOnly {
		return fail(codeForbidden, "This user is read-only.")
	}
	return fail(codeForbidden, "%s is denied operation %s on %s %s.", q.Principal, op, q.Resource, q.Name)
}

// audit logs a denied request or a change.
func (c *call) audit(q *auth.Request, verdict string) {
	fields := []slog.Attr{
		slog.String("principal", q.Principal.String()), slog.String("verdict", verdict), slog.String("operation", q.Operation.String()),
		slog.String("host", q.Host.String()), slog.String("listener", "schema-registry"), slog.String("resourceType", q.Resource.String()),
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
