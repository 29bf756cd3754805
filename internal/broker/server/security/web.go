package security

import (
	"context"
	"crypto/tls"
	"net"
	"slices"

	"github.com/brolga-io/brolga/internal/model/config"
)

// webListeners maps the names of the HTTP listeners, as in listener.name.console.ssl.keystore.location, to the keys that hold their
// addresses. They use TLS if their address has the scheme https. Without keys of their own, the node's ssl.* keys apply.
var webListeners = map[string]string{
	"console":        "console.listener",
	"metrics":        "metrics.listener",
	"schemaregistry": "schema.registry.listener",
	"httpproxy":      "http.proxy.listener",
	"tables":         "tables.listener",
}

// WebTLS returns a function that provides the current TLS settings of the HTTP listener whose address is in a key, or nil without TLS.
func (s *Listeners) WebTLS(addressKey string) func() *tls.Config {
	for name, key := range webListeners {
		if l := s.tls[name]; l != nil && key == addressKey {
			return l.server.Load
		}
	}
	return nil
}

// ConsoleAccess returns the access mode of this node's console, and the listener that it connects to.
func (s *Listeners) ConsoleAccess() config.ConsoleAccess { return s.nodeAuth().Console() }

// ProxyAccess is the same for the HTTP proxy.
func (s *Listeners) ProxyAccess() config.ConsoleAccess { return s.nodeAuth().Proxy() }

// nodeAuth summarizes how this node's listeners authenticate, for the rules that decide who may use the console and the HTTP proxy.
func (s *Listeners) nodeAuth() config.NodeAuth {
	summary := config.NodeAuth{
		InterBroker:    s.cfg.InterBrokerListener(),
		DenyByDefault:  s.authorizer != nil && !s.authorizer.AllowIfNoACL,
		UsersFile:      s.cfg.String("console.users.file") != "",
		AllowAnonymous: s.cfg.Bool("console.allow.anonymous"),
	}

	controllers := s.cfg.ControllerListenerNames()
	var names []string
	for _, l := range s.cfg.Listeners() {
		names = append(names, l.Name)
	}
	for _, name := range append(names, controllers...) {
		l := config.ListenerAuth{Name: name, Controller: slices.Contains(controllers, name)}
		if logins := s.Logins(name); logins != nil {
			l.SASL, l.Mechanisms = true, logins.Mechanisms
		}
		if s.tls[name] != nil {
			l.ClientAuth, _ = s.settings(name)("ssl.client.auth")
		}
		summary.Listeners = append(summary.Listeners, l)
	}
	return summary
}

// ConsoleHandshake performs the TLS handshake on a connection from the console. It never presents this node's
// certificate, which would lend the node's identity to the console's users. On a listener without TLS it returns nc. On
// an error it closes nc.
func (s *Listeners) ConsoleHandshake(ctx context.Context, listener, address string, nc net.Conn) (net.Conn, error) {
	l := s.tls[listener]
	if l == nil {
		return nc, nil
	}

	host, _, err := net.SplitHostPort(address)
	if err == nil {
		conf := l.current.Load().Client(host)
		conf.GetClientCertificate = nil
		secured := tls.Client(nc, conf)
		if err = secured.HandshakeContext(ctx); err == nil {
			return secured, nil
		}
	}
	nc.Close()
	return nil, err
}
