package services

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/weblogin"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/service/httpproxy"
	"github.com/brolga-io/brolga/internal/service/registry"
	"github.com/brolga-io/brolga/internal/service/registry/clusterauth"
)

// builtInCallers connects the callers of a broker's proxy to its cluster.
type builtInCallers struct {
	*host.Broker
	access config.ConsoleAccess
	logins registry.Options // only those that verify credentials
	// registryURLs are those of a registry other than the built-in one, without the console's credentials.
	registryURLs []string
}

// admitBuiltInCallers applies the rule of config.NodeAuth.Proxy.
func admitBuiltInCallers(h *host.Host, opts *httpproxy.Options) (audience host.Audience, _ error) {
	external, err := consoleRegistry(h.Broker)
	if err != nil {
		return audience, err
	}
	callers := &builtInCallers{Broker: h.Broker, access: h.Broker.Security().ProxyAccess(), registryURLs: external.URLs}
	audience, err = h.AdmitInBroker(&callers.logins, callers.access, "")

	opts.Locked = callers.logins.Locked
	if callers.logins.Identify != nil {
		opts.Anonymous = func(_ context.Context, from netip.Addr) (httpproxy.Caller, error) {
			return callers.anonymous(from), nil
		}
	}
	if callers.logins.Authenticate != nil {
		opts.Password = callers.withPassword
	}
	if callers.logins.AuthenticateToken != nil {
		opts.Token = callers.withToken
	}
	return audience, err
}

func (c *builtInCallers) caller(listener string, principal auth.Principal, from netip.Addr) httpproxy.Caller {
	dial := c.UserDialers(listener)(principal, from).Dial
	caller := httpproxy.Caller{User: principal.String(), From: from, Client: c.ClientOf(listener, dial)}
	caller.Registry.URLs = c.registryURLs
	if c.Registry != nil && len(c.registryURLs) == 0 {
		caller.Registry = schemaclient.Options{URLs: []string{"http://localhost"}, Transport: c.Registry.Transport(principal, from)}
	}
	return caller
}

func (c *builtInCallers) anonymous(from netip.Addr) httpproxy.Caller {
	listener := c.access.Listener
	caller := c.caller(listener, auth.Anonymous, from)
	caller.User = ""
	if c.Security().Authorizer() == nil { // the address does not matter, so all callers can share connections
		caller.From = netip.Addr{}
		caller.Client = c.ClientOf(listener, c.SharedDialer(listener))
	}
	return caller
}

func (c *builtInCallers) withPassword(ctx context.Context, name, password string, from netip.Addr) (httpproxy.Caller, error) {
	user, err := c.logins.Authenticate(ctx, name, password, from)
	if c.access.Mode == config.ConsoleUsersFile { // the brokers do not know this user
		caller := c.anonymous(from)
		caller.User, caller.ReadOnly = auth.User(name).String(), user.ReadOnly
		return caller, err
	}

	caller := c.caller(c.access.Listener, user.Principal, from)
	caller.Registry.Login = url.UserPassword(name, password)
	caller.SASL = user.SASL
	return caller, err
}

func (c *builtInCallers) withToken(ctx context.Context, token string, from netip.Addr) (httpproxy.Caller, error) {
	user, err := c.logins.AuthenticateToken(ctx, token)
	caller := c.caller(c.access.TokenListener, user.Principal, from)
	caller.Registry.BearerToken = token
	caller.SASL = clusterauth.Bearer(token)
	return caller, err
}

// remoteCallers connects the callers of a standalone proxy to its cluster.
type remoteCallers struct {
	cluster *clusterauth.Cluster
	base    httpproxy.Caller
	log     *slog.Logger
}

// admitRemoteCallers requires a login if the brokers' listener does. It does not connect to them.
func admitRemoteCallers(h *host.Host, opts *httpproxy.Options) (audience host.Audience, _ error) {
	schemas, err := remoteRegistry(h.Settings)
	if err != nil {
		return audience, err
	}

	mechanism := strings.ToUpper(h.Settings.String(mechanismKey))
	transport := h.Transport
	cluster := clusterauth.New(clusterauth.Options{
		Own: transport, Users: transport, Mechanism: mechanism, Now: time.Now, Log: slog.New(slog.DiscardHandler),
	})
	h.Defer(cluster.Close)
	callers := remoteCallers{cluster, httpproxy.Caller{Client: transport, Registry: schemas}, h.Log}

	switch {
	case !h.Settings.UsesSASL() && !host.IsOff(mechanism): // the operator expects logins
		return audience, h.Settings.Invalid(mechanismKey, "it has no effect. "+h.Service.Unknown.LoginAdvice)
	case !h.Settings.UsesSASL():
		opts.Anonymous = callers.anonymous
		return host.Audience{Who: "anyone, unless the cluster has an authorizer"}, nil
	case mechanism != "" && !slices.Contains(auth.Mechanisms, mechanism):
		return audience, h.Settings.Invalid(mechanismKey, "callers can use only PLAIN, SCRAM or OAUTHBEARER")
	}
	opts.Password, opts.Token = callers.withPassword, callers.withToken
	return host.ClusterUsers(), nil
}

// anonymous rejects all requests if the cluster is secured, where a listener without SASL is often meant only for the brokers.
func (r remoteCallers) anonymous(ctx context.Context, _ netip.Addr) (httpproxy.Caller, error) {
	secured, err := r.cluster.IsSecured(ctx)
	if secured {
		err = weblogin.Rejection("The HTTP proxy is locked because its cluster is secured. Connect it to a SASL listener, and set " +
			"client.security.protocol.")
	} else if err != nil {
		r.log.Warn("The HTTP proxy cannot reach the brokers", "err", err)
	}
	return r.base, err
}

func (r remoteCallers) withPassword(ctx context.Context, name, password string, _ netip.Addr) (_ httpproxy.Caller, err error) {
	caller := r.base
	caller.User = auth.User(name).String()
	caller.Registry.Login = url.UserPassword(name, password)
	caller.SASL, err = r.cluster.VerifyPassword(ctx, name, password)
	return caller, err
}

func (r remoteCallers) withToken(ctx context.Context, token string, _ netip.Addr) (_ httpproxy.Caller, err error) {
	caller := r.base
	caller.Registry.BearerToken = token
	caller.SASL = clusterauth.Bearer(token)
	caller.User, err = r.cluster.VerifyToken(ctx, token)

	// Apache Kafka does not say whose token it is, but it has verified the claims.
	if claims := weblogin.ClaimsOf(token); claims.Sub != nil {
		caller.User = cmp.Or(caller.User, fmt.Sprintf("Subject:%q of %q", claims.Sub, claims.Iss))
	}
	caller.User = cmp.Or(caller.User, fmt.Sprintf("Token:%x", sha256.Sum256([]byte(token))))
	return caller, err
}
