package daemon

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/httpproxy"
	"github.com/brolga-io/brolga/internal/server/security"
	"github.com/brolga-io/brolga/internal/web"
)

const (
	proxyKey        = "http.proxy.listener"
	proxyOriginsKey = "http.proxy.allowed.origins"
	// defaultProxyListener applies to a node without a configuration file.
	defaultProxyListener = "http://localhost:8082"
)

// checkProxy returns the error with which serveProxy would reject the configuration.
func checkProxy(cfg *config.Static) error {
	where := cfg.String(proxyKey)
	if _, err := web.ParseAddress(where); err != nil && where != web.Off {
		return fmt.Errorf("Invalid value %s for configuration %s: %w or %s", where, proxyKey, err, web.Off)
	}
	if _, err := web.ParseOrigins(cfg.List(proxyOriginsKey)); err != nil {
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
	o := httpproxy.Options{
		Hosts: slices.Clone(n.cfg.List("console.allowed.hosts")), TLS: n.Security().WebTLS(security.HTTPProxy), Log: n.log,
	}
	if access := n.Security().ConsoleAccess(); !access.Secured && access.Mode == config.ConsoleAnonymous {
		advertised := n.advertised(access.Listener)
		o.Anonymous = func(netip.Addr) httpproxy.Caller {
			return httpproxy.Caller{Client: []kgo.Opt{kgo.SeedBrokers(advertised), kgo.Dialer(n.dialOwn(advertised, access.Listener))}}
		}
	}
	n.proxy = httpproxy.New(o)
	if n.proxyURL, err = n.proxy.Listen(address); errors.Is(err, web.ErrListen) {
		n.log.Warn("The HTTP proxy is disabled: failed to open the port ("+proxyKey+")", "err", err)
		return nil
	} else if err != nil {
		return err
	}
	n.log.Info("The HTTP proxy is available at " + n.proxyURL)
	return nil
}
