package login

import (
	"context"
	"log/slog"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/console/sso"
)

// Options configure a Store. V holds the connections of one cluster user.
type Options[V any] struct {
	UsersFile string
	Users     string // the contents of a users file, in place of UsersFile
	SSO       sso.Config
	// Clusters are the clusters in the console's configuration.
	Clusters []sampler.Options
	// Locked means that the console rejects all requests, so single sign-on need not be usable.
	Locked bool
	// Secured returns the cluster whose credentials users log in with, or nil.
	Secured func() *sampler.Sampler
	// Connect opens the connections of an authenticated user to the cluster with an ID, until ctx is canceled.
	Connect func(ctx context.Context, id string, o sampler.Options, from netip.Addr) (V, error)
	Now     func() time.Time
	Log     *slog.Logger
}

// Store authenticates users and holds their sessions. It is safe for concurrent use.
type Store[V any] struct {
	// SSO is nil without single sign-on.
	SSO *sso.Provider

	opts     Options[V]
	ctx      context.Context
	users    *users
	sessions *sessions[V]
	lockout  *auth.Lockout

	mu           sync.Mutex
	clusterUsers []*ClusterUser[V]

	running sync.WaitGroup
	closing sync.RWMutex // write-locked to set closed
	closed  bool
}

// loginTimeout is the timeout for verifying a password against a cluster.
const loginTimeout = 30 * time.Second

// New reads the users file and validates the single sign-on settings. To stop the store, cancel ctx and call Wait.
func New[V any](ctx context.Context, opts Options[V]) (*Store[V], error) {
	users, err := openUsers(opts.UsersFile)
	if opts.Users != "" {
		users.fixed = true
		users.byName, err = parseUsers([]byte(opts.Users))
	}
	if err != nil {
		return nil, err
	}

	s := &Store[V]{opts: opts, ctx: ctx, users: users, sessions: newSessions[V](opts.Now), lockout: auth.NewLockout(opts.Now)}
	return s, s.openSSO(ctx)
}

// Required reports whether users must authenticate.
func (s *Store[V]) Required() bool { return s.opts.Secured() != nil || s.users.required() }

// LogIn verifies a password and opens a session, which replaces previous unless that is nil. ctx ends only the wait for its turn.
func (s *Store[V]) LogIn(
	ctx context.Context, name, password string, from netip.Addr, previous *Session[V],
) (session *Session[V], readOnly bool, err error) {
	if !s.Required() {
		return nil, false, failure.Invalid("", "This console does not require a login.")
	}
	if !s.AcceptsPasswords() {
		return nil, false, failure.Forbidden("This console accepts only single sign-on.")
	}

	end := s.lockout.Begin(ctx, name, from)
	if end == nil {
		return nil, false, failure.TooMany("Too many failed login attempts. Try again in a minute.")
	}
	found, ok, err := s.checkPassword(name, password, from)
	end(ok, err)
	if err != nil {
		return nil, false, err
	}

	if !ok {
		s.opts.Log.Warn("Console login failed", "user", wording.Clip(name, 100), "address", from.String())
		return nil, false, &failure.Error{
			Status: http.StatusUnauthorized, Code: failure.CodeUnauthenticated, Message: "Invalid user name or password.",
		}
	}
	return s.openSession(name, found, from, previous), found.fileUser.readOnly, nil
}

// account is what a successful login has found: an entry of the users file, or a cluster user and the holder of its name.
type account[V any] struct {
	fileUser    user
	clusterUser *ClusterUser[V]
	holder      string
}

// checkPassword verifies a password against the secured cluster or, if there is none, against the users file. If it is correct, the
// caller must open a session.
func (s *Store[V]) checkPassword(name, password string, from netip.Addr) (found account[V], ok bool, err error) {
	if cluster := s.opts.Secured(); cluster != nil {
		// A client that disconnects must not cancel the check: a broker delays only failures, so the
		// client would learn the result without being counted.
		ctx, cancel := context.WithTimeout(s.ctx, loginTimeout)
		defer cancel()
		return s.checkClusterPassword(ctx, cluster, name, password, from)
	}

	if len(password) > maxPasswordLen {
		return found, false, nil
	}
	found.fileUser, ok, err = s.users.checkPassword(name, password)
	return found, ok, err
}

// openSession opens a session for an authenticated user. previous may be nil.
func (s *Store[V]) openSession(name string, found account[V], from netip.Addr, previous *Session[V]) *Session[V] {
	s.LogOut(previous)
	session := s.sessions.open(name, found)
	if found.clusterUser != nil {
		context.AfterFunc(session.ctx, func() { s.leave(found.clusterUser) })
	}
	s.opts.Log.Info("Console login succeeded", "user", wording.Clip(name, 100), "address", from.String())
	return session
}

// LogOut ends a session, which may be nil.
func (s *Store[V]) LogOut(session *Session[V]) {
	if session != nil {
		s.sessions.close(session)
	}
}

// Identify returns the session with a token, or nil. It ends a session whose single sign-on token has expired or whose
// user has been removed from the users file.
func (s *Store[V]) Identify(token string) (session *Session[V], readOnly bool) {
	if session = s.sessions.find(token); session == nil {
		return nil, false
	}

	if tokens := session.Tokens(); tokens != nil {
		if _, err := tokens.Token(); err != nil {
			s.endTokenSession(session.ClusterUser, err)
			return nil, false
		}
	}

	if session.ClusterUser != nil {
		return session, false // the cluster decides what the user may change
	}
	fileUser, ok := s.users.find(session.User)
	if !ok {
		s.sessions.close(session)
		return nil, false
	}
	return session, fileUser.readOnly
}

// AllowsConnectors reports whether the users file, if it applies to a session, lets its user access Kafka Connect.
func (s *Store[V]) AllowsConnectors(session *Session[V]) bool {
	if session == nil {
		return !s.Required()
	}
	if session.ClusterUser != nil {
		return true
	}
	fileUser, _ := s.users.find(session.User) // a user who has been removed gets the zero value, which denies access
	return fileUser.connectors
}

// KeepAlive records activity in a session, and reports whether it is still open.
func (s *Store[V]) KeepAlive(session *Session[V]) bool { return s.sessions.find(session.Token) != nil }

// Go runs f in a goroutine tracked by Wait. Once the console is closing, it returns false without running f.
func (s *Store[V]) Go(f func()) bool {
	s.closing.RLock()
	defer s.closing.RUnlock()
	if !s.closed {
		s.running.Go(f)
	}
	return !s.closed
}

// Wait prevents further calls to Go and waits for the running goroutines to exit.
func (s *Store[V]) Wait() {
	s.closing.Lock()
	s.closed = true
	s.closing.Unlock()
	s.running.Wait()
}
