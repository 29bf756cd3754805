package sampler

import (
	"cmp"
	"context"
	"crypto/sha256"
	"net"
	"net/netip"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/connectors"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/monitor/notify"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/budget"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// Options configures a Sampler.
type Options struct {
	Name      string
	Source    ClusterSource
	Bootstrap []string // host:port
	ReadOnly  bool
	// Version is the brokers' release, if known.
	Version string
	// LagWarning is the limit of the groups whose lag.warning.ms is not available, as with Apache Kafka. 0 means DefaultLagWarning, and
	// a negative value means no limit.
	LagWarning time.Duration
	// Properties holds Java client properties, such as security.protocol.
	Properties map[string]string
	// Security, if set, replaces Properties with ready-made client options.
	Security []kgo.Opt
	// Mechanisms lists the SASL mechanisms with which users log in to the cluster. If it is not empty, each user
	// accesses the cluster only through their own connections.
	Mechanisms []string
	// Protocol is the security.protocol that clients must use. It is set together with Mechanisms.
	Protocol string
	// TokenListener, if set, is used instead of Bootstrap, Protocol and Visit for users who log in with a token.
	TokenListener *TokenListener
	// Login holds the credentials, unless Properties contains them.
	Login *connpool.Login
	// Authorizer holds the authorizer settings, if known. The Kafka protocol does not expose them.
	Authorizer *auth.Authorizer
	// Shared lets all users see the cluster. The console sets it for the clusters that it is configured with.
	Shared bool
	// Owner is the user who can see a cluster that is not shared. Holder, unless it is empty, says which of the users with that name.
	Owner, Holder string
	// Connect lists the Kafka Connect clusters that use this cluster.
	Connect []connectors.Cluster
	// Registry is the cluster's schema registry.
	Registry codec.Config
	// Deserializers apply to the requests that name none.
	Deserializers records.Deserializers
	// Types are the Protobuf types of the topics whose records have no schema ID.
	Types []codec.TopicType
	// Listeners holds the advertised listeners of the broker in this process. The note of each is the listener name.
	Listeners []Advertised
	// LocalBrokers lists the brokers on this machine, whose metrics are reachable on localhost.
	LocalBrokers []int32
	// Reads is the budget shared by all samplers of the console. If it is nil, the sampler gets its own.
	Reads *budget.Reads
	// Dial connects to a broker. If it is nil, the default dialer is used.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Visit, if set, replaces Dial and gives each principal and client address separate connections.
	Visit func(who auth.Principal, from netip.Addr) Visitor
	// UserGroups are the groups of the principal that is passed to Visit.
	UserGroups auth.Groups

	// HistoryFile stores the events and charts. If it is "", they are only kept in memory.
	HistoryFile string
	// CollectAs is the connection that collects the history if users may see only a part of the cluster. Its principal must
	// be allowed to describe everything. Without it, the history of a user who logs in to the cluster ends with the session.
	CollectAs *Options
	// Collector is the sampler opened with CollectAs. If it is nil, this sampler collects its own history.
	Collector *Sampler
	// Notifier, if set, gets the findings of the collector, which must have the same one.
	Notifier *notify.Notifier
	// HostBroker is the ID of the broker that runs in this process, if any.
	HostBroker *int32
	// SavedSearches returns the configs in the cluster metadata that hold the saved searches. The result must not be
	// modified. It is nil unless the cluster runs in this process.
	SavedSearches func() map[string]string
	// Unrestricted is true if the cluster is known to have no authorizer.
	Unrestricted bool
	// Allows evaluates the current ACLs for this connection's principal. It is nil unless the cluster runs in this process.
	Allows func(auth.Operation, auth.ResourceType, string) bool
}

// Connection returns the options that say how to reach the cluster.
func (o Options) Connection() connpool.Options {
	return connpool.Options{
		Name: o.Name, Bootstrap: o.Bootstrap, Properties: o.Properties, FromOperator: o.Source != SourceAdded,
		Security: o.Security, Login: o.Login, Dial: o.Dial,
	}
}

// TokenListener is the listener that accepts OAUTHBEARER. Its fields are described in Options.
type TokenListener struct {
	Bootstrap []string
	Protocol  string
	Visit     func(who auth.Principal, from netip.Addr) Visitor
	// Check validates a token as the listener does.
	Check auth.TokenCheck
}

// Visitor connects one principal at one client address to a cluster.
type Visitor interface {
	// Dial connects to a broker.
	Dial(ctx context.Context, network, address string) (net.Conn, error)
	// Permissions returns a digest of the ACLs that affect the principal. Responses that were cached under a different
	// digest must be discarded.
	Permissions() [sha256.Size]byte
}

// LocalVisitor is a Visitor of the cluster that runs in this process.
type LocalVisitor interface {
	Visitor
	// Allows evaluates the current ACLs for the principal and its address. It logs nothing.
	Allows(op auth.Operation, resource auth.ResourceType, name string) bool
}

// VisibleTo reports whether a user may see the cluster. One that is neither shared nor owned is visible to nobody.
func (o *Options) VisibleTo(user, holder string) bool {
	isOwner := o.Owner != "" && o.Owner == user
	return o.Shared || (isOwner && cmp.Or(o.Holder, holder) == holder)
}
