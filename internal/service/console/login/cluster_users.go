package login

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/service/console/sso"
)

// ClusterUser is a cluster user with one set of credentials. Sessions with the same credentials share it. The user
// accesses the cluster over connections authenticated with those credentials, so the cluster alone decides what is allowed.
type ClusterUser[V any] struct {
	connpool.Login
	Views    V               // the user's connections, from Options.Connect
	sso      *sso.Session    // Login.Tokens; nil for a password
	from     netip.Addr      // client address of the first login
	sessions int             // guarded by Store.mu
	recheck  chan struct{}   // asks watch to verify the password now
	ctx      context.Context // canceled by stop when the last session ends
	stop     context.CancelFunc
}

const (
	// recheckEvery is the interval at which credentials are verified again. Open connections survive a password change,
	// so without this check a session would too.
	recheckEvery = time.Minute
	// maxClusterUsers is the maximum number of logged-in users. It bounds the total memory and request load of their
	// samplers.
	maxClusterUsers = 100
)

// checkClusterPassword verifies a password against the cluster and returns the account, for which the caller must open a session. ok is
// false if the cluster rejects the credentials.
func (s *Store[V]) checkClusterPassword(
	ctx context.Context, cluster *sampler.Sampler, name, password string, from netip.Addr,
) (found account[V], ok bool, err error) {
	if name == "" || password == "" || len(password) > manage.MaxPasswordBytes {
		return found, false, nil
	}

	// A user may have credentials for only some of the mechanisms, so a rejection is final only after the last one.
	for _, mechanism := range connpool.LoginMechanisms {
		if !slices.Contains(cluster.Mechanisms, mechanism) {
			continue
		}

		opts := cluster.Options
		opts.Login = &connpool.Login{Mechanism: mechanism, User: name, Password: password}
		if opts.Registry.UseLogin {
			opts.Registry.User, opts.Registry.Password = name, password
		}

		direct, _ := VisitorOptions(opts, from)
		var salt atomic.Value // the client may open further connections in the background
		connection := direct.Connection()
		connection.OnSalt = func(received string) { salt.Store(received) }
		err := connpool.CheckLogin(ctx, connection)
		if errors.Is(err, connpool.ErrLogin) {
			continue
		}
		if err != nil {
			return found, false, err
		}

		received, _ := salt.Load().(string) // PLAIN has none
		found.holder = holderOf(name, password, received)
		found.clusterUser, err = s.join(cluster.ID, opts, from)
		return found, err == nil, err
	}
	return found, false, nil
}

// join finds or creates the user with the given credentials and increments its session count.
func (s *Store[V]) join(clusterID string, opts sampler.Options, from netip.Addr) (*ClusterUser[V], error) {
	s.Recheck(opts.Login.User) // if the password has changed, end the sessions that use the old one

	s.mu.Lock()
	defer s.mu.Unlock()
	if i := slices.IndexFunc(s.clusterUsers, func(other *ClusterUser[V]) bool { return other.Login == *opts.Login }); i >= 0 {
		s.clusterUsers[i].sessions++
		return s.clusterUsers[i], nil
	}
	if len(s.clusterUsers) >= maxClusterUsers {
		return nil, failure.TooMany("The maximum number of logged-in users has been reached. Try again later.")
	}

	ctx, stop := context.WithCancel(s.ctx)
	clusterUser := &ClusterUser[V]{Login: *opts.Login, from: from, sessions: 1, recheck: make(chan struct{}, 1), ctx: ctx, stop: stop}
	clusterUser.sso, _ = clusterUser.Tokens.(*sso.Session) // nil for a password
	var err error
	if clusterUser.Views, err = s.opts.Connect(ctx, clusterID, opts, from); err != nil {
		stop()
		return nil, err
	}

	s.clusterUsers = append(s.clusterUsers, clusterUser)
	s.Go(func() { s.watch(clusterUser, opts) })
	return clusterUser, nil
}

// leave decrements a user's session count. The user's connections are closed when it reaches zero.
func (s *Store[V]) leave(clusterUser *ClusterUser[V]) {
	s.mu.Lock()
	defer s.mu.Unlock()
	clusterUser.sessions--
	if clusterUser.sessions > 0 {
		return
	}

	s.clusterUsers = slices.DeleteFunc(s.clusterUsers, func(other *ClusterUser[V]) bool { return other == clusterUser })
	clusterUser.stop()
}

// watch ends a user's sessions once the cluster no longer accepts the password, or the token cannot be renewed. It also ends the expired
// sessions of all users, which may never send another request.
func (s *Store[V]) watch(clusterUser *ClusterUser[V], opts sampler.Options) {
	if clusterUser.sso != nil {
		s.refreshTokens(clusterUser)
		return
	}

	opts, _ = VisitorOptions(opts, clusterUser.from)
	tick := time.NewTicker(recheckEvery)
	defer tick.Stop()
	for {
		select {
		case <-clusterUser.ctx.Done():
			return
		case <-tick.C:
		case <-clusterUser.recheck:
		}

		s.sessions.expire()
		// Other errors, such as an unreachable cluster, say nothing about the password.
		if err := connpool.CheckLogin(clusterUser.ctx, opts.Connection()); errors.Is(err, connpool.ErrLogin) {
			s.opts.Log.Info("Logging user out of the console: the cluster no longer accepts the password",
				"user", wording.Clip(clusterUser.User, 100))
			s.sessions.closeAllOf(clusterUser)
		}
	}
}

// Recheck triggers an immediate verification of a user's password. It does not affect single sign-on.
func (s *Store[V]) Recheck(user string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, clusterUser := range s.clusterUsers {
		if clusterUser.User != user {
			continue
		}
		sched.Notify(clusterUser.recheck)
	}
}
