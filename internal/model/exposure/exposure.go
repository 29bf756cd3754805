// Package exposure derives from a node's configuration who can use each of its endpoints, and which of them are open to other
// machines. `brolga secure --check` prints all of that, and package recommend warns of the open ones. It performs no I/O.
package exposure

import (
	"cmp"
	"net"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
)

// Node is the configuration of a node.
type Node struct {
	Get   config.Lookup
	IsSet func(key string) bool // needed because Get also returns defaults
}

// Described returns the Node of a running broker, from the values that it reports in DescribeConfigs.
func Described(values map[string]string) Node {
	return Node{
		Get: func(key string) (string, bool) {
			v, ok := values[key]
			return v, ok
		},
		IsSet: func(key string) bool { return values[key] != "" },
	}
}

// Loopback reports whether a host:port can be reached only from the same machine.
func Loopback(address string) bool {
	host, _, _ := net.SplitHostPort(address) // an invalid address has no host
	return web.Address{Host: host}.IsLoopback()
}

// ConsoleEndpoint is the name of the console's entry in the report.
const ConsoleEndpoint = "console"

// registryListener is the key of the schema registry, which has the same users as the console.
const registryListener = "schema.registry.listener"

// proxyListener is the key of the HTTP proxy.
const proxyListener = "http.proxy.listener"

// catalogListener is the key of the table catalog, which has the same users as the schema registry.
const catalogListener = "tables.listener"

// Endpoint is a network endpoint of a node.
type Endpoint struct {
	Name      string `json:"name"`
	Address   string `json:"address"` // as configured
	HostPort  string `json:"-"`
	Protocol  string `json:"-"` // the security protocol of a Kafka listener of this node; otherwise empty
	Encrypted bool   `json:"encrypted"`
	Foreign   bool   `json:"-"`              // the endpoint belongs to another node
	Access    string `json:"access"`         // description of who has access
	Open      string `json:"open,omitempty"` // why the endpoint is exposed, or "" if it is not
}

// AllowEveryoneKey is the configuration key that opens resources without ACLs to all users.
const AllowEveryoneKey = "allow.everyone.if.no.acl.found"

// value returns the value of key, preferring the listener-specific override if listener is not empty.
func (n Node) value(listener, key string) string {
	if listener != "" {
		if v, ok := n.Get("listener.name." + strings.ToLower(listener) + "." + key); ok {
			return v
		}
	}
	v, _ := n.Get(key)
	return v
}

// AuthorizationSummary describes in one sentence what authenticated users may do.
func (n Node) AuthorizationSummary() string {
	if n.value("", "authorizer.class.name") == "" {
		return "All clients that can connect have full access: authorizer.class.name is not set."
	}

	super := "Super users"
	if names := n.value("", "super.users"); names != "" {
		super = strings.ReplaceAll(names, ";", ", ")
	}

	switch n.value("", AllowEveryoneKey) {
	case "true":
		return super + " have full access; other users have full access to resources that have no ACLs."
	case "unknown": // set by `brolga secure` if the broker does not report the value
		return super + " have full access; other users may have full access to resources that have no ACLs: the broker hides the value " +
			"of " + AllowEveryoneKey + "."
	}
	return super + " have full access; the authorizer grants others what ACLs allow them."
}

