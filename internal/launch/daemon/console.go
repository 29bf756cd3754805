package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/base/version"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/broker/server/security"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/connectors"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/config/kafkaui"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/service/console"
)

// consoleClusters is the file in the first data directory that stores the clusters added in the console.
const consoleClusters = "console-clusters.json"

const consoleKey = "console.listener"

// RunConsole is `brolga console`: it runs a standalone console within the process's memory limit, and returns the exit code.
func RunConsole(args []string, stdout, stderr io.Writer) int {
	env := process.EnvWithOutput(stdout, stderr)
	return native.Run(env, ConsoleCommand(env), args)
}

// consoleServices are the external services and the Protobuf types that the console uses with this node's cluster.
type consoleServices struct {
	connect  []connectors.Cluster
	registry codec.Config
	types    []codec.TopicType
}

// consoleOptions returns the settings of the console that need no running node.
func consoleOptions(cfg *config.Static) (o console.Options, services consoleServices, err error) {
	where := cfg.String(consoleKey)
	address, err := web.ParseAddressWithPath(where)
	if err != nil {
		return o, services, fmt.Errorf("Invalid value %s for configuration %s: expected http[s]://host:port[/path] or "+
			"%s", where, consoleKey, web.Off)
	}
	o = console.Options{
		Now: time.Now, BasePath: address.Path, ReadOnly: cfg.Bool("console.read.only"), Hosts: cfg.List("console.allowed.hosts"),
		StateFile: filepath.Join(cfg.LogDirs()[0], consoleClusters), UsersFile: cfg.String("console.users.file"),
		HistoryDir: cfg.LogDirs()[0], SSO: ssoConfig(cfg),
	}

	if ui, err := kafkaui.Load(os.Environ()); ui.NamesClusters() {
		if err := cmp.Or(err, o.ApplyKafkaUI(ui)); err != nil {
			return o, services, err
		}
		if host := ui.Get("SERVER_ADDRESS"); address.IsWildcard() && !(web.Address{Host: host}).IsWildcard() {
			return o, services, errors.New("SERVER_ADDRESS is not supported: this console is part of a broker. Use KAFKA_CONSOLE_LISTENER")
		}
		if ui.Audits() && cfg.String("audit.log.file") == "" { // the node was not started by the image's entry point
			return o, services, errors.New("Kafka UI's audit settings need audit.log.file on this node. Set it, for example to /dev/stdout")
		}
		o.BasePath = cmp.Or(o.BasePath, ui.BasePath())
	}

	if services.connect, err = connectors.ParseList(cfg.String("console.connect.urls")); err != nil {
		return o, services, fmt.Errorf("Invalid value for configuration console.connect.urls: %w", err)
	}
	if services.registry, err = codec.ParseURLs(cfg.String("console.schema.registry.url")); err != nil {
		return o, services, fmt.Errorf("Invalid value for configuration console.schema.registry.url: %w", err)
	}
	if services.types, err = console.ReadProtobufTypes(cfg.List("console.protobuf.types")); err != nil {
		return o, services, fmt.Errorf("Invalid value for configuration console.protobuf.types: %w", err)
	}
	return o, services, nil
}

// checkConsole returns the error with which serveConsole would reject the configuration. It changes no file.
func checkConsole(cfg *config.Static, listeners *security.Listeners) error {
	if cfg.String(consoleKey) == web.Off {
		return nil
	}
	o, _, err := consoleOptions(cfg)
	if err != nil {
		return err
	}
	access, err := withSSO(listeners.ConsoleAccess(), cfg, &o.SSO)
	if err != nil {
		return err
	}
	o.Locked = access.Mode == config.ConsoleLocked
	// This is a stand-in for the entry of ownCluster, which needs a running node. Its address is a placeholder.
	if access.Listener != "" && cfg.HasRole(config.RoleBroker) {
		own := console.ClusterOptions{
			Name: "brolga", Source: sampler.SourceBuiltIn, Mechanisms: access.Mechanisms, Bootstrap: []string{"localhost:9092"},
		}
		o.Clusters = append([]console.ClusterOptions{own}, o.Clusters...)
	}
	o.Log = slog.New(slog.DiscardHandler)
	s, err := console.New(o) // does not connect to any cluster
	if err == nil {
		s.Close()
	}
	return err
}

