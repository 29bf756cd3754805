package daemon

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/broker/server/security"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/service/console/login"
	"github.com/brolga-io/brolga/internal/service/registry"
)

const (
	registryKey = "schema.registry.listener"
	// defaultRegistryListener applies to a node without a configuration file.
	defaultRegistryListener = "http://localhost:8081"

	serviceLocked = " is locked because this node is secured and no listener accepts logins without a client " +
		"certificate; enable PLAIN, SCRAM or OAUTHBEARER on a listener, or set console.users.file or console.allow.anonymous"
)

// checkRegistry returns the error with which serveRegistry would reject the configuration.
func checkRegistry(cfg *config.Static) error {
	where := cfg.String(registryKey)
	if _, err := web.ParseAddress(where); err != nil && where != web.Off {
		return fmt.Errorf("Invalid value %s for configuration %s: %w or %s", where, registryKey, err, web.Off)
	}
	return nil
}

// serveRegistry starts the schema registry. If its port is in use, it logs a warning, and only this process can use it.
func (n *instance) serveRegistry() error {
	where := n.cfg.String(registryKey)
	if where == web.Off {
		return nil
	}
	address, err := web.ParseAddress(where)
	if err != nil {
		return err
	}
	advertised := n.advertised(n.cfg.InterBrokerListener())
	if advertised == "" {
		n.log.Warn(registryKey + " has no effect on a node that is not a broker")
		return nil
	}
	principal, unrestricted := n.Security().NodePrincipal()
	if !unrestricted {
		n.log.Warn("This node's principal is not in super.users, so the schema registry needs ACLs for its topic",
			"principal", principal.String(), "topic", registry.Topic)
	}
	o := n.registryOptions()
	if faults := n.Faults(); faults != nil {
		o.Intercept = faults.ServeRegistry
	}
	if err := n.secureService(&o, "schema registry"); err != nil {
		return err
	}
	s, err := registry.New(o)
	if err != nil {
		return err
	}
	n.registry = s
	n.Metrics().SchemaRegistry.Set(s.Counts)
	if _, existed := n.Image().SchemaTopic(registry.Topic); existed || n.Image().TopicByName(registry.Topic) != nil {
		s.Preload()
	}
	if n.registryURL, err = s.Listen(address); errors.Is(err, web.ErrListen) {
		n.log.Warn("The schema registry is not available to clients: failed to open the port ("+registryKey+")", "err", err)
		return nil
	} else if err != nil {
		return err
	}
	// If the system chose the port, tools cannot find it in the configuration.
	chosenURL := ""
	if strings.HasSuffix(where, ":0") {
		chosenURL = n.registryURL
	}
	n.AdvertiseRegistry(chosenURL, s.HasSubjects)
	n.log.Info("The schema registry is available at " + n.registryURL)
	if (o.Authenticate != nil || o.AuthenticateToken != nil) && !address.TLS && !address.IsLoopback() {
		n.log.Warn("The schema registry accepts passwords over unencrypted HTTP on a non-loopback address; use https in " + registryKey +
			" or put a TLS proxy in front of it")
	}
	return nil
}

// registryOptions returns a broker's options for a registry, apart from those of secureService.
func (n *instance) registryOptions() registry.Options {
	advertised := n.advertised(n.cfg.InterBrokerListener())
	principal, _ := n.Security().NodePrincipal()
	o := registry.Options{
		Client: []kgo.Opt{kgo.SeedBrokers(advertised), kgo.Dialer(n.dialAs(principal, advertised))},
		Hosts:  slices.Clone(n.cfg.List("console.allowed.hosts")), TLS: n.Security().WebTLS(security.SchemaRegistry),
		ReplicationFactor: n.registryReplicas, MaxConns: n.MaxWebConns(), Log: n.log, Audit: n.AuditLog(), Stored: n.StoredState(),
	}
	for _, e := range n.Image().Broker(n.cfg.NodeID()).Endpoints {
		o.Hosts = append(o.Hosts, e.Host)
	}
	return o
}

// advertised returns the host:port that this broker advertises for a listener, or "".
func (n *instance) advertised(listener string) string {
	if b := n.Image().Broker(n.cfg.NodeID()); b != nil {
		if i := slices.IndexFunc(b.Endpoints, func(e metadata.Endpoint) bool { return e.Name == listener }); i >= 0 {
			return net.JoinHostPort(b.Endpoints[i].Host, strconv.Itoa(int(b.Endpoints[i].Port)))
		}
	}
	return ""
}

