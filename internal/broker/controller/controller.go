package controller

import (
	"log/slog"
	"math/rand/v2"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/quota"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Options configures a Controller. All but Bootstrap, Probe, Metrics, Active and Log are
// required.
type Options struct {
	// Runtime and MetadataLog are the runtime and the log of the controller's shard.
	Runtime     *shard.Runtime
	MetadataLog shard.Log

	// Quorum stores kraft.version. If it is nil, the quorum is permanently static.
	Quorum Quorum

	NodeID    int32
	ClusterID string
	Static    *config.Static
	// Rand randomizes replica placement. It is only used on the shard's loop.
	Rand *rand.Rand
	// NewUUID generates topic IDs.
	NewUUID func() wire.UUID

	// Bootstrap holds the first records of a new cluster, such as the features given to
	// `kafka-storage format`. Without any, a cluster starts with the features of this release.
	// The records of a clusterrestore.Plan may span several batches.
	Bootstrap []wire.Record
	// Probe, if not nil, is called on the loop when a broker's heartbeat connection breaks. It
	// starts to dial the broker's endpoints and calls BrokerProcessDead if two dials at least 100
	// ms apart are refused. It must not block.
	Probe func(brokerID int32, brokerEpoch int64, endpoints []metadata.Endpoint)
	// SharedShutdownMs is how long a controlled shutdown is delayed, so that brokers that stop together leave the ISRs
	// together.
	SharedShutdownMs int64
	// Crashed is set if this node's broker did not shut down cleanly, so its files may be a copy of a running node.
	Crashed bool
	// Stored, if set, limits the memory of dynamic configs and of the replicas on this node's own broker. See ChargeMetadata.
	Stored *fair.StateBudget
	// MaxReplicationFactor, if positive, replaces a larger replication factor of a new topic. Only test brokers set it.
	MaxReplicationFactor int
	// Metrics may be nil.
	Metrics *metrics.Controller
	// Active, if not nil, is called on the loop whenever this node becomes the active controller, after the log is
	// loaded and bootstrapped. It must not block.
	Active func()

	Log *slog.Logger
	// UncleanWaitMs is how long an automatic unclean election waits for missing replicas; 0 means 5 s. The simulator shortens it.
	UncleanWaitMs int64
}

// Quorum is the part of the metadata quorum that stores kraft.version and the voters (KIP-853).
type Quorum interface {
	// IsVoter reports whether the node is in the latest set of voters.
	IsVoter(nodeID int32) bool
	// Dynamic reports whether kraft.version is 1.
	Dynamic() bool
	// MakeDynamic sets kraft.version to 1 and waits for the change to be committed.
	MakeDynamic() error
}

// Controller is the active controller while its node leads the metadata quorum. Otherwise it rejects all requests with
// NOT_CONTROLLER.
type Controller struct {
	machine *machine
	shard   *shard.Shard // nil if rejectErr is set
	// rejectErr is the error returned by a Controller created with Rejecting.
	rejectErr error
}

// Rejecting returns a Controller that fails every request with err. It is used by nodes that have no controller or
// cannot reach one.
func Rejecting(err error) *Controller { return &Controller{rejectErr: err} }

// IsActive reports whether this node is the active controller.
func (c *Controller) IsActive() bool { return c.shard != nil && c.shard.Leading() }

// New returns a Controller that is not active yet.
func New(opts Options) *Controller {
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}
	if opts.Metrics == nil {
		opts.Metrics = new(metrics.Controller)
	}

	m := newMachine(opts)
	m.shard = shard.New(opts.Runtime, shard.Options{
		Log: opts.MetadataLog, Machine: m,
		LoadFailed: func(epoch int32, err error) {
			opts.Metrics.MetadataErrors.Inc()
			opts.Log.Error("Failed to load the metadata log; this node cannot become the active controller", "epoch", epoch, "err", err)
		},
	})
	return &Controller{machine: m, shard: m.shard}
}

// Lead notifies the controller that its node has become the leader of the metadata quorum in epoch.
func (c *Controller) Lead(epoch int32) {
	if c.shard != nil {
		c.shard.Lead(epoch)
	}
}

// Resign notifies the controller that its node is no longer the leader of the metadata quorum.
func (c *Controller) Resign() {
	if c.shard != nil {
		c.shard.Resign()
	}
}

// Close resigns permanently and waits for the controller to stop.
func (c *Controller) Close() {
	if c.shard != nil {
		c.shard.Close()
	}
}

// Caller identifies the client of a request and the broker that forwarded it.
type Caller struct {
	// Principal and ClientID identify the client in log messages.
	Principal auth.Principal
	ClientID  string
	// Version is the version of the request.
	Version int16
	// Broker is the broker that forwarded the request, or NoBroker if it came directly.
	Broker int32
	// InProcess is set if the request comes from the broker in the controller's own process.
	InProcess bool
	// StoredUser is set if the client has logged in with a credential from the metadata, which may have been deleted since.
	StoredUser bool
	// Mutations is charged for the partitions that the request creates or deletes. It is nil if the client has no quota.
	Mutations *quota.Mutations
}

// NoBroker is the Broker of a request that came to the controller directly.
const NoBroker int32 = -1
