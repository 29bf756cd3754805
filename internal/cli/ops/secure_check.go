package ops

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/cli/admin"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/config"
)

// nodeAccess says who gets into a node, going by its configuration.
type nodeAccess struct {
	about string
	get   config.Lookup
	isSet func(key string) bool // get also returns defaults
	// certificate returns the certificate of a listener, or nil if it cannot be known here.
	certificate func(listener, address string) (*x509.Certificate, error)
}

// consoleEntrance is the name of the console among the entrances.
const consoleEntrance = "console"

// entrance is a way into a node.
type entrance struct {
	name      string
	address   string // as configured
	hostPort  string
	encrypted bool
	foreign   bool   // it belongs to another node
	who       string // who gets in
	open      string // why it should not stay so, or ""
}

// runCheck prints who gets into a node that would start here or, with --bootstrap-server, into
// all running brokers. The exit code is 1 if something is open to other machines.
func (a *secureArgs) runCheck(env *process.Env) error {
	nodes, err := a.nodes(env)
	if err != nil {
		return err
	}
	open := false
	for i, n := range nodes {
		if i > 0 {
			env.Outln("")
		}
		open = n.print(env) || open
	}
	if open {
		return &process.ExitError{Code: 1}
	}
	env.Outln("\nNothing is open to other machines.")
	return nil
}

func (a *secureArgs) nodes(env *process.Env) ([]nodeAccess, error) {
	if !a.connection.given() {
		cfg, err := loadLocal(env, &a.local)
		if err != nil {
			return nil, err
		}
		return []nodeAccess{newLocalAccess(cfg)}, nil
	}
	t, err := a.connection.open(env)
	if err != nil {
		return nil, err
	}
	defer t.Close()
	var all []nodeAccess
	for _, broker := range t.cluster.Nodes {
		entries, err := t.brokerConfigs(broker.ID)
		if err != nil {
			return nil, fmt.Errorf("Broker %d does not describe itself: %w", broker.ID, err)
		}
		values := map[string]string{}
		for _, e := range entries {
			if e.Value != nil {
				values[e.Name] = *e.Value
			} else if e.Name == everyoneKey {
				values[e.Name] = t.hiddenEveryone(broker.ID)
			}
		}
		all = append(all, newRemoteAccess(broker, values))
	}
	return all, nil
}

const everyoneKey = "allow.everyone.if.no.acl.found"

// hiddenEveryone returns allow.everyone.if.no.acl.found, which brolga discloses only if it is requested
// by name. It is "unknown" for Kafka and earlier releases.
func (t *clusterView) hiddenEveryone(broker int32) string {
	entries, _ := t.brokerConfigs(broker, everyoneKey) // the check reports an unknown value
	for _, e := range entries {
		if e.Name == everyoneKey && e.Value != nil {
			return *e.Value
		}
	}
	return "unknown"
}

// newLocalAccess describes a node that would start here.
func newLocalAccess(cfg *localConfig) nodeAccess {
	n := nodeAccess{about: fmt.Sprintf("Node %d as it would start by %s", cfg.NodeID(), cfg.about)}
	super, everyone, _ := cfg.Authorizer()
	n.get = func(key string) (string, bool) {
		switch key { // the authorizer's own keys are not among the server's
		case "super.users":
			return super, true
		case everyoneKey:
			return strconv.FormatBool(everyone), true
		}
		return cfg.Lookup(key)
	}
	n.isSet = cfg.IsSet
	n.certificate = n.storedCertificate
	return n
}

// newRemoteAccess describes a running broker with this configuration.
func newRemoteAccess(broker admin.Node, values map[string]string) nodeAccess {
	return nodeAccess{
		about: fmt.Sprintf("Broker %d at %s", broker.ID, net.JoinHostPort(broker.Host, fmt.Sprint(broker.Port))),
		get: func(key string) (string, bool) {
			v, ok := values[key]
			return v, ok
		},
		isSet: func(key string) bool { return values[key] != "" },
		certificate: func(_, address string) (*x509.Certificate, error) {
			if loopback(address) && !loopback(net.JoinHostPort(broker.Host, "0")) {
				return nil, nil // only its own machine can see that one
			}
			return shownCertificate(broker.Host, address)
		},
	}
}

// value returns a key's value, for a listener if it is not "".
func (n *nodeAccess) value(listener, key string) string {
	if listener != "" {
		if v, ok := n.get("listener.name." + strings.ToLower(listener) + "." + key); ok {
			return v
		}
	}
	v, _ := n.get(key)
	return v
}

