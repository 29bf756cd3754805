package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/broker/server/security"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/service/httpproxy"
	"github.com/brolga-io/brolga/internal/service/registry"
	"github.com/brolga-io/brolga/internal/service/registry/clusterauth"
)

const (
	proxyKey        = "http.proxy.listener"
	proxyOriginsKey = "http.proxy.allowed.origins"
	// defaultProxyListener applies to a node without a configuration file.
	defaultProxyListener = "http://localhost:8082"
)

// checkProxy returns the error with which serveProxy would reject the configuration.
func checkProxy(cfg *config.Static, listeners *security.Listeners) error {
	where := cfg.String(proxyKey)
	if _, err := web.ParseAddress(where); err != nil && where != web.Off {
		return fmt.Errorf("Invalid value %s for configuration %s: %w or %s", where, proxyKey, err, web.Off)
	}
	origins, err := web.ParseOrigins(cfg.List(proxyOriginsKey))
	if where != web.Off && slices.Contains(origins, web.AnyOrigin) && listeners.ProxyAccess().Mode != config.ConsoleAnonymous {
		err = errAnyOrigin
	}
	if err != nil {
		return fmt.Errorf("Invalid value for configuration %s: %w", proxyOriginsKey, err)
	}
	return nil
}

// serveProxy starts the HTTP proxy. If its port is in use, it logs a warning and the node runs without it.
func (n *instance) serveProxy() error {
	where := n.cfg.String(proxyKey)
	if where == web.Off {
		return nil
	}
	address, err := web.ParseAddress(where)
	if err != nil {
		return err
	}
	broker := n.Image().Broker(n.cfg.NodeID())
	if broker == nil {
		n.log.Warn(proxyKey + " has no effect on a node that is not a broker")
		return nil
	}
	o := httpproxy.Options{
		Hosts: slices.Clone(n.cfg.List("console.allowed.hosts")), TLS: n.Security().WebTLS(security.HTTPProxy),
		MaxConns: n.MaxProxyConns(), Log: n.log, Audit: n.AuditLog(),
	}
	for _, e := range broker.Endpoints {
		o.Hosts = append(o.Hosts, e.Host)
	}
	if o.Origins, err = web.ParseOrigins(n.cfg.List(proxyOriginsKey)); err != nil {
		return err
	}
	if err := n.secureProxy(&o); err != nil {
		return err
	}
	n.proxy = httpproxy.New(o)
	n.Metrics().HTTPProxy.Set(n.proxy.Counts)
	if n.proxyURL, err = n.proxy.Listen(address); errors.Is(err, web.ErrListen) {
		n.log.Warn("The HTTP proxy is disabled: failed to open the port ("+proxyKey+")", "err", err)
		return nil
	} else if err != nil {
		return err
	}
	n.log.Info("The HTTP proxy is available at " + n.proxyURL)
	if o.Locked == "" && o.Anonymous == nil && !address.TLS && !address.IsLoopback() {
		n.log.Warn("The HTTP proxy accepts passwords over unencrypted HTTP on a non-loopback address; use https in " + proxyKey)
	}
	return nil
}

// secureProxy sets how callers log in.
func (n *instance) secureProxy(o *httpproxy.Options) error {
	external, err := codec.ParseURLs(n.cfg.String("console.schema.registry.url"))
	if err != nil {
		return fmt.Errorf("Invalid value for configuration console.schema.registry.url: %w", err)
	}
	p := proxyCallers{instance: n, access: n.Security().ProxyAccess(), registryURLs: external.URLs}
	switch p.access.Mode {
	case config.ConsoleClusterLogin:
		o.Password = p.withPassword
	case config.ConsoleAnonymous:
		o.Anonymous = func(_ context.Context, from netip.Addr) (httpproxy.Caller, error) { return p.anonymous(from), nil }
	case config.ConsoleUsersFile:
		check, err := fileLogin(n.cfg.String("console.users.file"))
		if err != nil {
			return err
		}
		o.Password = func(ctx context.Context, name, password string, from netip.Addr) (httpproxy.Caller, error) {
			user, err := check(ctx, name, password, from)
			caller := p.anonymous(from)
			caller.User, caller.ReadOnly = auth.User(name).String(), user.ReadOnly
			return caller, err
		}
	}
	if p.access.TokenListener != "" {
		o.Token = p.withToken
	}
	if o.Anonymous == nil && o.Password == nil && o.Token == nil {
		o.Locked = "The HTTP proxy is locked because this node is secured and no listener accepts logins without a client certificate. " +
			"Enable PLAIN, SCRAM or OAUTHBEARER on a listener."
		n.log.Warn(o.Locked)
	}
	return nil
}

var errAnyOrigin = errors.New("with logins, * would let every web site use the password that a browser has stored; list the origins")

// proxyCallers connects the callers of the built-in proxy to this node's cluster.
type proxyCallers struct {
	*instance
	access       config.ConsoleAccess
	registryURLs []string // of a registry other than the built-in one, without the console's credentials
}

func (p proxyCallers) caller(listener string, principal auth.Principal, from netip.Addr) httpproxy.Caller {
	advertised := cmp.Or(p.advertised(listener), p.Address(listener))
	dial := p.userDialerFactory(advertised, listener)(principal, from).Dial
	caller := httpproxy.Caller{User: principal.String(), From: from, Client: []kgo.Opt{kgo.SeedBrokers(advertised), kgo.Dialer(dial)}}
	caller.Registry.URLs = p.registryURLs
	if p.registry != nil && len(p.registryURLs) == 0 {
		caller.Registry = schemaclient.Options{URLs: []string{"http://localhost"}, Transport: p.registry.Transport(principal, from)}
	}
	return caller
}

func (p proxyCallers) anonymous(from netip.Addr) httpproxy.Caller {
	caller := p.caller(p.access.Listener, auth.Anonymous, from)
	caller.User = ""
	if p.Security().Authorizer() == nil { // the address does not matter, so all callers can share connections
		advertised := cmp.Or(p.advertised(p.access.Listener), p.Address(p.access.Listener))
		caller.From = netip.Addr{}
		caller.Client = []kgo.Opt{kgo.SeedBrokers(advertised), kgo.Dialer(p.dialOwn(advertised, p.access.Listener))}
	}
	return caller
}

func (p proxyCallers) withPassword(ctx context.Context, name, password string, from netip.Addr) (_ httpproxy.Caller, err error) {
	caller := p.caller(p.access.Listener, auth.User(name), from)
	caller.Registry.Login = url.UserPassword(name, password)
	cluster := clusterauth.New(clusterauth.Options{Users: caller.Client, Only: p.access.Mechanisms, Now: time.Now})
	caller.SASL, err = cluster.VerifyPassword(ctx, name, password)
	return caller, err
}

func (p proxyCallers) withToken(_ context.Context, token string, from netip.Addr) (httpproxy.Caller, error) {
	principal, _, err := p.Security().Logins(p.access.TokenListener).Tokens(token)
	if err != nil {
		return httpproxy.Caller{}, fmt.Errorf("%w: %w", registry.ErrCredentials, err)
	}
	caller := p.caller(p.access.TokenListener, principal, from)
	caller.Registry.BearerToken = token
	caller.SASL = clusterauth.Bearer(token)
	return caller, nil
}
