package security

import (
	"context"
	"crypto/tls"
	"net"
	"slices"

	"github.com/brolga-io/brolga/internal/config"
)

// The console and the metrics have TLS if their address begins with https. Their names are those
// of listeners in keys such as listener.name.console.ssl.keystore.location; without these keys
// the ssl.* keys of the node apply.
const (
	Console = "console"
	Metrics = "metrics"
)

// webListeners maps these names to the keys with the addresses.
var webListeners = map[string]string{Console: "console.listener", Metrics: "metrics.listener"}

// WebTLS returns a function that gives the current TLS settings of Console or Metrics, or nil without TLS.
func (s *Listeners) WebTLS(name string) func() *tls.Config {
	if l := s.tls[name]; l != nil {
		return l.server.Load
	}
	return nil
}

// ConsoleListener returns the listener that the console uses, and how people log in on it. If the
// cluster has logins anywhere, the console has them too: another listener may be open because only
// this machine can reach it, and that would not be true for the console. Among several, the one
// between brokers is reachable from here and trusts the brokers' certificates.
// supported are the SASL mechanisms that the console implements. The name is "" if no listener is usable.
func (s *Listeners) ConsoleListener(supported []string) (name string, mechanisms []string) {
	logins := false
	for _, l := range s.cfg.Listeners() {
		byPassword, usable := s.forPeople(l, supported)
		if byPassword != nil && !logins {
			name, logins = "", true
		}
		if !usable || logins && byPassword == nil {
			continue
		}
		if name == "" || l.Name == s.cfg.InterBrokerListener() {
			name, mechanisms = l.Name, byPassword
		}
	}
	return name, mechanisms
}

// forPeople returns the mechanisms by which people can log in on a listener, or nil if it has no
// logins. usable is false if the console cannot connect there in somebody's name.
func (s *Listeners) forPeople(l config.Listener, supported []string) (mechanisms []string, usable bool) {
	if logins := s.Logins(l.Name); logins != nil {
		mechanisms = slices.DeleteFunc(slices.Clone(logins.Mechanisms), func(m string) bool { return !slices.Contains(supported, m) })
		return mechanisms, len(mechanisms) > 0
	}
	wants, _ := s.settings(l.Name)("ssl.client.auth")
	return nil, s.tls[l.Name] == nil || wants != "required"
}

// ConsoleHandshake does the TLS handshake on a connection of the console. This node's certificate is only
// shown where a login follows. Elsewhere it would give the console's users the rights of the node.
// On a listener without TLS it returns nc. On an error it closes nc.
func (s *Listeners) ConsoleHandshake(ctx context.Context, listener, address string, nc net.Conn) (net.Conn, error) {
	l := s.tls[listener]
	if l == nil {
		return nc, nil
	}
	host, _, err := net.SplitHostPort(address)
	if err == nil {
		conf := l.current.Load().Client(host)
		if s.logins[listener] == nil {
			conf.GetClientCertificate = nil
		}
		secured := tls.Client(nc, conf)
		if err = secured.HandshakeContext(ctx); err == nil {
			return secured, nil
		}
	}
	nc.Close()
	return nil, err
}
