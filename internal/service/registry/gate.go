package registry

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/weblogin"
)

// Gate admits the clients of the registry, or of another HTTP service with the same rules. Its listeners need ConnContext.
type Gate struct {
	o           Options
	realm, name string
	logins      *weblogin.Verifier[User]
	origins     *http.CrossOriginProtection
}

// NewGate returns the gate of a service, such as "Schema Registry". It uses the options from Locked to Hosts, Now, Log and Audit.
// Now and Log are required. Logins fail once ctx has ended.
func NewGate(ctx context.Context, realm string, opts Options) *Gate {
	g := &Gate{o: opts, realm: realm, name: strings.ToLower(realm), origins: http.NewCrossOriginProtection()}
	g.logins = weblogin.New(ctx, weblogin.Options[User]{
		Password: opts.Authenticate, Client: g.auditClient, Service: g.name, Now: opts.Now, Log: opts.Log, Audit: opts.Audit,
		Revoked: func(user User) bool { return user.Deleted != nil && user.Deleted() },
		Token: func(ctx context.Context, token string, _ netip.Addr) (User, error) {
			return opts.AuthenticateToken(ctx, token)
		},
	})
	return g
}

// Admit returns the user and the address of a request, or a reason for the client, whose status is StatusOf.
func (g *Gate) Admit(w http.ResponseWriter, r *http.Request) (User, netip.Addr, error) {
	from := web.ClientAddr(r)
	user, err := g.admit(r, from)

	if hasCode(err, codeUnauthenticated) {
		w.Header().Set("WWW-Authenticate", `Basic realm="`+g.realm+`", charset="UTF-8"`)
		if g.o.AuthenticateToken != nil {
			w.Header().Add("WWW-Authenticate", `Bearer realm="`+g.realm+`"`)
		}
	}
	return user, from, err
}

// Readable removes the topics that a user may not read from a list. Its errors are like those of Admit.
func (g *Gate) Readable(ctx context.Context, user User, from netip.Addr, topics []string) (_ []string, err error) {
	var granted Permissions
	if user.Source != nil {
		if granted, err = user.Source.Permissions(ctx, from, topics); err != nil {
			return nil, accessError(err)
		}
	}

	return slices.DeleteFunc(topics, func(topic string) bool {
		if user.Source != nil {
			return !granted.Unrestricted && granted.Topics[topic]&(1<<auth.Read) == 0
		}
		q := auth.Request{Principal: user.Principal, Host: from, Operation: auth.Read, Resource: auth.Topic, Name: topic}
		return g.o.Authorize != nil && !g.o.Authorize(q)
	}), nil
}

// StatusOf returns the HTTP status for an error of a Gate.
func StatusOf(err error) int { return toAPIError(err).status() }

// admit returns the user of a request, or the reason to reject it.
func (g *Gate) admit(r *http.Request, from netip.Addr) (User, error) {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	switch {
	case g.o.Locked != "":
		return User{}, fail(codeForbidden, "%s", g.o.Locked)
	case g.origins.Check(r) != nil:
		return User{}, fail(codeForbidden, "Cross-origin requests from browsers are not allowed.")
	case g.o.AuthenticateToken != nil && strings.EqualFold(scheme, "Bearer"):
		return g.userOf(g.logins.Token(r.Context(), strings.TrimSpace(token), from))
	case g.o.Authenticate != nil && scheme != "":
		return g.userOf(g.logins.Password(r, from))
	}

	// The request has no password or token that this service accepts, so it has a certificate or is anonymous.
	user, err := g.identify(r)
	g.auditCertificate(r, from, user, err)
	switch {
	case errors.Is(err, ErrCredentials):
		return User{}, g.loginRequired()
	case err != nil:
		return User{}, accessError(err)
	case !web.IsAllowedHost(r.Host, g.o.Hosts) && !web.IsClusterLocal(r.Host):
		return User{}, fail(codeForbidden, "The host name %.100q is not allowed. Add it to console.allowed.hosts or, for a standalone "+
			"service, to allowed.hosts (SCHEMA_REGISTRY_ALLOWED_HOSTS for a registry).", r.Host)
	}
	return user, nil
}

// identify returns the user of a request without a password or token.
func (g *Gate) identify(r *http.Request) (User, error) {
	switch {
	case g.o.Identify != nil && r.TLS != nil && len(r.TLS.VerifiedChains) > 0:
		return g.o.Identify(r.TLS.VerifiedChains[0][0])
	case g.o.Identify != nil:
		return g.o.Identify(nil)
	case g.o.Authenticate != nil || g.o.AuthenticateToken != nil:
		return User{}, ErrCredentials
	}
	return User{Principal: auth.Anonymous}, nil
}

func (g *Gate) loginRequired() error {
	if g.o.Authenticate == nil {
		return fail(codeUnauthenticated, "Authentication is required: send a bearer token.")
	}
	return fail(codeUnauthenticated, "Authentication is required: use HTTP Basic authentication with your user name and password.")
}

// userOf converts the result of a login.
func (g *Gate) userOf(login *weblogin.Login[User], err error) (User, error) {
	switch {
	case errors.Is(err, weblogin.ErrMissing):
		return User{}, g.loginRequired()
	case errors.Is(err, weblogin.ErrLockedOut):
		return User{}, fail(http.StatusTooManyRequests, "Too many failed logins. Try again in a minute.")
	case err != nil:
		return User{}, accessError(err)
	}
	return login.User, nil
}

// Audit logs a decision about a request.
func (g *Gate) Audit(r *http.Request, req *auth.Request, verdict string) {
	fields := []slog.Attr{
		slog.String("principal", req.Principal.String()), slog.String("verdict", verdict), slog.String("operation", req.Operation.String()),
		slog.String("host", req.Host.String()), slog.String("listener", g.listener()), slog.String("resourceType", req.Resource.String()),
		slog.String("resourceName", limit.Truncate(req.Name, 512)),
		slog.String("request", r.Method+" "+limit.Truncate(r.URL.RequestURI(), 512)),
	}
	if g.o.Audit != nil {
		g.o.Audit.LogAttrs(r.Context(), slog.LevelInfo, "decision", fields...)
	}
	g.o.Log.LogAttrs(r.Context(), slog.LevelInfo, g.realm[:1]+g.name[1:]+" request", fields...)
}
