package console

import (
	"net/http"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/service/console/login"
	"github.com/brolga-io/brolga/internal/service/console/sso"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

const (
	// loginCookie holds a login in progress.
	loginCookie = "brolga_login"
	// loginErrorCookie carries the error of a failed login to the login page. In a URL, anyone could choose the text.
	loginErrorCookie = "brolga_login_error"
	// loggedFailuresPerMinute limits the log entries for failed logins, which anyone can cause.
	loggedFailuresPerMinute = 60
)

// beginSSO starts a login with the identity provider.
func (c *call) beginSSO(in view.SSORequest) (view.SSORedirect, error) {
	if c.server.logins.SSO == nil {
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

	to, pending, err := c.server.logins.SSO.Begin(origin+c.basePath(), in.Next)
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

	c.setIdentity(c.server.identify(c.r))
	pending := ""
	if cookie, err := c.r.Cookie(loginCookie + c.server.cookieSuffix); err == nil {
		pending = cookie.Value
	}

	tokens, next, err := c.server.logins.SSO.Finish(c, pending, c.r.URL.Query())
	var session *login.Session[*userViews]
	if err == nil {
		c.writeCookie(loginCookie, "", -1, http.SameSiteLaxMode)
		session, err = c.server.logins.LogInWithToken(tokens, c.identity.ip, c.identity.session)
	}

	user := ""
	if tokens != nil {
		user = tokens.User
	}
	c.auditLogin("OIDC", user, err)

	if err == nil {
		c.setCookie(session.Token, int(login.SessionTime.Seconds()))
	} else {
		_, problem := c.explainError(err)
		problem.Message = wording.Clip(problem.Message, 800)
		if c.server.ssoFailures.Allow() {
			c.server.log.Warn("Console single sign-on failed", "reason", problem.Message, "address", c.identity.address)
		}
		c.writeCookie(loginErrorCookie, c.server.logins.SSO.Seal(loginErrorCookie, problem), 60, http.SameSiteStrictMode)
	}

	c.w.Header().Set("Location", c.basePath()+next)
	c.w.WriteHeader(http.StatusSeeOther)
	return nil
}

// takeLoginError returns the error that finishSSO left for this browser, or nil.
func (c *call) takeLoginError() *failure.Problem {
	cookie, err := c.r.Cookie(loginErrorCookie + c.server.cookieSuffix)
	var problem failure.Problem
	if err != nil || c.server.logins.SSO == nil || !c.server.logins.SSO.Open(loginErrorCookie, cookie.Value, &problem) {
		return nil
	}

	c.writeCookie(loginErrorCookie, "", -1, http.SameSiteStrictMode)
	return &problem
}