// serveConsole opens console.listener. If the port is in use, it logs a warning and the node runs without the console.
func (n *instance) serveConsole() error {
	where := n.cfg.String(consoleKey)
	if where == web.Off {
		return nil
	}
	o, services, err := consoleOptions(n.cfg)
	if err != nil {
		return err
	}
	o.Log = n.log
	o.Audit = n.AuditLog()
	o.MaxConns = n.MaxWebConns()
	o.Unhealthy = n.Unhealthy
	o.Unready = n.Unready
	o.TLS = n.Security().WebTLS(security.Console)
	access, err := withSSO(n.Security().ConsoleAccess(), n.cfg, &o.SSO)
	if err != nil {
		return err
	}
	o.Locked = access.Mode == config.ConsoleLocked
	if access.Mode != config.ConsoleUsersFile && (access.Secured || n.Security().Authorizer() != nil) {
		o.IsOwnEndpoint = n.isOwnEndpoint
	}
	own, ok := n.ownCluster(access)
	// The console cannot verify passwords if it cannot connect to this node's cluster.
	o.Locked = o.Locked || (!ok && access.Mode == config.ConsoleClusterLogin && o.UsersFile == "")
	if ok {
		// A read-only cluster may be this node's own under another name.
		own.ReadOnly = o.HasReadOnlyCluster() && !n.cfg.IsSet("console.read.only")
		own.Connect, own.Registry, own.Types = services.connect, services.registry, services.types
		if n.registry != nil && !own.Registry.Configured() {
			own.Registry = n.builtInRegistry(access.Listener)
		}
		if o.SSO.Enabled() {
			own.TokenListener = n.tokenListener(access.TokenListener)
		}
		if own.CollectAs != nil {
			own.CollectAs.Connect = services.connect
		}
		o.Clusters = append([]console.ClusterOptions{own}, o.Clusters...)
	}
	n.logConsoleAccess(access, ok)
	s, found, err := console.Listen(where, o)
	if errors.Is(err, web.ErrListen) {
		n.log.Warn("The console is disabled: failed to open the port ("+consoleKey+")", "err", err)
		return nil
	}
	if err != nil {
		return err
	}
	n.console, n.consoleURL = s, found
	n.ObserveClientsWith(s.ObserveClients)
	n.ExportLagWith(s.BrokerLags)
	n.log.Info("The console is available at " + found)
	if a, err := web.ParseAddressWithPath(where); err == nil && s.LoginRequired() && !a.TLS && !a.IsLoopback() {
		n.log.Warn("The console accepts passwords over unencrypted HTTP on a non-loopback address; use https in console.listener or put a " +
			"TLS proxy in front of it")
	}
	return nil
}

// builtInRegistry returns the console's settings for this node's schema registry. The principal and address are those
// of the console's shared connections to a listener; the console replaces them for users with connections of their own.
func (n *instance) builtInRegistry(listener string) codec.Config {
	c := codec.Config{BuiltIn: n.registry.Transport, Principal: auth.Anonymous, From: netip.AddrFrom4([4]byte{127, 0, 0, 1})}
	if own, err := netip.ParseAddrPort(n.Address(listener)); err == nil && !own.Addr().IsUnspecified() && !own.Addr().IsLoopback() {
		c.From = own.Addr()
	}
	if n.registryURL != "" {
		c.URLs = []string{n.registryURL}
	}
	return c
}

// logConsoleAccess warns about settings that restrict or open the console unexpectedly.
func (n *instance) logConsoleAccess(access config.ConsoleAccess, showsBroker bool) {
	switch {
	case access.Mode == config.ConsoleLocked:
		n.log.Warn("The console is locked because this node is secured and no listener accepts passwords without a client certificate; " +
			"enable PLAIN or SCRAM on a listener, or set console.oidc.issuer.url, console.users.file or console.allow.anonymous")
	case !showsBroker:
		n.log.Warn("The console cannot connect to this broker: it needs a listener that does not require client certificates and, if the " +
			"listener uses SASL, offers PLAIN or SCRAM")
	case access.Mode == config.ConsoleClusterLogin && n.cfg.String("console.users.file") != "":
		n.log.Warn("console.users.file has no effect because console users log in with their SASL credentials")
	case access.Mode == config.ConsoleAnonymous && access.Secured:
		n.log.Warn("The console does not require a login (console.allow.anonymous); visitors act as User:ANONYMOUS on " +
			"listener " + access.Listener)
	}
	if access.Mode != config.ConsoleAnonymous && n.cfg.Bool("console.allow.anonymous") {
		n.log.Warn("console.allow.anonymous has no effect: it requires a listener without authentication and no console.users.file")
	}
}

