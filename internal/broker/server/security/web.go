package security

import (
	"context"
	"crypto/tls"
	"net"
	"slices"

	"github.com/brolga-io/brolga/internal/model/config"
)

// The console and the metrics use TLS if their address has the scheme https. These constants are their listener names in
// keys such as listener.name.console.ssl.keystore.location. Without such keys, the node's ssl.* keys apply.
const (
	Console = "console"
	Metrics = "metrics"
	// SchemaRegistry is the listener name of the schema registry.
	SchemaRegistry = "schemaregistry"
	// HTTPProxy is the listener name of the HTTP proxy.
	HTTPProxy = "httpproxy"
	// Tables is the listener name of the table catalog.
	Tables = "tables"
)

// webListeners maps the names of the HTTP listeners to the keys that hold their addresses.
var webListeners = map[string]string{
	Console:        "console.listener",
	Metrics:        "metrics.listener",
	SchemaRegistry: "schema.registry.listener",
	HTTPProxy:      "http.proxy.listener",
	Tables:         "tables.listener",
}

// WebTLS returns a function that provides the current TLS settings of an HTTP listener, or nil without TLS.
func (s *Listeners) WebTLS(name string) func() *tls.Config {
	if l := s.tls[name]; l != nil {
		return l.server.Load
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