// Endpoints returns a node's listeners and HTTP endpoints and, for a broker-only node, the controllers that it connects to without
// authentication.
func (n Node) Endpoints() []Endpoint {
	var all []Endpoint
	node := config.NodeAuth{
		DenyByDefault: n.value("", "authorizer.class.name") != "" && n.value("", AllowEveryoneKey) != "true",
		UsersFile:     n.value("", "console.users.file") != "",
	}
	node.AllowAnonymous = strings.EqualFold(n.value("", "console.allow.anonymous"), "true")

	controllers := config.SplitList(strings.ToUpper(n.value("", "controller.listener.names")))
	for _, l := range config.SplitList(n.value("", "listeners")) {
		name, address, _ := strings.Cut(l, "://")
		all = append(all, n.kafkaEndpoint(name, address))
		if !slices.Contains(controllers, strings.ToUpper(name)) {
			node.Listeners = append(node.Listeners, n.authentication(name))
		}
	}
	// The controller listeners are described by name, because a broker-only node does not have them in listeners.
	for _, name := range controllers {
		l := n.authentication(name)
		l.Controller = true
		node.Listeners = append(node.Listeners, l)
	}

	access := node.Console()
	if len(controllers) > 0 && !strings.Contains(n.value("", "process.roles"), "controller") {
		all = append(all, n.controllerEndpoints(controllers[0], access.Secured)...)
	}

	for _, key := range []string{"console.listener", "metrics.listener", registryListener, proxyListener} {
		where := n.value("", key)
		if where == "" || where == web.Off {
			continue
		}

		mode := access.Mode
		if key == proxyListener {
			mode = node.Proxy().Mode
		}
		// With single sign-on, the console presents each user's token to the brokers, so it needs a listener that accepts tokens.
		if key == "console.listener" && n.value("", "console.oidc.issuer.url") != "" {
			mode = config.ConsoleLocked
			if access.TokenListener != "" {
				mode = config.ConsoleClusterLogin
			}
		}
		acceptsTokens := (key == registryListener || key == proxyListener) && access.TokenListener != ""
		all = append(all, n.httpEndpoint(key, where, mode, acceptsTokens))
	}

	if config.ServesTableCatalog(func(key string) string { return n.value("", key) }) {
		all = append(all, n.httpEndpoint(catalogListener, n.value("", catalogListener), access.Mode, access.TokenListener != ""))
	}
	return all
}

// protocol returns the security protocol of a listener.
func (n Node) protocol(listener string) string {
	for _, pair := range config.SplitList(n.value("", "listener.security.protocol.map")) {
		if name, protocol, _ := strings.Cut(pair, ":"); strings.EqualFold(strings.TrimSpace(name), listener) {
			return strings.ToUpper(strings.TrimSpace(protocol))
		}
	}
	if name := strings.ToUpper(listener); slices.Contains([]string{"SSL", "SASL_SSL", "SASL_PLAINTEXT"}, name) {
		return name
	}
	return "PLAINTEXT"
}

// ownClientAuth returns the listener-specific ssl.client.auth, for listeners that ignore the global value.
func (n Node) ownClientAuth(listener string) string {
	if n.IsSet("listener.name." + strings.ToLower(listener) + ".ssl.client.auth") {
		return n.value(listener, "ssl.client.auth")
	}
	return ""
}

// authentication returns how a listener authenticates its clients.
func (n Node) authentication(name string) config.ListenerAuth {
	protocol := n.protocol(name)
	l := config.ListenerAuth{
		Name: name, SASL: strings.HasPrefix(protocol, "SASL_"), Mechanisms: config.SplitList(n.value(name, "sasl.enabled.mechanisms")),
	}

	switch protocol {
	case "SSL":
		l.ClientAuth = n.value(name, "ssl.client.auth")
	case "SASL_SSL":
		l.ClientAuth = n.ownClientAuth(name)
	}
	return l
}

// kafkaEndpoint describes a listener for the Kafka protocol.
func (n Node) kafkaEndpoint(name, address string) Endpoint {
	protocol := n.protocol(name)
	endpoint := Endpoint{Name: name, Address: address, HostPort: address, Protocol: protocol, Encrypted: strings.HasSuffix(protocol, "SSL")}
	local := Loopback(address)
	authn := n.authentication(name)

	const jwks = "sasl.oauthbearer.jwks.endpoint.url"
	acceptsTokens := authn.SASL && slices.Contains(authn.Mechanisms, auth.OAuthBearer)
	unsignedTokens := acceptsTokens && n.value(name, jwks) == "" && n.value(name, "oauthbearer."+jwks) == ""

	switch {
	case unsignedTokens && authn.ClientAuth != "required":
		endpoint.Access = "anyone, as any user (unsigned tokens)"
		if !local {
			endpoint.Open = "OAUTHBEARER tokens are not verified; set " + jwks
		}
	case authn.SASL:
		credential := "a password"
		if acceptsTokens {
			credential = "a password or a token"
			if len(authn.Mechanisms) == 1 {
				credential = "a token"
			}
		}
		endpoint.Access = "users with " + credential + " (" + n.value(name, "sasl.enabled.mechanisms") + ")"
		if !local && !endpoint.Encrypted {
			endpoint.Open = "records and credentials are sent unencrypted; use SASL_SSL"
		}
	case authn.ClientAuth == "required":
		endpoint.Access = "clients with a certificate"
	case local:
		endpoint.Access = "anyone on this host"
	default:
		endpoint.Access = "anyone"
		endpoint.Open = "no authentication is required; run `brolga secure` to generate credentials and certificates"
	}
	return endpoint
}

