package httpproxy

import (
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/model/auth/weblogin"
)

// checkSite rejects a request that another web site may have caused, and otherwise sets the CORS headers. Even a GET counts, because
// it can advance a consumer instance, and its duration can reveal the contents of records.
func (s *Server) checkSite(header http.Header, r *http.Request) error {
	if !web.IsAllowedHost(r.Host, s.opts.Hosts) && !web.IsClusterLocal(r.Host) {
		return fail(codeForbidden, "The host name %.100q is not allowed. Add it to console.allowed.hosts or, for a standalone proxy, to "+
			"allowed.hosts (KAFKA_REST_ALLOWED_HOSTS).", r.Host)
	}

	origin := r.Header.Get("Origin")
	isListed := origin != web.AnyOrigin && slices.Contains(s.opts.Origins, origin)
	allowsAnyOrigin := s.opts.Anonymous != nil && slices.Contains(s.opts.Origins, web.AnyOrigin)
	switch {
	case origin != "" && isListed:
		header.Set("Access-Control-Allow-Origin", origin)
		header.Set("Access-Control-Allow-Credentials", "true")
	case origin != "" && allowsAnyOrigin:
		header.Set("Access-Control-Allow-Origin", web.AnyOrigin)
	case isCrossSite(r):
		return fail(codeForbidden, "Requests from other web sites are not allowed. Add the page's origin to http.proxy.allowed.origins "+
			"or, for a standalone proxy, to access.control.allow.origin.")
	case hidesSite(r):
		return fail(codeForbidden, "The browser has not said which site caused this request. Use localhost or https, call the "+
			"proxy from a page of another, allowed origin, or use curl.")
	}
	return nil
}

// isCrossSite reports whether the Sec-Fetch-Site header or, without that, the Origin header names another origin as the request's cause.
func isCrossSite(r *http.Request) bool {
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" {
		return site != "same-origin" && site != "none"
	}
	origin := r.Header.Get("Origin")
	return origin != "" && !hasHost(origin, r.Host)
}

// hidesSite reports whether a request comes from a browser that has not said which site caused it. Browsers send Sec-Fetch-Site only
// to https addresses and to localhost, and no Origin with the request for an image. All of them mention Gecko, which a page cannot
// prevent without a preflight request. A prefetch claims to come from the user, although any page can cause one. The Referer
// proves nothing, because another site can cause requests through a page's style sheets, images and links.
func hidesSite(r *http.Request) bool {
	if r.Header.Get("Sec-Purpose") != "" {
		return true
	}
	return strings.Contains(r.UserAgent(), "Gecko") && r.Header.Get("Sec-Fetch-Site") == "" && r.Header.Get("Origin") == ""
}

func hasHost(address, host string) bool {
	u, err := url.Parse(address)
	return err == nil && u.Host == host
}

// identity is a caller, and what is needed to verify the caller again.
type identity struct {
	Caller
	login *weblogin.Login[Caller] // nil for an anonymous caller
	from  netip.Addr
	key   sessionKey
}

// admit returns the caller of a request, or the reason to reject it.
func (s *Server) admit(r *http.Request) (id identity, err error) {
	id.from = web.ClientAddr(r)

	authorization := r.Header.Get("Authorization")
	scheme, token, _ := strings.Cut(authorization, " ")
	switch {
	case s.opts.Locked != "":
		err = weblogin.Rejection(s.opts.Locked)
	case s.opts.Anonymous != nil:
		id.Caller, err = s.opts.Anonymous(r.Context(), id.from)
	case s.opts.Token != nil && strings.EqualFold(scheme, "Bearer"):
		id.login, err = s.logins.Token(r.Context(), strings.TrimSpace(token), id.from)
	case s.opts.Password != nil:
		id.login, err = s.logins.Password(r, id.from)
	default:
		err = weblogin.ErrMissing
	}

	if id.login != nil {
		id.Caller = id.login.User
		id.key.credentials = authorization
	}
	id.key.user = id.User
	id.key.from = id.From
	return id, accessError(err)
}

// recheck returns an error unless a caller would still be admitted.
func (s *Server) recheck(id identity) error {
	if id.login != nil {
		return accessError(s.logins.Recheck(id.login))
	}
	_, err := s.opts.Anonymous(s.ctx, id.from)
	return accessError(err)
}

// accessError converts the error of a login to one for the client. It returns nil for nil.
func accessError(err error) error {
	rejection, rejected := errors.AsType[weblogin.Rejection](err)
	switch {
	case err == nil:
		return nil
	case rejected:
		return fail(codeForbidden, "%s", rejection)
	case errors.Is(err, weblogin.ErrMissing):
		return fail(codeUnauthenticated, "Authentication is required: send your password or token in the Authorization header.")
	case errors.Is(err, weblogin.ErrCredentials):
		return fail(codeUnauthenticated, "Invalid credentials.")
	case errors.Is(err, weblogin.ErrLockedOut):
		return fail(http.StatusTooManyRequests, "Too many failed logins. Try again in a minute.")
	}
	return fail(http.StatusServiceUnavailable, "Access cannot be verified at the moment. See the proxy's log.")
}

// auditClient describes a caller in the audit log.
func auditClient(caller Caller, from netip.Addr) logging.Client {
	return logging.Client{Principal: caller.User, Host: from.String(), Listener: "http-proxy"}
}
