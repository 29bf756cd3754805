package login

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/console/sso"
)

// maxTokenSessions is the maximum number of single sign-on sessions per user. Each counts towards maxClusterUsers.
const maxTokenSessions = 5

// openSSO prepares single sign-on, if it is configured. It requires a cluster that authenticates each user's token.
func (s *Store[V]) openSSO(ctx context.Context) (err error) {
	if !s.opts.SSO.Enabled() {
		err = s.opts.SSO.Validate()
	} else {
		s.SSO, err = sso.New(ctx, s.opts.SSO, s.opts.Now)
	}
	if err != nil {
		return fmt.Errorf("invalid single sign-on (OIDC) configuration: %w (KAFKA_CONSOLE_OIDC_* in a container)", err)
	}

	acceptsTokens := func(cluster sampler.Options) bool { return slices.Contains(cluster.Mechanisms, auth.OAuthBearer) }
	switch {
	case s.SSO == nil || s.opts.Locked: // nobody can log in with a token, so the cluster does not matter
	case s.opts.UsersFile != "":
		return errors.New("single sign-on cannot be combined with a users file, whose users share one Kafka identity")
	case !slices.ContainsFunc(s.opts.Clusters, acceptsTokens):
		return errors.New("single sign-on requires a cluster that accepts each user's token: set its security.protocol to SASL_SSL or " +
			"SASL_PLAINTEXT, leave out sasl.jaas.config, and leave out sasl.mechanism or set it to OAUTHBEARER. " +
			"Otherwise, remove the issuer (KAFKA_CONSOLE_OIDC_ISSUER_URL in a container)")
	}
	return nil
}

// CheckSSO logs why single sign-on would fail. The console starts regardless, and tries again at the next login.
func (s *Store[V]) CheckSSO() {
	if issuer, ok := web.ParseURL(s.opts.SSO.Issuer); ok && issuer.Scheme == "http" {
		s.opts.Log.Warn("The console's identity provider does not use https, so tokens can be intercepted", "issuer", s.opts.SSO.Issuer)
	}
	if err := s.SSO.Check(); err != nil && s.ctx.Err() == nil {
		f, _ := failure.Explain(err)
		s.opts.Log.Warn("Single sign-on is currently unavailable: " + strings.TrimSpace(f.Message+" "+f.Hint))
	}
}

// AcceptsPasswords reports whether users can log in with a password.
func (s *Store[V]) AcceptsPasswords() bool {
	cluster := s.opts.Secured()
	if s.SSO == nil || cluster == nil {
		return s.Required()
	}
	isEnabled := func(mechanism string) bool { return slices.Contains(cluster.Mechanisms, mechanism) }
	return !s.opts.SSO.Required && slices.ContainsFunc(connpool.LoginMechanisms, isEnabled)
}

// LogInWithToken authenticates to the cluster with a user's token and opens a session, which replaces previous unless
// that is nil.
func (s *Store[V]) LogInWithToken(tokens *sso.Session, from netip.Addr, previous *Session[V]) (*Session[V], error) {
	cluster := s.opts.Secured()
	opts := cluster.Options
	if listener := opts.TokenListener; listener != nil {
		opts.Bootstrap, opts.Protocol, opts.Visit = listener.Bootstrap, listener.Protocol, listener.Visit
	}
	opts.Login = &connpool.Login{Mechanism: auth.OAuthBearer, User: tokens.User, Tokens: tokens}
	if opts.Registry.UseLogin {
		opts.Registry.Token = tokens.Token
	}

	ctx, cancel := context.WithTimeout(s.ctx, loginTimeout)
	defer cancel()
	direct, _ := VisitorOptions(opts, from)
	switch err := connpool.CheckLogin(ctx, direct.Connection()); {
	case errors.Is(err, connpool.ErrMechanism):
		return nil, failure.Forbidden("The cluster does not accept tokens. Add OAUTHBEARER to the brokers' sasl.enabled.mechanisms.")
	case errors.Is(err, connpool.ErrLogin):
		return nil, tokens.Rejected()
	case err != nil:
		return nil, err
	}

	s.sessions.limitTokenSessions(tokens.User, maxTokenSessions-1) // leaves room for the new one
	clusterUser, err := s.join(cluster.ID, opts, from)
	if err != nil {
		return nil, err
	}
	found := account[V]{clusterUser: clusterUser, holder: holderOf(tokens.User, tokens.Subject, s.opts.SSO.Issuer)}
	return s.openSession(tokens.User, found, from, previous), nil
}

// refreshTokens keeps a user's token valid, and ends the session when that is no longer possible.
func (s *Store[V]) refreshTokens(clusterUser *ClusterUser[V]) {
	for {
		next, err := clusterUser.sso.Refresh()
		if err != nil {
			s.endTokenSession(clusterUser, err)
			return
		}
		select {
		case <-clusterUser.ctx.Done():
			return
		case <-time.After(min(next, recheckEvery)):
			s.sessions.expire()
		}
	}
}

func (s *Store[V]) endTokenSession(clusterUser *ClusterUser[V], cause error) {
	s.opts.Log.Info("Logging user out of the console: the token cannot be renewed", "user", wording.Clip(clusterUser.User, 100), "err", cause)
	s.sessions.closeAllOf(clusterUser)
}
