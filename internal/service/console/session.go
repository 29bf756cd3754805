package console

import (
	"net/http"
	"strings"

	"github.com/brolga-io/brolga/internal/base/version"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/service/console/login"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// Limits for requests and responses.
const (
	pageSize           = 500
	maxProduceMessages = 100_000
	maxProduceBytes    = 1 << 30 // total of all copies
	maxFilterBytes     = 4 << 10
	maxStreamsPerUser  = 20
)

const cookieName = "brolga_session"

// meta returns the console settings that the UI loads at startup.
func (c *call) meta() (view.Meta, error) {
	meta := view.Meta{
		Version: version.Current().String(), KafkaVersion: version.Kafka,
		LoginRequired: c.server.LoginRequired(), ClusterLogin: c.server.clusters.secured() != nil, User: c.identity.name,
		ReadOnly: c.server.opts.ReadOnly || c.identity.readOnly, Lab: c.server.opts.Lab != nil,
		Limits: view.Limits{
			BodyBytes: maxBodyBytes, ProduceMessages: maxProduceMessages, PreviewBytes: records.PreviewBytes,
			PageSize: pageSize, Streams: maxStreamsPerUser, FilterBytes: maxFilterBytes,
		},
	}
	meta.PasswordLogin, meta.SingleSignOn, meta.LoginError = c.server.logins.AcceptsPasswords(), c.server.logins.SSO != nil, c.takeLoginError()

	// A visitor who has not logged in learns neither the versions nor the clusters.
	if c.server.LoginRequired() && c.identity.session == nil {
		meta.Version, meta.KafkaVersion = "", ""
		return meta, nil
	}

	if all := c.visibleClusters(); len(all) > 0 {
		meta.DefaultCluster = all[0].ID
	}
	return meta, nil
}

func (c *call) login(in view.Credentials) (view.Session, error) {
	session, readOnly, err := c.server.logins.LogIn(c.r.Context(), in.User, in.Password, c.identity.ip, c.identity.session)
	c.auditLogin("password", in.User, err)
	if err != nil {
		return view.Session{}, err
	}

	c.setCookie(session.Token, int(login.SessionTime.Seconds()))
	return view.Session{User: in.User, ReadOnly: readOnly || c.server.opts.ReadOnly}, nil
}

// identify returns the identity of the caller of a request.
func (s *Server) identify(r *http.Request) identity {
	who := identity{ip: web.ClientAddr(r)}
	who.address = who.ip.String()

	if cookie, err := r.Cookie(cookieName + s.cookieSuffix); err == nil && s.LoginRequired() {
		who.session, who.readOnly = s.logins.Identify(cookie.Value)
	}
	if who.session != nil {
		who.name, who.holder = who.session.User, who.session.Holder
	}
	return who
}

// securedCluster returns the cluster whose credentials users log in with, or nil.
func (s *Server) securedCluster() *sampler.Sampler {
	if cluster := s.clusters.secured(); cluster != nil {
		return cluster.Manager.Sampler
	}
	return nil
}

// LoginRequired reports whether users must authenticate.
func (s *Server) LoginRequired() bool { return s.logins.Required() }

func (c *call) logout() (view.LoggedOut, error) {
	out := view.LoggedOut{Done: jsontype.Done{Message: "Logged out."}}
	if tokens := c.identity.session.Tokens(); tokens != nil {
		out.URL, out.Form = tokens.Logout()
	}

	c.server.logins.LogOut(c.identity.session)
	c.setCookie("", -1)
	return out, nil
}

// setCookie sets the session cookie. maxAge is in seconds, and -1 deletes the cookie.
func (c *call) setCookie(token string, maxAge int) {
	c.writeCookie(cookieName, token, maxAge, http.SameSiteStrictMode)
}

func (c *call) writeCookie(name, value string, maxAge int, sameSite http.SameSite) {
	http.SetCookie(c.w, &http.Cookie{
		Name: name + c.server.cookieSuffix, Value: value, Path: c.basePath() + "/", MaxAge: maxAge,
		HttpOnly: true, Secure: c.isHTTPS(), SameSite: sameSite,
	})
}

// isHTTPS reports whether the browser uses TLS.
func (c *call) isHTTPS() bool {
	return c.r.TLS != nil || strings.EqualFold(c.r.Header.Get("X-Forwarded-Proto"), "https")
}

// basePath returns the console's base path as the browser sees it.
func (c *call) basePath() string {
	return c.server.externalBasePath(c.r.Header.Get("X-Forwarded-Prefix"))
}