// registryReplicas returns the replication factor of the registry's topic. It counts brokers that are down, and is at
// least a configured offsets.topic.replication.factor, so that a partly started cluster does not leave the schemas with one replica.
func (n *instance) registryReplicas(int) int {
	if n.cfg.IsStandalone() {
		return 1
	}
	registered := len(slices.Collect(n.Image().Brokers()))
	wanted := int(n.cfg.Int("offsets.topic.replication.factor"))
	if n.cfg.IsSet("offsets.topic.replication.factor") {
		return max(wanted, min(3, registered))
	}
	return min(wanted, registered)
}

// secureService applies the console's access rule to the schema registry or the table catalog.
func (n *instance) secureService(o *registry.Options, service string) (err error) {
	if authorizer := n.Security().Authorizer(); authorizer != nil {
		o.Authorize = func(q auth.Request) bool { return authorizer.Decide(n.Image().ACLIndex(), &q).Allowed }
	}
	access := n.Security().ConsoleAccess()
	if access.TokenListener != "" {
		o.AuthenticateToken = n.tokenLogin(access.TokenListener, service)
	}
	switch access.Mode {
	case config.ConsoleClusterLogin:
		o.Authenticate = n.clusterLogin(access)
	case config.ConsoleUsersFile:
		o.Authenticate, err = fileLogin(n.cfg.String("console.users.file"))
	case config.ConsoleAnonymous:
		o.Identify = func(*x509.Certificate) (registry.User, error) { return registry.User{Principal: auth.Anonymous}, nil }
		if access.Secured {
			n.log.Warn("The " + service + " does not require a login (console.allow.anonymous); its clients act as User:ANONYMOUS")
		}
	default:
		if o.AuthenticateToken == nil {
			o.Locked = "The " + service + serviceLocked + "."
			n.log.Warn("The " + service + serviceLocked)
		}
	}
	return err
}

// loginFunc is registry.Options.Authenticate.
type loginFunc = func(ctx context.Context, user, password string, from netip.Addr) (registry.User, error)

// clusterLogin verifies a password by authenticating to this broker from the client's address.
func (n *instance) clusterLogin(access config.ConsoleAccess) loginFunc {
	advertised := cmp.Or(n.advertised(access.Listener), n.Address(access.Listener))
	dialers := n.userDialerFactory(advertised, access.Listener)
	return func(ctx context.Context, user, password string, from netip.Addr) (registry.User, error) {
		for _, mechanism := range connpool.LoginMechanisms {
			if !slices.Contains(access.Mechanisms, mechanism) {
				continue
			}
			err := connpool.CheckLogin(ctx, connpool.Options{
				Name: "schema registry", Bootstrap: []string{advertised}, Dial: dialers(auth.User(user), from).Dial,
				Login: &connpool.Login{Mechanism: mechanism, User: user, Password: password},
			})
			if !errors.Is(err, connpool.ErrLogin) {
				return registry.User{Principal: auth.User(user)}, err
			}
		}
		return registry.User{}, registry.ErrCredentials
	}
}

// tokenLogin validates bearer tokens as a listener does.
func (n *instance) tokenLogin(listener, service string) func(context.Context, string) (registry.User, error) {
	return func(_ context.Context, token string) (registry.User, error) {
		principal, _, err := n.Security().Logins(listener).Tokens(token)
		if err != nil {
			n.log.Info("The "+service+" rejected a token", "reason", err)
			return registry.User{}, registry.ErrCredentials
		}
		return registry.User{Principal: principal}, nil
	}
}

// fileLogin verifies passwords with a file in the format of console.users.file.
func fileLogin(path string) (loginFunc, error) {
	check, err := login.OpenUsersFile(path)
	return func(_ context.Context, user, password string, _ netip.Addr) (registry.User, error) {
		ok, readOnly, err := check(user, password)
		if err == nil && !ok {
			err = registry.ErrCredentials
		}
		return registry.User{Principal: auth.Anonymous, Login: user, ReadOnly: readOnly}, err
	}, err
}
