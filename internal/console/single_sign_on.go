package console

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/console/failure"
	"github.com/brolga-io/brolga/internal/console/sampler"
	"github.com/brolga-io/brolga/internal/console/sso"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/console/wording"
	"github.com/brolga-io/brolga/internal/ratelimit"
	"github.com/brolga-io/brolga/internal/web"
)

const (
	// loginCookie holds a login in progress.
	loginCookie = "brolga_login"
	// loginErrorCookie carries the error of a failed login to the login page. In a URL, anyone could choose the text.
	loginErrorCookie = "brolga_login_error"
	// maxTokenSessions is the maximum number of single sign-on sessions per user. Each counts towards maxClusterUsers.
	maxTokenSessions = 5
	// loggedFailuresPerMinute limits the log entries for failed logins, which anyone can cause.
	loggedFailuresPerMinute = 60
)

// openSSO prepares single sign-on, if it is configured. It requires a cluster that authenticates each user's token.
func (s *Server) openSSO(ctx context.Context) (err error) {
	if !s.o.SSO.Enabled() {
		err = s.o.SSO.Validate()
	} else {
		s.sso, err = sso.New(ctx, s.o.SSO, s.now)
		s.ssoFailures = ratelimit.New(s.now, loggedFailuresPerMinute/time.Minute.Seconds(), time.Minute)
	}
	switch {
	case err != nil:
		return fmt.Errorf("invalid single sign-on (OIDC) configuration: %w", err)
	case s.sso == nil || s.o.Locked:
	case s.o.UsersFile != "":
		return errors.New("single sign-on cannot be combined with a users file, whose users share one Kafka identity")
	case !slices.ContainsFunc(s.o.Clusters, func(o ClusterOptions) bool { return slices.Contains(o.Mechanisms, auth.OAuthBearer) }):
		return errors.New("single sign-on requires a cluster that accepts each user's token: set its security.protocol to SASL_SSL or " +
			"SASL_PLAINTEXT, leave out sasl.jaas.config, and leave out sasl.mechanism or set it to OAUTHBEARER")
	}
	return nil
}

// checkSSO logs why single sign-on would fail. The console starts regardless, and tries again at the next login.
func (s *Server) checkSSO() {
	if issuer, ok := web.ParseURL(s.o.SSO.Issuer); ok && issuer.Scheme == "http" {
		s.log.Warn("The console's identity provider does not use https, so tokens can be intercepted", "issuer", s.o.SSO.Issuer)
	}
	if err := s.sso.Check(); err != nil && s.clusters.ctx.Err() == nil {
		f, _ := failure.Explain(err)
		s.log.Warn("Single sign-on is currently unavailable: " + strings.TrimSpace(f.Message+" "+f.Hint))
	}
}

// acceptsPasswords reports whether users can log in with a password.
func (s *Server) acceptsPasswords() bool {
	k := s.clusters.secured()
	if s.sso == nil || k == nil {
		return s.LoginRequired()
	}
	return !s.o.SSO.Required && slices.ContainsFunc(sampler.LoginMechanisms, func(m string) bool { return slices.Contains(k.Mechanisms, m) })
}

// beginSSO starts a login with the identity provider.
func (c *call) beginSSO(in view.SSORequest) (view.SSORedirect, error) {
	if c.s.sso == nil {
		return view.SSORedirect{}, failure.NotFound("Single sign-on is not configured.")
	}
	scheme := "http://"
	if c.isHTTPS() {
		scheme = "https://"
	}
	origin := scheme + c.r.Host
	if sent := c.r.Header.Get("Origin"); sent != "" { // validated by checkSameSite, and correct even if a proxy rewrites Host
		origin = sent
	}
	to, pending, err := c.s.sso.Begin(origin+c.basePath(), in.Next)
	if err != nil {
		return view.SSORedirect{}, err
	}
	// The provider's redirect is a cross-site navigation, which would not carry a Strict cookie.
	c.writeCookie(loginCookie, pending, int(sso.LoginTime.Seconds()), http.SameSiteLaxMode)
	return view.SSORedirect{URL: to}, nil
}

