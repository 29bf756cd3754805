package sampler

import (
	"context"
	"crypto/sha256"
	"net"
	"net/netip"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/console/connectors"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/health"
)

// Options configure a cluster.
type Options struct {
	Name      string
	Source    view.ClusterSource
	Bootstrap []string // host:port
	ReadOnly  bool
	// Version is the release, where it is known.
	Version string
	// Properties are a Java client's: security.protocol and so on.
	Properties map[string]string
	// Security, if set, replaces Properties with ready-made client options.
	Security []kgo.Opt
	// Certificates, if set, returns the server certificates of the node in this process.
	Certificates func() []health.Certificate
	// Mechanisms are the SASL mechanisms by which people log in to the cluster themselves. If there
	// are any, nobody sees it through a connection that is not his own.
	Mechanisms []string
	// Protocol is what clients need as security.protocol, if people log in themselves.
	Protocol string
	// Login is who connects, if Properties do not say it.
	Login *Login
	// Authorizer is what the configuration says about who may do what, where that is known. Brokers
	// do not tell it to clients.
	Authorizer *auth.Authorizer
	// Owner is the only user who sees the cluster; "" for all.
	Owner string
	// Connect are the Kafka Connect clusters that work with this cluster.
	Connect []connectors.Cluster
	// Listeners are what the broker of this process tells clients, one for each
	// of its listeners, with the listener's name as the note.
	Listeners []view.Advertised
	// LocalBrokers run on this machine: their metrics may be on localhost.
	LocalBrokers []int32
	// Reads is shared with the other clusters of the console. If it is nil, the cluster has its own.
	Reads *ReadBudget
	// Dial reaches a broker; nil: by its address.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Visit, if set, replaces Dial: each principal and client address gets connections of its own.
	Visit func(who auth.Principal, from netip.Addr) Visitor

	// HistoryFile stores the events and charts. If it is "", they are only kept in memory.
	HistoryFile string
	// CollectAs is the connection that collects the history if users may see only a part of the cluster. Its principal must
	// be allowed to describe everything. Without it, the history of a user who logs in to the cluster ends with the session.
	CollectAs *Options
	// Collector is the cluster opened with CollectAs. If it is nil, this cluster collects its own history.
	Collector *Cluster
	// HostBroker is the ID of the broker that runs in this process, if any.
	HostBroker *int32
	// ClusterConfigs returns the cluster-wide dynamic broker configs, including hidden values. The result must not be
	// modified. It is nil unless the cluster runs in this process.
	ClusterConfigs func() map[string]string
	// Unrestricted is true if the cluster is known to have no authorizer.
	Unrestricted bool
	// Allows evaluates the current ACLs for this connection's principal. It is nil unless the cluster runs in this process.
	Allows func(auth.Operation, auth.ResourceType, string) bool
}

// Visitor connects one principal at one client address to a cluster.
type Visitor interface {
	// Dial connects to a broker.
	Dial(ctx context.Context, network, address string) (net.Conn, error)
	// Permissions returns a digest of the ACLs that affect the principal. Responses that were cached
	// with another digest must not be shown.
	Permissions() [sha256.Size]byte
}

// LocalVisitor is a Visitor of the cluster that runs in this process.
type LocalVisitor interface {
	Visitor
	// Allows evaluates the current ACLs for the principal and its address. It logs nothing.
	Allows(op auth.Operation, resource auth.ResourceType, name string) bool
}