// controllerEndpoints describes a broker's controllers if it connects to them without authentication. A loopback address does
// not prove that they are protected, because they may listen on all interfaces.
func (n Node) controllerEndpoints(listener string, secured bool) []Endpoint {
	if l := n.authentication(listener); l.SASL || l.ClientAuth == "required" {
		return nil
	}

	var all []Endpoint
	quorum := cmp.Or(n.value("", "controller.quorum.voters"), n.value("", "controller.quorum.bootstrap.servers"))
	for _, entry := range config.SplitList(quorum) {
		address := entry[strings.Index(entry, "@")+1:]
		endpoint := Endpoint{Name: "controller", Address: address, HostPort: address, Encrypted: n.protocol(listener) == "SSL", Foreign: true}
		endpoint.Access = "anyone who can connect"
		if secured || !Loopback(address) {
			endpoint.Open = "the broker connects to the controller or ZooKeeper stand-in at " + address + " without authentication, " +
				"so any client that reaches it can change topics, ACLs and users; use controllers with a secured listener"
		}
		all = append(all, endpoint)
	}
	return all
}

// httpEndpoint describes the HTTP endpoint that key configures with the address where. acceptsTokens is true if it accepts bearer tokens.
func (n Node) httpEndpoint(key, where string, mode config.ConsoleMode, acceptsTokens bool) Endpoint {
	name := strings.ReplaceAll(strings.TrimSuffix(key, ".listener"), ".", "")

	address, err := web.ParseAddressWithPath(where)
	if err != nil {
		return Endpoint{Name: name, Address: where, Access: "unknown", Open: "invalid value for " + key + ": " + err.Error()}
	}

	endpoint := Endpoint{Name: name, Address: where, HostPort: address.HostPort(), Encrypted: address.TLS, Access: "anyone on this host"}
	local := address.IsLoopback()
	supportsLogin := key != "metrics.listener"
	remedy := "set console.users.file, or set " + key + " to a loopback address"

	switch {
	case acceptsTokens && mode != config.ConsoleAnonymous:
		endpoint.Access = "users with a token or, if enabled, a password"
	case supportsLogin && mode == config.ConsoleLocked:
		endpoint.Access = "no one (locked until a login method is configured)"
		return endpoint
	case name == ConsoleEndpoint && n.value("", "console.oidc.issuer.url") != "":
		endpoint.Access = "cluster users with single sign-on or, if enabled, a password"
	case supportsLogin && mode == config.ConsoleClusterLogin:
		endpoint.Access = "cluster users with a password"
	case supportsLogin && mode == config.ConsoleUsersFile:
		endpoint.Access = "users in console.users.file"
	case endpoint.Encrypted && n.ownClientAuth(name) == "required":
		endpoint.Access = "clients with a certificate"
	case local: // keeps the initial description
	case key == registryListener:
		endpoint.Access = "anyone"
		endpoint.Open = "anyone who can connect can change schemas; " + remedy
	case key == catalogListener:
		endpoint.Access = "anyone"
		endpoint.Open = "anyone who can connect can describe tables; " + remedy
	case key == proxyListener:
		endpoint.Access = "anyone"
		endpoint.Open = "anyone who can connect can read and write records; " + remedy
	case supportsLogin:
		endpoint.Access = "anyone"
		endpoint.Open = "anyone who can connect can view and change the cluster; " + remedy
	default:
		endpoint.Access = "anyone"
		endpoint.Open = "/metrics exposes the names of topics and groups; set " + key +
			" to a loopback address, or to https with listener.name.metrics.ssl.client.auth=required"
	}

	if !local && !endpoint.Encrypted && endpoint.Open == "" {
		endpoint.Open = "passwords are sent unencrypted; set " + key + " to an https address"
	}
	return endpoint
}