// finishSSO handles the provider's redirect. It sends the browser to the console, with a session or with an error.
func (c *call) finishSSO() error {
	if c.r.Method != http.MethodGet {
		return &failure.Error{Status: http.StatusMethodNotAllowed, Code: failure.CodeInvalid, Message: "Only GET is allowed."}
	}
	c.identity = c.s.identify(c.r)
	pending := ""
	if cookie, err := c.r.Cookie(loginCookie); err == nil {
		pending = cookie.Value
	}
	tokens, next, err := c.s.sso.Finish(c, pending, c.r.URL.Query())
	var user *clusterUser
	if err == nil {
		c.writeCookie(loginCookie, "", -1, http.SameSiteLaxMode)
		user, err = c.s.clusterUsers.logInWithToken(tokens, c.identity.ip)
	}
	if err == nil {
		c.openSession(user.User, user)
	} else {
		_, problem := c.explainError(err)
		problem.Message = wording.Clip(problem.Message, 800)
		if c.s.ssoFailures.Allow() {
			c.s.log.Warn("Console single sign-on failed", "reason", problem.Message, "address", c.identity.address)
		}
		c.writeCookie(loginErrorCookie, c.s.sso.Seal(loginErrorCookie, problem), 60, http.SameSiteStrictMode)
	}
	c.w.Header().Set("Location", c.basePath()+next)
	c.w.WriteHeader(http.StatusSeeOther)
	return nil
}

// takeLoginError returns the error that finishSSO left for this browser, or nil.
func (c *call) takeLoginError() *view.Problem {
	cookie, err := c.r.Cookie(loginErrorCookie)
	var problem view.Problem
	if err != nil || c.s.sso == nil || !c.s.sso.Open(loginErrorCookie, cookie.Value, &problem) {
		return nil
	}
	c.writeCookie(loginErrorCookie, "", -1, http.SameSiteStrictMode)
	return &problem
}

// logInWithToken authenticates to the cluster with a user's token and returns the user, for whom the caller must open a
// session.
func (ps *clusterUsers) logInWithToken(tokens *sso.Session, from netip.Addr) (*clusterUser, error) {
	k := ps.s.clusters.secured()
	o := k.Options
	if l := o.TokenListener; l != nil {
		o.Bootstrap, o.Protocol, o.Visit = l.Bootstrap, l.Protocol, l.Visit
	}
	o.Login = &sampler.Login{Mechanism: auth.OAuthBearer, User: tokens.User, Tokens: tokens}
	ctx, cancel := context.WithTimeout(ps.s.clusters.ctx, loginTimeout)
	defer cancel()
	direct, _ := visitorOptions(o, from)
	switch err := sampler.CheckLogin(ctx, direct, k.Log); {
	case errors.Is(err, sampler.ErrMechanism):
		return nil, failure.Forbidden("The cluster does not accept tokens. Add OAUTHBEARER to the brokers' sasl.enabled.mechanisms.")
	case errors.Is(err, sampler.ErrLogin):
		return nil, tokens.Rejected()
	case err != nil:
		return nil, err
	}
	ps.s.sessions.limitTokenSessions(tokens.User, maxTokenSessions-1)
	return ps.join(k.ID, o, from)
}

// refreshTokens keeps a user's token valid, and ends the session when that is no longer possible.
func (ps *clusterUsers) refreshTokens(p *clusterUser) {
	for {
		next, err := p.Tokens.Refresh()
		if err != nil {
			ps.s.endTokenSession(p, err)
			return
		}
		select {
		case <-p.ctx.Done():
			return
		case <-time.After(min(next, recheckEvery)):
			ps.s.sessions.expire()
		}
	}
}

func (s *Server) endTokenSession(p *clusterUser, cause error) {
	s.log.Info("Logging user out of the console: the token cannot be renewed", "user", wording.Clip(p.User, 100), "err", cause)
	s.sessions.closeOf(p)
}

// tokens returns the tokens of a single sign-on session, or nil. n may be nil.
func (n *session) tokens() *sso.Session {
	if n == nil || n.clusterUser == nil {
		return nil
	}
	return n.clusterUser.Tokens
}

// limitTokenSessions ends a user's least recently used single sign-on sessions until at most limit remain.
func (s *sessions) limitTokenSessions(user string, limit int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var own []*session
	for _, n := range s.byToken {
		if n.user == user && n.tokens() != nil {
			own = append(own, n)
		}
	}
	slices.SortFunc(own, func(a, b *session) int { return a.seen.Compare(b.seen) })
	for _, n := range own[:max(0, len(own)-limit)] {
		s.closeLocked(n)
	}
}
