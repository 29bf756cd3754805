package host

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/broker/node"
	"github.com/brolga-io/brolga/internal/broker/server/security"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/service/registry"
)

// dialTimeout limits opening a connection to a broker.
const dialTimeout = 3 * time.Second

// Broker is a node together with the services that run in it.
type Broker struct {
	// Node is nil during Check.
	*node.Node
	Config *config.Static
	Log    *slog.Logger
	// Registry is the built-in schema registry, or nil. The other services call it in process, even if it is not listening.
	Registry *registry.Server
	// URLs holds the addresses of the services that are listening, by their Service.ListenerKey. It must not be nil.
	URLs map[string]string

	hosts []*Host
}

// DialFunc opens a connection to a broker.
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// newHost returns a host that has only its settings and its listeners, and discards its log.
func (b *Broker) newHost(s *Service) (*Host, error) {
	settings := Settings{byName: map[string]setting{}}
	for _, def := range s.AllDefs() {
		value := setting{value: def.Default}
		for _, name := range namesOf(def) {
			// Kafka's keys, such as listeners and ssl.*, configure the broker itself.
			if key, _ := config.Broker(name); key.Own {
				value = setting{b.Config.String(name), name}
			}
		}
		settings.set(def, value)
	}

	h := &Host{Service: s, Settings: settings, Broker: b, Log: slog.New(slog.DiscardHandler)}
	return h, h.parseListeners()
}

// isDisabled reports whether the configuration of a broker switches the service off.
func (h *Host) isDisabled() bool { return len(h.Listeners) == 0 && !h.Service.RunsWithoutListener }

// Check rejects the configuration if Serve would, or if it has an unknown key for the service that cannot be ignored. It needs no running
// node, and changes no file.
func (b *Broker) Check(s *Service, listeners *security.Listeners) error {
	h, err := b.newHost(s)
	if err != nil {
		return err
	}

	if !h.isDisabled() || s.Unknown.ProtectsOthers {
		if err := b.checkUnknown(s); err != nil {
			return err
		}
	}
	listens := len(h.Listeners) > 0 && (s.RequiredKey == "" || h.Settings.String(s.RequiredKey) != "")
	if err := b.checkStandaloneNames(s); err != nil && listens {
		return err
	}
	if h.isDisabled() || s.Check == nil {
		return nil
	}
	return s.Check(h, listeners)
}

// Serve starts a service in the running node, unless the configuration switches it off. Close stops it, also after an error.
func (b *Broker) Serve(s *Service) error {
	h, err := b.newHost(s)
	if err != nil || h.isDisabled() {
		return err
	}

	for _, endpoint := range b.endpoints() {
		h.Hosts = append(h.Hosts, endpoint.Host)
	}
	if !b.Config.HasRole(config.RoleBroker) && !s.RunsOnControllers {
		if len(h.Listeners) > 0 && b.Config.IsSet(s.ListenerKey) {
			b.Log.Warn(s.ListenerKey + " has no effect on a node that is not a broker")
		}
		return nil
	}

	h.TLS, h.MaxConns, h.Client = b.Security().WebTLS(s.ListenerKey), b.MaxWebConns(), b.Client()
	h.Log, h.Audit, h.Metrics = b.Log, b.AuditLog(), &b.Metrics().Service
	b.hosts = append(b.hosts, h)
	return s.Start(h)
}

// Defer registers a function that Close calls before it stops the node.
func (b *Broker) Defer(stop func()) { b.hosts = append(b.hosts, &Host{closers: []func(){stop}}) }

// Close stops the services in the reverse order of their start, and then the node.
func (b *Broker) Close() error {
	for _, h := range slices.Backward(b.hosts) {
		h.Close()
	}
	return b.Node.Close()
}

// Advertised returns the host:port that this broker advertises for a listener, or "".
func (b *Broker) Advertised(listener string) string {
	for _, endpoint := range b.endpoints() {
		if endpoint.Name == listener {
			return net.JoinHostPort(endpoint.Host, strconv.Itoa(int(endpoint.Port)))
		}
	}
	return ""
}

// endpoints returns the listeners that this broker has registered. A node that has given up the broker role has none, although its
// registration remains.
func (b *Broker) endpoints() []metadata.Endpoint {
	registration := b.Image().Broker(b.Config.NodeID())
	if registration == nil || !b.Config.HasRole(config.RoleBroker) {
		return nil
	}
	return registration.Endpoints
}

// Seed returns the address under which the dialers of a listener know this broker, even if it does not advertise that listener.
func (b *Broker) Seed(listener string) string {
	return cmp.Or(b.Advertised(listener), b.Address(listener))
}

// Client returns the options of a Kafka client that has the node's own identity.
func (b *Broker) Client() []kgo.Opt {
	return b.ClientOf(b.Config.InterBrokerListener(), b.NodeDialer())
}

// ClientOf returns the options of a Kafka client that uses one of the dialers of a listener. The caller adds any login.
func (b *Broker) ClientOf(listener string, dial DialFunc) []kgo.Opt {
	return []kgo.Opt{kgo.SeedBrokers(b.Seed(listener)), kgo.Dialer(dial)}
}

// NodeDialer connects to the inter-broker listeners with the node's own identity.
func (b *Broker) NodeDialer() DialFunc {
	listener := b.Config.InterBrokerListener()
	own := b.Seed(listener)
	principal, _ := b.Security().NodePrincipal()
	dialOther := b.Security().DialBroker(func(address string, timeout time.Duration) (net.Conn, error) {
		return net.DialTimeout("tcp", address, timeout)
	})

	return func(_ context.Context, network, address string) (net.Conn, error) {
		if address != own && !b.Config.IsStandalone() {
			return dialOther(address, dialTimeout)
		}
		conn, err := b.Server().AttachAs(listener, principal)
		if err != nil {
			return nil, &net.OpError{Op: "dial", Net: network, Err: err}
		}
		return conn, nil
	}
}

// SharedDialer connects to a listener from the node's address but without its certificate, for connections that users share. It dials
// this broker at its actual address, because the advertised one may not be reachable from here.
func (b *Broker) SharedDialer(listener string) DialFunc {
	own, actual := b.Seed(listener), b.Address(listener)
	dialer := &net.Dialer{Timeout: dialTimeout}

	return func(ctx context.Context, network, address string) (net.Conn, error) {
		to := address
		if address == own {
			to = actual
		}
		conn, err := dialer.DialContext(ctx, network, to)
		if err != nil {
			return nil, err
		}
		return b.Security().ConsoleHandshake(ctx, listener, address, conn)
	}
}

// UserDialers returns a function that makes the dialer of a user, which connects to a listener from that user's own address.
func (b *Broker) UserDialers(listener string) func(auth.Principal, netip.Addr) sampler.Visitor {
	return func(principal auth.Principal, from netip.Addr) sampler.Visitor {
		return &userDialer{broker: b, listener: listener, authorizer: b.Security().Authorizer(), principal: principal, from: from}
	}
}