// ownCluster returns the options with which the console connects to this node's cluster.
func (n *instance) ownCluster(access config.ConsoleAccess) (console.ClusterOptions, bool) {
	name, mechanisms := access.Listener, access.Mechanisms
	b := n.Image().Broker(n.cfg.NodeID())
	if name == "" || b == nil {
		return console.ClusterOptions{}, false
	}
	o := console.ClusterOptions{
		Name: "brolga", Source: sampler.SourceBuiltIn, Mechanisms: mechanisms, Protocol: n.cfg.ListenerProtocol(name).String(),
		Authorizer: n.Security().Authorizer(), LocalBrokers: []int32{n.cfg.NodeID()},
		Version: "brolga " + version.Current().Version + ", compatible with Kafka " + version.Kafka,
	}
	o.HostBroker, o.Unrestricted = &o.LocalBrokers[0], o.Authorizer == nil
	o.SavedSearches = func() map[string]string { return n.Image().SavedSearches() }
	collector := o
	for _, e := range b.Endpoints {
		o.Listeners = append(o.Listeners, sampler.Advertised{Broker: n.cfg.NodeID(), Host: e.Host, Port: int32(e.Port), Note: e.Name})
		if e.Name != name {
			continue
		}
		advertised := net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port)))
		o.Bootstrap = []string{advertised}
		if access.Mode == config.ConsoleClusterLogin || (access.Mode == config.ConsoleAnonymous && o.Authorizer != nil) {
			o.Visit = n.userDialerFactory(advertised, name)
		} else {
			o.Dial = n.dialOwn(advertised, name)
		}
	}
	if o.Visit != nil || (o.Authorizer != nil && access.Mode != config.ConsoleLocked) {
		o.CollectAs = n.collectAs(collector, b)
	}
	return o, len(o.Bootstrap) > 0
}

// collectAs completes the options with which the console collects history under the node's own identity, on the
// inter-broker listener. It returns nil if that identity is not allowed to describe everything.
func (n *instance) collectAs(o console.ClusterOptions, b *metadata.Broker) *console.ClusterOptions {
	listener := n.cfg.InterBrokerListener()
	i := slices.IndexFunc(b.Endpoints, func(e metadata.Endpoint) bool { return e.Name == listener })
	principal, unrestricted := n.Security().NodePrincipal()
	if i < 0 || !unrestricted {
		n.log.Warn("The console keeps history only while a user is logged in, because this node's principal is not in super.users",
			"principal", principal.String())
		return nil
	}
	advertised := net.JoinHostPort(b.Endpoints[i].Host, strconv.Itoa(int(b.Endpoints[i].Port)))
	o.Bootstrap, o.Mechanisms, o.Dial = []string{advertised}, nil, n.dialAs(principal, advertised)
	return &o
}

// dialAs returns a dialer that connects to the inter-broker listeners with the node's own identity. advertised is this
// broker's address on that listener.
func (n *instance) dialAs(principal auth.Principal, advertised string) func(context.Context, string, string) (net.Conn, error) {
	listener := n.cfg.InterBrokerListener()
	dial := n.Security().DialBroker(func(address string, timeout time.Duration) (net.Conn, error) {
		return net.DialTimeout("tcp", address, timeout)
	})
	return func(_ context.Context, network, address string) (net.Conn, error) {
		if address != advertised && !n.cfg.IsStandalone() {
			return dial(address, 3*time.Second)
		}
		nc, err := n.Server().AttachAs(listener, principal)
		if err != nil {
			return nil, &net.OpError{Op: "dial", Net: network, Err: err}
		}
		return nc, nil
	}
}

// userDialerFactory returns a factory for user dialers, which connect to a listener with the user's own identity and address.
func (n *instance) userDialerFactory(advertised, listener string) func(auth.Principal, netip.Addr) sampler.Visitor {
	route := brokerRoute{
		advertised: advertised,
		attach:     func(from netip.Addr) (net.Conn, error) { return n.Server().Attach(listener, from) },
		handshake: func(ctx context.Context, address string, nc net.Conn) (net.Conn, error) {
			return n.Security().ConsoleHandshake(ctx, listener, address, nc)
		},
	}
	return func(principal auth.Principal, from netip.Addr) sampler.Visitor {
		return &userDialer{route: route, image: n.Image, authorizer: n.Security().Authorizer(), principal: principal, from: from}
	}
}

// dialOwn connects to this broker's actual address, because the advertised one may not be
// reachable from here.
func (n *instance) dialOwn(advertised, listener string) func(context.Context, string, string) (net.Conn, error) {
	own := n.Address(listener)
	const timeout = 3 * time.Second
	d := &net.Dialer{Timeout: timeout}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		to := address
		if address == advertised {
			to = own
		}
		nc, err := d.DialContext(ctx, network, to)
		if err != nil {
			return nil, err
		}
		return n.Security().ConsoleHandshake(ctx, listener, address, nc)
	}
}