// print reports whether something is open to other machines.
func (n *nodeAccess) print(env *process.Env) bool {
	env.Outln(n.about + "\n")
	all := n.entrances()
	table := tabwriter.NewWriter(env.Stdout, 0, 0, 3, ' ', 0)
	fmt.Fprintln(table, "LISTENER\tADDRESS\tENCRYPTED\tWHO GETS IN")
	for _, e := range all {
		encrypted := "no"
		if e.encrypted {
			encrypted = "yes"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", e.name, e.address, encrypted, e.who)
	}
	_ = table.Flush() // the output is a buffer
	env.Outln("\n" + n.rights())
	open := false
	for _, e := range all {
		if e.open != "" {
			env.Outf("\nOPEN     %s: %s\n", e.name, e.open)
			open = true
		}
	}
	for _, e := range all {
		if trouble := n.certificateTrouble(e, env.Now()); trouble != "" {
			env.Outf("\nWARNING  %s: %s\n", e.name, trouble)
		}
	}
	return open
}

func (n *nodeAccess) rights() string {
	if n.value("", "authorizer.class.name") == "" {
		return "Whoever gets in may do everything: there is no authorizer.class.name."
	}
	super := "The super users"
	if names := n.value("", "super.users"); names != "" {
		super = strings.ReplaceAll(names, ";", ", ")
	}
	switch n.value("", everyoneKey) {
	case "true":
		return super + " may do everything, others all that no ACL is about."
	case "unknown":
		return super + " may do everything, others possibly all that no ACL is about: the broker hides the value of " + everyoneKey + "."
	}
	return super + " may do everything, others what ACLs allow them."
}

// entrances returns the listeners of a node, the controllers of a broker, its console and its metrics.
func (n *nodeAccess) entrances() []entrance {
	var all []entrance
	node := config.NodeAuth{
		DenyByDefault: n.value("", "authorizer.class.name") != "" && n.value("", everyoneKey) != "true",
		UsersFile:     n.value("", "console.users.file") != "",
	}
	optIn, canLock := n.get("console.allow.anonymous")
	node.AllowAnonymous = strings.EqualFold(optIn, "true")
	controllers := config.SplitList(strings.ToUpper(n.value("", "controller.listener.names")))
	for _, l := range config.SplitList(n.value("", "listeners")) {
		name, address, _ := strings.Cut(l, "://")
		all = append(all, n.listener(name, address))
		if !slices.Contains(controllers, strings.ToUpper(name)) {
			node.Listeners = append(node.Listeners, n.authentication(name))
		}
	}
	for _, name := range controllers {
		l := n.authentication(name)
		l.Controller = true
		node.Listeners = append(node.Listeners, l)
	}
	access := node.Console()
	if access.Mode == config.ConsoleLocked && !canLock {
		access.Mode = config.ConsoleAnonymous // an earlier release
	}
	if len(controllers) > 0 && !strings.Contains(n.value("", "process.roles"), "controller") {
		all = append(all, n.controllers(controllers[0], access.Secured)...)
	}
	for _, key := range []string{"console.listener", "metrics.listener"} {
		if where := n.value("", key); strings.Contains(where, "://") { // not none
			all = append(all, n.web(key, where, access.Mode))
		}
	}
	return all
}

// protocol returns the security protocol of a listener.
func (n *nodeAccess) protocol(listener string) string {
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

// ownClientAuth returns ssl.client.auth for a listener to which the global value does not apply.
func (n *nodeAccess) ownClientAuth(listener string) string {
	if n.isSet("listener.name." + strings.ToLower(listener) + ".ssl.client.auth") {
		return n.value(listener, "ssl.client.auth")
	}
	return ""
}

func (n *nodeAccess) authentication(name string) config.ListenerAuth {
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

func (n *nodeAccess) listener(name, address string) entrance {
	e := entrance{name: name, address: address, hostPort: address, encrypted: strings.HasSuffix(n.protocol(name), "SSL")}
	local, l := loopback(address), n.authentication(name)
	const jwks = "sasl.oauthbearer.jwks.endpoint.url"
	tokens := l.SASL && slices.Contains(l.Mechanisms, auth.OAuthBearer)
	switch {
	case tokens && n.value(name, jwks)+n.value(name, "oauthbearer."+jwks) == "" && l.ClientAuth != "required":
		e.who = "everybody, as any user (unsigned tokens)"
		if !local {
			e.open = "OAUTHBEARER tokens are not verified; set " + jwks
		}
	case l.SASL:
		credential := "a password"
		if tokens {
			credential = map[bool]string{true: "a token", false: "a password or a token"}[len(l.Mechanisms) == 1]
		}
		e.who = "users with " + credential + " (" + n.value(name, "sasl.enabled.mechanisms") + ")"
		if !local && !e.encrypted {
			e.open = "whoever is between can read records and logins; make it SASL_SSL"
		}
	case l.ClientAuth == "required":
		e.who = "those with a certificate"
	case local:
		e.who = "everybody on this machine"
	default:
		e.who, e.open = "everybody", "whoever reaches it gets in; `brolga secure` makes logins and certificates"
	}
	return e
}

// controllers describes the controllers of a broker if it reaches them without authentication. A
// loopback address does not show that they are closed, because they may listen on all interfaces.
func (n *nodeAccess) controllers(listener string, secured bool) []entrance {
	if l := n.authentication(listener); l.SASL || l.ClientAuth == "required" {
		return nil
	}
	var all []entrance
	quorum := cmp.Or(n.value("", "controller.quorum.voters"), n.value("", "controller.quorum.bootstrap.servers"))
	for _, entry := range config.SplitList(quorum) {
		address := entry[strings.Index(entry, "@")+1:]
		e := entrance{name: "controller", address: address, hostPort: address, encrypted: n.protocol(listener) == "SSL", foreign: true}
		if e.who = "everybody who reaches it"; secured || !loopback(address) {
			e.open = "the broker connects to the controller or ZooKeeper stand-in at " + address + " without authentication, " +
				"so any client that reaches it can change topics, ACLs and users; use controllers with a secured listener"
		}
		all = append(all, e)
	}
	return all
}

// web describes the console or the metrics.
func (n *nodeAccess) web(key, where string, mode config.ConsoleMode) entrance {
	name, _, _ := strings.Cut(key, ".")
	scheme, address, _ := strings.Cut(where, "://")
	address, _, _ = strings.Cut(address, "/")
	e := entrance{name: name, address: where, hostPort: address, encrypted: scheme == "https", who: "everybody on this machine"}
	local, isConsole := loopback(address), name == consoleEntrance
	switch {
	case isConsole && mode == config.ConsoleLocked:
		e.who = "nobody: it is locked until a login is configured"
		return e
	case isConsole && mode == config.ConsoleClusterLogin:
		e.who = "users of the cluster, with a password"
	case isConsole && mode == config.ConsoleUsersFile:
		e.who = "people in console.users.file"
	case e.encrypted && n.ownClientAuth(name) == "required":
		e.who = "those with a certificate"
	case local:
	case isConsole:
		e.who, e.open = "everybody", "whoever reaches it sees and changes the cluster; set console.users.file, or "+key+
			" to an address on localhost"
	default:
		e.who, e.open = "everybody", "/metrics exposes the names of topics and groups; set "+key+
			" to an address on localhost, or to https with listener.name.metrics.ssl.client.auth=required"
	}
	if !local && !e.encrypted && e.open == "" {
		e.open = "passwords cross the network in the clear; give " + key + " an address with https"
	}
	return e
}

// certificateTrouble says that a certificate cannot be used or ends soon.
func (n *nodeAccess) certificateTrouble(e entrance, now time.Time) string {
	if !e.encrypted || e.foreign {
		return ""
	}
	c, err := n.certificate(e.name, e.hostPort)
	const soon = 30 * 24 * time.Hour
	switch {
	case err != nil:
		return "its certificate cannot be used: " + err.Error()
	case c != nil && c.NotAfter.Sub(now) < soon:
		return "its certificate is valid until " + c.NotAfter.Format(time.DateOnly) + " only; if `brolga secure` made it, run that again"
	}
	return ""
}

// storedCertificate reads the certificate that the configuration names.
func (n *nodeAccess) storedCertificate(listener, _ string) (*x509.Certificate, error) {
	found, err := auth.LoadTLS(func(key string) (string, bool) {
		return n.get("listener.name." + strings.ToLower(listener) + "." + key)
	}, os.ReadFile)
	if err != nil {
		return nil, err
	}
	if _, err := found.Server(); err != nil {
		return nil, err
	}
	return found.Certificate(), nil
}

// shownCertificate asks a running broker for its certificate.
func shownCertificate(host, address string) (*x509.Certificate, error) {
	bound, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	if ip := net.ParseIP(bound); bound != "" && (ip == nil || !ip.IsUnspecified()) {
		host = bound
	}
	var shown *x509.Certificate
	conn, err := tls.DialWithDialer(&net.Dialer{Timeout: probeStepTimeout}, "tcp", net.JoinHostPort(host, port), &tls.Config{
		ServerName: host, InsecureSkipVerify: true, //nolint:gosec // nothing is sent; only the certificate's end is of interest
		VerifyConnection: func(s tls.ConnectionState) error {
			shown = s.PeerCertificates[0]
			return nil
		},
	})
	if err == nil {
		conn.Close()
	}
	if shown == nil {
		return nil, errors.Join(errors.New("the broker shows none"), err)
	}
	return shown, nil
}
