package services

import (
	"cmp"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"slices"

	"github.com/brolga-io/brolga/internal/base/version"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/broker/server/security"
	"github.com/brolga-io/brolga/internal/client/monitor/notify"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/config/kafkaui"
	"github.com/brolga-io/brolga/internal/service/console"
)

// consoleStateFile is the file in a node's first data directory that stores the clusters added in the console.
const consoleStateFile = "console-clusters.json"

// builtInConsole is the part of a node's console that needs no running node.
type builtInConsole struct {
	opts   console.Options
	access config.ConsoleAccess
	// own is the node's cluster, still without its addresses. It is not in opts.Clusters.
	own console.ClusterOptions
}

func prepareConsole(h *host.Host, listeners *security.Listeners) (c builtInConsole, err error) {
	cfg := h.Broker.Config
	c.opts = consoleOptions(h)
	c.opts.HistoryDir = cfg.LogDirs()[0]
	c.opts.StateFile = filepath.Join(c.opts.HistoryDir, consoleStateFile)

	if ui, err := kafkaui.Load(os.Environ()); ui.NamesClusters() {
		if err := cmp.Or(err, c.opts.ApplyKafkaUI(ui)); err != nil {
			return c, err
		}
		if h.Listeners[0].IsWildcard() && !(web.Address{Host: ui.Get("SERVER_ADDRESS")}).IsWildcard() {
			return c, errors.New("SERVER_ADDRESS is not supported: this console is part of a broker. Use KAFKA_CONSOLE_LISTENER")
		}
		if ui.Audits() && cfg.String(host.AuditKey) == "" { // the node was not started by the image's entry point
			return c, errors.New("Kafka UI's audit settings need audit.log.file on this node. Set it, for example to /dev/stdout")
		}
		c.opts.BasePath = cmp.Or(c.opts.BasePath, ui.BasePath())
	}

	c.access = listeners.ConsoleAccess()
	if c.opts.SSO.Enabled() {
		if err := c.addSSO(cfg); err != nil {
			return c, err
		}
	}
	c.opts.Locked = c.access.Mode == config.ConsoleLocked

	c.own = console.ClusterOptions{Name: "brolga", Source: sampler.SourceBuiltIn, Mechanisms: c.access.Mechanisms}
	c.own.HostBroker = new(cfg.NodeID())
	// A read-only cluster may be this node's own under another name.
	c.own.ReadOnly = c.opts.HasReadOnlyCluster() && !cfg.IsSet("console.read.only")
	if err := cmp.Or(addClusterServices(&c.own, h.Settings), addNotifier(&c.own, h.Settings)); err != nil {
		return c, err
	}

	watchesCluster := !c.opts.Locked && c.access.Listener != ""
	if c.own.Notifier != nil && cfg.HasRole(config.RoleBroker) && !watchesCluster {
		return c, h.Settings.Invalid(webhookKey, "this node's console is locked or cannot connect to it. Give it a login, or use brolga console")
	}
	return c, nil
}

// addSSO adds single sign-on to the access rule, which the node's other services keep as it is.
func (c *builtInConsole) addSSO(cfg *config.Static) error {
	access := &c.access
	switch {
	case !cfg.HasRole(config.RoleBroker): // there is no listener on which to authenticate the user
		*access = config.ConsoleAccess{Mode: config.ConsoleLocked, Secured: true}
		return nil
	case access.TokenListener == "":
		return errors.New("console.oidc.issuer.url requires a broker listener that has OAUTHBEARER in sasl.enabled.mechanisms and " +
			"does not require client certificates, because the console accesses the cluster with each user's own token")
	case cfg.Bool("console.allow.anonymous") || c.opts.UsersFile != "":
		return errors.New("console.oidc.issuer.url cannot be combined with console.allow.anonymous or console.users.file, whose " +
			"users share one Kafka identity")
	case access.Mode != config.ConsoleClusterLogin || c.opts.SSO.Required:
		access.Mode, access.Listener, access.Mechanisms = config.ConsoleClusterLogin, access.TokenListener, nil
	}

	access.Mechanisms = append(slices.Clone(access.Mechanisms), auth.OAuthBearer)
	// The console must derive the same principal from a token as the brokers do.
	c.opts.SSO.UserClaim = cfg.String(cfg.ListenerKey(access.TokenListener, auth.OAuthBearer, userClaimKey))
	return nil
}

// checkConsole creates a console, which connects to no cluster until it listens.
func checkConsole(h *host.Host, listeners *security.Listeners) error {
	c, err := prepareConsole(h, listeners)
	if err != nil {
		return err
	}
	if c.access.Listener != "" && h.Broker.Config.HasRole(config.RoleBroker) {
		c.own.Bootstrap = []string{"localhost:9092"} // a placeholder, because the port may not be known yet
		c.own.Notifier = nil                         // it needs the collector, which only a running node has
		c.opts.Clusters = slices.Insert(c.opts.Clusters, 0, c.own)
	}

	server, err := console.New(c.opts)
	if err == nil {
		server.Close()
	}
	return err
}

