package config

import "slices"

// ListenerAuth describes how a listener authenticates its clients.
type ListenerAuth struct {
	Name       string
	Controller bool     // listed in controller.listener.names
	SASL       bool     // the protocol is SASL_PLAINTEXT or SASL_SSL
	Mechanisms []string // sasl.enabled.mechanisms
	ClientAuth string   // the ssl.client.auth in effect, or "" without TLS
}

// Authenticates reports whether the listener uses SASL or accepts client certificates.
func (l ListenerAuth) Authenticates() bool {
	return l.SASL || l.ClientAuth == "required" || l.ClientAuth == "requested"
}

// ConsoleMode determines how the console of a node authenticates its users.
type ConsoleMode int

// Console modes.
const (
	// ConsoleLocked serves only the health routes and a page that explains how to enable a login.
	ConsoleLocked ConsoleMode = iota
	// ConsoleAnonymous needs no login. Visitors are User:ANONYMOUS.
	ConsoleAnonymous
	// ConsoleUsersFile authenticates with console.users.file. All its users are User:ANONYMOUS.
	ConsoleUsersFile
	// ConsoleClusterLogin authenticates users with their SASL credentials.
	ConsoleClusterLogin
)

// NodeAuth holds the settings that determine access to the console of a node.
type NodeAuth struct {
	Listeners   []ListenerAuth
	InterBroker string
	// DenyByDefault is true with an authorizer and without allow.everyone.if.no.acl.found.
	DenyByDefault  bool
	UsersFile      bool // console.users.file is set
	AllowAnonymous bool // console.allow.anonymous
}

// ConsoleAccess describes how the console of a node authenticates users and connects to the broker.
type ConsoleAccess struct {
	Mode ConsoleMode
	// Secured is true if a listener authenticates or the authorizer denies by default.
	Secured bool
	// Listener is the broker listener that the console connects to, or "" if none is usable.
	Listener string
	// Mechanisms are the SASL mechanisms of ConsoleClusterLogin.
	Mechanisms []string
	// TokenListener is the broker listener that single sign-on would use, or "" if none accepts OAUTHBEARER.
	TokenListener string
}

// Console determines the access mode of the console. The server and `brolga secure --check` both use it. The console of
// a secured node never allows anonymous access unless AllowAnonymous is set: an unauthenticated listener may be safe
// only because other machines cannot reach it, but they may be able to reach the console.
func (n NodeAuth) Console() ConsoleAccess {
	access := ConsoleAccess{Secured: n.DenyByDefault || slices.ContainsFunc(n.Listeners, ListenerAuth.Authenticates)}
	withoutSASL := n.pick(func(l ListenerAuth) bool { return !l.SASL })
	withPassword := n.pick(func(l ListenerAuth) bool { return len(l.passwordMechanisms()) > 0 })
	access.TokenListener = n.pick(func(l ListenerAuth) bool { return l.SASL && slices.Contains(l.Mechanisms, "OAUTHBEARER") }).Name

	// AllowAnonymous replaces the cluster login only if there is no users file and the console can connect without SASL.
	prefersAnonymous := n.AllowAnonymous && !n.UsersFile && withoutSASL.Name != ""

	// If no case applies, the mode remains ConsoleLocked.
	switch {
	case withPassword.Name != "" && !prefersAnonymous:
		access.Mode, access.Listener = ConsoleClusterLogin, withPassword.Name
		access.Mechanisms = withPassword.passwordMechanisms()
	case n.UsersFile:
		access.Mode, access.Listener = ConsoleUsersFile, withoutSASL.Name
	case !access.Secured || n.AllowAnonymous:
		access.Mode, access.Listener = ConsoleAnonymous, withoutSASL.Name
	}
	return access
}

// Proxy determines the access mode of the HTTP proxy. On a secured node, it never lets callers share the identity User:ANONYMOUS.
func (n NodeAuth) Proxy() ConsoleAccess {
	n.AllowAnonymous = false
	access := n.Console()
	if access.Secured && access.Mode != ConsoleClusterLogin {
		access.Mode, access.Listener = ConsoleLocked, ""
	}
	return access
}

// pick returns a matching broker listener, or the zero value. It skips those that require a client
// certificate, because the console would have to present the node's. It prefers the inter-broker
// listener, which this node can reach on all brokers and whose certificates it trusts.
func (n NodeAuth) pick(matches func(ListenerAuth) bool) ListenerAuth {
	var found ListenerAuth
	for _, l := range n.Listeners {
		if l.Controller || l.ClientAuth == "required" || !matches(l) {
			continue
		}
		if found.Name == "" || l.Name == n.InterBroker {
			found = l
		}
	}
	return found
}

// passwordMechanisms returns the listener's SASL mechanisms that take a user name and a password.
func (l ListenerAuth) passwordMechanisms() []string {
	if !l.SASL {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(l.Mechanisms), func(m string) bool {
		return m != "PLAIN" && m != "SCRAM-SHA-256" && m != "SCRAM-SHA-512"
	})
}