func builtInConsoleOptions(h *host.Host) (console.Options, error) {
	broker := h.Broker
	c, err := prepareConsole(h, broker.Security())
	if err != nil {
		return c.opts, err
	}
	opts, access := c.opts, c.access
	opts.Unhealthy, opts.Unready = broker.Unhealthy, broker.Unready
	if access.Mode != config.ConsoleUsersFile && (access.Secured || broker.Security().Authorizer() != nil) {
		opts.IsOwnEndpoint = broker.IsOwnEndpoint
	}
	if access.Mode != config.ConsoleAnonymous && broker.Config.Bool("console.allow.anonymous") {
		h.Log.Warn("console.allow.anonymous has no effect: it requires a listener without authentication and no console.users.file")
	}

	if broker.Advertised(access.Listener) != "" {
		broker.ReportNotifiersWith(c.own.Notifier.Status)
		if c.own.Notifier != nil {
			c.own.Notifier.LastWords = func() notify.Sample { return notify.Sample{Report: broker.LastWords(), ClusterID: broker.ClusterID()} }
		}
		opts.Clusters = slices.Insert(opts.Clusters, 0, c.ownCluster(broker))
		return opts, nil
	}

	if c.own.Notifier != nil {
		h.Log.Warn("console.webhook.url has no effect on this node; only the consoles of brokers send notifications")
	}
	if !opts.Locked {
		h.Log.Warn("The console cannot connect to this broker: it needs a listener that does not require client certificates and, if the " +
			"listener uses SASL, offers PLAIN or SCRAM")
	}
	// Without its cluster, the console cannot verify the passwords of the cluster's users.
	opts.Locked = opts.Locked || (access.Mode == config.ConsoleClusterLogin && opts.UsersFile == "")
	return opts, nil
}

// ownCluster completes c.own, for a broker that advertises the listener of c.access.
func (c *builtInConsole) ownCluster(broker *host.Broker) console.ClusterOptions {
	own, access, nodeID := c.own, c.access, broker.Config.NodeID()
	own.Protocol = broker.Config.ListenerProtocol(access.Listener).String()
	own.Version = "brolga " + version.Current().Version + ", compatible with Kafka " + version.Kafka
	own.LocalBrokers = []int32{nodeID}
	own.Authorizer = broker.Security().Authorizer()
	own.Unrestricted = own.Authorizer == nil
	own.SavedSearches = func() map[string]string { return broker.Image().SavedSearches() }

	// Unless all users share the connections and see everything, the history needs an identity of its own.
	isPerUser := access.Mode == config.ConsoleClusterLogin || (access.Mode == config.ConsoleAnonymous && own.Authorizer != nil)
	if isPerUser || (own.Authorizer != nil && access.Mode != config.ConsoleLocked) {
		own.CollectAs = collector(broker, own)
	}

	own.Bootstrap = []string{broker.Advertised(access.Listener)}
	for _, e := range broker.Image().Broker(nodeID).Endpoints {
		own.Listeners = append(own.Listeners, sampler.Advertised{Broker: nodeID, Host: e.Host, Port: int32(e.Port), Note: e.Name})
	}
	if isPerUser {
		own.Visit = broker.UserDialers(access.Listener)
	} else {
		own.Dial = broker.SharedDialer(access.Listener)
	}

	if broker.Registry != nil && !own.Registry.Configured() {
		own.Registry = builtInRegistry(broker, access.Listener)
	}
	if listener := access.TokenListener; c.opts.SSO.Enabled() {
		own.TokenListener = &sampler.TokenListener{
			Bootstrap: []string{broker.Seed(listener)},
			Protocol:  broker.Config.ListenerProtocol(listener).String(),
			Visit:     broker.UserDialers(listener),
			Check:     broker.Security().Logins(listener).Tokens,
		}
	}
	return own
}

// collector returns the options with which the console collects the history of a cluster under the node's own identity, on the
// inter-broker listener. It returns nil if that identity is not allowed to describe everything.
func collector(broker *host.Broker, cluster console.ClusterOptions) *console.ClusterOptions {
	advertised := broker.Advertised(broker.Config.InterBrokerListener())
	if principal, unrestricted := broker.Security().NodePrincipal(); advertised == "" || !unrestricted {
		broker.Log.Warn("The console keeps history only while a user is logged in, because this node's principal is not in super.users",
			"principal", principal.String())
		return nil
	}

	cluster.Bootstrap, cluster.Dial = []string{advertised}, broker.NodeDialer()
	cluster.Mechanisms, cluster.Registry = nil, codec.Config{}
	return &cluster
}

// builtInRegistry returns the console's settings for this node's schema registry. The principal and address are those
// of the console's shared connections to a listener; the console replaces them for users with connections of their own.
func builtInRegistry(broker *host.Broker, listener string) codec.Config {
	registry := codec.Config{BuiltIn: broker.Registry.Transport, Principal: auth.Anonymous, From: netip.AddrFrom4([4]byte{127, 0, 0, 1})}
	if own, err := netip.ParseAddrPort(broker.Address(listener)); err == nil && !own.Addr().IsUnspecified() && !own.Addr().IsLoopback() {
		registry.From = own.Addr()
	}
	if url := broker.URLs[RegistryKey]; url != "" {
		registry.URLs = []string{url}
	}
	return registry
}
